import type { Gauge, MemoryLock, MemoryLockEntry, Timestamp } from '@stratakv/core'
import { hashKey } from '@stratakv/mvcc'

/**
 * Overhead counted per lock, in addition to its key and primary key. It is the size of TiKV's pessimistic lock struct.
 */
const lockOverheadBytes = 48

/** The real overhead of a lock in the JavaScript heap, from `bench/lock-table.ts`. */
const lockHeapBytes = 440

/** The size of a lock, as TiKV counts it. */
function bytesOf({ key, lock }: MemoryLockEntry): number {
  return key.length + lock.primary.length + lockOverheadBytes
}

/** One lock. Its key and primary key share one buffer, because each Uint8Array has 230 bytes of overhead. */
export class LockEntry {
  /** The map that the lock is in. `undefined` when the lock was removed, replaced or dropped. */
  owner: LockMap | undefined
  /** The next entry in the same hash bucket. */
  next: LockEntry | undefined
  /** Number of in-flight removals of this lock. */
  removalCount = 0
  readonly hash: number
  readonly bytes: number
  readonly #keyAndPrimary: Uint8Array
  readonly #keyLength: number
  readonly #startTs: Timestamp
  readonly #ttlMs: number
  readonly #forUpdateTs: Timestamp
  readonly #minCommitTs: Timestamp

  constructor(hash: number, entry: MemoryLockEntry) {
    const { key, lock } = entry
    this.hash = hash
    this.bytes = bytesOf(entry)
    this.#keyAndPrimary = new Uint8Array(key.length + lock.primary.length)
    this.#keyAndPrimary.set(key)
    this.#keyAndPrimary.set(lock.primary, key.length)
    this.#keyLength = key.length
    this.#startTs = lock.startTs
    this.#ttlMs = lock.ttlMs
    this.#forUpdateTs = lock.forUpdateTs
    this.#minCommitTs = lock.minCommitTs
  }

  // Both getters return copies. Creating a `subarray` view would make V8 move the buffer off-heap, which permanently
  // uses more memory.

  get key(): Uint8Array {
    return this.#keyAndPrimary.slice(0, this.#keyLength)
  }

  get lock(): MemoryLock {
    return {
      primary: this.#keyAndPrimary.slice(this.#keyLength),
      startTs: this.#startTs,
      ttlMs: this.#ttlMs,
      forUpdateTs: this.#forUpdateTs,
      minCommitTs: this.#minCommitTs,
    }
  }

  hasKey(key: Uint8Array): boolean {
    if (key.length !== this.#keyLength) return false
    // Compare from the end, because keys in the same region tend to share a prefix.
    for (let index = key.length - 1; index >= 0; index--) if (key[index] !== this.#keyAndPrimary[index]) return false
    return true
  }
}

/** Tracks the total size of a store's in-memory locks. */
export class LockMemoryTracker {
  readonly #gauge: Gauge
  #usedBytes = 0

  constructor(gauge: Gauge) {
    this.#gauge = gauge
    gauge.set(0)
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  add(bytes: number): void {
    this.#usedBytes += bytes
    this.#gauge.set(this.#usedBytes)
  }
}

/** The locks of one region by their encoded keys. */
export class LockMap {
  readonly #memory: LockMemoryTracker
  /**
   * Hash buckets: the first entry for each hash, chained by `next`. A map keyed by strings would allocate on every
   * lookup.
   */
  readonly #buckets = new Map<number, LockEntry>()
  #bytes = 0

  constructor(memory: LockMemoryTracker) {
    this.#memory = memory
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The heap size of the locks. Two locks rarely have the same hash, so the buckets are counted instead. */
  get memoryBytes(): number {
    return this.#bytes + this.#buckets.size * (lockHeapBytes - lockOverheadBytes)
  }

  get(key: Uint8Array): LockEntry | undefined {
    // Fast path: most regions have no locks most of the time.
    return this.#buckets.size === 0 ? undefined : this.#find(hashOf(key), key)
  }

  /**
   * Number of bytes that inserting `locks` would add. Duplicate keys are counted twice, but commands never pass
   * duplicates.
   */
  growthBytes(locks: readonly MemoryLockEntry[]): number {
    let growthBytes = 0
    for (const entry of locks) growthBytes += bytesOf(entry) - (this.get(entry.key)?.bytes ?? 0)
    return growthBytes
  }

  /** Inserts or replaces a lock. The buffers are copied. */
  put(entry: MemoryLockEntry): void {
    const hash = hashOf(entry.key)
    const replaced = this.#find(hash, entry.key)
    if (replaced !== undefined) this.delete(replaced)
    this.#add(new LockEntry(hash, entry))
  }

  delete(entry: LockEntry): void {
    const first = this.#buckets.get(entry.hash)
    if (first !== entry) {
      let previous = first!
      while (previous.next !== entry) previous = previous.next!
      previous.next = entry.next
    } else if (entry.next !== undefined) this.#buckets.set(entry.hash, entry.next)
    else this.#buckets.delete(entry.hash)
    entry.next = undefined
    entry.owner = undefined
    this.#addBytes(-entry.bytes)
  }

  moveTo(target: LockMap, entry: LockEntry): void {
    this.delete(entry)
    target.#add(entry)
  }

  clear(): void {
    for (const entry of this.all()) entry.owner = undefined
    this.#buckets.clear()
    this.#addBytes(-this.#bytes)
  }

  /** Iterates over all entries in no particular order. The map must not be modified during iteration. */
  *all(): Generator<LockEntry> {
    for (const first of this.#buckets.values()) {
      for (let entry: LockEntry | undefined = first; entry !== undefined; entry = entry.next) yield entry
    }
  }

  #find(hash: number, key: Uint8Array): LockEntry | undefined {
    let entry = this.#buckets.get(hash)
    while (entry !== undefined && !entry.hasKey(key)) entry = entry.next
    return entry
  }

  #add(entry: LockEntry): void {
    entry.next = this.#buckets.get(entry.hash)
    entry.owner = this
    this.#buckets.set(entry.hash, entry)
    this.#addBytes(entry.bytes)
  }

  #addBytes(bytes: number): void {
    if (bytes === 0) return
    this.#bytes += bytes
    this.#memory.add(bytes)
  }
}

/** Converts the key's hash to a signed 32-bit integer, which V8 stores without a heap allocation. */
function hashOf(key: Uint8Array): number {
  return hashKey(key) | 0
}
