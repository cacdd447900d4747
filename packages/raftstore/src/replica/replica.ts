import {
  type DownPeer,
  type Instant,
  type LogIndex,
  MergingModeError,
  NotLeaderError,
  type Peer,
  type PeerId,
  type Region,
  type RegionEpoch,
  type RegionError,
  type RegionId,
  type StoreId,
  type Term,
  type UnknownOutcomeReason,
  type WriteStage,
} from '@stratakv/core'
import {
  type HardState,
  type Message,
  RaftPeerNotFoundError,
  RaftProposalDroppedError,
  type RaftRole,
  type ReadyNumbersNode,
  VoteEmbargo,
} from '@stratakv/raft'
import type { AppliedEntry, ApplyTarget } from '../apply/apply-entry.ts'
import { confStateOfRegion, PeerChangeError } from '../apply/change-peers.ts'
import type { RegionCommand } from '../command/region-command.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { ApplyProgress, LogPosition, MergeState, RegionState } from '../region-state.ts'
import { isSoleVoter } from '../region-voters.ts'
import { checkCommand, isForwardable } from './command-checks.ts'
import { HandOver } from './hand-over.ts'
import type { LoadedReplica } from './load-replica.ts'
import { LogCollector, type LogGcOptions } from './log-gc.ts'
import { newNode } from './new-node.ts'
import { Proposer } from './proposer.ts'
import { ReplicaLog } from './replica-log.ts'
import { ReplicaMembers } from './replica-members.ts'
import type { ReplicaDeps, ReplicaOptions, ReplicaWork } from './replica-options.ts'
import { ReplicaReads } from './replica-reads.ts'
import { ReplicaSleep } from './replica-sleep.ts'
import { Waiters } from './waiters.ts'
import { WorkCollector } from './work-collector.ts'

/**
 * A store's state for one region, apart from the data (TiKV's `Peer`): the Raft node with the tail of its log, pending
 * commands and reads, and the lease. It does no I/O: `collect` returns what the store must persist, send and apply.
 */
export class Replica {
  readonly #meta: Peer
  readonly log: ReplicaLog
  readonly node: ReadyNumbersNode
  /** The region's state after the last entry that is applied. This is what readers see. */
  #state: RegionState
  /** For the apply loop, which keeps the region's state after the last entry that is staged. */
  readonly applying: ApplyTarget
  readonly #work: WorkCollector
  readonly #deps: ReplicaDeps
  readonly #proposer: Proposer
  readonly #handOver: HandOver
  readonly members: ReplicaMembers
  readonly reads: ReplicaReads
  readonly sleep: ReplicaSleep
  #leadingTerm: Term | undefined
  /** When this replica last became leader. */
  #leadsSince: Instant = 0
  /** Size of the writes that were applied since the replica was opened. */
  bytesWritten = 0
  keysWritten = 0
  /** Size of what was read here since the replica was opened. */
  bytesRead = 0
  keysRead = 0
  readonly #whenLeading = new Waiters()
  #stopped: RegionError | undefined
  #role: RaftRole = 'follower'
  /**
   * The merge target, if another store has reported that this region was merged. This replica has not applied the
   * merge.
   */
  knownMergedInto: Region | undefined
  /**
   * The region's epoch in the last Raft snapshot applied to this replica, which has skipped the entries before that
   * snapshot.
   */
  restoredEpoch: RegionEpoch | undefined
  readonly #logCollector = new LogCollector(this)
  readonly #voteEmbargo: VoteEmbargo
  #needsSnapshot: boolean
  /** A `timeout-now` that Raft ignored because of an unapplied conf change. The leader rejects writes until the transfer ends. */
  #deferredTransfer: { readonly message: Message; readonly index: LogIndex } | undefined

