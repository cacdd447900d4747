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

/** A store that should lead no region in these ranges. */
export interface LeaderlessStore {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/**
 * Transfers of leaders that all schedulers of this kind together have running. A transfer takes about 20 ms, so this empties a store of
 * thousands of leaders within seconds, and the two stores that take over do not stand still.
 */
export const maxEvictionsRunning = 64

/** Time until a store without leaders is looked at again. A new leader there is noticed at once, by its report. */
const idleMs = 500

/** Why a leader stays where it is. */
type Obstacle = 'no-replica' | 'no-store' | 'operator' | 'unheard' | 'denied'

const obstacleTexts: Readonly<Record<Obstacle, readonly [one: string, many: string]>> = {
  'no-replica': ['region has no other replica that has caught up', 'regions have no other replica that has caught up'],
  'no-store': [
    'region has its other replicas on stores that may not lead it now',
    'regions have their other replicas on stores that may not lead them now',
  ],
  operator: ['region has an operator that has to end first', 'regions have an operator that has to end first'],
  denied: ['region must not be scheduled, by its labels', 'regions must not be scheduled, by their labels'],
  unheard: ['region has a leader that takes no orders', 'regions have a leader that takes no orders'],
}

/**
 * Plans to move the leaders of these stores to replicas that have caught up. The other stores get about the same number of them.
 * @param reason PD's name for why, such as `evict-leader`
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
  // Every leader was looked at. Those that are leaving have an operator too, but it is no obstacle.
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
  // The leader has to leave, so a store that comes and goes is better than none.
  const steady = allowed.filter((id) => view.store(id)!.isSteady)
  const [first, ...others] = steady.length > 0 ? steady : allowed
  if (first === undefined) return 'no-store'
  return others.reduce((best, id) => (countOf(id) < countOf(best) ? id : best), first)
}

/** Stores of the voters that have all data and that the leader hears from, without the leader itself. */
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
  return count === 1 ? 'the last leader is on its way' : `the last ${count} leaders are on their way`
}

function nothingLeft(stores: readonly LeaderlessStore[]): string {
  const names = stores.map(({ id }) => id).join(', ')
  return stores.length === 1 ? `store ${names} has no leader left` : `stores ${names} have no leader left`
}
