import {
  type DownPeer,
  type Instant,
  type LogIndex,
  MergingModeError,
  NotLeaderError,
  type Peer,
  type PeerId,
  RecoveryInProgressError,
  type Region,
  type RegionEpoch,
  type RegionError,
  type RegionId,
  type StoreId,
  type Term,
  type UnknownOutcomeReason,
  type WriteStage,
} from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import { type AsyncReadyNode, type HardState, type Message, RaftError, type RaftRole, VoteHold } from '@stratakv/raft'
import type { AppliedEntry, ApplyDelegate } from '../apply/apply-entry.ts'
import { confStateOfRegion, peerChangeError } from '../apply/change-peers.ts'
import type { RegionCommand } from '../command/region-command.ts'
import { outdatedDirectoryError } from '../errors.ts'
import { type PeerMessage, type PeerStatus, unknownStatus } from '../peer-message.ts'
import type { ApplyState, LogPosition, MergeState, RegionState } from '../region-state.ts'
import { maxApplyLagMs } from './apply-lag.ts'
import { checkCommand, isForwardable } from './command-checks.ts'
import { createRaftNode } from './create-raft-node.ts'
import { Followers } from './followers.ts'
import { Handover } from './handover.ts'
import type { LoadedReplica } from './load-replica.ts'
import { type LogGcOptions, type LogGcUrgency, RaftLogGc } from './log-gc.ts'
import { PeerStorage } from './peer-storage.ts'
import { PeerTracker } from './peer-tracker.ts'
import { Proposer } from './proposer.ts'
import { ReadyCollector } from './ready-collector.ts'
import { RegionTraffic } from './region-traffic.ts'
import { ReplicaHibernation } from './replica-hibernation.ts'
import type { ElectionCause, ReplicaDeps, ReplicaOptions, ReplicaReady } from './replica-options.ts'
import { ReplicaReads } from './replica-reads.ts'
import { RoleTracker } from './role-tracker.ts'
import { StatusReporter } from './status-reporter.ts'
import { Waiters } from './waiters.ts'

/**
 * A store's state for one region, apart from the data (TiKV's `Peer`): the Raft node with the tail of its log, pending
 * commands and reads, and the lease. It does no I/O: `collect` returns what the store must persist, send and apply.
 */
export class Replica {
  // Apart from its Raft role, a replica is in one of these states:
  // - uninitialized: a Raft message has created it, and it knows only the ID of its region.
  // - needs a snapshot: it knows its region, but the data is missing or incomplete.
  // - applying a snapshot: entered from any other state but the last. It has data once `onSnapshotApplied` is called.
  // - has data: the engine has the region's data up to `progress.applied`.
  // - stopped: it was removed, or its store has stopped. This state is final, and `collect` returns nothing in it.
  //
  // Invariants:
  // - `#state` is never ahead of `applyTarget.state`, and follows the log without gaps.
  // - Only a replica that has data applies entries, and a snapshot is applied only in the state for that.
  // - After `collect` has returned a Ready, the store has seen the role of `node`, and a leader's term.

  readonly log: PeerStorage
  readonly node: AsyncReadyNode
  readonly voteHold: VoteHold
  /** The apply loop's view of this replica. It holds the region's state after the last staged entry. */
  readonly applyTarget: Readonly<ApplyDelegate>
  readonly peerTracker: PeerTracker
  readonly followers: Followers
  readonly status: StatusReporter
  readonly reads: ReplicaReads
  readonly hibernation: ReplicaHibernation
  readonly traffic: Readonly<RegionTraffic> = new RegionTraffic()
  readonly #meta: Peer
  readonly #deps: ReplicaDeps
  readonly #roles: RoleTracker
  readonly #proposer: Proposer
  readonly #readyCollector: ReadyCollector
  readonly #handover: Handover
  readonly #logGc: RaftLogGc
  readonly #leadershipWaiters = new Waiters()

