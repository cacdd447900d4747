import {
  type Checksum,
  type ColumnFamily,
  columnFamilies,
  EngineCorruptionError,
  type EngineIterator,
  EnginePoisonedError,
  type EngineSnapshot,
  type EngineWriteOptions,
  type File,
  type FileSystem,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
  type MaybePromise,
} from '@stratakv/core'
import { parentDirectory } from '@stratakv/core/internal'
import { createMemoryEngine } from '@stratakv/memory'
import { decodeRecord, type EngineRecord, encodeRecord, recordHeaderBytes } from './engine-record.ts'
import type { SimulatedCompaction } from './simulated-compaction.ts'
import { type ReadDelay, SlowSnapshot } from './slow-snapshot.ts'

export interface LoggedEngineDeps {
  readonly fileSystem: FileSystem
  readonly checksum: Checksum
  /** Delays snapshot reads. Default: no delay. */
  readonly readDelay?: ReadDelay
  /** Stalls writes when compaction is behind. Default: no stalls. */
  readonly compaction?: SimulatedCompaction
  /** Delays writes. Default: no delay. */
  readonly writeDelay?: (sizeBytes: number) => Promise<void> | undefined
  /** The log is rewritten each time it has grown by this much. Default: only when the engine is opened. */
  readonly rewriteAfterBytes?: number | undefined
}

/**
 * Opens the KV engine of a simulated store. RocksDB cannot run on a simulated disk, so this engine keeps all data in
 * memory and appends every change to a write-ahead log; a power failure loses the same writes as it would with RocksDB.
 * Opening replays the log, discards a torn tail, and rewrites the log.
 *
 * @throws EngineCorruptionError, and disk errors
 */
export async function openLoggedEngine(deps: LoggedEngineDeps, directory: string): Promise<KvEngine> {
  const { fileSystem } = deps
  const memory = createMemoryEngine()
  await fileSystem.createDirectory(directory)
  await fileSystem.syncDirectory(parentDirectory(directory))
  await replay(deps, `${directory}/log`, memory)
  return new LoggedEngine(memory, await rewrite(deps, directory, memory), directory, deps)
}

/** Replaces the log with one that has only the current data. Like a compaction, that needs space for both. */
async function rewrite(deps: LoggedEngineDeps, directory: string, memory: KvEngine): Promise<File> {
  const { fileSystem } = deps
  const newPath = `${directory}/log.new`
  if ((await fileSystem.stat(newPath)) !== undefined) await fileSystem.remove(newPath)
  const file = await fileSystem.open(newPath, 'create-new')
  try {
    for (const cf of columnFamilies) {
      const batch = await dumpColumnFamily(memory, cf)
      if (batch.length > 0) await file.append([encodeRecord({ type: 'write', batch }, deps.checksum)])
    }
    await file.sync('all')
    await fileSystem.rename(newPath, `${directory}/log`)
    await fileSystem.syncDirectory(directory)
  } catch (error) {
    await file.close().catch(() => {})
    throw error
  }
  return file
}

async function replay({ fileSystem, checksum }: LoggedEngineDeps, path: string, memory: KvEngine): Promise<void> {
  if ((await fileSystem.stat(path)) === undefined) return
  const file = await fileSystem.open(path, 'read')
  const bytes = new Uint8Array(await file.sizeBytes())
  const readBytes = await file.readAt(bytes, 0)
  await file.close()
  if (readBytes !== bytes.length)
    throw new EngineCorruptionError(path, `short read: got ${readBytes} of ${bytes.length} bytes`)
  for (let offset = 0; offset + recordHeaderBytes <= bytes.length;) {
    const decoded = decodeRecord(bytes, offset, checksum)
    // The tail was torn by a power failure. It was never acknowledged as durable.
    if (decoded === undefined) return
    await apply(memory, decoded.record)
    offset = decoded.end
  }
}

async function dumpColumnFamily(engine: KvEngine, cf: ColumnFamily): Promise<KeyChange[]> {
  const content: KeyChange[] = []
  const cursor = engine.iterate(cf)
  for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
    content.push({ type: 'put', cf, key: cursor.key, value: cursor.value })
  }
  cursor.close()
  return content
}

