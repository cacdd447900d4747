import type { LogIndex, RegionId } from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import { RaftstoreError } from '../raftstore-error.ts'
import type { RegionState } from '../region-state.ts'

/** This store's replica of the source of a merge. */
export interface MergeSource {
  /** The region's state after the last entry that was staged in the write batch. */
  readonly state: RegionState
  /** Reads the entries `[from, to)` of the replica's log. They must not have been staged in a write batch yet. */
  readonly entries: (from: LogIndex, to: LogIndex) => readonly Entry[]
}

export function mergeSourceLostError(regionId: RegionId, detail: string): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_MERGE_SOURCE_LOST',
    `cannot apply the merge of region ${regionId} to its local replica: ${detail}. ` +
      'Remove this store from the cluster and start it empty, or restore its directories from a backup',
  )
}
