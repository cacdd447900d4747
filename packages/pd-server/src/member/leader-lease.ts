import type { Clock, Instant, Term } from '@stratakv/core'
import { Lease } from '@stratakv/raft'
import type { MemberId } from './member-info.ts'

/**
 * Maximum number of unconfirmed renewals. Beyond it, the oldest are dropped: confirming a newer renewal extends the
 * lease further anyway.
 */
const maxPendingRenewals = 64

interface Renewal {
  readonly sequence: number
  readonly startedAt: Instant
  readonly startedAtUnixMs: number
}

/**
 * The lease under which this leader may issue timestamps. The leader periodically confirms its leadership with a
 * ReadIndex request, and each confirmation extends the lease from the time of the request: see {@link Lease}.
 *
 * The monotonic clock can stop while a machine is suspended or a VM is migrated, whereas the wall clock is corrected
 * afterwards. So the lease also expires when its duration has passed on the wall clock. If the wall clock was merely
 * stepped forward, the next confirmation renews the lease.
 */
export class LeaderLease {
  readonly #clock: Clock
  readonly #ownDurationMs: number
  /** The longest lease that each other member allows. It may vote for another leader soon after that time. */
  readonly #limitsMs = new Map<MemberId, number>()
  #durationMs: number
  readonly #lease: Lease
  #renewals: Renewal[] = []
  #lastSequence = 0
  #confirmedAt: Instant = Number.NEGATIVE_INFINITY
  #confirmedAtUnixMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, durationMs: number) {
    this.#clock = clock
    this.#ownDurationMs = durationMs
    this.#durationMs = durationMs
    this.#lease = new Lease(durationMs)
  }

  get durationMs(): number {
    return this.#durationMs
  }

  limit(id: MemberId, durationMs: number): void {
    this.#limitsMs.set(id, durationMs)
    this.#durationMs = Math.min(this.#ownDurationMs, ...this.#limitsMs.values())
  }

  /** Returns the context for a new ReadIndex request. */
  beginRenewal(): Uint8Array {
    const sequence = ++this.#lastSequence
    this.#renewals.push({ sequence, startedAt: this.#clock.now(), startedAtUnixMs: this.#clock.unixMs() })
    if (this.#renewals.length > maxPendingRenewals) this.#renewals.shift()
    const context = new Uint8Array(8)
    new DataView(context.buffer).setFloat64(0, sequence)
    return context
  }

  /** Called when a quorum has confirmed the request with this context while this member was the leader in `term`. */
  confirmRenewal(context: Uint8Array, term: Term): void {
    const sequence = new DataView(context.buffer, context.byteOffset, context.length).getFloat64(0)
    const renewal = this.#renewals.find((pending) => pending.sequence === sequence)
    this.#renewals = this.#renewals.filter((pending) => pending.sequence > sequence)
    if (renewal === undefined) return
    this.#lease.renew(term, { at: renewal.startedAt, unixMs: renewal.startedAtUnixMs })
    this.#confirmedAt = renewal.startedAt
    this.#confirmedAtUnixMs = renewal.startedAtUnixMs
  }

  /** Revokes the lease for the rest of `term`. Called on leader transfer. */
  revoke(term: Term): void {
    this.#lease.revoke(term)
  }

  expire(): void {
    this.#lease.expire()
    this.#renewals = []
  }

  isValid(term: Term): boolean {
    const now = this.#clock.now()
    if (
      !this.#lease.isValid(term, { at: now, unixMs: this.#clock.unixMs() }) ||
      now - this.#confirmedAt >= this.#durationMs
    )
      return false
    return this.#clock.unixMs() - this.#confirmedAtUnixMs < this.#durationMs
  }
}
