import type { ByteQuota, Modify, Region, Timestamp } from '@stratakv/core'
import { decodeLock, MvccCorruptionError } from '@stratakv/mvcc'

/** Memory overhead in V8 of a map entry with a short string key and a bigint value, excluding the characters. */
const entryBytes = 96

/**
 * The start timestamp of a transaction that may still change the locked key. `undefined` for other locks: a pessimistic
 * lock only reserves the key, and a `lock` changes nothing. Also `undefined` for bytes that are not a lock, since raw
 * API V1 clients may write anything to this column family.
 */
export function changeStartTs(record: Uint8Array): Timestamp | undefined {
  try {
    const { kind, startTs } = decodeLock(record)
    return kind === 'put' || kind === 'delete' ? startTs : undefined
  } catch (error) {
    if (error instanceof MvccCorruptionError) return undefined
    throw error
  }
}

/**
 * Tracks the put and delete locks of one region with their start timestamps (TiKV's `Resolver`). The set is complete
 * once a scan has finished and `onWrite` was called for every write since the scan started.
 */
export class RegionLocks {
  readonly #quota: ByteQuota
  readonly #startTs = new Map<string, Timestamp>()
  /** Keys written since the scan started, for which the scan's result is stale. `undefined` when no scan is running. */
  #writtenSince: Set<string> | undefined = new Set()
  #takenBytes = 0
  /** Cached minimum; `undefined` if it must be recomputed. */
  #lowest: Timestamp | undefined
  #isForgotten = false
  #isClosed = false

  /** @param quota limits the locks of all regions together */
  constructor(quota: ByteQuota) {
    this.#quota = quota
  }

  /** True when the locks did not fit into the quota, or could not be read. The region has to be scanned again later. */
  get isForgotten(): boolean {
    return this.#isForgotten
  }

  get isComplete(): boolean {
    return this.#writtenSince === undefined && !this.#isClosed
  }

  get count(): number {
    return this.#startTs.size
  }

  startTimestamps(): ReadonlySet<Timestamp> {
    return new Set(this.#startTs.values())
  }

  /** The lowest start timestamp of a lock; `undefined` when there is no lock. */
  get lowest(): Timestamp | undefined {
    if (this.#startTs.size === 0) return undefined
    if (this.#lowest === undefined) {
      for (const startTs of this.#startTs.values()) {
        if (this.#lowest === undefined || startTs < this.#lowest) this.#lowest = startTs
      }
    }
    return this.#lowest
  }

  /** Returns false when the changes delete a range of locks. The region has to be scanned again then. */
  wrote(changes: readonly Modify[]): boolean {
    for (const change of changes) {
      if (change.cf !== 'lock' || this.#isClosed) continue
      if (change.type === 'delete-range') return false
      const name = nameOf(change.key)
      if (this.#writtenSince !== undefined && !this.#writtenSince.has(name)) {
        if (!this.#take(name)) continue
        this.#writtenSince.add(name)
      }
      const startTs = change.type === 'put' ? changeStartTs(change.value) : undefined
      if (startTs === undefined) this.#remove(name)
      else this.#add(name, startTs)
    }
    return true
  }

  /**
   * Adds a lock found by the scan. Returns false if the scan is no longer needed: the quota is exceeded, or the tracker
   * is closed.
   */
  scanned(key: Uint8Array, startTs: Timestamp): boolean {
    const name = nameOf(key)
    if (!this.#isClosed && !this.#writtenSince?.has(name)) this.#add(name, startTs)
    return !this.#isClosed
  }

  scanEnded(): void {
    for (const name of this.#writtenSince ?? []) this.#giveBack(name)
    this.#writtenSince = undefined
  }

  /** Drops the locks outside the region's range. Must be called after a split. */
  keepWithin({ startKey, endKey }: Region): void {
    const start = nameOf(startKey)
    const end = nameOf(endKey)
    for (const name of this.#startTs.keys()) if (name < start || (end !== '' && name >= end)) this.#remove(name)
  }

  forget(): void {
    this.#isForgotten = true
    this.close()
  }

  /** Releases the memory. Later changes are ignored. */
  close(): void {
    this.#isClosed = true
    this.#startTs.clear()
    this.#writtenSince = undefined
    this.#quota.giveBack(this.#takenBytes)
    this.#takenBytes = 0
  }

  #add(name: string, startTs: Timestamp): void {
    const before = this.#startTs.get(name)
    if (before === undefined && !this.#take(name)) return
    this.#startTs.set(name, startTs)
    if (before !== undefined && before === this.#lowest) this.#lowest = undefined
    if (this.#startTs.size === 1 || (this.#lowest !== undefined && startTs < this.#lowest)) this.#lowest = startTs
  }

  #remove(name: string): void {
    const startTs = this.#startTs.get(name)
    if (startTs === undefined) return
    this.#startTs.delete(name)
    this.#giveBack(name)
    if (startTs === this.#lowest) this.#lowest = undefined
  }

  #take(name: string): boolean {
    const bytes = name.length + entryBytes
    if (this.#quota.tryTake(bytes)) {
      this.#takenBytes += bytes
      return true
    }
    this.forget()
    return false
  }

  #giveBack(name: string): void {
    const bytes = name.length + entryBytes
    this.#takenBytes -= bytes
    this.#quota.giveBack(bytes)
  }
}

/** One character per byte, so the strings sort like the keys. */
function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}
