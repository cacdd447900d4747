import { formatBoundary, keyGroups } from './region-key.ts'

/** An axis label of the heatmap. */
export interface Tick {
  /** Position on the axis, from 0 (first key or time) to 1. */
  readonly position: number
  readonly text: string
}

/** Returns the key axis labels: evenly spaced keys, or key groups if there is a separator. */
export function keyTicks(keys: readonly string[], separator: string, maxCount: number): Tick[] {
  const rowCount = keys.length - 1
  const texts = keys.map((key, index) => formatBoundary(key, index === rowCount))
  if (separator !== '') {
    const ticks: Tick[] = []
    for (const { label, startRow } of keyGroups(texts.slice(0, -1), separator)) {
      const position = startRow / rowCount
      if (ticks.length === 0 || position - ticks.at(-1)!.position >= 1 / maxCount) ticks.push({ position, text: label })
    }
    return ticks
  }
  const count = Math.min(rowCount, maxCount)
  return Array.from({ length: count }, (_, tick) => {
    const row = Math.round((tick * rowCount) / count)
    return { position: row / rowCount, text: texts[row]! }
  })
}

/** Candidate tick intervals of the time axis, in minutes. */
const timeSteps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 10_080]

/** Returns the time axis labels at round times. @param offsetMinutes as returned by `Date.getTimezoneOffset` */
export function timeTicks(fromMs: number, toMs: number, maxCount: number, offsetMinutes: number): Tick[] {
  const minutes = (toMs - fromMs) / 60_000
  const stepMs = (timeSteps.find((candidate) => minutes / candidate <= maxCount) ?? timeSteps.at(-1)!) * 60_000
  const offsetMs = offsetMinutes * 60_000
  const ticks: Tick[] = []
  for (let localMs = Math.ceil((fromMs - offsetMs) / stepMs) * stepMs; localMs + offsetMs <= toMs; localMs += stepMs) {
    const [day, time] = new Date(localMs).toISOString().split('T')
    const text = stepMs >= 1_440 * 60_000 || localMs % 86_400_000 === 0 ? day!.slice(5) : time!.slice(0, 5)
    ticks.push({ position: (localMs + offsetMs - fromMs) / (toMs - fromMs), text })
  }
  return ticks
}
