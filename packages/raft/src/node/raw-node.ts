import type { LogIndex, Term } from '@stratakv/core'
import { InvalidArgumentError } from '@stratakv/core'
import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import type { ConfChange } from '../conf-change.ts'
import type { ConfState, NodeId } from '../conf-state.ts'
import { requestVotes } from '../election.ts'
import type { Entry } from '../entry.ts'
import type { Membership } from '../membership/membership.ts'
import { appendThread, applyThread, type Message, type MessageType, newLocalMessage } from '../message.ts'
import type { Progress } from '../progress/progress.ts'
import { Raft } from '../raft.ts'
import { type RaftDeps, type RaftOptions, raftDepsCheck, raftOptionsCheck } from '../raft-options.ts'
import { expediteCommit, sendHeartbeat } from '../replication.ts'
import type { RaftRole } from '../role.ts'
import { checkPeerMessage, copyMessage } from './incoming-message.ts'

/** A point-in-time copy of a node's state. */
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

const confChangeEntryTypeCheck = is.oneOf('conf-change', 'conf-change-v2')
const replicationLimitsCheck = is.object({
  windowBytes: is.nonNegative,
  allowsSnapshot: is.boolean,
})

/** The API that all three node types share. The subclasses differ in how the application persists the log. */
export abstract class RawNode {
  protected readonly raft: Raft

  constructor(deps: RaftDeps, options: RaftOptions) {
    checkArgument('deps', deps, raftDepsCheck)
    checkArgument('options', options, raftOptionsCheck)
    this.raft = new Raft(deps, options)
  }

  /** True if `ready` would return work for the application. */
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

  /** Advances the node's time. Call it at a fixed interval, such as 100 ms. */
  tick(): void {
    this.raft.tick()
  }

  /**
   * Advances a follower's election timer to account for `count` ticks that it skipped, during which it received nothing
   * from its leader. The follower still waits at least `heartbeatTicks` before it campaigns, so that a live leader has
   * time to contact it.
   */
  addMissedTicks(count: number): void {
    const { core } = this.raft
    const { electionTicks, heartbeatTicks } = core.options
    if (core.role !== 'follower') return
    core.electionElapsed = Math.max(core.electionElapsed, Math.min(count, electionTicks - heartbeatTicks))
  }

  /**
   * Handles a message from another node. Messages may be lost, duplicated or reordered, but a forwarded proposal that
   * arrives twice is applied twice.
   * @throws RAFT_INVALID_MESSAGE, RAFT_LOCAL_MESSAGE, RAFT_PEER_NOT_FOUND, RAFT_PROPOSAL_DROPPED: the message is dropped
   * @throws RAFT_LOG_REGRESSED: the node must stop
   */
  step(message: Message): void {
    if (typeof message?.from !== 'number' || typeof message.term !== 'number')
      throw new InvalidArgumentError('message', 'must be a decoded Raft message')
    const { type, from, to } = message
    const isFromStorage =
      (type === 'storage-append-response' && from === appendThread) ||
      (type === 'storage-apply-response' && from === applyThread)
    if (isFromStorage && to === this.raft.core.id) this.raft.step(message)
    else {
      checkPeerMessage(this.raft.core, message)
      this.#stepOwned(message)
    }
  }

  /** Starts an election now instead of after the election timeout. */
  campaign(): void {
    this.#stepLocal('hup', {})
  }

  /**
   * Proposes an entry. A follower forwards it to the leader. It can still be lost, so wait until it appears in
   * `committedEntries`. The bytes are copied; see {@link RaftOptions.takeBuffers}.
   * @throws RAFT_PROPOSAL_DROPPED
   */
  propose(data: Uint8Array, context: Uint8Array = noBytes): void {
    checkBytes('data', data)
    checkBytes('context', context)
    this.#propose([{ type: 'normal', term: 0, index: 0, data, context }])
  }

  /**
   * Proposes one entry for each payload. Either all are accepted or all are dropped. Followers receive them in the same
   * append. @throws RAFT_PROPOSAL_DROPPED
   */
  proposeAll(entries: readonly Uint8Array[]): void {
    checkArgument('entries', entries, is.byteArrays)
    this.#propose(entries.map((data): Entry => ({ type: 'normal', term: 0, index: 0, data, context: noBytes })))
  }

  /**
   * Proposes a membership change, with `data` encoded by the group's codec. If the change is not allowed when the
   * leader receives it, an empty entry is committed instead.
   * @throws RAFT_PROPOSAL_DROPPED
   */
  proposeConfChange(type: 'conf-change' | 'conf-change-v2', data: Uint8Array, context: Uint8Array = noBytes): void {
    checkArgument('type', type, confChangeEntryTypeCheck)
    checkBytes('data', data)
    checkBytes('context', context)
    this.#propose([{ type, term: 0, index: 0, data, context }])
  }

  /** Must be called when the application applies a committed membership change. @throws RAFT_MEMBERSHIP */
  applyConfChange(change: ConfChange): ConfState {
    return this.raft.applyConfChange(change)
  }

  /**
   * Requests the index that must be applied before a read can be served. A later Ready returns that index in a
   * `ReadState` with this `context`. The request can be lost, so the application must retry.
   */
  readIndex(context: Uint8Array): void {
    checkBytes('context', context)
    const entry = { type: 'normal', term: 0, index: 0, data: context, context: noBytes } as const
    this.#stepLocal('read-index', { entries: [entry] })
  }

  /**
   * Overrides `skipBroadcastCommit` for the entry at `index`: broadcasts the commit index as soon as that entry is
   * committed, instead of with the next append or heartbeat. Does nothing unless this node is the leader.
   */
  expediteCommit(index: LogIndex): void {
    if (this.role === 'leader') expediteCommit(this.raft.core, index)
  }

