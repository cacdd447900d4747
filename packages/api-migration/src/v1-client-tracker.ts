import type { Clock, Instant } from '@stratakv/core'
import type { V1ClientActivity } from './migration-records.ts'

/** Maximum number of addresses tracked. The least recently seen one is evicted first. */
const maxClientCount = 100
/** Resolution of a client's last-seen time. Every API V1 raw request is recorded, so the common case must be cheap. */
const resolutionMs = 100

/** Tracks the clients that send API V1 raw requests. */
export class V1ClientTracker {
  readonly #clock: Clock
  /** Ordered from least to most recently seen. */
  readonly #lastSeenAt = new Map<string, Instant>()
  readonly #startedAt: Instant

  constructor(clock: Clock) {
    this.#clock = clock
    this.#startedAt = clock.now()
  }

  recordCall(address: string): void {
    const now = this.#clock.now()
    const last = this.#lastSeenAt.get(address)
    if (last !== undefined && now - last < resolutionMs) return
    this.#lastSeenAt.delete(address)
    this.#lastSeenAt.set(address, now)
    if (this.#lastSeenAt.size <= maxClientCount) return
    for (const [oldest] of this.#lastSeenAt) {
      this.#lastSeenAt.delete(oldest)
      break
    }
  }

  /** How long this tracker has been monitoring requests. */
  get watchedSeconds(): number {
    return this.#secondsSince(this.#startedAt)
  }

  /** Returns the most recently seen clients first. */
  latest(maxCount: number): readonly V1ClientActivity[] {
    const latest = [...this.#lastSeenAt].reverse().slice(0, maxCount)
    return latest.map(([address, at]) => ({ address, silentSeconds: this.#secondsSince(at) }))
  }

  #secondsSince(instant: Instant): number {
    return Math.floor((this.#clock.now() - instant) / 1000)
  }
}
