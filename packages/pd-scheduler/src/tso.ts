import { assert, composeTimestamp, type Instant, logicalCount, type Timestamp } from '@stratakv/core'

export interface TsoOptions {
  /**
   * How far the durable window reaches ahead of the clock, ms. After a crash timestamps go on behind its end, so they may be this far ahead
   * of the clock then. A longer window is saved less often.
   */
  readonly windowMs: number
  /** The next window is saved in the background when this much of the present one is left, ms. Must be longer than one sync may take. */
  readonly renewAtMs: number
  /**
   * Shortest time between two steps of the physical part that the clock did not cause, ms. Each such step is 1 ms. This limits how fast
   * timestamps run away from a clock that stands still or was set back.
   */
  readonly forcedStepMs: number
}

/** As in PD: 3 s windows (`tso-save-interval`) and a step every 50 ms (`tso-update-physical-interval`). */
export const defaultTsoOptions: TsoOptions = { windowMs: 3000, renewAtMs: 1000, forcedStepMs: 50 }

/** Most time that is added to a window because saving the one before took longer than it lasted, ms. */
const maxExtraWindowMs = 60_000

export type TsoVerdict =
  /** `timestamp` is the last of those asked for. */
  | { readonly kind: 'granted'; readonly timestamp: Timestamp }
  /** Save a window that ends at `endMs`, report that with `windowSaved`, and ask again. */
  | { readonly kind: 'window'; readonly endMs: number }
  /** The logical part is used up: ask again after `delayMs`. */
  | { readonly kind: 'wait'; readonly delayMs: number }

/**
 * Decides which timestamps to give out. It does no I/O and reads no clock. `unixMs` may step forward or back; `now` never goes back.
 *
 * Invariants: every timestamp is greater than all given before. Its physical part is below the end of a window that was
 * saved first (`physicalMs < windowEndMs`), and a restart begins above that end. So nothing is given out twice, even if the
 * process dies between saving a window and using it.
 *
 * PD moves the physical part by a timer. Here it moves when a timestamp is asked for. So an idle placement driver does not touch
 * the disk, and timestamps are closer to the clock.
 */
export class TsoAllocator {
  readonly #options: TsoOptions
  #physicalMs: number
  /** The next unused logical value at `#physicalMs`. */
  #logicalNext = 0
  /** When `#physicalMs` last moved. */
  #movedAt: Instant
  /** End of the durable window, exclusive. */
  #windowEndMs: number
  /** The physical part when a window was first asked for; absent when a timestamp was granted since. */
  #unservedSinceMs: number | undefined

  /** @param savedWindowEndMs the end of the last window that was saved; 0 when none was */
  constructor(options: TsoOptions, savedWindowEndMs: number, unixMs: number, now: Instant) {
    assert(options.renewAtMs < options.windowMs, 'a window must be longer than the rest at which it is renewed')
    this.#options = options
    this.#windowEndMs = savedWindowEndMs
    // Above the saved end, even when the clock was set back: nobody knows how much of that window was used.
    this.#physicalMs = unixMs - savedWindowEndMs >= 1 ? unixMs : savedWindowEndMs + 1
    this.#movedAt = now
  }

  /** Physical part of the newest timestamps, ms since the Unix epoch. */
  get physicalMs(): number {
    return this.#physicalMs
  }

  /** Leaves out all timestamps below `physicalMs`, if it is ahead of the newest ones. */
  skipTo(physicalMs: number, now: Instant): void {
    if (physicalMs > this.#physicalMs) this.#moveTo(physicalMs, now)
  }

  /** @param count a whole number from 1 to 2^18 */
  take(unixMs: number, now: Instant, count: number): TsoVerdict {
    if (unixMs > this.#physicalMs) this.#moveTo(unixMs, now)
    // The new physical part may be past the end of the window. It is kept, and can be used when the next window is saved. So timestamps
    // do not lag behind the clock after an idle time.
    if (this.#physicalMs >= this.#windowEndMs) return this.#window()
    if (this.#logicalNext + count > logicalCount) {
      const sinceMove = now - this.#movedAt
      // In the common case the clock is about to move on, and the caller asks again within a millisecond. If the clock was set back,
      // callers would wait until it has caught up. So the physical part then moves without the clock.
      if (sinceMove < this.#options.forcedStepMs) {
        const rest = this.#options.forcedStepMs - sinceMove
        return { kind: 'wait', delayMs: this.#physicalMs - unixMs < 1 ? Math.min(1, rest) : rest }
      }
      this.#moveTo(this.#physicalMs + 1, now)
      if (this.#physicalMs >= this.#windowEndMs) return this.#window()
    }
    this.#logicalNext += count
    this.#unservedSinceMs = undefined
    return { kind: 'granted', timestamp: composeTimestamp(this.#physicalMs, this.#logicalNext - 1) }
  }

  /** The end of the window that should be saved soon, or `undefined` while the current one is long enough. */
  renewal(): number | undefined {
    const restMs = this.#windowEndMs - this.#physicalMs
    return restMs <= this.#options.renewAtMs ? this.#physicalMs + this.#options.windowMs : undefined
  }

  /** To be called when a window is durable. */
  windowSaved(endMs: number): void {
    this.#windowEndMs = Math.max(this.#windowEndMs, endMs)
  }

  #moveTo(physicalMs: number, now: Instant): void {
    this.#physicalMs = physicalMs
    this.#logicalNext = 0
    this.#movedAt = now
  }

  #window(): TsoVerdict {
    // If a window was over before it was durable, nobody could use it. On such a slow disk another one of that length
    // would be of no use either, so it is made longer.
    this.#unservedSinceMs ??= this.#physicalMs
    const unservedMs = this.#physicalMs - this.#unservedSinceMs
    const extraMs = unservedMs < this.#options.windowMs ? 0 : Math.min(unservedMs, maxExtraWindowMs)
    return { kind: 'window', endMs: this.#physicalMs + this.#options.windowMs + extraMs }
  }
}
