import { compareBytes } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { isMergeDenied } from './placement/region-label.ts'
import { isHealthyAndOnEveryStore, isHealthyAndReplicated, placementOf } from './region-health.ts'
import type { RegionState } from './regions/region-state.ts'
import { leaderCandidates } from './store-filters.ts'

/** Maximum size of a merge target. With a larger target, the merged region would have to be split again. */
const maxTargetSizeMiB = 500

/** The two operators of a merge. They start and finish together. */
export interface MergePlan {
  readonly source: OperatorPlan
  readonly target: OperatorPlan
}

/** Plans to merge a small region into a neighbor (pd v6.1.0, server/schedule/checker/merge_checker.go). */
export function checkMerge(state: RegionState, view: ClusterView): MergePlan | undefined {
  const { config } = view
  if (state.approximateSizeMiB === 0 || state.approximateSizeMiB > config.maxMergeRegionSizeMiB) return undefined
  if (state.approximateKeyCount > config.maxMergeRegionKeys) return undefined
  if (!isMergeable(state, view)) return undefined
  const next = findNeighbor(state, view, 'next')
  const previous = config.enableOneWayMerge ? undefined : findNeighbor(state, view, 'previous')
  const ifEligible = (target: RegionState | undefined) =>
    target !== undefined &&
    target.approximateSizeMiB <= maxTargetSizeMiB &&
    isMergeable(target, view) &&
    !hasBoundary(state, target, view)
      ? target
      : undefined
  const target = smallerRegion(ifEligible(next), ifEligible(previous))
  return target && createMergePlan(state, target, view)
}

/** Plans to move the source region's peers to the target region's stores and then merge the regions. */
export function createMergePlan(source: RegionState, target: RegionState, view: ClusterView): MergePlan {
  const placement = placementOf(target)
  const leaderCandidateIds = leaderCandidates(view, placement.voters, target.region)
  const common = { kind: 'merge', desc: 'merge-region', ...placement, leaderCandidateIds } as const
  return {
    source: { ...common, state: source, finalStep: { type: 'merge-into', target: target.region } },
    target: {
      ...common,
      state: target,
      finalStep: { type: 'merge-from', source: source.region, from: target.region },
    },
  }
}

function isMergeable(state: RegionState, view: ClusterView): boolean {
  const { region } = state
  const isSchedulable = view.hasLeaderStream(state) && !view.hasOperator(region.id) && !view.isRecentlySplit(region.id)
  if (!isSchedulable || isMergeDenied(region, view.labels)) return false
  // A merge would undo a load-based split.
  if (view.flows.isHot(region.id, view.config.hotRegionCacheHitsThreshold)) return false
  // PD requires all replicas, so it never merges the regions of a cluster that has fewer stores than `max-replicas`.
  return isHealthyAndReplicated(state, view) || isHealthyAndOnEveryStore(state, view)
}

/** True if a rule or label boundary separates two adjacent regions. If merged, they would have to be split again. */
function hasBoundary({ region: left }: RegionState, { region: right }: RegionState, view: ClusterView): boolean {
  const isLeftFirst = left.endKey.length > 0 && compareBytes(left.endKey, right.startKey) === 0
  const mergedRange = { startKey: (isLeftFirst ? left : right).startKey, endKey: (isLeftFirst ? right : left).endKey }
  return view.rules.boundaries(mergedRange).length > 0 || view.labels.boundaries(mergedRange).length > 0
}

function findNeighbor(
  { region }: RegionState,
  { regions }: ClusterView,
  side: 'next' | 'previous',
): RegionState | undefined {
  if (side === 'previous') return region.startKey.length === 0 ? undefined : regions.previousByKey(region.startKey)
  if (region.endKey.length === 0) return undefined
  const found = regions.byKey(region.endKey)
  return found !== undefined && compareBytes(found.region.startKey, region.endKey) === 0 ? found : undefined
}

function smallerRegion(left: RegionState | undefined, right: RegionState | undefined): RegionState | undefined {
  if (left === undefined || right === undefined) return left ?? right
  return right.approximateSizeMiB < left.approximateSizeMiB ? right : left
}
