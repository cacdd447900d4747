import type { Random } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { minWeight } from './leader-loads.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isHealthyAndReplicated, placementOf } from './region-health.ts'
import { sampleRegions } from './region-sampling.ts'
import type { RegionList } from './regions/region-list.ts'
import { type RegionState, withMovedPeer } from './regions/region-state.ts'
import { canAcceptReplica } from './replica-move.ts'
import { describeReplicaExclusions, withExclusions } from './store-exclusions.ts'
import { leaderCandidates } from './store-filters.ts'

/** Maximum number of regions sampled from a store's followers, and again from its leaders, to find one to move. */
const maxRegionsSampled = 64
const defaultToleranceRatio = 0.02

/**
 * Plans to move one replica from a store with many replicas to one with fewer. Returns `undefined` if there is no such
 * move. A store's score is its replica count, including the influence of running operators, divided by its region
 * weight. After the move, the source's score must still be at least the target's, so balancing converges and no move is
 * reversed. Only the choice of region is random.
 */
export function balanceRegions(view: ClusterView, random: Random): OperatorPlan | undefined {
  for (const { source, targets } of imbalances(view)) {
    for (const list of [view.regions.followersOn(source.id), view.regions.leadersOn(source.id)]) {
      const plan = findPlanInSample(list, view, random, (state) => moveReplica(state, source, targets, view))
      if (plan !== undefined) return plan
    }
  }
  return undefined
}

/** Explains why {@link balanceRegions} has planned no move. */
export function describeRegionBalance(view: ClusterView): string {
  const [largest] = imbalances(view)
  const relevant = view.stores.filter(
    (store) => store.state !== 'Up' || largest?.targets.some(({ id }) => id === store.id),
  )
  const exclusions = describeReplicaExclusions(view, relevant)
  if (largest !== undefined)
    return withExclusions(
      exclusions,
      `found no replica that can move from store ${largest.source.id} to a store with fewer`,
    )
  return exclusions === undefined
    ? 'the replicas are balanced'
    : withExclusions(exclusions, 'the other stores need no moves')
}

/** The stores with too many replicas, highest score first, each with the stores that should take some of them. */
function* imbalances(view: ClusterView): Iterable<{ source: StoreView; targets: readonly StoreView[] }> {
  const countOf = ({ id, load }: StoreView) => load.regionCount + view.influence(id).regionCount
  const scoreOf = (store: StoreView, delta = 0) => (countOf(store) + delta) / regionWeight(store)
  const stores = view.stores.filter(({ state }) => state === 'Up').sort((left, right) => scoreOf(left) - scoreOf(right))
  const tolerance = scoreTolerance(
    stores.map((store) => scoreOf(store)),
    view,
  )
  for (const source of [...stores].reverse()) {
    const targets = stores.filter(
      (store) => scoreOf(source) - scoreOf(store) >= tolerance && scoreOf(source, -1) >= scoreOf(store, 1),
    )
    if (targets.length === 0) return
    yield { source, targets }
  }
}

function moveReplica(
  state: RegionState,
  source: StoreView,
  targets: readonly StoreView[],
  view: ClusterView,
): OperatorPlan | undefined {
  const { region, approximateSizeMiB: sizeMiB } = state
  if (!isHealthyAndReplicated(state, view) || !view.isWithinStoreLimit(source.id, 'remove-peer', sizeMiB))
    return undefined
  const target = targets.find((store) => canAcceptReplica(view, state, source, store))
  if (target === undefined) return undefined
  const placement = placementOf(withMovedPeer(state, source.id, target.id))
  const leaderCandidateIds = leaderCandidates(view, placement.voters, region)
  return { desc: 'balance-region', kind: 'region', state, ...placement, leaderCandidateIds }
}

/** The minimum score difference that justifies a move. It grows with the number of regions. */
function scoreTolerance(scores: readonly number[], { config }: ClusterView): number {
  const mean = scores.reduce((sum, score) => sum + score, 0) / Math.max(1, scores.length)
  return Math.ceil(mean * (config.tolerantSizeRatio || defaultToleranceRatio))
}

function regionWeight({ weights }: StoreView): number {
  return Math.max(minWeight, weights.region)
}

/** Calls `createPlan` for a random sample of the regions in `list`, and returns the first plan that it produces. */
function findPlanInSample(
  list: RegionList,
  view: ClusterView,
  random: Random,
  createPlan: (state: RegionState) => OperatorPlan | undefined,
): OperatorPlan | undefined {
  for (const state of sampleRegions(list, view, random, maxRegionsSampled)) {
    if (view.hasOperator(state.region.id) || !view.hasLeaderStream(state)) continue
    // Hot regions are left to the hot region scheduler. Otherwise the two schedulers would move them back and forth.
    if (view.flows.isHot(state.region.id, view.config.hotRegionCacheHitsThreshold)) continue
    const found = createPlan(state)
    if (found !== undefined) return found
  }
  return undefined
}
