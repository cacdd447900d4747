import type { StoreId } from '@stratakv/core'
import type { ClusterView } from '../cluster-view.ts'
import type { RegionState } from '../regions/region-state.ts'
import { canBeLeaderTarget, distinctScore, isIsolated, storesOf } from '../store-filters.ts'
import { matchesLabelConstraints } from './placement-rule.ts'
import { fitRegion, isAtLeastAsGood } from './region-fit.ts'

/**
 * True if moving a peer does not worsen the region's fit: the target store matches the peer's rule, and is at least as
 * isolated from the rule's other peers as the source store is.
 */
export function canMovePeer(state: RegionState, from: StoreId, to: StoreId, view: ClusterView): boolean {
  const [source, target] = [view.store(from), view.store(to)]
  const rules = view.rules.forRegion(state.region) ?? []
  if (source === undefined || target === undefined) return false
  // This runs for many regions and stores, so do the cheap checks before computing the region fit.
  if (!rules.some((rule) => matchesLabelConstraints(rule, target.labels))) return false
  const fits =
    rules.length === 1 ? [{ rule: rules[0]!, peers: state.region.peers }] : fitRegion(state, rules, view).fits
  const fit = fits.find(({ peers }) => peers.some(({ storeId }) => storeId === from))
  if (fit === undefined || !matchesLabelConstraints(fit.rule, target.labels)) return false
  const { locationLabels } = fit.rule
  if (locationLabels.length === 0) return true
  const others = fit.peers.map(({ storeId }) => storeId).filter((storeId) => storeId !== from)
  const otherStores = storesOf(view, others)
  return (
    isIsolated(target, otherStores, fit.rule) &&
    distinctScore(target, otherStores, locationLabels) >= distinctScore(source, otherStores, locationLabels)
  )
}

/** True if the store's state and the placement rules allow the region's peer on that store to become the leader. */
export function canBecomeLeader(state: RegionState, storeId: StoreId, view: ClusterView): boolean {
  return canBeLeaderTarget(view.store(storeId)) && rulesAllowLeader(state, storeId, view)
}

/** True if making the peer on this store the leader does not worsen the region's fit. */
export function rulesAllowLeader(state: RegionState, storeId: StoreId, view: ClusterView): boolean {
  const peer = state.region.peers.find((each) => each.storeId === storeId)
  const rules = view.rules.forRegion(state.region)
  if (peer === undefined || peer.role !== 'voter' || rules === undefined) return false
  // Most regions have no leader or follower rule, so any voter may become the leader.
  if (rules.every(({ role }) => role === 'voter' || role === 'learner')) return true
  return isAtLeastAsGood(fitRegion({ ...state, leader: peer }, rules, view), fitRegion(state, rules, view))
}
