import type { V1Caller } from '@stratakv/api-v2'
import type { Clock, Instant } from '@stratakv/core'

/** Maximum number of addresses tracked. The least recently seen one is evicted first. */
const maxCallerCount = 100
/** Resolution of a client's last-seen time. Every API V1 raw request is recorded, so the common case must be cheap. */
const precisionMs = 100

/** Tracks the clients that send API V1 raw requests. */
export class V1ClientTracker {
  readonly #clock: Clock
  /** Ordered from least to most recently seen. */
  readonly #lastCalls = new Map<string, Instant>()
  readonly #since: Instant

  constructor(clock: Clock) {
    this.#clock = clock
    this.#since = clock.now()
  }

  recordCall(address: string): void {
    const now = this.#clock.now()
    const last = this.#lastCalls.get(address)
    if (last !== undefined && now - last < precisionMs) return
    this.#lastCalls.delete(address)
    this.#lastCalls.set(address, now)
    if (this.#lastCalls.size <= maxCallerCount) return
    for (const [oldest] of this.#lastCalls) {
      this.#lastCalls.delete(oldest)
      break
    }
  }

  get watchedSeconds(): number {
    return this.#secondsSince(this.#since)
  }

  /** Returns the most recently seen clients first. */
  latest(maxCount: number): readonly V1Caller[] {
    const latest = [...this.#lastCalls].reverse().slice(0, maxCount)
    return latest.map(([address, at]) => ({ address, silentSeconds: this.#secondsSince(at) }))
  }

  #secondsSince(instant: Instant): number {
    return Math.floor((this.#clock.now() - instant) / 1000)
  }
}
