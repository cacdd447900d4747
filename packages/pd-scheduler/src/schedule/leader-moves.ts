import type { Random, RegionId, StoreId } from '@stratakv/core'
import type { RegionState } from '../region-state.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { isWithin, type KeyRange } from './key-ranges.ts'
import { transferPlan } from './leader-eviction.ts'
import { LeaderLoads, weightOf } from './leader-loads.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { mayTakeLead } from './placement/permitted-moves.ts'
import { drawRegions } from './region-draw.ts'
import { isSettled } from './region-health.ts'
import { mayLead } from './store-choice.ts'

/** A planned leader transfer to a follower of the region. */
export interface LeaderMove {
  readonly regionId: RegionId
  readonly source: StoreId
  readonly target: StoreId
}

/**
 * Maximum number of regions that one call of {@link planLeaderMoves} examines. A store with 100,000 leaders takes
 * several calls.
 */
const maxLooks = 8192
/** Stores may differ by this fraction of their mean load before anything moves. */
const automaticTolerance = 0.02

/**
 * The number of leader transfers needed to balance the stores. It is 0 while no two stores differ by more than
 * `tolerant-size-ratio` (default 2%) of the mean, so that small fluctuations cause no transfers.
 *
 * @param isBalancing true if balancing is already in progress; the tolerance is then ignored
 */
export function leadersToMove(view: ClusterView, isBegun: boolean): number {
  const loads = new LeaderLoads(view)
  const takers = view.stores.filter(mayLead)
  const givers = view.stores.filter(mayGive)
  if (takers.length === 0 || givers.length === 0) return 0
  const [mean, cost] = [meanScore(takers, loads), loads.meanCost(givers)]
  const highest = givers.reduce((best, store) => (loads.score(store) > loads.score(best) ? store : best))
  const lowest = takers.reduce((best, store) => (loads.score(store) < loads.score(best) ? store : best))
  const tolerance = isBegun ? 0 : mean * (view.config.tolerantSizeRatio || automaticTolerance)
  const difference = loads.score(highest) - loads.score(lowest)
  if (difference < tolerance || !loads.evens(highest, lowest, cost)) return 0
  const wholeMoves = (store: StoreView, sign: 1 | -1) =>
    Math.max(0, Math.floor((sign * (loads.of(store) - mean * weightOf(store))) / cost))
  const [surplus, deficit] = [
    givers.reduce((sum, store) => sum + wholeMoves(store, 1), 0),
    takers.reduce((sum, store) => sum + wholeMoves(store, -1), 0),
  ]
  return Math.max(1, surplus, deficit)
}

/**
 * Plans up to `maxCount` transfers from stores above the mean to stores below it, so that every transfer is necessary.
 * If no region allows that, it falls back to one transfer between any two stores that improves their balance, which may
 * enable further ones. Only the choice of regions is random.
 */
export function planLeaderMoves(
  view: ClusterView,
  random: Random,
  { maxCount, ranges }: { readonly maxCount: number; readonly ranges: readonly KeyRange[] },
): LeaderMove[] {
  const takers = view.stores.filter(mayLead)
  const givers = view.stores.filter(mayGive)
  const loads = new LeaderLoads(view)
  const mean = meanScore(takers, loads)
  const isAbove = (store: StoreView) => loads.score(store) > mean
  const isBelow = (store: StoreView) => loads.score(store) < mean
  const direct = search(view, random, { sources: givers, targets: takers, loads, maxCount, ranges, isAbove, isBelow })
  if (direct.length > 0) return direct
  const everyStore = () => true
  return search(view, random, {
    ...{ sources: givers, targets: takers, loads, maxCount: Math.min(maxCount, 1) },
    ...{ ranges, isAbove: everyStore, isBelow: everyStore },
  })
}

interface Search {
  readonly sources: readonly StoreView[]
  readonly targets: readonly StoreView[]
  readonly loads: LeaderLoads
  readonly maxCount: number
  readonly ranges: readonly KeyRange[]
  /** Whether the store can be a source, given the current loads. */
  isAbove(store: StoreView): boolean
  /** Whether the store can be a target, given the current loads. */
  isBelow(store: StoreView): boolean
}

