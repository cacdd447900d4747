import { type RegionId, StrataError, type Timestamp } from '@stratakv/core'

/** The subscriber reads too slowly, and the changes of this region found no room. It should subscribe again from its checkpoint. */
export class CongestedError extends StrataError {
  readonly code = 'CHANGE_FEED_CONGESTED'
  readonly regionId: RegionId
  constructor(regionId: RegionId) {
    super(`the changes of region ${regionId} are not read fast enough`)
    this.regionId = regionId
  }
}

/** Garbage collection may have removed changes that were committed after the checkpoint. */
export class ChangesCollectedError extends StrataError {
  readonly code = 'CHANGE_FEED_CHANGES_COLLECTED'
  readonly regionId: RegionId
  readonly checkpoint: Timestamp
  readonly safePoint: Timestamp
  constructor(regionId: RegionId, checkpoint: Timestamp, safePoint: Timestamp) {
    super(
      `region ${regionId}: changes after ${checkpoint} are wanted, but those before the GC safe point ${safePoint} may be gone`,
    )
    this.regionId = regionId
    this.checkpoint = checkpoint
    this.safePoint = safePoint
  }
}

/** An incremental scan has met corrupt data in the subscribed range. Resubscribing would meet it again. */
export class ChangesUnreadableError extends StrataError {
  readonly code = 'CHANGE_FEED_CHANGES_UNREADABLE'
  readonly regionId: RegionId
  constructor(regionId: RegionId, cause: Error) {
    super(
      `cannot read the changes of region ${regionId}: ${cause.message}. Repair the data or subscribe to a range without it`,
      { cause },
    )
    this.regionId = regionId
  }
}
