import type { Clock, Instant } from '@stratakv/core'

/** Burst allowance: a caller whose wait would be at most this long proceeds immediately. */
const burstMs = 50

/**
 * A rate limiter shared by all callers. Each caller waits until the bytes granted to earlier callers could have been
 * sent at the configured rate.
 */
export class ByteRateLimiter {
  readonly #clock: Clock
  #bytesPerSecond: number
  /** The time at which all bytes granted so far will have been sent at the configured rate. */
  #nextFreeAt: Instant = Number.NEGATIVE_INFINITY

  /** @param bytesPerSecond 0: no limit */
  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Callers that are already waiting are not affected. @param bytesPerSecond 0: no limit */
  setRate(bytesPerSecond: number): void {
    if (bytesPerSecond === this.#bytesPerSecond) return
    this.#bytesPerSecond = bytesPerSecond
    this.#nextFreeAt = Number.NEGATIVE_INFINITY
  }

  /** Resolves when the caller may send `byteCount` bytes. */
  async consume(byteCount: number): Promise<void> {
    if (this.#bytesPerSecond === 0) return
    const now = this.#clock.now()
    const startsAt = Math.max(now, this.#nextFreeAt)
    this.#nextFreeAt = startsAt + (byteCount / this.#bytesPerSecond) * 1000
    const waitMs = startsAt - now
    if (waitMs > burstMs) await new Promise<void>((resolve) => this.#clock.after(waitMs, resolve))
  }
}
