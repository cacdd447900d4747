import {
  chain,
  type EngineIterator,
  type EngineReader,
  isPromise,
  type MaybePromise,
  type MemoryLocks,
  maxTimestamp,
  runSteps,
  type Steps,
  type Timestamp,
  wait,
} from '@stratakv/core'
import { awaitPromise } from '@stratakv/core/internal'
import { PagedLookup, visitVersions } from './batch-lookup.ts'
import { timestampBytes } from './key.ts'
import { decodeLock, type Lock, lockFromMemory } from './lock-record.ts'
import { loadValue, type ValueLocator } from './value.ts'
import { findDataWrite, seekVersion, versionAt } from './version-cursor.ts'
import { isFenced, type VersionedWrite, type Write } from './write-record.ts'

/** The outcome of one transaction on one key. */
export type CommitRecord =
  /** The transaction has its own write record: it was committed, or rolled back when `write.kind` is `rollback`. */
  | { readonly type: 'record'; readonly commitTs: Timestamp; readonly write: Write }
  /**
   * The transaction was rolled back, as recorded in the write record of another transaction that committed at this
   * one's start timestamp.
   */
  | { readonly type: 'overlapped-rollback'; readonly commitTs: Timestamp }
  /**
   * The key has no record of the transaction. `overlapped` is the record of another transaction that committed
   * at this one's start timestamp: a rollback record would have the same key and has to be merged with it.
   */
  | { readonly type: 'none'; readonly overlapped: OverlappedWrite | undefined }

export interface OverlappedWrite {
  readonly write: Write
  /**
   * GC fence for the merged record: the commit timestamp of the next newer put or delete, or 0 if there is none. See
   * {@link Write.gcFence}.
   */
  readonly gcFence: Timestamp
}

/** The keys of a command, with their lock records and their newest write records. */
interface KeyBatch {
  readonly indexes: ReadonlyMap<Uint8Array, number>
  readonly locks: PagedLookup<Uint8Array | undefined>
  readonly newestWrites: PagedLookup<VersionedWrite | undefined>
}

/**
 * Reads locks and write records for the transaction actions. The reader does not check for lock conflicts; each action
 * decides how to handle a lock. All calls share one write cursor, so each call must finish before the next one starts.
 * Keys are encoded.
 */
export class MvccReader {
  private readonly source: EngineReader
  private readonly memoryLocks: MemoryLocks | undefined
  private cursor: EngineIterator | undefined
  private batch: KeyBatch | undefined
  /** The result of the last `seekWrite`, if it came from the batch and so did not move the cursor. */
  private batchedWrite: VersionedWrite | 'none' | undefined

  /**
   * @param memoryLocks pessimistic locks of the region that are in memory only; if omitted, only locks on disk are read
   */
  constructor(source: EngineReader, memoryLocks?: MemoryLocks) {
    this.source = source
    this.memoryLocks = memoryLocks
  }

  /**
   * Announces the keys that the caller is going to read, in that order. Their locks and newest write records are then
   * looked up in batches, when the first of them is needed. The source must be a snapshot, and later calls must pass the
   * same `Uint8Array` objects to benefit.
   */
  expectKeys(keys: readonly Uint8Array[]): void {
    if (keys.length < 2) return
    const { source } = this
    this.batch = {
      indexes: new Map(keys.map((key, index) => [key, index])),
      locks: new PagedLookup(keys, (page) => source.getMany('lock', page)),
      newestWrites: new PagedLookup(keys, (page) => runSteps(findNewestWrites(source, page))),
    }
  }

  /** The lock on `key`, in memory or on disk. @throws MvccCorruptionError */
  loadLock(key: Uint8Array): MaybePromise<Lock | undefined> {
    const inMemory = this.memoryLocks?.get(key)
    if (inMemory !== undefined) return lockFromMemory(inMemory)
    const index = this.batch?.indexes.get(key)
    const found = index === undefined ? this.source.get('lock', key) : this.batch!.locks.get(index)
    return chain(found, (record) => (record === undefined ? undefined : decodeLock(record)))
  }

  /** The newest record of `key` committed at or below `timestamp`, of any kind. */
  seekWrite(key: Uint8Array, timestamp: Timestamp): MaybePromise<VersionedWrite | undefined> {
    const index = timestamp === maxTimestamp ? this.batch?.indexes.get(key) : undefined
    if (index !== undefined) {
      return chain(this.batch!.newestWrites.get(index), (newest) => {
        this.batchedWrite = newest ?? 'none'
        return newest
      })
    }
    this.batchedWrite = undefined
    const cursor = this.writeCursor()
    return chain(seekVersion(cursor, key, timestamp), () => versionAt(cursor, key))
  }

  /** The next older record of `key`. The previous call must have been `seekWrite` or `nextWrite` for the same key. */
  nextWrite(key: Uint8Array): MaybePromise<VersionedWrite | undefined> {
    const previous = this.batchedWrite
    if (previous === 'none' || previous?.commitTs === 0n) return undefined
    if (previous !== undefined) return this.seekWrite(key, previous.commitTs - 1n)
    const cursor = this.writeCursor()
    if (!cursor.valid) return undefined
    return chain(cursor.next(), () => versionAt(cursor, key))
  }

