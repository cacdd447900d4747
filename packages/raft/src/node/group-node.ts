import { checkArgument, checkBytes, is, type LogIndex, type Term } from '@stratakv/core'
import { type ConfChange, confChangeCheck } from '../conf-change.ts'
import type { ConfState, NodeId } from '../conf-state.ts'
import type { Entry } from '../entry.ts'
import { RaftLocalMessageError, RaftPeerNotFoundError } from '../errors.ts'
import type { Membership } from '../membership/membership.ts'
import { appendThread, applyThread, type Message, type MessageType, messageCheck, newLocalMessage } from '../message.ts'
import type { Progress } from '../progress/progress.ts'
import { Raft } from '../raft.ts'
import { type RaftDeps, type RaftOptions, raftDepsCheck, raftOptionsCheck } from '../raft-options.ts'
import { sendHeartbeat, tellCommitOf } from '../replication.ts'
import type { RaftRole } from '../role.ts'

/** The state of a node at one moment. */
export interface RaftStatus {
  readonly id: NodeId
  readonly term: Term
  readonly vote: NodeId
  readonly role: RaftRole
  readonly leader: NodeId
  readonly transferee: NodeId
  readonly committed: LogIndex
  readonly applied: LogIndex
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  /** Index of the last entry that is known to be durable on this node. */
  readonly persisted: LogIndex
  readonly membership: Membership
}

const noBytes = new Uint8Array(0)
const locals: ReadonlySet<MessageType> = new Set<MessageType>([
  'hup',
  'beat',
  'unreachable',
  'snapshot-status',
  'check-quorum',
  'storage-append',
  'storage-append-response',
  'storage-apply',
  'storage-apply-response',
])
const responses: ReadonlySet<MessageType> = new Set<MessageType>([
  'append-response',
  'vote-response',
  'heartbeat-response',
  'unreachable',
  'read-index-response',
  'pre-vote-response',
])

const typeCheck = is.oneOf('conf-change', 'conf-change-v2')

/** The calls that all three nodes have in common. The subclasses differ in how the host writes the log. */
export abstract class GroupNode {
  protected readonly raft: Raft

  constructor(deps: RaftDeps, options: RaftOptions) {
    checkArgument('deps', deps, raftDepsCheck)
    checkArgument('options', options, raftOptionsCheck)
    this.raft = new Raft(deps, options)
  }

  /** True when `ready` has something for the host to do. */
  abstract get hasReady(): boolean

  get role(): RaftRole {
    return this.raft.core.role
  }

  get term(): Term {
    return this.raft.core.term
  }

  /** 0 when no leader is known. */
  get leader(): NodeId {
    return this.raft.core.leader
  }

  get lastIndex(): LogIndex {
    return this.raft.core.log.lastIndex
  }

  tick(): void {
    this.raft.tick()
  }

  /**
   * Tells a follower that time has passed: it has not heard from its leader for at least so many ticks. It still waits for a few ticks before it
   * campaigns, so that a leader that is there can answer.
   */
  missedTicks(count: number): void {
    checkArgument('count', count, is.anyNumber)
    const { core } = this.raft
    const { electionTicks, heartbeatTicks } = core.options
    if (core.role !== 'follower') return
    core.electionElapsed = Math.max(core.electionElapsed, Math.min(count, electionTicks - heartbeatTicks))
  }

  /** Handles a message from another node. @throws RaftLocalMessageError, RaftPeerNotFoundError, RaftProposalDroppedError */
  step(message: Message): void {
    checkArgument('message', message, messageCheck)
    const { type, from } = message
    const isOfStorage = from === appendThread || from === applyThread
    if (locals.has(type) && !isOfStorage) throw new RaftLocalMessageError(type)
    if (responses.has(type) && this.raft.core.progress(from) === undefined) throw new RaftPeerNotFoundError()
    this.raft.step(message)
  }

  /** Starts an election now instead of after the election timeout. */
  campaign(): void {
    this.#local('hup', {})
  }

  /** @throws RaftProposalDroppedError */
  propose(data: Uint8Array, context: Uint8Array = noBytes): void {
    checkBytes('data', data)
    checkBytes('context', context)
    this.#propose([{ type: 'normal', term: 0, index: 0, data, context }])
  }

