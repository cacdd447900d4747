import type { ClusterView, StoreView } from './cluster-view.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { canBecomeLeader, canMovePeer } from './placement/permitted-moves.ts'
import { isHealthyAndReplicated, placementOf, storeIds } from './region-health.ts'
import { type RegionState, withMovedPeer } from './regions/region-state.ts'
import { filterTargetStore, leaderCandidates } from './store-filters.ts'

/**
 * Returns the stores that may take over the replica on `source`, given their state and the placement rules. Empty if
 * the region is unhealthy, has an operator, or its leader has no heartbeat stream.
 */
export function replicaTargets(view: ClusterView, state: RegionState, source: StoreView): StoreView[] {
  const { region, approximateSizeMiB: sizeMiB } = state
  if (!isHealthyAndReplicated(state, view) || view.hasOperator(region.id) || !view.hasLeaderStream(state)) return []
  if (!view.isWithinStoreLimit(source.id, 'remove-peer', sizeMiB)) return []
  return view.stores.filter((store) => canAcceptReplica(view, state, source, store))
}

/** True if the state of `target` and the placement rules allow it to take over the replica on `source`. */
export function canAcceptReplica(view: ClusterView, state: RegionState, source: StoreView, target: StoreView): boolean {
  return (
    !storeIds(state.region.peers).includes(target.id) &&
    filterTargetStore(target, state.approximateSizeMiB, view) === undefined &&
    canMovePeer(state, source.id, target.id, view)
  )
}

/**
 * Plans to move one replica to one of {@link replicaTargets}. If the replica is the leader, the new peer becomes the
 * leader where possible.
 */
export function createMovePeerPlan(
  view: ClusterView,
  state: RegionState,
  source: StoreView,
  target: StoreView,
  descriptor: Pick<OperatorPlan, 'desc' | 'kind'>,
): OperatorPlan {
  const stateAfterMove = withMovedPeer(state, source.id, target.id)
  const placement = placementOf(stateAfterMove)
  const leaderCandidateIds = leaderCandidates(view, placement.voters, state.region)
  const movesLeader = state.leader?.storeId === source.id && canBecomeLeader(stateAfterMove, target.id, view)
  return { ...descriptor, state, ...placement, leaderCandidateIds, ...(movesLeader && { leader: target.id }) }
}
