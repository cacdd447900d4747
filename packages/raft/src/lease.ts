import type { Instant, Term } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/**
 * The leader lease: the period in which a leader may serve reads locally. No other leader can be elected during it,
 * because voters that have received a message from the leader ignore vote requests for an election timeout
 * (check-quorum), which is at least one tick longer than the lease. The lease starts at the send time of the message
 * that a quorum acknowledged. (Raft dissertation, section 6.4.1.)
 *
 * A leader transfer breaks that guarantee, because `timeout-now` makes a voter campaign immediately and may arrive
 * late. After sending `timeout-now`, the leader therefore has no lease for the rest of the term.
 */
export class Lease {
  readonly #durationMs: number
  #expiresAt: Instant = Number.NEGATIVE_INFINITY
  #term: Term = 0
  #revokedTerm: Term = 0

  constructor(durationMs: number) {
    checkArgument('durationMs', durationMs, is.anyNumber)
    this.#durationMs = durationMs
  }

  /**
   * Extends the lease. Call this when a quorum has acknowledged a message that the leader of `term` sent at `sentAt` or
   * later.
   */
  renew(term: Term, sentAt: Instant): void {
    if (term === this.#revokedTerm) return
    if (term !== this.#term) this.#expiresAt = Number.NEGATIVE_INFINITY
    this.#term = term
    this.#expiresAt = Math.max(this.#expiresAt, sentAt + this.#durationMs)
  }

  /** Disables the lease for the rest of `term`, because of a leader transfer. */
  revoke(term: Term): void {
    this.#revokedTerm = term
    this.expire()
  }

  expire(): void {
    this.#expiresAt = Number.NEGATIVE_INFINITY
  }

  isValid(term: Term, now: Instant): boolean {
    return term === this.#term && now < this.#expiresAt
  }

  /** True in the last quarter of the lease, when a read should trigger its renewal. */
  needsRenewal(now: Instant): boolean {
    return now >= this.#expiresAt - this.#durationMs / 4
  }
}
