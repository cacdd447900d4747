import { type Clock, yieldToEventLoop } from '@stratakv/core'

/** Run time, excluding pauses, above which a read gets low priority. */
const longReadThresholdMs = 50
/** One in this many time slices goes to the oldest read regardless of its priority, to prevent starvation. */
const oldestFirstInterval = 4

/** A read that did not finish within its first time slice. */
export interface ReadPoolTask {
  /**
   * Resolves when the read may run its next slice. Call `release` when it pauses again.
   * @param usedMs the read's run time so far, excluding pauses
   */
  acquire(usedMs: number): Promise<void>
  /** Ends the slice, so that the next read can run. Idempotent. */
  release(): void
}

interface WaitingRead {
  readonly sequence: number
  readonly isLowPriority: boolean
  readonly resume: () => void
}

/**
 * Schedules reads that need more than one time slice. Only one runs at a time, and the event loop runs between slices,
 * so a short request waits for at most one slice regardless of how many clients scan.
 *
 * Reads that have used little run time so far go first, as in TiKV's read pool (yatp's multilevel queue). Long reads
 * run to completion one at a time, so that their partial results are not all in memory together.
 */
export class ReadPool {
  readonly #clock: Clock
  /** Reads waiting for a slice, in no particular order. */
  #waiting: WaitingRead[] = []
  #nextSequence = 0
  #sliceCount = 0
  #isDispatching = false
  #endSlice = () => {}

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Creates the task for a read that has used up its first time slice. */
  enter(): ReadPoolTask {
    const sequence = this.#nextSequence++
    let end: (() => void) | undefined
    return {
      acquire: async (usedMs) => {
        await new Promise<void>((resolve) => {
          this.#waiting.push({ sequence, isLowPriority: usedMs > longReadThresholdMs, resume: resolve })
          void this.#dispatch()
        })
        end = this.#endSlice
      },
      release: () => {
        end?.()
        end = undefined
      },
    }
  }

  async #dispatch(): Promise<void> {
    if (this.#isDispatching) return
    this.#isDispatching = true
    while (this.#waiting.length > 0) {
      await yieldToEventLoop(this.#clock)
      const ended = new Promise<void>((resolve) => {
        this.#endSlice = resolve
      })
      this.#takeNext().resume()
      await ended
    }
    this.#isDispatching = false
  }

  #takeNext(): WaitingRead {
    const ignoresPriority = ++this.#sliceCount % oldestFirstInterval === 0
    const rank = ({ isLowPriority, sequence }: WaitingRead) =>
      (isLowPriority && !ignoresPriority ? this.#nextSequence : 0) + sequence
    const next = this.#waiting.reduce((first, other) => (rank(other) < rank(first) ? other : first))
    this.#waiting = this.#waiting.filter((waiting) => waiting !== next)
    return next
  }
}
