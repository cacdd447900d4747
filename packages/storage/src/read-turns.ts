import { type Clock, checkArgument, is, sleep } from '@stratakv/core'

/** A read that has run for longer than this, without its pauses, counts as long. */
const longMs = 50
/** One turn in this many goes to the oldest read, even if shorter ones are waiting. */
const oldestEvery = 4

/** A read that was not done after its first slice. */
export interface LongRead {
  /** Resolves when the read may go on. Call `rest` when it pauses again. */
  turn(usedMs: number): Promise<void>
  /** Ends the turn, so that the next read can have its own. Idempotent. */
  rest(): void
}

interface Waiting {
  readonly arrival: number
  readonly isLong: boolean
  readonly begin: () => void
}

export const readTurnsCheck = is.implementing('ReadTurns', 'enter')

/**
 * Decides which read may go on when several are not done after their first slice. Only one runs at a time, and everything
 * else on the event loop runs between two turns. So a short request waits for one slice at most, however many clients scan.
 *
 * Reads that have run for a short time go first, as in TiKV's read pool (yatp's multilevel queue). Long ones
 * are done one after the other. Otherwise the half-finished results of all of them would be in memory at once.
 */
export class ReadTurns {
  readonly #clock: Clock
  /** Reads that wait for their turn, in no particular order. */
  #waiting: Waiting[] = []
  #arrivalCount = 0
  #turnCount = 0
  #isServing = false
  #endTurn = () => {}

  constructor(clock: Clock) {
    checkArgument('clock', clock, is.clock)
    this.#clock = clock
  }

  enter(): LongRead {
    const arrival = this.#arrivalCount++
    let end: (() => void) | undefined
    return {
      turn: async (usedMs) => {
        await new Promise<void>((resolve) => {
          this.#waiting.push({ arrival, isLong: usedMs > longMs, begin: resolve })
          void this.#serve()
        })
        end = this.#endTurn
      },
      rest: () => {
        end?.()
        end = undefined
      },
    }
  }

  async #serve(): Promise<void> {
    if (this.#isServing) return
    this.#isServing = true
    while (this.#waiting.length > 0) {
      await sleep(this.#clock, 0)
      const ended = new Promise<void>((resolve) => {
        this.#endTurn = resolve
      })
      this.#takeNext().begin()
      await ended
    }
    this.#isServing = false
  }

  #takeNext(): Waiting {
    const isOldestDue = ++this.#turnCount % oldestEvery === 0
    const rank = ({ isLong, arrival }: Waiting) => (isLong && !isOldestDue ? this.#arrivalCount : 0) + arrival
    const next = this.#waiting.reduce((first, other) => (rank(other) < rank(first) ? other : first))
    this.#waiting = this.#waiting.filter((waiting) => waiting !== next)
    return next
  }
}
