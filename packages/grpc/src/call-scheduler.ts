/** A unary call whose request has been fully received. */
export interface WaitingCall {
  /** False once the client has canceled the call. */
  readonly isActive: boolean
  /** Runs the handler. Must not throw. */
  run(): void
}

/** Maximum number of calls run per event loop iteration. A full batch takes several milliseconds. */
const maxCallsPerIteration = 64

/**
 * Runs unary handlers, a limited number per event loop iteration. Further calls wait until the server has read the
 * pending data from its sockets, and are dropped if their clients have canceled them by then.
 *
 * Without this, an overloaded server might never recover: clients time out and retry, and the server would work through
 * the abandoned calls first, reaching the new ones only after those had timed out too.
 *
 * The queue needs no limit of its own, because both the number of connections and the calls per connection are limited.
 */
export class CallScheduler {
  readonly #schedule: (run: () => void) => void
  #waiting: WaitingCall[] = []
  /** Calls run in the current iteration. */
  #runCount = 0

  /** @param schedule calls `run` in the next iteration, after pending socket data has been read */
  constructor(schedule: (run: () => void) => void) {
    this.#schedule = schedule
  }

  /** Runs the call now or later. Calls run in the order of `add`. */
  add(call: WaitingCall): void {
    if (this.#runCount === 0) this.#schedule(this.#runNextBatch)
    if (this.#runCount < maxCallsPerIteration && this.#waiting.length === 0) {
      this.#runCount++
      call.run()
    } else {
      this.#waiting.push(call)
    }
  }

  readonly #runNextBatch = (): void => {
    this.#runCount = 0
    if (this.#waiting.length === 0) return
    let dequeuedCount = 0
    while (dequeuedCount < this.#waiting.length && this.#runCount < maxCallsPerIteration) {
      const call = this.#waiting[dequeuedCount++]!
      if (!call.isActive) continue
      this.#runCount++
      call.run()
    }
    this.#waiting = this.#waiting.slice(dequeuedCount)
    if (this.#runCount > 0) this.#schedule(this.#runNextBatch)
  }
}
