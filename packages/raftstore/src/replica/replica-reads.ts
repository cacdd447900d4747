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
import { type AsyncReadyNode, Lease, type Message } from '@stratakv/raft'
import { newMessage } from '@stratakv/raft/internal'
import type { ApplyState, LogPosition } from '../region-state.ts'
import { decodeReadIndexContext, encodeReadIndexResult, type RejectedRead } from '../wire/read-index-context.ts'
import type { LeaderTiming } from './follower-limits.ts'
import { type SenderContext, toPeerMessage } from './outgoing-message.ts'
import { PendingReads } from './pending-reads.ts'
import type { Proposer } from './proposer.ts'
import type { ReplicaDeps } from './replica-options.ts'

// Linearizable reads without a log entry (Ongaro's dissertation, section 6.4). A read needs proof that there was no
// newer leader when it arrived, and then waits until the engine has reached an index:
//
// - A lease read takes the lease as proof, and waits for the last acknowledged write. Once a follower has asked for a
//   read index in this term, it waits for the commit index, because followers may expose unacknowledged entries.
// - ReadIndex takes a round of heartbeats as proof, and waits for the commit index. The reads of one poll round share a
//   request. A read never joins a request that was sent before it arrived.
//
// docs/reference/leases.md has the rules of the lease. The comments below cite them by number.

type ReadDeps = Pick<
  ReplicaDeps,
  'clock' | 'random' | 'notifyReady' | 'onReadBlocked' | 'send' | 'readGuard' | 'leases'
>

/** The live replica state that reads depend on. */
export interface ReadContext extends SenderContext {
  readonly isLeader: boolean
  /**
   * The term in which the replica is the leader, as last reported to `onRoleChange`; `undefined` if it is not the
   * leader.
   */
  readonly leaderTerm: Term | undefined
  readonly hasAppliedCurrentTerm: boolean
  readonly leader: Peer | undefined
  readonly peerTracker: { byId(id: PeerId): Peer | undefined }
  readonly stopped: RegionError | undefined
  readonly progress: ApplyState
  readonly node: Pick<AsyncReadyNode, 'status' | 'readIndex' | 'lastIndex' | 'expediteCommit'>
  /** Wakes up a hibernating region. */
  onActivity(): void
}

/**
 * Decides when a replica may read its region from the local engine.
 *
 * A leader serves lease reads while `canReadLocally` is true. Otherwise it first confirms its leadership with a quorum
 * (ReadIndex). In both cases the read waits until every acknowledged write is in the engine.
 *
 * A follower requests the commit index from its leader, and waits until it has applied that index. If the request or
 * the response is lost, or the leader changes, the follower retries. The read fails once it has waited for nearly an
 * election timeout.
 */
export class ReplicaReads {
  readonly #replica: ReadContext
  readonly #proposer: Proposer
  readonly #deps: ReadDeps
  readonly #lease: Lease
  readonly #retryTicks: number
  readonly #maxFollowerWaitMs: number
  readonly #pending: PendingReads
  #ticks = 0
  /**
   * The last term in which a follower asked this replica for a read index. No timeout can end its effect: a paused
   * follower may serve its read at any later time, and a slow leader may take any time to apply what that read has seen.
   */
  #followerReadTerm: Term | undefined

  constructor(
    replica: ReadContext,
    proposer: Proposer,
    deps: ReadDeps,
    { baseTickMs, electionTicks, heartbeatTicks }: LeaderTiming,
  ) {
    this.#replica = replica
    this.#proposer = proposer
    this.#deps = deps
    this.#lease = new Lease(deps.leases.durationMs)
    this.#pending = new PendingReads(deps.random)
    this.#retryTicks = heartbeatTicks
    // A follower that hears nothing from its leader for much longer starts an election.
    this.#maxFollowerWaitMs = (electionTicks - 1) * baseTickMs
  }

  /** True if no read is waiting. */
  get isEmpty(): boolean {
    return this.#pending.isEmpty
  }