  /** The region's state after the last applied entry. This is the state that reads see. */
  #state: RegionState
  #stopped: RegionError | undefined
  #needsSnapshot: boolean
  #snapshotEpoch: RegionEpoch | undefined
  #knownMergedInto: Region | undefined
  #isForceLeader = false
  /** Set while this leader cannot serve reads: the index that a follower must have applied to replace it. */
  #successorIndex: LogIndex | undefined
  /**
   * A `timeout-now` message that Raft ignored because a conf change was not yet applied. It is stepped again once
   * `index` is applied, because the leader rejects writes until the transfer ends.
   */
  #deferredTransfer: { readonly message: Message; readonly index: LogIndex } | undefined

  constructor(
    { region, progress, merging, snapshotEpoch, hardState, entries, needsSnapshot = false }: LoadedReplica,
    meta: Peer,
    deps: ReplicaDeps,
    options: ReplicaOptions,
  ) {
    this.#meta = meta
    this.#needsSnapshot = needsSnapshot
    this.#state = { region, progress, merging }
    this.#snapshotEpoch = snapshotEpoch
    this.#deps = deps

    const confState = confStateOfRegion(region)
    this.voteHold = new VoteHold(deps.clock)
    this.voteHold.extend(deps.leases.startupHold)
    this.log = new PeerStorage(
      { hardState, confState, truncated: progress.truncated, entries },
      {
        read: deps.readEntries,
        snapshot: () => deps.requestSnapshot(this.log.firstIndex() - 1),
        onFetched: () => this.#onEntriesFetched(),
        onReadFailed: (error) => {
          // The log of a replica that was removed may be gone.
          if (this.#stopped === undefined) deps.onFailed(error)
        },
      },
    )
    this.node = createRaftNode(
      meta.id,
      { applied: progress.applied.index, needsSnapshot, voteHold: this.voteHold },
      this.log,
      deps,
      options,
    )

    this.#roles = new RoleTracker(this.node, deps)

    const { clock, confChangeCodec, commitLatencyHistogram: commitLatencies } = deps
    const checkProposal = (command: RegionCommand) => this.#checkProposal(command)
    this.#proposer = new Proposer(
      { node: this.node, clock, confChangeCodec, regionId: region.id, commitLatencies, checkProposal },
      options,
    )
    this.applyTarget = {
      state: this.#state,
      isMerged: false,
      onStaged: (entries) => this.#proposer.onStaged(entries),
      getProposedCommand: (position) => this.#proposer.commandAt(position),
      onApplied: deps.onApplied,
    }

    this.peerTracker = new PeerTracker(this, deps)
    this.followers = new Followers(this, () => deps.diskSpace.usage, deps.detector, options)
    this.status = new StatusReporter(this, deps)
    this.#logGc = new RaftLogGc(this, options.electionTicks * options.baseTickMs)
    this.hibernation = new ReplicaHibernation(this, deps, options)
    this.reads = new ReplicaReads(this, this.#proposer, deps, options)
    this.#readyCollector = new ReadyCollector(this, progress.applied.index, {
      reads: this.reads,
      send: deps.send,
      onRoleChange: (role) => this.#changeRole(role),
    })
    this.#handover = new Handover(this, deps)
  }

  get regionId(): RegionId {
    return this.#state.region.id
  }

  get region(): Region {
    return this.#state.region
  }

  /** This replica's peer metadata, with its current role. */
  get meta(): Peer {
    return this.region.peers.find(({ id }) => id === this.#meta.id) ?? this.#meta
  }

  /**
   * True if the replica has its region's metadata. A replica created by a Raft message is uninitialized until it has
   * applied a snapshot.
   */
  get isInitialized(): boolean {
    return this.region.peers.length > 0
  }

  /**
   * True if the engine has the region's data. False before the first snapshot, while a snapshot is being applied, and
   * after a corrupt snapshot.
   */
  get hasData(): boolean {
    return this.isInitialized && !this.#readyCollector.isApplyingSnapshot && !this.#needsSnapshot
  }

  /** True while a Raft snapshot is being applied. */
  get isApplyingSnapshot(): boolean {
    return this.#readyCollector.isApplyingSnapshot
  }

  /** See {@link ReadyCollector.sentSnapshotIndex}. */
  get sentSnapshotIndex(): LogIndex {
    return this.#readyCollector.sentSnapshotIndex
  }

  /** The prepared merge of this region, until it is committed or rolled back. */
  get merging(): MergeState | undefined {
    return this.#state.merging
  }

  /**
   * The merge target, if another store has reported that this region was merged. This replica has not applied the
   * merge.
   */
  get knownMergedInto(): Region | undefined {
    return this.#knownMergedInto
  }

  recordMergedInto(target: Region | undefined): void {
    this.#knownMergedInto = target
  }

  /**
   * The region's epoch in the last Raft snapshot applied to this replica. The replica may have skipped entries that
   * the snapshot covers.
   */
  get snapshotEpoch(): RegionEpoch | undefined {
    return this.#snapshotEpoch
  }

  /** The applied and truncated positions of the log. */
  get progress(): ApplyState {
    return this.#state.progress
  }

  /** The error returned to requests after the replica was stopped; `undefined` while it is running. */
  get stopped(): RegionError | undefined {
    return this.#stopped
  }

  /** True if every Ready returned by `collect` is persisted and its entries are applied. */
  get isIdle(): boolean {
    return this.#readyCollector.isDurable && this.#readyCollector.applyingIndex === this.progress.applied.index
  }

  get isLeader(): boolean {
    return this.node.role === 'leader'
  }

  /** The term in which this replica is the leader, as reported to the store's observers; otherwise `undefined`. */
  get leaderTerm(): Term | undefined {
    return this.#roles.leaderTerm
  }

  get term(): Term {
    return this.node.term
  }

  /** When the replica was opened, or moved to its current term. */
  get termStartedAt(): Instant {
    return this.#roles.termStartedAt
  }

  get leader(): Peer | undefined {
    return this.peerTracker.byId(this.node.leader)
  }

  /** True while the replica ignores ticks because the region is idle. */
  get isHibernating(): boolean {
    return this.hibernation.isHibernating
  }

  tick(): void {
    if (!this.hibernation.shouldTick()) return
    this.node.tick()
    if (this.isLeader) {
      this.followers.onTick()
      this.#stepAsideIfBacklogged()
    }
    this.#handover.onTick()
    this.reads.onTick()
    if (this.node.hasReady) this.#deps.notifyReady()
    this.hibernation.onTick()
  }

  /**
   * A leader that cannot serve reads, because it has too much to apply, passes the leadership on to a follower that can.
   * That is mostly a new one, since Raft elects the longest log, however much of it is unapplied. Delaying the campaign
   * of such a replica instead would prolong the election whenever it is the only one that can win.
   */
  #stepAsideIfBacklogged(): void {
    const { clock, health } = this.#deps
    const isBacklogged = this.hasAppliedCurrentTerm
      ? health.isStuck(this.applyTarget)
      : clock.now() - this.#roles.leaderSince > maxApplyLagMs
    if (!isBacklogged || this.#isForceLeader || this.#handover.isActive) {
      this.#successorIndex = undefined
      return
    }

    this.#successorIndex ??= this.node.lastIndex
    const index = this.#successorIndex
    const successor = this.peerTracker.others.find(
      ({ id, role }) => role === 'voter' && this.followers.canTakeOver(id, index),
    )
    if (successor !== undefined) this.transferLeader(successor.id).catch(() => {})
  }

  /** Wakes up the replica. Must be called for each request to it. */
  onActivity(): void {
    this.hibernation.onActivity()
  }

  /** True if a command or a read is waiting for the replica. */
  get hasPendingRequests(): boolean {
    return this.#proposer.count > 0 || !this.reads.isEmpty
  }

  /** True if the replica must not hibernate: a request is waiting for it, or it is doing something that needs ticks. */
  get hasWork(): boolean {
    if (this.#stopped !== undefined || !this.isIdle || !this.hasData || !this.reads.isEmpty) return true
    if (this.merging !== undefined || this.knownMergedInto !== undefined || this.#isForceLeader) return true
    return this.isLeader && (this.#proposer.count > 0 || !this.hasAppliedCurrentTerm || this.#handover.isActive)
  }

  /** Steps a message from another peer into Raft. */
  step(peerMessage: PeerMessage): void {
    const { from, message, status = unknownStatus } = peerMessage
    // It would bypass the check that the target can take over.
    if (message.type === 'transfer-leader') return
    if (message.type === 'propose' && !isForwardable(message.entries)) return

    this.peerTracker.recordMessage(from)
    this.hibernation.onRaftMessage(peerMessage)
    if (!this.#readStatus(from, message, status)) return

    const isReadIndex = message.type === 'read-index' && this.isLeader
    const raftMessage = isReadIndex ? this.reads.onFollowerReadIndex(message) : message
    if (raftMessage === undefined) return
    try {
      this.node.step(raftMessage)
    } catch (error) {
      // Ignore a response from an unknown peer. The sender and this replica have applied different conf changes.
      if (error instanceof RaftError && error.code === 'RAFT_PEER_NOT_FOUND') return
      // A faulty sender must not stop this store, and Raft messages have no response that could carry the error.
      if (error instanceof RaftError && error.code === 'RAFT_INVALID_MESSAGE') return
      if (error instanceof RaftError && error.code === 'RAFT_LOG_REGRESSED')
        throw outdatedDirectoryError('this store', `region ${this.regionId}: ${error.message}`)
      // Raft dropped a command that a follower forwarded. The follower's store retries.
      if (!(error instanceof RaftError && error.code === 'RAFT_PROPOSAL_DROPPED')) throw error
    }

    if (message.type === 'timeout-now') this.#roles.onCampaign('transfer')
    if (message.type === 'timeout-now' && this.node.role === 'follower') {
      const index = this.node.status.committed
      if (index > this.progress.applied.index) this.#deferredTransfer = { message, index }
    }
    if (this.isLeader) this.peerTracker.onResponse(from.id)
    this.#deps.notifyReady()
  }

  /** Returns false if the message must be dropped. */
  #readStatus(from: Peer, { type, term, entries }: Message, status: PeerStatus): boolean {
    if (term < this.term) return true
    if (type === 'append-response' || type === 'heartbeat-response') {
      if (!this.isLeader) return true
      this.reads.onResponse(from.id, status.leaseMs)
      this.followers.onResponse(from.id, status)
      return true
    }
    if (type !== 'append' && type !== 'heartbeat' && type !== 'snapshot') return true
    this.voteHold.extend(this.#deps.leases.holdFor(status.leaseMs))
    if (type === 'snapshot') return true

    this.status.onLeaderMessage(status)
    let payloadBytes = 0
    for (const { data } of entries) payloadBytes += data.length
    // A new leader serves no reads until its empty entry is committed.
    if (payloadBytes === 0) return true
    // The leader learns of it from the next response, and then sends no more.
    if (!this.status.acceptsEntries) return false
    this.#deps.diskSpace.recordWrite(payloadBytes)
    return true
  }

  /** Makes a follower ready to vote as soon as its hold has ended. */
  forgetLeader(): void {
    this.node.forgetLeader()
    this.#deps.notifyReady()
  }

  /** Starts an election, unless the replica holds its vote. */
  campaign(cause: ElectionCause = 'failover'): void {
    this.#roles.onCampaign(cause)
    this.hibernation.onActivity()
    this.node.campaign()
    this.#deps.notifyReady()
  }

  /** True between `forceLeader` and `exitForceLeader`. The replica serves no clients meanwhile. */
  get isForceLeader(): boolean {
    return this.#isForceLeader
  }

  /** For unsafe recovery: see `RawNode.forceLeader`. */
  forceLeader(discardFrom: LogIndex | undefined): void {
    this.#isForceLeader = true
    this.hibernation.onActivity()
    this.node.forceLeader(discardFrom)
    this.#deps.notifyReady()
  }

  exitForceLeader(): void {
    if (!this.#isForceLeader) return
    this.#isForceLeader = false
    this.node.exitForceLeader()
    this.#deps.notifyReady()
  }

  /**
   * Proposes a command. Resolves when it is applied on this store. A non-admin write may resolve earlier, once it is
   * committed and staged in the write batch; reads then wait until it is in the engine.
   *
   * A deposed leader keeps waiting for the outcome of commands that Raft has accepted: see `Proposals`.
   * @throws NotLeaderError, EpochNotMatchError and other region errors, RAFTSTORE_PEER_CHANGE, RAFTSTORE_SPLIT, RAFTSTORE_MERGE: the
   * command has no effect and never will. WriteOutcomeUnknownError: it may take effect, now or later
   */
  propose(command: RegionCommand, onStage?: (stage: WriteStage) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const rejection = this.#checkProposal(command)
      if (rejection !== undefined) {
        reject(rejection)
        return
      }
      checkCommand(this.region, command, this.#deps.limits)
      this.hibernation.onActivity()
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#proposer.add({ command, onStage, settle })
      this.#deps.notifyReady()
    })
  }

  #checkProposal({ body }: RegionCommand): Error | undefined {
    if (this.#stopped !== undefined) return this.#stopped
    // Reject the command on a follower. Otherwise Raft would forward it to the leader, and this replica would never
    // learn its outcome.
    if (!this.isLeader) return new NotLeaderError(this.regionId, this.leader)
    if (this.merging !== undefined && body.type !== 'rollback-merge') return new MergingModeError(this.regionId)
    if (this.#isForceLeader && body.type !== 'change-peers' && body.type !== 'rollback-merge')
      return new RecoveryInProgressError(this.regionId)
    return undefined
  }

  /** Proposes the queued writes now instead of in the next poll round, so that the last index includes them. */
  flushProposals(): void {
    this.#proposer.flush()
  }

  /**
   * Proposes a command without waiting for its outcome. A follower forwards it to the leader. Without a leader it is
   * dropped.
   */
  proposeOrForward(command: RegionCommand): void {
    this.hibernation.onActivity()
    this.#proposer.proposeOrForward(command)
    this.#deps.notifyReady()
  }

  /**
   * Resolves when this replica is the leader and has applied everything committed before its term. This happens quickly
   * if the replica is the region's only voter.
   */
  waitForLeadership(): Promise<void> {
    if (this.hasAppliedCurrentTerm) return Promise.resolve()
    return this.#stopped === undefined ? this.#leadershipWaiters.wait() : Promise.reject(this.#stopped)
  }

  /** True if this replica is the leader and has applied everything committed before its term. */
  get hasAppliedCurrentTerm(): boolean {
    return this.isLeader && this.#state.progress.applied.term === this.term
  }

  /** Leader only: the peers that have sent nothing for `downMs`. */
  downPeers(downMs: number): DownPeer[] {
    return this.peerTracker.downPeers(downMs, (id) =>
      Math.max(this.#roles.leaderSince, this.hibernation.expectsMessagesSince(id)),
    )
  }

  /** Leader only: the peers that need a snapshot, or have a backlog to apply. */
  get pendingPeers(): Peer[] {
    return this.peerTracker.pending
  }

  /**
   * Starts a leader transfer once the store's observers are ready, and resolves when it has started. Raft aborts a
   * transfer that does not finish within an election timeout. The caller must have checked `Followers.canTakeOver`.
   * @throws NotLeaderError, and errors from an observer
   */
  transferLeader(to: PeerId): Promise<void> {
    return this.handover(() => {
      this.hibernation.onActivity()
      this.node.transferLeader(to)
      this.#deps.notifyReady()
    })
  }

  /**
   * Calls `action`, which starts a leader transfer or a merge, once the store's observers are ready: see
   * {@link Handover}.
   */
  handover(action: () => void | Promise<void>): Promise<void> {
    this.hibernation.onActivity()
    return this.#handover.run(action)
  }

  /** True while a `handover` call is in progress. */
  get isHandingOver(): boolean {
    return this.#handover.isRunning
  }

  /** Evicts entries that are no longer needed from the cache. A leader also proposes to compact the log. */
  gcLog(options: LogGcOptions, urgency: LogGcUrgency): void {
    this.#logGc.evict()
    const index = this.isLeader ? this.#logGc.nextCompactIndex(options, urgency) : undefined
    if (index === undefined) return
    const body = { type: 'compact-log', index, term: this.log.term(index) } as const
    this.propose({ epoch: this.region.epoch, body }).catch(() => {})
  }

  /**
   * Reports that a store is unreachable. If this replica is the leader, it throttles replication to the peer on that
   * store. If it is a follower whose leader is on that store, it wakes up.
   */
  reportUnreachable(storeId: StoreId): void {
    if (!this.isLeader) {
      if (this.leader?.storeId === storeId) this.hibernation.wakeUp()
      return
    }
    for (const peer of this.region.peers) if (peer.storeId === storeId) this.node.reportUnreachable(peer.id)
    this.abortTransferTo(storeId)
    this.#deps.notifyReady()
  }

  /** Aborts a leader transfer to this store, if there is one. Writes are rejected until a transfer ends. */
  abortTransferTo(storeId: StoreId): void {
    // Raft treats a transfer to the leader itself as an abort.
    if (this.isLeader && this.peerTracker.byId(this.node.status.transferee)?.storeId === storeId)
      this.node.transferLeader(this.meta.id)
  }

  /** Returns the replica's next Ready, or `undefined` if there is none. */
  collect(): ReplicaReady | undefined {
    // A late callback must not make a destroyed replica write to its log again.
    if (this.#stopped !== undefined) return undefined
    this.flushProposals()
    this.reads.flush()
    const ready = this.#readyCollector.collect(() => this.isIdle)
    if (checksInvariants && ready !== undefined) this.#assertRoleSeen()
    return ready
  }

  #assertRoleSeen(): void {
    assert(this.#roles.role === this.node.role, 'the store has seen the role of the Raft node')
    assert(this.leaderTerm === (this.isLeader ? this.term : undefined), 'the store has seen the term of a leader')
  }

  get hardState(): HardState {
    const { term, vote, committed: commit } = this.node.status
    return { term, vote, commit }
  }

  /**
   * Must be called before the Ready with this number is written. Calls `onPersisted` when that Ready and all earlier
   * ones are durable.
   */
  trackReady(number: number, onPersisted: () => void): void {
    this.#readyCollector.trackReady(number, onPersisted)
  }

  /** Must be called when the Ready with this number is durable. */
  markDurable(number: number): void {
    this.#readyCollector.markDurable(number)
    if (this.node.hasReady) this.#deps.notifyReady()
  }

  /** Must be called when sending a snapshot to a peer has succeeded or failed. */
  reportSnapshot(to: PeerId, isAccepted: boolean): void {
    if (isAccepted) this.node.reportSnapshot(to, true)
    else this.followers.onSnapshotFailed(to)
    this.#deps.notifyReady()
  }

  /** Must be called when a snapshot is applied and durable, and before `markDurable`. */
  onSnapshotApplied(region: Region, position: LogPosition): void {
    assert(this.isApplyingSnapshot, 'a snapshot is applied only after a Ready has returned it')
    this.#state = { region, progress: { applied: position, truncated: position }, merging: undefined }
    this.#snapshotEpoch = region.epoch
    this.#needsSnapshot = false
    this.#deps.applyLoop.resumeFrom(this.applyTarget, this.#state)
    this.#readyCollector.onSnapshotApplied(position.index)
    this.#proposer.onSnapshotApplied(position)
    this.reads.onApplied(position.index)
    this.status.onApplied(position.index)
  }

  /** Replaces `onApplied` while the replica is being removed. Its range stays reserved, so it must follow a merge. */
  onAppliedDuringRemoval(entries: readonly AppliedEntry[]): void {
    this.#state = entries.at(-1)!.stateAfter
  }

  /** Must be called, in log order, when entries have been applied to the engine. */
  onApplied(entries: readonly AppliedEntry[]): void {
    assert(this.hasData, 'only a replica that has data applies entries')
    for (const entry of entries) {
      const { progress } = entry.stateAfter
      assert(progress.applied.index === this.progress.applied.index + 1, 'entries are applied in order, without gaps')
      if (entry.effect?.type === 'change-peers') {
        this.reads.onConfChange()
        this.node.applyConfChange(entry.effect.change)
      }
      if (entry.effect?.type === 'compact-log') this.log.compactTo(entry.effect.truncated)
      this.#state = entry.stateAfter
      this.traffic.recordApplied(entry)

      const proposal = this.#proposer.takeApplied(progress.applied)
      if (proposal === undefined) continue
      const rejection = entry.rejection ?? (entry.isEmpty ? this.#confChangeDroppedError() : undefined)
      if (rejection === undefined) proposal.onStage?.('applied')
      proposal.settle(rejection)
    }

    const { index } = this.#state.progress.applied
    assert(index <= this.applyTarget.state.progress.applied.index, 'an entry is staged before it is applied')
    this.node.appliedTo(index)
    if (this.#deferredTransfer !== undefined && index >= this.#deferredTransfer.index) {
      this.node.step(this.#deferredTransfer.message)
      this.#deferredTransfer = undefined
    }

    this.reads.onApplied(index)
    this.#logGc.onApplied()
    this.status.onApplied(index)
    if (this.hasAppliedCurrentTerm) this.#leadershipWaiters.resolve()
    this.#deps.notifyReady()
  }

  /**
   * The error for a proposal whose entry was applied as an empty entry. Raft replaces a conf change with an empty entry
   * when it rejects the change.
   */
  #confChangeDroppedError(): Error {
    return peerChangeError(this.region, 'another conf change is in progress')
  }

  /**
   * Stops the replica. Pending reads, queued commands and all later requests fail with `rejection`. Commands that Raft
   * has accepted may still take effect, so they fail with a WriteOutcomeUnknownError that carries `reason`.
   */
  stop(rejection: RegionError, reason: UnknownOutcomeReason): void {
    this.#stopped = rejection
    this.#leadershipWaiters.reject(rejection)
    this.reads.failAll(rejection)
    this.#proposer.stop(rejection, reason)
    // Observers are notified when a leader is destroyed, but not when the whole store closes or fails.
    if (reason === 'replica-gone') this.#changeRole('follower')
  }

  #changeRole(role: RaftRole): void {
    const previous = this.#roles.role
    this.#roles.update(role)
    this.reads.onLeaderChange()
    if (role === previous) return
    this.#successorIndex = undefined
    this.followers.reset()
    if (role === 'leader' || previous === 'leader') this.#deps.onRoleChange(role === 'leader')
    this.#handover.onRoleChange()
    this.#proposer.onRoleChange()
    this.reads.onRoleChange(previous === 'leader')
  }

  #onEntriesFetched(): void {
    // Raft sends the entries when a follower that lacks them responds.
    for (const [id, { next }] of this.isLeader ? this.node.progress : [])
      if (next <= this.log.lastIndex() && id !== this.meta.id) this.node.ping(id)
    this.#deps.notifyReady()
  }
}
