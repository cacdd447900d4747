import type { KeyRange, StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { isRegionInRanges } from './key-ranges.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isVoter } from './operator-step.ts'
import { rulesAllowLeader } from './placement/permitted-moves.ts'
import { isSchedulingDenied } from './placement/region-label.ts'
import { placementOf, storeIds } from './region-health.ts'
import { sampleRegions } from './region-sampling.ts'
import type { RegionState } from './regions/region-state.ts'
import type { ScheduleContext, ScheduleResult } from './scheduler.ts'
import { canBeLeaderTarget, canHoldLeaders, isPreferredForLeaders, leaderCount } from './store-filters.ts'

/** A store that should have no leaders in these ranges. */
export interface EvictedStore {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/**
 * Limit on concurrent leader transfers, shared by the schedulers that evict or grant leaders. A transfer takes about 20
 * ms, so this limit moves thousands of leaders within seconds without stalling the stores that receive them.
 */
export const maxConcurrentEvictions = 64

/**
 * Poll interval while no more leaders can be evicted. A new leader on a drained store is still detected immediately,
 * from its region heartbeat.
 */
const idleIntervalMs = 500

/** Why a leader cannot be evicted. */
type Blocker = 'no-replica' | 'no-store' | 'operator' | 'no-stream' | 'denied'

const blockerMessages: Readonly<Record<Blocker, readonly [one: string, many: string]>> = {
  'no-replica': ['region has no other replica that has caught up', 'regions have no other replica that has caught up'],
  'no-store': [
    'region has no follower on a store that can accept leaders',
    'regions have no follower on a store that can accept leaders',
  ],
  operator: ['region already has a running operator', 'regions already have a running operator'],
  denied: ['region has the label schedule=deny', 'regions have the label schedule=deny'],
  'no-stream': ['region has a leader without a heartbeat stream', 'regions have a leader without a heartbeat stream'],
}

/**
 * Plans to transfer the leaders of these stores to caught-up replicas, spreading them evenly over the other stores.
 * @param desc PD's operator description, such as `evict-leader`
 */
export function evictLeaders(
  view: ClusterView,
  stores: readonly EvictedStore[],
  desc: string,
  { freeSlots, random }: ScheduleContext,
): ScheduleResult {
  const plans: OperatorPlan[] = []
  const plannedCounts = new Map<StoreId, number>()
  const blockers = new Map<Blocker, number>()
  let remainingCount = 0
  let transferringCount = 0

  for (const { id, ranges } of stores) {
    const leaderRegions = view.regions.leadersOn(id)
    const transferring = Math.max(0, -view.influence(id).leaderCount)
    transferringCount += transferring
    remainingCount += Math.max(0, leaderRegions.count - transferring)

    for (const state of sampleRegions(leaderRegions, view, random)) {
      if (plans.length === freeSlots) break
      if (!isRegionInRanges(state.region, ranges)) continue
      const target = pickTargetStore(view, state, plannedCounts)
      if (typeof target === 'string') {
        blockers.set(target, (blockers.get(target) ?? 0) + 1)
        continue
      }
      plannedCounts.set(target, (plannedCounts.get(target) ?? 0) + 1)
      plans.push(createTransferPlan(state, target, desc))
    }
  }
  if (plans.length === freeSlots)
    return { plans, pendingOperatorCount: Math.max(remainingCount, plans.length), nextRunMs: 0 }

  // All leaders were checked. Leaders that are already being transferred have an operator too, but do not count as
  // blocked.
  const busyCount = Math.max(0, (blockers.get('operator') ?? 0) - transferringCount)
  blockers.set('operator', busyCount)
  const blockedCount = [...blockers.values()].reduce((sum, count) => sum + count, 0)

  if (blockedCount > 0)
    return {
      plans,
      pendingOperatorCount: plans.length + blockedCount,
      explanation: describeBlockers(blockers),
      nextRunMs: idleIntervalMs,
    }
  if (plans.length > 0) return { plans, pendingOperatorCount: plans.length, nextRunMs: idleIntervalMs }
  if (transferringCount > 0)
    return {
      plans,
      pendingOperatorCount: transferringCount,
      explanation: describeInFlight(transferringCount),
      nextRunMs: idleIntervalMs,
    }
  return { plans, pendingOperatorCount: 0, explanation: describeDone(stores), nextRunMs: idleIntervalMs }
}

/**
 * Returns the stores to which the region's leader may be transferred: those that have a caught-up follower, can accept
 * leaders and satisfy the placement rules. Empty while another scheduler, such as grant-leader, controls the leader.
 */
export function leaderTargets(view: ClusterView, state: RegionState): StoreView[] {
  if (state.leader === undefined || view.store(state.leader.storeId)?.isLeaderTransferPaused) return []
  return caughtUpFollowers(state)
    .map((id) => view.store(id))
    .filter(canBeLeaderTarget)
    .filter(({ id }) => rulesAllowLeader(state, id, view))
}

/**
 * Plans to transfer the leader to the store `to`, one of {@link leaderTargets}. The plan has the kind `leader`.
 * @param desc the operator's description in `pd-ctl operator show` and in metrics
 */
export function createTransferPlan(state: RegionState, to: StoreId, desc: string): OperatorPlan {
  return { desc, kind: 'leader', state, ...placementOf(state), leader: to, leaderCandidateIds: [to] }
}

/** Returns the eligible follower store with the fewest leaders, or the reason why there is none. */
function pickTargetStore(
  view: ClusterView,
  state: RegionState,
  plannedCounts: ReadonlyMap<StoreId, number>,
): StoreId | Blocker {
  const { region } = state
  if (view.hasOperator(region.id)) return 'operator'
  if (!view.hasLeaderStream(state)) return 'no-stream'
  if (isSchedulingDenied(region, view.labels)) return 'denied'
  const followers = caughtUpFollowers(state)
  if (followers.length === 0) return 'no-replica'
  const leaderCountOf = (id: StoreId) => leaderCount(view, id) + (plannedCounts.get(id) ?? 0)
  const allowed = followers.filter((id) => canHoldLeaders(view.store(id)) && rulesAllowLeader(state, id, view))
  // The leader must be evicted, so if no other store is eligible, fall back to one that is flapping or that a
  // custom scheduler wants to keep free of leaders.
  const preferred = allowed.filter((id) => isPreferredForLeaders(view.store(id)!))
  const [first, ...others] = preferred.length > 0 ? preferred : allowed
  if (first === undefined) return 'no-store'
  return others.reduce((best, id) => (leaderCountOf(id) < leaderCountOf(best) ? id : best), first)
}

/** The stores of the follower voters that are neither down nor pending. */
export function caughtUpFollowers({ region, leader, downPeers, pendingPeers }: RegionState): StoreId[] {
  const isBehind = (id: number) =>
    pendingPeers.some((pending) => pending.id === id) || downPeers.some(({ peer }) => peer.id === id)
  return storeIds(region.peers.filter((peer) => peer.id !== leader?.id && isVoter(peer) && !isBehind(peer.id)))
}

function describeBlockers(blockers: ReadonlyMap<Blocker, number>): string {
  return [...blockers]
    .filter(([, count]) => count > 0)
    .map(([blocker, count]) => `${count} ${blockerMessages[blocker][count === 1 ? 0 : 1]}`)
    .join('; ')
}

function describeInFlight(count: number): string {
  return count === 1 ? 'the last leader is being transferred' : `the last ${count} leaders are being transferred`
}

function describeDone(stores: readonly EvictedStore[]): string {
  const names = stores.map(({ id }) => id).join(', ')
  return stores.length === 1 ? `store ${names} has no leader left` : `stores ${names} have no leader left`
}
