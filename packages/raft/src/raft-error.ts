import { CodedError } from '@stratakv/core'

/** A Raft node has rejected a call or a message, or its storage lacks what was asked for. */
export class RaftError extends CodedError<
  /**
   * The proposal was dropped: there is no leader, a leader transfer is in progress, or too many bytes are uncommitted. It
   * may be retried.
   */
  | 'RAFT_PROPOSAL_DROPPED'
  /** The application passed a local message type to `step`. Only the node itself may create those. */
  | 'RAFT_LOCAL_MESSAGE'
  /** A response came from a node that is not a member of the group. */
  | 'RAFT_PEER_NOT_FOUND'
  /**
   * The leader's heartbeat shows that this node has acknowledged entries that its log no longer has. The node must stop:
   * it may have forgotten its vote too.
   */
  | 'RAFT_LOG_REGRESSED'
  /** The current membership does not allow this change. */
  | 'RAFT_MEMBERSHIP'
  /** The requested entries were compacted. A follower that needs them must receive a snapshot. */
  | 'RAFT_COMPACTED'
  /** The log does not have the entries, or does not have them in memory. */
  | 'RAFT_UNAVAILABLE'
  /** The snapshot is still being generated. */
  | 'RAFT_SNAPSHOT_UNAVAILABLE'
  /**
   * The bytes are not a valid encoding of a Raft entry, message or conf change, or a value has no wire representation.
   */
  | 'RAFT_RECORD'
> {}
