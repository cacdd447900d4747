import { is } from './arguments.ts'
import {
  type Peer,
  peerCheck,
  type Region,
  type RegionEpoch,
  type RegionId,
  regionCheck,
  regionEpochCheck,
} from './region.ts'

/** One change of a region's members. For `remove`, `peer` is the member as it is now. */
export interface PeerChange {
  readonly type: 'add-voter' | 'add-learner' | 'remove'
  readonly peer: Peer
}

/** What the placement driver wants a region to do. The region's leader may ignore it, and then sends no answer. */
export type RegionOrder =
  /** Changes one member, without a joint configuration. */
  | { readonly type: 'change-peer'; readonly change: PeerChange }
  /**
   * Changes several members. With two or more changes, the region enters a joint configuration; an order without changes makes the region
   * leave it. One change needs no joint configuration. `add-learner` for a voter makes the voter a learner.
   */
  | { readonly type: 'change-peers'; readonly changes: readonly PeerChange[] }
  /** Hands leadership over to `peer`. If `peers` is not empty, it contains `peer`, and any other of them may become leader instead. */
  | { readonly type: 'transfer-leader'; readonly peer: Peer; readonly peers: readonly Peer[] }
  /**
   * Splits the region. With `use-keys` the new boundaries are `keys`. With the other policies the store chooses the middle: from all
   * keys for `scan`, by an estimate for `approximate`.
   */
  | {
      readonly type: 'split'
      readonly policy: 'scan' | 'approximate' | 'use-keys'
      readonly keys: readonly Uint8Array[]
    }
  /** Merges the region into its neighbour `target`, which has its peers on the same stores. */
  | { readonly type: 'merge'; readonly target: Region }

/** An order of the placement driver to a region's leader. */
export interface RegionOperator {
  readonly regionId: RegionId
  /** The region's epoch when the order was made. If the region has another epoch by now, the order is ignored. */
  readonly epoch: RegionEpoch
  /** The leader, which carries out the order. */
  readonly targetPeer: Peer
  readonly order: RegionOrder
}

const peerChangeCheck = is.having<PeerChange>({ type: is.oneOf('add-voter', 'add-learner', 'remove'), peer: peerCheck })
const regionOrderCheck = is.variant<RegionOrder['type']>('type', {
  'change-peer': { change: peerChangeCheck },
  'change-peers': { changes: is.arrayOf(peerChangeCheck) },
  'transfer-leader': { peer: peerCheck, peers: is.arrayOf(peerCheck) },
  split: { policy: is.oneOf('scan', 'approximate', 'use-keys'), keys: is.byteArrays },
  merge: { target: regionCheck },
})
/** Run-time check for arguments of type {@link RegionOperator}. */
export const regionOperatorCheck = is.having<RegionOperator>({
  regionId: is.unsigned,
  epoch: regionEpochCheck,
  targetPeer: peerCheck,
  order: regionOrderCheck,
})
