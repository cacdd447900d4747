import type { LogIndex, RegionId } from '@stratakv/core'
import { maxVarintBytes, putVarint } from '@stratakv/core/internal'
import { commandTypes, itemTypes, keyOperations } from './log-items.ts'

const initialCapacityBytes = 4096
/** Buffers up to this size are reused for the next batch. */
const maxRetainedBytes = 1024 * 1024
/** Maximum size of an item's header: region id, type and two varints. */
const maxItemHeaderBytes = 3 * maxVarintBytes + 2

/** The encoded items of a batch that is being assembled. In the batch they follow the entries. */
export class BatchItems {
  #bytes = new Uint8Array(initialCapacityBytes)
  #length = 0
  #count = 0

  get lengthBytes(): number {
    return this.#length
  }

  get count(): number {
    return this.#count
  }

  clear(): void {
    if (this.#bytes.length > maxRetainedBytes) this.#bytes = new Uint8Array(initialCapacityBytes)
    this.#length = 0
    this.#count = 0
  }

  copyTo(target: Uint8Array, offset: number): void {
    target.set(this.#bytes.subarray(0, this.#length), offset)
  }

  /**
   * Upper bound on the size of an item with `count` entries. End offsets are below 2^31, so each needs at most 5 bytes.
   */
  static maxEntriesItemBytes(count: number): number {
    return maxItemHeaderBytes + 5 * count
  }

  /** `begin` is the offset of the first payload in the batch's uncompressed entries. */
  addEntries(regionId: RegionId, firstIndex: LogIndex, payloads: readonly Uint8Array[], begin: number): void {
    const bytes = this.#reserve(BatchItems.maxEntriesItemBytes(payloads.length))
    let at = this.#beginItem(bytes, regionId, itemTypes.entries)
    at = putVarint(bytes, at, payloads.length)
    at = putVarint(bytes, at, firstIndex)
    let end = begin
    for (const payload of payloads) {
      end += payload.length
      at = putVarint(bytes, at, end)
    }
    this.#endItem(at)
  }

  addClean(regionId: RegionId): void {
    const bytes = this.#reserve(maxItemHeaderBytes)
    const at = this.#beginItem(bytes, regionId, itemTypes.command)
    bytes[at] = commandTypes.clean
    this.#endItem(at + 1)
  }

  addCompact(regionId: RegionId, index: LogIndex): void {
    const bytes = this.#reserve(maxItemHeaderBytes)
    const at = this.#beginItem(bytes, regionId, itemTypes.command)
    bytes[at] = commandTypes.compact
    this.#endItem(putVarint(bytes, at + 1, index))
  }

  static maxKeyValueBytes(key: Uint8Array, value: Uint8Array | undefined): number {
    return maxItemHeaderBytes + key.length + (value === undefined ? 0 : value.length)
  }

  /** Adds a put, or a delete if `value` is undefined. */
  addKeyValue(regionId: RegionId, key: Uint8Array, value: Uint8Array | undefined): void {
    const bytes = this.#reserve(BatchItems.maxKeyValueBytes(key, value))
    let at = this.#beginItem(bytes, regionId, itemTypes.keyValue)
    bytes[at++] = value === undefined ? keyOperations.delete : keyOperations.put
    at = putVarint(bytes, at, key.length)
    bytes.set(key, at)
    at += key.length
    if (value !== undefined) {
      at = putVarint(bytes, at, value.length)
      bytes.set(value, at)
      at += value.length
    }
    this.#endItem(at)
  }

  #beginItem(bytes: Uint8Array, regionId: RegionId, type: number): number {
    const at = putVarint(bytes, this.#length, regionId)
    bytes[at] = type
    return at + 1
  }

  #endItem(at: number): void {
    this.#length = at
    this.#count++
  }

  #reserve(bytes: number): Uint8Array {
    const needed = this.#length + bytes
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2))
      grown.set(this.#bytes.subarray(0, this.#length))
      this.#bytes = grown
    }
    return this.#bytes
  }
}
