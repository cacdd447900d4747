import { type LogIndex, type RegionId, StrataError } from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import type { RegionState } from '../region-state.ts'

/** This store's replica of the source of a merge. */
export interface MergeSource {
  /** The region's state after the last entry that was staged in the write batch. */
  readonly state: RegionState
  /** Reads the entries `[from, to)` of the replica's log. They must not have been staged in a write batch yet. */
  readonly entries: (from: LogIndex, to: LogIndex) => readonly Entry[]
}

/**
 * A merge cannot be applied because the local source replica is missing or lacks entries. Continuing would lose data.
 */
export class MergeSourceLostError extends StrataError {
  readonly code = 'RAFTSTORE_MERGE_SOURCE_LOST'
  readonly regionId: RegionId
  constructor(regionId: RegionId, detail: string) {
    super(
      `cannot apply the merge of region ${regionId} to its local replica: ${detail}. ` +
        'Remove this store from the cluster and start it empty, or restore its directories from a backup',
    )
    this.regionId = regionId
  }
}
