import { emptyBytes, type PairBatch } from '@stratakv/core'

/** The key-value pair that a scan has reached, as offsets into its batch. Most rows are read without a view of either. */
export class Pair {
  bytes: Uint8Array = emptyBytes
  keyStart = 0
  keyEnd = 0
  valueStart = 0
  valueEnd = 0
  #key: Uint8Array | undefined
  #value: Uint8Array | undefined

  moveTo({ bytes, offsets }: PairBatch, index: number): void {
    this.bytes = bytes
    this.keyStart = offsets[4 * index]!
    this.keyEnd = offsets[4 * index + 1]!
    this.valueStart = offsets[4 * index + 2]!
    this.valueEnd = offsets[4 * index + 3]!
    this.#key = this.#value = undefined
  }

  /** A view of the batch, which the next batch overwrites. */
  get key(): Uint8Array {
    this.#key ??= this.bytes.subarray(this.keyStart, this.keyEnd)
    return this.#key
  }

  /** Like `key`. */
  get value(): Uint8Array {
    this.#value ??= this.bytes.subarray(this.valueStart, this.valueEnd)
    return this.#value
  }
}
