import type { Modify, Region, Timestamp } from '@stratakv/core'
import { assert, type ByteQuota, checksInvariants } from '@stratakv/core/internal'
import { decodeLock, MvccCorruptionError } from '@stratakv/mvcc'

/** Memory overhead in V8 of a map entry with a short string key and a bigint value, excluding the characters. */
const entryOverheadBytes = 96

/**
 * Returns the start timestamp of a put or delete lock. Returns `undefined` for pessimistic locks and locks of kind
 * `lock`, which change no data. Also returns `undefined` for bytes that are not a lock, since raw API V1 clients may
 * write anything to the lock column family.
 */
export function dataLockStartTs(record: Uint8Array): Timestamp | undefined {
  try {
    const { kind, startTs } = decodeLock(record)
    return kind === 'put' || kind === 'delete' ? startTs : undefined
  } catch (error) {
    if (error instanceof MvccCorruptionError) return undefined
    throw error
  }
}

/**
 * A tracker that has left `tracking` never returns to it: it holds no memory, and ignores changes. If it is
 * `invalidated`, its region needs a new tracker.
 */
type TrackerState = 'tracking' | 'invalidated' | 'closed'

/**
 * Tracks the put and delete locks of one region with their start timestamps (TiKV's `Resolver`). The tracker is
 * populated by a scan of the lock column family. It is complete once that scan has finished, provided that `onWrite`
 * has been called for every write since the scan started.
 */
export class LockTracker {
  readonly #quota: ByteQuota
  readonly #startTsByKey = new Map<string, Timestamp>()
  /** Keys written since the scan started, for which the scan's result is stale. `undefined` when no scan is running. */
  #writtenDuringScan: Set<string> | undefined = new Set()
  /** Invariant: the quota for each key in `#startTsByKey`, and for each in `#writtenDuringScan`. */
  #reservedBytes = 0
  /** Cached minimum; `undefined` if it must be recomputed. */
  #minStartTs: Timestamp | undefined
  #state: TrackerState = 'tracking'

  /** @param quota the memory quota shared by the lock trackers of all regions */
  constructor(quota: ByteQuota) {
    this.#quota = quota
  }

  /** True when the locks did not fit into the quota, or could not be read. The region has to be scanned again later. */
  get isInvalidated(): boolean {
    return this.#state === 'invalidated'
  }

  get isComplete(): boolean {
    return this.#writtenDuringScan === undefined && this.#state === 'tracking'
  }

  get count(): number {
    return this.#startTsByKey.size
  }

  startTimestamps(): ReadonlySet<Timestamp> {
    return new Set(this.#startTsByKey.values())
  }

  /** The lowest start timestamp of a lock; `undefined` when there is no lock. */
  get minStartTs(): Timestamp | undefined {
    if (this.#startTsByKey.size === 0) return undefined
    if (this.#minStartTs === undefined) {
      for (const startTs of this.#startTsByKey.values()) {
        if (this.#minStartTs === undefined || startTs < this.#minStartTs) this.#minStartTs = startTs
      }
    }
    return this.#minStartTs
  }

  /**
   * Tracks the lock changes of a write. Returns false if the write deletes a range of locks, in which case the region
   * must be scanned again.
   */
  onWrite(changes: readonly Modify[]): boolean {
    for (const change of changes) {
      if (change.cf !== 'lock' || this.#state !== 'tracking') continue
      if (change.type === 'delete-range') return false
      const mapKey = toMapKey(change.key)
      if (this.#writtenDuringScan !== undefined && !this.#writtenDuringScan.has(mapKey)) {
        if (!this.#reserve(mapKey)) continue
        this.#writtenDuringScan.add(mapKey)
      }
      const startTs = change.type === 'put' ? dataLockStartTs(change.value) : undefined
      if (startTs === undefined) this.#remove(mapKey)
      else this.#add(mapKey, startTs)
    }
    return true
  }

  /**
   * Adds a lock found by the scan. Returns false if the scan is no longer needed: the quota is exceeded, or the tracker
   * is closed.
   */
  addScanned(key: Uint8Array, startTs: Timestamp): boolean {
    const mapKey = toMapKey(key)
    if (this.#state === 'tracking' && !this.#writtenDuringScan?.has(mapKey)) this.#add(mapKey, startTs)
    return this.#state === 'tracking'
  }

  finishScan(): void {
    for (const mapKey of this.#writtenDuringScan ?? []) this.#release(mapKey)
    this.#writtenDuringScan = undefined

    if (checksInvariants) {
      const bytes = [...this.#startTsByKey.keys()].reduce((sum, { length }) => sum + length + entryOverheadBytes, 0)
      assert(this.#reservedBytes === bytes, 'the reserved quota must match the tracked locks')
    }
  }

  /** Drops the locks outside the region's range. Must be called after a split. */
  retainRange({ startKey, endKey }: Region): void {
    const start = toMapKey(startKey)
    const end = toMapKey(endKey)
    for (const mapKey of this.#startTsByKey.keys())
      if (mapKey < start || (end !== '' && mapKey >= end)) this.#remove(mapKey)
  }

  invalidate(): void {
    this.#state = 'invalidated'
    this.close()
  }

  /** Releases the memory. Later changes are ignored. */
  close(): void {
    if (this.#state === 'tracking') this.#state = 'closed'
    this.#startTsByKey.clear()
    this.#writtenDuringScan = undefined
    this.#quota.release(this.#reservedBytes)
    this.#reservedBytes = 0
  }

  #add(mapKey: string, startTs: Timestamp): void {
    const previous = this.#startTsByKey.get(mapKey)
    if (previous === undefined && !this.#reserve(mapKey)) return
    this.#startTsByKey.set(mapKey, startTs)
    if (previous !== undefined && previous === this.#minStartTs) this.#minStartTs = undefined
    if (this.#startTsByKey.size === 1 || (this.#minStartTs !== undefined && startTs < this.#minStartTs))
      this.#minStartTs = startTs
  }

  #remove(mapKey: string): void {
    const startTs = this.#startTsByKey.get(mapKey)
    if (startTs === undefined) return
    this.#startTsByKey.delete(mapKey)
    this.#release(mapKey)
    if (startTs === this.#minStartTs) this.#minStartTs = undefined
  }

  #reserve(mapKey: string): boolean {
    const bytes = mapKey.length + entryOverheadBytes
    if (this.#quota.tryAcquire(bytes)) {
      this.#reservedBytes += bytes
      return true
    }
    this.invalidate()
    return false
  }

  #release(mapKey: string): void {
    const bytes = mapKey.length + entryOverheadBytes
    this.#reservedBytes -= bytes
    this.#quota.release(bytes)
  }
}

/** Converts a key to a string with one character per byte, so that the strings sort like the keys. */
function toMapKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}
