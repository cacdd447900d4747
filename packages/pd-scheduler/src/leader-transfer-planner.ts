import type { KeyRange, Random, RegionId, StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { isRegionInRanges } from './key-ranges.ts'
import { createTransferPlan } from './leader-eviction.ts'
import { LeaderLoads, leaderWeight } from './leader-loads.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { canBecomeLeader } from './placement/permitted-moves.ts'
import { isHealthyAndReplicated } from './region-health.ts'
import { sampleRegions } from './region-sampling.ts'
import type { RegionState } from './regions/region-state.ts'
import { canBeLeaderTarget } from './store-filters.ts'

/** A planned leader transfer to a follower of the region. */
export interface PlannedLeaderTransfer {
  readonly regionId: RegionId
  readonly source: StoreId
  readonly target: StoreId
}

/**
 * Maximum number of regions that one call of {@link planLeaderTransfers} examines. A store with 100,000 leaders takes
 * several calls.
 */
const maxRegionsSampled = 8192
/**
 * Default tolerance: no leader is transferred while the stores differ by less than this fraction of their mean load.
 */
const defaultToleranceRatio = 0.02

/**
 * The number of leader transfers needed to balance the stores. It is 0 while no two stores differ by more than
 * `tolerant-size-ratio` (default 2%) of the mean, so that small fluctuations cause no transfers.
 *
 * @param isBalancing true if balancing is already in progress; the tolerance is then ignored
 */
export function countNeededTransfers(view: ClusterView, isBalancing: boolean): number {
  const loads = new LeaderLoads(view)
  const targetStores = view.stores.filter(canBeLeaderTarget)
  const sourceStores = view.stores.filter(canBeLeaderSource)
  if (targetStores.length === 0 || sourceStores.length === 0) return 0
  const [mean, cost] = [meanScore(targetStores, loads), loads.meanCost(sourceStores)]
  const highest = sourceStores.reduce((best, store) => (loads.score(store) > loads.score(best) ? store : best))
  const lowest = targetStores.reduce((best, store) => (loads.score(store) < loads.score(best) ? store : best))
  const tolerance = isBalancing ? 0 : mean * (view.config.tolerantSizeRatio || defaultToleranceRatio)
  const difference = loads.score(highest) - loads.score(lowest)
  if (difference < tolerance || !loads.improvesBalance(highest, lowest, cost)) return 0
  const transfersToReachMean = (store: StoreView, sign: 1 | -1) =>
    Math.max(0, Math.floor((sign * (loads.loadOf(store) - mean * leaderWeight(store))) / cost))
  const [surplus, deficit] = [
    sourceStores.reduce((sum, store) => sum + transfersToReachMean(store, 1), 0),
    targetStores.reduce((sum, store) => sum + transfersToReachMean(store, -1), 0),
  ]
  return Math.max(1, surplus, deficit)
}

/**
 * Plans up to `maxCount` transfers from stores above the mean score to stores below it, which avoids unnecessary
 * transfers. If no region has its leader on a store above the mean and a follower on a store below it, falls back to a
 * single transfer that improves the balance of any two stores, which may enable further transfers. Only the choice of
 * regions is random.
 */
export function planLeaderTransfers(
  view: ClusterView,
  random: Random,
  { maxCount, ranges }: { readonly maxCount: number; readonly ranges: readonly KeyRange[] },
): PlannedLeaderTransfer[] {
  const targetStores = view.stores.filter(canBeLeaderTarget)
  const sourceStores = view.stores.filter(canBeLeaderSource)
  const loads = new LeaderLoads(view)
  const mean = meanScore(targetStores, loads)

  const isSource = (store: StoreView) => loads.score(store) > mean
  const isTarget = (store: StoreView) => loads.score(store) < mean
  const directTransfers = findTransfers(view, random, {
    sources: sourceStores,
    targets: targetStores,
    loads,
    maxCount,
    ranges,
    isSource,
    isTarget,
  })
  if (directTransfers.length > 0) return directTransfers

  const acceptAnyStore = () => true
  return findTransfers(view, random, {
    sources: sourceStores,
    targets: targetStores,
    loads,
    maxCount: Math.min(maxCount, 1),
    ranges,
    isSource: acceptAnyStore,
    isTarget: acceptAnyStore,
  })
}

interface SearchParams {
  readonly sources: readonly StoreView[]
  readonly targets: readonly StoreView[]
  readonly loads: LeaderLoads
  readonly maxCount: number
  readonly ranges: readonly KeyRange[]
  /** Whether the store can be a source, given the current loads. */
  isSource(store: StoreView): boolean
  /** Whether the store can be a target, given the current loads. */
  isTarget(store: StoreView): boolean
}

function findTransfers(view: ClusterView, random: Random, params: SearchParams): PlannedLeaderTransfer[] {
  const { loads, maxCount, ranges } = params
  const sources = new Map(params.sources.filter(params.isSource).map((store) => [store.id, store]))
  const targets = new Map(params.targets.filter(params.isTarget).map((store) => [store.id, store]))
  const transfers: PlannedLeaderTransfer[] = []
  const planned = new Set<RegionId>()

  // Scan the regions of the source stores or of the target stores, whichever stores are fewer, because a larger
  // fraction of their regions is suitable.
  const scansSources = sources.size <= targets.size
  const byScore = [...(scansSources ? sources : targets).values()].sort((left, right) =>
    scansSources ? loads.score(right) - loads.score(left) : loads.score(left) - loads.score(right),
  )
  const samplesPerStore = Math.ceil(maxRegionsSampled / Math.max(1, byScore.length))
  const transfersPerStore = Math.ceil(maxCount / Math.max(1, byScore.length))

  for (const store of byScore) {
    const regionList = scansSources ? view.regions.leadersOn(store.id) : view.regions.followersOn(store.id)
    const countBefore = transfers.length
    for (const state of sampleRegions(regionList, view, random, samplesPerStore)) {
      if (transfers.length === maxCount || transfers.length - countBefore === transfersPerStore) break
      if (!(scansSources ? params.isSource(store) : params.isTarget(store))) break

      const source = sources.get(state.leader?.storeId ?? 0)
      if (source === undefined || !params.isSource(source) || planned.has(state.region.id)) continue

      const cost = loads.costOf(state)
      const target = state.region.peers
        .map(({ storeId }) => targets.get(storeId))
        .filter((each) => each !== undefined && params.isTarget(each) && loads.improvesBalance(source, each, cost))
        .reduce(
          (best, each) => (best !== undefined && loads.score(best) <= loads.score(each!) ? best : each),
          undefined,
        )
      if (target === undefined || !canBecomeLeader(state, target.id, view) || !canTransferLeader(state, view, ranges))
        continue

      planned.add(state.region.id)
      loads.addTransfer(source.id, target.id, cost)
      transfers.push({ regionId: state.region.id, source: source.id, target: target.id })
    }
  }
  return transfers
}

/**
 * Revalidates a transfer that was planned earlier and returns its operator plan; `undefined` if it is no longer
 * possible or needed.
 *
 * @param loads includes the transfers accepted since the view was created
 */
export function revalidateTransfer(
  { regionId, source, target }: PlannedLeaderTransfer,
  view: ClusterView,
  loads: LeaderLoads,
  ranges: readonly KeyRange[],
): OperatorPlan | undefined {
  const state = view.regions.byId(regionId)
  const [from, to] = [view.store(source), view.store(target)]
  if (state?.leader?.storeId !== source || from === undefined || to === undefined) return undefined
  if (!loads.improvesBalance(from, to, loads.costOf(state)) || !canBecomeLeader(state, target, view)) return undefined
  if (!canBeLeaderSource(from) || !canBeLeaderTarget(to) || !canTransferLeader(state, view, ranges)) return undefined
  return createTransferPlan(state, target, 'balance-leader')
}

/** True if the region is in `ranges`, healthy and not hot, has no operator, and its leader has a heartbeat stream. */
export function canTransferLeader(state: RegionState, view: ClusterView, ranges: readonly KeyRange[]): boolean {
  return (
    !view.hasOperator(state.region.id) &&
    !view.flows.isHot(state.region.id, view.config.hotRegionCacheHitsThreshold) &&
    view.hasLeaderStream(state) &&
    isHealthyAndReplicated(state, view) &&
    isRegionInRanges(state.region, ranges)
  )
}

/** True if leaders may be transferred away from the store. This includes offline stores. */
export function canBeLeaderSource({ state, isLeaderTransferPaused }: StoreView): boolean {
  return (state === 'Up' || state === 'Offline') && !isLeaderTransferPaused
}

function meanScore(stores: readonly StoreView[], loads: LeaderLoads): number {
  const weight = stores.reduce((sum, store) => sum + leaderWeight(store), 0)
  return stores.reduce((sum, store) => sum + loads.loadOf(store), 0) / Math.max(weight, Number.MIN_VALUE)
}
