import { InvalidArgumentError, type LogIndex, MiB, type Random } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type ConfChangeCodec, confChangeCodecCheck } from './conf-change.ts'
import type { NodeId } from './conf-state.ts'
import { noopRaftLogger, type RaftLogger, raftLoggerCheck } from './logger.ts'
import { type RaftStorage, raftStorageCheck } from './storage.ts'
import type { VoteHold } from './vote-hold.ts'

/** The dependencies that the application supplies to a node. */
export interface RaftDeps {
  /** Protects the leader's `Lease`, whatever the ticks and the other nodes' options. Default: none. */
  readonly voteHold?: Pick<VoteHold, 'allowsVote' | 'allowsCampaign'> | undefined
  readonly storage: RaftStorage
  readonly confChangeCodec: ConfChangeCodec
  /** Randomizes the election timeouts, so that nodes rarely campaign at the same time. */
  readonly random: Random
  readonly logger?: RaftLogger
}

/** Configuration of a node. Sizes count encoded entries (`entryBytes`), unless they are described as payload sizes. */
export interface RaftOptions {
  readonly id: NodeId
  /**
   * Ticks without a message from a leader before a follower campaigns. The actual timeout is drawn from
   * `[electionTicks, 2 * electionTicks)`.
   */
  readonly electionTicks: number
  /** Ticks between the heartbeats of a leader. Must be less than `electionTicks`. */
  readonly heartbeatTicks: number
  /**
   * Index of the last entry that the application has already applied. A Ready returns only later entries to apply.
   * Default: `storage.firstIndex() - 1`.
   */
  readonly applied?: LogIndex
  /** Maximum size of the entries in one append. 0 sends one entry per message. Default: 1 MiB. */
  readonly maxMessageBytes?: number
  /**
   * Maximum size of the committed entries that have been returned in a Ready but not applied yet. Default: the same as
   * `maxMessageBytes`.
   */
  readonly maxApplyingBytes?: number
  /**
   * Maximum payload size of the entries that a leader has accepted but not applied. Above it, proposals are dropped.
   * Default: 64 MiB.
   */
  readonly maxUncommittedBytes?: number
  /** Maximum number of unacknowledged appends to one follower. Default: 256. */
  readonly maxInflightCount?: number
  /** Maximum payload size of the unacknowledged appends to one follower. Default: no limit. */
  readonly maxInflightBytes?: number
  /**
   * A leader steps down if a quorum has been inactive for an election timeout, and followers ignore candidates while
   * their leader is active. Lease reads depend on this. Default: true.
   */
  readonly checkQuorum?: boolean
  /**
   * A node checks that it could win an election before it increments its term and disrupts the group. Default: true.
   */
  readonly preVote?: boolean
  /**
   * - `safe`: a read waits until a majority has acknowledged a heartbeat.
   * - `lease`: the leader serves reads immediately, because no other leader can have been elected yet. This needs
   *   `checkQuorum`, and clocks that run at about the same speed.
   *
   * Default: `safe`.
   */
  readonly reads?: 'safe' | 'lease'
  /**
   * A leader that is no longer a voter steps down when it applies the conf change that removed or demoted it.
   * Otherwise it stays leader, and accepts no proposals. Default: true.
   */
  readonly stepDownOnRemoval?: boolean
  /**
   * Accepts every membership change, even if the current configuration does not allow it. For applications that
   * validate changes themselves. Default: false.
   */
  readonly disableConfChangeValidation?: boolean
  /** Followers report their commit index in their responses, as in raft-rs. Region merge needs it. Default: false. */
  readonly reportCommit?: boolean
  /**
   * A leader sends no message just to report a new commit index: the next append or heartbeat carries it. This halves
   * the number of messages, but followers apply entries up to one heartbeat interval later. The commit index is still
   * broadcast immediately for membership changes, a leader's first entry, entries that a follower read needs, and
   * indexes passed to `expediteCommit`. (raft-rs: `skip_bcast_commit`.) Default: false.
   */
  readonly skipBroadcastCommit?: boolean
  /**
   * Breaks the tie when two nodes campaign at the same time: only the one with the more up-to-date log continues, or
   * with equal logs the one with the greater id. Otherwise they can split the vote, and the group waits for another
   * election timeout. That is likely when a group of three has lost its leader, because each survivor needs the other's
   * vote. Also makes a node resend an unacknowledged pre-vote every `heartbeatTicks`. Requires `preVote`. Default:
   * false.
   */
  readonly avoidSplitVotes?: boolean
  /**
   * Set this if the node's log is empty and begins at a snapshot that the application failed to apply and never
   * acknowledged. Until a snapshot at that index or later arrives, the node rejects appends and requests a snapshot. It
   * votes, but does not campaign. (raft-rs: `request_snapshot`.) Default: false.
   */
  readonly needsSnapshot?: boolean
  /**
   * The node keeps the byte arrays of proposals and messages instead of copying them. The application must then never
   * modify or reuse one, or the replicas diverge. Default: false.
   */
  readonly takeBuffers?: boolean
}

