import { composeTimestamp, type Instant, type Timestamp } from '@stratakv/core'
import { assert, logicalCount } from '@stratakv/core/internal'

export interface TsoOptions {
  /**
   * How far the persisted window extends ahead of the clock. After a crash, timestamps resume past the end of the
   * window, so they may be this far ahead of the clock. A longer window is persisted less often.
   */
  readonly windowMs: number
  /**
   * The next window is persisted in the background when this much of the current window is left. Must exceed the
   * worst-case fsync latency.
   */
  readonly renewThresholdMs: number
  /**
   * Minimum interval between two forced increments of the physical part. A forced increment adds 1 ms when the logical
   * part is exhausted and the clock has not advanced. The interval limits how fast timestamps drift ahead of a clock
   * that is behind them.
   */
  readonly forcedStepMs: number
}

/** `windowMs` and `forcedStepMs` match PD's defaults for `tso-save-interval` and `tso-update-physical-interval`. */
export const defaultTsoOptions: TsoOptions = { windowMs: 3000, renewThresholdMs: 1000, forcedStepMs: 50 }

/**
 * Maximum extra length of a window. Windows are extended if persisting the previous window took longer than `windowMs`.
 */
const maxExtraWindowMs = 60_000

/**
 * While timestamps are ahead of the clock, a window ends only this far after them. They then advance only by forced
 * increments. With a whole window, each restart or leader change would move them further ahead.
 */
const minWindowMs = 10

/** As in PD, the logical part 0 is never issued, so no transaction has a timestamp that a client derives from a clock. */
const firstLogical = 1

export type TsoResult =
  /** `timestamp` is the last of the requested batch. */
  | { readonly kind: 'granted'; readonly timestamp: Timestamp }
  /** Persist a window that ends at `endMs`, call `onWindowSaved`, and retry. */
  | { readonly kind: 'window'; readonly endMs: number }
  /** The logical part is exhausted: retry after `delayMs`. */
  | { readonly kind: 'wait'; readonly delayMs: number }

/**
 * The TSO allocation logic. It does no I/O and reads no clock. `unixMs` is PD's time (see `TsoClock`), which
 * after a crash may be behind the timestamps; `now` is monotonic.
 *
 * Invariants: every timestamp is greater than all earlier ones. Its physical part is below the end of an already
 * persisted window (`physicalMs < windowEndMs`), and a restart resumes above that end. So no timestamp is issued twice,
 * even if the process crashes between persisting a window and using it.
 *
 * PD advances the physical part on a timer. Here it advances on request, so an idle PD does not write to disk, and
 * timestamps are closer to the clock.
 */
export class TsoAllocator {
  readonly #options: TsoOptions
  #physicalMs: number
  /** The next unused logical value at `#physicalMs`. */
  #logicalNext = firstLogical
  /** PD's time at the last allocation. */
  #unixMs: number
  /** When `#physicalMs` was last updated. */
  #physicalUpdatedAt: Instant
  /** End of the durable window, exclusive. */
  #windowEndMs: number
  /** The physical time at which allocation first blocked on a new window; `undefined` if it is not blocked. */
  #blockedSinceMs: number | undefined

  /** @param savedWindowEndMs the end of the last window that was saved; 0 when none was */
  constructor(options: TsoOptions, savedWindowEndMs: number, unixMs: number, now: Instant) {
    assert(options.renewThresholdMs < options.windowMs, 'renewThresholdMs must be less than windowMs')
    this.#options = options
    this.#windowEndMs = savedWindowEndMs
    this.#unixMs = unixMs
    // Start above the persisted end even if the clock has stepped backward: any part of that window may have been
    // used.
    this.#physicalMs = unixMs - savedWindowEndMs >= 1 ? unixMs : savedWindowEndMs + 1
    this.#physicalUpdatedAt = now
  }

  /** Physical part of the newest timestamps, ms since the Unix epoch. */
  get physicalMs(): number {
    return this.#physicalMs
  }

  /** @param count an integer from 1 to 2^18 - 1 */
  allocate(unixMs: number, now: Instant, count: number): TsoResult {
    this.#unixMs = unixMs
    if (unixMs > this.#physicalMs) this.#setPhysical(unixMs, now)
    // The physical part may now be past the end of the window, for example after an idle period. Request a new window
    // instead of capping the physical part, so that timestamps do not lag behind the clock.
    if (this.#physicalMs >= this.#windowEndMs) return this.#requestWindow()
    if (this.#logicalNext + count > logicalCount) {
      const sinceUpdateMs = now - this.#physicalUpdatedAt
      // Usually the clock is about to advance, and the caller retries within a millisecond. After a crash, waiting
      // for it to catch up could take a whole window, so the physical part is incremented after `forcedStepMs`.
      if (sinceUpdateMs < this.#options.forcedStepMs) {
        const remainingMs = this.#options.forcedStepMs - sinceUpdateMs
        return { kind: 'wait', delayMs: this.#physicalMs - unixMs < 1 ? Math.min(1, remainingMs) : remainingMs }
      }
      this.#setPhysical(this.#physicalMs + 1, now)
      if (this.#physicalMs >= this.#windowEndMs) return this.#requestWindow()
    }
    this.#logicalNext += count
    this.#blockedSinceMs = undefined
    return { kind: 'granted', timestamp: composeTimestamp(this.#physicalMs, this.#logicalNext - 1) }
  }

  /**
   * Returns the end of the next window if it is time to persist it; `undefined` while enough of the current window is
   * left.
   */
  nextWindowEndIfDue(): number | undefined {
    const isDue =
      this.#windowEndMs - this.#unixMs <= this.#options.renewThresholdMs ||
      this.#windowEndMs - this.#physicalMs <= minWindowMs / 2
    return isDue ? this.#nextWindowEnd() : undefined
  }

  /** The lowest window end that covers all issued timestamps, or `undefined` if the persisted one is no higher. */
  usedWindowEnd(): number | undefined {
    return this.#physicalMs + 1 < this.#windowEndMs ? this.#physicalMs + 1 : undefined
  }

  /** Must be called after a window has been persisted. */
  onWindowSaved(endMs: number): void {
    this.#windowEndMs = Math.max(this.#windowEndMs, endMs)
  }

  #nextWindowEnd(): number {
    return Math.max(this.#unixMs + this.#options.windowMs, this.#physicalMs + minWindowMs)
  }

  #setPhysical(physicalMs: number, now: Instant): void {
    this.#physicalMs = physicalMs
    this.#logicalNext = firstLogical
    this.#physicalUpdatedAt = now
  }

  #requestWindow(): TsoResult {
    // If allocation has been blocked for a whole window length, the last window expired before it was persisted. The
    // same could happen to the next window, so extend it by the time spent blocked.
    this.#blockedSinceMs ??= this.#physicalMs
    const blockedMs = this.#physicalMs - this.#blockedSinceMs
    const extraMs = blockedMs < this.#options.windowMs ? 0 : Math.min(blockedMs, maxExtraWindowMs)
    return { kind: 'window', endMs: this.#nextWindowEnd() + extraMs }
  }
}