  /** Immediately sends a heartbeat to the node `to`, or to all members. Does nothing unless this node is the leader. */
  ping(to?: NodeId): void {
    if (this.role !== 'leader') return
    if (to === undefined) this.#stepLocal('beat', {})
    else sendHeartbeat(this.raft.core, to)
  }

  /**
   * Stops or resumes sending entries to the follower `id`, for example while its disk is full. It still gets heartbeats,
   * and a snapshot if the log is compacted beyond it. Replication resumes with the follower's next heartbeat response,
   * and when the term ends. Does nothing unless this node is the leader and `id` is another member. (raft-rs:
   * `adjust_max_inflight_msgs` with 0.)
   */
  pauseReplication(id: NodeId, isPaused: boolean): void {
    const { core } = this.raft
    const progress = core.role === 'leader' && id !== core.id ? core.progress(id) : undefined
    if (progress !== undefined) progress.isReplicationPaused = isPaused
  }

  /**
   * Applies the flow control of the follower `id` until the next call, or until the term ends. A higher limit takes effect
   * with the follower's next response. Does nothing unless this node is the leader and `id` is another member.
   *
   * `windowBytes` limits the payload of unacknowledged entries, in addition to `RaftOptions.maxInflightBytes`. One entry
   * may exceed it, unless it is 0. Without `allowsSnapshot`, a follower that the log is compacted beyond gets only
   * heartbeats. Initially, they are `Infinity` and true.
   * @throws InvalidArgumentError
   */
  limitReplication(id: NodeId, limits: { readonly windowBytes: number; readonly allowsSnapshot: boolean }): void {
    checkArgument('limits', limits, replicationLimitsCheck)
    const { core } = this.raft
    const progress = core.role === 'leader' && id !== core.id ? core.progress(id) : undefined
    if (progress === undefined) return
    progress.windowBytes = limits.windowBytes
    progress.allowsSnapshot = limits.allowsSnapshot
  }

  transferLeader(to: NodeId): void {
    this.raft.step(newLocalMessage('transfer-leader', this.raft.core.id, { from: to }))
  }

  /**
   * Makes a leader step down. It can become leader again only in a later term. Call this after a failed leader
   * transfer, because the `timeout-now` message may still reach the transferee; see {@link Lease}.
   */
  stepDown(): void {
    const { core } = this.raft
    if (core.role === 'leader') core.becomeFollower(core.term, 0)
  }

  /**
   * **Unsafe.** Makes this node a quorum by itself and starts an election, for a group that has lost its majority for
   * good. It wins, even as a learner, and commits its whole log. Entries that it lacks are lost, so no reachable member
   * may have a more up-to-date log. Remove the lost members, then call {@link RawNode.exitForceLeader}. A restart also
   * ends this mode.
   * @param discardFrom the first of the uncommitted entries to drop instead of committing them; default: none
   */
  forceLeader(discardFrom?: LogIndex): void {
    const { core } = this.raft
    const { log } = core
    assert(core.progress(core.id) !== undefined && !core.needsSnapshot, 'a forced leader must be a member with data')
    core.forcedVoters = { incoming: new Set([core.id]), outgoing: new Set() }
    core.becomeFollower(core.term, 0)
    requestVotes(core, 'election')
    if (discardFrom === undefined) return
    log.append([{ type: 'normal', term: core.term, index: discardFrom, data: noBytes, context: noBytes }])
  }

  /** Returns to the quorums of the membership. A forced leader steps down if it is not a voter. */
  exitForceLeader(): void {
    const { core } = this.raft
    core.forcedVoters = undefined
    if (!core.isPromotable && core.role !== 'follower') core.becomeFollower(core.term, 0)
  }

  /** True if a log that ends with this entry is at least as up to date as this node's. (Raft paper, section 5.4.1.) */
  isUpToDate(index: LogIndex, term: Term): boolean {
    return this.raft.core.log.isUpToDate(index, term)
  }

  /** Lets a follower vote without waiting for its election timeout. With leases, that is safe only with a `VoteHold`. */
  forgetLeader(): void {
    this.#stepLocal('forget-leader', {})
  }

  /** Reports that messages could not be delivered to the node `id`, so some are probably lost. */
  reportUnreachable(id: NodeId): void {
    this.#stepLocal('unreachable', { from: id })
  }

  /** Reports to the leader whether the node `id` has accepted the snapshot that was sent to it. */
  reportSnapshot(id: NodeId, isAccepted: boolean): void {
    this.#stepLocal('snapshot-status', { from: id, reject: !isAccepted })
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

  /**
   * Replication progress of every member, including the leader, in ascending order of id. Meaningful only on a leader.
   * Must not be modified.
   */
  get progress(): ReadonlyMap<NodeId, Readonly<Progress>> {
    const { memberIds, members } = this.raft.core
    return new Map(memberIds.map((id) => [id, members.progress.get(id)!]))
  }

  /** The randomized election timeout, in ticks. Only tests set this. */
  set electionTimeout(ticks: number) {
    this.raft.core.electionTimeout = ticks
  }

  /** Proposes entries. Their term and index are placeholders, which the leader replaces. */
  #propose(entries: readonly Entry[]): void {
    this.#stepLocal('propose', { entries })
  }

  #stepLocal(type: MessageType, fields: Partial<Message>): void {
    this.#stepOwned(newLocalMessage(type, this.raft.core.id, fields))
  }

  #stepOwned(message: Message): void {
    this.raft.step(this.raft.core.options.takeBuffers ? message : copyMessage(message))
  }
}
