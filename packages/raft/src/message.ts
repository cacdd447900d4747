import type { LogIndex, Term } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type ConfState, confStateCheck, type NodeId } from './conf-state.ts'
import type { Entry } from './entry.ts'

/** The state that a node must persist. */
export interface HardState {
  readonly term: Term
  /** 0 when no vote was cast in this term. */
  readonly vote: NodeId
  readonly commit: LogIndex
}

/** A copy of the state machine after the entry at `index` was applied. */
export interface Snapshot {
  readonly index: LogIndex
  readonly term: Term
  readonly confState: ConfState
  /** Opaque application data. */
  readonly data: Uint8Array
}

/**
 * Messages between nodes. Some, such as `propose`, are also created locally. The transport maps these names to numbers
 * on the wire.
 */
export type PeerMessageType =
  | 'append'
  | 'append-response'
  | 'vote'
  | 'vote-response'
  | 'pre-vote'
  | 'pre-vote-response'
  | 'snapshot'
  | 'heartbeat'
  | 'heartbeat-response'
  | 'propose'
  | 'transfer-leader'
  | 'timeout-now'
  | 'read-index'
  | 'read-index-response'

/** Messages between a node and its own storage. They never leave the process. */
export type StorageMessageType =
  'storage-append' | 'storage-append-response' | 'storage-apply' | 'storage-apply-response'

/** Messages that a node or the application steps locally. They are never sent to another node. */
export type LocalMessageType = 'hup' | 'beat' | 'unreachable' | 'snapshot-status' | 'check-quorum' | 'forget-leader'

/** The type of any {@link Message}. */
export type MessageType = PeerMessageType | StorageMessageType | LocalMessageType

/**
 * The `to` or `from` of a node's own storage in a {@link StorageMessageType} message (etcd's `LocalAppendThread` and
 * `LocalApplyThread`). They are negative so that they cannot collide with node ids.
 */
export const appendThread: NodeId = -1
/** The address of the local thread that applies committed entries. */
export const applyThread: NodeId = -2

/** A message between two nodes, or between a node and its storage. */
export interface Message {
  readonly type: MessageType
  readonly to: NodeId
  readonly from: NodeId
  /** 0 in local messages and in forwarded requests, which have no term. */
  readonly term: Term
  /** Term of the entry at `index`. In an append rejection, the term of the entry at `rejectHint`. */
  readonly logTerm: Term
  readonly index: LogIndex
  readonly entries: readonly Entry[]
  /** The sender's commit index. In a heartbeat, it is capped at the receiver's match index. */
  readonly commit: LogIndex
  /** In a `storage-append`: the vote of the hard state. If `term` is 0, the hard state has not changed. */
  readonly vote: NodeId
  readonly snapshot: Snapshot | undefined
  readonly reject: boolean
  /** In an append rejection: the last index at which the follower's log may match the leader's. */
  readonly rejectHint: LogIndex
  /**
   * In an append rejection: the follower needs a snapshot at this index or later. Otherwise 0. See
   * `RaftOptions.needsSnapshot`.
   */
  readonly requestSnapshot: LogIndex
  /**
   * In a vote request: marks a leader transfer. In a heartbeat and its response: identifies the pending ReadIndex
   * requests that the heartbeat confirms.
   */
  readonly context: Uint8Array
  /** In a storage message: the messages to deliver once the append or apply has completed. */
  readonly responses: readonly Message[]
}

export const snapshotCheck = is.having<Snapshot>({
  index: is.anyNumber,
  term: is.anyNumber,
  confState: confStateCheck,
  data: is.bytes,
})

/** Creates a message. Fields that are not given are empty. */
export function newMessage(
  type: MessageType,
  to: NodeId,
  from: NodeId,
  term: Term,
  fields: Partial<Message> = {},
): Message {
  return {
    type,
    to,
    from,
    term,
    logTerm: fields.logTerm ?? 0,
    index: fields.index ?? 0,
    entries: fields.entries ?? noEntries,
    commit: fields.commit ?? 0,
    vote: fields.vote ?? 0,
    snapshot: fields.snapshot,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? 0,
    requestSnapshot: fields.requestSnapshot ?? 0,
    context: fields.context ?? noBytes,
    responses: fields.responses ?? noResponses,
  }
}

const noEntries: readonly Entry[] = []
const noResponses: readonly Message[] = []

const noBytes = new Uint8Array(0)

/**
 * Creates a local message for the node `id`. `fields.from` names the node that the message is about, and defaults to
 * `id`.
 */
export function newLocalMessage(type: MessageType, id: NodeId, fields: Partial<Message> = {}): Message {
  return newMessage(type, id, fields.from ?? id, 0, fields)
}
