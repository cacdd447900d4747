import { InvalidArgumentError, type PeerId, type Region, type StoreId } from '@stratakv/core'
import { assert, checkArgument, is } from '@stratakv/core/internal'
import { isJoint, isVoter, type OperatorStep, peerOn, type StepPeer } from './operator-step.ts'
import type { RegionState } from './regions/region-state.ts'

/** PD's operator kinds. Schedule limits are set per kind. */
export type OperatorKind = 'admin' | 'merge' | 'range' | 'replica' | 'split' | 'hot-region' | 'region' | 'leader'

/**
 * The target placement of a region. Checkers and schedulers create plans, and {@link planSteps} turns them into
 * operator steps.
 */
export interface OperatorPlan {
  /** PD's operator description, e.g. `add-rule-peer`. */
  readonly desc: string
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
  readonly leaderCandidateIds: readonly StoreId[]
  /** A final step that runs once the peers are in place. */
  readonly finalStep?: OperatorStep
}

const isStoreIds = is.arrayOf(is.integer(1))
/** The properties of a plan without a final step. */
export const placementPlanShape = {
  desc: is.nonEmptyString,
  kind: is.string,
  state: is.having({ region: is.having({ id: is.unsigned }) }),
  voters: isStoreIds,
  learners: is.optional(isStoreIds),
  leader: is.optional(is.integer(1)),
  leaderCandidateIds: isStoreIds,
}
export const operatorPlanCheck = is.object<OperatorPlan>({ ...placementPlanShape, finalStep: is.optional(is.record) })

/** @throws InvalidArgumentError if no region can have the plan's target placement */
export function checkPlacement({ state, voters, learners = [], leader }: OperatorPlan): void {
  const check = (condition: boolean, reason: string) => {
    if (!condition) throw new InvalidArgumentError('plan', `for region ${state.region.id} ${reason}`)
  }
  check(voters.length > 0, 'has no voters')
  check(new Set([...voters, ...learners]).size === voters.length + learners.length, 'has two peers on one store')
  check(leader === undefined || voters.includes(leader), `has its leader on store ${leader}, which has no voter`)
}

/** The options of {@link planSteps}. */
export interface PlanStepsOptions {
  /** Returns the ID for a new peer on this store: a positive integer that no other peer of the region has. */
  readonly allocatePeerId: (storeId: StoreId) => PeerId
  /** Whether several voters can change in one step, through Raft's joint consensus. Default: false. */
  readonly useJointConsensus?: boolean
}

const isPlanStepsOptions = is.object<PlanStepsOptions>({
  allocatePeerId: is.function,
  useJointConsensus: is.optional(is.boolean),
})

/**
 * Turns a plan into membership changes and leader transfers, in a safe order.
 *
 * New voters join as learners, before old ones are removed (pd v6.1.0, `server/schedule/operator/builder.go`). Finish
 * each step before the next. `add-learner` is finished when the learner has caught up.
 * @throws InvalidArgumentError
 */
export function planSteps(plan: OperatorPlan, options: PlanStepsOptions): OperatorStep[] {
  checkArgument('plan', plan, operatorPlanCheck)
  checkArgument('options', options, isPlanStepsOptions)
  checkPlacement(plan)
  const usedIds = new Set(plan.state.region.peers.map(({ id }) => id))
  const newIds = storesNeedingPeers(plan).map((storeId) => {
    const id = options.allocatePeerId(storeId)
    if (!Number.isSafeInteger(id) || id < 1 || usedIds.has(id))
      throw new InvalidArgumentError('options.allocatePeerId', `must return an unused positive integer, got ${id}`)
    usedIds.add(id)
    return id
  })
  return buildSteps(plan, newIds, options.useJointConsensus ?? false)
}

/** Stores where the plan needs a new peer. Each new peer needs an id. */
export function storesNeedingPeers({ state, voters, learners = [] }: OperatorPlan): StoreId[] {
  return [...voters, ...learners].filter((storeId) => peerOn(state.region, storeId) === undefined)
}

