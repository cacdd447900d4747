import type { KeyChange, Timestamp } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { timestampBytes } from '../key.ts'
import { hashKey } from '../key-hash.ts'
import { type NewestRecord, RecordRing } from './record-ring.ts'

/** Memory used by one slot: its ring position and its write sequence number, 8 bytes each. */
const slotBytes = 16
/**
 * The memory limit is divided by this value to get the slot count. It is about the size of a ring entry, so most cached
 * keys get their own slot.
 */
const memoryBudgetPerSlot = 128

export interface RecordTableOptions {
  /** Length of the timestamp at the end of each key. 0 if keys are unversioned and so have at most one record. */
  readonly timestampBytes: number
  /** Memory limit for entries and slots. The least recently used entries are evicted first. */
  readonly maxBytes: number
  /** Also cache records on write, once `cacheWritesAbove` has been called. Default: records are cached only on read. */
  readonly cachesWrites?: boolean
}

/**
 * Caches the newest record of some keys of a column family, or the fact that a key has no record, and keeps the cache
 * consistent with writes. Synchronous, without I/O. Methods ignore a key's timestamp suffix unless stated otherwise.
 *
 * A key maps to a slot by its hash. Each slot stores the sequence number of the last write to any key that maps to it,
 * whether or not that key is cached. A read may use an entry only if its snapshot includes that write and all earlier
 * writes. A key's entry is stored in its own slot or in the adjacent slot, so that two keys that hash to the same slot
 * do not evict each other.
 */
export class RecordTable {
  readonly #timestampBytes: number
  readonly #ring: RecordRing
  readonly #slotMask: number
  /**
   * For each slot, the ring position of its entry (0 if the slot is empty) and then its write sequence number. They are
   * interleaved, so that a lookup touches one cache line.
   */
  readonly #slots: Float64Array
  /**
   * The highest timestamp written to any key of each slot, rounded to a double. Allocated only if `cachesWrites` is
   * set.
   */
  readonly #maxPutTimestamps: Float64Array | undefined
  /** An upper bound on the timestamps of all records that existed at startup. */
  #startupMaxTs = Number.POSITIVE_INFINITY
  /** Sequence number of the last write that invalidated all entries. */
  #invalidatedAt = 0
  /** Sequence number of a write after which the column family was empty; -1 if none is known. */
  #emptyAt = -1

  constructor({ timestampBytes, maxBytes, cachesWrites = false }: RecordTableOptions) {
    const slotCount = 2 ** Math.max(8, Math.floor(Math.log2(maxBytes / memoryBudgetPerSlot)))
    if (cachesWrites) this.#maxPutTimestamps = new Float64Array(slotCount)
    this.#timestampBytes = timestampBytes
    this.#slotMask = slotCount - 1
    this.#slots = new Float64Array(2 * slotCount)
    this.#ring = new RecordRing(timestampBytes, maxBytes - slotCount * slotBytes)
  }

  /**
   * Enables caching on write. From now on, a put is cached as the newest record of its key if its timestamp is above
   * `timestamp` and above the timestamps of all earlier puts to its slot. `timestamp` must be higher than the
   * timestamps of all records that existed when this table was created.
   */
  cacheWritesAbove(timestamp: Timestamp): void {
    this.#startupMaxTs = Number(timestamp)
  }

  /** Notes that the column family was empty after this write. A key whose slot has not changed since has no record. */
  markEmptyAt(writeSequence: number): void {
    this.#emptyAt = writeSequence
  }

