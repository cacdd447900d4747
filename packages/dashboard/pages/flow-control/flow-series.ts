/** The write limits reported by `GET /flow-control`. */
export interface WriteLimits {
  /** `null` if writes are not throttled. */
  readonly bytes_per_second: number | null
  /** Fraction of commands that are rejected, from 0 to 1. */
  readonly rejected_ratio: number
}

/** The flush and compaction backlog of one LSM tree. */
export interface CompactionBacklog {
  readonly column_families: readonly string[]
  readonly waiting_memtables: number
  readonly level0_files: number
  readonly pending_compaction_bytes: number
}

export interface FlowControlEvent extends WriteLimits {
  readonly time: string
  readonly action: string
  readonly cause: string
  readonly column_family: string
  readonly backlogs: readonly CompactionBacklog[]
}

/** The response to `GET /flow-control`. */
export interface FlowControlStatus extends WriteLimits {
  /** `null` if flow control is disabled. */
  readonly policy: string | null
  readonly backlogs: readonly CompactionBacklog[]
  /** Flow control events, oldest first. */
  readonly steps: readonly FlowControlEvent[]
}

/**
 * Step series with one point per flow control event and a final point for the current time. Each value holds until the
 * next point.
 */
export interface FlowSeries {
  /** Unix seconds, ascending. */
  readonly times: readonly number[]
  /** `null`: no limit. */
  readonly bytesPerSecond: readonly (number | null)[]
  readonly pendingBytes: readonly number[]
  readonly level0Files: readonly number[]
}

/** Converts the flow control events to series that extend to `nowMs` (Unix milliseconds). */
export function toFlowSeries(flow: FlowControlStatus, nowMs: number): FlowSeries {
  const points = [
    ...flow.steps.map((event) => ({ ...event, seconds: Date.parse(event.time) / 1000 })),
    { ...flow, seconds: nowMs / 1000 },
  ]
  // If several events share a millisecond, keep only the last.
  const distinct = points.filter(
    ({ seconds }, index) => (points[index + 1]?.seconds ?? Number.POSITIVE_INFINITY) > seconds,
  )
  return {
    times: distinct.map(({ seconds }) => seconds),
    bytesPerSecond: distinct.map(({ bytes_per_second }) => bytes_per_second),
    pendingBytes: distinct.map(({ backlogs }) => totalPendingBytes(backlogs)),
    level0Files: distinct.map(({ backlogs }) => maxLevel0FileCount(backlogs)),
  }
}

export function totalPendingBytes(backlogs: readonly CompactionBacklog[]): number {
  return backlogs.reduce((sum, { pending_compaction_bytes }) => sum + pending_compaction_bytes, 0)
}

/**
 * Returns the highest L0 file count of any LSM tree. The maximum matters rather than the sum, because the engine stalls
 * writes when any one LSM tree has too many L0 files.
 */
export function maxLevel0FileCount(backlogs: readonly CompactionBacklog[]): number {
  return Math.max(0, ...backlogs.map(({ level0_files }) => level0_files))
}
