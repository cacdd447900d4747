import type { StoreId } from '@stratakv/core'
import * as v from 'valibot'
import type { ClusterView } from '../cluster-view.ts'
import { InvalidSchedulerError, storeNotFoundError } from '../errors.ts'
import { hottestRegions } from '../flow/hottest-regions.ts'
import { jsonInteger, jsonObject } from '../json-validation.ts'
import { caughtUpFollowers, createTransferPlan } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { canBecomeLeader } from '../placement/permitted-moves.ts'
import { isHealthyAndReplicated } from '../region-health.ts'
import type { RegionState } from '../regions/region-state.ts'
import { createMovePeerPlan, replicaTargets } from '../replica-move.ts'
import type { SchedulerInstance, SchedulerSettings, SchedulerType } from '../scheduler.ts'
import { parseSetting } from '../scheduler-settings.ts'

const name = 'grant-hot-region-scheduler'
const intervalMs = 1000
const storeId = jsonInteger('missing store id')
const settingsSchema = jsonObject({ 'store-leader-id': storeId, 'store-id': v.array(storeId, 'missing store id') })
const storeIdsText = v.pipe(v.string(), v.regex(/^[1-9]\d{0,14}(,[1-9]\d{0,14})*$/))

/** Keeps the replicas of hot regions on the given stores, and their leaders on one designated store. */
export const grantHotRegionScheduler: SchedulerType = {
  name,
  isDefault: false,
  create(settings): SchedulerInstance {
    const { 'store-leader-id': leader, 'store-id': stores } = parseSetting(name, settingsSchema, settings)
    if (!stores.includes(leader))
      throw new InvalidSchedulerError(name, 'store-leader-id must be one of the stores in store-id')
    return {
      name,
      kind: 'hot-region',
      settings,
      plan(view, { freeSlots }) {
        const plans: OperatorPlan[] = []
        for (const state of hottestRegions(view)) {
          const plan = plans.length < freeSlots ? planNextOperator(view, state, leader, stores) : undefined
          if (plan !== undefined) plans.push(plan)
        }
        if (plans.length > 0) return { plans, nextRunMs: intervalMs, hasFixedInterval: true }
        return {
          plans,
          pendingOperatorCount: 0,
          explanation: 'no hot region can move to the stores in store-id now',
          nextRunMs: intervalMs,
        }
      },
    }
  },
  /** pd-ctl sends ids as strings: `{"store-leader-id": "1", "store-id": "1,2,3"}`. */
  change(_current, request, view) {
    const [leader] = parseStoreIds(request, 'store-leader-id', 'missing leader id')
    const stores = parseStoreIds(request, 'store-id', 'missing store id')
    for (const id of stores) if (view.store(id) === undefined) throw storeNotFoundError(id)
    return { 'store-id': stores, 'store-leader-id': leader }
  },
}

/** Plans to move a replica to one of `stores` or, if no replica can move, to transfer leadership to `leader`. */
function planNextOperator(
  view: ClusterView,
  state: RegionState,
  leader: StoreId,
  stores: readonly StoreId[],
): OperatorPlan | undefined {
  for (const { storeId } of state.region.peers) {
    const source = stores.includes(storeId) ? undefined : view.store(storeId)
    const target = source && replicaTargets(view, state, source).find(({ id }) => stores.includes(id))
    if (source !== undefined && target !== undefined)
      return createMovePeerPlan(view, state, source, target, { desc: 'grant-hot-region-move', kind: 'hot-region' })
  }
  if (state.leader?.storeId === leader || !caughtUpFollowers(state).includes(leader)) return undefined
  if (view.hasOperator(state.region.id) || !view.hasLeaderStream(state) || !isHealthyAndReplicated(state, view))
    return undefined
  if (!canBecomeLeader(state, leader, view)) return undefined
  return { ...createTransferPlan(state, leader, 'grant-hot-region-leader'), kind: 'hot-region' }
}

/** @throws InvalidSchedulerError */
function parseStoreIds(request: SchedulerSettings, field: string, errorMessage: string): StoreId[] {
  const text = parseSetting(name, v.message(storeIdsText, errorMessage), request[field])
  return [...new Set(text.split(',').map(Number))]
}