  /** Proposes one entry for each element, all of them or none. Followers get them in the same append. @throws RaftProposalDroppedError */
  proposeAll(entries: readonly Uint8Array[]): void {
    checkArgument('entries', entries, is.byteArrays)
    this.#propose(entries.map((data): Entry => ({ type: 'normal', term: 0, index: 0, data, context: noBytes })))
  }

  /**
   * Proposes a membership change, with `data` as the group's codec writes it. If the change is not allowed when the leader takes
   * it, an empty entry is committed instead.
   * @throws RaftProposalDroppedError
   */
  proposeConfChange(type: 'conf-change' | 'conf-change-v2', data: Uint8Array, context: Uint8Array = noBytes): void {
    checkArgument('type', type, typeCheck)
    checkBytes('data', data)
    checkBytes('context', context)
    this.#propose([{ type, term: 0, index: 0, data, context }])
  }

  /** The host calls this when it applies a committed membership change. @throws RaftMembershipError */
  applyConfChange(change: ConfChange): ConfState {
    checkArgument('change', change, confChangeCheck)
    return this.raft.applyConfChange(change)
  }

  /**
   * Asks for the index that must be applied before a read. A later Ready has it as a read state with this `context`. The answer
   * can get lost: then ask again.
   */
  readIndex(context: Uint8Array): void {
    checkBytes('context', context)
    const entry = { type: 'normal', term: 0, index: 0, data: context, context: noBytes } as const
    this.#local('read-index', { entries: [entry] })
  }

  /**
   * With the option `tellsCommitLater`: lets all members hear at once when the entry at `index` is committed, instead of with the next append or
   * heartbeat. Does nothing if this node does not lead.
   */
  tellCommitOf(index: LogIndex): void {
    checkArgument('index', index, is.anyNumber)
    if (this.role === 'leader') tellCommitOf(this.raft.core, index)
  }

  /** Sends a heartbeat to the node `to`, or to all members, now. Does nothing if this node does not lead. */
  ping(to?: NodeId): void {
    if (to !== undefined) checkArgument('to', to, is.anyNumber)
    if (this.role !== 'leader') return
    if (to === undefined) this.#local('beat', {})
    else sendHeartbeat(this.raft.core, to)
  }

  transferLeader(to: NodeId): void {
    checkArgument('to', to, is.anyNumber)
    this.raft.step(newLocalMessage('transfer-leader', this.raft.core.id, { from: to }))
  }

  /**
   * A leader becomes a follower. It can lead again only in a later term. For a leader that has offered its leadership to another node in
   * vain, because the offer may still arrive: see {@link Lease}.
   */
  stepDown(): void {
    const { core } = this.raft
    if (core.role === 'leader') core.becomeFollower(core.term, 0)
  }

  forgetLeader(): void {
    this.#local('forget-leader', {})
  }

  /** The host could not deliver messages to the node `id`, so some are probably lost. */
  reportUnreachable(id: NodeId): void {
    checkArgument('id', id, is.unsigned)
    this.#local('unreachable', { from: id })
  }

  /** Tells the leader whether the node `id` has taken the snapshot that was sent to it. */
  reportSnapshot(id: NodeId, isTaken: boolean): void {
    checkArgument('id', id, is.unsigned)
    checkArgument('isTaken', isTaken, is.boolean)
    this.#local('snapshot-status', { from: id, reject: !isTaken })
  }

  get status(): RaftStatus {
    const { id, term, vote, role, leader, transferee, log, members } = this.raft.core
    return {
      id,
      term,
      vote,
      role,
      leader,
      transferee,
      committed: log.committed,
      applied: log.applied,
      firstIndex: log.firstIndex,
      lastIndex: log.lastIndex,
      persisted: log.unstable.offset - 1,
      membership: members.membership,
    }
  }

  /** Replication progress of every member, the leader included, ascending by id. Meaningful on a leader only. Not to be changed. */
  get progress(): ReadonlyMap<NodeId, Readonly<Progress>> {
    const { memberIds, members } = this.raft.core
    return new Map(memberIds.map((id) => [id, members.progress.get(id)!]))
  }

  /** Ticks without a sign of a leader before this node campaigns. Only tests set this. */
  set electionTimeout(ticks: number) {
    this.raft.core.electionTimeout = ticks
  }

  /** The leader gives the entries their term and index. */
  #propose(entries: readonly Entry[]): void {
    this.#local('propose', { entries })
  }

  #local(type: MessageType, fields: Partial<Message>): void {
    this.raft.step(newLocalMessage(type, this.raft.core.id, fields))
  }
}
