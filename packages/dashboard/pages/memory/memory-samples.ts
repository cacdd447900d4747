import type { HolderPeriod, MemoryHistoryReport } from '@stratakv/status-server/internal/reports'

/** A store's memory in one interval of its history. */
export interface MemorySample {
  /** Start of the interval, in Unix milliseconds. */
  readonly timeMs: number
  readonly totalBytes: number
  readonly owners: readonly { readonly owner: string; readonly bytes: number }[]
}

/** Returns the intervals from the first sample to the last. One has no owners if the store was not running. */
export function toSamples({ from, interval_ms, metrics }: MemoryHistoryReport): MemorySample[] {
  const columns = Object.entries(metrics)
  const samples = Array.from({ length: columns[0]?.[1].length ?? 0 }, (_, index) => {
    const owners = columns.flatMap(([owner, values]) => {
      const bytes = values[index]
      return typeof bytes === 'number' ? [{ owner, bytes }] : []
    })
    return { timeMs: from + index * interval_ms, totalBytes: owners.reduce((sum, { bytes }) => sum + bytes, 0), owners }
  })
  const isRecorded = ({ owners }: MemorySample) => owners.length > 0
  return samples.slice(samples.findIndex(isRecorded), samples.findLastIndex(isRecorded) + 1)
}

/** Returns the index of the sample that is closest to `timeMs`, or of the latest one by default. */
export function nearestIndex(samples: readonly MemorySample[], timeMs: number | undefined): number {
  if (timeMs === undefined) return samples.length - 1
  const distances = samples.map((sample) => Math.abs(sample.timeMs - timeMs))
  return distances.indexOf(Math.min(...distances))
}

/** Returns the holders during the interval that starts at `timeMs`. */
export function holdersAt({ holders, interval_ms }: MemoryHistoryReport, timeMs: number): HolderPeriod[] {
  return holders.filter(({ first_ms, last_ms }) => first_ms < timeMs + interval_ms && last_ms >= timeMs)
}
