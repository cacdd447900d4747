import { compareBytes, type KeyRange, type Random, type RegionId, randomBelow, type StoreId } from '@stratakv/core'
import * as v from 'valibot'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { InvalidSchedulerError } from '../errors.ts'
import { isRegionInRanges } from '../key-ranges.ts'
import { caughtUpFollowers, createTransferPlan } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { canBecomeLeader } from '../placement/permitted-moves.ts'
import { isSchedulingDenied } from '../placement/region-label.ts'
import type { RegionState } from '../regions/region-state.ts'
import { createMovePeerPlan, replicaTargets } from '../replica-move.ts'
import type { ScheduleResult, SchedulerInstance, SchedulerSettings, SchedulerType } from '../scheduler.ts'
import { parseSetting } from '../scheduler-settings.ts'
import { canBeLeaderTarget, storesOf } from '../store-filters.ts'

/** PD's type name. An instance is named `scatter-range-NAME`. */
const typeName = 'scatter-range'
const busyIntervalMs = 500
/**
 * Run interval while the range is balanced. It is longer than `busyIntervalMs`, because each run scans all regions of
 * the range.
 */
const balancedIntervalMs = 5000
const maxConcurrentOperators = 16

/**
 * Balances the replicas and leaders of one key range across the stores, ignoring the rest of the cluster. There is one
 * instance per range.
 */
export const scatterRangeScheduler: SchedulerType = {
  name: typeName,
  isDefault: false,
  create(settings): SchedulerInstance {
    const name = stringField(settings, 'range-name')
    const range = { start: parseKeyField(settings, 'start-key'), end: parseKeyField(settings, 'end-key') }
    if (name === '') throw new InvalidSchedulerError(typeName, 'the range name is empty')
    if (range.end.length > 0 && compareBytes(range.start, range.end) >= 0)
      throw new InvalidSchedulerError(typeName, 'the start key must be less than the end key')

    // Operator influence is not counted here, so new operators are planned only after the previous ones have finished.
    let inflightRegionIds: readonly RegionId[] = []
    return {
      name: `${typeName}-${name}`,
      kind: 'range',
      settings,
      maxRunning: maxConcurrentOperators,
      plan(view, { random, freeSlots }) {
        inflightRegionIds = inflightRegionIds.filter((id) => view.hasOperator(id))
        if (inflightRegionIds.length > 0) return inFlightResult(inflightRegionIds.length)

        const plans = new RangeBalancer(view, range, name, random).planOperators(
          Math.min(freeSlots, maxConcurrentOperators),
        )
        inflightRegionIds = plans.map(({ state }) => state.region.id)
        if (plans.length === 0)
          return {
            plans,
            pendingOperatorCount: 0,
            explanation: `range ${name} is balanced`,
            nextRunMs: balancedIntervalMs,
          }
        return { plans, nextRunMs: busyIntervalMs }
      },
    }
  },
  change(current, request) {
    if (current['range-name'] === undefined) {
      const decodeField = (field: string) => queryUnescape(stringField(request, field))
      return {
        'range-name': stringField(request, 'range_name'),
        'start-key': decodeField('start_key'),
        'end-key': decodeField('end_key'),
      }
    }
    const { 'range-name': name = current['range-name'], 'start-key': start, 'end-key': end } = request
    if (name !== current['range-name'])
      throw new InvalidSchedulerError(typeName, 'Cannot change the range name, please delete this schedule')
    return {
      ...current,
      ...(start !== undefined && { 'start-key': start }),
      ...(end !== undefined && { 'end-key': end }),
    }
  },
}

function inFlightResult(count: number): ScheduleResult {
  return {
    plans: [],
    pendingOperatorCount: count,
    explanation: `${count} operators are in flight`,
    nextRunMs: busyIntervalMs,
  }
}

/** Plans the operators for one range. The per-store counts include the operators that are already planned. */
class RangeBalancer {
  readonly #view: ClusterView
  readonly #states: readonly RegionState[]
  readonly #name: string
  readonly #replicaCounts = new Map<StoreId, number>()
  readonly #leaderCounts = new Map<StoreId, number>()
  readonly #plannedRegionIds = new Set<RegionId>()

