import type { Instant, Term } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** A point in time on both clocks of a machine. */
export interface ClockReading {
  /** `Clock.now()`. */
  readonly at: Instant
  /** `Clock.unixMs()`. */
  readonly unixMs: number
}

const noLimits = [] as const
const never: ClockReading = { at: Number.NEGATIVE_INFINITY, unixMs: Number.NEGATIVE_INFINITY }

/**
 * The leader lease: the period in which a leader may serve reads locally. It starts at the send time of a message that a
 * quorum has acknowledged. No other leader can be elected during it, because each of those voters has a {@link VoteHold}.
 * (Raft dissertation, section 6.4.1.)
 *
 * It ends when its duration has passed on either clock, because the monotonic clock can stop while a machine is
 * suspended (tikv/tikv#964).
 */
export class Lease {
  readonly #durationMs: number
  #start = never
  #term: Term = 0
  #revokedTerm: Term = 0
  /** A lease that starts at or before `at` lasts only for `durationMs`. Usually empty. */
  #limits: readonly { readonly at: Instant; readonly durationMs: number }[] = noLimits

  /** @throws InvalidArgumentError */
  constructor(durationMs: number) {
    checkArgument('durationMs', durationMs, is.anyNumber)
    this.#durationMs = durationMs
  }

  /**
   * Extends the lease. Call this when a quorum has acknowledged a message that the leader of `term` sent at `sentAt` or
   * later. Both clocks must have been read before the message was sent.
   */
  renew(term: Term, sentAt: ClockReading): void {
    if (term === this.#revokedTerm) return
    if (term !== this.#term || sentAt.at >= this.#start.at) this.#start = sentAt
    this.#term = term
  }

  /**
   * Shortens the current lease, and any that a message sent until `now` will start. Call it for each response from a voter
   * that holds its vote for less than the lease's duration, before Raft steps the response.
   */
  limit(durationMs: number, now: Instant): void {
    if (durationMs >= this.#durationMs) return
    // An earlier limit still matters only if it is stricter, and a lease from before it could be valid.
    const stricter = this.#limits.filter((limit) => limit.durationMs < durationMs && now - limit.at < this.#durationMs)
    this.#limits = [...stricter, { at: now, durationMs }]
  }

  /**
   * Disables the lease for the rest of `term`. Call it before sending `timeout-now`, which starts an election that no
   * hold delays, and may arrive at any later time.
   */
  revoke(term: Term): void {
    this.#revokedTerm = term
    this.expire()
  }

  expire(): void {
    this.#start = never
  }

  isValid(term: Term, now: ClockReading): boolean {
    const elapsedMs = Math.max(now.at - this.#start.at, now.unixMs - this.#start.unixMs)
    return term === this.#term && elapsedMs < this.#currentDurationMs
  }

  /** True in the last quarter of the lease, when a read should trigger its renewal. */
  needsRenewal(now: Instant): boolean {
    return now - this.#start.at >= (3 / 4) * this.#currentDurationMs
  }

  get #currentDurationMs(): number {
    let durationMs = this.#durationMs
    for (const limit of this.#limits)
      if (this.#start.at <= limit.at) durationMs = Math.min(durationMs, limit.durationMs)
    return durationMs
  }
}
