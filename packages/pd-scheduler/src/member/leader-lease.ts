import type { Clock, Instant, Term } from '@stratakv/core'
import { Lease } from '@stratakv/raft'

/** Maximum number of unconfirmed renewals. The oldest are dropped, because a newer confirmation supersedes them. */
const maxQuestionCount = 64

interface Question {
  readonly number: number
  readonly askedAt: Instant
  readonly askedAtUnixMs: number
}

/**
 * The lease under which this leader may issue timestamps. The leader periodically confirms its leadership with a
 * ReadIndex request, and each confirmation extends the lease from the time of the request: see {@link Lease}.
 *
 * The monotonic clock can stop while a machine is suspended or a VM is migrated, whereas the wall clock is corrected
 * afterwards. So the lease also expires when its duration has passed on the wall clock. After a mere clock adjustment,
 * the next confirmation renews the lease.
 */
export class LeaderLease {
  readonly #clock: Clock
  readonly #lengthMs: number
  readonly #lease: Lease
  #questions: Question[] = []
  #lastNumber = 0
  #confirmedAtUnixMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, lengthMs: number) {
    this.#clock = clock
    this.#lengthMs = lengthMs
    this.#lease = new Lease(lengthMs)
  }

  /** Returns the context for a new ReadIndex request. */
  ask(): Uint8Array {
    const number = ++this.#lastNumber
    this.#questions.push({ number, askedAt: this.#clock.now(), askedAtUnixMs: this.#clock.unixMs() })
    if (this.#questions.length > maxQuestionCount) this.#questions.shift()
    const context = new Uint8Array(8)
    new DataView(context.buffer).setFloat64(0, number)
    return context
  }

  /** Called when a quorum has confirmed the request with this context while this member was the leader in `term`. */
  answered(context: Uint8Array, term: Term): void {
    const number = new DataView(context.buffer, context.byteOffset).getFloat64(0)
    const question = this.#questions.find((each) => each.number === number)
    this.#questions = this.#questions.filter((each) => each.number > number)
    if (question === undefined) return
    this.#lease.renew(term, question.askedAt)
    this.#confirmedAtUnixMs = question.askedAtUnixMs
  }

  /** Called on leader transfer: the lease cannot be renewed in this term. */
  forfeit(term: Term): void {
    this.#lease.forfeit(term)
  }

  expire(): void {
    this.#lease.expire()
    this.#questions = []
  }

  isValid(term: Term): boolean {
    if (!this.#lease.isValid(term, this.#clock.now())) return false
    return this.#clock.unixMs() - this.#confirmedAtUnixMs < this.#lengthMs
  }
}
