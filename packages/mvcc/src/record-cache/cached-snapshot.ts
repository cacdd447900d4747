import {
  ClosedError,
  type ColumnFamily,
  type Counter,
  chain,
  compareBytes,
  type EngineIterator,
  type EngineSnapshot,
  emptyBytes,
  type IterateOptions,
  isPromise,
  type KeyRange,
  keyInRange,
  type MaybePromise,
  type Timestamp,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type CachingSnapshot, type DeletedRangeMode, type EngineEntry, getNewestVersion } from '../caching-reader.ts'
import { appendTs, isVersionOf, keyOf, timestampBytes, tsOf } from '../key.ts'
import type { DeletedRanges } from './deleted-ranges.ts'
import { IndexCursor } from './index-cursor.ts'
import type { NewestRecord } from './record-ring.ts'
import type { RecordTable } from './record-table.ts'
import type { SortedKeyIndex } from './sorted-key-index.ts'

/**
 * Maximum expected key count of a scan that uses the key index. Longer scans bypass it, because they would evict all
 * other keys from the index.
 */
const maxIndexedScanKeys = 10_000

/** One record table per column family. */
export interface CachedRecords {
  readonly default: RecordTable
  readonly lock: RecordTable
  /** Keys in this table have a timestamp suffix. */
  readonly write: RecordTable
  /** Versions of raw keys, which are in the `default` column family. Omitted if raw keys are not versioned. */
  readonly raw?: RecordTable
}

/** The cache's interface for its snapshots. */
export interface CacheSource {
  readonly records: CachedRecords
  /** Sorted index of the newest versions of raw keys. Omitted if raw keys are not versioned. */
  readonly rawIndex?: SortedKeyIndex
  readonly deletedRanges: Readonly<Record<DeletedRangeMode, DeletedRanges>>
  readonly lookups: Counter
  readonly isClosed: boolean
  /** Called when a lock is not in the cache. */
  onLockMiss(): void
  /** The record table that covers a key of a column family. */
  tableFor(cf: CachedColumnFamily, key: Uint8Array): RecordTable
  /** The versioned record table that covers this whole range; `undefined` if there is none. */
  versionedTableFor(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): RecordTable | undefined
}

export type CachedColumnFamily = 'default' | 'lock' | 'write'

/** An engine snapshot that serves keys from the cache if they have not changed since it was taken. */
export class CachedSnapshot implements Required<CachingSnapshot> {
  readonly cache: CacheSource
  readonly engine: EngineSnapshot
  /** The snapshot includes all writes up to this sequence number, and possibly some later ones. */
  readonly completedSequence: number
  #isReleased = false

  constructor(cache: CacheSource, engine: EngineSnapshot, completedSequence: number) {
    this.cache = cache
    this.engine = engine
    this.completedSequence = completedSequence
  }

  get isOpen(): boolean {
    return !this.#isReleased && !this.cache.isClosed
  }

  get(cf: ColumnFamily, key: Uint8Array): MaybePromise<Uint8Array | undefined> {
    if ((cf !== 'lock' && cf !== 'default') || !this.isOpen) return this.engine.get(cf, key)

    const { records, lookups } = this.cache
    const table = this.cache.tableFor(cf, key)
    const slot = table.slotOf(key)
    const record = table.isUnchangedSince(this.completedSequence, slot) ? table.find(slot, key) : 'unknown'
    if (table === records.raw) {
      // For raw keys the cache holds only the newest version, so the lookup is a hit only if the requested key has
      // exactly that version's timestamp.
      const isExactMatch = record !== 'unknown' && record !== 'none' && compareBytes(record.key, key) === 0
      return isExactMatch ? record.value : this.engine.get(cf, key)
    }
    if (record !== 'unknown') {
      lookups.add(1, cf, 'hit')
      return record === 'none' ? undefined : record.value
    }

    lookups.add(1, cf, 'miss')
    if (cf === 'lock') this.cache.onLockMiss()
    return chain(this.engine.get(cf, key), (value) => {
      // Cache the value only if the key is still unchanged since the snapshot. A write during the read would make the
      // value stale.
      if (table.isUnchangedSince(this.completedSequence, slot)) table.insert(slot, key, value)
      return value
    })
  }

