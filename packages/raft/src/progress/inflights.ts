import type { LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/**
 * The sliding window of unacknowledged appends to a follower, oldest first. It is full at `maxCount` appends or
 * `maxBytes` bytes of payload. It allocates nothing before the first append.
 */
export class Inflights {
  readonly #maxCount: number
  readonly #maxBytes: number
  /**
   * A flat array with two elements for each append: its last index and its payload size. Elements before `#start`
   * belong to appends that are already acknowledged.
   */
  #buffer: number[] = []
  #start = 0
  #bytes = 0

  constructor(maxCount: number, maxBytes: number = Number.POSITIVE_INFINITY) {
    this.#maxCount = maxCount
    this.#maxBytes = maxBytes
  }

  get count(): number {
    return (this.#buffer.length - this.#start) / 2
  }

  /** The total payload of the appends. */
  get bytes(): number {
    return this.#bytes
  }

  get isFull(): boolean {
    return this.count >= this.#maxCount || this.#bytes >= this.#maxBytes
  }

  /**
   * Records a sent append. The window must not be full, and `lastIndex` must not be lower than that of the previous
   * append.
   */
  add(lastIndex: LogIndex, bytes: number): void {
    assert(!this.isFull, 'cannot add to a full in-flight window')
    this.#buffer.push(lastIndex, bytes)
    this.#bytes += bytes
  }

  /** Removes the appends whose last index is at or below `index`. */
  freeTo(index: LogIndex): void {
    while (this.#start < this.#buffer.length && this.#buffer[this.#start]! <= index) {
      this.#bytes -= this.#buffer[this.#start + 1]!
      this.#start += 2
    }
    if (this.#start === this.#buffer.length) this.clear()
    else if (this.#start > 512 && this.#start * 2 > this.#buffer.length) {
      this.#buffer = this.#buffer.slice(this.#start)
      this.#start = 0
    }
  }

  clear(): void {
    if (this.#buffer.length > 0) this.#buffer = []
    this.#start = 0
    this.#bytes = 0
  }

  copy(): Inflights {
    const copy = new Inflights(this.#maxCount, this.#maxBytes)
    copy.#buffer = this.#buffer.slice(this.#start)
    copy.#bytes = this.#bytes
    return copy
  }
}
