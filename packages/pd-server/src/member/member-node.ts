import type { Clock, Instant, LogIndex, Random, Term } from '@stratakv/core'
import { assert, checksInvariants, queueMicrotask } from '@stratakv/core/internal'
import {
  AsyncReadyNode,
  type ClockReading,
  type ConfChangeSingle,
  type Entry,
  type Message,
  type NumberedReady,
  RaftError,
  type RaftStatus,
  type Snapshot,
} from '@stratakv/raft'
import { newMessage } from '@stratakv/raft/internal'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { pdBusyError } from '../errors.ts'
import { decodeRecord, encodeRecord, type MetadataChange } from '../metadata-format.ts'
import type { MetadataStore } from '../metadata-store.ts'
import { validateChanges } from '../metadata-validation.ts'
import { encodeDecimal, metadataKeys } from '../persisted-values.ts'
import { FollowerMonitor } from './follower-monitor.ts'
import { encodeApplyState, groupKeys, type MemberApplyState } from './group-records.ts'
import { LeaderDiskMonitor } from './leader-disk-monitor.ts'
import { LeaderLease } from './leader-lease.ts'
import { memberLogError, PdNotLeaderError } from './member-errors.ts'
import type { MemberId } from './member-info.ts'
import type { MemberRaftLog } from './member-raft-log.ts'
import { type MemberTiming, restartGuardMs } from './member-timing.ts'
import { Proposals } from './proposals.ts'
import type { MetadataEntries } from './snapshot-transfer.ts'
import { VoteGuard } from './vote-guard.ts'

export interface MemberNodeDeps {
  readonly clock: Clock
  readonly random: Random
  /** Called with the duration of each synced write to the Raft log. */
  readonly onLogSynced?: (durationMs: number) => void
  /** The state machine. Its file stores the applied index atomically with the applied data. */
  readonly store: MetadataStore
  readonly log: MemberRaftLog
  readonly applyState: MemberApplyState
  readonly send: (message: Message) => void
  /** Called at the end of each poll round, after all its messages were passed to `send`. */
  readonly flush: () => void
  /** Called when the role, the leader, the lease or the membership may have changed. */
  readonly onChange: () => void
  /** Called when a disk write has failed. The Raft node has stopped permanently. */
  readonly onFailed: (error: Error) => void
}

export interface MemberNodeOptions extends MemberTiming {
  readonly id: MemberId
  /**
   * - `new`: this member has never had a leader.
   * - `creator`: this member has just created the group, so there can be no other leader yet.
   * - `restored`: this member has restarted, and may have followed a leader before the restart.
   */
  readonly startup: 'new' | 'creator' | 'restored'
}

/** Maximum number of pending proposals. Further ones are rejected. */
const maxProposalCount = 10_000
/** Maximum total size of uncommitted entries. */
const maxUncommittedBytes = 64 * 1024 * 1024
/**
 * Maximum total size of the entries being applied. An entry has at least 16 bytes, so this limit also bounds the number
 * of entries, which keeps the metadata store's commit queue from overflowing.
 */
const maxApplyingBytes = 1024 * 1024
/** The leader renews its lease at least this often per lease, so that a few slow responses do not interrupt it. */
const minRenewalsPerLease = 4
/** A pause of this process counts as at most this fraction of the election timeout. */
const maxPauseFraction = 1 / 8
/**
 * A leader's disk has stalled if it applies no committed entry for this fraction of the election timeout. By default
 * that is 1.5 s, of which the rest of the TSO window covers 1 s.
 */
const maxStallFraction = 3 / 4
/**
 * If the followers' disks are slow too, a stall must also last as long as this many writes, because rotating the log or
 * rewriting the metadata takes several syncs. That lengthens the limit by a factor of at most `maxStallFactor`.
 */
const writesPerStall = 16
const maxStallFactor = 3

