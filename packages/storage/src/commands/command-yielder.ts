import { type Clock, type Instant, yieldToEventLoop } from '@stratakv/core'

/** Maximum time a command runs without yielding. TiKV runs commands on worker threads instead. */
const sliceMs = 5
/** Number of keys between clock checks. Reading the clock for every key would be too expensive. */
const keysPerClockCheck = 32

/**
 * Makes a command with many keys yield to the event loop periodically. The command keeps its latches and its
 * snapshot meanwhile, so yielding is no different from waiting for an asynchronous read.
 *
 * @example for (const key of keys) {
 *   yield* commitKey(reader, txn, key, commitTs)
 *   if (yielder.isPauseDue()) yield yielder.pause()
 * }
 */
export class CommandYielder {
  readonly #clock: Clock
  #keyCount = 0
  #sliceStart: Instant | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call after each key. */
  isPauseDue(): boolean {
    if (++this.#keyCount % keysPerClockCheck !== 0) return false
    const now = this.#clock.now()
    this.#sliceStart ??= now
    return now >= this.#sliceStart + sliceMs
  }

  async pause(): Promise<void> {
    await yieldToEventLoop(this.#clock)
    this.#sliceStart = this.#clock.now()
  }
}
