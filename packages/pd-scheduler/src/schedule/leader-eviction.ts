import type { StoreId } from '@stratakv/core'
import type { RegionState } from '../region-state.ts'
import type { SchedulerTurn, SchedulerVerdict } from './cluster-scheduler.ts'
import type { ClusterView } from './cluster-view.ts'
import { isWithin, type KeyRange } from './key-ranges.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isVoter } from './operator-step.ts'
import { rulesAllowLeader } from './placement/permitted-moves.ts'
import { isSchedulingDenied } from './placement/region-label.ts'
import { drawRegions } from './region-draw.ts'
import { placesOf, storeIds } from './region-health.ts'
import { canLead, leaderCount } from './store-choice.ts'

/** A store that should have no leaders in these ranges. */
export interface LeaderlessStore {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/**
 * Limit on concurrent leader transfers, shared by all schedulers of this kind. A transfer takes about 20 ms, so this
 * drains thousands of leaders within seconds without stalling the two stores that take over.
 */
export const maxEvictionsRunning = 64

/** Poll interval for a drained store. A new leader there is detected immediately from its heartbeat. */
const idleMs = 500

/** Why a leader cannot be evicted. */
type Obstacle = 'no-replica' | 'no-store' | 'operator' | 'unheard' | 'denied'

const obstacleTexts: Readonly<Record<Obstacle, readonly [one: string, many: string]>> = {
  'no-replica': ['region has no other replica that has caught up', 'regions have no other replica that has caught up'],
  'no-store': [
    'region has no follower on a store that can accept leaders',
    'regions have no follower on a store that can accept leaders',
  ],
  operator: ['region already has a running operator', 'regions already have a running operator'],
  denied: ['region has the label schedule=deny', 'regions have the label schedule=deny'],
  unheard: ['region has a leader without a heartbeat stream', 'regions have a leader without a heartbeat stream'],
}

/**
 * Plans to transfer the leaders of these stores to caught-up replicas, spreading them evenly over the other stores.
 * @param reason PD's operator description, such as `evict-leader`
 */
export function evictLeaders(
  view: ClusterView,
  stores: readonly LeaderlessStore[],
  reason: string,
  { roomCount, random }: SchedulerTurn,
): SchedulerVerdict {
  const plans: OperatorPlan[] = []
  const gained = new Map<StoreId, number>()
  const obstacles = new Map<Obstacle, number>()
  let leftCount = 0
  let leavingCount = 0
  for (const { id, ranges } of stores) {
    const list = view.regions.leadersOn(id)
    const leaving = Math.max(0, -view.influence(id).leaderCount)
    leavingCount += leaving
    leftCount += Math.max(0, list.count - leaving)
    for (const state of drawRegions(list, view, random)) {
      if (plans.length === roomCount) break
      if (!isWithin(state.region, ranges)) continue
      const target = newLeader(view, state, gained)
      if (typeof target === 'string') {
        obstacles.set(target, (obstacles.get(target) ?? 0) + 1)
        continue
      }
      gained.set(target, (gained.get(target) ?? 0) + 1)
      plans.push(transferPlan(state, target, reason))
    }
  }
  if (plans.length === roomCount) return { plans, wantedCount: Math.max(leftCount, plans.length), nextMs: 0 }
  // All leaders were checked. Those already being transferred have an operator too, but are not blocked.
  const busyCount = Math.max(0, (obstacles.get('operator') ?? 0) - leavingCount)
  obstacles.set('operator', busyCount)
  const heldCount = [...obstacles.values()].reduce((sum, count) => sum + count, 0)
  if (heldCount > 0) return { plans, wantedCount: plans.length + heldCount, held: explain(obstacles), nextMs: idleMs }
  if (plans.length > 0) return { plans, wantedCount: plans.length, nextMs: idleMs }
  if (leavingCount > 0) return { plans, wantedCount: leavingCount, held: onTheirWay(leavingCount), nextMs: idleMs }
  return { plans, wantedCount: 0, held: nothingLeft(stores), nextMs: idleMs }
}

/** A plan that only moves the leader. */
export function transferPlan(state: RegionState, to: StoreId, reason: string): OperatorPlan {
  return { reason, kind: 'leader', state, ...placesOf(state), leader: to, leaders: [to] }
}

/** The store with the fewest leaders among those that can take over the region, or why there is none. */
function newLeader(view: ClusterView, state: RegionState, gained: ReadonlyMap<StoreId, number>): StoreId | Obstacle {
  const { region } = state
  if (view.hasOperator(region.id)) return 'operator'
  if (!view.isHeard(state)) return 'unheard'
  if (isSchedulingDenied(region, view.labels)) return 'denied'
  const ready = followersThatCaughtUp(state)
  if (ready.length === 0) return 'no-replica'
  const countOf = (id: StoreId) => leaderCount(view, id) + (gained.get(id) ?? 0)
  const allowed = ready.filter((id) => canLead(view.store(id)) && rulesAllowLeader(state, id, view))
  // The leader has to leave, so a store that is flapping is better than none.
  const steady = allowed.filter((id) => view.store(id)!.isSteady)
  const [first, ...others] = steady.length > 0 ? steady : allowed
  if (first === undefined) return 'no-store'
  return others.reduce((best, id) => (countOf(id) < countOf(best) ? id : best), first)
}

/** The stores of the follower voters that are neither down nor pending. */
export function followersThatCaughtUp({ region, leader, downPeers, pendingPeers }: RegionState): StoreId[] {
  const isBehind = (id: number) =>
    pendingPeers.some((pending) => pending.id === id) || downPeers.some(({ peer }) => peer.id === id)
  return storeIds(region.peers.filter((peer) => peer.id !== leader?.id && isVoter(peer) && !isBehind(peer.id)))
}

function explain(obstacles: ReadonlyMap<Obstacle, number>): string {
  return [...obstacles]
    .filter(([, count]) => count > 0)
    .map(([obstacle, count]) => `${count} ${obstacleTexts[obstacle][count === 1 ? 0 : 1]}`)
    .join('; ')
}

function onTheirWay(count: number): string {
  return count === 1 ? 'the last leader is being transferred' : `the last ${count} leaders are being transferred`
}

function nothingLeft(stores: readonly LeaderlessStore[]): string {
  const names = stores.map(({ id }) => id).join(', ')
  return stores.length === 1 ? `store ${names} has no leader left` : `stores ${names} have no leader left`
}