/**
 * - `running`: Readies are handled. One that has a snapshot leads to `restoring`.
 * - `restoring`: a snapshot is replacing the log and the metadata. Messages are still stepped, but no other Ready is
 *   in flight and no compaction starts. Leads back to `running`.
 * - `stopped`: follows either state after `stop` or a failure, and is final. There is no lease and no pending proposal.
 */
type MemberNodeState = 'running' | 'restoring' | 'stopped'

interface PendingReady {
  readonly ready: NumberedReady
  isDurable: boolean
}

/**
 * One member's Raft node, with the metadata as its state machine. Each log entry is one metadata commit.
 *
 * All I/O is asynchronous: messages, ticks and proposals schedule a poll round, which starts the writes to the log and
 * the metadata. Raft keeps running meanwhile, so a slow disk delays entries but not heartbeats.
 */
export class MemberNode {
  readonly followers: FollowerMonitor
  readonly disk = new LeaderDiskMonitor()
  readonly #deps: MemberNodeDeps
  readonly #options: MemberNodeOptions
  readonly #node: AsyncReadyNode
  readonly #lease: LeaderLease
  readonly #voteGuard: VoteGuard
  readonly #proposals = new Proposals()
  /** Readies that are not yet durable, or that wait for an earlier Ready to become durable. Oldest first. */
  readonly #unpersisted: PendingReady[] = []
  /** Apply state as of the last durably applied entry. Its index advances by one, except at a snapshot. */
  #applyState: MemberApplyState
  /** Membership as of the last entry submitted to the metadata store. */
  #confState: MemberApplyState['confState']
  /** The number of entries that were submitted to the metadata store and are not yet durable. 0 while `restoring`. */
  #applyingCount = 0
  /** The data of the snapshot that Raft has accepted, until its restore begins. */
  #receivedSnapshot: { readonly index: LogIndex; readonly entries: MetadataEntries } | undefined
  /** The last term in which this member sent MsgTimeoutNow. */
  #transferTerm: Term = 0
  /** The vote requests with which a restarted leader asks to be re-elected, while that campaign lasts. */
  #reelectionRequests: Message[] | undefined
  /** Ticks for which committed entries have waited without one being applied. */
  #stalledTicks = 0
  /** When a confirmation last left this member with a valid lease. */
  #leaseRenewedAt: Instant = Number.NEGATIVE_INFINITY
  #lastRenewal: ClockReading = { at: Number.NEGATIVE_INFINITY, unixMs: Number.NEGATIVE_INFINITY }
  #isPollScheduled = false
  #state: MemberNodeState = 'running'

  constructor(deps: MemberNodeDeps, options: MemberNodeOptions) {
    const { log, clock, random, applyState } = deps
    const { id, tickMs, heartbeatTicks, electionTicks, leaseMs, startup } = options
    this.#deps = deps
    this.#options = options
    this.#applyState = applyState
    this.#confState = applyState.confState
    this.#lease = new LeaderLease(clock, leaseMs)
    this.followers = new FollowerMonitor(electionTicks)
    this.#voteGuard = new VoteGuard(maxPauseFraction * electionTicks * tickMs)

    this.#node = new AsyncReadyNode(
      { storage: log.storage, confChangeCodec: eraftConfChangeCodec, random },
      {
        id,
        electionTicks,
        heartbeatTicks,
        ...(applyState.index > 0 && { applied: applyState.index }),
        maxMessageBytes: maxApplyingBytes,
        maxApplyingBytes,
        maxUncommittedBytes,
        maxInflightCount: 64,
        stepDownOnRemoval: false,
        avoidSplitVotes: true,
        takeBuffers: true,
      },
    )

