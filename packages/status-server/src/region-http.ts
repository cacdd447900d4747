import { type HttpRoute, jsonResponse, type Peer, type RoutedRequest, textResponse } from '@stratakv/core'
import { type PeerProgressStatus, type ReplicaStatus, replicaStatus } from '@stratakv/raftstore'
import type { InternalStore } from '@stratakv/server/internal'

/**
 * Serves a region's metadata and Raft status at `GET /region/{id}`, in TiKV's format. Keys are returned as byte arrays,
 * in the encoded form that PD uses for region boundaries.
 */
export function regionRoute({ raftStore }: InternalStore): HttpRoute {
  const handle = ({ params: { id } }: RoutedRequest) => {
    if (!Number.isSafeInteger(Number(id))) return textResponse(400, `invalid region id: ${id}\n`)
    const status = replicaStatus(raftStore, Number(id))
    return status === undefined
      ? textResponse(404, `region(${id}) not found\n`)
      : jsonResponse(200, regionReport(status))
  }
  return { method: 'GET', path: '/region/:id{[0-9]+}', handle }
}

const roleNames = {
  voter: 'Voter',
  learner: 'Learner',
  'incoming-voter': 'IncomingVoter',
  'demoting-voter': 'DemotingVoter',
} as const satisfies Record<Peer['role'], string>

const raftStateNames = {
  follower: 'Follower',
  candidate: 'Candidate',
  leader: 'Leader',
  'pre-candidate': 'PreCandidate',
} as const satisfies Record<ReplicaStatus['role'], string>

const progressNames = {
  probe: 'Probe',
  replicate: 'Replicate',
  snapshot: 'Snapshot',
} as const satisfies Record<PeerProgressStatus['state'], string>

function regionReport(status: ReplicaStatus) {
  const { region, peer, leader, role, hardState, progress, merging, peers, isHibernating } = status
  const { applied, truncated } = progress
  return {
    id: region.id,
    group_state: isHibernating ? 'Idle' : leader === undefined ? 'Chaos' : 'Ordered',
    start_key: [...region.startKey],
    end_key: [...region.endKey],
    epoch: { conf_ver: region.epoch.confVer, version: region.epoch.version },
    peers: region.peers.map(({ id, storeId, role }) => ({ id, store_id: storeId, role: roleNames[role] })),
    merge_state: merging ? { min_index: merging.minIndex, commit: merging.commit, region_id: merging.target.id } : null,
    raft_status: {
      id: peer.id,
      hard_state: { term: hardState.term, vote: hardState.vote, commit: hardState.commit },
      soft_state: { leader_id: leader?.id ?? 0, raft_state: raftStateNames[role] },
      applied: applied.index,
      voters: progressReport(peers.filter(({ isLearner }) => !isLearner)),
      learners: progressReport(peers.filter(({ isLearner }) => isLearner)),
    },
    raft_apply: {
      applied_index: applied.index,
      commit_index: applied.index,
      commit_term: applied.term,
      truncated_state: { index: truncated.index, term: truncated.term },
    },
  }
}

function progressReport(peers: readonly PeerProgressStatus[]) {
  return Object.fromEntries(
    peers.map((progress) => [
      progress.peerId,
      {
        matched: progress.match,
        next_idx: progress.next,
        state: progressNames[progress.state],
        paused: progress.isPaused,
        pending_snapshot: progress.pendingSnapshot,
        pending_request_snapshot: 0,
        recent_active: progress.isRecentlyActive,
      },
    ]),
  )
}
