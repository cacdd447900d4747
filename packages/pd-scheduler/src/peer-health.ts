import type { Peer } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { RegionState } from './regions/region-state.ts'

/** Returns why a peer must be replaced, or `undefined` if it may stay. */
export function replacementReason(
  { downPeers }: RegionState,
  peer: Peer,
  view: ClusterView,
): 'down' | 'offline' | undefined {
  const store = view.store(peer.storeId)
  if (store === undefined || store.state === 'Offline' || store.state === 'Tombstone') return 'offline'
  const isReportedDown = downPeers.some((down) => down.peer.id === peer.id)
  return isReportedDown && store.state === 'Down' ? 'down' : undefined
}

/** True if the peer is neither down nor pending and its store is `Up` or `Offline` (being decommissioned). */
export function isPeerHealthy({ downPeers, pendingPeers }: RegionState, peer: Peer, view: ClusterView): boolean {
  if (downPeers.some((down) => down.peer.id === peer.id)) return false
  if (pendingPeers.some((pending) => pending.id === peer.id)) return false
  const state = view.store(peer.storeId)?.state
  return state === 'Up' || state === 'Offline'
}
