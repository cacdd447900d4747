import type { LogIndex, PeerId, RegionId } from '@stratakv/core'
import type { HardState, ProgressState, RaftRole } from '@stratakv/raft'
import type { ApplyState, MergeState } from '../region-state.ts'
import { type ReplicaView, replicaView } from '../replica/replica-view.ts'
import type { RaftStore } from './raft-store.ts'

/** A point-in-time copy of a replica's state, for diagnosing a region that makes no progress. */
export interface ReplicaStatus extends ReplicaView {
  /** True while the region hibernates because it is idle. */
  readonly isHibernating: boolean
  /** The prepared merge into another region, if any. */
  readonly merging: MergeState | undefined
  readonly role: RaftRole
  readonly hardState: HardState
  readonly progress: ApplyState
  /** The replication progress of all peers, including this one. Empty unless this replica is the leader. */
  readonly peers: readonly PeerProgressStatus[]
}

export interface PeerProgressStatus {
  readonly peerId: PeerId
  readonly isLearner: boolean
  /** The peer's log matches the leader's up to this index. */
  readonly match: LogIndex
  readonly next: LogIndex
  readonly state: ProgressState
  /** True while the leader waits for a response before it sends more. */
  readonly isPaused: boolean
  /** Index of the snapshot being sent to the peer, or 0. */
  readonly pendingSnapshot: LogIndex
  readonly isRecentlyActive: boolean
}

/**
 * Returns the status of the local replica, or `undefined` if it is missing or has no data. Does not wake up a
 * hibernating region.
 */
export function replicaStatus(store: RaftStore, regionId: RegionId): ReplicaStatus | undefined {
  const { replicas, clock } = store
  const replica = replicas.get(regionId)
  if (replica === undefined || !replica.hasData) return undefined
  const { isHibernating, merging, hardState, progress, node, isLeader } = replica
  const peers = Array.from(isLeader ? node.progress : [], ([peerId, peerProgress]): PeerProgressStatus => {
    const { isLearner, match, next, state, isPaused, pendingSnapshot, isRecentlyActive } = peerProgress
    return { peerId, isLearner, match, next, state, isPaused, pendingSnapshot, isRecentlyActive }
  })
  return { ...replicaView(replica, clock.now()), isHibernating, merging, role: node.role, hardState, progress, peers }
}
