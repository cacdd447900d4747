import type { HistoryReport } from '../history/history-report.ts'

/** A client, or another cause, for which an owner holds memory. */
export interface HolderReport {
  readonly owner: string
  /** For a client, its address. */
  readonly name: string
  readonly description: string
  readonly bytes: number
  /** True if it has stopped reading. */
  readonly stalled: boolean
}

/** A store's response to `GET /memory`: the resident memory of its process now. */
export interface MemoryReport {
  readonly resident_bytes: number
  /** Bytes by owner, including `unexplained`. */
  readonly owners: Readonly<Record<string, number>>
  /** The largest holders, in descending order. */
  readonly holders: readonly HolderReport[]
}

/**
 * A period during which a holder held memory. `bytes` is its peak, and `stalled` is true if it was stalled at any time.
 * Times are the starts of 10-second intervals, in Unix milliseconds. It is persisted, so its names must not change.
 */
export interface HolderPeriod extends HolderReport {
  readonly first_ms: number
  readonly peak_ms: number
  readonly last_ms: number
}

/** A store's response to `GET /memory/history`. `metrics` has the bytes of each owner. */
export interface MemoryHistoryReport extends HistoryReport {
  /** The periods that overlap the time range, largest first. */
  readonly holders: readonly HolderPeriod[]
}
