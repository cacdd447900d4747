import { is, type Peer, type Region, type RegionEpoch, type RegionId } from '@stratakv/core'
import type { Message } from '@stratakv/raft'

/** A message from one peer of a region to another (raft_serverpb.RaftMessage). */
export interface PeerMessage {
  readonly regionId: RegionId
  readonly from: Peer
  readonly to: Peer
  /** Epoch of the region, as the sender knows it. */
  readonly epoch: RegionEpoch
  /** Key range of the region. Sent with the first message of a candidate or leader: the receiver may have to create a replica from it. */
  readonly range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array } | undefined
  /** Tells the receiver that it is no longer a member of the region and should be removed. `message` has no meaning then. */
  readonly isTombstone: boolean
  /** Set together with `isTombstone` when the whole region was merged: the region that has taken it over. */
  readonly mergedInto?: Region | undefined
  /** Set for a message about hibernation. `message` then only carries the sender's term and last index, and is not given to Raft. */
  readonly extra?: PeerExtra | undefined
  readonly message: Message
}

/**
 * `hibernate-request`: a leader asks a member to sleep. `hibernate-response`: the member sleeps now. `wake-up`: the receiver must wake.
 * (raft_serverpb.ExtraMessageType.)
 */
export type PeerExtra = 'wake-up' | 'hibernate-request' | 'hibernate-response'

/** Sends messages to other stores. Messages may be lost: Raft repeats them. Neither call may throw or wait. */
export interface PeerTransport {
  send(message: PeerMessage): void
  /**
   * Sends a message of type `snapshot` and the region's data. Each chunk is read from the engine when it is asked for. Calls `done` once:
   * with `true` when the other store has the whole snapshot on disk, else with `false`, and Raft tries again.
   */
  sendSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>, done: (isTaken: boolean) => void): void
}

export const peerTransportCheck = is.implementing('PeerTransport', 'send', 'sendSnapshot')
