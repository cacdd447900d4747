import { below, compareBytes, type Random, type RegionId, type StoreId } from '@stratakv/core'
import { InvalidSchedulerError } from '../../errors.ts'
import type { RegionState } from '../../region-state.ts'
import type { ClusterScheduler, SchedulerSettings, SchedulerType, SchedulerVerdict } from '../cluster-scheduler.ts'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { isWithin, type KeyRange } from '../key-ranges.ts'
import { followersThatCaughtUp, transferPlan } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { mayTakeLead } from '../placement/permitted-moves.ts'
import { isSchedulingDenied } from '../placement/region-label.ts'
import { replicaMove, replicaTargets } from '../replica-move.ts'
import { mayLead, storesOf } from '../store-choice.ts'

/** PD's type name. An instance is named `scatter-range-NAME`. */
const typeName = 'scatter-range'
const busyMs = 500
/** Longer, because each run scans all regions of the range. */
const evenMs = 5000
/** Moves that run at the same time. */
const maxMoves = 16

/**
 * Balances the replicas and leaders of one key range across the stores, ignoring the rest of the cluster. There is one
 * instance per range.
 */
export const scatterRangeScheduler: SchedulerType = {
  name: typeName,
  isDefault: false,
  create(settings): ClusterScheduler {
    const name = textIn(settings, 'range-name')
    const range = { start: keyOf(settings, 'start-key'), end: keyOf(settings, 'end-key') }
    if (name === '') throw new InvalidSchedulerError(typeName, 'the range name is empty')
    if (range.end.length > 0 && compareBytes(range.start, range.end) >= 0)
      throw new InvalidSchedulerError(typeName, 'the start key must be less than the end key')
    // Operator influence is not counted here, so new moves are planned only after the previous ones have finished.
    let moving: readonly RegionId[] = []
    return {
      name: `${typeName}-${name}`,
      kind: 'range',
      settings,
      maxRunning: maxMoves,
      plan(view, { random, roomCount }) {
        moving = moving.filter((id) => view.hasOperator(id))
        if (moving.length > 0) return underWay(moving.length)
        const plans = new RangeBalance(view, range, name, random).plans(Math.min(roomCount, maxMoves))
        moving = plans.map(({ state }) => state.region.id)
        if (plans.length === 0) return { plans, wantedCount: 0, held: `range ${name} is balanced`, nextMs: evenMs }
        return { plans, nextMs: busyMs }
      },
    }
  },
  change(present, request) {
    if (present['range-name'] === undefined) {
      const asked = (field: string) => unescaped(textIn(request, field))
      return {
        'range-name': textIn(request, 'range_name'),
        'start-key': asked('start_key'),
        'end-key': asked('end_key'),
      }
    }
    const { 'range-name': name = present['range-name'], 'start-key': start, 'end-key': end } = request
    if (name !== present['range-name'])
      throw new InvalidSchedulerError(typeName, 'Cannot change the range name, please delete this schedule')
    return {
      ...present,
      ...(start !== undefined && { 'start-key': start }),
      ...(end !== undefined && { 'end-key': end }),
    }
  },
}

function underWay(count: number): SchedulerVerdict {
  return { plans: [], wantedCount: count, held: `${count} moves are in flight`, nextMs: busyMs }
}

/** Plans the moves of one range. The counts include moves that are already planned. */
class RangeBalance {
  readonly #view: ClusterView
  readonly #states: readonly RegionState[]
  readonly #name: string
  readonly #replicas = new Map<StoreId, number>()
  readonly #leaders = new Map<StoreId, number>()
  readonly #moved = new Set<RegionId>()

