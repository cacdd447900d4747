import type { LogIndex, Region, Term } from '@stratakv/core'

/** Position of an entry in a Raft log. */
export interface LogPosition {
  readonly index: LogIndex
  readonly term: Term
}

/** A replica's apply state. It is written in the same batch as the changes of the applied entries. */
export interface ApplyState {
  readonly applied: LogPosition
  /** The last compacted entry. The log starts with the next one. */
  readonly truncated: LogPosition
}

/**
 * The state of a prepared merge. The source region waits until the merge is committed on the target region or rolled
 * back.
 */
export interface MergeState {
  /** Every replica of the source region has all entries before this index. */
  readonly minIndex: LogIndex
  /**
   * The target region as it was when the merge was prepared. The merge can be committed only while the target has this
   * epoch.
   */
  readonly target: Region
  /** Index of the `prepare-merge` entry. Unless the merge is rolled back, it is the last entry that changes the source. */
  readonly commit: LogIndex
}

/** The replicated state of a region, apart from its data. */
export interface RegionState {
  readonly region: Region
  readonly progress: ApplyState
  readonly merging: MergeState | undefined
}
