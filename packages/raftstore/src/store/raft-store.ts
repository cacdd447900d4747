import {
  type AdmissionRejection,
  type Clock,
  type ColumnFamily,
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
import { assert, checksInvariants, formsQuorum, type ReplicaReadGuard } from '@stratakv/core/internal'
import { StoreRemovedError, snapshotRejectedError } from '../errors.ts'
import type { StoreHealth } from '../health/store-health.ts'
import { outdatedStoreKey } from '../keys.ts'
import type { LivenessReport, PeerMessage } from '../peer-message.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { loadRegionRecords } from '../region-records.ts'
import { isSoleVoter } from '../region-voters.ts'
import { replicationRejection } from '../replica/leader-decisions.ts'
import type { Replica } from '../replica/replica.ts'
import { type ReplicaView, replicaView } from '../replica/replica-view.ts'
import { SnapshotFileStore } from '../snapshot/snapshot-file-store.ts'
import type { SnapshotCounts } from '../snapshot/snapshots-in-flight.ts'
import type { DiskReclaimer } from './disk-reclaimer.ts'
import { HotReadTracker } from './hot-read-tracker.ts'
import { evictLeaders } from './leader-eviction.ts'
import type { StoreLogGcOptions } from './log-gc-driver.ts'
import { checkLogOwner } from './log-owner.ts'
import type { RaftStoreDeps, RaftStoreOptions, RegionView } from './raft-store-options.ts'
import { recoverInterruptedOperations } from './replica-removal.ts'
import type { ReplicaTable } from './replica-table.ts'
import type { RunState } from './run-state.ts'
import { createStoreComponents, type StoreComponents } from './store-components.ts'

/**
 * Runs the replicas of one store on one event loop.
 *
 * This class is the store's API, and starts and stops its components. The work is done in `RaftPoller`. A poll round is
 * synchronous and does no disk I/O, so the callbacks that it invokes must be fast: the transport's `send`, a write's
 * `onStage` callback, and the methods of a `RegionObserver`.
 */
export class RaftStore {
  // Invariant: once the store has failed or is closed (see `RunState`), all its replicas are stopped and it creates no
  // others. So it rejects every request.

  readonly storeId: StoreId
  /**
   * @internal For this package and tests. The replicas in the table can change at any time, so other callers use
   * {@link views}.
   */
  readonly replicas: ReplicaTable
  readonly engine: KvEngine
  readonly clock: Clock
  /** @internal For this package and tests. */
  readonly health: StoreHealth
  /** Frees disk space on demand. */
  readonly reclaimer: DiskReclaimer
  /**
   * Resolves when the store has stopped after an engine failure or an unexpected exception. It must then be closed and
   * reopened.
   */
  readonly failed: Promise<Error>
  readonly #parts: StoreComponents
  readonly #state: RunState
  readonly #hotReads = new HotReadTracker()
  #closing: Promise<void> | undefined

  private constructor(parts: StoreComponents) {
    this.#parts = parts
    this.#state = parts.state
    this.storeId = parts.storeId
    this.replicas = parts.replicas
    this.engine = parts.engine
    this.clock = parts.clock
    this.health = parts.health
    this.reclaimer = parts.reclaimer
    this.failed = new Promise((resolve) => parts.state.onFailure((error) => this.#onFailure(error, resolve)))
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

    const parts = createStoreComponents(deps, options, snapshotFiles)
    const store = new RaftStore(parts)
    await parts.recovery.load()
    await parts.lifecycle.load(records)

    // Corruption is handled only now, because the decision depends on all regions of the store.
    void deps.engine.corrupted?.then((error) => store.#onCorrupted(error, options.baseTickMs))
    parts.health.start(parts.replicas.values(), () => parts.liveness.report())
    parts.liveness.start()
    parts.ticker.scheduleNext()
    parts.purger.start()
    parts.spaceReclaimer.start()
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
      if (leaderTerm !== undefined) this.#parts.observers.watch(observer.onBecomeLeader?.(region, leaderTerm, false))
    }
    return this.#parts.observers.add(observer)
  }

  /**
   * Installs the guard that checks transactional follower reads of the regions that this store leads. Such reads wait
   * until a guard is installed. Non-transactional reads need no guard.
   */
  setReadGuard(guard: ReplicaReadGuard): void {
    this.#parts.factory.setReadGuard(guard)
  }

  /** @internal For `RaftKv`. */
  get readGuard(): ReplicaReadGuard | undefined {
    return this.#parts.factory.readGuard
  }

  /** Number of consistency checks in which a local replica matched its leader. */
  get passedConsistencyCheckCount(): number {
    return this.#parts.consistency.passedCount
  }

  /**
   * Resolves when every write acknowledged before this call is in the engine. For callers that modify the engine
   * directly.
   */
  awaitApplied(): Promise<void> {
    return this.#parts.applyLoop.waitApplied()
  }

  /**
   * The 99th percentile of the time from proposal to commit since the last call, in ms; `undefined` if there were no
   * writes.
   */
  takeCommitLatencyMs(): number | undefined {
    return this.#parts.commitLatencyHistogram.takeP99()
  }

  /** Returns the read flow of the store's hot regions since the last call, for both leaders and followers. */
  takeHotReads(): readonly RegionReadStats[] {
    return this.#hotReads.take(this.replicas.values())
  }

  /** True while the store limits what its leaders send, because its disk cannot keep up. */
  get isOverloaded(): boolean {
    return this.#parts.flow.limits !== undefined
  }

  /** Turns the flow control of replication to this store on or off. It is on at first. */
  setFlowControl({ isEnabled }: { readonly isEnabled: boolean }): void {
    this.#parts.flow.setEnabled(isEnabled)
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
    this.#parts.logGc.setOptions(options)
  }

  /** The numbers of Raft snapshots in flight. */
  get snapshotCounts(): SnapshotCounts {
    return this.#parts.snapshotsInFlight.counts
  }

  /** Number of messages that no local replica could handle. */
  get droppedMessageCount(): number {
    return this.#parts.inbox.droppedCount
  }

  /** Queues a message from another store for the next poll round. */
  receive(message: PeerMessage): void {
    this.#parts.inbox.add(message)
  }

  /** Handles another store's liveness report. */
  receiveLiveness(report: LivenessReport): void {
    if (this.#state.isStopped() || this.#parts.recovery.failedStores.has(report.from)) return
    if (report.to === this.storeId) this.#parts.liveness.onReport(report)
  }

  /** True if requests are pending, and only for regions whose quorum is suspected to have failed. It visits every replica. */
  isWaitingForLostQuorum(): boolean {
    const isUp = ({ storeId }: Peer) => storeId === this.storeId || !this.#parts.detector.suspects(storeId)
    const waiting = [...this.replicas.values()].filter(({ hasPendingRequests }) => hasPendingRequests)
    return waiting.length > 0 && waiting.every(({ region }) => !formsQuorum(region, isUp))
  }

  /** Tells the other stores and, with the next heartbeat, PD that this store is shutting down and takes no leaders. */
  markStopping(): void {
    this.health.markStopping()
    if (!this.#state.isStopped()) this.#parts.liveness.report()
  }

  /**
   * @internal For `RaftKv`. Checks that the replica can serve a client that needs the leader. One on a stalled disk cannot
   * if it is about to be replaced. The error names no leader that this store suspects.
   * @throws NotLeaderError
   */
  checkLeader(replica: Replica): void {
    const { isLeader, region } = replica
    if (isLeader && !this.#parts.detector.hasFailed(this.storeId, region)) return
    replica.hibernation.wakeUp()
    this.#parts.failover.onRequest(replica)
    const { leader } = replica
    throw new NotLeaderError(region.id, leader && this.#parts.detector.suspects(leader.storeId) ? undefined : leader)
  }

  /**
   * Receives a Raft snapshot from another store. Resolves when it is complete and durable, and can be acknowledged to
   * the sender. It is applied later, if Raft accepts it.
   * @throws RAFTSTORE_SNAPSHOT_REJECTED, RAFTSTORE_SNAPSHOT_CORRUPTION, NoSpaceError, FileIoError
   */
  async receiveSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { regionId, to } = message
    const replica = this.replicas.get(regionId)
    if (this.#state.isStopped()) throw snapshotRejectedError(regionId, 'the store is stopped')
    if (this.#parts.recovery.failedStores.has(message.from.storeId))
      throw snapshotRejectedError(regionId, 'its sender was removed by unsafe recovery')
    if (to.storeId !== this.storeId) throw snapshotRejectedError(regionId, `it is addressed to store ${to.storeId}`)
    if (replica?.meta.id !== to.id) {
      throw snapshotRejectedError(regionId, `peer ${to.id} does not exist on this store`)
    }
    if (this.#parts.flow.defersSnapshots)
      throw snapshotRejectedError(regionId, 'the store is overloaded, and busy with another')
    await this.#parts.snapshots.receive(message, chunks)
    this.receive(message)
  }

  /**
   * Reports that messages to another store are being lost. Local leaders throttle replication to their peers on that
   * store until the peers respond.
   */
  reportUnreachable(storeId: StoreId): void {
    if (this.#state.isStopped()) return
    this.#parts.detector.onDisconnected(storeId)
    this.#state.runGuarded(() => {
      for (const replica of this.replicas.values()) replica.reportUnreachable(storeId)
    })
  }

  /**
   * Starts merging a region that this store leads into `target`. Resolves when the merge is prepared. The stores then
   * commit it in the background, or roll it back if that is impossible.
   * @throws RAFTSTORE_MERGE, RegionNotFoundError, NotLeaderError, MergingModeError
   */
  async mergeInto(regionId: RegionId, target: Region): Promise<void> {
    return this.#parts.merges.start(regionId, target)
  }

  /**
   * Destroys the local replica if it is stale: `region`, which is the metadata from PD, has a newer epoch and no longer
   * contains the local peer.
   */
  removeIfStale(region: Region): void {
    if (!this.#state.isStopped()) this.#parts.lifecycle.destroyIfStale(region)
  }

  /**
   * Executes one step of PD's unsafe recovery, and resolves to the state of all replicas after it. Calls must not
   * overlap. **This can discard acknowledged writes.**
   * @throws RAFTSTORE_RECOVERY_PLAN, and errors of the engines
   */
  async recover(plan: RecoveryPlan): Promise<StoreReport> {
    if (this.#state.isStopped()) throw new StoreStoppedError(this.storeId)
    return this.#parts.recovery.execute(plan)
  }

  /** Stops the store with a `StoreRemovedError`. Call it if PD reports the store as a tombstone. */
  failAsRemoved(): void {
    if (!this.#state.isClosed) this.#state.fail(new StoreRemovedError(this.storeId, this.views().length))
  }

  /** The error that stopped the store; `undefined` while it is running. */
  get failure(): Error | undefined {
    return this.#state.failure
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
    return evictLeaders(
      { replicas, clock, reachableMs: (id) => this.#parts.liveness.reachableMs(id) },
      timeoutMs,
      regionIds,
    )
  }

  /**
   * Deletes the keys in `[start, end)` from this store's engine without going through Raft, as TiKV's UnsafeDestroyRange
   * does. An empty `end` is unbounded. The deletion is durable when the promise resolves.
   */
  async destroyRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    await this.awaitApplied()
    await this.#parts.deletions.destroyRange(cf, start, end)
  }

  /**
   * A leader with a corrupt file would fail the same reads forever, so the store leaves its regions to their other
   * replicas and stops. If there are none, it keeps serving the data that is intact.
   */
  async #onCorrupted(error: Error, evictionTimeoutMs: number): Promise<void> {
    if (this.#state.isStopped()) return
    this.#parts.onEngineError?.(error)
    const hasOtherVoter = ({ region }: RegionView) =>
      region.peers.some(({ storeId, role }) => storeId !== this.storeId && role !== 'learner')
    if (!this.views().some(hasOtherVoter)) return
    await this.evictLeaders(evictionTimeoutMs).catch(() => {})
    if (!this.#state.isClosed) this.#state.fail(error)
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
    const { ticker, applyScheduler, compactor, purger, spaceReclaimer, flow, applyLoop, consistency, snapshots } =
      this.#parts
    this.#state.markClosed()
    for (const component of [ticker, applyScheduler, compactor, purger, spaceReclaimer]) component.close()
    this.#stopReplicas()

    await Promise.all([flow.close(), applyLoop.drained()])
    await consistency.close()
    await snapshots.close()
    await this.replicas.waitForTransitions()
    await compactor.drained()
    await purger.drained()
    if (checksInvariants) this.#assertStopped()
  }

  #stopReplicas(): void {
    const { health, liveness, failover } = this.#parts
    for (const component of [health, liveness, failover]) component.close()
    const { failure } = this.#state
    const rejection = new StoreStoppedError(this.storeId, failure && { cause: failure })
    // A split can create a running replica of a region that is in transition. One that is being removed is stopped already.
    for (const replica of this.replicas.valuesIncludingInactive())
      if (replica.stopped === undefined || !this.replicas.isInTransition(replica.regionId))
        replica.stop(rejection, 'failure')
  }

  #assertStopped(): void {
    for (const { stopped } of this.replicas.valuesIncludingInactive())
      assert(stopped !== undefined, 'a store that has stopped has no running replica')
  }

  #onFailure(error: Error, report: (error: Error) => void): void {
    this.#stopReplicas()
    void this.#parts.flow.close()
    this.#parts.applyLoop.flush()
    if (checksInvariants) this.#assertStopped()

    if (error instanceof RaftstoreError && error.code === 'RAFTSTORE_OUTDATED_DIRECTORY') {
      // Only the current leader knows of the lost entries. After a restart, the store could vote under the next one.
      const onWritten = () => report(error)
      this.engine
        .write([{ type: 'put', cf: 'default', key: outdatedStoreKey, value: Uint8Array.of(1) }], { sync: true })
        .then(onWritten, onWritten)
    } else report(error)
  }
}
