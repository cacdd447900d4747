import type { LogIndex, Peer, Region, RegionEpoch, RegionId, StoreId } from '@stratakv/core'
import type { Message } from '@stratakv/raft'
import type { DiskUsage } from './disk-space-guard.ts'
import type { ReplicationLimits } from './health/replication-policy.ts'
import type { StoreState } from './health/store-state.ts'

/** What a peer says about itself in its Raft messages. */
export interface PeerStatus {
  readonly appliedIndex: LogIndex
  /** True if the peer applies entries much later than the leader. It then gets no leadership. */
  readonly isBehind: boolean
  /** False if the peer drops appends, because its disk is full or too many entries wait to be applied. */
  readonly acceptsEntries: boolean
  readonly diskUsage: DiskUsage
  /** True if the logs on the peer's store are above their limit, and this one is among the longest. */
  readonly isLogTooLong: boolean
  /** Set while the peer's store is overloaded. `windowBytes` is what the peer's backlog leaves of its window. */
  readonly limits: ReplicationLimits | undefined
  /** True while the peer, or its overloaded store, is busy with a snapshot. */
  readonly defersSnapshots: boolean
  /** The lease duration of the peer's store, at least 1; `undefined` from a store of version 0.2.0. */
  readonly leaseMs: number | undefined
}

/** The status of a peer that does not report one. */
export const unknownStatus: PeerStatus = {
  appliedIndex: 0,
  isBehind: false,
  acceptsEntries: true,
  diskUsage: 'normal',
  isLogTooLong: false,
  limits: undefined,
  defersSnapshots: false,
  leaseMs: undefined,
}

/** A message from one peer of a region to another (raft_serverpb.RaftMessage). */
export interface PeerMessage {
  readonly regionId: RegionId
  readonly from: Peer
  readonly to: Peer
  /** Epoch of the region, as the sender knows it. */
  readonly epoch: RegionEpoch
  /**
   * Key range of the region. Set on initial messages from a candidate or leader, because the receiver may have to
   * create a replica.
   */
  readonly range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array } | undefined
  /**
   * Notifies the receiver that it is no longer a member of the region and should be destroyed. `message` is then
   * ignored.
   */
  readonly isTombstone: boolean
  /** The merge target. Set together with `isTombstone` when the whole region was merged. */
  readonly mergedInto?: Region | undefined
  /**
   * Set for an ExtraMessage. `message` then carries only the sender's term and last index, and is not
   * passed to Raft.
   */
  readonly extra?: ExtraMessageKind | undefined
  /** With `stale-peer-response`: the peers of the region when the sender was removed. */
  readonly checkPeers?: readonly Peer[] | undefined
  /** The sender's status. Default: {@link unknownStatus}. */
  readonly status?: PeerStatus | undefined
  readonly message: Message
}

/**
 * `hibernate-request`: the leader asks a peer to hibernate. `hibernate-response`: the peer is now hibernating.
 * `wake-up`: the receiver must wake up. `stale-peer-response`: the peer that was to wake up has been removed.
 * (raft_serverpb.ExtraMessageType.)
 */
export type ExtraMessageKind = 'wake-up' | 'hibernate-request' | 'hibernate-response' | 'stale-peer-response'

/** What a store sends, several times per failure timeout, to each store with which it shares a region. */
export interface LivenessReport {
  readonly from: StoreId
  readonly to: StoreId
  readonly state: StoreState
  /** The sender's failure timeout, on which the interval between its reports depends. */
  readonly timeoutMs: number
  /** The stores from which the sender has received nothing for its failure timeout. */
  readonly silentStoreIds: readonly StoreId[]
}

/**
 * Sends messages to other stores. The transport may drop messages, since Raft retransmits them. No method may
 * throw or block.
 */
export interface PeerTransport {
  send(message: PeerMessage): void
  /** Delivers the report to `RaftStore.receiveLiveness` of the store `report.to`. */
  sendLiveness(report: LivenessReport): void
  /**
   * Sends a message of type `snapshot` and the region's data. Chunks are read from the engine on demand. Calls `done`
   * exactly once: with `true` when the receiver has persisted the whole snapshot, or with `false` on failure, in which
   * case Raft retries.
   */
  sendSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>, done: (isAccepted: boolean) => void): void
}
