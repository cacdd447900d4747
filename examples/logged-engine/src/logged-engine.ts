import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import {
  ClosedError,
  type ColumnFamily,
  EnginePoisonedError,
  type FileSystem,
  type KeyChange,
  type KvEngine,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'

type LogRecord = { readonly batch: readonly KeyChange[] } | { readonly range: [ColumnFamily, Uint8Array, Uint8Array] }

/** In front of each record: its length and its CRC-32. */
const headerBytes = 8

/** Opens an engine that serves reads from memory, and logs each write to a file in `directory`, which the caller has locked. */
export async function openLoggedEngine(fs: FileSystem, directory: string): Promise<KvEngine> {
  const memory = createMemoryEngine()
  const apply = (record: LogRecord) =>
    'batch' in record
      ? memory.write(record.batch, { sync: false })
      : memory.deleteRange(...record.range, { sync: false })

  const file = await fs.open(`${directory}/log`, 'create')
  await fs.syncDirectory(directory)
  const log = Buffer.alloc(await file.sizeBytes())
  await file.readAt(log, 0)
  let end = 0
  while (end + headerBytes < log.length) {
    const payload = log.subarray(end + headerBytes, end + headerBytes + log.readUInt32LE(end))
    if (payload.length === 0 || crc32(payload) !== log.readUInt32LE(end + 4)) break
    await apply(deserialize(payload))
    end += headerBytes + payload.length
  }
  // The rest is what a crash has left of unsynced writes.
  await file.truncate(end)
  await file.sync('all')

  let lastWrite: Promise<unknown> = Promise.resolve()
  let failure: unknown
  let closing: Promise<void> | undefined
  async function write(record: LogRecord, sync: boolean): Promise<void> {
    if (failure !== undefined)
      throw new EnginePoisonedError('a write has failed: reopen the engine', { cause: failure })
    // This rejects invalid arguments before they reach the log.
    await apply(record)
    const [header, payload] = [Buffer.alloc(headerBytes), serialize(record)]
    header.writeUInt32LE(payload.length, 0)
    header.writeUInt32LE(crc32(payload), 4)
    try {
      await file.append([header, payload])
      if (sync) await file.sync('data')
    } catch (error) {
      failure = error
      throw error
    }
  }
  /** Writes must take effect in call order. */
  function enqueue(record: LogRecord, sync: boolean): Promise<void> {
    if (closing !== undefined) return Promise.reject(new ClosedError('engine'))
    const done = lastWrite.then(() => write(record, sync))
    lastWrite = done.catch(() => {})
    return done
  }

  return {
    supports: { durable: true },
    get: (cf, key) => memory.get(cf, key),
    getMany: (cf, keys) => memory.getMany(cf, keys),
    iterate: (cf, options) => memory.iterate(cf, options),
    snapshot: () => memory.snapshot(),
    approximateSizeBytes: (cf, start, end) => memory.approximateSizeBytes(cf, start, end),
    write: (batch, { sync }) => enqueue({ batch: [...batch] }, sync),
    deleteRange: (cf, start, end, { sync }) => enqueue({ range: [cf, start, end] }, sync),
    syncWal: () => enqueue({ batch: [] }, true),
    close() {
      closing ??= lastWrite.then(() => memory.close()).then(() => file.close())
      return closing
    },
  }
}