  /**
   * The put or delete that a read at `timestamp` would find if the key had no lock; `undefined` when there is none, or
   * when its GC fence invalidates it.
   */
  dataWrite(key: Uint8Array, timestamp: Timestamp): MaybePromise<VersionedWrite | undefined> {
    return runSteps(this.dataWriteSteps(key, timestamp))
  }

  /** Generator form of {@link dataWrite}, for use with `yield*`. */
  *dataWriteSteps(key: Uint8Array, timestamp: Timestamp): Steps<VersionedWrite | undefined> {
    const cursor = this.writeCursor()
    const found = seekVersion(cursor, key, timestamp)
    if (isPromise(found)) yield* awaitPromise(found)
    return yield* findDataWrite(cursor, key, timestamp)
  }

  /**
   * The put or delete that decides whether the key exists now; `undefined` when there is none, or when its GC fence
   * invalidates it.
   * @param newest the newest record of the key, of any kind
   */
  *newestDataSteps(key: Uint8Array, newest: VersionedWrite): Steps<VersionedWrite | undefined> {
    if (isFenced(newest.write, maxTimestamp)) return undefined
    if (newest.write.kind === 'put' || newest.write.kind === 'delete') return newest
    return yield* this.dataWriteSteps(key, newest.write.lastChangeTs ?? newest.commitTs - 1n)
  }

  /**
   * The {@link Write.lastChangeTs} for a new `lock` record of a key that the caller has locked or latched. `undefined` if
   * there is no record to skip.
   */
  *lastChangeSteps(key: Uint8Array): Steps<Timestamp | undefined> {
    const newest = yield* wait(this.seekWrite(key, maxTimestamp))
    if (newest === undefined || newest.write.kind === 'put' || newest.write.kind === 'delete') return undefined
    if (isFenced(newest.write, maxTimestamp)) return 0n
    return newest.write.lastChangeTs ?? (yield* this.dataWriteSteps(key, maxTimestamp))?.commitTs ?? 0n
  }

  /** The value of a put record or a put lock. @throws DefaultNotFoundError */
  loadValue(key: Uint8Array, record: ValueLocator): MaybePromise<Uint8Array> {
    return loadValue(this.source, key, record)
  }

  /** Finds the outcome of the transaction that started at `startTs` on `key`. Reads all records since `startTs`. */
  commitRecord(key: Uint8Array, startTs: Timestamp): MaybePromise<CommitRecord> {
    return runSteps(this.commitRecordSteps(key, startTs))
  }

  /** Generator form of {@link commitRecord}, for use with `yield*`. */
  *commitRecordSteps(key: Uint8Array, startTs: Timestamp): Steps<CommitRecord> {
    const cursor = this.writeCursor()
    const found = seekVersion(cursor, key, maxTimestamp)
    if (isPromise(found)) yield* awaitPromise(found)
    let gcFence: Timestamp = 0n
    for (;;) {
      const version = versionAt(cursor, key)
      // A transaction commits after it starts, so records below `startTs` cannot belong to it.
      if (version === undefined || version.commitTs < startTs) return { type: 'none', overlapped: undefined }
      const { commitTs, write } = version
      if (write.startTs === startTs) return { type: 'record', commitTs, write }
      if (commitTs === startTs) {
        if (write.hasOverlappedRollback) return { type: 'overlapped-rollback', commitTs }
        return { type: 'none', overlapped: { write, gcFence } }
      }
      if (write.kind === 'put' || write.kind === 'delete') gcFence = commitTs
      const moved = cursor.next()
      if (isPromise(moved)) yield* awaitPromise(moved)
    }
  }

  /** Idempotent; the next read opens a new cursor. */
  close(): void {
    this.cursor?.close()
    this.cursor = undefined
  }

  private writeCursor(): EngineIterator {
    this.cursor ??= this.source.iterate('write', { expectedCount: 1, prefixSeekSuffixBytes: timestampBytes })
    return this.cursor
  }
}

function* findNewestWrites(source: EngineReader, keys: readonly Uint8Array[]): Steps<(VersionedWrite | undefined)[]> {
  const newest = new Array<VersionedWrite | undefined>(keys.length).fill(undefined)
  yield* visitVersions(source, keys, maxTimestamp, (cursor, index) => {
    newest[index] = versionAt(cursor, keys[index]!)
  })
  return newest
}

/** Runs `body` with a reader, and closes the reader afterwards, even if `body` throws. */
export function withReader<T>(
  source: EngineReader,
  memoryLocks: MemoryLocks | undefined,
  body: (reader: MvccReader) => Steps<T>,
): MaybePromise<T> {
  return runSteps(runAndClose(new MvccReader(source, memoryLocks), body))
}

function* runAndClose<T>(reader: MvccReader, body: (reader: MvccReader) => Steps<T>): Steps<T> {
  try {
    return yield* body(reader)
  } finally {
    reader.close()
  }
}
