import { type RegionId, StrataError, type Timestamp } from '@stratakv/core'

/**
 * The subscriber reads too slowly, and this region's changes exceeded the memory quota. It should resubscribe from its
 * checkpoint.
 */
export class CongestedError extends StrataError {
  readonly code = 'CHANGE_FEED_CONGESTED'
  readonly regionId: RegionId
  constructor(regionId: RegionId) {
    super(`the subscriber of region ${regionId} is too slow; resubscribe from the last checkpoint`)
    this.regionId = regionId
  }
}

/** The checkpoint is below the GC safe point, so GC may have removed changes that were committed after it. */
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

/** An incremental scan found corrupt data in the subscribed range. Resubscribing would fail again. */
export class ScanCorruptionError extends StrataError {
  readonly code = 'CHANGE_FEED_SCAN_CORRUPTION'
  readonly regionId: RegionId
  constructor(regionId: RegionId, cause: Error) {
    super(`cannot read the changes of region ${regionId}: ${cause.message}. Repair or exclude the corrupt keys`, {
      cause,
    })
    this.regionId = regionId
  }
}
