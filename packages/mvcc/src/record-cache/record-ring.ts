import { KiB } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/** The newest record of a key. */
export interface NewestRecord {
  /** Includes the timestamp suffix if the column family is versioned. */
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** Size of the entry header: the key length and the value length, two bytes each. */
const headerBytes = 4
/** Sentinel value length that marks a negative cache entry (the key has no record). */
const negativeEntryLength = 0xffff
/** Maximum entry size. Larger entries are not cached, because even a few of them would evict many small entries. */
const maxEntryBytes = KiB(4)
/** The ring is allocated one segment at a time, as it fills. An entry never spans two segments. */
const segmentBytes = KiB(64)
const slabBytes = KiB(32)

/**
 * A ring buffer of the newest records of keys. When it is full, new entries overwrite the oldest. Entries are packed
 * into byte arrays, because an object per entry would use several times as much memory and add garbage collector work.
 *
 * An entry's position is the total number of bytes added before it, so positions are never reused.
 */
export class RecordRing {
  readonly #timestampBytes: number
  readonly #capacityBytes: number
  readonly #segments: Uint8Array[] = []
  /** Entries before this position were dropped by `clear`. */
  #start = 1
  /** Position of the next entry. Begins at 1, so that 0 can mean "none" in a table of positions. */
  #end = 1
  #slab = new ArrayBuffer(slabBytes)
  #slabOffset = 0

  /**
   * @param timestampBytes length of the timestamp at the end of each key, 0 if there is none
   * @param capacityBytes maximum size, rounded down to a multiple of 64 KiB but at least 64 KiB
   */
  constructor(timestampBytes: number, capacityBytes: number) {
    this.#timestampBytes = timestampBytes
    this.#capacityBytes = Math.max(1, Math.floor(capacityBytes / segmentBytes)) * segmentBytes
  }

  /**
   * Copies a key and its newest record into the ring. Without `value`, adds a negative entry (the key has no record).
   * Returns the position of the entry, or 0 if it is too large.
   *
   * @param replaced position of a live entry that the new one replaces, or 0. Its space is reused if the size is the
   * same, so that updates do not fill the ring with dead entries
   */
  add(versionedKey: Uint8Array, value: Uint8Array | undefined, replaced = 0): number {
    const entryBytes = headerBytes + versionedKey.length + (value?.length ?? 0)
    if (entryBytes > maxEntryBytes) return 0
    const isReusable = replaced !== 0 && !this.isNearEviction(replaced) && this.#entryBytesAt(replaced) === entryBytes
    const position = isReusable ? replaced : this.#reserve(entryBytes)
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    const valueLength = value?.length ?? negativeEntryLength
    buffer[offset] = versionedKey.length >>> 8
    buffer[offset + 1] = versionedKey.length
    buffer[offset + 2] = valueLength >>> 8
    buffer[offset + 3] = valueLength
    buffer.set(versionedKey, offset + headerBytes)
    if (value !== undefined) buffer.set(value, offset + headerBytes + versionedKey.length)
    return position
  }

  /** The size of the segments that have been allocated so far. */
  get memoryBytes(): number {
    return this.#segments.length * segmentBytes
  }

  /** Drops all entries. */
  clear(): void {
    this.#start = this.#end
  }

