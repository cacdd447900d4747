import type { Clock, Instant } from '@stratakv/core'
import { isNonNegativeInteger } from './persisted-values.ts'

/** While PD's time is ahead of the wall clock, it advances at this fraction of the monotonic clock's rate. */
const slewRate = 0.99
/** A larger offset is reported. Smaller ones arise from the clock skew between members, and vanish within minutes. */
export const maxQuietOffsetMs = 5000
/** If a failover seems to have taken longer than this, the wall clocks of the two leaders probably disagree. */
const maxFailoverMs = 30_000

/** PD's time and the wall clock at one moment, in Unix ms. It is persisted with each TSO window. */
export interface ClockReading {
  readonly timeMs: number
  readonly unixMs: number
  /** Set if PD ignored the wall clock, so that both times may be far behind: see `continuedClock`. */
  readonly isStale?: true
}

/**
 * PD's time, which is the physical part of timestamps and therefore measures TTLs and the GC life time. It follows the
 * wall clock, but never goes back. After the wall clock was set back, it keeps advancing slightly slower than real time,
 * until the wall clock has caught up. (Upstream PD stands still meanwhile, so nothing expires.)
 */
export class TsoClock {
  #baseMs: number
  #baseAt: Instant
  #last: ClockReading | undefined

  constructor(timeMs: number, now: Instant) {
    this.#baseMs = timeMs
    this.#baseAt = now
  }

  /** Returns PD's time, after advancing it to `unixMs` if it is behind. */
  read(unixMs: number, now: Instant): number {
    const timeMs = this.#baseMs + Math.floor(slewRate * (now - this.#baseAt))
    if (timeMs > unixMs) return timeMs
    this.#baseMs = unixMs
    this.#baseAt = now
    return unixMs
  }

  /** Advances PD's time to at least `timeMs`. */
  skipTo(timeMs: number, now: Instant): void {
    this.read(timeMs, now)
    this.#last = undefined
  }

  /**
   * Like `read`, for the clock's current time. Under a test's fake wall clock, PD's time advances by exactly the steps
   * that the test makes, even if the test has set the clock back.
   */
  readFrom(clock: Clock): ClockReading {
    const [unixMs, now] = [clock.unixMs(), clock.now()]
    if (this.#last !== undefined && clock.isWallClockFake?.()) {
      this.#baseMs = this.#last.timeMs + Math.max(0, unixMs - this.#last.unixMs)
      this.#baseAt = now
    }
    this.#last = { timeMs: this.read(unixMs, now), unixMs }
    return this.#last
  }
}

/**
 * Returns the time at which PD resumes after `saved`. Only the wall clock can tell how long there was no PD, but it may
 * itself have been stepped forward meanwhile. So it counts for no more than the offset that is left: setting right a
 * clock that was behind then adds nothing.
 *
 * @param isFailover true if this process has seen an earlier leader. A member with a wrong clock would otherwise move
 * PD's time further ahead each time that it hands over.
 */
export function resumedTimeMs(saved: ClockReading, unixMs: number, isFailover: boolean): number {
  if (saved.timeMs <= unixMs) return unixMs
  const downtimeMs = unixMs - saved.unixMs
  if (downtimeMs < 0 || (isFailover && downtimeMs > maxFailoverMs)) return saved.timeMs
  return saved.timeMs + Math.floor(slewRate * Math.min(downtimeMs, saved.timeMs - unixMs))
}

/** Returns a clock whose wall time continues from `unixMs`, as if no time had passed since that was read. */
export function continuedClock(clock: Clock, unixMs: number): Clock {
  const startedAt = clock.now()
  return {
    now: () => clock.now(),
    unixMs: () => unixMs + Math.floor(clock.now() - startedAt),
    after: (delayMs, fire) => clock.after(delayMs, fire),
  }
}

/** @throws TypeError */
export function decodeClockReading({ timeMs, unixMs, isStale }: ClockReading): ClockReading {
  if (!isNonNegativeInteger(timeMs) || !isNonNegativeInteger(unixMs))
    throw new TypeError('its times must be non-negative integers')
  return { timeMs, unixMs, ...(isStale && { isStale }) }
}
