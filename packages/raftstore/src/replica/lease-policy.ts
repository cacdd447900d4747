import type { Clock, Instant } from '@stratakv/core'

// How long a store's leases last, and how long its replicas hold their votes. docs/reference/leases.md has the rules and
// the argument for their safety. Read it before you change a number here.

/** No lease is longer, whatever the settings. A restarted store thus knows how long the leases that it has backed last. */
const maxLeaseMs = 1500
/** The highest ratio between the rates of two monotonic clocks. */
const maxClockRateRatio = 1.1
/** The default election timeout of version 0.2.0, whose leaders do not state their lease. */
const minLegacyHoldMs = 10_000

export interface LeasePolicyOptions {
  readonly leaseMs: number
  readonly electionTimeoutMs: number
  readonly hasLegacyStores: boolean
}

/** The lease duration of a store, and the vote holds that follow from it. Create it when the store starts. */
export class LeasePolicy {
  /** Its hold fits into an election timeout, for which this store would not vote if it restarted as version 0.2.0. */
  readonly durationMs: number
  /** The duration in this store's messages. It is not 0, which on the wire means version 0.2.0. */
  readonly statedMs: number
  /** The end of the leases that the store may have backed before it started. */
  readonly startupHold: Instant
  readonly #clock: Clock
  readonly #legacyHoldMs: number
  #legacyHold: Instant

  constructor(clock: Clock, { leaseMs, electionTimeoutMs, hasLegacyStores }: LeasePolicyOptions) {
    this.#clock = clock
    this.durationMs = Math.floor(Math.min(leaseMs, maxLeaseMs, electionTimeoutMs / maxClockRateRatio))
    this.statedMs = Math.max(1, this.durationMs)
    this.#legacyHoldMs = Math.max(minLegacyHoldMs, electionTimeoutMs)
    this.#legacyHold = hasLegacyStores ? clock.now() + this.#legacyHoldMs : Number.NEGATIVE_INFINITY
    this.startupHold = Math.max(clock.now() + maxClockRateRatio * maxLeaseMs, this.#legacyHold)
  }

  /** The end of the leases of version 0.2.0 that any replica of this store may have backed. */
  get legacyHold(): Instant {
    return this.#legacyHold
  }

  /** Returns the hold for a replica that responds now to a leader that has stated this duration. */
  holdFor(leaderLeaseMs: number | undefined): Instant {
    const now = this.#clock.now()
    if (leaderLeaseMs !== undefined) return now + maxClockRateRatio * this.statedMs
    this.#legacyHold = now + this.#legacyHoldMs
    return this.#legacyHold
  }
}
