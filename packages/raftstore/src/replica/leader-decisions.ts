import { type AdmissionRejection, KiB } from '@stratakv/core'
import { catchUpFactor, type ReplicationLimits } from '../health/replication-policy.ts'

// What a leader does with the limits of an overloaded follower, besides keeping to its window.

/**
 * A write waits in its leader's log, where it keeps its turn. A rejected one has to compete again and can starve, so this
 * is as long as the usual timeouts of clients allow.
 */
const maxWaitMs = 5000
/** A quiet region is not throttled, even while the follower's disk has paused and so has no throughput. */
const minQueueBytes = KiB(64)
/** A region is quiet if it needs at most this fraction of a busy region's share. */
const quietFraction = 1 / 16

/**
 * True if the follower would acknowledge a new write in time. A write is admitted if that holds for a quorum.
 * @param lagBytes the size of the entries that it has not acknowledged
 */
export function acknowledgesInTime({ bytesPerSecond }: ReplicationLimits, lagBytes: number): boolean {
  return lagBytes <= minQueueBytes || (1000 * lagBytes) / bytesPerSecond <= maxWaitMs
}

/** The client returns before the follower has run out of entries. */
export const replicationRejection: AdmissionRejection = { retryAfterMs: 1000 }

/** True if the follower could keep up with a region after a snapshot. Otherwise it would soon need the next one. */
export function isSnapshotUseful(
  { bytesPerSecond, spareBytesPerSecond }: ReplicationLimits,
  regionBytesPerSecond: number,
): boolean {
  return regionBytesPerSecond < Math.max(spareBytesPerSecond / catchUpFactor, bytesPerSecond * quietFraction)
}
