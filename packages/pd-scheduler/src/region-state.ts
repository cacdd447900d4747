import type { DownPeer, Peer, Region, StoreId, Term } from '@stratakv/core'

/** Keys at which a region's data can be split for parallel reads. */
export interface RegionBuckets {
  readonly version: number
  /** Boundaries in key order, including the region's own. */
  readonly keys: readonly Uint8Array[]
}

/** The cached state of one region (PD's RegionInfo). Immutable: each heartbeat creates a new object. */
export interface RegionState {
  readonly region: Region
  /** `undefined` until the first heartbeat. Not persisted. */
  readonly leader: Peer | undefined
  readonly term: Term
  readonly downPeers: readonly DownPeer[]
  readonly pendingPeers: readonly Peer[]
  /** The interval that the four counters below cover; 0 if unknown. */
  readonly flowSeconds: number
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  /** At least 1 after the first heartbeat; 0 before it. */
  readonly approximateSizeMiB: number
  readonly approximateKeyCount: number
  readonly buckets: RegionBuckets | undefined
}

/** The region as it would be if its peer on `from` were on `to`. */
export function withMovedPeer(state: RegionState, from: StoreId, to: StoreId): RegionState {
  const peers = state.region.peers.map((peer) => (peer.storeId === from ? { ...peer, storeId: to } : peer))
  return { ...state, region: { ...state.region, peers } }
}
