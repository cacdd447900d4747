import { type LogIndex, type Random, randomBelow, type Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { ConfChangeCodec } from './conf-change.ts'
import type { NodeId } from './conf-state.ts'
import { formatId } from './describe.ts'
import type { Entry, Proposal } from './entry.ts'
import { payloadBytes } from './entry-bytes.ts'
import { RaftLog } from './log/raft-log.ts'
import type { RaftLogLevel } from './logger.ts'
import { MembershipChanger } from './membership/changer.ts'
import { emptyMembership, type Members, sortedIds } from './membership/membership.ts'
import { type HardState, type Message, type MessageType, newMessage, type Snapshot } from './message.ts'
import { Inflights } from './progress/inflights.ts'
import { Progress } from './progress/progress.ts'
import { isVoter, type JointVoters, jointCommittedIndex, jointVoteResult } from './quorum/joint.ts'
import type { VoteResult } from './quorum/majority.ts'
import type { RaftDeps, SanitizedRaftOptions } from './raft-options.ts'
import { ReadIndexQueue } from './read-index-queue.ts'
import type { RaftRole } from './role.ts'

/** The result of a ReadIndex request: the state machine may serve the read once the entry at `index` is applied. */
export interface ReadState {
  readonly index: LogIndex
  /** The context of the ReadIndex request, returned unchanged (etcd's `RequestCtx`). */
  readonly context: Uint8Array
}

const noBytes = new Uint8Array(0)
const noHold = { allowsVote: true, allowsCampaign: true }

/**
 * The state of a Raft node and its basic transitions. The protocol logic for each role is in a separate file in this
 * directory. Internal to this package.
 *
 * Outgoing messages are kept in two lists. Responses to appends and votes, including those that the node sends to
 * itself, must not be sent before the state that they acknowledge is durable (etcd's `msgsAfterAppend`). All other
 * messages may be sent at any time.
 */
export class RaftCore {
  readonly id: NodeId
  readonly options: SanitizedRaftOptions
  readonly log: RaftLog
  readonly confChangeCodec: ConfChangeCodec
  readonly voteHold: NonNullable<RaftDeps['voteHold']>
  readonly #random: Random
  term: Term = 0
  vote: NodeId = 0
  role: RaftRole = 'follower'
  /** 0 when no leader is known. */
  leader: NodeId = 0
  /** Initialized from `RaftOptions.needsSnapshot`, and cleared when a snapshot is accepted. */
  needsSnapshot: boolean
  members: Members
  /** Set by `RawNode.forceLeader`: only this node. It replaces the membership's voters in all quorum decisions. */
  forcedVoters: JointVoters | undefined
  /** Ids of all members, ascending. */
  memberIds: readonly NodeId[] = []
  /** On a leader: the node that leadership is being transferred to, or 0. */
  transferee: NodeId = 0
  /** On a leader: no membership change may be proposed until the entry at this index is applied. */
  pendingConfIndex: LogIndex = 0
  /**
   * On a leader: when the entry at this index is committed, the new commit index is broadcast immediately, even with
   * `skipBroadcastCommit`.
   */
  expeditedIndex: LogIndex = 0
  /** On a leader: payload bytes of the entries that are proposed and not applied yet. */
  uncommittedBytes = 0
  readonly votes = new Map<NodeId, boolean>()
  reads = new ReadIndexQueue()
  /**
   * ReadIndex requests that arrived before the leader had committed an entry of its own term. They are deferred,
   * because the leader does not know the true commit index yet.
   */
  pendingReadIndexMessages: Message[] = []
  electionElapsed = 0
  heartbeatElapsed = 0
  electionTimeout = 0
  /** Outgoing messages that may be sent at any time. */
  messages: Message[] = []
  /** Outgoing messages that may be sent only when the current log and hard state are durable. */
  messagesAfterAppend: Message[] = []
  readStates: ReadState[] = []

  constructor(options: SanitizedRaftOptions, { storage, confChangeCodec, random, voteHold = noHold }: RaftDeps) {
    const { id, logger, maxApplyingBytes } = options
    this.id = id
    this.options = options
    this.needsSnapshot = options.needsSnapshot
    this.confChangeCodec = confChangeCodec
    this.voteHold = voteHold
    this.#random = random
    this.log = new RaftLog({ storage, logger, maxApplyingBytes })
    this.members = { membership: emptyMembership, progress: new Map() }
  }

  /** The nodes that form quorums. */
  get voters(): JointVoters {
    return this.forcedVoters ?? this.members.membership.voters
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed }
  }

  get changer(): MembershipChanger {
    const { maxInflightCount, maxInflightBytes } = this.options
    return new MembershipChanger({ lastIndex: this.log.lastIndex, maxInflightCount, maxInflightBytes })
  }

  progress(id: NodeId): Progress | undefined {
    return this.members.progress.get(id)
  }

  setMembers(members: Members): void {
    this.members = members
    this.memberIds = sortedIds(members.progress.keys())
  }

  /** True if this node may become leader: it is a voter, needs no snapshot, and has no unstable snapshot. */
  get isPromotable(): boolean {
    const selfProgress = this.progress(this.id)
    return (
      selfProgress !== undefined &&
      isVoter(this.voters, this.id) &&
      !this.needsSnapshot &&
      this.log.unstable.snapshot === undefined
    )
  }

  /** True if no lease keeps this node from campaigning. The only voter cannot have backed another node's. */
  get mayCampaign(): boolean {
    const { incoming, outgoing } = this.voters
    return this.voteHold.allowsCampaign || (incoming.size === 1 && incoming.has(this.id) && outgoing.size === 0)
  }

  // Messages.

  /**
   * Queues a message from this node, with its current term. For vote requests and responses, the caller must specify
   * the term in `fields`.
   */
  send(type: MessageType, to: NodeId, fields: Partial<Message> = {}): void {
    const message = newMessage(type, to, this.id, this.#termOf(type, fields), fields)
    if (needsPersistence(type)) this.messagesAfterAppend.push(message)
    else {
      assert(to !== this.id, 'a node may send only append and vote responses to itself')
      this.messages.push(message)
    }
  }

  #termOf(type: MessageType, { term }: Partial<Message>): Term {
    switch (type) {
      case 'vote':
      case 'vote-response':
      case 'pre-vote':
      case 'pre-vote-response':
        assert(term !== undefined && term > 0, 'a vote message must have a term')
        return term
      case 'propose':
      case 'read-index':
        // A forwarded request has no term, so that whichever node is the leader when it arrives can accept it.
        return 0
      default:
        return this.term
    }
  }

  // Roles.

  becomeFollower(term: Term, leader: NodeId): void {
    this.reset(term)
    this.leader = leader
    this.role = 'follower'
    this.info(() => `${this.name} became follower at term ${this.term}`)
  }

  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'invalid transition [leader -> pre-candidate]')
    this.votes.clear()
    this.leader = 0
    this.role = 'pre-candidate'
    this.info(() => `${this.name} became pre-candidate at term ${this.term}`)
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'invalid transition [leader -> candidate]')
    this.reset(this.term + 1)
    this.vote = this.id
    this.role = 'candidate'
    this.info(() => `${this.name} became candidate at term ${this.term}`)
  }

  becomeLeader(): void {
    assert(this.role === 'candidate', 'only a candidate may become leader')
    this.reset(this.term)
    this.leader = this.id
    this.role = 'leader'
    const selfProgress = this.progress(this.id)!
    selfProgress.becomeReplicate()
    selfProgress.isRecentlyActive = true
    // One of the uncommitted entries may be a membership change, so no new membership change may be proposed until
    // they are applied.
    this.pendingConfIndex = this.log.lastIndex
    const isAccepted = this.appendProposals([{ type: 'normal', data: noBytes, context: noBytes }])
    assert(isAccepted, 'a new leader must accept its own empty entry')
    this.expeditedIndex = this.log.lastIndex
    this.info(() => `${this.name} became leader at term ${this.term}`)
  }

  reset(term: Term): void {
    if (this.term !== term) {
      this.term = term
      this.vote = 0
    }
    this.leader = 0
    this.electionElapsed = 0
    this.heartbeatElapsed = 0
    this.electionTimeout = this.options.electionTicks + randomBelow(this.#random, this.options.electionTicks)
    this.transferee = 0
    this.votes.clear()

    const { maxInflightCount, maxInflightBytes } = this.options
    const { lastIndex } = this.log
    const progress = new Map<NodeId, Progress>()
    for (const [id, { isLearner }] of this.members.progress) {
      const match = id === this.id ? lastIndex : 0
      const inflights = new Inflights(maxInflightCount, maxInflightBytes)
      progress.set(id, new Progress({ match, next: lastIndex + 1, isLearner, isRecentlyActive: false, inflights }))
    }
    this.members = { membership: this.members.membership, progress }

    this.pendingConfIndex = 0
    this.uncommittedBytes = 0
    this.reads = new ReadIndexQueue()
    this.pendingReadIndexMessages = []
  }

  /** Records the vote of node `id`, unless it has already voted in this election, and returns the tally. */
  recordVote(id: NodeId, isGranted: boolean): { granted: number; rejected: number; result: VoteResult } {
    if (!this.votes.has(id)) this.votes.set(id, isGranted)
    let granted = 0
    let rejected = 0
    for (const [voter, vote] of this.votes) {
      const progress = this.progress(voter)
      if (progress === undefined || progress.isLearner) continue
      if (vote) granted++
      else rejected++
    }
    return { granted, rejected, result: jointVoteResult(this.voters, this.votes) }
  }

  /** True when a majority of the voters has been active since the last quorum check. */
  get isQuorumActive(): boolean {
    const active = new Map<NodeId, boolean>()
    for (const [id, progress] of this.members.progress) active.set(id, progress.isRecentlyActive)
    return jointVoteResult(this.voters, active) === 'won'
  }

  // The log.

  /** On a leader: appends the proposals to the log. Returns false, and appends nothing, when too many bytes are uncommitted. */
  appendProposals(proposals: readonly Proposal[]): boolean {
    const bytes = payloadBytes(proposals)
    const { maxUncommittedBytes } = this.options
    // If nothing is uncommitted, a proposal of any size is accepted, so that an oversized proposal is not blocked
    // forever. Empty proposals are always accepted.
    if (this.uncommittedBytes > 0 && bytes > 0 && this.uncommittedBytes + bytes > maxUncommittedBytes) {
      this.logAt('warn', () => {
        return `${this.name} appending new entries to log would exceed uncommitted entry size limit; dropping proposal`
      })
      return false
    }
    this.uncommittedBytes += bytes
    const { term } = this
    let index = this.log.lastIndex
    this.log.append(proposals.map(({ type, data, context }): Entry => ({ type, term, index: ++index, data, context })))
    this.send('append-response', this.id, { index })
    return true
  }

  /**
   * On a leader: advances the commit index to the quorum's match index, if that entry is from the current term. Returns
   * whether the commit index advanced.
   */
  maybeCommit(): boolean {
    const index = jointCommittedIndex(this.voters, (id) => this.progress(id)?.match)
    return this.log.maybeCommit(Math.min(index, this.log.lastIndex), this.term)
  }

  /** True when an entry of this term is committed. Only then does a leader know the true commit index. */
  get hasCommittedInTerm(): boolean {
    return this.log.termOrZero(this.log.committed) === this.term
  }

  /** Subtracts the payload size of applied entries from `uncommittedBytes`. */
  reduceUncommittedBytes(bytes: number): void {
    // Clamp at 0, because entries of earlier terms were never added to `uncommittedBytes`.
    this.uncommittedBytes = Math.max(0, this.uncommittedBytes - bytes)
  }

  // Logging.

  get name(): string {
    return formatId(this.id)
  }

  logAt(level: RaftLogLevel, text: () => string): void {
    if (this.options.logger.isEnabled(level)) this.options.logger.log(level, text())
  }

  info(text: () => string): void {
    this.logAt('info', text)
  }

  debug(text: () => string): void {
    this.logAt('debug', text)
  }
}

function needsPersistence(type: MessageType): boolean {
  return type === 'append-response' || type === 'vote-response' || type === 'pre-vote-response'
}

export function formatSnapshot({ index, term }: Snapshot): string {
  return `[index: ${index}, term: ${term}]`
}
