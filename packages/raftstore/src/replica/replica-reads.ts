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

/** The live replica state that reads depend on. */
export interface ReadFacts extends SenderFacts {
  readonly isLeader: boolean
  /** `undefined` unless the replica is the leader, as last reported to `onRoleChange`. */
  readonly leadingTerm: Term | undefined
  readonly isCaughtUp: boolean
  readonly leader: Peer | undefined
  readonly members: { byId(id: PeerId): Peer | undefined }
  readonly stopped: RegionError | undefined
  readonly progress: ApplyProgress
  readonly node: Pick<ReadyNumbersNode, 'status' | 'readIndex' | 'lastIndex' | 'tellCommitOf'>
  /** Wakes up a hibernating region. */
  stir(): void
}

/**
 * Decides when a replica may read its region from the local engine.
 *
 * A leader serves lease reads while `canReadLocally` is true. Otherwise it first confirms its leadership with a quorum
 * (ReadIndex). In both cases the read waits until every acknowledged write is in the engine.
 *
 * A follower requests the commit index from its leader, and waits until it has applied that index. The request or the
 * response can be lost, and the leader can change. The follower then retries, until the read is older than a lease.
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
  /** Until when followers may serve reads with a read index from this leader. */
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
    // A follower that receives nothing for longer than this starts an election.
    this.#maxFollowerWaitMs = leaseMs
  }

  /** True if no read is waiting. */
  get isEmpty(): boolean {
    return this.#pending.isEmpty
  }

  /**
   * Resolves when every write acknowledged before this call is in the engine; returns `undefined` if that is already
   * so. Rejects with a NotLeaderError if this replica is not the leader, or steps down during the wait.
   */
  readable(): Promise<void> | undefined {
    const now = this.#deps.clock.now()
    if (!this.isLocal(now)) {
      const { stopped, isLeader, regionId, leader } = this.#replica
      return isLeader ? this.#ask() : Promise.reject(stopped ?? new NotLeaderError(regionId, leader))
    }
    // Renews the lease before it expires, so that later reads need not wait.
    if (this.#lease.isEnding(now)) this.#askForLease()
    // A follower may have applied more than this store and served it. Later reads must not see an older state.
    const mayBeSeen = now < this.#followersReadUntil ? this.#replica.node.status.committed : 0
    return this.#awaitApplied(Math.max(this.#proposer.answeredIndex, mayBeSeen))
  }

  /**
   * Like `readable`, but also works on a follower. `read` describes a transactional read, which the leader's store
   * checks. Also rejects with a ReadIndexNotReadyError if the leader does not respond in time, or with an error from
   * the `ReplicaReadGuard`.
   */
  readableAnywhere(read?: ReplicaRead): Promise<void> | undefined {
    return this.#replica.isLeader ? this.readable() : this.#ask(read)
  }

  /**
   * True if this leader may serve a lease read. Three things must hold:
   * - It has applied an entry of its own term, and with it everything that was committed under earlier leaders.
   * - Its {@link Lease} is valid: no other replica can have been elected.
   * - No merge of this region is committed that is not applied here. After such a merge, the target may serve the
   *   region's keys.
   */
  isLocal(now: Instant): boolean {
    return this.hasEverything && this.#lease.isValid(this.#replica.term, now)
  }

  /**
   * True if this replica believes it is the leader and has applied everything committed under earlier leaders. False
   * once a merge into another region is committed.
   */
  get hasEverything(): boolean {
    return this.#replica.isCaughtUp && !this.#isGivenAway
  }

  /** True if an acknowledged write has not reached the engine yet. */
  get isBehind(): boolean {
    return this.#proposer.answeredIndex > this.#appliedIndex
  }

  /**
   * True if this region's PrepareMerge is committed but not applied locally. Another store may already have applied the
   * merge and serve the keys from the target. Raft knows of the commit before it returns the entry, which must first be
   * persisted locally.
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

  /** Issues one ReadIndex request for all reads since the last poll round. A follower forwards it to the leader. */
  collect(): void {
    if (this.#pending.hasQuestion && this.#knowsLeader) this.#replica.node.readIndex(this.#pending.takeQuestion())
  }

  /**
   * Handles a follower's ReadIndex request on the leader. Returns the message to step into Raft, or `undefined` if
   * there is nothing left to do: a leader with a valid lease responds immediately.
   */
  askedByFollower(message: Message): Message | undefined {
    const entry = message.entries[0]
    const question = entry && decodeReadQuestion(entry.data)
    const guard = this.#deps.readGuard()
    // The follower will retry. A store has no guard yet during startup.
    if (question === undefined || (question.reads.length > 0 && guard === undefined)) return undefined
    // The read index is taken after the check, so it covers every write whose lock the check no longer saw.
    const refused = question.reads.flatMap((read, position): RefusedRead[] => {
      const refusal = guard?.check(read)
      return refusal === undefined ? [] : [{ position, refusal }]
    })
    const entries = [{ ...entry!, data: encodeReadAnswer({ id: question.id, refused }) }]
    const now = this.#deps.clock.now()
    // Twice the follower's timeout, because followers check it only on a tick.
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

  /** On a follower, retries requests without a response and fails reads that have timed out. */
  ticked(): void {
    const { leadingTerm, regionId } = this.#replica
    // Reads of a leader that was deposed in this poll round are left to `onRoleChange`.
    if (leadingTerm !== undefined || this.#pending.isEmpty) return
    this.#pending.failOlder(this.#deps.clock.now() - this.#maxFollowerWaitMs, () => {
      return new ReadIndexNotReadyError(regionId, "timed out waiting for the leader's read index or log entries")
    })
    if (++this.#ticks % this.#repeatTicks !== 0) return
    this.#pending.repeatOverdue()
    if (this.#pending.hasQuestion) this.#deps.onWork()
  }

  /**
   * Must be called when the leader or the role changes. All reads are resent to the new leader, so that it knows of
   * them: see `readable`.
   */
  leaderChanged(): void {
    if (this.#pending.isEmpty) return
    this.#pending.repeatAll()
    this.#deps.onWork()
  }

  /**
   * Handles a read state from Raft: leadership was confirmed after the request, and the reads need the entries up to
   * `index`.
   */
  answered(context: Uint8Array, index: LogIndex): void {
    const askedAt = this.#pending.answer(context, index, (refusal) => this.#errorOf(refusal))
    if (askedAt !== undefined && this.#replica.isLeader) this.#renew(askedAt)
    this.applied(this.#appliedIndex)
    if (this.#pending.waitsForApply) this.#deps.onReaderWaits()
  }

  /**
   * Must be called when entries up to `last` are committed. A quorum has responded since they were proposed, which
   * renews the lease.
   */
  committed(last: LogPosition): void {
    const { isLeader, term } = this.#replica
    const proposedAt = this.#proposer.committed(last)
    if (proposedAt !== undefined && isLeader && last.term === term) this.#renew(proposedAt)
  }

  /** Must be called when entries up to and including `index` are applied. */
  applied(index: LogIndex): void {
    this.#pending.applied(index)
  }

  /** Must be called when a leader transfer sends `timeout-now`. */
  forfeit(term: Term): void {
    this.#lease.forfeit(term)
  }

  roleChanged(wasLeader: boolean): void {
    this.#lease.expire()
    const { regionId, leader } = this.#replica
    // A follower that campaigns has lost its leader, and may be partitioned from all other peers.
    if (wasLeader || !this.#knowsLeader) this.#pending.failAll(new NotLeaderError(regionId, leader))
  }

  /** Must be called when the replica stops. */
  failAll(error: Error): void {
    this.#lease.expire()
    this.#pending.failAll(error)
  }

  #errorOf(refusal: Uint8Array): Error {
    const guard = this.#deps.readGuard()
    return guard?.errorOf(refusal) ?? new ReadIndexNotReadyError(this.#replica.regionId, 'the store is starting')
  }

  #renew(sentAt: Instant): void {
    // Another store may apply a split or merge first, and serve some of these keys from another region. After a split,
    // that region can elect a leader there only once the current lease has expired. So the lease must not be extended
    // before the change is applied locally.
    if (this.#proposer.reshapeIndex > this.#appliedIndex) return
    this.#lease.renew(this.#replica.term, sentAt)
  }
}
