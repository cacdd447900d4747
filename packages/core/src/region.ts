import { is } from './arguments.ts'

/**
 * Identifies a region within a cluster.
 *
 * PD allocates unique IDs for regions, peers and stores; 0 is not a valid ID. IDs, terms and indexes are safe integers,
 * which is checked on decoding.
 */
export type RegionId = number & { readonly brand?: 'RegionId' }
/** Identifies a replica of a region within a cluster. */
export type PeerId = number & { readonly brand?: 'PeerId' }
/** Identifies a store within a cluster. */
export type StoreId = number & { readonly brand?: 'StoreId' }
/** A Raft term. */
export type Term = number & { readonly brand?: 'Term' }
/** Index of an entry in a Raft log. */
export type LogIndex = number & { readonly brand?: 'LogIndex' }
/** A random 64-bit ID, which is too large for a `number`. */
export type ClusterId = bigint

/** Role of a peer, as in metapb.PeerRole. Incoming and demoting voters exist only in a joint configuration. */
export type PeerRole = 'voter' | 'learner' | 'incoming-voter' | 'demoting-voter'

/** A replica of a region on one store. */
export interface Peer {
  readonly id: PeerId
  readonly storeId: StoreId
  readonly role: PeerRole
}

/**
 * The version of a region's range and membership. `version` increases with each split or merge, and `confVer` with each
 * membership change. Neither ever decreases.
 */
export interface RegionEpoch {
  readonly confVer: number
  readonly version: number
}

/**
 * A key range `[startKey, endKey)` that is replicated as one Raft group. The boundaries are arbitrary bytes that are
 * compared directly with both encoded keys and raw keys. An empty boundary means unbounded.
 */
export interface Region {
  readonly id: RegionId
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly epoch: RegionEpoch
  readonly peers: readonly Peer[]
}

/** Run-time check for arguments of type {@link RegionEpoch}. */
const regionEpochCheck = is.having<RegionEpoch>({ confVer: is.anyNumber, version: is.anyNumber })
const peerRoleCheck = is.keyOf<PeerRole>({ voter: true, learner: true, 'incoming-voter': true, 'demoting-voter': true })
/** Run-time check for arguments of type {@link Peer}. */
const peerCheck = is.having<Peer>({ id: is.unsigned, storeId: is.unsigned, role: peerRoleCheck })
/** Run-time check for arguments of type {@link Region}. */
export const regionCheck = is.having<Region>({
  id: is.unsigned,
  startKey: is.bytes,
  endKey: is.bytes,
  epoch: regionEpochCheck,
  peers: is.arrayOf(peerCheck),
})

export function formatEpoch(epoch: RegionEpoch): string {
  return `conf_ver ${epoch.confVer} version ${epoch.version}`
}

/** The keys in `[startKey, endKey)`. Unlike `KeyRange`, it has the field names of a {@link Region}. */
export interface RegionRange {
  /** Inclusive. */
  readonly startKey: Uint8Array
  /** Exclusive. Empty means unbounded. */
  readonly endKey: Uint8Array
}

/**
 * True if the peers that satisfy `predicate` form a quorum. A joint configuration needs a majority of both the old and
 * the new voters.
 */
export function formsQuorum(region: Region, predicate: (peer: Peer) => boolean): boolean {
  const { peers } = region
  const hasMajority = (voters: readonly Peer[]) => 2 * voters.filter(predicate).length > voters.length
  const outgoing = peers.filter(({ role }) => role === 'voter' || role === 'demoting-voter')
  const incoming = peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter')
  return hasMajority(outgoing) && hasMajority(incoming)
}
