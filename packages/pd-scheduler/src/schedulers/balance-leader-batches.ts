import { type KeyRange, type Random, randomBelow, type StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { createTransferPlan } from '../leader-eviction.ts'
import { LeaderLoads, leaderWeight } from '../leader-loads.ts'
import { canBeLeaderSource, canTransferLeader, countNeededTransfers } from '../leader-transfer-planner.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { canBecomeLeader } from '../placement/permitted-moves.ts'
import type { RegionList } from '../regions/region-list.ts'
import type { RegionState } from '../regions/region-state.ts'
import type { ScheduleContext, ScheduleResult } from '../scheduler.ts'
import { describeLeaderExclusions, withExclusions } from '../store-exclusions.ts'
import { canBeLeaderTarget } from '../store-filters.ts'
import type { BalanceLeaderSettings } from './balance-leader-settings.ts'

/**
 * Bounds of the run interval. It resets to the minimum after a successful run, and is multiplied by `idleBackoffFactor`
 * after each run that finds nothing.
 */
const minIntervalMs = 10
const maxIntervalMs = 5000
const idleBackoffFactor = 1.3
/** Maximum number of random samples taken to find one movable region. */
const sampleCount = 10
/**
 * Maximum number of attempts to find a transfer, per store and run. If all attempts for a store fail, it gets half as
 * many in the next run.
 */
const maxAttempts = 10
/**
 * Tolerance, in leaders, that is applied to both the source and the target if `tolerant-size-ratio` is 0 and
 * `leader-schedule-policy` is `count`.
 */
const defaultTolerance = 5

/**
 * The algorithm of PD 6.1 (server/schedulers/balance_leader.go and utils.go), for users who have tuned its options:
 * `batch`, `leader-schedule-limit` and `scheduler-max-waiting-operator` all apply. Three PD bugs are fixed: the store
 * lists stay sorted when the loads change, a batch never exceeds what is left of `leader-schedule-limit`, and the
 * result reports when a limit truncates the batch.
 */
export class BatchedLeaderBalancer {
  readonly #settings: BalanceLeaderSettings
  readonly #attemptLimits = new Map<StoreId, number>()
  #intervalMs = minIntervalMs

  constructor(settings: BalanceLeaderSettings) {
    this.#settings = settings
  }

  plan(view: ClusterView, { random, freeSlots, runningCount = 0 }: ScheduleContext): ScheduleResult {
    const { batch, ranges } = this.#settings
    const { schedulerMaxWaitingOperator: maxWaiting, leaderScheduleLimit: limit } = view.config
    // PD's default limit applies here even if it was not set explicitly.
    const maxCount = Math.min(batch, maxWaiting, freeSlots, limit - runningCount)
    if (maxCount <= 0) {
      const explanation = `leader-schedule-limit ${limit} is reached; ${countNeededTransfers(view, true)} transfers pending`
      return { plans: [], explanation, nextRunMs: this.#intervalMs, hasFixedInterval: true, hasScanned: false }
    }

    const plans = planBatch(view, random, { maxCount, ranges, attemptLimits: this.#attemptLimits })
    this.#intervalMs = plans.length > 0 ? minIntervalMs : Math.min(maxIntervalMs, this.#intervalMs * idleBackoffFactor)
    const result = { plans, nextRunMs: this.#intervalMs, hasFixedInterval: true, hasScanned: true }
    if (plans.length === 0) {
      const summary = 'found no leader to transfer between stores that differ by more than the tolerance'
      return { ...result, explanation: withExclusions(describeLeaderExclusions(view), summary) }
    }

    const pendingOperatorCount = Math.max(plans.length, countNeededTransfers(view, true))
    if (plans.length === maxWaiting && maxWaiting < batch) {
      const explanation = `scheduler-max-waiting-operator ${maxWaiting} truncates the batch of ${batch}`
      return {
        ...result,
        pendingOperatorCount,
        explanation: `${explanation}; ${pendingOperatorCount - plans.length} transfers pending`,
      }
    }
    return { ...result, pendingOperatorCount }
  }
}

interface BatchOptions {
  readonly maxCount: number
  readonly ranges: readonly KeyRange[]
  /** Attempts allowed per store. Updated in place for the next run. */
  readonly attemptLimits: Map<StoreId, number>
}

/**
 * Alternates between transferring a leader out of the store with the highest score and into the store with the lowest.
 * A store for which no transfer is found is dropped from its list. Each region is planned at most once.
 */
function planBatch(view: ClusterView, random: Random, options: BatchOptions): OperatorPlan[] {
  const { maxCount, attemptLimits } = options
  const plans: OperatorPlan[] = []
  const batch = new Batch(view, random, options.ranges, plans)
  const directions = [
    {
      stores: view.stores.filter(canBeLeaderSource),
      sign: -1,
      find: (store: StoreView) => batch.transferLeaderOut(store),
    },
    {
      stores: view.stores.filter(canBeLeaderTarget),
      sign: 1,
      find: (store: StoreView) => batch.transferLeaderIn(store),
    },
  ]

  while (plans.length < maxCount && directions.some(({ stores }) => stores.length > 0)) {
    for (const direction of directions) {
      if (plans.length === maxCount) break
      // Each planned transfer changes the loads, so sort again.
      direction.stores.sort((left, right) => direction.sign * (batch.loads.score(left) - batch.loads.score(right)))
      const store = direction.stores[0]
      if (store === undefined) continue

      const attemptLimit = attemptLimits.get(store.id) ?? maxAttempts
      let plan: OperatorPlan | undefined
      for (let attempt = 0; attempt < attemptLimit && plan === undefined; attempt++) plan = direction.find(store)
      attemptLimits.set(store.id, plan === undefined ? Math.max(1, attemptLimit >> 1) : maxAttempts)
      if (plan === undefined) direction.stores.shift()
      else batch.add(plan)
    }
  }
  return plans
}

class Batch {
  readonly loads: LeaderLoads
  readonly #view: ClusterView
  readonly #random: Random
  readonly #ranges: readonly KeyRange[]
  readonly #plans: OperatorPlan[]

  constructor(view: ClusterView, random: Random, ranges: readonly KeyRange[], plans: OperatorPlan[]) {
    this.loads = new LeaderLoads(view)
    this.#view = view
    this.#random = random
    this.#ranges = ranges
    this.#plans = plans
  }

  add(plan: OperatorPlan): void {
    this.#plans.push(plan)
    this.loads.addTransfer(plan.state.leader!.storeId, plan.leader!, this.loads.costOf(plan.state))
  }

  transferLeaderOut(source: StoreView): OperatorPlan | undefined {
    const state = this.#sample(this.#view.regions.leadersOn(source.id))
    if (state === undefined) return undefined
    const targets = state.region.peers
      .filter(({ storeId }) => storeId !== source.id && canBecomeLeader(state, storeId, this.#view))
      .map(({ storeId }) => this.#view.store(storeId)!)
      .filter(canBeLeaderTarget)
      .sort((left, right) => this.loads.score(left) - this.loads.score(right))
    const target = targets.find((store) => this.#shouldBalance(source, store, state))
    return target && createTransferPlan(state, target.id, 'balance-leader')
  }

  transferLeaderIn(target: StoreView): OperatorPlan | undefined {
    const state = this.#sample(this.#view.regions.followersOn(target.id))
    const source = this.#view.store(state?.leader?.storeId ?? 0)
    if (state === undefined || source === undefined || !canBeLeaderSource(source)) return undefined
    const canTransfer = canBecomeLeader(state, target.id, this.#view) && this.#shouldBalance(source, target, state)
    return canTransfer ? createTransferPlan(state, target.id, 'balance-leader') : undefined
  }

  #sample(list: RegionList): RegionState | undefined {
    for (let sample = 0; sample < sampleCount && list.count > 0; sample++) {
      const state = this.#view.regions.byId(list.at(randomBelow(this.#random, list.count)))
      if (state === undefined || this.#plans.some((plan) => plan.state.region.id === state.region.id)) continue
      if (canTransferLeader(state, this.#view, this.#ranges)) return state
    }
    return undefined
  }

  /**
   * True if the source's score still exceeds the target's after both are adjusted by the tolerance and by the influence
   * of running operators.
   */
  #shouldBalance(source: StoreView, target: StoreView, state: RegionState): boolean {
    const tolerance = tolerantResource(this.#view, state)
    const score = (store: StoreView, sign: 1 | -1) => {
      const current =
        this.#view.config.leaderSchedulePolicy === 'size' ? store.load.leaderSizeMiB : store.load.leaderCount
      return (current + sign * (Math.abs(this.loads.loadOf(store) - current) + tolerance)) / leaderWeight(store)
    }
    return score(source, -1) > score(target, 1)
  }
}

/**
 * The tolerance that is subtracted from the source's load and added to the target's, in leaders or in MiB (PD's
 * tolerant resource).
 */
function tolerantResource({ config, stores }: ClusterView, { approximateSizeMiB }: RegionState): number {
  const ratio = config.tolerantSizeRatio
  if (config.leaderSchedulePolicy === 'count') return ratio === 0 ? defaultTolerance : Math.floor(ratio)
  const regionCounts = stores.map(({ load }) => load.regionCount)
  const regionCount = regionCounts.reduce((sum, count) => sum + count, 0)
  const meanSizeMiB = stores.reduce((sum, { load }) => sum + load.regionSizeMiB, 0) / Math.max(1, regionCount)
  return Math.floor(
    Math.max(approximateSizeMiB, meanSizeMiB) * (ratio || Math.max(1, 0.005 * Math.max(...regionCounts))),
  )
}
