import { type RegionId, StrataError, type Timestamp } from '@stratakv/core'
import { ChangeFeedError } from './change-feed-error.ts'

export function congestedError(regionId: RegionId): ChangeFeedError {
  return new ChangeFeedError(
    'CHANGE_FEED_CONGESTED',
    `the subscriber of region ${regionId} is too slow; resubscribe from the last checkpoint`,
  )
}

/** GC or a range deletion may have removed changes after the checkpoint. Those after `safePoint` still exist. */
export class CheckpointBelowSafePointError extends StrataError {
  readonly code = 'CHANGE_FEED_CHECKPOINT_BELOW_SAFE_POINT'
  readonly regionId: RegionId
  readonly checkpoint: Timestamp
  readonly safePoint: Timestamp
  constructor(regionId: RegionId, checkpoint: Timestamp, safePoint: Timestamp) {
    super(
      `region ${regionId}: checkpoint ${checkpoint} is before the GC safe point ${safePoint}, so changes may have been garbage collected`,
    )
    this.regionId = regionId
    this.checkpoint = checkpoint
    this.safePoint = safePoint
  }
}
