import type { StoreId } from '@stratakv/core'
import type { ClusterView } from '../cluster-view.ts'
import { isRegionInRanges } from '../key-ranges.ts'
import { caughtUpFollowers, createTransferPlan, maxConcurrentEvictions } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { rulesAllowLeader } from '../placement/permitted-moves.ts'
import { isSchedulingDenied } from '../placement/region-label.ts'
import { sampleRegions } from '../region-sampling.ts'
import type { RegionState } from '../regions/region-state.ts'
import type { ScheduleContext, ScheduleResult, SchedulerInstance, SchedulerType } from '../scheduler.ts'
import { parseRequestedStoreId, parseStoreRanges, type StoreRanges, withoutStore, withStore } from '../store-ranges.ts'

const name = 'grant-leader-scheduler'
const idleIntervalMs = 500

/**
 * Transfers the leaders of all regions with a replica on the given stores to those stores. One scheduler covers several
 * stores, as in PD.
 */
export const grantLeaderScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(settings): SchedulerInstance {
    const stores = parseStoreRanges(name, settings)
    return {
      name,
      kind: 'leader',
      settings,
      maxRunning: maxConcurrentEvictions,
      pausedStores: stores.map(({ id }) => id),
      plan: (view, context) => grantLeaders(view, stores, context),
    }
  },
  change: (current, request, view) => withStore(current, parseRequestedStoreId(name, request, view), request.ranges),
  withoutStore,
}

function grantLeaders(
  view: ClusterView,
  stores: readonly StoreRanges[],
  { freeSlots, random }: ScheduleContext,
): ScheduleResult {
  const plans: OperatorPlan[] = []
  const plannedRegionIds = new Set<number>()
  const isGranted = ({ region }: RegionState, id: StoreId) =>
    stores.some((store) => store.id === id && isRegionInRanges(region, store.ranges))

  for (const { id, ranges } of stores) {
    const store = view.store(id)
    if (store?.state !== 'Up' || store.isBusy || store.isLeaderAvoided) continue
    for (const state of sampleRegions(view.regions.followersOn(id), view, random)) {
      if (plans.length === freeSlots) return { plans, nextRunMs: 0 }
      const { region, leader } = state
      // If the leader is already on a granted store, leave it there. Otherwise the leader of a region with replicas on
      // two granted stores would bounce between them.
      if (leader === undefined || isGranted(state, leader.storeId) || !isRegionInRanges(region, ranges)) continue
      if (plannedRegionIds.has(region.id) || view.hasOperator(region.id) || !view.hasLeaderStream(state)) continue
      if (isSchedulingDenied(region, view.labels) || !rulesAllowLeader(state, id, view)) continue
      if (!caughtUpFollowers(state).includes(id)) continue

      plannedRegionIds.add(region.id)
      plans.push(createTransferPlan(state, id, 'grant-leader'))
    }
  }

  if (plans.length > 0) return { plans, pendingOperatorCount: plans.length, nextRunMs: idleIntervalMs }
  const storeIdList = stores.map(({ id }) => id).join(', ')
  return {
    plans,
    explanation: `no more leaders can be transferred to store ${storeIdList} now`,
    pendingOperatorCount: 0,
    nextRunMs: idleIntervalMs,
  }
}
