import {
  type Instant,
  type LogIndex,
  NotLeaderError,
  type Peer,
  type PeerId,
  ReadIndexNotReadyError,
  type RegionError,
  type ReplicaRead,
  type Term,
} from '@stratakv/core'
import { Lease, type Message, newMessage, type ReadyNumbersNode } from '@stratakv/raft'
import type { ApplyProgress, LogPosition } from '../region-state.ts'
import { decodeReadQuestion, encodeReadAnswer, type RefusedRead } from '../wire/read-question-record.ts'
import { type SenderFacts, stamped } from './outgoing-message.ts'
import { PendingReads } from './pending-reads.ts'
import type { Proposer } from './proposer.ts'
import type { ReplicaDeps, ReplicaOptions } from './replica-options.ts'

type ReadDeps = Pick<ReplicaDeps, 'clock' | 'random' | 'onWork' | 'onReaderWaits' | 'tell' | 'readGuard'>

/** What reads need to know about their replica, as it is now. */
export interface ReadFacts extends SenderFacts {
  readonly isLeader: boolean
  /** Absent when the replica does not lead, as `roleChanged` has told. */
  readonly leadingTerm: Term | undefined
  readonly isCaughtUp: boolean
  readonly leader: Peer | undefined
  readonly members: { byId(id: PeerId): Peer | undefined }
  readonly stopped: RegionError | undefined
  readonly progress: ApplyProgress
  readonly node: Pick<ReadyNumbersNode, 'status' | 'readIndex' | 'lastIndex' | 'tellCommitOf'>
  /** Wakes a region that sleeps. */
  stir(): void
}

/**
 * Decides when a replica may read its region from this store's engine.
 *
 * A leader may read without asking anybody while `isLocal` is true. Otherwise Raft first asks a majority whether this replica still leads. In
 * both cases the read waits until the engine has every write that was answered.
 *
 * A follower asks its leader for the index of the last committed entry, and waits until its own engine has that entry. The question or the
 * answer can get lost, and the leader can change. The follower then asks again, until the read is older than a lease.
 */
export class ReplicaReads {
  readonly #replica: ReadFacts
  readonly #proposer: Proposer
  readonly #deps: ReadDeps
  readonly #lease: Lease
  readonly #repeatTicks: number
  readonly #maxFollowerWaitMs: number
  readonly #pending: PendingReads
  #ticks = 0
  /** Until when followers may serve reads that they have asked this leader about. */
  #followersReadUntil: Instant = Number.NEGATIVE_INFINITY

  constructor(
    replica: ReadFacts,
    proposer: Proposer,
    deps: ReadDeps,
    { leaseMs, heartbeatTicks }: Pick<ReplicaOptions, 'leaseMs' | 'heartbeatTicks'>,
  ) {
    this.#replica = replica
    this.#proposer = proposer
    this.#deps = deps
    this.#lease = new Lease(leaseMs)
    this.#pending = new PendingReads(deps.random)
    this.#repeatTicks = heartbeatTicks
    // A follower that hears nothing for longer than this starts an election.
    this.#maxFollowerWaitMs = leaseMs
  }

  /** True when no read waits. */
  get isEmpty(): boolean {
    return this.#pending.isEmpty
  }

