import { type Clock, type Instant, yieldToEventLoop } from '@stratakv/core'

const sliceMs = 5
/** Most iterations of the event loop have fewer calls, and so schedule nothing. */
const callsPerCheck = 8

/**
 * A store in this thread responds from its caches without any I/O, so a loop of awaited calls would never let the event loop
 * run. This tells when calls have kept it for a time slice.
 */
export class CallSlice {
  readonly #clock: Clock
  #callCount = 0
  #startedAt: Instant = 0
  /** Set during a slice. It resolves in the next iteration of the event loop. */
  #end: Promise<void> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Counts a call. If the slice is exhausted, its result must wait for the returned promise. */
  onCall(now: Instant): Promise<void> | undefined {
    if (this.#end !== undefined) return now - this.#startedAt > sliceMs ? this.#end : undefined
    if (++this.#callCount % callsPerCheck !== 0) return undefined
    this.#startedAt = now
    this.#end = yieldToEventLoop(this.#clock).then(() => {
      this.#end = undefined
    })
    return undefined
  }
}
