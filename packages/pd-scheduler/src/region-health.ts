import type { Peer, StoreId } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import { isJoint, isVoter } from './operator-step.ts'
import { hasRole, matchesLabelConstraints, type PlacementRule } from './placement/placement-rule.ts'
import { fitRegion, isSatisfied } from './placement/region-fit.ts'
import { isSchedulingDenied } from './placement/region-label.ts'
import type { RegionState } from './regions/region-state.ts'
import { countLocations } from './store-filters.ts'

/** True if the region has no down or pending peers. */
export function isRegionHealthy({ downPeers, pendingPeers }: RegionState): boolean {
  return downPeers.length === 0 && pendingPeers.length === 0
}

/**
 * True if the region has exactly the peers that its placement rules require, all healthy, and is not labeled
 * `schedule=deny`. Only such regions are balanced. With an isolation level, one peer in every location is enough, so that
 * the stores of a single machine are balanced too.
 */
export function isHealthyAndReplicated(state: RegionState, view: ClusterView): boolean {
  const { region, leader } = state
  if (leader === undefined || !isRegionHealthy(state) || isJoint(region)) return false
  const rules = view.rules.forRegion(region)
  if (rules === undefined || isSchedulingDenied(region, view.labels)) return false
  const stores = region.peers.map(({ storeId }) => view.store(storeId))
  if (stores.some((store) => store?.state !== 'Up')) return false
  const [rule] = rules
  if (rule === undefined || rules.length > 1) return isSatisfied(fitRegion(state, rules, view))
  // Fast path: nearly all regions have a single rule, which needs no search for the best fit.
  return (
    (region.peers.length === rule.count || isInEveryLocation(region.peers.length, rule, view)) &&
    region.peers.every(
      (peer, index) => hasRole(rule, peer, leader.id) && matchesLabelConstraints(rule, stores[index]!.labels),
    )
  )
}

function isInEveryLocation(peerCount: number, rule: PlacementRule, view: ClusterView): boolean {
  if (rule.isolationLevel === '' || peerCount > rule.count) return false
  const stores = view.stores.filter(
    ({ state, labels }) => state !== 'Tombstone' && matchesLabelConstraints(rule, labels),
  )
  return peerCount === countLocations(stores, rule)
}

/**
 * True if the region is healthy, is not labeled `schedule=deny`, and has a peer on every store of the cluster. If it still
 * lacks replicas, as on a single node with `max-replicas = 3`, it cannot get them.
 */
export function isHealthyAndOnEveryStore(state: RegionState, view: ClusterView): boolean {
  const { region, leader } = state
  if (leader === undefined || !isRegionHealthy(state) || isJoint(region)) return false
  if (isSchedulingDenied(region, view.labels)) return false
  const stores = view.stores.filter((store) => store.state !== 'Tombstone')
  const hasVoterOn = (id: StoreId) => region.peers.some((peer) => peer.storeId === id && isVoter(peer))
  return region.peers.length === stores.length && stores.every((store) => store.state === 'Up' && hasVoterOn(store.id))
}

export function storeIds(peers: readonly Peer[]): StoreId[] {
  return peers.map(({ storeId }) => storeId)
}

/** The ids of the stores that currently hold a region's voters and learners, in the form used by `OperatorPlan`. */
export function placementOf({ region }: RegionState): { readonly voters: StoreId[]; readonly learners: StoreId[] } {
  const { peers } = region
  return { voters: storeIds(peers.filter(isVoter)), learners: storeIds(peers.filter((peer) => !isVoter(peer))) }
}
