import type { KeyRange } from './byte-order.ts'
import type { Timestamp } from './timestamp.ts'

/** A transactional read served by a replica that may not be the leader. */
export interface ReplicaRead {
  readonly readTs: Timestamp
  /** Encoded keys. */
  readonly ranges: readonly KeyRange[]
}

/**
 * Checks transactional follower reads on the leader. A follower cannot run this check itself, because only the leader's
 * store knows the in-flight async commit writes and chooses their commit timestamps.
 *
 * In a node, the `RaftStore` carries the ReadIndex requests and responses between the stores. Both methods are
 * called synchronously during a poll round, so they must be fast and must not throw.
 */
export interface ReplicaReadGuard {
  /**
   * Called on the leader's store before it returns the read index to the follower. From then on, no write in `ranges`
   * may commit at or below `readTs` unless it is already in the log. Returns `undefined` if the read may proceed, and
   * otherwise a serialized rejection, which the follower passes to `toError`.
   */
  check(read: ReplicaRead): Uint8Array | undefined
  /** Called on the follower's store. Converts a rejection from `check` to the error for the reader. */
  toError(rejection: Uint8Array): Error
}