    // Campaign immediately if there can be no other leader. A sole voter needs the guard too, because its log may have
    // added others. Raft then refuses the campaign.
    const isSoleVoter = applyState.confState.voters.length === 1 && applyState.confState.voters[0] === id
    if (startup === 'restored') this.#voteGuard.extend(restartGuardMs, clock.now())
    if (isSoleVoter || startup === 'creator') this.#node.campaign()
    else if (startup === 'restored' && log.hasLedInTerm) this.#seekReelection()
    this.#schedulePoll()
  }

  get status(): RaftStatus {
    return this.#node.status
  }

  /** Replication progress of the other members, while this one is the leader. */
  get progress(): AsyncReadyNode['progress'] {
    return this.#node.progress
  }

  get applyState(): MemberApplyState {
    return this.#applyState
  }

  /** 0 when no leader is known. */
  get leader(): MemberId {
    return this.#state === 'stopped' ? 0 : this.#node.leader
  }

  /**
   * The current term, if this member is the leader and has applied all entries committed in earlier terms; otherwise
   * `undefined`. A newer leader may already exist: only {@link MemberNode.holdsLease} rules that out.
   */
  get activeLeaderTerm(): Term | undefined {
    const { role, term } = this.#node
    return this.#state !== 'stopped' && role === 'leader' && this.#applyState.term === term ? term : undefined
  }

  /** True if this member is the leader in `term` and no other member can have been elected. */
  holdsLease(term: Term): boolean {
    return this.activeLeaderTerm === term && this.#lease.isValid(term)
  }

  /**
   * True if the lease of `term` has expired, but a renewal can still be expected. That ends with a leader transfer, and
   * two election timeouts after the last renewal, which is the longest that Raft's quorum check takes.
   */
  expectsLeaseRenewal(term: Term): boolean {
    if (this.activeLeaderTerm !== term || this.#transferTerm === term || this.#lease.isValid(term)) return false
    const { electionTicks, tickMs } = this.#options
    // Do not count ticks here: on a busy event loop they are late, and clients would wait for a deposed leader.
    return this.#deps.clock.now() - this.#leaseRenewedAt < 2 * electionTicks * tickMs
  }

  /** True if this member's disk keeps it from applying entries that a quorum has made durable. */
  get isDiskStalled(): boolean {
    const { electionTicks, tickMs } = this.#options
    const minTicks = maxStallFraction * electionTicks
    const slowDiskTicks = Math.min((writesPerStall * this.disk.quorumLatencyMs) / tickMs, maxStallFactor * minTicks)
    return this.#stalledTicks >= Math.max(minTicks, slowDiskTicks)
  }

  tick(): void {
    if (this.#state === 'stopped') return
    this.#abdicateIfUnanswered()
    this.#tickElection()
    this.#stalledTicks = this.#node.status.committed > this.#applyState.index ? this.#stalledTicks + 1 : 0
    const { role, term } = this.#node
    this.followers.tick(role === 'leader' ? this.#node.progress : new Map(), this.#node.status.committed)
    // The leader transfer was aborted, but its MsgTimeoutNow may still reach the target. This leader can therefore
    // never hold a lease again in this term, so it steps down.
    const hasTransferFailed = role === 'leader' && this.#transferTerm === term && this.#node.status.transferee === 0
    if (hasTransferFailed) this.#node.stepDown()
    if (this.#isRenewalDue) this.#renewLease()
    if (this.#state !== 'restoring') this.#watch(this.#deps.log.maybeCompact(this.#applyState.index))
    this.#schedulePoll()
    this.#deps.onChange()
  }

  /** Raft's own timers run only while the vote guard is inactive. They repeat an election that has failed. */
  #tickElection(): void {
    if (this.#node.role !== 'candidate') this.#reelectionRequests = undefined
    const requests = this.#voteGuard.tick(this.#deps.clock.now())
    if (requests !== undefined) this.#startElection(requests)
    else if (!this.#voteGuard.isActive) this.#node.tick()
    else for (const request of this.#reelectionRequests ?? []) this.#deps.send(request)
  }

  /**
   * Only as many voters as form a quorum, those with the greatest ids, time out together. The others wait a little longer,
   * because two candidates could otherwise win their pre-votes and split the vote.
   */
  #electionTimeoutMs(leader: MemberId): number {
    const { id, electionTicks, heartbeatTicks, tickMs } = this.#options
    const { voters } = this.#confState
    const rank = voters.filter((voter) => voter > id && voter !== leader).length
    return (electionTicks + (2 * rank > voters.length ? heartbeatTicks : 0)) * tickMs
  }

  /**
   * Campaigns without a random delay: Raft's `avoidSplitVotes` breaks the tie between simultaneous pre-votes.
   * @param requests the vote requests of the members whose guards have ended earlier
   */
  #startElection(requests: readonly Message[]): void {
    this.#reelectionRequests = undefined
    this.#node.forgetLeader()
    this.#node.addMissedTicks(this.#options.electionTicks)
    this.#node.campaign()
    for (const request of requests) this.step(request)
  }

  /**
   * The leader of a term may be elected for the next term at once, as in a transfer to itself: its lease has ended with
   * its process, and earlier leases before its election. If another member has won a later term, it cannot win.
   */
  #seekReelection(): void {
    const { id } = this.#options
    this.#reelectionRequests = []
    // Raft requires another node as the sender, but does not use it.
    const sender = this.#confState.voters.find((voter) => voter !== id)!
    this.#node.step(newMessage('timeout-now', id, sender, this.#node.term))
  }

  /**
   * A leader that no voter has answered for an election timeout tells one of them to take over, and steps down. If only
   * its inbound traffic is lost, its heartbeats have kept their vote guards active.
   */
  #abdicateIfUnanswered(): void {
    const { id } = this.#options
    const others = this.#confState.voters.filter((voter) => voter !== id)
    if (this.#node.role !== 'leader' || others.length === 0) return
    if (!others.every((voter) => this.followers.isSilent(voter))) return
    const matchOf = (voter: MemberId) => this.#node.progress.get(voter)?.match ?? 0
    const successor = others.reduce((best, voter) => (matchOf(voter) > matchOf(best) ? voter : best))
    this.#send([newMessage('timeout-now', successor, id, this.#node.term)])
    this.#node.stepDown()
  }

  /** Reclaims disk space used by the Raft log. */
  async purge(): Promise<void> {
    if (this.#state === 'stopped') return
    const needsCompaction = await this.#deps.log.purge()
    if (needsCompaction && this.#state === 'running') await this.#deps.log.compact(this.#applyState.index)
  }

  /** @param entries the snapshot data, if the message is a snapshot */
  step(message: Message, entries?: MetadataEntries): void {
    // Forwarded proposals are dropped: they could overwrite what a later leader has written.
    if (this.#state === 'stopped' || message.type === 'propose' || this.#voteGuard.defer(message)) return
    // The snapshot data is passed separately from the snapshot message. Drop a message that comes without its data.
    if (message.type === 'snapshot' && entries === undefined) return

    if (message.type === 'heartbeat-response' || message.type === 'append-response')
      this.followers.onResponse(message.from)
    const isFromLeader = message.type === 'heartbeat' || message.type === 'append' || message.type === 'snapshot'
    if (isFromLeader && message.term >= this.#node.term)
      this.#voteGuard.extend(this.#electionTimeoutMs(message.from), this.#deps.clock.now())
    const wasSnapshotPending = this.#node.pendingSnapshot?.index === message.snapshot?.index
    try {
      this.#node.step(message)
    } catch (error) {
      if (error instanceof RaftError && error.code === 'RAFT_LOG_REGRESSED')
        this.#fail(memberLogError(error.message, 'outdated'))
      // The sender is unknown because the two members have not yet applied the same membership changes.
      else if (!(error instanceof RaftError && error.code === 'RAFT_PEER_NOT_FOUND')) throw error
    }

    const pendingSnapshot = this.#node.pendingSnapshot
    if (
      entries !== undefined &&
      !wasSnapshotPending &&
      pendingSnapshot !== undefined &&
      pendingSnapshot.index === message.snapshot?.index
    ) {
      this.#receivedSnapshot = { index: pendingSnapshot.index, entries }
    }
    this.#schedulePoll()
  }

  /** Must be called before the messages of another member are stepped. See {@link MemberTiming.leaseMs}. */
  limitLease(id: MemberId, leaseMs: number): void {
    this.#lease.limit(id, leaseMs)
  }

  reportUnreachable(id: MemberId): void {
    if (this.#state === 'stopped') return
    this.#node.reportUnreachable(id)
    this.#schedulePoll()
  }

  reportSnapshot(id: MemberId, succeeded: boolean): void {
    if (this.#state === 'stopped') return
    this.#node.reportSnapshot(id, succeeded)
    this.#schedulePoll()
  }

  /**
   * Proposes metadata changes. Resolves when they are committed and durably applied on this member.
   * @throws PdNotLeaderError, PD_BUSY, PD_LIMIT, PD_INVALID_METADATA
   */
  propose(changes: readonly MetadataChange[]): Promise<void> {
    return this.#propose('normal', changes, (record) => this.#node.propose(record))
  }

  /**
   * Proposes a membership change, with metadata changes that are applied atomically with it.
   * @throws PdNotLeaderError, PD_BUSY, PD_MEMBER_CHANGE
   */
  proposeConfChange(changes: readonly ConfChangeSingle[], metadataChanges: readonly MetadataChange[]): Promise<void> {
    return this.#propose('conf-change-v2', metadataChanges, (context) => {
      this.#node.proposeConfChange(
        'conf-change-v2',
        eraftConfChangeCodec.encode({ transition: 'auto', changes, context }),
      )
    })
  }

  /** Makes this member a follower, if it is the leader. */
  stepDown(): void {
    if (this.#state === 'stopped') return
    this.#node.stepDown()
    this.#schedulePoll()
  }

  /** Transfers leadership to a voter once its log has caught up. */
  transferLeader(to: MemberId): void {
    if (this.#state === 'stopped') return
    this.disk.reset()
    this.#node.transferLeader(to)
    this.#schedulePoll()
  }

  /** True if this member has no group state and is not receiving a snapshot. */
  get isUninitialized(): boolean {
    return this.#applyState.index === 0 && this.#state !== 'restoring' && this.#node.pendingSnapshot === undefined
  }

  /** Stops the Raft node. Writes in flight may still complete. */
  stop(): void {
    this.#stopWithError(new PdNotLeaderError(undefined))
  }

  #stopWithError(error: Error): void {
    this.#state = 'stopped'
    this.#lease.expire()
    this.#proposals.failAll(error)
  }

  #propose(
    type: Entry['type'],
    changes: readonly MetadataChange[],
    submit: (record: Uint8Array) => void,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#state === 'stopped' || this.#node.role !== 'leader') throw new PdNotLeaderError(undefined)
      if (this.#proposals.count >= maxProposalCount) throw pdBusyError('metadata changes', maxProposalCount)
      validateChanges(changes)
      try {
        submit(encodeRecord(0n, changes))
      } catch (error) {
        if (!(error instanceof RaftError && error.code === 'RAFT_PROPOSAL_DROPPED')) throw error
        const isSteppingDown = this.#node.status.transferee !== 0 || !this.#node.progress.has(this.#options.id)
        if (isSteppingDown) throw new PdNotLeaderError(undefined, { cause: error, isDropped: true })
        throw pdBusyError('bytes of metadata changes', maxUncommittedBytes)
      }
      this.#proposals.add(this.#node.lastIndex, { term: this.#node.term, type, resolve, reject })
      this.#schedulePoll()
    })
  }

  /**
   * Renewals follow both clocks, as the lease does: on a busy event loop, ticks are late. An expired lease is renewed no
   * more often than a valid one, because more requests would only add to an overload.
   */
  get #isRenewalDue(): boolean {
    const { tickMs, heartbeatTicks } = this.#options
    const intervalMs = Math.min(heartbeatTicks * tickMs, this.#lease.durationMs / minRenewalsPerLease)
    const { clock } = this.#deps
    return Math.max(clock.now() - this.#lastRenewal.at, clock.unixMs() - this.#lastRenewal.unixMs) >= intervalMs
  }

  #renewLease(): void {
    const { clock } = this.#deps
    this.#lastRenewal = { at: clock.now(), unixMs: clock.unixMs() }
    if (this.activeLeaderTerm !== undefined) this.#node.readIndex(this.#lease.beginRenewal())
  }

  #schedulePoll(): void {
    if (this.#isPollScheduled || this.#state === 'stopped') return
    this.#isPollScheduled = true
    // Batch everything that arrives before the microtask runs.
    queueMicrotask(() => {
      this.#isPollScheduled = false
      this.#poll()
    })
  }

  #poll(): void {
    while (this.#state === 'running' && this.#node.hasReady) {
      // A snapshot replaces all state, so no other write may be in flight.
      const isIdle = this.#unpersisted.length === 0 && this.#applyingCount === 0
      if (this.#node.pendingSnapshot !== undefined && !isIdle) break
      this.#handleReady(this.#node.ready())
    }
    if (this.#state !== 'stopped') this.#deps.flush()
  }

  #handleReady(ready: NumberedReady): void {
    const { softState, readStates, messages, committedEntries, snapshot } = ready
    if (softState !== undefined) this.#onRoleChanged()
    for (const { context } of readStates) this.#lease.confirmRenewal(context, this.#node.term)
    if (readStates.length > 0) {
      if (this.#lease.isValid(this.#node.term)) this.#leaseRenewedAt = this.#deps.clock.now()
      this.#deps.onChange()
    }
    this.#send(messages)

    if (snapshot !== undefined) {
      if (this.#state === 'running') this.#state = 'restoring'
      this.#watch(this.#restore(ready, snapshot))
      return
    }

    const pending: PendingReady = { ready, isDurable: false }
    this.#unpersisted.push(pending)
    const { clock, log, onLogSynced } = this.#deps
    const startedAt = clock.now()
    const timedIndex = this.#node.role === 'leader' ? ready.entries.at(-1)?.index : undefined
    if (timedIndex !== undefined) this.disk.onWriteStarted(timedIndex, startedAt)
    if (ready.hardState !== undefined) this.disk.onCommitted(ready.hardState.commit, startedAt)

    const written = log.write(ready)
    const onWritten = () => {
      if (timedIndex !== undefined) this.disk.onWritten(timedIndex, clock.now())
      onLogSynced?.(clock.now() - startedAt)
      this.#onPersisted(pending)
    }
    if (written === undefined) this.#onPersisted(pending)
    else this.#watch(written.then(onWritten))

    for (const entry of committedEntries) this.#watch(this.#apply(entry))
  }

  #onRoleChanged(): void {
    this.disk.reset()
    this.#stalledTicks = 0
    if (this.#node.role === 'leader') {
      this.#voteGuard.release()
      this.#deps.log.onElected(this.#node.term)
    } else {
      this.#lease.expire()
      this.#proposals.failAll(new PdNotLeaderError(undefined))
    }
    this.#deps.onChange()
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'timeout-now') {
        // The receiver campaigns immediately, and the others may vote for it despite this leader's lease.
        this.#lease.revoke(message.term)
        this.#transferTerm = message.term
        this.#deps.onChange()
      }
      if (message.type === 'vote') this.#reelectionRequests?.push(message)
      this.#deps.send(message)
    }
  }

  /**
   * Marks a Ready as durable. The messages that had to wait for it are sent in order, once all earlier Readies are
   * durable too.
   */
  #onPersisted(pending: PendingReady): void {
    pending.isDurable = true
    if (this.#state === 'stopped') return
    while (this.#unpersisted[0]?.isDurable) {
      const { ready } = this.#unpersisted.shift()!
      this.#send(ready.persistedMessages)
      this.#node.persisted(ready.number)
    }
    this.#schedulePoll()
  }

  /**
   * Applies a committed entry to the metadata. After a crash, entries that had not reached the metadata file are
   * applied again.
   */
  async #apply(entry: Entry): Promise<void> {
    const { index, term } = entry
    const changes = this.#executeEntry(entry)
    const applyState: MemberApplyState = { index, term, confState: this.#confState }
    this.#applyingCount++
    await this.#deps.store.commit([...changes, { key: groupKeys.applyState, value: encodeApplyState(applyState) }])
    this.#applyingCount--
    if (this.#state === 'stopped') return

    if (checksInvariants) assert(index === this.#applyState.index + 1, 'entries are applied in order, without gaps')
    const wasActiveLeader = this.activeLeaderTerm !== undefined
    this.#applyState = applyState
    this.#stalledTicks = 0
    this.#node.appliedTo(index)
    this.#proposals.onApplied(entry)
    if (!wasActiveLeader) this.#renewLease()
    if (entry.type !== 'normal') this.#deps.onChange()
    this.#schedulePoll()
  }

  #executeEntry({ type, data }: Entry): readonly MetadataChange[] {
    if (type === 'normal') return decodeChanges(data)
    const change = eraftConfChangeCodec.decode(type, data)
    try {
      this.#confState = this.#node.applyConfChange(change)
    } catch (error) {
      // The membership change is invalid for the current configuration. Every member skips it, so their states stay
      // identical.
      if (error instanceof RaftError && error.code === 'RAFT_MEMBERSHIP') return []
      throw error
    }
    return decodeChanges(change.context)
  }

  async #restore(ready: NumberedReady, snapshot: Snapshot): Promise<void> {
    const { index, term, confState } = snapshot
    const { store, log } = this.#deps
    assert(this.#receivedSnapshot?.index === index, 'snapshot data arrives before the snapshot is applied')
    const state = new Map(this.#receivedSnapshot.entries)
    this.#receivedSnapshot = undefined
    const applyState: MemberApplyState = { index, term, confState }
    state.set(metadataKeys.memberId, encodeDecimal(this.#options.id))
    state.set(groupKeys.applyState, encodeApplyState(applyState))
    await log.restore(snapshot, ready.hardState, () => store.replace(state))
    // The Ready may also contain entries after the snapshot.
    await log.write(ready)
    if (this.#state === 'stopped') return

    if (checksInvariants) {
      assert(this.#unpersisted.length === 0, 'no Ready is persisted during a restore')
      assert(this.#applyingCount === 0, 'no entry is applied during a restore')
    }
    this.#applyState = applyState
    this.#confState = confState
    this.#state = 'running'
    this.#send(ready.persistedMessages)
    this.#node.persisted(ready.number)
    this.#deps.onChange()
    this.#schedulePoll()
  }

  #watch(write: Promise<unknown>): void {
    write.catch((error: Error) => this.#fail(error))
  }

  /** Stops Raft after a failed or lost write. Otherwise the member could vouch for data that it does not have. */
  #fail(error: Error): void {
    if (this.#state === 'stopped') return
    this.#stopWithError(error)
    this.#deps.onFailed(error)
  }
}

/**
 * Decodes the metadata changes of an entry. Values are copied so that they do not retain the whole RPC buffer.
 */
function decodeChanges(record: Uint8Array): readonly MetadataChange[] {
  if (record.length === 0) return []
  return decodeRecord('a Raft log entry', record).map(({ key, value }) => ({
    key,
    value: value && new Uint8Array(value),
  }))
}
