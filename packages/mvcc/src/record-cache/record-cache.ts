import {
  type ColumnFamily,
  type Counter,
  compareBytes,
  type EngineIterator,
  type EngineWriteOptions,
  type IterateOptions,
  type KeyChange,
  type KeyRange,
  type KvEngine,
  keyInRange,
  type MaybePromise,
  type MemoryUsage,
  MiB,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import type { CachingSnapshot } from '../caching-reader.ts'
import { timestampBytes } from '../key.ts'
import { type CachedColumnFamily, type CachedRecords, CachedSnapshot } from './cached-snapshot.ts'
import { DeletedRanges } from './deleted-ranges.ts'
import { RecordTable } from './record-table.ts'
import { SortedKeyIndex } from './sorted-key-index.ts'
import { WriteSequencer } from './write-sequencer.ts'

// The cache holds only the newest record of a key, yet serves snapshots of any age:
//
// 1. A write takes the next sequence number. Before it goes to the engine, it updates or drops the entries of its keys,
//    and stamps their hash slots with that number, whether or not the keys are cached.
// 2. A snapshot notes the number up to which all writes have completed.
// 3. A read uses an entry only if the slot's stamp is at most the snapshot's number. Otherwise it reads the engine.
// 4. A read from the engine fills the cache only if the same condition holds when its result arrives.
//
// So a snapshot sees no later write, and a slow read cannot replace a newer record. A hash collision only causes a
// miss. A range deletion invalidates its column family, and a failed write invalidates everything.

export interface RecordCacheDeps {
  /** The underlying engine. Once it is wrapped, all writes must go through the cache. Closing the cache closes it. */
  readonly engine: KvEngine
  readonly telemetry: Telemetry
}

export interface RecordCacheOptions {
  /** Memory limit for records. Memory is allocated as the cache fills. */
  readonly maxBytes: number
  /** The range of the `default` column family that holds versioned raw keys. Default: none. */
  readonly rawVersions?: KeyRange | undefined
}

/** Fraction of the memory limit for each table. Locks need the least, because they are short-lived. */
const memoryShares = { default: 1 / 2, lock: 1 / 8, write: 3 / 8, raw: 0 }
/**
 * The fractions used when raw keys are versioned. Raw data then gets half of the memory: `raw` plus `rawIndexShare`.
 */
const memorySharesWithRaw = { default: 1 / 8, lock: 1 / 8, write: 1 / 4, raw: 3 / 8 }
/** Fraction of the memory limit for the sorted index of raw keys. */
const rawIndexShare = 1 / 8
/** The index is a sorted array, so the cost of an insert grows with its size. */
const maxRawIndexBytes = MiB(8)

/**
 * Wraps an engine with a cache of recently read or written records: the lock, the newest write record and the value of
 * a key. A transaction looks up the same write record twice, to read the key and to check for conflicts, and each
 * lookup is a seek, the most expensive engine read.
 *
 * Three kinds of snapshot reads use the cache: `get` and `getMany`, cursors over write records or versions of raw keys with
 * {@link IterateOptions.prefixSeekSuffixBytes}, and cursors over the newest versions of raw keys with
 * {@link IterateOptions.newestOnlySuffixBytes}. Snapshots also remember ranges of deleted keys for scans. All other calls go
 * directly to the engine.
 */
export function openRecordCache(deps: RecordCacheDeps, options: RecordCacheOptions): RecordCache {
  return new CachedEngine(deps, options)
}

/** An engine with a record cache. */
export interface RecordCache extends KvEngine {
  snapshot(): CachingSnapshot
  /**
   * Enables caching versions of raw keys on write, not only on read. `timestamp` must be greater than the timestamp of
   * every version that was in the engine when the cache was opened. Any timestamp allocated by PD after that point
   * qualifies.
   */
  cacheRawWritesAbove(timestamp: Timestamp): void
}

class CachedEngine implements RecordCache {
  readonly supports: KvEngine['supports']
  readonly compactRange?: NonNullable<KvEngine['compactRange']>
  readonly flowControlFactors?: NonNullable<KvEngine['flowControlFactors']>
  readonly approximateKeyCount?: NonNullable<KvEngine['approximateKeyCount']>
  readonly stats?: NonNullable<KvEngine['stats']>
  readonly corrupted?: NonNullable<KvEngine['corrupted']>
  readonly records: CachedRecords
  readonly rawIndex?: SortedKeyIndex
  readonly deletedRanges = { txn: new DeletedRanges(), raw: new DeletedRanges(), lock: new DeletedRanges() }
  readonly lookups: Counter
  isClosed = false
  readonly #engine: KvEngine
  readonly #rawVersions: KeyRange | undefined
  readonly #sequencer = new WriteSequencer()
  #lastWrite: Promise<void> = Promise.resolve()
  #hasProbedLocks = false

  constructor({ engine, telemetry }: RecordCacheDeps, { maxBytes, rawVersions }: RecordCacheOptions) {
    this.#engine = engine
    this.#rawVersions = rawVersions

    this.supports = engine.supports
    if (engine.compactRange !== undefined) this.compactRange = engine.compactRange.bind(engine)
    if (engine.flowControlFactors !== undefined) this.flowControlFactors = engine.flowControlFactors
    if (engine.approximateKeyCount !== undefined) this.approximateKeyCount = engine.approximateKeyCount.bind(engine)
    if (engine.stats !== undefined) this.stats = engine.stats.bind(engine)
    if (engine.corrupted !== undefined) this.corrupted = engine.corrupted

    if (rawVersions !== undefined)
      this.rawIndex = new SortedKeyIndex(Math.min(maxBytes * rawIndexShare, maxRawIndexBytes))
    const share = rawVersions === undefined ? memoryShares : memorySharesWithRaw
    this.records = {
      default: new RecordTable({ timestampBytes: 0, maxBytes: maxBytes * share.default }),
      lock: new RecordTable({ timestampBytes: 0, maxBytes: maxBytes * share.lock }),
      write: new RecordTable({ timestampBytes, maxBytes: maxBytes * share.write }),
      ...(rawVersions && {
        raw: new RecordTable({ timestampBytes, maxBytes: maxBytes * share.raw, cachesWrites: true }),
      }),
    }

    this.lookups = telemetry.counter({
      name: 'stratakv_record_cache_lookups_total',
      help: 'Record cache lookups of locks, values and write records. A miss is served by the engine.',
      labels: ['cf', 'result'],
    })
  }

  cacheRawWritesAbove(timestamp: Timestamp): void {
    this.records.raw?.cacheWritesAbove(timestamp)
  }

  /**
   * Every read first looks for a lock, and a store usually starts without any. If so, only keys that have been locked
   * since need that lookup. The column family is probed only once, because the seek steps over all its tombstones.
   */
  onLockMiss(): void {
    if (this.#hasProbedLocks) return
    this.#hasProbedLocks = true
    // After an error, the lookups continue. They report it to their callers.
    this.#probeLocks().catch(() => {})
  }

  async #probeLocks(): Promise<void> {
    const { completedSequence } = this.#sequencer
    const cursor = this.#engine.iterate('lock', { keysOnly: true, expectedCount: 1 })
    try {
      if (!(await cursor.seekToFirst())) this.records.lock.markEmptyAt(completedSequence)
    } finally {
      cursor.close()
    }
  }

  tableFor(cf: CachedColumnFamily, key: Uint8Array): RecordTable {
    const range = this.#rawVersions
    const isRaw = cf === 'default' && range !== undefined && keyInRange(key, range.start, range.end)
    return isRaw ? this.records.raw! : this.records[cf]
  }

  versionedTableFor(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): RecordTable | undefined {
    if (cf === 'write') return this.records.write
    const range = this.#rawVersions
    if (cf !== 'default' || range === undefined || end.length === 0) return undefined
    return compareBytes(start, range.start) >= 0 && compareBytes(end, range.end) <= 0 ? this.records.raw : undefined
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    return this.#engine.get(cf, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    return this.#engine.getMany(cf, keys)
  }

  iterate(cf: ColumnFamily, options?: IterateOptions): EngineIterator {
    return this.#engine.iterate(cf, options)
  }

  write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    const sequence = this.#sequencer.begin()
    const hinted = batch.map((change): KeyChange => {
      if (change.cf === 'raft') return change
      const table = this.tableFor(change.cf, change.key)
      // Most locks are deleted within milliseconds, so an engine that buffers writes need not store them at all.
      const isInsert = table === this.records.lock && table.peek(change.key) === 'none'
      table.applyChange(change, sequence)
      if (change.cf !== 'default') this.deletedRanges.txn.applyChange(change, change.cf === 'write', sequence)
      else this.deletedRanges.raw.applyChange(change, table === this.records.raw, sequence)
      if (change.cf === 'lock') this.deletedRanges.lock.applyChange(change, false, sequence)
      // The next read of a key needs its new value. Only keys in use are cached, so that a bulk load evicts nothing.
      if (table === this.records.default && change.type === 'put' && this.records.write.peek(change.key) === 'record')
        table.insert(table.slotOf(change.key), change.key, change.value)
      if (table === this.records.raw) this.rawIndex?.applyChange(change, sequence)
      if (!isInsert || change.type !== 'put') return change
      return { type: 'put', cf: change.cf, key: change.key, value: change.value, isInsert }
    })
    this.#lastWrite = this.#trackWrite(sequence, () => this.#engine.write(hinted, options))
    return this.#lastWrite
  }

  syncWal(): Promise<void> {
    return this.#engine.syncWal()
  }

  snapshot(): CachingSnapshot {
    return new CachedSnapshot(this, this.#engine.snapshot(), this.#sequencer.completedSequence)
  }

  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    const sequence = this.#sequencer.begin()
    // Ranges are deleted when replicas are removed and when TiDB drops tables. That is rare, so it is acceptable
    // to invalidate all cached records of the column family.
    if (cf !== 'raft') this.records[cf].invalidateAll(sequence)
    if (cf !== 'raft') this.deletedRanges[cf === 'default' ? 'raw' : 'txn'].invalidateAll(sequence)
    if (cf === 'lock') this.deletedRanges.lock.invalidateAll(sequence)
    if (cf === 'default') {
      this.records.raw?.invalidateAll(sequence)
      this.rawIndex?.invalidateAll(sequence)
    }
    this.#lastWrite = this.#trackWrite(sequence, () => this.#engine.deleteRange(cf, start, end, options))
    return this.#lastWrite
  }

  approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    return this.#engine.approximateSizeBytes(cf, start, end)
  }

  memoryUsage(): MemoryUsage[] {
    const parts = Object.values(this.records).map((table) => table.measureMemory())
    const { txn, raw, lock } = this.deletedRanges
    const indexBytes = (this.rawIndex?.memoryBytes ?? 0) + txn.memoryBytes + raw.memoryBytes + lock.memoryBytes
    const bytes = parts.reduce((sum, part) => sum + part.bytes, indexBytes)
    const untouchedBytes = parts.reduce((sum, part) => sum + part.untouchedBytes, 0)
    return [
      ...(this.#engine.memoryUsage?.() ?? []),
      { owner: 'engine-record_cache', space: 'js', bytes, untouchedBytes },
    ]
  }

  async close(): Promise<void> {
    this.isClosed = true
    await this.#engine.close()
    // The engine has finished all writes, but their promises may not have settled yet.
    await this.#lastWrite.catch(() => {})
  }

  async #trackWrite(sequence: number, write: () => Promise<void>): Promise<void> {
    try {
      await write()
    } catch (error) {
      // The engine may have applied all changes, none, or part of a range deletion.
      for (const records of Object.values(this.records)) records.invalidateAll(sequence)
      this.rawIndex?.invalidateAll(sequence)
      for (const ranges of Object.values(this.deletedRanges)) ranges.invalidateAll(sequence)
      throw error
    } finally {
      this.#sequencer.end(sequence)
    }
  }
}
