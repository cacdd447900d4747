import type { LoopLoad } from './loop-load.ts'

/** A timer can be early by a little, because the wall clock and the clock of timers differ. */
const maxEarlyMs = 50

/** When the interval began in which `now` is. Both in Unix milliseconds. Pure. */
export function intervalStart(now: number, intervalMs: number): number {
  return Math.floor((now + maxEarlyMs) / intervalMs) * intervalMs
}

/** When the present window and the present interval end, in Unix milliseconds. */
export interface Boundaries {
  readonly window: number
  readonly interval: number
}

/**
 * Windows and intervals end at whole multiples of their lengths on the wall clock, so that the profiles of several nodes have the same
 * times. Pure. An interval need not be a multiple of the window: its last window is shorter then.
 */
export function nextBoundaries(now: number, intervalMs: number, windowMs: number): Boundaries {
  const interval = intervalStart(now, intervalMs) + intervalMs
  return { interval, window: Math.min(interval, intervalStart(now, windowMs) + windowMs) }
}

/** Timers of a busy process are late by less than this part of an interval. */
const latePart = 1 / 20

/**
 * How long a profile lasts, in whole seconds. An interval whose timers came a little late counts as a whole one, so that profiles of busy nodes
 * have the same length as others. Pure.
 */
export function recordedMs(passedMs: number, intervalMs: number): number {
  if (Math.abs(passedMs - intervalMs) < intervalMs * latePart) return intervalMs
  return Math.round(passedMs / 1000) * 1000
}

/** Says whether the profiles of an interval are kept, and what to remember for the next one. */
export interface OverloadVerdict {
  /** True when the event loop was too late in this interval. */
  readonly isOverloaded: boolean
  /** Why the profiles are dropped. Absent: they are kept. */
  readonly skip?: string
}

/**
 * Decides about an interval that has just ended. The first profile of an overload is kept, because it says what caused the overload. The
 * following ones are dropped until the event loop is in time again, so that writing them does not add to the load. Pure.
 *
 * @param wasOverloaded the verdict of the interval before
 */
export function overloadVerdict(load: LoopLoad, maxDelayMs: number, wasOverloaded: boolean): OverloadVerdict {
  if (load.delayP99Ms <= maxDelayMs) return { isOverloaded: false }
  if (!wasOverloaded) return { isOverloaded: true }
  const busy = `${Math.round(load.utilization * 100)} % busy`
  return {
    isOverloaded: true,
    skip: `overload: the event loop was ${load.delayP99Ms} ms late (p99), and ${busy}; the limit is ${maxDelayMs} ms`,
  }
}
