import { KiB } from './byte-count.ts'
import { emptyBytes } from './byte-order.ts'
import type { PackedEntries } from './kv-engine.ts'

/** Small keys and values are copied into shared slabs, because allocating an ArrayBuffer costs more than a cached read. */
const slabBytes = KiB(32)
export const maxSlabEntryBytes = KiB(4)

/** Memory that is written once and then shared by the results that view it, or that one iterator reuses for each batch. */
export class Slab {
  bytes = new Uint8Array(slabBytes)
  buffer = this.bytes.buffer
  usedBytes = 0

  /** Makes room for `length` bytes. The bytes from `keptStart` on move along. Returns by how much their offsets have fallen. */
  reserve(length: number, keptStart: number): number {
    if (this.usedBytes + length <= this.bytes.length) return 0
    const kept = this.bytes.subarray(keptStart, this.usedBytes)
    this.bytes = new Uint8Array(Math.max(slabBytes, 2 * (kept.length + length)))
    this.buffer = this.bytes.buffer
    this.bytes.set(kept)
    this.usedBytes = kept.length
    return keptStart
  }

  /** Call `reserve` first. */
  append(source: Uint8Array): void {
    this.bytes.set(source, this.usedBytes)
    this.usedBytes += source.length
  }
}

/** The entries that one scan has read, in scan order. A key or value gets an object only when it is accessed. */
export class EntryBatch {
  count = 0
  /** Total size of the keys and values. */
  bytes = 0
  /** True if the range has no further entries. */
  isComplete = false
  buffer = emptyBytes.buffer as ArrayBuffer
  /** Where each key and each value begins in `buffer`, and where the last one ends. */
  readonly offsets: number[] = []
  /** The keys and values that are too large for a slab, by their index in `offsets`. They take no space in `buffer`. */
  separate: Map<number, Uint8Array> | undefined

  /** Adds a key or a value. */
  appendCopy(slab: Slab, field: Uint8Array): void {
    if (field.length > maxSlabEntryBytes) this.appendSeparate(new Uint8Array(field))
    else {
      this.appendSpace(slab, field.length)
      slab.append(field)
    }
  }

  /** Adds a key or a value that the caller then appends to `slab`. */
  appendSpace(slab: Slab, length: number): void {
    const { offsets } = this
    const shift = slab.reserve(length, offsets[0]!)
    if (shift > 0) for (let index = 0; index < offsets.length; index++) offsets[index]! -= shift
    offsets.push(slab.usedBytes + length)
    this.bytes += length
  }

  /** Adds a key or a value without copying it. */
  appendSeparate(field: Uint8Array): void {
    this.separate ??= new Map()
    this.separate.set(this.offsets.length - 1, field)
    this.offsets.push(this.offsets.at(-1)!)
    this.bytes += field.length
  }

  keyAt(index: number): Uint8Array {
    return this.#field(2 * index)
  }

  valueAt(index: number): Uint8Array {
    return this.#field(2 * index + 1)
  }

  packedFrom(start: number, isReverse: boolean): PackedEntries | undefined {
    if (this.separate !== undefined) return undefined
    return { buffer: this.buffer, offsets: this.offsets, start, end: this.count, keyPrefixBytes: 0, isReverse }
  }

  #field(index: number): Uint8Array {
    const start = this.offsets[index]!
    const length = this.offsets[index + 1]! - start
    return length > 0 ? new Uint8Array(this.buffer, start, length) : (this.separate?.get(index) ?? emptyBytes)
  }
}