  constructor(
    { region, progress, merging, restoredEpoch, hardState, entries, needsSnapshot = false }: LoadedReplica,
    meta: Peer,
    isRestored: boolean,
    deps: ReplicaDeps,
    options: ReplicaOptions,
  ) {
    this.#meta = meta
    this.#needsSnapshot = needsSnapshot
    this.#state = { region, progress, merging }
    this.restoredEpoch = restoredEpoch
    this.applying = {
      state: this.#state,
      isMerged: false,
      onDecided: (entries) => this.#proposer.decided(entries),
      commandAt: (position) => this.#proposer.commandAt(position),
      onApplied: deps.onApplied,
    }
    this.#deps = deps
    this.members = new ReplicaMembers(this, deps)
    this.sleep = new ReplicaSleep(this, deps, options)
    const confState = confStateOfRegion(region)
    this.#voteEmbargo = new VoteEmbargo(isRestored && !isSoleVoter(region, meta) ? options.electionTicks : 0)
    this.log = new ReplicaLog(
      { hardState, confState, truncated: progress.truncated, entries },
      {
        read: deps.readEntries,
        snapshot: () => deps.wantSnapshot(this.log.firstIndex() - 1),
        onFetched: () => this.#afterFetch(),
        onReadFailed: (error) => {
          // The log of a replica that was removed may be gone.
          if (this.#stopped === undefined) deps.onFailed(error)
        },
      },
    )
    this.node = newNode(meta.id, { applied: progress.applied.index, needsSnapshot }, this.log, deps, options)
    const { clock, confChanges, proposeWaits: waits } = deps
    const refusalOf = (command: RegionCommand) => this.#refusalOf(command)
    this.#proposer = new Proposer(
      { node: this.node, clock, confChanges, regionId: region.id, waits, refusalOf },
      options,
    )
    this.reads = new ReplicaReads(this, this.#proposer, deps, options)
    this.#work = new WorkCollector(this, progress.applied.index, {
      reads: this.reads,
      onRole: (role) => this.#changeRole(role),
    })
    this.#handOver = new HandOver(this, deps)
  }

  get regionId(): RegionId {
    return this.#state.region.id
  }

  get region(): Region {
    return this.#state.region
  }

  /** The peer that the replica belongs to, with its current role. */
  get meta(): Peer {
    return this.region.peers.find(({ id }) => id === this.#meta.id) ?? this.#meta
  }

  /** True if the replica knows its region. A replica created by a message does not until it has applied a snapshot. */
  get isInitialized(): boolean {
    return this.region.peers.length > 0
  }

  /**
   * True when the engine has the region's data. It does not before the first snapshot, while one is applied, or after a
   * corrupt one.
   */
  get hasData(): boolean {
    return this.isInitialized && !this.#work.isRestoring && !this.#needsSnapshot
  }

  /** True while a Raft snapshot is being applied. */
  get isRestoring(): boolean {
    return this.#work.isRestoring
  }

  /** See {@link WorkCollector.sentSnapshotIndex}. */
  get sentSnapshotIndex(): LogIndex {
    return this.#work.sentSnapshotIndex
  }

  /** The prepared merge of this region, until it is committed or rolled back. */
  get merging(): MergeState | undefined {
    return this.#state.merging
  }

  /** How far the log is applied, and where it begins. */
  get progress(): ApplyProgress {
    return this.#state.progress
  }

  /** The error returned to requests after the replica was stopped; `undefined` while it is running. */
  get stopped(): RegionError | undefined {
    return this.#stopped
  }

  /** True if every Ready returned by `collect` is persisted and its entries are applied. */
  get isIdle(): boolean {
    return this.#work.isDurable && this.#work.applyingIndex === this.progress.applied.index
  }

  get isLeader(): boolean {
    return this.node.role === 'leader'
  }

  /** The term in which this replica is the leader, as reported to the store's observers; otherwise `undefined`. */
  get leadingTerm(): Term | undefined {
    return this.#leadingTerm
  }

  get term(): Term {
    return this.node.term
  }

  get leader(): Peer | undefined {
    return this.members.byId(this.node.leader)
  }

  /** True while the replica ignores ticks because the region is idle. */
  get isAsleep(): boolean {
    return this.sleep.isAsleep
  }

  tick(): void {
    if (!this.sleep.takesTick()) return
    this.#voteEmbargo.tick()
    this.node.tick()
    this.#handOver.ticked()
    this.reads.ticked()
    if (this.node.hasReady) this.#deps.onWork()
    this.sleep.ticked()
  }

  /** Wakes up the replica. Must be called for each request to it. */
  stir(): void {
    this.sleep.stir()
  }

  /** True if the replica must not hibernate: a request is waiting for it, or it is doing something that needs ticks. */
  get hasWork(): boolean {
    if (this.#stopped !== undefined || !this.isIdle || !this.hasData || !this.reads.isEmpty) return true
    if (this.merging !== undefined || this.knownMergedInto !== undefined) return true
    return this.isLeader && (this.#proposer.count > 0 || !this.isCaughtUp || this.#handOver.isOpen)
  }

  /** Steps a message from another peer into Raft. */
  step({ from, message }: PeerMessage): void {
    if (!this.#voteEmbargo.lets(message)) return
    if (message.type === 'propose' && !isForwardable(message.entries)) return
    this.members.heard(from)
    // A late heartbeat response must not wake up a hibernating region.
    if (message.type !== 'heartbeat-response') this.sleep.stir(from.id)
    const isQuestion = message.type === 'read-index' && this.isLeader
    const forRaft = isQuestion ? this.reads.askedByFollower(message) : message
    if (forRaft === undefined) return
    try {
      this.node.step(forRaft)
    } catch (error) {
      // A response from a peer that this replica does not know yet, or no longer knows: the two have applied different
      // conf changes.
      if (error instanceof RaftPeerNotFoundError) return
      // Raft dropped a command that a follower forwarded. The follower's store retries.
      if (!(error instanceof RaftProposalDroppedError)) throw error
    }
    if (message.type === 'timeout-now' && this.node.role === 'follower') {
      const index = this.node.status.committed
      if (index > this.progress.applied.index) this.#deferredTransfer = { message, index }
    }
    if (this.isLeader) this.members.answered(from.id)
    this.#deps.onWork()
  }

  campaign(): void {
    this.sleep.stir()
    this.node.campaign()
    this.#deps.onWork()
  }

  /**
   * Proposes a command. Resolves when it is applied on this store. A plain write may resolve earlier, once it is
   * committed and staged; reads then wait until it is in the engine.
   *
   * A deposed leader keeps waiting for the outcome of commands that Raft has accepted: see `Proposals`.
   * @throws NotLeaderError, EpochNotMatchError and other region errors, PeerChangeError, SplitError, MergeError: the
   * command has no effect and never will. WriteOutcomeUnknownError: it may take effect, now or later
   */
  propose(command: RegionCommand, onStage?: (stage: WriteStage) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const refusal = this.#refusalOf(command)
      if (refusal !== undefined) {
        reject(refusal)
        return
      }
      checkCommand(this.region, command, this.#deps.limits)
      this.sleep.stir()
      const settle = (error?: Error) => (error === undefined ? resolve() : reject(error))
      this.#proposer.add({ command, onStage, settle })
      this.#deps.onWork()
    })
  }

  #refusalOf({ body }: RegionCommand): Error | undefined {
    if (this.#stopped !== undefined) return this.#stopped
    // Raft would forward the command to the leader, and this replica would never learn its outcome.
    if (!this.isLeader) return new NotLeaderError(this.regionId, this.leader)
    if (this.merging !== undefined && body.type !== 'rollback-merge') return new MergingModeError(this.regionId)
    return undefined
  }

  /** Proposes the waiting writes now instead of in the next poll round, for callers that need the final last index. */
  proposeWaiting(): void {
    this.#proposer.flush()
  }

  /**
   * Proposes a command without waiting for its outcome. A follower forwards it to the leader. Without a leader it is
   * dropped.
   */
  suggest(command: RegionCommand): void {
    this.sleep.stir()
    this.#proposer.suggest(command)
    this.#deps.onWork()
  }

  /**
   * Resolves when this replica is the leader and has applied everything committed earlier. This is quick for a single
   * voter.
   */
  awaitLeading(): Promise<void> {
    if (this.isCaughtUp) return Promise.resolve()
    return this.#stopped === undefined ? this.#whenLeading.wait() : Promise.reject(this.#stopped)
  }

  /** True if this replica is the leader and has applied everything committed before its term. */
  get isCaughtUp(): boolean {
    return this.isLeader && this.#state.progress.applied.term === this.term
  }

  /** Leader only: the peers that have sent nothing for `downMs`. */
  downPeers(downMs: number): DownPeer[] {
    return this.members.down(downMs, Math.max(this.#leadsSince, this.sleep.wokenAt))
  }

  /** Leader only: the peers that need a snapshot, because the log no longer has their next entry. */
  get pendingPeers(): Peer[] {
    return this.members.pending
  }

  /**
   * Starts a leader transfer once the store's observers are ready, and resolves when it has started. Raft aborts a
   * transfer that does not finish within an election timeout.
   * @throws NotLeaderError, and errors from an observer
   */
  transferLeader(to: PeerId): Promise<void> {
    return this.handOver(() => {
      this.sleep.stir()
      this.node.transferLeader(to)
      this.#deps.onWork()
    })
  }

  /**
   * Calls `action`, which starts a leader transfer or a merge, once the store's observers are ready: see
   * {@link Handover}.
   */
  handOver(giveAway: () => void | Promise<void>): Promise<void> {
    this.sleep.stir()
    return this.#handOver.run(giveAway)
  }

  /** True while a `handover` call is in progress. */
  get isHandingOver(): boolean {
    return this.#handOver.isRunning
  }

  /** Evicts entries that are no longer needed from the cache. A leader also proposes to compact the log. */
  collectLog(options: LogGcOptions): void {
    this.#logCollector.evict()
    const index = this.isLeader ? this.#logCollector.round(options) : undefined
    if (index === undefined) return
    const body = { type: 'compact-log', index, term: this.log.term(index) } as const
    this.propose({ epoch: this.region.epoch, body }).catch(() => {})
  }

  /**
   * Reports that messages to a store are being lost. A leader throttles replication to its peer there. A follower whose
   * leader is there wakes up.
   */
  unreachable(storeId: StoreId): void {
    const lost = this.members.lost(storeId)
    if (!this.isLeader) {
      if (this.leader?.storeId === storeId) this.sleep.rouse()
      return
    }
    for (const { id } of lost) {
      this.node.reportUnreachable(id)
      // Writes are rejected during a transfer, for up to an election timeout. A transfer to the leader itself aborts
      // it.
      if (this.node.status.transferee === id) this.node.transferLeader(this.meta.id)
    }
    this.#deps.onWork()
  }

  /** Returns the replica's next Ready, or `undefined` if there is none. */
  collect(): ReplicaWork | undefined {
    // A late callback must not make a destroyed replica write to its log again.
    if (this.#stopped !== undefined) return undefined
    this.proposeWaiting()
    this.reads.collect()
    return this.#work.collect(() => this.isIdle)
  }

  get hardState(): HardState {
    const { term, vote, committed: commit } = this.node.status
    return { term, vote, commit }
  }

  /**
   * Must be called before the Ready with this number is written. Calls `onPersisted` when it and all earlier ones are
   * durable.
   */
  track(number: number, sent: () => void): void {
    this.#work.track(number, sent)
  }

  /** Must be called when the Ready with this number is durable. */
  durable(number: number): void {
    this.#work.durable(number)
    if (this.node.hasReady) this.#deps.onWork()
  }

  /** Must be called when sending a snapshot to a peer has succeeded or failed. */
  snapshotSent(to: PeerId, isTaken: boolean): void {
    this.node.reportSnapshot(to, isTaken)
    this.#deps.onWork()
  }

  /** Must be called when a snapshot is applied and durable, and before `durable`. */
  restored(region: Region, position: LogPosition): void {
    this.#state = { region, progress: { applied: position, truncated: position }, merging: undefined }
    this.restoredEpoch = region.epoch
    this.#needsSnapshot = false
    this.applying.state = this.#state
    this.#work.restored(position.index)
    this.#proposer.restored(position)
    this.reads.applied(position.index)
  }

  /** Must be called, in log order, when entries are in the engine. */
  applied(entries: readonly AppliedEntry[]): void {
    for (const entry of entries) {
      const { progress } = entry.after
      if (entry.effect?.type === 'change-peers') this.node.applyConfChange(entry.effect.change)
      if (entry.effect?.type === 'compact-log') this.log.compactTo(entry.effect.truncated)
      this.#state = entry.after
      this.bytesWritten += entry.bytesWritten
      this.keysWritten += entry.keysWritten
      const proposal = this.#proposer.takeApplied(progress.applied)
      if (proposal === undefined) continue
      const refusal = entry.refusal ?? (entry.isEmpty ? this.#overruled() : undefined)
      if (refusal === undefined) proposal.onStage?.('applied')
      proposal.settle(refusal)
    }
    const { index } = this.#state.progress.applied
    this.node.appliedTo(index)
    if (this.#deferredTransfer !== undefined && index >= this.#deferredTransfer.index) {
      this.node.step(this.#deferredTransfer.message)
      this.#deferredTransfer = undefined
    }
    this.reads.applied(index)
    this.#logCollector.applied()
    if (this.isCaughtUp) this.#whenLeading.resolve()
    this.#deps.onWork()
  }

  /** Raft replaces a conf change that it rejects with an empty entry. */
  #overruled(): Error {
    return new PeerChangeError(this.region, 'another conf change is in progress')
  }

  /**
   * Stops the replica. Waiting reads and commands, and all later requests, fail with `rejection`. Commands that Raft
   * has accepted may still take effect, so they fail with a WriteOutcomeUnknownError with this reason.
   */
  stop(refusal: RegionError, reason: UnknownOutcomeReason): void {
    this.#stopped = refusal
    this.#whenLeading.reject(refusal)
    this.reads.failAll(refusal)
    this.#proposer.stop(refusal, reason)
    // Observers are notified when a leader is destroyed, but not when the whole store closes or fails.
    if (reason === 'replica-gone') this.#changeRole('follower')
  }

  #changeRole(role: RaftRole): void {
    const was = this.#role
    this.#role = role
    this.reads.leaderChanged()
    if (role === was) return
    this.#leadingTerm = role === 'leader' ? this.term : undefined
    if (role === 'leader') this.#leadsSince = this.#deps.clock.now()
    if (role === 'leader' || was === 'leader') this.#deps.onRoleChange(role === 'leader')
    this.#handOver.roleChanged()
    this.#proposer.roleChanged()
    this.reads.roleChanged(was === 'leader')
  }

  #afterFetch(): void {
    // Followers that need these entries get them after their next heartbeat response.
    this.#deps.onWork()
  }
}
