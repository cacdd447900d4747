import type { Modify } from '@stratakv/core'
import { copyOf, noBytes } from './change-row.ts'

/**
 * Maximum size of an arena block. It is large enough for many values, and small enough that a long-lived row pins
 * little memory.
 */
const maxBlockBytes = 64 * 1024

/**
 * An arena for the row values of one write, or of one page of a scan. The copies share blocks of memory, because
 * allocating an array for each value takes several times as long as copying it. A block is freed when its last row is
 * garbage collected.
 */
export class RowArena {
  readonly #blockBytes: number
  #block: Uint8Array = noBytes
  #usedBytes = 0

  /** @param expectedBytes approximate total size of the copies */
  constructor(expectedBytes: number) {
    this.#blockBytes = Math.min(expectedBytes, maxBlockBytes)
  }

  static for(changes: readonly Modify[]): RowArena {
    let sizeBytes = 0
    for (const change of changes) if (change.type === 'put') sizeBytes += change.value.length
    return new RowArena(sizeBytes)
  }

  copy(bytes: Uint8Array): Uint8Array {
    const { length } = bytes
    if (length === 0) return noBytes
    if (length * 4 > this.#blockBytes) return copyOf(bytes)
    if (this.#usedBytes + length > this.#block.length) {
      this.#block = new Uint8Array(this.#blockBytes)
      this.#usedBytes = 0
    }
    const start = this.#usedBytes
    this.#usedBytes += length
    this.#block.set(bytes, start)
    return this.#block.subarray(start, this.#usedBytes)
  }
}
