import { assert } from './assert.ts'

/**
 * A shared memory quota. It only does the accounting: callers acquire bytes before they allocate memory, and release
 * the bytes after they free it.
 */
export class ByteQuota {
  readonly limitBytes: number
  #usedBytes = 0

  /** @param limitBytes 0 or more, or `Infinity` to track usage without a limit */
  constructor(limitBytes: number) {
    this.limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  get isExhausted(): boolean {
    return this.#usedBytes >= this.limitBytes
  }

  /** Acquires the bytes. Returns false, and acquires nothing, if that would exceed the limit. */
  tryAcquire(sizeBytes: number): boolean {
    if (this.#usedBytes + sizeBytes > this.limitBytes) return false
    this.#usedBytes += sizeBytes
    return true
  }

  /** Acquires the bytes even beyond the limit, for allocations that cannot be rejected. */
  acquire(sizeBytes: number): void {
    this.#usedBytes += sizeBytes
  }

  release(sizeBytes: number): void {
    this.#usedBytes -= sizeBytes
    assert(this.#usedBytes >= 0, 'released more bytes than were acquired')
  }
}
