import { type RequestRange, requestRangeCheck } from './api-version.ts'
import { is } from './arguments.ts'
import type { Timestamp } from './timestamp.ts'

/** What a transaction reads from a replica that may not lead the region. */
export interface ReplicaRead {
  readonly readTs: Timestamp
  /** Encoded keys. */
  readonly ranges: readonly RequestRange[]
}

/**
 * Checks the reads of transactions that followers are about to serve. A follower cannot do this alone: only the store of the leader knows
 * the writes of async commits that are under way, and chooses their commit timestamps.
 *
 * Whoever runs the regions carries the questions and answers between the stores; in a node that is the `RaftStore`. Both functions are called
 * synchronously while the store takes a turn. They must be quick, and must not throw.
 */
export interface ReplicaReadGuard {
  /**
   * Called on the store of the leader, before it tells the follower how far it must have applied the log. From then on no write in `ranges`
   * may commit at or below `readTs`, unless the log already has it. Returns `undefined` when the read may take place. Otherwise returns the
   * reason, in a form that only `errorOf` understands.
   */
  check(read: ReplicaRead): Uint8Array | undefined
  /** Called on the store of the follower. Returns the error that the reader gets. */
  errorOf(refusal: Uint8Array): Error
}

/** Run-time check for arguments of type {@link ReplicaRead}. */
export const replicaReadCheck = is.having<ReplicaRead>({ readTs: is.bigint, ranges: is.arrayOf(requestRangeCheck) })
