import { assert, type PeerId, type Region, type StoreId } from '@stratakv/core'
import type { RegionState } from '../region-state.ts'
import { isJoint, isVoter, type OperatorStep, peerOn, type StepPeer } from './operator-step.ts'

/** PD's operator kinds. Schedule limits are set per kind. */
export type OperatorKind = 'admin' | 'merge' | 'range' | 'replica' | 'split' | 'hot-region' | 'region' | 'leader'

/**
 * The target placement of a region. Checkers and schedulers create plans, and `buildSteps` turns them into operator
 * steps.
 */
export interface OperatorPlan {
  /** PD's operator description, e.g. `add-rule-peer`. */
  readonly reason: string
  readonly kind: OperatorKind
  readonly state: RegionState
  /** Target stores of the voters. */
  readonly voters: readonly StoreId[]
  /** Target stores of the learners. Peers that are in neither list are removed. Default: none. */
  readonly learners?: readonly StoreId[]
  /**
   * Target store of the leader. Default: the current leader if it stays, otherwise the first of `leaderCandidateIds`
   * that is already a voter.
   */
  readonly leader?: StoreId
  /** Candidate stores for a new leader if the current one is removed, best first. */
  readonly leaders: readonly StoreId[]
  /** A final step that runs once the peers are in place. */
  readonly last?: OperatorStep
}

/** Stores where the plan needs a new peer. Each new peer needs an id. */
export function storesNeedingPeers({ state, voters, learners = [] }: OperatorPlan): StoreId[] {
  return [...voters, ...learners].filter((storeId) => peerOn(state.region, storeId) === undefined)
}

/**
 * Builds the steps from the region's current peers to the target placement. New voters catch up before old ones are
 * removed.
 *
 * @param newIds one for each of {@link storesNeedingPeers}, in that order
 * @param useJointConsensus true if the stores support joint consensus (TiKV 5.0)
 */
export function buildSteps(plan: OperatorPlan, newIds: readonly PeerId[], joint: boolean): OperatorStep[] {
  const { state, voters, learners = [] } = plan
  const { region } = state
  const leaderStore = state.leader?.storeId ?? 0
  const steps: OperatorStep[] = []
  let lead = leaderStore
  const transfer = (to: StoreId | undefined) => {
    if (to === undefined || to === lead) return
    steps.push({ type: 'transfer-leader', from: lead, to })
    lead = to
  }

  if (isJoint(region)) {
    if (peerOn(region, lead)?.role === 'demoting-voter') transfer(oldVoter(plan))
    steps.push(leaveJoint(region))
  }

  // Without joint consensus a voter cannot become a learner. It is removed, and the next check of the region adds a learner.
  const demoted = region.peers.filter((peer) => isVoter(peer) && learners.includes(peer.storeId)).map(stepPeer)
  const lost = joint ? [] : demoted.map(({ storeId }) => storeId)
  const staying = new Set([...voters, ...learners].filter((storeId) => !lost.includes(storeId)))
  const isOldVoter = (storeId: StoreId) => {
    const peer = peerOn(region, storeId)
    return peer !== undefined && isVoter(peer)
  }
  const leaving = region.peers.filter(({ storeId }) => !staying.has(storeId))
  const leavingVoters = leaving.filter(isVoter).map(stepPeer)
  for (const peer of leaving) if (!isVoter(peer)) steps.push({ type: 'remove-peer', peer: stepPeer(peer) })

  const fill = storesNeedingPeers(plan)
  assert(fill.length === newIds.length, 'every new peer has its id')
  const added = fill.map((storeId, index): StepPeer => ({ id: newIds[index]!, storeId }))
  for (const peer of added) steps.push({ type: 'add-learner', peer })
  const promoted = [
    ...region.peers.filter((peer) => !isVoter(peer) && voters.includes(peer.storeId)).map(stepPeer),
    ...added.filter(({ storeId }) => voters.includes(storeId)),
  ]

  const leader = plan.leader ?? (voters.includes(lead) ? lead : (oldVoter(plan) ?? promoted[0]?.storeId))
  const demote = joint ? [...demoted, ...leavingVoters] : []
  if (joint && (promoted.length + demote.length > 1 || demoted.length > 0)) {
    if (leader !== undefined && isOldVoter(leader)) transfer(leader)
    steps.push({ type: 'enter-joint', promote: promoted, demote })
    transfer(leader)
    steps.push({ type: 'leave-joint', promote: promoted, demote })
  } else {
    for (const peer of promoted) steps.push({ type: 'promote-learner', peer })
    transfer(leader)
  }
  for (const peer of leavingVoters) steps.push({ type: 'remove-peer', peer })
  if (plan.last !== undefined) steps.push(plan.last)
  return steps
}

/** Returns the best leader candidate that is already a voter and remains a voter. */
function oldVoter({ state, voters, leaders }: OperatorPlan): StoreId | undefined {
  return leaders.find((storeId) => {
    const peer = peerOn(state.region, storeId)
    return voters.includes(storeId) && peer !== undefined && isVoter(peer)
  })
}

function leaveJoint(region: Region): OperatorStep {
  return {
    type: 'leave-joint',
    promote: region.peers.filter(({ role }) => role === 'incoming-voter').map(stepPeer),
    demote: region.peers.filter(({ role }) => role === 'demoting-voter').map(stepPeer),
  }
}

function stepPeer({ id, storeId }: StepPeer): StepPeer {
  return { id, storeId }
}
