import type { LogIndex, RegionId, StrataError, Timestamp } from '@stratakv/core'
import type { ChangeRow } from './change-row.ts'

/** Identifies a subscription within a stream. The client chooses the request id. */
export interface SubscriptionName {
  readonly regionId: RegionId
  readonly requestId: number
}

export interface ChangedRows {
  readonly type: 'rows'
  readonly of: SubscriptionName
  /** Position of the write in the region's log; 0 for rows from the incremental scan. */
  readonly index: LogIndex
  readonly rows: readonly ChangeRow[]
  readonly sizeBytes: number
}

/**
 * An event for a subscriber. Each subscription receives the rows of its incremental scan, `initialized`, and then
 * further rows and resolved timestamps. `ended` can arrive at any time, and is always the last event.
 */
export type ChangeEvent =
  | ChangedRows
  | { readonly type: 'initialized'; readonly of: SubscriptionName }
  /** All changes up to these timestamps have been emitted. */
  | { readonly type: 'resolved'; readonly timestamps: ReadonlyMap<SubscriptionName, Timestamp> }
  | { readonly type: 'ended'; readonly of: SubscriptionName; readonly error: StrataError }
