import { resolve } from 'node:path'
import { checkArgument, EngineCorruptionError, is } from '@stratakv/core'
import { checkFormat, checkManifest } from './open-database.ts'
import { type Entry, RangeRead } from './range-read.ts'
import { createDatabase, type RocksdbDatabase, walRecoveryMode } from './rocksdb-binding.ts'
import { fromRocksdbError } from './rocksdb-errors.ts'

/** A corruption found in a database. */
export interface RocksdbCorruption {
  /**
   * Where the corruption is. `log`: in a WAL; opening the database drops all records after the corruption. `tables`: in
   * an SST file or the MANIFEST. `format`: the database was not created by this engine, or has an unsupported format
   * version.
   */
  readonly in: 'log' | 'tables' | 'format'
  /** The error message of RocksDB. */
  readonly detail: string
  /**
   * True if the WAL merely ends in the middle of a record. A crash can cause that, and no acknowledged `sync` write is
   * lost.
   */
  readonly isTail: boolean
}

/** The result of {@link inspectRocksdb}: the corruptions found, and how much data was read. */
export interface RocksdbInspection {
  readonly corruptions: readonly RocksdbCorruption[]
  readonly entryCount: number
  readonly byteCount: number
}

/** Number of entries in each read. */
const entriesPerRead = 1000

/**
 * Reads all data of a closed database, which verifies the checksums of all blocks and WAL records. Read-only. Stops at
 * the first corruption in an SST file, because later entries cannot be read in order.
 *
 * @param onProgress called every 1000 entries, with the number of entries so far
 * @throws RocksdbUnavailableError; FileIoError if a file cannot be read
 */
export async function inspectRocksdb(
  directory: string,
  onProgress: (entryCount: number) => void = () => {},
): Promise<RocksdbInspection> {
  checkArgument('directory', directory, is.string)
  checkArgument('onProgress', onProgress, is.function)
  const path = resolve(directory)
  const corruptions: RocksdbCorruption[] = []
  try {
    await checkManifest(path)
  } catch (error) {
    if (error instanceof EngineCorruptionError)
      return { corruptions: [tableCorruption(error)], entryCount: 0, byteCount: 0 }
    throw fromRocksdbError(path, 'inspect', error)
  }
  const opened = await openInStrictestMode(path)
  corruptions.push(...opened.corruptions)
  if (opened.db === undefined) return { corruptions, entryCount: 0, byteCount: 0 }
  try {
    const read = await readAll(opened.db, path, onProgress)
    return { ...read, corruptions: [...corruptions, ...read.corruptions] }
  } finally {
    await opened.db.close()
  }
}

/**
 * Tries to open the database in three WAL recovery modes, from strictest to most tolerant. The first mode that succeeds
 * indicates how severe the corruption is.
 */
async function openInStrictestMode(
  path: string,
): Promise<{ readonly db?: RocksdbDatabase; readonly corruptions: RocksdbCorruption[] }> {
  const failures: EngineCorruptionError[] = []
  for (const mode of ['absoluteConsistency', 'tolerateCorruptedTail', 'pointInTime'] as const) {
    try {
      const db = await openReadOnly(path, mode)
      const detail = failures.at(-1)?.message
      return { db, corruptions: detail === undefined ? [] : [{ in: 'log', detail, isTail: failures.length === 1 }] }
    } catch (error) {
      if (!(error instanceof EngineCorruptionError)) throw error
      failures.push(error)
    }
  }
  return { corruptions: [tableCorruption(failures[0]!)] }
}

async function openReadOnly(path: string, mode: keyof typeof walRecoveryMode): Promise<RocksdbDatabase> {
  const db = createDatabase(path, {
    readOnly: true,
    createIfMissing: false,
    walRecoveryMode: walRecoveryMode[mode],
    tableCacheIndexAndFilterBlocks: false,
    maxOpenFiles: 1000,
  })
  try {
    await db.ready()
  } catch (thrown) {
    throw fromRocksdbError(path, 'inspect', thrown)
  }
  return db
}

async function readAll(
  db: RocksdbDatabase,
  path: string,
  onProgress: (entryCount: number) => void,
): Promise<RocksdbInspection> {
  let [entryCount, byteCount] = [0, 0]
  try {
    await checkFormat(db, path)
  } catch (thrown) {
    const error = fromRocksdbError(path, 'inspect', thrown)
    if (!(error instanceof EngineCorruptionError)) throw error
    return { corruptions: [{ in: 'format', detail: error.message, isTail: false }], entryCount, byteCount }
  }
  for (let lastKey: Uint8Array | undefined; ; ) {
    let entries: readonly Entry[]
    try {
      entries = await new RangeRead(db, lastKey === undefined ? {} : { gt: lastKey }, entriesPerRead).entries
    } catch (thrown) {
      const error = fromRocksdbError(path, 'inspect', thrown)
      if (!(error instanceof EngineCorruptionError)) throw error
      return { corruptions: [tableCorruption(error)], entryCount, byteCount }
    }
    for (const [key, value] of entries) byteCount += key.length + (value?.length ?? 0)
    entryCount += entries.length
    onProgress(entryCount)
    if (entries.length < entriesPerRead) return { corruptions: [], entryCount, byteCount }
    lastKey = entries.at(-1)![0]
  }
}

function tableCorruption(error: EngineCorruptionError): RocksdbCorruption {
  return { in: 'tables', detail: error.message, isTail: false }
}
