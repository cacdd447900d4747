import type { Instant, LogIndex, Peer, Region, Term } from '@stratakv/core'
import { isSoleVoter } from '../region-voters.ts'
import type { Replica } from './replica.ts'

/** A point-in-time copy of what a replica knows about its region. */
export interface ReplicaView {
  readonly region: Region
  readonly term: Term
  /** The peer on this store. */
  readonly peer: Peer
  readonly leader: Peer | undefined
  /** Index of the last entry applied to the engine. */
  readonly appliedIndex: LogIndex
  /**
   * Whether this replica is the leader.
   * - `no`: another replica is the leader, or this one has not applied everything that was committed under earlier
   *   leaders, or the region is being merged into another.
   * - `unconfirmed`: this replica was elected, but another one may have been elected since.
   * - `confirmed`: no other replica can currently be the leader.
   */
  readonly leadership: 'no' | 'unconfirmed' | 'confirmed'
}

export function replicaView(replica: Replica, now: Instant): ReplicaView {
  const { region, term, meta: peer, leader, progress, reads, merging, stopped } = replica
  const isLeader = reads.isUpToDateLeader && merging === undefined && stopped === undefined
  const isConfirmed = isLeader && (isSoleVoter(region, peer) || reads.canReadLocally(now))
  const leadership = isConfirmed ? 'confirmed' : isLeader ? 'unconfirmed' : 'no'
  return { region, term, peer, leader, appliedIndex: progress.applied.index, leadership }
}