  getNewestVersion(cf: ColumnFamily, key: Uint8Array): MaybePromise<EngineEntry | undefined> {
    const { records, lookups } = this.cache
    const table = cf === 'write' || cf === 'default' ? this.cache.tableFor(cf, key) : undefined
    if (table === undefined || table === records.default || !this.isOpen) return getNewestVersion(this.engine, cf, key)
    const slot = table.slotOf(key)
    const record = table.isUnchangedSince(this.completedSequence, slot) ? table.find(slot, key) : 'unknown'
    lookups.add(1, cf, record === 'unknown' ? 'miss' : 'hit')
    if (record !== 'unknown') return record === 'none' ? undefined : record
    return chain(getNewestVersion(this.engine, cf, key), (entry) => {
      // A write during the read would make the record stale.
      if (table.isUnchangedSince(this.completedSequence, slot)) table.insert(slot, entry?.key ?? key, entry?.value)
      return entry
    })
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): MaybePromise<(Uint8Array | undefined)[]> {
    // A raw key is looked up by a version, and the cache holds only the newest.
    const isCacheable = (cf === 'lock' || (cf === 'default' && this.cache.records.raw === undefined)) && this.isOpen
    if (!isCacheable) return this.engine.getMany(cf, keys)

    const table = this.cache.records[cf]
    const misses: { readonly index: number; readonly slot: number }[] = []
    const values = keys.map((key, index) => {
      const slot = table.slotOf(key)
      const record = table.isUnchangedSince(this.completedSequence, slot) ? table.find(slot, key) : 'unknown'
      if (record === 'unknown') misses.push({ index, slot })
      return typeof record === 'string' ? undefined : record.value
    })
    this.cache.lookups.add(keys.length - misses.length, cf, 'hit')
    if (misses.length === 0) return values

    this.cache.lookups.add(misses.length, cf, 'miss')
    if (cf === 'lock') this.cache.onLockMiss()
    const missedKeys = misses.map(({ index }) => keys[index]!)
    return chain(this.engine.getMany(cf, missedKeys), (found) => {
      for (const [at, { index, slot }] of misses.entries()) {
        values[index] = found[at]
        if (table.isUnchangedSince(this.completedSequence, slot)) table.insert(slot, missedKeys[at]!, found[at])
      }
      return values
    })
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    const { prefixSeekSuffixBytes, keysOnly = false, lowerBound = emptyBytes, upperBound = emptyBytes } = options
    if (keysOnly && options.newestOnlySuffixBytes === timestampBytes) {
      const index = this.cache.versionedTableFor(cf, lowerBound, upperBound) && this.cache.rawIndex
      const isShort = options.expectedCount !== undefined && options.expectedCount <= maxIndexedScanKeys
      if (cf === 'default' && index !== undefined && isShort) return this.#openIndexCursor(index, options)
    }
    const records =
      prefixSeekSuffixBytes === timestampBytes && !keysOnly
        ? this.cache.versionedTableFor(cf, lowerBound, upperBound)
        : undefined
    if (records === undefined) return this.engine.iterate(cf, options)
    if (!this.isOpen) throw new ClosedError('engine snapshot')
    return new CachedVersionsCursor(this, cf, records, options)
  }

  #openIndexCursor(index: SortedKeyIndex, options: IterateOptions): EngineIterator {
    if (!this.isOpen) throw new ClosedError('engine snapshot')
    const { lowerBound = emptyBytes, upperBound = emptyBytes } = options
    // Copy the bounds, because the engine cursor is opened lazily and the caller may have reused the buffers by then.
    const copiedOptions = { ...options, lowerBound: new Uint8Array(lowerBound), upperBound: new Uint8Array(upperBound) }
    return new IndexCursor(
      {
        index,
        snapshotSequence: this.completedSequence,
        isOpen: () => this.isOpen,
        openEngineCursor: () => this.engine.iterate('default', copiedOptions),
      },
      copiedOptions,
    )
  }

  findDeletedRange(
    mode: DeletedRangeMode,
    bounds: KeyRange,
    readTs: Timestamp,
    isReverse: boolean,
  ): KeyRange | undefined {
    return this.cache.deletedRanges[mode].find(bounds, readTs, isReverse, this.completedSequence)
  }

  addDeletedRange(mode: DeletedRangeMode, range: KeyRange, readTs: Timestamp): void {
    this.cache.deletedRanges[mode].add(range, readTs, this.completedSequence)
  }

  release(): void {
    this.#isReleased = true
    this.engine.release()
  }
}

/**
 * A cursor over versioned keys, for callers that read only the versions of the key they seek. A seek is served from the
 * cache if the key's newest record is cached and not newer than the seek timestamp. Otherwise an engine cursor is
 * opened.
 */
class CachedVersionsCursor implements EngineIterator {
  readonly #snapshot: CachedSnapshot
  readonly #cf: ColumnFamily
  readonly #records: RecordTable
  readonly #options: IterateOptions
  /** The current record, if it came from the cache. */
  #record: NewestRecord | undefined
  #engineCursor: EngineIterator | undefined
  /** True if the current position comes from the engine cursor, not the cache. */
  #usesEngineCursor = false
  #isClosed = false

  constructor(snapshot: CachedSnapshot, cf: ColumnFamily, records: RecordTable, options: IterateOptions) {
    this.#snapshot = snapshot
    this.#cf = cf
    this.#records = records
    this.#options = options
  }

