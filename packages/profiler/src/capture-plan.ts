import type { LoopLoad } from './loop-load.ts'

/** Tolerance for timers that fire early relative to the wall clock. Timers use the monotonic clock. */
const earlyToleranceMs = 50

/** Returns the start of the interval that contains `now`. `now` and the result are Unix milliseconds. */
export function intervalStart(now: number, intervalMs: number): number {
  return Math.floor((now + earlyToleranceMs) / intervalMs) * intervalMs
}

/**
 * The end times of the current window and the current interval, in Unix milliseconds. An interval is the period of one
 * stored profile. It is recorded as a series of shorter windows.
 */
export interface PeriodEnds {
  readonly windowEndMs: number
  readonly intervalEndMs: number
}

/**
 * Returns when the current window and interval end. Both are aligned to wall-clock multiples of their lengths, so that
 * profiles of different nodes line up. If the interval length is not a multiple of the window length, the interval's
 * last window is shorter.
 */
export function nextBoundaries(now: number, intervalMs: number, windowMs: number): PeriodEnds {
  const intervalEndMs = intervalStart(now, intervalMs) + intervalMs
  return { intervalEndMs, windowEndMs: Math.min(intervalEndMs, intervalStart(now, windowMs) + windowMs) }
}

/** Tolerated timer delay, as a fraction of an interval. */
const lateTolerance = 1 / 20

/**
 * Returns a profile's duration, rounded to seconds. An interval whose timers fired slightly late counts as exactly one
 * interval, so that busy nodes produce profiles of the same length as others.
 */
export function profileDurationMs(elapsedMs: number, intervalMs: number): number {
  if (Math.abs(elapsedMs - intervalMs) < intervalMs * lateTolerance) return intervalMs
  return Math.round(elapsedMs / 1000) * 1000
}

/** Whether to keep an interval's profiles, and the overload state for the next interval. */
export interface OverloadDecision {
  /** Whether the event loop delay exceeded the limit in this interval. */
  readonly isOverloaded: boolean
  /** Why the profiles are dropped. Omitted if they are kept. */
  readonly skipReason?: string
}

/**
 * Decides whether to keep the profiles of the interval that just ended. The profiles of the first overloaded interval
 * are kept, because they show the cause of the overload. Later profiles are dropped until the event loop recovers, so
 * that writing them does not add to the load.
 *
 * @param wasOverloaded whether the previous interval was overloaded
 */
export function checkOverload(load: LoopLoad, maxDelayMs: number, wasOverloaded: boolean): OverloadDecision {
  if (load.delayP99Ms <= maxDelayMs) return { isOverloaded: false }
  if (!wasOverloaded) return { isOverloaded: true }
  const busy = `${Math.round(load.utilization * 100)} % busy`
  return {
    isOverloaded: true,
    skipReason: `overload: p99 event loop delay ${load.delayP99Ms} ms exceeds the ${maxDelayMs} ms limit (${busy})`,
  }
}
