import type { TimeRange } from './profile-view.ts'
import type { StoredProfile } from './stored-profile.ts'

/** A store's load during one short time range. */
export interface UtilizationBar extends TimeRange {
  /** Event loop utilization from 0 to 1. Undefined for hourly aggregates. */
  readonly utilization: number | undefined
  /** 99th percentile of the event loop delay, in milliseconds. */
  readonly delayMs: number
  /** Why there is no profile, or `undefined` if there is one. */
  readonly missingReason: string | undefined
}

/** Maximum number of bars per store. */
const maxBars = 240
const minuteMs = 60_000

/** An event loop delay above this is noticeable to clients. */
export const highDelayMs = 100

/**
 * Groups main-thread profiles into bars of equal width, earliest first. Each bar shows the highest utilization and
 * delay among its profiles. Periods without a profile have no bar.
 */
export function utilizationBars(entries: readonly StoredProfile[], { fromMs, toMs }: TimeRange): UtilizationBar[] {
  const durationsMs = entries.map(({ durationMs }) => durationMs).filter((durationMs) => durationMs < 60 * minuteMs)
  // Use the longest duration as the profiling interval, because the first profile of a process is shorter than the
  // interval.
  const intervalMs = Math.max(...durationsMs, 0) || minuteMs
  const widthMs = Math.max(1, Math.ceil((toMs - fromMs) / maxBars / intervalMs)) * intervalMs
  const bars = new Map<number, StoredProfile[]>()
  for (const entry of entries) {
    // Show an hourly aggregate only if the per-interval profiles of that hour have been removed.
    const isHidden =
      entry.durationMs === 60 * minuteMs &&
      entries.some(({ unixMs, durationMs }) => durationMs < entry.durationMs && isWithin(unixMs, entry))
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
      utilization: loads.length === 0 ? undefined : Math.max(...loads.map(({ utilization }) => utilization)),
      delayMs: Math.max(0, ...loads.map(({ delayP99Ms }) => delayP99Ms)),
      missingReason: profiles.find(({ state }) => state !== 'finished')?.reason,
    }
  }).sort((left, right) => left.fromMs - right.fromMs)
}

function isWithin(unixMs: number, { unixMs: beginMs, durationMs }: StoredProfile): boolean {
  return unixMs >= beginMs && unixMs < beginMs + durationMs
}

/** Sorts bars by severity: high event loop delay, then missing profiles, then high utilization. */
export function sortBySeverity<T extends UtilizationBar>(bars: readonly T[]): T[] {
  const severity = ({ utilization = 0, delayMs, missingReason }: UtilizationBar) =>
    (delayMs >= highDelayMs ? 2 + delayMs : 0) + (missingReason === undefined ? 0 : 1) + utilization
  return bars.toSorted((left, right) => severity(right) - severity(left) || right.fromMs - left.fromMs)
}
