import type { Instant } from '@stratakv/core'
import type { FlowObservation } from '../flow-policy.ts'

/**
 * Approximate windows of the exponential moving average. It rises quickly, because clients can fill L0 of an idle engine
 * in a fraction of a second, and the first rate limit is derived from it.
 */
const risingWindowMs = 200
const fallingWindowMs = 10_000
const idleMs = 10_000

/** Tracks the client write rate and whether demand exceeds the limit. */
export class ClientDemand {
  /** Moving average of the client write rate. */
  bytesPerSecond = 0
  #lastObservedAt: Instant | undefined
  #lastWriteAt: Instant = Number.NEGATIVE_INFINITY
  #limitReachedAt: Instant = Number.NEGATIVE_INFINITY

  observe({ now, chargedBytes, wasLimitReached }: FlowObservation): void {
    if (chargedBytes > 0 || wasLimitReached) this.#lastWriteAt = now
    if (wasLimitReached) this.#limitReachedAt = now
    const elapsedMs = now - (this.#lastObservedAt ?? now)
    this.#lastObservedAt = now
    if (elapsedMs <= 0) return
    const change = (chargedBytes * 1000) / elapsedMs - this.bytesPerSecond
    this.bytesPerSecond += change * Math.min(1, elapsedMs / (change > 0 ? risingWindowMs : fallingWindowMs))
  }

  /** True if no client has written for `idleMs`, for example because the store has only followers. */
  get isIdle(): boolean {
    return this.#lastObservedAt !== undefined && this.#lastObservedAt - this.#lastWriteAt > idleMs
  }

  /** True if no write was delayed or rejected in the last `idleMs`, so the limit satisfies the demand. */
  get isSatisfied(): boolean {
    return this.#lastObservedAt !== undefined && this.#lastObservedAt - this.#limitReachedAt > idleMs
  }
}