  /** The slots are allocated at once, but a page of them becomes resident only when it is first written. */
  measureMemory(): { readonly bytes: number; readonly untouchedBytes: number } {
    let bytes = this.#ring.memoryBytes
    let untouchedBytes = 0
    for (const array of [this.#slots, this.#maxPutTimestamps]) {
      if (array === undefined) continue
      const touchedBytes = Math.round(array.byteLength * touchedFraction(array))
      bytes += touchedBytes
      untouchedBytes += array.byteLength - touchedBytes
    }
    return { bytes, untouchedBytes }
  }

  slotOf(key: Uint8Array): number {
    return hashKey(key, key.length - (looksVersioned(key) ? timestampBytes : this.#timestampBytes)) & this.#slotMask
  }

  /** True when no key of the slot was changed by a write after `writeSequence`. */
  isUnchangedSince(writeSequence: number, slot: number): boolean {
    return this.#slots[2 * slot + 1]! <= writeSequence && this.#invalidatedAt <= writeSequence
  }

  /**
   * Returns the newest record of the key, `none` if the key is known to have no record, or `unknown` on a cache miss.
   */
  find(slot: number, key: Uint8Array): NewestRecord | 'none' | 'unknown' {
    if (this.isUnchangedSince(this.#emptyAt, slot)) return 'none'
    const entrySlot = this.#findEntrySlot(slot, key)
    if (entrySlot === undefined) return 'unknown'
    const position = this.#slots[2 * entrySlot]!
    const record = this.#ring.read(position, key)
    // Reinsert an old entry on access, so that it is not evicted.
    if (this.#ring.isNearEviction(position)) this.insert(slot, record?.key ?? key, record?.value)
    return record ?? 'none'
  }

  /** Whether the key has a record after the last change, including changes that are still in flight. */
  peek(key: Uint8Array): 'record' | 'none' | 'unknown' {
    if (key.length <= this.#timestampBytes) return 'unknown'
    const slot = this.slotOf(key)
    if (this.isUnchangedSince(this.#emptyAt, slot)) return 'none'
    const entrySlot = this.#findEntrySlot(slot, key)
    if (entrySlot === undefined) return 'unknown'
    return this.#ring.isNegative(this.#slots[2 * entrySlot]!) ? 'none' : 'record'
  }

  /**
   * Caches the newest record of a key, including its timestamp. Without `value`, caches that the key has no record. The
   * record must come from a snapshot for which `isUnchangedSince` is currently true, or from the last change.
   */
  insert(slot: number, key: Uint8Array, value: Uint8Array | undefined): void {
    const replacedSlot = this.#findEntrySlot(slot, key) ?? this.#findOlderVersionSlot(slot, key)
    const replaced = replacedSlot === undefined ? 0 : this.#slots[2 * replacedSlot]!
    this.#slots[2 * (replacedSlot ?? this.#victimSlot(slot))] = this.#ring.add(key, value, replaced)
    if (checksInvariants) this.#assertReachable(slot, key)
  }

  /** A change updates only the first entry that it finds from the key's slot, so any other would become stale. */
  #assertReachable(slot: number, key: Uint8Array): void {
    assert(slot === this.slotOf(key), 'a record must be cached under the slot of its key')
    const isCachedIn = (each: number) => this.#ring.contains(this.#slots[2 * each]!, key)
    assert(!(isCachedIn(slot) && isCachedIn(slot ^ 1)), 'a key must have at most one cached record')
  }

  /**
   * Updates the cache for a change. Call this for every change, in apply order, before any snapshot can see the change.
   */
  applyChange(change: KeyChange, writeSequence: number): void {
    const { key } = change
    if (key.length < this.#timestampBytes) return

    const slot = this.slotOf(key)
    const wasEmpty = this.isUnchangedSince(this.#emptyAt, slot)
    assert(writeSequence >= this.#slots[2 * slot + 1]!, 'changes must reach the record cache in apply order')
    this.#slots[2 * slot + 1] = writeSequence

    const isNewest = change.type === 'put' && (this.#isNewestPut(slot, key) || wasEmpty)
    const entrySlot = this.#findEntrySlot(slot, key)
    if (entrySlot === undefined) {
      // An uncached key is cached only if this put is known to be its newest record.
      if (isNewest) this.insert(slot, key, change.value)
      return
    }
    if (this.#timestampBytes === 0) {
      this.insert(slot, key, change.type === 'put' ? change.value : undefined)
      return
    }

    const order = this.#ring.compareVersion(this.#slots[2 * entrySlot]!, key)
    // Greater keys have older timestamps. A change to an older version does not affect the cached newest record.
    if (order > 0) return
    if (change.type === 'put') this.insert(slot, key, change.value)
    // The newest record was deleted, and the next older record is unknown, so drop the entry.
    else if (order === 0) this.#slots[2 * entrySlot] = 0
  }

  /** Invalidates all entries, because the write with this sequence number may change any key. */
  invalidateAll(writeSequence: number): void {
    // Take the maximum, because a failed write may be reported after a later write has started.
    this.#invalidatedAt = Math.max(this.#invalidatedAt, writeSequence)
    this.#ring.clear()
  }

  /**
   * Updates the slot's highest put timestamp. Returns true if this put is known to be newer than every record of every
   * key in the slot.
   */
  #isNewestPut(slot: number, key: Uint8Array): boolean {
    const maxPutTimestamps = this.#maxPutTimestamps
    if (maxPutTimestamps === undefined) return false
    const timestamp = roundedTimestamp(key)
    if (timestamp <= maxPutTimestamps[slot]!) return false
    maxPutTimestamps[slot] = timestamp
    return timestamp > this.#startupMaxTs
  }

  /** The slot that holds the key's entry (`slot` or its neighbor); `undefined` if the key is not cached. */
  #findEntrySlot(slot: number, key: Uint8Array): number | undefined {
    if (this.#ring.contains(this.#slots[2 * slot]!, key)) return slot
    return this.#ring.contains(this.#slots[2 * (slot ^ 1)]!, key) ? slot ^ 1 : undefined
  }

  /**
   * A transaction's value is cached under its full key, but is rarely read once there is a newer one. So the versions
   * of a key share a slot, and a new version evicts an older one.
   */
  #findOlderVersionSlot(slot: number, key: Uint8Array): number | undefined {
    if (this.#timestampBytes !== 0 || !looksVersioned(key)) return undefined
    if (this.#holdsOlderVersion(slot, key)) return slot
    return this.#holdsOlderVersion(slot ^ 1, key) ? slot ^ 1 : undefined
  }

  #holdsOlderVersion(slot: number, key: Uint8Array): boolean {
    const position = this.#slots[2 * slot]!
    return (
      this.#ring.contains(position, key, timestampBytes) && this.#ring.compareVersion(position, key, timestampBytes) < 0
    )
  }

  /** Chooses the slot for a new entry: `slot` or its neighbor, whichever is empty or has the older entry. */
  #victimSlot(slot: number): number {
    return this.#slots[2 * slot]! <= this.#slots[2 * (slot ^ 1)]! ? slot : slot ^ 1
  }
}

/**
 * True if the key ends like a memcomparable key with a timestamp: padding, the marker of the last group, and an inverted
 * timestamp. An API V1 raw key can look the same by chance, which affects only what is evicted.
 */
function looksVersioned(key: Uint8Array): boolean {
  const at = key.length - timestampBytes - 1
  return at > 0 && key[at - 1] === 0 && key[at]! >= 0xf7 && key[at]! < 0xff && key[at + 1]! >= 0x80
}

/**
 * The timestamp suffix of a versioned key, rounded as by `Number`. Rounding preserves order but may make distinct
 * timestamps equal. Comparing numbers is much cheaper than allocating a bigint per write.
 */
function roundedTimestamp(versionedKey: Uint8Array): number {
  const offset = versionedKey.length - timestampBytes
  return readUint32Descending(versionedKey, offset) * 2 ** 32 + readUint32Descending(versionedKey, offset + 4)
}

/** The bitwise complement of the big-endian 32-bit integer at `offset`. */
function readUint32Descending(bytes: Uint8Array, offset: number): number {
  return ~((bytes[offset]! << 24) | (bytes[offset + 1]! << 16) | (bytes[offset + 2]! << 8) | bytes[offset + 3]!) >>> 0
}

const valuesPerPage = 4096 / Float64Array.BYTES_PER_ELEMENT
const maxSampledPageCount = 32

/** Estimates the fraction of pages that are not all zero. Keys are hashed, so the first pages are a random sample. */
function touchedFraction(array: Float64Array): number {
  const pageCount = Math.min(Math.ceil(array.length / valuesPerPage), maxSampledPageCount)
  let touchedCount = 0
  for (let page = 0; page < pageCount; page++) {
    const end = Math.min((page + 1) * valuesPerPage, array.length)
    let index = page * valuesPerPage
    while (index < end && array[index] === 0) index++
    if (index < end) touchedCount++
  }
  return touchedCount / pageCount
}