  /**
   * True if the entry at `position` has not been overwritten and has the same key as `versionedKey`, ignoring the
   * last `timestampBytes`.
   */
  contains(position: number, versionedKey: Uint8Array, timestampBytes = this.#timestampBytes): boolean {
    if (!this.#isLive(position)) return false
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    if (((buffer[offset]! << 8) | buffer[offset + 1]!) !== versionedKey.length) return false
    // Compare from the last byte backward, because neighboring keys usually share a prefix.
    for (let index = versionedKey.length - timestampBytes - 1; index >= 0; index--) {
      if (buffer[offset + headerBytes + index] !== versionedKey[index]) return false
    }
    return true
  }

  /**
   * Compares the version of `versionedKey` with that of the entry at `position`, for which `contains` must be true.
   * Returns a negative number if `versionedKey` is newer or the entry is a negative entry, 0 if the versions are equal,
   * and a positive number if `versionedKey` is older.
   */
  compareVersion(position: number, versionedKey: Uint8Array, timestampBytes = this.#timestampBytes): number {
    if (this.isNegative(position)) return -1
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    for (let index = versionedKey.length - timestampBytes; index < versionedKey.length; index++) {
      const difference = versionedKey[index]! - buffer[offset + headerBytes + index]!
      if (difference !== 0) return difference
    }
    return 0
  }

  /** True if the entry at `position` says that its key has no record. */
  isNegative(position: number): boolean {
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    return ((buffer[offset + 2]! << 8) | buffer[offset + 3]!) === negativeEntryLength
  }

  /** True when the entry is in the oldest quarter of a full ring, so that it will soon be overwritten. */
  isNearEviction(position: number): boolean {
    return position < this.#end - this.#capacityBytes * 0.75
  }

  /**
   * Returns a copy of the record at `position`, for which `contains` must be true, or `undefined` for a negative entry.
   * If keys have no timestamp, the record's key is `versionedKey` itself.
   */
  read(position: number, versionedKey: Uint8Array): NewestRecord | undefined {
    assert(this.#isLive(position), 'a cached record must not be read after it was dropped or overwritten')
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    const valueLength = (buffer[offset + 2]! << 8) | buffer[offset + 3]!
    if (valueLength === negativeEntryLength) return undefined
    const keyLength = (buffer[offset]! << 8) | buffer[offset + 1]!
    const keyOffset = offset + headerBytes
    return {
      key: this.#timestampBytes === 0 ? versionedKey : this.#copy(buffer, keyOffset, keyLength),
      value: this.#copy(buffer, keyOffset + keyLength, valueLength),
    }
  }

  /** Copies into shared slabs, because allocating an ArrayBuffer takes longer than filling it. */
  #copy(buffer: Uint8Array, offset: number, length: number): Uint8Array {
    if (this.#slabOffset + length > slabBytes) {
      this.#slab = new ArrayBuffer(slabBytes)
      this.#slabOffset = 0
    }
    const copy = new Uint8Array(this.#slab, this.#slabOffset, length)
    this.#slabOffset += length
    // For a few bytes a loop is faster than creating the view that `set` needs.
    if (length <= 64) for (let at = 0; at < length; at++) copy[at] = buffer[offset + at]!
    else copy.set(buffer.subarray(offset, offset + length))
    return copy
  }

  #isLive(position: number): boolean {
    return position >= this.#start && position >= this.#end - this.#capacityBytes
  }

  #entryBytesAt(position: number): number {
    const buffer = this.#segmentAt(position)
    const offset = position % segmentBytes
    const valueLength = (buffer[offset + 2]! << 8) | buffer[offset + 3]!
    const keyLength = (buffer[offset]! << 8) | buffer[offset + 1]!
    return headerBytes + keyLength + (valueLength === negativeEntryLength ? 0 : valueLength)
  }

  #segmentAt(position: number): Uint8Array {
    return this.#segments[Math.floor((position % this.#capacityBytes) / segmentBytes)]!
  }

  /** Reserves `entryBytes` contiguous bytes and returns their position. */
  #reserve(entryBytes: number): number {
    const remainingBytes = segmentBytes - (this.#end % segmentBytes)
    const position = entryBytes > remainingBytes ? this.#end + remainingBytes : this.#end
    this.#end = position + entryBytes
    const allocatedBytes = this.#segments.length * segmentBytes
    if (position >= allocatedBytes && allocatedBytes < this.#capacityBytes)
      this.#segments.push(new Uint8Array(segmentBytes))
    return position
  }
}