  constructor(view: ClusterView, range: KeyRange, name: string, random: Random) {
    this.#view = view
    this.#name = name
    const states = view.regions.scan(range.start, range.end, 0).filter(({ region }) => isWithin(region, [range]))
    const start = states.length === 0 ? 0 : below(random, states.length)
    this.#states = [...states.slice(start), ...states.slice(0, start)]
    for (const { region, leader } of states) {
      for (const { storeId } of region.peers) add(this.#replicas, storeId, 1)
      if (leader !== undefined) add(this.#leaders, leader.storeId, 1)
    }
  }

  plans(maxCount: number): OperatorPlan[] {
    const plans: OperatorPlan[] = []
    while (plans.length < maxCount) {
      const plan = this.#moveReplica() ?? this.#moveLeader()
      if (plan === undefined) break
      this.#moved.add(plan.state.region.id)
      plans.push(plan)
    }
    return plans
  }

  #moveReplica(): OperatorPlan | undefined {
    const stores = ordered(this.#view.stores, this.#replicas, ({ state }) => state === 'Up')
    for (const source of givers(stores, this.#replicas)) {
      for (const state of this.#states) {
        if (this.#moved.has(state.region.id) || !holds(state, source)) continue
        const targets = replicaTargets(this.#view, state, source)
        const [target] = ordered(targets, this.#replicas)
        if (target === undefined || !isWorthIt(this.#replicas, source, target)) continue
        add(this.#replicas, source.id, -1)
        add(this.#replicas, target.id, 1)
        const why = { reason: `scatter-range-region-${this.#name}`, kind: 'range' } as const
        const plan = replicaMove(this.#view, state, source, target, why)
        if (plan.leader !== undefined) {
          add(this.#leaders, source.id, -1)
          add(this.#leaders, target.id, 1)
        }
        return plan
      }
    }
    return undefined
  }

  #moveLeader(): OperatorPlan | undefined {
    const stores = ordered(this.#view.stores, this.#leaders, mayLead)
    for (const source of givers(stores, this.#leaders)) {
      for (const state of this.#states) {
        const { region, leader } = state
        if (leader?.storeId !== source.id || this.#moved.has(region.id)) continue
        if (this.#view.hasOperator(region.id) || !this.#view.isHeard(state)) continue
        if (isSchedulingDenied(region, this.#view.labels)) continue
        const followers = followersThatCaughtUp(state).filter((id) => mayTakeLead(state, id, this.#view))
        const [target] = ordered(storesOf(this.#view, followers), this.#leaders)
        if (target === undefined || !isWorthIt(this.#leaders, source, target)) continue
        add(this.#leaders, source.id, -1)
        add(this.#leaders, target.id, 1)
        return { ...transferPlan(state, target.id, `scatter-range-leader-${this.#name}`), kind: 'range' }
      }
    }
    return undefined
  }
}

type Counts = Map<StoreId, number>

/** A difference of one cannot become smaller. */
function isWorthIt(counts: Counts, source: StoreView, target: StoreView): boolean {
  return (counts.get(source.id) ?? 0) - (counts.get(target.id) ?? 0) >= 2
}

/** The stores whose count exceeds the minimum by at least two, highest first. */
function givers(stores: readonly StoreView[], counts: Counts): StoreView[] {
  const [least] = stores
  return least === undefined ? [] : stores.filter((store) => isWorthIt(counts, store, least)).reverse()
}

function ordered(stores: readonly StoreView[], counts: Counts, fits: (store: StoreView) => boolean = () => true) {
  return stores.filter(fits).sort((left, right) => (counts.get(left.id) ?? 0) - (counts.get(right.id) ?? 0))
}

function holds({ region }: RegionState, { id }: StoreView): boolean {
  return region.peers.some(({ storeId }) => storeId === id)
}

function add(counts: Counts, id: StoreId, change: number): void {
  counts.set(id, (counts.get(id) ?? 0) + change)
}

/** @throws InvalidSchedulerError */
function textIn(given: SchedulerSettings, field: string): string {
  const text = given[field]
  if (typeof text !== 'string') throw new InvalidSchedulerError(typeName, `the option ${field} does not exist`)
  return text
}

/**
 * Keys are stored in the settings as strings with one character per byte. PD writes them as UTF-8, which loses invalid
 * bytes.
 */
function keyOf(settings: SchedulerSettings, field: string): Uint8Array {
  return Uint8Array.from(textIn(settings, field), (unit) => unit.charCodeAt(0))
}

/** Undoes Go's QueryEscape, with which pd-ctl sends keys. @throws InvalidSchedulerError */
function unescaped(text: string): string {
  if (/%(?![0-9a-fA-F]{2})/.test(text)) throw new InvalidSchedulerError(typeName, `invalid URL escape in "${text}"`)
  const bytes = text.replaceAll('+', ' ')
  return bytes.replace(/%([0-9a-fA-F]{2})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
}
