import type { Timestamp } from '@stratakv/core'
import { ClientError } from '../errors.ts'

/**
 * The requested changes may have been removed, by GC or by a range deletion. Read the keys again from a snapshot, and
 * subscribe from its timestamp.
 */
export class ChangesExpiredError extends ClientError {
  readonly code = 'CLIENT_CHANGES_EXPIRED'
  /** The timestamp after which changes were requested. */
  readonly from: Timestamp
  /** The timestamp from which changes are still available: the GC safe point, or the end of the range deletion. */
  readonly safePoint: Timestamp
  constructor(from: Timestamp, safePoint: Timestamp, options?: ErrorOptions) {
    super(
      `changes after ${from} may have been garbage collected, or destroyed by a range deletion: they are complete only after ${safePoint}. Read the keys from a new snapshot and resume from its timestamp`,
      options,
    )
    this.from = from
    this.safePoint = safePoint
  }
}

/**
 * The cluster does not support change feeds, or not for the requested key kind (raw or transactional), or another
 * cluster has taken over its addresses.
 */
export class ChangesUnavailableError extends ClientError {
  readonly code = 'CLIENT_CHANGES_UNAVAILABLE'
}

/** The temporary file that holds a feed's backlog is unreadable or corrupt. Resume from the feed's checkpoint. */
export class ChangesSpillError extends ClientError {
  readonly code = 'CLIENT_CHANGES_SPILL'
  constructor(cause: unknown) {
    super(`cannot read the temporary file of the change feed (${cause}): check the disk, and resume the feed`, {
      cause,
    })
  }
}