function search(view: ClusterView, random: Random, of: Search): LeaderMove[] {
  const { loads, maxCount, ranges } = of
  const sources = new Map(of.sources.filter(of.isAbove).map((store) => [store.id, store]))
  const targets = new Map(of.targets.filter(of.isBelow).map((store) => [store.id, store]))
  const moves: LeaderMove[] = []
  const planned = new Set<RegionId>()
  // Search the side with fewer stores, where a larger fraction of the regions is suitable.
  const isFromSources = sources.size <= targets.size
  const byScore = [...(isFromSources ? sources : targets).values()].sort((left, right) =>
    isFromSources ? loads.score(right) - loads.score(left) : loads.score(left) - loads.score(right),
  )
  const looksEach = Math.ceil(maxLooks / Math.max(1, byScore.length))
  const countEach = Math.ceil(maxCount / Math.max(1, byScore.length))
  for (const store of byScore) {
    const list = isFromSources ? view.regions.leadersOn(store.id) : view.regions.followersOn(store.id)
    const countBefore = moves.length
    for (const state of drawRegions(list, view, random, looksEach)) {
      if (moves.length === maxCount || moves.length - countBefore === countEach) break
      if (!(isFromSources ? of.isAbove(store) : of.isBelow(store))) break
      const source = sources.get(state.leader?.storeId ?? 0)
      if (source === undefined || !of.isAbove(source) || planned.has(state.region.id)) continue
      const cost = loads.costOf(state)
      const target = state.region.peers
        .map(({ storeId }) => targets.get(storeId))
        .filter((each) => each !== undefined && of.isBelow(each) && loads.evens(source, each, cost))
        .reduce(
          (best, each) => (best !== undefined && loads.score(best) <= loads.score(each!) ? best : each),
          undefined,
        )
      if (target === undefined || !mayTakeLead(state, target.id, view) || !canMove(state, view, ranges)) continue
      planned.add(state.region.id)
      loads.move(source.id, target.id, cost)
      moves.push({ regionId: state.region.id, source: source.id, target: target.id })
    }
  }
  return moves
}

/**
 * Revalidates an earlier planned move and returns its plan; `undefined` if the move is no longer possible or needed.
 *
 * @param loads includes the moves accepted since the view was created
 */
export function planOf(
  { regionId, source, target }: LeaderMove,
  view: ClusterView,
  loads: LeaderLoads,
  ranges: readonly KeyRange[],
): OperatorPlan | undefined {
  const state = view.regions.byId(regionId)
  const [from, to] = [view.store(source), view.store(target)]
  if (state?.leader?.storeId !== source || from === undefined || to === undefined) return undefined
  if (!loads.evens(from, to, loads.costOf(state)) || !mayTakeLead(state, target, view)) return undefined
  if (!mayGive(from) || !mayLead(to) || !canMove(state, view, ranges)) return undefined
  return transferPlan(state, target, 'balance-leader')
}

/** True if the region is healthy, is not hot, has no operator, and its leader has a heartbeat stream. */
export function canMove(state: RegionState, view: ClusterView, ranges: readonly KeyRange[]): boolean {
  return (
    !view.hasOperator(state.region.id) &&
    !view.flows.isHot(state.region.id, view.config.hotRegionCacheHitsThreshold) &&
    view.isHeard(state) &&
    isSettled(state, view) &&
    isWithin(state.region, ranges)
  )
}

/** True if leaders may be transferred away from the store. This includes offline stores. */
export function mayGive({ state, isLeaderTransferPaused }: StoreView): boolean {
  return (state === 'Up' || state === 'Offline') && !isLeaderTransferPaused
}

function meanScore(stores: readonly StoreView[], loads: LeaderLoads): number {
  const weight = stores.reduce((sum, store) => sum + weightOf(store), 0)
  return stores.reduce((sum, store) => sum + loads.of(store), 0) / Math.max(weight, Number.MIN_VALUE)
}
