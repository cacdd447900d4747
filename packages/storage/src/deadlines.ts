import type { Clock, Instant, Timer } from '@stratakv/core'

/**
 * Timers that are nearly always cancelled, such as the deadlines of writes. They share one timer of the clock, so that
 * starting and cancelling one is cheap. An expiry takes time in proportion to the number of pending timers.
 */
export class Deadlines {
  readonly #clock: Clock
  readonly #pending: Deadline[] = []
  #timer: Timer | undefined
  #timerAt = Number.POSITIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `callback` at `instant` or soon after, but never synchronously. */
  at(instant: Instant, callback: () => void): Timer {
    const deadline: Deadline = { instant, callback, index: this.#pending.length, cancel: () => this.#remove(deadline) }
    this.#pending.push(deadline)
    this.#arm(instant)
    return deadline
  }

  #remove(deadline: Deadline): void {
    if (deadline.index < 0) return
    const last = this.#pending.pop()!
    if (last !== deadline) {
      this.#pending[deadline.index] = last
      last.index = deadline.index
    }
    deadline.index = -1
    if (this.#pending.length > 0) return
    this.#timer?.cancel()
    this.#timerAt = Number.POSITIVE_INFINITY
  }

  #arm(instant: Instant): void {
    if (instant >= this.#timerAt) return
    this.#timer?.cancel()
    this.#timerAt = instant
    this.#timer = this.#clock.after(Math.max(0, instant - this.#clock.now()), () => this.#expire(instant))
  }

  #expire(timerAt: Instant): void {
    this.#timerAt = Number.POSITIVE_INFINITY
    const now = Math.max(timerAt, this.#clock.now())
    for (const deadline of this.#pending.filter(({ instant }) => instant <= now)) {
      if (deadline.index < 0) continue
      this.#remove(deadline)
      deadline.callback()
    }
    this.#arm(this.#pending.reduce((earliest, { instant }) => Math.min(earliest, instant), Number.POSITIVE_INFINITY))
  }
}

interface Deadline extends Timer {
  readonly instant: Instant
  readonly callback: () => void
  /** Position among the pending timers; -1 once expired or cancelled. */
  index: number
}
