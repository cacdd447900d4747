import type { LogIndex, RegionId, StrataError, Timestamp } from '@stratakv/core'
import type { ChangeRow } from './change-row.ts'

/** Identifies a subscription within a stream. The client chooses the request ID. */
export interface SubscriptionId {
  readonly regionId: RegionId
  readonly requestId: number
}

export interface ChangedRows {
  readonly type: 'rows'
  readonly subscription: SubscriptionId
  /** Raft log index of the write, or 0 for rows from the incremental scan. */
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
  | { readonly type: 'initialized'; readonly subscription: SubscriptionId }
  /** All changes up to these timestamps have been emitted. */
  | { readonly type: 'resolved'; readonly timestamps: ReadonlyMap<SubscriptionId, Timestamp> }
  | { readonly type: 'ended'; readonly subscription: SubscriptionId; readonly error: StrataError }
