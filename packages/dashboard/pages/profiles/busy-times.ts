import type { TimeRange } from './profile-view.ts'
import type { StoredProfile } from './stored-profile.ts'

/** What is known of a store in a short time. */
export interface BusyTime extends TimeRange {
  /** How busy the event loop was, from 0 to 1. Absent: it is not known, as in the sums of whole hours. */
  readonly busy: number | undefined
  /** One of a hundred timers ran later than this, in ms. */
  readonly delayMs: number
  /** Why there is no profile. Absent: there is one. */
  readonly problem: string | undefined
}

/** Bars that a row of the chart has at most. */
const maxBars = 240
const minuteMs = 60_000

/** Timers that are later than this are felt by clients. */
export const lateMs = 100

/**
 * Sums up the profiles of a main thread in bars of equal width, the earliest first. A bar shows the busiest of its profiles. Times without any
 * profile have no bar. Pure.
 */
export function busyTimes(entries: readonly StoredProfile[], { fromMs, toMs }: TimeRange): BusyTime[] {
  const lengths = entries.map(({ durationMs }) => durationMs).filter((durationMs) => durationMs < 60 * minuteMs)
  // The first profile of a process is shorter than the others.
  const intervalMs = Math.max(...lengths, 0) || minuteMs
  const widthMs = Math.max(1, Math.ceil((toMs - fromMs) / maxBars / intervalMs)) * intervalMs
  const bars = new Map<number, StoredProfile[]>()
  for (const entry of entries) {
    // A sum of an hour is only needed where its profiles are no longer there.
    const isHidden =
      entry.durationMs === 60 * minuteMs &&
      entries.some(({ unixMs, durationMs }) => durationMs < entry.durationMs && isIn(unixMs, entry))
    const beginMs = Math.floor(entry.unixMs / widthMs) * widthMs
    if (isHidden || beginMs + widthMs <= fromMs || beginMs >= toMs) continue
    const bar = bars.get(beginMs)
    if (bar === undefined) bars.set(beginMs, [entry])
    else bar.push(entry)
  }
  return Array.from(bars, ([beginMs, profiles]) => {
    const loads = profiles.flatMap(({ load }) => load ?? [])
    const endMs = Math.max(beginMs + widthMs, ...profiles.map(({ unixMs, durationMs }) => unixMs + durationMs))
    return {
      fromMs: beginMs,
      toMs: endMs,
      busy: loads.length === 0 ? undefined : Math.max(...loads.map(({ utilization }) => utilization)),
      delayMs: Math.max(0, ...loads.map(({ delayP99Ms }) => delayP99Ms)),
      problem: profiles.find(({ state }) => state !== 'finished')?.reason,
    }
  }).sort((left, right) => left.fromMs - right.fromMs)
}

function isIn(unixMs: number, { unixMs: beginMs, durationMs }: StoredProfile): boolean {
  return unixMs >= beginMs && unixMs < beginMs + durationMs
}

/** Times of several stores, those that need somebody's look first: late timers, then missing profiles, then much work. */
export function worstFirst<T extends BusyTime>(times: readonly T[]): T[] {
  const weight = ({ busy = 0, delayMs, problem }: BusyTime) =>
    (delayMs >= lateMs ? 2 + delayMs : 0) + (problem === undefined ? 0 : 1) + busy
  return times.toSorted((left, right) => weight(right) - weight(left) || right.fromMs - left.fromMs)
}
