import type { V1Caller } from '@stratakv/api-v2'
import type { Clock, Instant } from '@stratakv/core'

/** Addresses that are remembered. When there are more, the one that has been silent for longest is forgotten. */
const maxCallerCount = 100
/** The time of a caller's last request is exact to this. Every raw request of API V1 passes here, so most of them should cost nothing. */
const precisionMs = 100

/** Remembers who has sent raw requests of API V1. */
export class V1Callers {
  readonly #clock: Clock
  /** The latest come last. */
  readonly #lastCalls = new Map<string, Instant>()
  readonly #since: Instant

  constructor(clock: Clock) {
    this.#clock = clock
    this.#since = clock.now()
  }

  called(address: string): void {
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

  /** Those who called last come first. */
  latest(maxCount: number): readonly V1Caller[] {
    const latest = [...this.#lastCalls].reverse().slice(0, maxCount)
    return latest.map(([address, at]) => ({ address, silentSeconds: this.#secondsSince(at) }))
  }

  #secondsSince(instant: Instant): number {
    return Math.floor((this.#clock.now() - instant) / 1000)
  }
}
