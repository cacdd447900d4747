import { type RegionState, withMovedPeer } from '../region-state.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { mayMovePeer, mayTakeLead } from './placement/permitted-moves.ts'
import { isSettled, placesOf, storeIds } from './region-health.ts'
import { leaderCandidates, unfitFor } from './store-choice.ts'

/**
 * Stores whose state and the placement rules allow them to take over the replica on `source`. Empty if the region is
 * unhealthy, has an operator, or its leader has no heartbeat stream.
 */
export function replicaTargets(view: ClusterView, state: RegionState, source: StoreView): StoreView[] {
  const { region, approximateSizeMiB: sizeMiB } = state
  if (!isSettled(state, view) || view.hasOperator(region.id) || !view.isHeard(state)) return []
  if (!view.hasRoom(source.id, 'remove-peer', sizeMiB)) return []
  return view.stores.filter((store) => mayTakeReplica(view, state, source, store))
}

/** True if its state and the placement rules allow `target` to take over the replica on `source`. */
export function mayTakeReplica(view: ClusterView, state: RegionState, source: StoreView, target: StoreView): boolean {
  return (
    !storeIds(state.region.peers).includes(target.id) &&
    unfitFor(target, state.approximateSizeMiB, view) === undefined &&
    mayMovePeer(state, source.id, target.id, view)
  )
}

/**
 * Plans to move one replica to one of {@link replicaTargets}. If it is the leader, leadership follows it where
 * possible.
 */
export function replicaMove(
  view: ClusterView,
  state: RegionState,
  source: StoreView,
  target: StoreView,
  why: Pick<OperatorPlan, 'reason' | 'kind'>,
): OperatorPlan {
  const moved = withMovedPeer(state, source.id, target.id)
  const places = placesOf(moved)
  const leaders = leaderCandidates(view, places.voters, state.region)
  const followsLeader = state.leader?.storeId === source.id && mayTakeLead(moved, target.id, view)
  return { ...why, state, ...places, leaders, ...(followsLeader && { leader: target.id }) }
}