  constructor(view: ClusterView, range: KeyRange, name: string, random: Random) {
    this.#view = view
    this.#name = name
    const states = view.regions
      .scan(range.start, range.end, 0)
      .filter(({ region }) => isRegionInRanges(region, [range]))
    const start = states.length === 0 ? 0 : randomBelow(random, states.length)
    this.#states = [...states.slice(start), ...states.slice(0, start)]
    for (const { region, leader } of states) {
      for (const { storeId } of region.peers) addCount(this.#replicaCounts, storeId, 1)
      if (leader !== undefined) addCount(this.#leaderCounts, leader.storeId, 1)
    }
  }

  planOperators(maxCount: number): OperatorPlan[] {
    const plans: OperatorPlan[] = []
    while (plans.length < maxCount) {
      const plan = this.#moveReplica() ?? this.#moveLeader()
      if (plan === undefined) break
      this.#plannedRegionIds.add(plan.state.region.id)
      plans.push(plan)
    }
    return plans
  }

  #moveReplica(): OperatorPlan | undefined {
    const stores = sortByCount(this.#view.stores, this.#replicaCounts, ({ state }) => state === 'Up')
    for (const source of findSources(stores, this.#replicaCounts)) {
      for (const state of this.#states) {
        if (this.#plannedRegionIds.has(state.region.id) || !hasPeerOn(state, source)) continue
        const targets = replicaTargets(this.#view, state, source)
        const [target] = sortByCount(targets, this.#replicaCounts)
        if (target === undefined || !shouldBalance(this.#replicaCounts, source, target)) continue
        addCount(this.#replicaCounts, source.id, -1)
        addCount(this.#replicaCounts, target.id, 1)
        const descriptor = { desc: `scatter-range-region-${this.#name}`, kind: 'range' } as const
        const plan = createMovePeerPlan(this.#view, state, source, target, descriptor)
        if (plan.leader !== undefined) {
          addCount(this.#leaderCounts, source.id, -1)
          addCount(this.#leaderCounts, target.id, 1)
        }
        return plan
      }
    }
    return undefined
  }

  #moveLeader(): OperatorPlan | undefined {
    const stores = sortByCount(this.#view.stores, this.#leaderCounts, canBeLeaderTarget)
    for (const source of findSources(stores, this.#leaderCounts)) {
      for (const state of this.#states) {
        const { region, leader } = state
        if (leader?.storeId !== source.id || this.#plannedRegionIds.has(region.id)) continue
        if (this.#view.hasOperator(region.id) || !this.#view.hasLeaderStream(state)) continue
        if (isSchedulingDenied(region, this.#view.labels)) continue
        const followers = caughtUpFollowers(state).filter((id) => canBecomeLeader(state, id, this.#view))
        const [target] = sortByCount(storesOf(this.#view, followers), this.#leaderCounts)
        if (target === undefined || !shouldBalance(this.#leaderCounts, source, target)) continue
        addCount(this.#leaderCounts, source.id, -1)
        addCount(this.#leaderCounts, target.id, 1)
        return { ...createTransferPlan(state, target.id, `scatter-range-leader-${this.#name}`), kind: 'range' }
      }
    }
    return undefined
  }
}

type Counts = Map<StoreId, number>

/**
 * True if the source's count exceeds the target's by at least two. With a difference of one, a move would only reverse
 * the imbalance.
 */
function shouldBalance(counts: Counts, source: StoreView, target: StoreView): boolean {
  return (counts.get(source.id) ?? 0) - (counts.get(target.id) ?? 0) >= 2
}

/** The stores whose count exceeds the minimum by at least two, highest first. */
function findSources(stores: readonly StoreView[], counts: Counts): StoreView[] {
  const [leastLoaded] = stores
  return leastLoaded === undefined ? [] : stores.filter((store) => shouldBalance(counts, store, leastLoaded)).reverse()
}

function sortByCount(
  stores: readonly StoreView[],
  counts: Counts,
  isEligible: (store: StoreView) => boolean = () => true,
) {
  return stores.filter(isEligible).sort((left, right) => (counts.get(left.id) ?? 0) - (counts.get(right.id) ?? 0))
}

function hasPeerOn({ region }: RegionState, { id }: StoreView): boolean {
  return region.peers.some(({ storeId }) => storeId === id)
}

function addCount(counts: Counts, id: StoreId, delta: number): void {
  counts.set(id, (counts.get(id) ?? 0) + delta)
}

/** @throws InvalidSchedulerError */
function stringField(input: SchedulerSettings, field: string): string {
  return parseSetting(typeName, v.string(`the option ${field} does not exist`), input[field])
}

/**
 * Parses a key from the settings, which store it as a string with one character per byte. PD instead writes keys as
 * UTF-8 text, which loses any bytes that are not valid UTF-8.
 */
function parseKeyField(settings: SchedulerSettings, field: string): Uint8Array {
  return Uint8Array.from(stringField(settings, field), (char) => char.charCodeAt(0))
}

/** Undoes Go's QueryEscape, with which pd-ctl sends keys. @throws InvalidSchedulerError */
function queryUnescape(text: string): string {
  if (/%(?![0-9a-fA-F]{2})/.test(text)) throw new InvalidSchedulerError(typeName, `invalid URL escape in "${text}"`)
  const bytes = text.replaceAll('+', ' ')
  return bytes.replace(/%([0-9a-fA-F]{2})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
}