function apply(engine: KvEngine, record: EngineRecord): Promise<void> {
  if (record.type === 'write') return engine.write(record.batch, { sync: false })
  return engine.deleteRange(record.cf, record.start, record.end, { sync: false })
}

class LoggedEngine implements KvEngine {
  readonly supports = { durable: true }
  readonly #memory: KvEngine
  #file: File
  readonly #directory: string
  readonly #deps: LoggedEngineDeps
  #appendedBytes = 0
  readonly #syncs = new Set<Promise<void>>()
  readonly flowControlFactors?: SimulatedCompaction
  /** Serializes appends. */
  #lastAppend: Promise<void> = Promise.resolve()
  #poisonCause: Error | undefined
  #closing: Promise<void> | undefined

  constructor(memory: KvEngine, file: File, directory: string, deps: LoggedEngineDeps) {
    this.#memory = memory
    this.#file = file
    this.#directory = directory
    this.#deps = deps
    if (deps.compaction !== undefined) this.flowControlFactors = deps.compaction
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return this.#memory.get(cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return this.#memory.getMany(cf, keys)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return this.#memory.iterate(cf, options)
  }

  snapshot(): EngineSnapshot {
    const snapshot = this.#memory.snapshot()
    const { readDelay } = this.#deps
    return readDelay === undefined ? snapshot : new SlowSnapshot(snapshot, readDelay)
  }

  approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    return this.#memory.approximateSizeBytes(cf, start, end)
  }

  async write(batch: readonly KeyChange[], { sync }: EngineWriteOptions): Promise<void> {
    if (batch.length === 0) return sync ? this.syncWal() : this.#checkOpen()
    return this.#appendAndApply({ type: 'write', batch }, sync)
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, { sync }: EngineWriteOptions): Promise<void> {
    return this.#appendAndApply({ type: 'delete-range', cf, start, end }, sync)
  }

  async syncWal(): Promise<void> {
    this.#checkOpen()
    await this.#sync()
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await this.#lastAppend.catch(() => {})
    await this.#memory.close()
    await this.#file.close()
  }

  async #appendAndApply(record: EngineRecord, sync: boolean): Promise<void> {
    this.#checkOpen()
    // Encode immediately, because the caller may reuse its buffers as soon as the write fails.
    const bytes = encodeRecord(record, this.#deps.checksum)
    const appended = this.#lastAppend.then(async () => {
      if (record.type === 'write') await this.flowControlFactors?.admit(record.batch)
      const delay = this.#deps.writeDelay?.(bytes.length)
      if (delay !== undefined) await delay
      this.#checkNotPoisoned()
      try {
        if (this.#appendedBytes > (this.#deps.rewriteAfterBytes ?? Number.POSITIVE_INFINITY)) await this.#rewrite()
        this.#appendedBytes += bytes.length
        await this.#file.append([bytes])
      } catch (error) {
        this.#poisonCause = error as Error
        throw error
      }
      await apply(this.#memory, record)
    })
    this.#lastAppend = appended.catch(() => {})
    await appended
    if (sync) await this.#sync()
  }

  async #rewrite(): Promise<void> {
    const old = this.#file
    this.#file = await rewrite(this.#deps, this.#directory, this.#memory)
    this.#appendedBytes = 0
    await Promise.allSettled(this.#syncs)
    await old.close()
  }

  async #sync(): Promise<void> {
    this.#checkNotPoisoned()
    const synced = this.#file.sync('data')
    this.#syncs.add(synced)
    try {
      await synced
    } catch (error) {
      this.#poisonCause = error as Error
      throw error
    } finally {
      this.#syncs.delete(synced)
    }
  }

  /**
   * Detects a closed engine by reading an arbitrary key, which makes the closed memory engine throw.
   *
   * @throws ClosedError
   */
  #checkOpen(): void {
    this.#memory.get('default', anyKey)
  }

  #checkNotPoisoned(): void {
    if (this.#poisonCause !== undefined) {
      throw new EnginePoisonedError('an earlier write or sync of the write-ahead log failed', {
        cause: this.#poisonCause,
      })
    }
  }
}

const anyKey = Uint8Array.of(0)
