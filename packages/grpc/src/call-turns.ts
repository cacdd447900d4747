/** A unary call whose request is complete. */
export interface WaitingCall {
  /** False when the client has given up the call. */
  readonly isWanted: boolean
  /** Runs the handler. Must not throw. */
  run(): void
}

/** Most calls that run in one turn of the event loop. A busy server gets fewer in a turn, because so many take it several milliseconds. */
const maxTurnCalls = 64

/**
 * Runs the handlers of unary calls, a limited number in each turn of the event loop. Further calls wait until the server has read what has
 * arrived meanwhile. Calls that their clients have given up by then do not run.
 *
 * Otherwise an overloaded server might never recover. Clients give up after a few seconds and ask again. The server would answer all the old
 * calls first, for which nobody waits, and would come to the new ones only when these are given up, too.
 *
 * The queue has no limit of its own. The number of open calls of a connection is limited, and so is the number of connections.
 */
export class CallTurns {
  readonly #schedule: (run: () => void) => void
  #waiting: WaitingCall[] = []
  /** Calls that have run in this turn. */
  #runCount = 0

  /** @param schedule calls `run` in the next turn, after everything that has arrived is read */
  constructor(schedule: (run: () => void) => void) {
    this.#schedule = schedule
  }

  /** Runs the call now or later. Calls run in the order of `add`. */
  add(call: WaitingCall): void {
    if (this.#runCount === 0) this.#schedule(this.#next)
    if (this.#runCount < maxTurnCalls && this.#waiting.length === 0) {
      this.#runCount++
      call.run()
    } else {
      this.#waiting.push(call)
    }
  }

  readonly #next = (): void => {
    this.#runCount = 0
    if (this.#waiting.length === 0) return
    let doneCount = 0
    while (doneCount < this.#waiting.length && this.#runCount < maxTurnCalls) {
      const call = this.#waiting[doneCount++]!
      if (!call.isWanted) continue
      this.#runCount++
      call.run()
    }
    this.#waiting = this.#waiting.slice(doneCount)
    if (this.#runCount > 0) this.#schedule(this.#next)
  }
}
