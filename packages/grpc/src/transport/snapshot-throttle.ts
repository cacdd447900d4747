import { type Clock, sleep } from '@stratakv/core'
import { ByteRateLimiter } from '@stratakv/core/internal'

/** A sender whose wait would be at most this long proceeds immediately. */
const maxSkippedWaitMs = 50
const rateCheckIntervalMs = 1000

/** Makes all snapshots that a store sends wait for one rate limit, which can change online. A rate of 0 means no limit. */
export class SnapshotThrottle {
  readonly #clock: Clock
  #limiter: ByteRateLimiter | undefined

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.setRate(bytesPerSecond)
  }

  /** Callers that are waiting change to the new rate within a second. */
  setRate(bytesPerSecond: number): void {
    if (bytesPerSecond === this.#limiter?.bytesPerSecond) return
    this.#limiter = bytesPerSecond === 0 ? undefined : new ByteRateLimiter(bytesPerSecond)
  }

  /** Resolves when the caller may send `byteCount` bytes. */
  async consume(byteCount: number): Promise<void> {
    const limiter = this.#limiter
    let waitMs = limiter?.consume(byteCount, this.#clock.now()) ?? 0
    for (; waitMs > maxSkippedWaitMs; waitMs -= rateCheckIntervalMs) {
      await sleep(this.#clock, Math.min(waitMs, rateCheckIntervalMs))
      if (this.#limiter !== limiter) return this.consume(byteCount)
    }
  }
}