/** All options with their defaults filled in. */
export type SanitizedRaftOptions = Required<Omit<RaftOptions, 'applied'>> & {
  readonly applied: LogIndex | undefined
  readonly logger: RaftLogger
}

export function sanitizeRaftOptions(options: RaftOptions, logger: RaftLogger = noopRaftLogger): SanitizedRaftOptions {
  const noLimit = Number.POSITIVE_INFINITY
  const maxMessageBytes = options.maxMessageBytes ?? MiB(1)
  const sanitized: SanitizedRaftOptions = {
    id: options.id,
    electionTicks: options.electionTicks,
    heartbeatTicks: options.heartbeatTicks,
    applied: options.applied,
    maxMessageBytes,
    maxApplyingBytes: options.maxApplyingBytes ?? (maxMessageBytes > 0 ? maxMessageBytes : noLimit),
    maxUncommittedBytes: options.maxUncommittedBytes ?? MiB(64),
    maxInflightCount: options.maxInflightCount ?? 256,
    maxInflightBytes: options.maxInflightBytes ?? noLimit,
    checkQuorum: options.checkQuorum ?? true,
    preVote: options.preVote ?? true,
    reads: options.reads ?? 'safe',
    stepDownOnRemoval: options.stepDownOnRemoval ?? true,
    disableConfChangeValidation: options.disableConfChangeValidation ?? false,
    reportCommit: options.reportCommit ?? false,
    skipBroadcastCommit: options.skipBroadcastCommit ?? false,
    avoidSplitVotes: options.avoidSplitVotes ?? false,
    needsSnapshot: options.needsSnapshot ?? false,
    takeBuffers: options.takeBuffers ?? false,
    logger,
  }

  if (sanitized.electionTicks <= sanitized.heartbeatTicks)
    throw new InvalidArgumentError('options.electionTicks', 'must be greater than heartbeatTicks')
  if (sanitized.avoidSplitVotes && !sanitized.preVote)
    throw new InvalidArgumentError('options.avoidSplitVotes', 'needs preVote')
  if (sanitized.reads === 'lease' && !sanitized.checkQuorum)
    throw new InvalidArgumentError('options.reads', "must be 'safe' without checkQuorum")
  return sanitized
}

export const raftDepsCheck = is.object<RaftDeps>({
  storage: raftStorageCheck,
  confChangeCodec: confChangeCodecCheck,
  random: is.random,
  logger: is.optional(raftLoggerCheck),
  voteHold: is.optional(is.having({ allowsVote: is.boolean, allowsCampaign: is.boolean })),
})
export const raftOptionsCheck = is.object<RaftOptions>({
  id: is.integer(1),
  electionTicks: is.integer(2),
  heartbeatTicks: is.integer(1),
  applied: is.optional(is.unsigned),
  maxMessageBytes: is.optional(is.nonNegative),
  maxApplyingBytes: is.optional(is.nonNegative),
  maxUncommittedBytes: is.optional(is.nonNegative),
  maxInflightCount: is.optional(is.number(1)),
  maxInflightBytes: is.optional(is.number(1)),
  checkQuorum: is.optional(is.boolean),
  preVote: is.optional(is.boolean),
  reads: is.optional(is.oneOf('lease', 'safe')),
  stepDownOnRemoval: is.optional(is.boolean),
  disableConfChangeValidation: is.optional(is.boolean),
  reportCommit: is.optional(is.boolean),
  skipBroadcastCommit: is.optional(is.boolean),
  avoidSplitVotes: is.optional(is.boolean),
  needsSnapshot: is.optional(is.boolean),
  takeBuffers: is.optional(is.boolean),
})