  /**
   * Resolves when every write acknowledged before this call is in the engine. Returns `undefined` if there is no need
   * to wait. Rejects with a NotLeaderError if this replica is not the leader, or steps down during the wait.
   */
  waitReadable(): Promise<void> | undefined {
    const now = this.#deps.clock.now()
    if (!this.canReadLocally(now)) {
      const { stopped, isLeader, regionId, leader } = this.#replica
      return isLeader ? this.#requestReadIndex() : Promise.reject(stopped ?? new NotLeaderError(regionId, leader))
    }
    // Renews the lease before it expires, so that later reads need not wait.
    if (this.#lease.needsRenewal(now)) this.#requestLeaseRenewal()
    return this.#awaitApplied(this.#visibleIndex)
  }

  /**
   * Like `waitReadable`, but also works on a follower. `read` describes a transactional read, which the leader's store
   * checks. Also rejects with a ReadIndexNotReadyError if the leader does not respond in time, or with an error from
   * the `ReplicaReadGuard`.
   */
  waitReplicaReadable(read?: ReplicaRead): Promise<void> | undefined {
    return this.#replica.isLeader ? this.waitReadable() : this.#requestReadIndex(read)
  }

  /**
   * True if this leader may serve a lease read. Three conditions must hold:
   * - It has applied an entry of its own term, and therefore everything that was committed under earlier leaders.
   * - Its {@link Lease} is valid, so no other replica can have been elected.
   * - No split, merge or conf change is waiting to be applied (rule 5). Another store may apply it first, and then serve
   *   some of the keys from another region, or elect a leader without the voters that have backed the lease.
   */
  canReadLocally(now: Instant): boolean {
    const { hasAppliedCurrentTerm, term } = this.#replica
    if (!hasAppliedCurrentTerm || this.#proposer.epochChangeIndex > this.#appliedIndex) return false
    return this.#lease.isValid(term, { at: now, unixMs: this.#deps.clock.unixMs() })
  }

  /**
   * True if this replica believes it is the leader and has applied everything committed under earlier leaders. False
   * once a merge into another region is committed.
   */
  get isUpToDateLeader(): boolean {
    return this.#replica.hasAppliedCurrentTerm && !this.#isMergeCommitted
  }

  /** True if a write that a client may know of has not reached the engine yet. */
  get hasUnappliedVisibleWrites(): boolean {
    return this.#visibleIndex > this.#appliedIndex
  }

  /**
   * The last entry that a client may know of: its write was acknowledged, or a follower has applied it before this
   * leader and served a read from it. Later reads must not see an older state.
   */
  get #visibleIndex(): LogIndex {
    const { term, node } = this.#replica
    return this.#followerReadTerm === term ? node.status.committed : this.#proposer.ackedIndex
  }

  /**
   * True if this region's PrepareMerge is committed but not applied locally. Another store may already have applied the
   * merge and be serving these keys from the target region. The check uses Raft's commit index, which can advance
   * before Raft hands out the entry for applying, because the entry must first be persisted locally.
   */
  get #isMergeCommitted(): boolean {
    const { prepareMergeIndex } = this.#proposer
    return prepareMergeIndex > this.#appliedIndex && this.#replica.node.status.committed >= prepareMergeIndex
  }

