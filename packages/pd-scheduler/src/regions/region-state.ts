import type { DownPeer, Peer, Region, StoreId, Term } from '@stratakv/core'

/** Keys at which a region's data can be split for parallel reads. */
export interface RegionBuckets {
  readonly version: number
  /** Bucket boundaries in key order, including the region's start and end keys. */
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
  /** Length of the reporting interval that the flow counters below cover; 0 if unknown. */
  readonly flowSeconds: number
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  /** Numbers of client requests. Default: 0. */
  readonly readQueries?: number
  readonly writeQueries?: number
  /** At least 1 after the first heartbeat; 0 before it. */
  readonly approximateSizeMiB: number
  readonly approximateKeyCount: number
  readonly buckets: RegionBuckets | undefined
}

/** Returns a copy of the region state with its peer on store `from` moved to store `to`. */
export function withMovedPeer(state: RegionState, from: StoreId, to: StoreId): RegionState {
  const peers = state.region.peers.map((peer) => (peer.storeId === from ? { ...peer, storeId: to } : peer))
  return { ...state, region: { ...state.region, peers } }
}