  /**
   * Resolves when the engine has every write that was answered before this call; `undefined` when it has them already. Rejects with a
   * NotLeaderError when this replica does not lead, or ceases to during the wait.
   */
  readable(): Promise<void> | undefined {
    const now = this.#deps.clock.now()
    if (!this.isLocal(now)) {
      const { stopped, isLeader, regionId, leader } = this.#replica
      return isLeader ? this.#ask() : Promise.reject(stopped ?? new NotLeaderError(regionId, leader))
    }
    // Renews the lease before it ends, so that later reads need not wait.
    if (this.#lease.isEnding(now)) this.#askForLease()
    // A follower may have applied more than this store, and shown it. Later reads must not see less.
    const mayBeSeen = now < this.#followersReadUntil ? this.#replica.node.status.committed : 0
    return this.#awaitApplied(Math.max(this.#proposer.answeredIndex, mayBeSeen))
  }

  /**
   * As `readable`, but a follower can do it, too. `read` is what a transaction reads: the store of the leader checks it. Also rejects with a
   * ReadIndexNotReadyError when the leader does not answer in time, and with an error of the `ReplicaReadGuard`.
   */
  readableAnywhere(read?: ReplicaRead): Promise<void> | undefined {
    return this.#replica.isLeader ? this.readable() : this.#ask(read)
  }

  /**
   * True when this leader may read without asking the other members. Three things must hold:
   * - It has applied an entry of its own term, and with it everything that was committed under earlier leaders.
   * - Its {@link Lease} is valid: no other replica can have been elected.
   * - No merge of this region is committed that is not applied here. After such a merge, the target may serve the region's keys.
   */
  isLocal(now: Instant): boolean {
    return this.hasEverything && this.#lease.isValid(this.#replica.term, now)
  }

  /**
   * True when this replica leads, as far as it knows, and has applied what was committed under earlier leaders. False once a merge into another
   * region is committed.
   */
  get hasEverything(): boolean {
    return this.#replica.isCaughtUp && !this.#isGivenAway
  }

  /** True when a write was answered that the engine does not have yet. */
  get isBehind(): boolean {
    return this.#proposer.answeredIndex > this.#appliedIndex
  }

  /**
   * True when a merge of this region into another is committed, but not applied here. Another store may have applied it already, and serve
   * the keys by the target. Raft knows of the commit before it hands out the entry, which has to be on this store's disk first.
   */
  get #isGivenAway(): boolean {
    const { prepareMergeIndex } = this.#proposer
    return prepareMergeIndex > this.#appliedIndex && this.#replica.node.status.committed >= prepareMergeIndex
  }

