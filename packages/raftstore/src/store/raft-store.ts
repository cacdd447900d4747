import {
  type AdmissionRejection,
  type Clock,
  type ColumnFamily,
  compareBytes,
  type KeyRange,
  type KvEngine,
  type MemoryUsage,
  NotLeaderError,
  type Peer,
  type RecoveryPlan,
  type Region,
  type RegionId,
  type RegionObserver,
  type RegionReadStats,
  type StoreId,
  type StoreReport,
  StoreStoppedError,
} from '@stratakv/core'
import type { ReplicaReadGuard } from '@stratakv/core/internal'
import { formsQuorum, queueMicrotask } from '@stratakv/core/internal'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { DiskSpaceGuard } from '../disk-space-guard.ts'
import { regionObserverError, StoreRemovedError, snapshotRejectedError } from '../errors.ts'
import { FailureDetector, isSuspected } from '../health/failure-detector.ts'
import { LivenessMonitor } from '../health/liveness-monitor.ts'
import { ReplicationFlow } from '../health/replication-flow.ts'
import { StoreHealth } from '../health/store-health.ts'
import { dataEndKey, dataKey, outdatedStoreKey } from '../keys.ts'
import type { LivenessReport, PeerMessage } from '../peer-message.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { loadRegionRecords } from '../region-records.ts'
import { isSoleVoter } from '../region-voters.ts'
import { CommitLatencyHistogram } from '../replica/commit-latency-histogram.ts'
import { replicationRejection } from '../replica/leader-decisions.ts'
import { LeasePolicy } from '../replica/lease-policy.ts'
import type { LoadedReplica } from '../replica/load-replica.ts'
import type { Replica } from '../replica/replica.ts'
import { type ReplicaView, replicaView } from '../replica/replica-view.ts'
import { SnapshotAdmission } from '../snapshot/snapshot-admission.ts'
import { SnapshotFileStore } from '../snapshot/snapshot-file-store.ts'
import { type SnapshotCounts, SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { ApplyLoop } from './apply-loop.ts'
import { ApplyQuota } from './apply-quota.ts'
import { ApplyResultHandler } from './apply-result-handler.ts'
import { ApplyScheduler } from './apply-scheduler.ts'
import { ConsistencyChecker } from './consistency-checker.ts'
import { createReplica, type StoreContext } from './create-replica.ts'
import { Failover } from './failover.ts'
import { HotReadTracker } from './hot-read-tracker.ts'
import { Inbox } from './inbox.ts'
import { evictLeaders } from './leader-eviction.ts'
import { LogCompactor } from './log-compactor.ts'
import { LogGcDriver, type StoreLogGcOptions } from './log-gc-driver.ts'
import { checkLogOwner } from './log-owner.ts'
import { LogPurger } from './log-purger.ts'
import { LogWriter } from './log-writer.ts'
import { MergeDriver } from './merge-driver.ts'
import { RaftPoller } from './raft-poller.ts'
import { createRaftStoreMetrics } from './raft-store-metrics.ts'
import type { RaftStoreDeps, RaftStoreOptions, RegionView } from './raft-store-options.ts'
import { RegionObservers } from './region-observers.ts'
import { ReplicaLifecycle } from './replica-lifecycle.ts'
import { recoverInterruptedOperations } from './replica-removal.ts'
import { ReplicaTable } from './replica-table.ts'
import { findSnapshotOverlaps } from './snapshot-overlaps.ts'
import { type DeletedKeys, estimateDeletion, SpaceReclaimer } from './space-reclaimer.ts'
import { Ticker } from './ticker.ts'
import { UnsafeRecovery } from './unsafe-recovery.ts'

/**
 * Runs the replicas of one store on one event loop.
 *
 * This class wires the store's components together and provides its public API. The work is done in `RaftPoller`. A
 * poll round is synchronous and does no disk I/O, so the callbacks that it invokes must be fast: the transport's
 * `send`, a write's `onStage` callback, and the methods of a `RegionObserver`.
 */
export class RaftStore {
  // A store is in one of these states:
  // - running.
  // - failed (`#failure`): an engine has failed, a callback has thrown, or PD has removed the store.
  // - closed (`#isClosed`): entered from either of the others. A write that fails during the close still sets `#failure`.
  //
  // A store never runs again: leaving that state stops all its replicas, which then reject every request.

  readonly storeId: StoreId
  /**
   * @internal For this package and tests. The replicas in the table can change at any time, so other callers use
   * {@link views}.
   */
  readonly replicas = new ReplicaTable()
  readonly engine: KvEngine
  readonly #logEngine: RaftStoreDeps['logEngine']
  readonly clock: Clock
  readonly #options: RaftStoreOptions
  readonly #applyLoop: ApplyLoop
  readonly #applyScheduler: ApplyScheduler
  /** @internal For this package and tests. */
  readonly health: StoreHealth
  readonly #detector: FailureDetector
  readonly #liveness: LivenessMonitor
  readonly #failover: Failover
  readonly #flow: ReplicationFlow
  readonly #diskSpace: DiskSpaceGuard
  readonly #logGc: LogGcDriver
  readonly #compactor: LogCompactor
  readonly #purger: LogPurger
  readonly #spaceReclaimer: SpaceReclaimer
  readonly #snapshotAdmission: SnapshotAdmission
  readonly #snapshots: SnapshotManager
  readonly #lifecycle: ReplicaLifecycle
  readonly #observers: RegionObservers
  #readGuard: ReplicaReadGuard | undefined
  /**
   * Resolves when the store has stopped after an engine failure or an unexpected exception. It must then be closed and
   * reopened.
   */
  readonly failed: Promise<Error>
  #reportFailure: (error: Error) => void = () => {}
  readonly #merges: MergeDriver
  readonly #consistency: ConsistencyChecker
  readonly #writer: LogWriter
  readonly #commitLatencies = new CommitLatencyHistogram()
  readonly #hotReads = new HotReadTracker()
  readonly #inbox: Inbox
  readonly #poller: RaftPoller
  readonly #ticker: Ticker
  readonly #recovery: UnsafeRecovery
  readonly #context: StoreContext
  #failure: Error | undefined
  #isClosed = false
  #closing: Promise<void> | undefined

  private constructor(deps: RaftStoreDeps, options: RaftStoreOptions, snapshotFiles: SnapshotFileStore) {
    this.storeId = options.storeId
    this.engine = deps.engine
    this.#logEngine = deps.logEngine
    this.clock = deps.clock
    this.#options = options
    this.failed = new Promise((resolve) => {
      this.#reportFailure = resolve
    })

    this.#merges = new MergeDriver({
      storeId: options.storeId,
      replicas: this.replicas,
      limits: options.merge,
      destroy: (replica) => this.#lifecycle.destroy(replica),
    })
    const onFailed = (error: Error) => this.#fail(error)
    this.#observers = new RegionObservers(deps.onObserverRejected ?? ((cause) => onFailed(regionObserverError(cause))))
    this.#spaceReclaimer = new SpaceReclaimer(
      { ...deps, onError: deps.onEngineError ?? (() => {}) },
      options.compaction,
    )
    void deps.engine.corrupted?.then((error) => this.#onCorrupted(error, deps.onEngineError))
    this.#consistency = new ConsistencyChecker(
      { ...deps, replicas: this.replicas, onFailed },
      { intervalMs: options.consistencyCheckIntervalMs },
    )

    const metrics = createRaftStoreMetrics(deps.clock, deps.telemetry)
    const { clock } = deps
    const { replicas } = this
    const diskSpace = deps.diskSpace ?? new DiskSpaceGuard({ reserveBytes: 0 })
    this.#diskSpace = diskSpace
    const logGc = new LogGcDriver({ replicas, diskSpace, metrics }, options.logGc)
    this.#logGc = logGc

    const writer = new LogWriter(
      deps.logEngine,
      { poolSize: options.storeIoPoolSize, clock, metrics },
      { onWritten: () => this.#poller.schedule(), onFailed },
    )
    this.#writer = writer
    const electionTimeoutMs = options.electionTicks * options.baseTickMs
    this.#flow = new ReplicationFlow(
      {
        ...deps,
        replicas,
        diskSpace,
        applyLoop: () => this.#applyLoop,
        hasSnapshot: () => this.snapshotCounts.receiving + this.snapshotCounts.applying > 0,
        onFailed,
      },
      { electionTimeoutMs, maxLogBytes: Math.min(options.logGc.maxBytes, options.logGc.maxStoreBytes) },
    )

    this.#applyLoop = new ApplyLoop(
      {
        clock,
        engine: deps.engine,
        pacer: this.#flow,
        confChangeCodec: eraftConfChangeCodec,
        onFailed,
        reserveSplit: (created) => this.#lifecycle.reserveSplit(created),
        getMergeCandidate: (id) => this.#lifecycle.getMergeCandidate(id),
        onDeleted: (regionId, deleted) => this.#recordDeletes(regionId, deleted),
        shouldAckEarly: () => !this.#applyScheduler.hasRecentBlockedReads && diskSpace.hasDiskHeadroom,
      },
      { maxBatchBytes: options.maxApplyBatchBytes },
    )
    const timeouts = { electionTimeoutMs, failureTimeoutMs: options.failureTimeoutMs }
    const canProbe = () => !this.#isStopped && !diskSpace.isLow
    const onStalled = () => this.#liveness.report()
    this.health = new StoreHealth(
      { clock, writer, applyLoop: this.#applyLoop, flow: this.#flow, canProbe, onStalled },
      timeouts,
    )
    const applyQuota = new ApplyQuota(replicas, logGc)
    const leases = new LeasePolicy(clock, { ...options, electionTimeoutMs })
    const detector = new FailureDetector(options.storeId, options.failureTimeoutMs)
    this.#detector = detector
    const failover = new Failover(
      { clock, replicas, detector, runGuarded: (run) => this.#runGuarded(run) },
      options.failureTimeoutMs,
    )
    this.#failover = failover
    this.#liveness = new LivenessMonitor(
      {
        clock,
        replicas,
        detector,
        health: this.health,
        transport: deps.transport,
        onChange: () => failover.onLivenessChange(),
        onSuspicionChange: (storeId, liveness) => {
          deps.onSuspicionChange?.(storeId, liveness)
          if (isSuspected(liveness)) for (const replica of replicas.values()) replica.abortTransferTo(storeId)
        },
      },
      options.failureTimeoutMs,
    )

    const defer = deps.schedule ?? queueMicrotask
    const schedule = (run: () => void) => defer(() => this.#runGuarded(run))
    this.#applyScheduler = new ApplyScheduler(
      { clock: deps.clock, applyLoop: this.#applyLoop, schedule, isPollScheduled: () => this.#poller.isScheduled },
      options,
    )

    this.#compactor = new LogCompactor({ ...deps, onFailed }, { intervalMs: options.logCompactSyncIntervalMs })
    const onCompactionNeeded = (regions: readonly RegionId[]) => logGc.compact(regions)
    this.#purger = new LogPurger({ ...deps, onCompactionNeeded, onFailed }, { intervalMs: options.logPurgeIntervalMs })

    const logBytes = (id: RegionId) => replicas.get(id)?.log.sizeBytes ?? 0
    this.#snapshotAdmission = new SnapshotAdmission({ ...deps, diskSpace, snapshotFiles, logBytes })
    this.#snapshots = new SnapshotManager(
      {
        ...deps,
        snapshotFiles,
        snapshotWriter: this.#flow,
        admission: this.#snapshotAdmission,
        onReplaced: (region) => this.#recordClearedRange(region),
        findOverlaps: (region) => findSnapshotOverlaps(region, this.replicas),
        predatesRemovedSource: (region) => this.replicas.predatesRemovedSource(region),
        onFailed,
      },
      { chunkBytes: options.snapshotChunkBytes },
    )

    this.#lifecycle = new ReplicaLifecycle(
      {
        ...deps,
        replicas: this.replicas,
        snapshots: this.#snapshots,
        applyLoop: this.#applyLoop,
        writer,
        leases,
      },
      {
        storeId: options.storeId,
        isStopped: () => this.#isStopped,
        addReplica: (loaded, meta) => this.#addReplica(loaded, meta),
        onCampaignHeld: (replica) => failover.add(replica),
        onRemoved: (replica) => {
          this.#poller.remove(replica)
          this.#consistency.onReplicaRemoved(replica.regionId)
          if (replica.isInitialized && !replica.applyTarget.isMerged) this.#recordClearedRange(replica.region)
        },
        observers: this.#observers,
        onFailed,
      },
    )

    const commonDeps = {
      storeId: options.storeId,
      transport: deps.transport,
      replicas: this.replicas,
      lifecycle: this.#lifecycle,
      snapshots: this.#snapshots,
      metrics,
      isStopped: () => this.#isStopped,
    }
    const addReplica = (loaded: LoadedReplica, meta: Peer) => this.#addReplica(loaded, meta)
    this.#recovery = new UnsafeRecovery({ ...deps, ...commonDeps, addReplica })
    this.#inbox = new Inbox({ ...commonDeps, failover })
    this.#poller = new RaftPoller({
      ...commonDeps,
      inbox: this.#inbox,
      writer,
      applyLoop: this.#applyLoop,
      applyQuota,
      schedule,
      takeTicks: () => this.#ticker.take(),
      onRoundEnd: () => this.#applyScheduler.onRoundEnd(),
    })

    const resultHandler = new ApplyResultHandler({
      ...commonDeps,
      merges: this.#merges,
      consistency: this.#consistency,
      compactor: this.#compactor,
      observers: this.#observers,
      receive: (message) => this.receive(message),
    })
    this.#context = {
      replicas: this.replicas,
      clock: deps.clock,
      random: deps.random,
      logEngine: deps.logEngine,
      diskSpace,
      applyQuota,
      leases,
      detector,
      onElected: metrics.recordElection,
      health: this.health,
      flow: this.#flow,
      poller: this.#poller,
      applyScheduler: this.#applyScheduler,
      observers: this.#observers,
      snapshots: this.#snapshots,
      commitLatencies: this.#commitLatencies,
      readGuard: () => this.#readGuard,
      onApplied: (replica, entries) => {
        if (this.#isClosed) return
        resultHandler.onApplied(replica, entries)
        if (diskSpace.isLow && entries.some(({ keysWritten }) => keysWritten > 0))
          this.#spaceReclaimer.recordWrites(replica.regionId, dataRangeOf(replica.region))
      },
      onFailed,
    }

    this.#ticker = new Ticker(
      {
        ...commonDeps,
        clock: deps.clock,
        poller: this.#poller,
        merges: this.#merges,
        logGc,
        applyQuota,
      },
      options,
    )
  }

  /**
   * Opens the replicas recorded in the engine, after finishing removals and snapshots that a crash interrupted. A
   * replica that is its region's only voter campaigns immediately.
   * @throws RAFTSTORE_STATE_RECORD, RAFTSTORE_LOG_MISMATCH, RAFTSTORE_LOG_LOST
   */
  static async open(deps: RaftStoreDeps, options: RaftStoreOptions): Promise<RaftStore> {
    await checkLogOwner(deps.engine, deps.logEngine)
    const snapshotFiles = await SnapshotFileStore.open(deps.fileSystem, options.snapshotDirectory, deps.checksum)
    await recoverInterruptedOperations({ ...deps, snapshotFiles }, await loadRegionRecords(deps.engine))
    // A region that is still `applying` at this point has a missing or corrupt snapshot file.
    const records = await loadRegionRecords(deps.engine)
    const store = new RaftStore(deps, options, snapshotFiles)
    await store.#recovery.load()
    await store.#lifecycle.load(records)
    store.health.start(store.replicas.values())
    store.#liveness.start()
    store.#ticker.scheduleNext()
    store.#purger.start()
    store.#spaceReclaimer.start()
    return store
  }

  /** The regions with an initialized local replica, in no particular order. */
  views(): RegionView[] {
    const views: RegionView[] = []
    for (const { region, isLeader, isInitialized } of this.replicas.values()) {
      if (isInitialized) views.push({ region, isLeader })
    }
    return views
  }

  /** The memory of the Raft entries that the replicas cache. */
  memoryUsage(): MemoryUsage[] {
    let bytes = 0
    for (const { log } of this.replicas.values()) bytes += log.memoryBytes
    return [{ owner: 'raftstore-entry_cache', space: 'js', bytes }]
  }

  view(regionId: RegionId): RegionView | undefined {
    const replica = this.replicas.get(regionId)
    return replica?.isInitialized ? { region: replica.region, isLeader: replica.isLeader } : undefined
  }

  /**
   * What the local replica knows about its region and leader; `undefined` if the replica is missing or has no data
   * yet. Does not wake up a hibernating region.
   */
  replicaView(regionId: RegionId): ReplicaView | undefined {
    const replica = this.replicas.get(regionId)
    return replica?.hasData ? replicaView(replica, this.clock.now()) : undefined
  }

  /**
   * Resolves when every single-voter region whose voter is on this store has a leader and has applied all acknowledged
   * writes.
   */
  async waitForSoleVoterLeaders(): Promise<void> {
    for (const replica of this.replicas.values())
      if (isSoleVoter(replica.region, replica.meta)) await replica.waitForLeadership()
  }

  /**
   * Registers `observer`. It is first notified of the regions that this store leads, and then of all region events.
   * Returns a function that unregisters it.
   */
  observe(observer: RegionObserver): () => void {
    for (const { leaderTerm, region } of this.replicas.values()) {
      if (leaderTerm !== undefined) this.#observers.watch(observer.onBecomeLeader?.(region, leaderTerm, false))
    }
    return this.#observers.add(observer)
  }

  /**
   * Installs the guard that checks transactional follower reads of the regions that this store leads. Such reads wait
   * until a guard is installed. Non-transactional reads need no guard.
   */
  setReadGuard(guard: ReplicaReadGuard): void {
    this.#readGuard = guard
  }

  /** @internal For `RaftKv`. */
  get readGuard(): ReplicaReadGuard | undefined {
    return this.#readGuard
  }

  /** Number of consistency checks in which a local replica matched its leader. */
  get passedConsistencyCheckCount(): number {
    return this.#consistency.passedCount
  }

  /**
   * Resolves when every write acknowledged before this call is in the engine. For callers that modify the engine
   * directly.
   */
  awaitApplied(): Promise<void> {
    return this.#applyLoop.waitApplied()
  }

  /**
   * The 99th percentile of the time from proposal to commit since the last call, in ms; `undefined` if there were no
   * writes.
   */
  takeCommitLatencyMs(): number | undefined {
    return this.#commitLatencies.takeP99()
  }

  /** Returns the read flow of the store's hot regions since the last call, for both leaders and followers. */
  takeHotReads(): readonly RegionReadStats[] {
    return this.#hotReads.take(this.replicas.values())
  }

  /** True while the store limits what its leaders send, because its disk cannot keep up. */
  get isOverloaded(): boolean {
    return this.#flow.limits !== undefined
  }

  /** Turns the flow control of replication to this store on or off. It is on at first. */
  setFlowControl({ isEnabled }: { readonly isEnabled: boolean }): void {
    this.#flow.isEnabled = isEnabled
  }

  /** Rejects a client's write if the region's quorum needs an overloaded follower that is too far behind. */
  admitWrite(regionId: RegionId): 'admitted' | AdmissionRejection {
    return this.replicas.get(regionId)?.followers.limits.admitsWrite === false ? replicationRejection : 'admitted'
  }

  /** True once every replica that was opened at startup has caught up with a leader. */
  hasCaughtUp(): boolean {
    return this.health.hasRejoined
  }

  /** Replaces the limits of the Raft logs. */
  setLogGc(options: StoreLogGcOptions): void {
    this.#logGc.options = options
  }

  /** The numbers of Raft snapshots in flight. */
  get snapshotCounts(): SnapshotCounts {
    return this.#snapshots.counts
  }

  /** Number of messages that no local replica could handle. */
  get droppedMessageCount(): number {
    return this.#inbox.droppedCount
  }

  /** Queues a message from another store for the next poll round. */
  receive(message: PeerMessage): void {
    if (this.#isStopped || this.#recovery.failedStores.has(message.from.storeId)) return
    this.#liveness.onMessage(message)
    this.#inbox.add(message)
    this.#poller.schedule()
  }

  /** Handles another store's liveness report. */
  receiveLiveness(report: LivenessReport): void {
    if (this.#isStopped || this.#recovery.failedStores.has(report.from)) return
    if (report.to === this.storeId) this.#liveness.onReport(report)
  }

  /** True if requests are pending, and only for regions whose quorum is suspected to have failed. It visits every replica. */
  isWaitingForLostQuorum(): boolean {
    const isUp = ({ storeId }: Peer) => storeId === this.storeId || !this.#detector.suspects(storeId)
    const waiting = [...this.replicas.values()].filter(({ hasPendingRequests }) => hasPendingRequests)
    return waiting.length > 0 && waiting.every(({ region }) => !formsQuorum(region, isUp))
  }

  /** Tells the other stores and, with the next heartbeat, PD that this store is shutting down and takes no leaders. */
  markStopping(): void {
    this.health.markStopping()
    if (!this.#isStopped) this.#liveness.report()
  }

  /**
   * @internal For `RaftKv`. Checks that the replica can serve a client that needs the leader. One on a stalled disk cannot
   * if it is about to be replaced. The error names no leader that this store suspects.
   * @throws NotLeaderError
   */
  checkLeader(replica: Replica): void {
    const { isLeader, region } = replica
    if (isLeader && !this.#detector.hasFailed(this.storeId, region)) return
    replica.hibernation.wakeUp()
    this.#failover.onRequest(replica)
    const { leader } = replica
    throw new NotLeaderError(region.id, leader && this.#detector.suspects(leader.storeId) ? undefined : leader)
  }

  /**
   * Receives a Raft snapshot from another store. Resolves when it is complete and durable, and can be acknowledged to
   * the sender. It is applied later, if Raft accepts it.
   * @throws RAFTSTORE_SNAPSHOT_REJECTED, RAFTSTORE_SNAPSHOT_CORRUPTION, NoSpaceError, FileIoError
   */
  async receiveSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { regionId, to } = message
    const replica = this.replicas.get(regionId)
    if (this.#isStopped) throw snapshotRejectedError(regionId, 'the store is stopped')
    if (this.#recovery.failedStores.has(message.from.storeId))
      throw snapshotRejectedError(regionId, 'its sender was removed by unsafe recovery')
    if (to.storeId !== this.storeId) throw snapshotRejectedError(regionId, `it is addressed to store ${to.storeId}`)
    if (replica?.meta.id !== to.id) {
      throw snapshotRejectedError(regionId, `peer ${to.id} does not exist on this store`)
    }
    if (this.#flow.defersSnapshots)
      throw snapshotRejectedError(regionId, 'the store is overloaded, and busy with another')
    await this.#snapshots.receive(message, chunks)
    this.receive(message)
  }

  /**
   * Reports that messages to another store are being lost. Local leaders throttle replication to their peers on that
   * store until the peers respond.
   */
  reportUnreachable(storeId: StoreId): void {
    if (this.#isStopped) return
    this.#detector.onDisconnected(storeId)
    this.#runGuarded(() => {
      for (const replica of this.replicas.values()) replica.reportUnreachable(storeId)
    })
  }

  /**
   * Starts merging a region that this store leads into `target`. Resolves when the merge is prepared. The stores then
   * commit it in the background, or roll it back if that is impossible.
   * @throws RAFTSTORE_MERGE, RegionNotFoundError, NotLeaderError, MergingModeError
   */
  async mergeInto(regionId: RegionId, target: Region): Promise<void> {
    return this.#merges.start(regionId, target)
  }

  /**
   * Destroys the local replica if it is stale: `region`, which is the metadata from PD, has a newer epoch and no longer
   * contains the local peer.
   */
  removeIfStale(region: Region): void {
    if (!this.#isStopped) this.#lifecycle.destroyIfStale(region)
  }

  /**
   * Executes one step of PD's unsafe recovery, and resolves to the state of all replicas after it. Calls must not
   * overlap. **This can discard acknowledged writes.**
   * @throws RAFTSTORE_RECOVERY_PLAN, and errors of the engines
   */
  async recover(plan: RecoveryPlan): Promise<StoreReport> {
    if (this.#isStopped) throw new StoreStoppedError(this.storeId)
    return this.#recovery.execute(plan)
  }

  /** Stops the store with a `StoreRemovedError`. Call it if PD reports the store as a tombstone. */
  failAsRemoved(): void {
    if (!this.#isClosed) this.#fail(new StoreRemovedError(this.storeId, this.views().length))
  }

  /** The error that stopped the store; `undefined` while it is running. */
  get failure(): Error | undefined {
    return this.#failure
  }

  /**
   * Notifies the region leaders that this store is up, so that they immediately send the entries that it has missed.
   * Call it once the store is reachable. Without this call, a leader notices the store only at its next heartbeat, and
   * its region loses quorum if another store fails in the meantime.
   */
  broadcastWakeUp(): void {
    for (const replica of this.replicas.values()) if (!replica.isLeader) replica.peerTracker.wakeUpLeader()
  }

  /**
   * Transfers the leadership of regions to other stores. The store keeps running.
   * @param regionIds default: all regions that this store leads
   */
  async evictLeaders(timeoutMs: number, regionIds?: ReadonlySet<RegionId>): Promise<void> {
    const { replicas, clock } = this
    return evictLeaders({ replicas, clock, reachableMs: (id) => this.#liveness.reachableMs(id) }, timeoutMs, regionIds)
  }

  /**
   * Frees disk space: compacts Raft logs, and compacts the engine's key range with the most deletes. Call it
   * periodically while the disk is nearly full. Calls must not overlap.
   */
  async reclaimDiskSpace(): Promise<void> {
    await this.reclaimLogSpace()
    if (!this.#isStopped) await this.#spaceReclaimer.reclaim()
  }

  /** Frees the extra copies of recent writes, in the Raft log and the WAL, and compacts ranges with deletes until `shouldStop`. */
  async reclaimRecentWrites(shouldStop?: () => boolean): Promise<void> {
    await this.#writer.drained()
    await this.awaitApplied()
    await this.reclaimLogSpace()
    await this.#spaceReclaimer.reclaimAll(shouldStop)
    await this.reclaimLogSpace()
  }

  /**
   * Frees all the space it can, after GC. Followers that are down or full lose their place in the logs. A full one is
   * then sent snapshots, which no longer have the deleted data.
   */
  async reclaimAllDiskSpace(): Promise<void> {
    if (this.#isStopped) return
    this.#snapshotAdmission.forgetSizes()
    this.#logGc.limitTotal(0)
    await this.reclaimRecentWrites()
  }

  /**
   * Starts to compact all Raft logs, and purges the files that earlier compactions have made obsolete. Does nothing if
   * the logs use less than `minBytes`.
   */
  async reclaimLogSpace(minBytes = 0): Promise<void> {
    if (this.#isStopped || this.#logEngine.usedBytes() < minBytes) return
    const forced = this.#logGc.limitTotal()
    this.#logGc.compact([...this.replicas.values()].map(({ regionId }) => regionId).filter((id) => !forced.has(id)))
    await this.#compactor.flush()
    if (!this.#isStopped) await this.#purger.purge(this.#diskSpace.isLow)
  }

  /**
   * Reclaims log space if the log's files have outgrown `logGc.maxStoreBytes`. Call it often: at a high write rate, a
   * small disk would fill up between the periodic rounds of log GC, compaction and purging.
   */
  async limitLogSpace(): Promise<void> {
    if (this.#isStopped || this.#logEngine.usedBytes() <= 2 * this.#logGc.options.maxStoreBytes) return
    this.#logGc.limitTotal()
    await this.#compactor.flush()
    if (!this.#isStopped) await this.#purger.purge()
  }

  /**
   * Deletes the keys in `[start, end)` from this store's engine without going through Raft, as TiKV's UnsafeDestroyRange
   * does. An empty `end` is unbounded. The deletion is durable when the promise resolves.
   */
  async destroyRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    await this.awaitApplied()
    // Delete one region at a time: the range can be arbitrarily large, and an engine may block other writes during
    // each call.
    const regions = this.views()
      .map(({ region }) => region)
      .filter(({ startKey }) => end.length === 0 || compareBytes(startKey, end) < 0)
      .sort((left, right) => compareBytes(left.startKey, right.startKey))
    let from = start
    const deleteUpTo = async (to: Uint8Array, regionId: RegionId, sync: boolean) => {
      const deleted = estimateDeletion(this.engine, cf, { start: dataKey(from), end: dataEndKey(to) })
      await this.engine.deleteRange(cf, deleted.start, deleted.end, { sync })
      this.#recordDeletes(regionId, deleted)
      from = to
    }
    for (const [index, { startKey }] of regions.entries())
      if (compareBytes(from, startKey) < 0) await deleteUpTo(startKey, regions[index - 1]?.id ?? 0, false)
    await deleteUpTo(end, regions.at(-1)?.id ?? 0, true)
  }

  #recordClearedRange(region: Region): void {
    for (const cf of ['default', 'write'] as const)
      this.#spaceReclaimer.recordDeletes(region.id, estimateDeletion(this.engine, cf, dataRangeOf(region)))
  }

  #recordDeletes(regionId: RegionId, deleted: DeletedKeys): void {
    this.#spaceReclaimer.recordDeletes(regionId, deleted)
    const replica = this.replicas.get(regionId)
    if (replica !== undefined) replica.keysDeleted += deleted.keyCount
  }

  /**
   * A leader with a corrupt file would fail the same reads forever, so the store leaves its regions to their other
   * replicas and stops. If there are none, it keeps serving the data that is intact.
   */
  async #onCorrupted(error: Error, report: RaftStoreDeps['onEngineError']): Promise<void> {
    if (this.#isStopped) return
    report?.(error)
    const hasOtherVoter = ({ region }: RegionView) =>
      region.peers.some(({ storeId, role }) => storeId !== this.storeId && role !== 'learner')
    if (!this.views().some(hasOtherVoter)) return
    await this.evictLeaders(this.#options.baseTickMs).catch(() => {})
    if (!this.#isClosed) this.#fail(error)
  }

  /**
   * Stops all replicas and waits for the store's disk writes to finish. It does not wait for other stores: writes that
   * are still pending fail with a WriteOutcomeUnknownError. The caller closes the engines afterwards. Idempotent.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#isClosed = true
    this.#ticker.close()
    this.#applyScheduler.close()
    this.#compactor.close()
    this.#purger.close()
    this.#spaceReclaimer.close()
    this.#stopReplicas()
    await Promise.all([this.#flow.close(), this.#applyLoop.drained()])
    await this.#consistency.close()
    await this.#snapshots.close()
    await this.replicas.waitForTransitions()
    await this.#compactor.drained()
    await this.#purger.drained()
  }

  get #isStopped(): boolean {
    return this.#isClosed || this.#failure !== undefined
  }

  #stopReplicas(): void {
    for (const component of [this.health, this.#liveness, this.#failover]) component.close()
    const rejection = new StoreStoppedError(this.storeId, this.#failure && { cause: this.#failure })
    for (const replica of this.replicas.values()) replica.stop(rejection, 'failure')
  }

  #fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    this.#stopReplicas()
    void this.#flow.close()
    this.#applyLoop.flush()
    if (error instanceof RaftstoreError && error.code === 'RAFTSTORE_OUTDATED_DIRECTORY') {
      // Only the current leader knows of the lost entries. After a restart, the store could vote under the next one.
      const report = () => this.#reportFailure(error)
      this.engine
        .write([{ type: 'put', cf: 'default', key: outdatedStoreKey, value: Uint8Array.of(1) }], { sync: true })
        .then(report, report)
    } else this.#reportFailure(error)
  }

  /**
   * Runs a timer or callback that has no caller to handle errors. An exception stops the store instead of crashing the
   * process.
   */
  #runGuarded(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #addReplica(loaded: LoadedReplica, meta: Peer): Replica {
    const replica = createReplica(loaded, meta, this.#context, this.#options)
    this.replicas.add(replica)
    return replica
  }
}

function dataRangeOf({ startKey, endKey }: Region): KeyRange {
  return { start: dataKey(startKey), end: dataEndKey(endKey) }
}
