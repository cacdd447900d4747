import type { KeyChange, Timestamp } from '@stratakv/core'
import { timestampBytes } from '../key.ts'
import { hashKey } from '../key-hash.ts'
import { type NewestRecord, RecordRing } from './record-ring.ts'

/** Memory for each slot: two numbers. */
const slotBytes = 16
/** One slot for this much memory. An entry takes about as much, so most keys have a slot of their own. */
const bytesPerSlot = 128

export interface NewestRecordsOptions {
  /** Length of the timestamp at the end of each key. 0: each key has one record at most. */
  readonly timestampBytes: number
  /** Limit of the memory for entries and slots. The entries that were not used for longest make room for new ones. */
  readonly maxBytes: number
  /** True: also learns records from writes alone, once `learnWritesAbove` was called. Default: only what was read is known. */
  readonly learnsWrites?: boolean
}

/**
 * Knows the newest record of some keys of a column family, or that a key has none, and keeps this true while the records change.
 * Synchronous, without I/O. Where a method takes a key, its timestamp does not matter unless a comment says so.
 *
 * A key belongs to the slot that its hash names. A slot has the number of the last write that changed one of its keys, whether their records
 * are known or not. This number decides who may use what is known: a snapshot sees the same record if it has that write and all earlier ones.
 * The entry of a key is in its slot or in the neighbour, so that two keys of one slot do not push each other out.
 */
export class NewestRecords {
  readonly #timestampBytes: number
  readonly #ring: RecordRing
  readonly #slotMask: number
  /** Position in the ring of the entry that is in each slot. 0: none. */
  readonly #positions: Float64Array
  readonly #writeNumbers: Float64Array
  /** The greatest timestamp that was put to a key of each slot, rounded. Absent: writes alone teach nothing. */
  readonly #greatestPuts: Float64Array | undefined
  /** Timestamps above this one are greater than those of all records that were there at the start. */
  #newSince = Number.POSITIVE_INFINITY
  /** The last write that may have changed any key. */
  #forgottenAt = 0

  constructor({ timestampBytes, maxBytes, learnsWrites = false }: NewestRecordsOptions) {
    const slotCount = 2 ** Math.max(8, Math.floor(Math.log2(maxBytes / bytesPerSlot)))
    if (learnsWrites) this.#greatestPuts = new Float64Array(slotCount)
    this.#timestampBytes = timestampBytes
    this.#slotMask = slotCount - 1
    this.#positions = new Float64Array(slotCount)
    this.#writeNumbers = new Float64Array(slotCount)
    this.#ring = new RecordRing(timestampBytes, maxBytes - slotCount * slotBytes)
  }

  /**
   * From now on a put is known to be the newest record of its key if its timestamp is above this one and above those of all puts to its slot.
   * `timestamp` must be greater than those of all records that were there when this object was made.
   */
  learnWritesAbove(timestamp: Timestamp): void {
    this.#newSince = Number(timestamp)
  }

  slotOf(key: Uint8Array): number {
    return hashKey(key, key.length - this.#timestampBytes) & this.#slotMask
  }

  /** True when no key of the slot was changed by a write after `writeNumber`. */
  isUnchangedSince(writeNumber: number, slot: number): boolean {
    return this.#writeNumbers[slot]! <= writeNumber && this.#forgottenAt <= writeNumber
  }

  /** The newest record of the key, `none` if it has no record, and `unknown` if there is no entry for it. */
  find(slot: number, key: Uint8Array): NewestRecord | 'none' | 'unknown' {
    const place = this.#placeOf(slot, key)
    if (place === undefined) return 'unknown'
    const position = this.#positions[place]!
    const record = this.#ring.read(position)
    // Records that are in use are kept.
    if (this.#ring.isOld(position)) this.learn(slot, record?.key ?? key, record?.value)
    return record ?? 'none'
  }

  /**
   * Keeps the newest record of a key, here with its timestamp; without `value`, the key has none. The caller has read this from a snapshot
   * for which `isUnchangedSince` is true now.
   */
  learn(slot: number, key: Uint8Array, value: Uint8Array | undefined): void {
    const place = this.#placeOf(slot, key) ?? this.#olderPlace(slot)
    this.#positions[place] = this.#ring.add(key, value)
  }

  /** To be called for each change, in the order in which they take effect, before any snapshot can see it. */
  change(change: KeyChange, writeNumber: number): void {
    const { key } = change
    if (key.length < this.#timestampBytes) return
    const slot = this.slotOf(key)
    this.#writeNumbers[slot] = writeNumber
    const isNewest = change.type === 'put' && this.#isNewestPut(slot, key)
    const place = this.#placeOf(slot, key)
    if (place === undefined) {
      // Otherwise an unknown key stays unknown. It may have a newer record than this one.
      if (isNewest) this.learn(slot, key, change.value)
      return
    }
    if (this.#timestampBytes === 0) {
      this.learn(slot, key, change.type === 'put' ? change.value : undefined)
      return
    }
    const order = this.#ring.compareVersion(this.#positions[place]!, key)
    // Greater keys have older timestamps. Only the newest record matters here.
    if (order > 0) return
    if (change.type === 'put') this.learn(slot, key, change.value)
    // Nobody knows which record is the newest now.
    else if (order === 0) this.#positions[place] = 0
  }

  /** Forgets everything, because the write with this number may change any key. */
  forgetAll(writeNumber: number): void {
    // A write may fail, and be reported here, while a later one is running.
    this.#forgottenAt = Math.max(this.#forgottenAt, writeNumber)
    this.#positions.fill(0)
  }

  /** True when no key of the slot can have a record as new as this put. */
  #isNewestPut(slot: number, key: Uint8Array): boolean {
    const greatestPuts = this.#greatestPuts
    if (greatestPuts === undefined) return false
    const timestamp = roundedTimestamp(key)
    if (timestamp <= greatestPuts[slot]!) return false
    greatestPuts[slot] = timestamp
    return timestamp > this.#newSince
  }

  /** The slot that has the entry of the key. */
  #placeOf(slot: number, key: Uint8Array): number | undefined {
    if (this.#ring.holds(this.#positions[slot]!, key)) return slot
    return this.#ring.holds(this.#positions[slot ^ 1]!, key) ? slot ^ 1 : undefined
  }

  /** The slot for a new entry: of the two, the one that is empty or has the older entry. */
  #olderPlace(slot: number): number {
    return this.#positions[slot]! <= this.#positions[slot ^ 1]! ? slot : slot ^ 1
  }
}

/**
 * The timestamp at the end of a versioned key as a number: the nearest one to which `Number` would round it. Such numbers keep the order of
 * timestamps, but some that differ become the same. To compare numbers is much cheaper than to make a bigint for each write.
 */
function roundedTimestamp(versionedKey: Uint8Array): number {
  const at = versionedKey.length - timestampBytes
  return complementOf(versionedKey, at) * 2 ** 32 + complementOf(versionedKey, at + 4)
}

/** The complement of the 32 bits at `offset`, big endian. */
function complementOf(bytes: Uint8Array, offset: number): number {
  return ~((bytes[offset]! << 24) | (bytes[offset + 1]! << 16) | (bytes[offset + 2]! << 8) | bytes[offset + 3]!) >>> 0
}
