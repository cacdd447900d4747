import { CodedError } from '@stratakv/core'

/** A subscription has ended with an error. */
export class ChangeFeedError extends CodedError<
  /**
   * The subscriber reads too slowly, and this region's changes exceeded the memory quota. It should resubscribe from its
   * checkpoint.
   */
  | 'CHANGE_FEED_CONGESTED'
  /** An incremental scan found corrupt data in the subscribed range. Resubscribing would fail again. */
  | 'CHANGE_FEED_SCAN_CORRUPTION'
> {}
