import type { RegionId, StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from '../cluster-view.ts'
import { caughtUpFollowers, createTransferPlan } from '../leader-eviction.ts'
import type { OperatorPlan } from '../operator-plan.ts'
import { canBecomeLeader } from '../placement/permitted-moves.ts'
import { isHealthyAndReplicated } from '../region-health.ts'
import type { RegionState } from '../regions/region-state.ts'
import { createMovePeerPlan, replicaTargets } from '../replica-move.ts'
import { storesOf } from '../store-filters.ts'
import { type Flow, type FlowKind, type FlowRole, type HotRegion, mapFlow } from './region-flows.ts'

export type FlowDimension = keyof Flow

/** Thresholds that decide when stores are imbalanced and which moves are worthwhile. */
export interface FlowBalanceOptions {
  /**
   * The primary dimension, which must become more balanced, and the secondary dimension, which must not get much worse.
   */
  readonly priorities: readonly [FlowDimension, FlowDimension]
  /** Minimum per-second flow that justifies a move. */
  readonly minFlow: Flow
  /** A store is a source if its load exceeds the mean times this ratio. */
  readonly sourceTolerance: number
  /** A store is a target if its load times this ratio is below the mean. */
  readonly targetTolerance: number
  /** If true, a source or target must meet its tolerance condition in both dimensions, not only the primary one. */
  readonly strictPickingStore: boolean
  /**
   * Maximum ratio of the target's load after a move to the source's load before the move, in the primary dimension. The
   * ratio is below 1, so that each move improves the balance and is not reversed later. PD instead compares the loads
   * that both stores would have after the move, and therefore never separates two equally hot regions on one store.
   */
  readonly maxRatio: number
  /** Like `maxRatio`, for the secondary dimension. */
  readonly maxSecondaryRatio: number
  /** Only regions with at least this many consecutive hot measurements are moved. */
  readonly minHotDegree: number
  /** Maximum number of regions considered per store, hottest first. */
  readonly maxRegionCount: number
}

/** A hot region move that was dispatched but is not yet reflected in heartbeats. */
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
 * Plans to move the leader or one replica of a hot region to balance the traffic of two stores. Returns `undefined` if
 * no store exceeds the tolerance or no region is suitable.
 *
 * @param inflightMoves moves in flight, which are counted as complete
 * @param isExcluded selects regions that must not move, such as recently moved ones
 */
export function balanceFlow(
  view: ClusterView,
  kind: FlowKind,
  role: FlowRole,
  options: FlowBalanceOptions,
  inflightMoves: readonly HotMove[],
  isExcluded: (id: RegionId) => boolean,
): PlannedHotMove | undefined {
  const stores = view.stores.filter(({ state }) => state === 'Up')
  const loads = computeLoads(view, stores, kind, role, inflightMoves)
  const [primary, secondary] = options.priorities
  const mean = mapFlow((dimension) => meanLoad(loads, dimension))

  const exceedsTolerance = (test: (dimension: FlowDimension) => boolean) =>
    test(primary) && (!options.strictPickingStore || test(secondary))
  const isSource = ({ id }: StoreView) =>
    exceedsTolerance((dimension) => loads.get(id)![dimension] > mean[dimension] * options.sourceTolerance)
  const isTarget = ({ id }: StoreView) =>
    exceedsTolerance((dimension) => loads.get(id)![dimension] * options.targetTolerance < mean[dimension])

  const sources = stores.filter(isSource).sort((a, b) => loads.get(b.id)![primary] - loads.get(a.id)![primary])
  if (sources.length === 0 || !stores.some(isTarget)) return undefined

  const leadersOnly = role === 'leader' || kind === 'read'
  const hot = view.flows.hot(kind, options.minHotDegree).sort((a, b) => b.flow[primary] - a.flow[primary])
  for (const source of sources) {
    for (const region of hotRegionsOnStore(view, hot, source.id, leadersOnly, options.maxRegionCount)) {
      const { state, flow } = region
      if (isExcluded(state.region.id) || flow[primary] < options.minFlow[primary]) continue

      const improvesBalance = ({ id }: StoreView) => {
        const [from, to] = [loads.get(source.id)!, loads.get(id)!]
        const isWithinRatio = (dimension: FlowDimension, max: number) =>
          to[dimension] + flow[dimension] <= from[dimension] * max
        if (!isWithinRatio(primary, options.maxRatio)) return false
        return flow[secondary] < options.minFlow[secondary] || isWithinRatio(secondary, options.maxSecondaryRatio)
      }
      const [target] = findTargets(view, state, source, role)
        .filter((store) => isTarget(store) && improvesBalance(store))
        .sort((a, b) => loads.get(a.id)![primary] - loads.get(b.id)![primary])
      if (target === undefined) continue

      const move: HotMove = { regionId: state.region.id, kind, role, source: source.id, target: target.id, flow }
      return { plan: createPlan(view, state, source, target, move), move }
    }
  }
  return undefined
}

/** The hottest regions on a store. @param leadersOnly only regions whose leader is on the store */
function* hotRegionsOnStore(
  view: ClusterView,
  hot: readonly HotRegion[],
  id: StoreId,
  leadersOnly: boolean,
  maxCount: number,
) {
  let count = 0
  for (const { regionId, flow } of hot) {
    const state = view.regions.byId(regionId)
    const isOnStore = leadersOnly ? state?.leader?.storeId === id : state?.region.peers.some((p) => p.storeId === id)
    if (state === undefined || !isOnStore) continue
    yield { state, flow }
    if (++count === maxCount) return
  }
}

function findTargets(view: ClusterView, state: RegionState, source: StoreView, role: FlowRole): StoreView[] {
  if (role === 'peer') return replicaTargets(view, state, source)
  if (!isHealthyAndReplicated(state, view) || view.hasOperator(state.region.id) || !view.hasLeaderStream(state))
    return []
  // Another scheduler, such as grant-leader, has paused leader transfers on this store and controls its leaders.
  if (source.isLeaderTransferPaused) return []
  const followers = caughtUpFollowers(state).filter((id) => canBecomeLeader(state, id, view))
  return storesOf(view, followers)
}

function createPlan(
  view: ClusterView,
  state: RegionState,
  source: StoreView,
  target: StoreView,
  { kind, role }: HotMove,
): OperatorPlan {
  if (role === 'leader')
    return { ...createTransferPlan(state, target.id, `transfer-hot-${kind}-leader`), kind: 'hot-region' }
  return createMovePeerPlan(view, state, source, target, { desc: `move-hot-${kind}-peer`, kind: 'hot-region' })
}

function computeLoads(
  view: ClusterView,
  stores: readonly StoreView[],
  kind: FlowKind,
  role: FlowRole,
  inflightMoves: readonly HotMove[],
): ReadonlyMap<StoreId, Flow> {
  const loads = new Map(stores.map(({ id }) => [id, view.flows.load(kind, role, id)]))

  for (const move of inflightMoves) {
    // Write load is tracked separately per role, so only moves of the same role affect it. Read load follows the
    // leader, so moves of both roles affect it.
    if (move.kind !== kind || (kind === 'write' && move.role !== role)) continue

    for (const [id, sign] of [
      [move.source, -1],
      [move.target, 1],
    ] as const) {
      const load = loads.get(id)
      if (load === undefined) continue
      loads.set(
        id,
        mapFlow((dimension) => load[dimension] + sign * move.flow[dimension]),
      )
    }
  }
  return loads
}

function meanLoad(loads: ReadonlyMap<StoreId, Flow>, dimension: FlowDimension): number {
  return [...loads.values()].reduce((sum, load) => sum + load[dimension], 0) / Math.max(1, loads.size)
}
