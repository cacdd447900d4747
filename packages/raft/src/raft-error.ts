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
  /** A message is malformed, or is meant for another node or group. It has had no effect. */
  | 'RAFT_INVALID_MESSAGE'
  /** The application has reported a Ready as done, but has skipped a part of it. The node must stop. */
  | 'RAFT_READY_IGNORED'
  /** The stored state belongs to another node or group, or its snapshot is too old for a follower. */
  | 'RAFT_STORAGE_MISMATCH'
  /** A warning: a replica's state, commands or results differ from the leader's. */
  | 'RAFT_DIVERGED'
  /** The command was not applied and never will be, because this replica is not the leader. Send it to the leader. */
  | 'RAFT_NOT_LEADER'
  /** No leader or no majority has responded in time. The request has had no effect, and may be retried. */
  | 'RAFT_TIMEOUT'
  /** The command was proposed, but its result is not known. It may have been applied, or may be applied later. */
  | 'RAFT_OUTCOME_UNKNOWN'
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
