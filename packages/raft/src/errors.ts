import { StrataError } from '@stratakv/core'
import type { MessageType } from './message.ts'

/**
 * The proposal was dropped: there is no leader, a leader transfer is in progress, or too many bytes are uncommitted. It
 * may be retried.
 */
export class RaftProposalDroppedError extends StrataError {
  readonly code = 'RAFT_PROPOSAL_DROPPED'
  constructor() {
    super('raft proposal dropped')
  }
}

/** The application passed a local message type to `step`. Only the node itself may create those. */
export class RaftLocalMessageError extends StrataError {
  readonly code = 'RAFT_LOCAL_MESSAGE'
  readonly type: MessageType
  constructor(type: MessageType) {
    super('raft: cannot step raft local message')
    this.type = type
  }
}

/** A response came from a node that is not a member of the group. */
export class RaftPeerNotFoundError extends StrataError {
  readonly code = 'RAFT_PEER_NOT_FOUND'
  constructor() {
    super('raft: cannot step as peer not found')
  }
}

/**
 * The leader's heartbeat shows that this node has acknowledged entries that its log no longer has. The node must stop:
 * it may have forgotten its vote too.
 */
export class RaftLogRegressedError extends StrataError {
  readonly code = 'RAFT_LOG_REGRESSED'
  constructor(acknowledged: number, lastIndex: number) {
    super(`entry ${acknowledged} was acknowledged earlier, but the Raft log now ends at ${lastIndex}`)
  }
}