  get #appliedIndex(): LogIndex {
    return this.#replica.progress.applied.index
  }

  #requestReadIndex(replicaRead?: ReplicaRead): Promise<void> {
    return new Promise((resolve, reject) => {
      const { stopped, regionId } = this.#replica
      if (stopped === undefined) this.#replica.onActivity()
      if (stopped !== undefined || !this.#knowsLeader) {
        reject(stopped ?? new NotLeaderError(regionId, undefined))
        return
      }
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#pending.add({ requestedAt: this.#deps.clock.now(), replicaRead, settle })
      this.#deps.notifyReady()
    })
  }

  #requestLeaseRenewal(): void {
    if (!this.#pending.hasUnconfirmedReads) this.#requestReadIndex().catch(() => {})
  }

  get #knowsLeader(): boolean {
    return this.#replica.isLeader || this.#replica.leader !== undefined
  }

  #awaitApplied(index: LogIndex): Promise<void> | undefined {
    if (index <= this.#appliedIndex) return undefined
    return new Promise((resolve, reject) => {
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#pending.addWithIndex(index, { requestedAt: this.#deps.clock.now(), settle })
      this.#deps.onReadBlocked()
    })
  }

  /** Issues one ReadIndex request for all reads since the last poll round. A follower forwards it to the leader. */
  flush(): void {
    if (!this.#pending.hasUnsentReads || !this.#knowsLeader) return
    // The reads of a deposed leader are about to fail. The new leader would take them for follower reads.
    const { leaderTerm, isLeader, node } = this.#replica
    if (leaderTerm !== undefined && !isLeader) return
    const { clock } = this.#deps
    node.readIndex(this.#pending.takeRequest({ at: clock.now(), unixMs: clock.unixMs() }))
  }

  /**
   * Handles a follower's ReadIndex request on the leader. Returns the message to step into Raft, or `undefined` if
   * there is nothing left to do: a leader with a valid lease responds immediately.
   */
  onFollowerReadIndex(message: Message): Message | undefined {
    const entry = message.entries[0]
    const request = entry && decodeReadIndexContext(entry.data)
    const guard = this.#deps.readGuard()
    // Drop the request if it cannot be decoded, or if it needs the read guard, which is not yet installed while the
    // store is starting. The follower will retry.
    if (request === undefined || (request.reads.length > 0 && guard === undefined)) return undefined

    // The read index is taken after the guard has checked for memory locks, so it covers every write whose lock was
    // released before the check.
    const rejected = request.reads.flatMap((read, position): RejectedRead[] => {
      const rejection = guard?.check(read)
      return rejection === undefined ? [] : [{ position, rejection }]
    })
    const entries = [{ ...entry!, data: encodeReadIndexResult({ id: request.id, rejected }) }]

    this.#followerReadTerm = this.#replica.term
    const now = this.#deps.clock.now()
    const canReadLocally = this.canReadLocally(now)
    if (!canReadLocally || this.#lease.needsRenewal(now)) this.#requestLeaseRenewal()
    if (!canReadLocally) return { ...message, entries }

    const { node, meta, term, peerTracker } = this.#replica
    const to = peerTracker.byId(message.from)
    const index = node.status.committed
    if (to !== undefined) {
      node.expediteCommit(index)
      const response = newMessage('read-index-response', to.id, meta.id, term, { index, entries })
      this.#deps.send(toPeerMessage(response, this.#replica, to))
    }
    return undefined
  }

  /** On a follower, retries requests without a response and fails reads that have timed out. */
  onTick(): void {
    const { leaderTerm, regionId } = this.#replica
    // Use `leaderTerm`, not `isLeader`: if the leader was deposed in this poll round, `onRoleChange` has yet to run
    // and will fail its pending reads.
    if (leaderTerm !== undefined || this.#pending.isEmpty) return
    this.#pending.failOlderThan(this.#deps.clock.now() - this.#maxFollowerWaitMs, () => {
      return new ReadIndexNotReadyError(regionId, "timed out waiting for the leader's read index or log entries")
    })
    if (++this.#ticks % this.#retryTicks !== 0) return
    this.#pending.retryUnacknowledged()
    if (this.#pending.hasUnsentReads) this.#deps.notifyReady()
  }

  /**
   * Must be called when the leader, the role or the term changes. All pending reads are resent, because the leader of
   * the new term must know that followers are serving reads; see `#followerReadTerm`.
   */
  onLeaderChange(): void {
    if (this.#pending.isEmpty) return
    this.#pending.retryAll()
    this.#deps.notifyReady()
  }

  /**
   * Handles a read state from Raft: leadership was confirmed after the request, and the reads need the entries up to
   * `index`.
   */
  onReadIndex(context: Uint8Array, index: LogIndex): void {
    const sentAt = this.#pending.onResponse(context, index, (rejection) => this.#toReadError(rejection))
    if (sentAt !== undefined && this.#replica.isLeader) this.#lease.renew(this.#replica.term, sentAt)
    this.onApplied(this.#appliedIndex)
    if (this.#pending.isWaitingForApply) this.#deps.onReadBlocked()
  }

  /**
   * Must be called when entries up to `last` are committed. Renews the lease from the time at which the entries were
   * proposed, because their commit proves that a quorum accepted this leader after that time.
   */
  onCommitted(last: LogPosition): void {
    const { isLeader, term } = this.#replica
    const proposedAt = this.#proposer.markCommitted(last)
    if (proposedAt !== undefined && isLeader && last.term === term) this.#lease.renew(term, proposedAt)
  }

  /** Must be called when entries up to and including `index` are applied. */
  onApplied(index: LogIndex): void {
    this.#pending.onApplied(index)
  }

  /** Must be called before Raft steps a response, with the lease duration that it states (rule 2). */
  onResponse(from: PeerId, leaseMs = 0): void {
    const { leases, clock } = this.#deps
    if (leaseMs >= leases.durationMs || this.#replica.peerTracker.byId(from)?.role === 'learner') return
    this.#lease.limit(leaseMs, clock.now())
  }

  /** Must be called when a conf change is applied. Only the new voters can back the next lease (rule 5). */
  onConfChange(): void {
    this.#lease.limit(0, this.#deps.clock.now())
  }

  /** Must be called when a leader transfer sends `timeout-now`. */
  revokeLease(term: Term): void {
    this.#lease.revoke(term)
  }

  onRoleChange(wasLeader: boolean): void {
    this.#lease.expire()
    if (this.#pending.isEmpty) return
    const { regionId, leader } = this.#replica
    // Fail pending reads if this replica was the leader or now knows no leader. A follower that campaigns has lost its
    // leader and may be partitioned from all other peers, so its reads may never get a response.
    if (wasLeader || !this.#knowsLeader) this.#pending.failAll(new NotLeaderError(regionId, leader))
  }

  /** Must be called when the replica stops. */
  failAll(error: Error): void {
    this.#lease.expire()
    this.#pending.failAll(error)
  }

  #toReadError(rejection: Uint8Array): Error {
    const guard = this.#deps.readGuard()
    return guard?.toError(rejection) ?? new ReadIndexNotReadyError(this.#replica.regionId, 'the store is starting')
  }
}
