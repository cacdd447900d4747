import type { Clock, Instant, Term } from '@stratakv/core'
import { Lease } from '@stratakv/raft'

/** Questions without an answer that are remembered. Older ones are forgotten; each newer answer is worth more. */
const maxQuestionCount = 64

interface Question {
  readonly number: number
  readonly askedAt: Instant
  readonly askedAtUnixMs: number
}

/**
 * Until when this leader may give out timestamps. Raft asks a majority again and again whether it still leads, and each answer extends the
 * lease from the moment of the question: see {@link Lease}.
 *
 * The monotonic clock can stand still while a machine sleeps or a virtual one is moved. The wall clock is set right after that. So the lease
 * also ends when more time than its length has passed on the wall clock. If somebody merely sets that clock, the next answer renews the lease.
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

  /** The context for a new question to Raft. */
  ask(): Uint8Array {
    const number = ++this.#lastNumber
    this.#questions.push({ number, askedAt: this.#clock.now(), askedAtUnixMs: this.#clock.unixMs() })
    if (this.#questions.length > maxQuestionCount) this.#questions.shift()
    const context = new Uint8Array(8)
    new DataView(context.buffer).setFloat64(0, number)
    return context
  }

  /** A majority has answered the question with this context while this member led in `term`. */
  answered(context: Uint8Array, term: Term): void {
    const number = new DataView(context.buffer, context.byteOffset).getFloat64(0)
    const question = this.#questions.find((each) => each.number === number)
    this.#questions = this.#questions.filter((each) => each.number > number)
    if (question === undefined) return
    this.#lease.renew(term, question.askedAt)
    this.#confirmedAtUnixMs = question.askedAtUnixMs
  }

  /** Leadership was offered to another member. The term has no lease any more. */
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
