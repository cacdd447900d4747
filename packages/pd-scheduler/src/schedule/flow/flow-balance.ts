import type { RegionId, StoreId } from '@stratakv/core'
import type { RegionState } from '../../region-state.ts'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { followersThatCaughtUp, transferPlan } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { mayTakeLead } from '../placement/permitted-moves.ts'
import { isSettled } from '../region-health.ts'
import { replicaMove, replicaTargets } from '../replica-move.ts'
import { storesOf } from '../store-choice.ts'
import type { Flow, FlowKind, FlowRole, HotRegion } from './region-flows.ts'

export type FlowMeasure = keyof Flow

/** How much imbalance is tolerated, and which moves are worth it. */
export interface FlowBalanceOptions {
  /** The measure that has to become more even, and the one that must not become much less even. */
  readonly priorities: readonly [FlowMeasure, FlowMeasure]
  /** Smallest flow that is worth a move, for each second. */
  readonly minFlow: Flow
  /** A store gives something away when its load is more than the mean times this. */
  readonly sourceTolerance: number
  /** A store takes something when its load times this is less than the mean. */
  readonly targetTolerance: number
  /** True when both measures have to be beyond the tolerance, on either side. */
  readonly isStrict: boolean
  /**
   * After a move, the target's load must not be more than this share of what the source had before. Less than 1, so that each move makes the two
   * more even and none is undone. PD compares the loads after the move, and then leaves two equally hot regions together.
   */
  readonly maxRatio: number
  /** The same for the second measure. */
  readonly maxSecondRatio: number
  readonly minHitCount: number
  /** Regions that are looked at for one store, those with the highest flow first. */
  readonly maxRegionCount: number
}

/** A move of a hot region that has been ordered, and is not in the reports yet. */
export interface HotMove {
  readonly regionId: RegionId
  readonly kind: FlowKind
  readonly role: FlowRole
  readonly source: StoreId
  readonly target: StoreId
  readonly flow: Flow
}

export interface PlannedHotMove {
  readonly plan: OperatorPlan
  readonly move: HotMove
}

/**
 * Plans to move one hot region so that the traffic of two stores becomes more even: its leader, or one replica. `undefined` when no store is
 * beyond the tolerance, or no region fits.
 *
 * @param moving moves that are under way count as made
 * @param isExcluded regions that must stay, such as those that have moved not long ago
 */
export function balanceFlow(
  view: ClusterView,
  kind: FlowKind,
  role: FlowRole,
  options: FlowBalanceOptions,
  moving: readonly HotMove[],
  isExcluded: (id: RegionId) => boolean,
): PlannedHotMove | undefined {
  const stores = view.stores.filter(({ state }) => state === 'Up')
  const loads = loadsOf(view, stores, kind, role, moving)
  const [first, second] = options.priorities
  const mean = { bytes: meanOf(loads, 'bytes'), keys: meanOf(loads, 'keys') }
  const beyond = (test: (measure: FlowMeasure) => boolean) => test(first) && (!options.isStrict || test(second))
  const isSource = ({ id }: StoreView) =>
    beyond((measure) => loads.get(id)![measure] > mean[measure] * options.sourceTolerance)
  const isTarget = ({ id }: StoreView) =>
    beyond((measure) => loads.get(id)![measure] * options.targetTolerance < mean[measure])
  const sources = stores.filter(isSource).sort((a, b) => loads.get(b.id)![first] - loads.get(a.id)![first])
  if (sources.length === 0 || !stores.some(isTarget)) return undefined
  const isLed = role === 'leader' || kind === 'read'
  const hot = view.flows.hot(kind, options.minHitCount).sort((a, b) => b.flow[first] - a.flow[first])
  for (const source of sources) {
    for (const region of onStore(view, hot, source.id, isLed, options.maxRegionCount)) {
      const { state, flow } = region
      if (isExcluded(state.region.id) || flow[first] < options.minFlow[first]) continue
      const isBetter = ({ id }: StoreView) => {
        const [from, to] = [loads.get(source.id)!, loads.get(id)!]
        const isEven = (measure: FlowMeasure, max: number) => to[measure] + flow[measure] <= from[measure] * max
        if (!isEven(first, options.maxRatio)) return false
        return flow[second] < options.minFlow[second] || isEven(second, options.maxSecondRatio)
      }
      const [target] = targetsOf(view, state, source, role)
        .filter((store) => isTarget(store) && isBetter(store))
        .sort((a, b) => loads.get(a.id)![first] - loads.get(b.id)![first])
      if (target === undefined) continue
      const move: HotMove = { regionId: state.region.id, kind, role, source: source.id, target: target.id, flow }
      return { plan: planOf(view, state, source, target, move), move }
    }
  }
  return undefined
}

/** The hottest regions on a store. @param isLed only those that it leads */
function* onStore(view: ClusterView, hot: readonly HotRegion[], id: StoreId, isLed: boolean, maxCount: number) {
  let count = 0
  for (const { regionId, flow } of hot) {
    const state = view.regions.byId(regionId)
    const isThere = isLed ? state?.leader?.storeId === id : state?.region.peers.some((p) => p.storeId === id)
    if (state === undefined || !isThere) continue
    yield { state, flow }
    if (++count === maxCount) return
  }
}

function targetsOf(view: ClusterView, state: RegionState, source: StoreView, role: FlowRole): StoreView[] {
  if (role === 'peer') return replicaTargets(view, state, source)
  if (!isSettled(state, view) || view.hasOperator(state.region.id) || !view.isHeard(state)) return []
  // Others keep the leaders of a paused store where they are.
  if (source.isLeaderTransferPaused) return []
  const followers = followersThatCaughtUp(state).filter((id) => mayTakeLead(state, id, view))
  return storesOf(view, followers)
}

function planOf(
  view: ClusterView,
  state: RegionState,
  source: StoreView,
  target: StoreView,
  { kind, role }: HotMove,
): OperatorPlan {
  if (role === 'leader') return { ...transferPlan(state, target.id, `transfer-hot-${kind}-leader`), kind: 'hot-region' }
  return replicaMove(view, state, source, target, { reason: `move-hot-${kind}-peer`, kind: 'hot-region' })
}

function loadsOf(
  view: ClusterView,
  stores: readonly StoreView[],
  kind: FlowKind,
  role: FlowRole,
  moving: readonly HotMove[],
): ReadonlyMap<StoreId, Flow> {
  const loads = new Map(stores.map(({ id }) => [id, { ...view.flows.load(kind, role, id) }]))
  for (const move of moving) {
    // All replicas are written to, but only leaders are read from. So each move of a region that is read changes where the load is.
    if (move.kind !== kind || (kind === 'write' && move.role !== role)) continue
    for (const [id, sign] of [
      [move.source, -1],
      [move.target, 1],
    ] as const) {
      const load = loads.get(id)
      if (load === undefined) continue
      load.bytes += sign * move.flow.bytes
      load.keys += sign * move.flow.keys
    }
  }
  return loads
}

function meanOf(loads: ReadonlyMap<StoreId, Flow>, measure: FlowMeasure): number {
  return [...loads.values()].reduce((sum, load) => sum + load[measure], 0) / Math.max(1, loads.size)
}
