import { checkArgument, is, type LogIndex, type PeerId, type RegionId } from '@stratakv/core'
import type { HardState, ProgressState, RaftRole } from '@stratakv/raft'
import type { ApplyProgress, MergeState } from '../region-state.ts'
import { type ReplicaView, replicaView } from '../replica/replica-view.ts'
import { type RaftStore, raftStoreCheck } from './raft-store.ts'

/** Everything about a replica that helps to find out why its region does not go on. This is a copy, which does not change later. */
export interface ReplicaStatus extends ReplicaView {
  /** True while the region hibernates, because nobody writes to it. */
  readonly isAsleep: boolean
  /** The merge into another region that is prepared. */
  readonly merging: MergeState | undefined
  readonly role: RaftRole
  readonly hardState: HardState
  readonly progress: ApplyProgress
  /** What this replica knows of the members' logs, itself included. Empty unless it leads. */
  readonly members: readonly MemberStatus[]
}

export interface MemberStatus {
  readonly peerId: PeerId
  readonly isLearner: boolean
  /** Up to here the member has the leader's log. */
  readonly match: LogIndex
  readonly next: LogIndex
  readonly state: ProgressState
  /** True while the leader waits for an answer before it sends more. */
  readonly isPaused: boolean
  /** Index of the snapshot that the member is getting, or 0. */
  readonly pendingSnapshot: LogIndex
  readonly isRecentlyActive: boolean
}

/** `undefined` when the store has no replica of the region, or one without data. Wakes no sleeping region. */
export function replicaStatus(store: RaftStore, regionId: RegionId): ReplicaStatus | undefined {
  checkArgument('store', store, raftStoreCheck)
  checkArgument('regionId', regionId, is.unsigned)
  const { replicas, clock } = store
  const replica = replicas.get(regionId)
  if (replica === undefined || !replica.hasData) return undefined
  const { isAsleep, merging, hardState, progress, node, isLeader } = replica
  const members = Array.from(isLeader ? node.progress : [], ([peerId, member]): MemberStatus => {
    const { isLearner, match, next, state, isPaused, pendingSnapshot, isRecentlyActive } = member
    return { peerId, isLearner, match, next, state, isPaused, pendingSnapshot, isRecentlyActive }
  })
  return { ...replicaView(replica, clock.now()), isAsleep, merging, role: node.role, hardState, progress, members }
}
