import { assert } from './assert.ts'
import type { Instant } from './clock.ts'

/** Paces a background transfer. It only computes delays, and the caller waits. */
export class ByteRateLimiter {
  readonly bytesPerSecond: number
  readonly #burstMs: number
  /** The time at which the rate will have covered all bytes so far. */
  #nextFreeAt: Instant = Number.NEGATIVE_INFINITY

  /**
   * @param bytesPerSecond above 0, or `Infinity` for no limit
   * @param burstMs how much idle time can be spent later
   */
  constructor(bytesPerSecond: number, burstMs = 0) {
    assert(bytesPerSecond > 0, 'the rate limit must be positive')
    this.bytesPerSecond = bytesPerSecond
    this.#burstMs = burstMs
  }

  /** The milliseconds until the rate has covered all bytes so far. */
  delayMs(now: Instant): number {
    return Math.max(0, this.#nextFreeAt - now)
  }

  /** Counts `bytes`, and returns the milliseconds to wait before sending them. */
  consume(bytes: number, now: Instant): number {
    const delayMs = this.delayMs(now)
    this.#nextFreeAt = Math.max(this.#nextFreeAt, now - this.#burstMs) + (bytes / this.bytesPerSecond) * 1000
    return delayMs
  }
}
