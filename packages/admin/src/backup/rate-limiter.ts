import type { Instant } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/**
 * A byte rate limiter without I/O: it computes the delay, and the caller waits.
 *
 * At most 100 ms worth of unused budget accumulates, which limits the burst after an idle period.
 */
export class RateLimiter {
  readonly #bytesPerMs: number
  readonly #burstMs = 100
  /** Earliest time at which more bytes can be sent without exceeding the rate. */
  #nextFreeAt = Number.NEGATIVE_INFINITY

  /** @param bytesPerSecond above 0; Infinity for no limit */
  constructor(bytesPerSecond: number) {
    assert(bytesPerSecond > 0, 'the rate limit must be positive')
    this.#bytesPerMs = bytesPerSecond / 1000
  }

  /** Consumes `bytes` and returns how long to wait before sending them, in milliseconds. */
  consume(bytes: number, now: Instant): number {
    const sendAt = Math.max(this.#nextFreeAt, now - this.#burstMs)
    this.#nextFreeAt = sendAt + bytes / this.#bytesPerMs
    return Math.max(0, sendAt - now)
  }
}