/**
 * Builds the steps from the region's current peers to the target placement. New voters catch up before old ones are
 * removed.
 *
 * @param newIds one peer id for each store returned by {@link storesNeedingPeers}, in the same order
 * @param useJointConsensus true if the stores support joint consensus (TiKV 5.0)
 */
export function buildSteps(plan: OperatorPlan, newIds: readonly PeerId[], useJointConsensus: boolean): OperatorStep[] {
  const { state, voters, learners = [] } = plan
  const { region } = state
  const leaderStore = state.leader?.storeId ?? 0
  const steps: OperatorStep[] = []
  let currentLeader = leaderStore
  const transfer = (to: StoreId | undefined) => {
    if (to === undefined || to === currentLeader) return
    steps.push({ type: 'transfer-leader', from: currentLeader, to })
    currentLeader = to
  }

  if (isJoint(region)) {
    if (peerOn(region, currentLeader)?.role === 'demoting-voter') transfer(pickExistingVoter(plan))
    steps.push(leaveJointStep(region))
  }

  // Without joint consensus a voter cannot become a learner. It is removed, and the rule checker adds a learner later.
  const demoted = region.peers.filter((peer) => isVoter(peer) && learners.includes(peer.storeId)).map(toStepPeer)
  const removedInsteadOfDemoted = useJointConsensus ? [] : demoted.map(({ storeId }) => storeId)
  const keptStores = new Set([...voters, ...learners].filter((storeId) => !removedInsteadOfDemoted.includes(storeId)))
  const isExistingVoter = (storeId: StoreId) => {
    const peer = peerOn(region, storeId)
    return peer !== undefined && isVoter(peer)
  }
  const removedPeers = region.peers.filter(({ storeId }) => !keptStores.has(storeId))
  const removedVoters = removedPeers.filter(isVoter).map(toStepPeer)
  for (const peer of removedPeers) if (!isVoter(peer)) steps.push({ type: 'remove-peer', peer: toStepPeer(peer) })

  const newPeerStores = storesNeedingPeers(plan)
  assert(newPeerStores.length === newIds.length, 'there is one id for each new peer')
  const added = newPeerStores.map((storeId, index): StepPeer => ({ id: newIds[index]!, storeId }))
  for (const peer of added) steps.push({ type: 'add-learner', peer })
  const promoted = [
    ...region.peers.filter((peer) => !isVoter(peer) && voters.includes(peer.storeId)).map(toStepPeer),
    ...added.filter(({ storeId }) => voters.includes(storeId)),
  ]

  const leader =
    plan.leader ?? (voters.includes(currentLeader) ? currentLeader : (pickExistingVoter(plan) ?? promoted[0]?.storeId))
  const demote = useJointConsensus ? [...demoted, ...removedVoters] : []
  if (useJointConsensus && (promoted.length + demote.length > 1 || demoted.length > 0)) {
    if (leader !== undefined && isExistingVoter(leader)) transfer(leader)
    steps.push({ type: 'enter-joint', promote: promoted, demote })
    transfer(leader)
    steps.push({ type: 'leave-joint', promote: promoted, demote })
  } else {
    for (const peer of promoted) steps.push({ type: 'promote-learner', peer })
    transfer(leader)
  }
  for (const peer of removedVoters) steps.push({ type: 'remove-peer', peer })
  if (plan.finalStep !== undefined) steps.push(plan.finalStep)
  return steps
}

/** Returns the best leader candidate that is already a voter and remains a voter. */
function pickExistingVoter({ state, voters, leaderCandidateIds }: OperatorPlan): StoreId | undefined {
  return leaderCandidateIds.find((storeId) => {
    const peer = peerOn(state.region, storeId)
    return voters.includes(storeId) && peer !== undefined && isVoter(peer)
  })
}

function leaveJointStep(region: Region): OperatorStep {
  return {
    type: 'leave-joint',
    promote: region.peers.filter(({ role }) => role === 'incoming-voter').map(toStepPeer),
    demote: region.peers.filter(({ role }) => role === 'demoting-voter').map(toStepPeer),
  }
}

function toStepPeer({ id, storeId }: StepPeer): StepPeer {
  return { id, storeId }
}