  get #appliedIndex(): LogIndex {
    return this.#replica.progress.applied.index
  }

  #ask(checked?: ReplicaRead): Promise<void> {
    return new Promise((resolve, reject) => {
      const { stopped, regionId } = this.#replica
      if (stopped === undefined) this.#replica.stir()
      if (stopped !== undefined || !this.#knowsLeader) {
        reject(stopped ?? new NotLeaderError(regionId, undefined))
        return
      }
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#pending.add({ askedAt: this.#deps.clock.now(), checked, settle })
      this.#deps.onWork()
    })
  }

  #askForLease(): void {
    if (!this.#pending.hasQuestion) this.#ask().catch(() => {})
  }

  get #knowsLeader(): boolean {
    return this.#replica.isLeader || this.#replica.leader !== undefined
  }

  #awaitApplied(index: LogIndex): Promise<void> | undefined {
    if (index <= this.#appliedIndex) return undefined
    return new Promise((resolve, reject) => {
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#pending.addAnswered(index, { askedAt: this.#deps.clock.now(), settle })
      this.#deps.onReaderWaits()
    })
  }

  /** Asks Raft for all reads that came since the last turn. The Raft of a follower asks the leader. */
  collect(): void {
    if (this.#pending.hasQuestion && this.#knowsLeader) this.#replica.node.readIndex(this.#pending.takeQuestion())
  }

  /**
   * To be called when a leader gets a question of a follower. Returns the message that Raft has to answer. Returns `undefined` when nothing
   * is left to do: a leader with a lease answers at once.
   */
  askedByFollower(message: Message): Message | undefined {
    const entry = message.entries[0]
    const question = entry && decodeReadQuestion(entry.data)
    const guard = this.#deps.readGuard()
    // The follower asks again. A store has no guard yet while it starts.
    if (question === undefined || (question.reads.length > 0 && guard === undefined)) return undefined
    // The index is taken after the check. So the log has every write that was no longer in the way of the check.
    const refused = question.reads.flatMap((read, position): RefusedRead[] => {
      const refusal = guard?.check(read)
      return refusal === undefined ? [] : [{ position, refusal }]
    })
    const entries = [{ ...entry!, data: encodeReadAnswer({ id: question.id, refused }) }]
    const now = this.#deps.clock.now()
    // Twice the time after which followers give up, because they notice it only with a tick.
    this.#followersReadUntil = now + 2 * this.#maxFollowerWaitMs
    const isLocal = this.isLocal(now)
    if (!isLocal || this.#lease.isEnding(now)) this.#askForLease()
    if (!isLocal) return { ...message, entries }
    const { node, meta, term, members } = this.#replica
    const to = members.byId(message.from)
    const index = node.status.committed
    if (to !== undefined) {
      node.tellCommitOf(index)
      const answer = newMessage('read-index-response', to.id, meta.id, term, { index, entries })
      this.#deps.tell(stamped(answer, this.#replica, to))
    }
    return undefined
  }

  /** To be called for each tick. A follower repeats questions that have no answer, and gives up reads that wait for too long. */
  ticked(): void {
    const { leadingTerm, regionId } = this.#replica
    // Reads of a leader that was deposed in this turn are left to `roleChanged`.
    if (leadingTerm !== undefined || this.#pending.isEmpty) return
    this.#pending.failOlder(this.#deps.clock.now() - this.#maxFollowerWaitMs, () => {
      return new ReadIndexNotReadyError(regionId, 'the leader does not answer, or its entries do not arrive')
    })
    if (++this.#ticks % this.#repeatTicks !== 0) return
    this.#pending.repeatOverdue()
    if (this.#pending.hasQuestion) this.#deps.onWork()
  }

  /**
   * To be called when the replica has another leader, or another role. All reads ask the new leader, so that it knows of them: see
   * `readable`.
   */
  leaderChanged(): void {
    if (this.#pending.isEmpty) return
    this.#pending.repeatAll()
    this.#deps.onWork()
  }

  /** To be called when Raft has answered a question: its leader led when it was asked, and the reads need the entries up to `index`. */
  answered(context: Uint8Array, index: LogIndex): void {
    const askedAt = this.#pending.answer(context, index, (refusal) => this.#errorOf(refusal))
    if (askedAt !== undefined && this.#replica.isLeader) this.#renew(askedAt)
    this.applied(this.#appliedIndex)
    if (this.#pending.waitsForApply) this.#deps.onReaderWaits()
  }

  /** To be called when entries up to `last` are committed. A majority has answered since they were proposed, which renews the lease. */
  committed(last: LogPosition): void {
    const { isLeader, term } = this.#replica
    const proposedAt = this.#proposer.committed(last)
    if (proposedAt !== undefined && isLeader && last.term === term) this.#renew(proposedAt)
  }

  /** To be called when entries up to and including `index` are applied. */
  applied(index: LogIndex): void {
    this.#pending.applied(index)
  }

  /** To be called when leadership is offered to another replica. */
  forfeit(term: Term): void {
    this.#lease.forfeit(term)
  }

  /** To be called when the replica gets another role. */
  roleChanged(wasLeader: boolean): void {
    this.#lease.expire()
    const { regionId, leader } = this.#replica
    // A follower that campaigns has lost its leader, and perhaps the way to all other members.
    if (wasLeader || !this.#knowsLeader) this.#pending.failAll(new NotLeaderError(regionId, leader))
  }

  /** To be called when the replica stops. */
  failAll(error: Error): void {
    this.#lease.expire()
    this.#pending.failAll(error)
  }

  #errorOf(refusal: Uint8Array): Error {
    const guard = this.#deps.readGuard()
    return guard?.errorOf(refusal) ?? new ReadIndexNotReadyError(this.#replica.regionId, 'the store is starting')
  }

  #renew(sentAt: Instant): void {
    // Another store may apply a split or merge first, and serve some of these keys by another region. After a split, that region can get a
    // leader there only when the present lease has ended. So the lease must not grow before the change is applied here.
    if (this.#proposer.reshapeIndex > this.#appliedIndex) return
    this.#lease.renew(this.#replica.term, sentAt)
  }
}
