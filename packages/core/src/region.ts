import { checkArgument, is } from './arguments.ts'

/**
 * The placement driver gives out the ids of regions, peers and stores, each number only once; 0 is not a valid id. Ids, terms and indexes
 * are safe integers, which is checked when they are decoded.
 */
export type RegionId = number & { readonly brand?: 'RegionId' }
export type PeerId = number & { readonly brand?: 'PeerId' }
export type StoreId = number & { readonly brand?: 'StoreId' }
/** Number of a Raft term. */
export type Term = number & { readonly brand?: 'Term' }
/** Index of an entry in a Raft log. */
export type LogIndex = number & { readonly brand?: 'LogIndex' }
/** 64 random bits, which do not fit a number. */
export type ClusterId = bigint

/** Role of a peer, as in metapb.PeerRole. The last two exist only in a joint configuration. */
export type PeerRole = 'voter' | 'learner' | 'incoming-voter' | 'demoting-voter'

export interface Peer {
  readonly id: PeerId
  readonly storeId: StoreId
  readonly role: PeerRole
}

/** `version` grows with each split or merge, `confVer` with each change of members. Neither ever goes back. */
export interface RegionEpoch {
  readonly confVer: number
  readonly version: number
}

/**
 * A range `[startKey, endKey)` of keys that are replicated together. The boundaries are any bytes, compared with encoded and raw keys; an
 * empty one is unbounded.
 */
export interface Region {
  readonly id: RegionId
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly epoch: RegionEpoch
  readonly peers: readonly Peer[]
}

/** Run-time check for arguments of type {@link RegionEpoch}. */
export const regionEpochCheck = is.having<RegionEpoch>({ confVer: is.anyNumber, version: is.anyNumber })
const peerRoleCheck = is.keyOf<PeerRole>({ voter: true, learner: true, 'incoming-voter': true, 'demoting-voter': true })
/** Run-time check for arguments of type {@link Peer}. */
export const peerCheck = is.having<Peer>({ id: is.unsigned, storeId: is.unsigned, role: peerRoleCheck })
/** Run-time check for arguments of type {@link Region}. */
export const regionCheck = is.having<Region>({
  id: is.unsigned,
  startKey: is.bytes,
  endKey: is.bytes,
  epoch: regionEpochCheck,
  peers: is.arrayOf(peerCheck),
})

export function formatEpoch(epoch: RegionEpoch): string {
  checkArgument('epoch', epoch, regionEpochCheck)
  return `conf_ver ${epoch.confVer} version ${epoch.version}`
}
