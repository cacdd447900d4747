import type { LogIndex, RaftLogValue } from '@stratakv/core'

/**
 * The index range of a region's Raft log entries, and the region's key-value pairs in the log engine. Immutable: a
 * write replaces it.
 */
export interface RegionLog {
  /** The region has the entries `[firstIndex, endIndex)`. The two are equal when it has none. */
  readonly firstIndex: LogIndex
  readonly endIndex: LogIndex
  /** Key-value pairs, indexed by hex-encoded key, which preserves byte order. */
  readonly values: ReadonlyMap<string, RaftLogValue>
}

export const emptyRegionLog: RegionLog = { firstIndex: 0, endIndex: 0, values: new Map() }

export function countEntries(log: RegionLog | undefined): number {
  return log === undefined ? 0 : log.endIndex - log.firstIndex
}