  get valid(): boolean {
    if (this.#usesEngineCursor) return this.#engineCursor!.valid
    return this.#record !== undefined && this.#isOpen
  }

  get key(): Uint8Array {
    return this.#current().key
  }

  get value(): Uint8Array {
    return this.#current().value
  }

  seek(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    if (key.length < timestampBytes) return this.#switchToEngine().seek(key)
    const records = this.#records
    const slot = records.slotOf(key)
    const cached = records.isUnchangedSince(this.#snapshot.completedSequence, slot)
      ? records.find(slot, key)
      : undefined
    if (cached === 'none') return this.#setCachedPosition(undefined)
    if (cached === 'unknown') return this.#seekNewest(slot, key)
    if (cached !== undefined && compareBytes(cached.key, key) >= 0 && this.#isInBounds(cached.key))
      return this.#setCachedPosition(cached)
    this.#countLookup('miss')
    return this.#switchToEngine().seek(key)
  }

  seekForPrev(key: Uint8Array): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#switchToEngine().seekForPrev(key)
  }

  seekToFirst(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#switchToEngine().seekToFirst()
  }

  seekToLast(): MaybePromise<boolean> {
    this.#checkOpen()
    return this.#switchToEngine().seekToLast()
  }

  next(): MaybePromise<boolean> {
    this.#checkOpen()
    const { key } = this.#current()
    const isFromCache = this.#record !== undefined
    const cursor = this.#switchToEngine()
    if (!isFromCache) return cursor.next()
    const timestamp = tsOf(key)
    return timestamp > 0n
      ? cursor.seek(appendTs(keyOf(key), timestamp - 1n))
      : chain(cursor.seek(key), () => cursor.next())
  }

  prev(): MaybePromise<boolean> {
    this.#checkOpen()
    const { key } = this.#current()
    const isFromCache = this.#record !== undefined
    const cursor = this.#switchToEngine()
    return isFromCache ? chain(cursor.seek(key), () => cursor.prev()) : cursor.prev()
  }

  close(): void {
    this.#isClosed = true
    this.#record = undefined
    this.#engineCursor?.close()
  }

  get #isOpen(): boolean {
    return !this.#isClosed && this.#snapshot.isOpen
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw new ClosedError('engine iterator')
  }

  #current(): Pick<EngineIterator, 'key' | 'value'> {
    this.#checkOpen()
    assert(this.valid, 'iterator must be valid')
    return this.#record ?? this.#engineCursor!
  }

  #isInBounds(key: Uint8Array): boolean {
    const { lowerBound = emptyBytes, upperBound = emptyBytes } = this.#options
    return keyInRange(key, lowerBound, upperBound)
  }

  #setCachedPosition(record: NewestRecord | undefined): boolean {
    this.#countLookup('hit')
    this.#usesEngineCursor = false
    this.#record = record
    return record !== undefined
  }

  #countLookup(result: 'hit' | 'miss'): void {
    this.#snapshot.cache.lookups.add(1, this.#cf, result)
  }

  /** Switches to the engine cursor and returns it. */
  #switchToEngine(): EngineIterator {
    this.#engineCursor ??= this.#snapshot.engine.iterate(this.#cf, this.#options)
    this.#record = undefined
    this.#usesEngineCursor = true
    return this.#engineCursor
  }

  /**
   * Handles a cache miss: seeks to the newest version of the user key and caches it. If that version is newer than the
   * timestamp in `key`, then seeks to `key` itself.
   */
  #seekNewest(slot: number, key: Uint8Array): MaybePromise<boolean> {
    this.#countLookup('miss')
    const cursor = this.#switchToEngine()

    const newestPossibleKey = new Uint8Array(key.length)
    newestPossibleKey.set(keyOf(key))
    const oldestPossibleKey = new Uint8Array(key.length).fill(0xff)
    oldestPossibleKey.set(keyOf(key))
    // If the iterator's bounds exclude some versions of the key, the first version found may not be the newest, so it
    // must not be cached.
    if (!this.#isInBounds(newestPossibleKey) || !this.#isInBounds(oldestPossibleKey)) return cursor.seek(key)

    const onSeek = () => {
      const { completedSequence } = this.#snapshot
      const records = this.#records
      const isFound = cursor.valid && isVersionOf(cursor.key, keyOf(key))
      // Cache the record only if the key is still unchanged since the snapshot. A write during the seek would make the
      // record stale.
      if (records.isUnchangedSince(completedSequence, slot)) {
        if (isFound) records.insert(slot, cursor.key, cursor.value)
        else records.insert(slot, key, undefined)
      }
      return isFound && compareBytes(cursor.key, key) < 0 ? cursor.seek(key) : cursor.valid
    }
    const found = cursor.seek(newestPossibleKey)
    return isPromise(found) ? found.then(onSeek) : onSeek()
  }
}
