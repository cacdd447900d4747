import type { Instant, Timestamp } from '@stratakv/core'

/** The transaction state that the commit phases need. */
export interface CommittingTxn {
  readonly startTs: Timestamp
  /** When the client requested `startTs`. */
  readonly beganAt: Instant
  /**
   * Set only for pessimistic transactions, which lock every key before the commit. An upper bound on the for_update_ts
   * of those locks.
   */
  readonly forUpdateTs?: Timestamp
  /** The initial TTL of pessimistic locks, if it is not the default. */
  readonly lockTtlMs?: number | undefined
  /** True if a prewrite that meets a lock starts with a short backoff, to find out soon whether it has a conflict. */
  readonly retriesPromptly?: boolean
  /** See `RunOptions.onLockWait`. */
  readonly onLockWait?: (() => void) | undefined
}
