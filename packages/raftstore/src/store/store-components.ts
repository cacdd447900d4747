// The assembly of a store, in layers. A component depends only on those that were created before it. Three events go
// against that order, and are subscribed to when both ends exist: a poll round (`PollQueue.start`), applied entries
// (`ReplicaFactory.start`) and a stalled disk (`StoreHealth.start`).

import type { RegionId } from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { DiskSpaceGuard } from '../disk-space-guard.ts'
import { regionObserverError } from '../errors.ts'
import { FailureDetector, isSuspected } from '../health/failure-detector.ts'
import { LivenessMonitor } from '../health/liveness-monitor.ts'
import { ReplicationFlow } from '../health/replication-flow.ts'
import { StoreHealth } from '../health/store-health.ts'
import { CommitLatencyHistogram } from '../replica/commit-latency-histogram.ts'
import { LeasePolicy } from '../replica/lease-policy.ts'
import { SnapshotAdmission } from '../snapshot/snapshot-admission.ts'
import type { SnapshotFileStore } from '../snapshot/snapshot-file-store.ts'
import { SnapshotManager } from '../snapshot/snapshot-manager.ts'
import { SnapshotsInFlight } from '../snapshot/snapshots-in-flight.ts'
import { ApplyLoop, type MergeCandidate } from './apply-loop.ts'
import { ApplyQuota } from './apply-quota.ts'
import { ApplyResultHandler } from './apply-result-handler.ts'
import { ApplyScheduler } from './apply-scheduler.ts'
import { BlockedReads } from './blocked-reads.ts'
import { ConsistencyChecker } from './consistency-checker.ts'
import { Deletions } from './deletions.ts'
import { DiskReclaimer } from './disk-reclaimer.ts'
import { Failover } from './failover.ts'
import { Inbox } from './inbox.ts'
import { LogCompactor } from './log-compactor.ts'
import { LogGcDriver } from './log-gc-driver.ts'
import { LogPurger } from './log-purger.ts'
import { LogWriter } from './log-writer.ts'
import { MergeDriver } from './merge-driver.ts'
import { PollQueue } from './poll-queue.ts'
import { RaftPoller } from './raft-poller.ts'
import { createRaftStoreMetrics } from './raft-store-metrics.ts'
import type { RaftStoreDeps, RaftStoreOptions } from './raft-store-options.ts'
import { RegionObservers } from './region-observers.ts'
import { ReplicaFactory } from './replica-factory.ts'
import { ReplicaLifecycle } from './replica-lifecycle.ts'
import { ReplicaTable } from './replica-table.ts'
import { RunState } from './run-state.ts'
import { findSnapshotOverlaps } from './snapshot-overlaps.ts'
import { SpaceReclaimer } from './space-reclaimer.ts'
import { SplitReservations } from './split-reservations.ts'
import { Ticker } from './ticker.ts'
import { UnsafeRecovery } from './unsafe-recovery.ts'

export type StoreComponents = Readonly<ReturnType<typeof addPollLoop>>

/** Creates the components of a store, with no replicas. Their timers have not started. */
export function createStoreComponents(
  deps: RaftStoreDeps,
  options: RaftStoreOptions,
  snapshotFiles: SnapshotFileStore,
): StoreComponents {
  const withLog = addLog(createShared(deps, options, snapshotFiles), options)
  const withHealth = addHealth(addApply(withLog, options), options)
  return addPollLoop(addReplicas(withHealth, options), options)
}

/** The state that all layers share. */
function createShared(deps: RaftStoreDeps, { storeId }: RaftStoreOptions, snapshotFiles: SnapshotFileStore) {
  const state = new RunState()
  const { isStopped, fail: onFailed, runGuarded } = state
  const defer = deps.schedule ?? queueMicrotask
  const schedule = (run: () => void) => defer(() => runGuarded(run))
  const replicas = new ReplicaTable()
  return {
    ...deps,
    storeId,
    state,
    isStopped,
    onFailed,
    runGuarded,
    schedule,
    replicas,
    snapshotFiles,
    snapshotsInFlight: new SnapshotsInFlight(),
    splits: new SplitReservations(storeId, replicas),
    pollQueue: new PollQueue({ schedule, isStopped }),
    observers: new RegionObservers(deps.onObserverRejected ?? ((cause) => onFailed(regionObserverError(cause)))),
    diskSpace: deps.diskSpace ?? new DiskSpaceGuard({ reserveBytes: 0 }),
    metrics: createRaftStoreMetrics(deps.clock, deps.telemetry),
    commitLatencyHistogram: new CommitLatencyHistogram(),
  }
}

/** Writing and truncating the Raft log. */
function addLog(store: ReturnType<typeof createShared>, options: RaftStoreOptions) {
  const { logEngine, clock, metrics, pollQueue, onFailed } = store
  const writer = new LogWriter(
    logEngine,
    { poolSize: options.storeIoPoolSize, clock, metrics },
    { onWritten: () => pollQueue.schedule(), onFailed },
  )
  const logGc = new LogGcDriver(store, options.logGc)
  const compactor = new LogCompactor(store, { intervalMs: options.logCompactSyncIntervalMs })
  const purger = new LogPurger(
    { ...store, onCompactionNeeded: (regionIds) => logGc.compact(regionIds) },
    { intervalMs: options.logPurgeIntervalMs },
  )
  return { ...store, writer, logGc, compactor, purger }
}

/** Writing entries and snapshots to the engine, and freeing its space. */
function addApply(store: ReturnType<typeof addLog>, options: RaftStoreOptions) {
  const { clock, replicas, splits, diskSpace, pollQueue } = store
  const spaceReclaimer = new SpaceReclaimer(
    { ...store, onError: store.onEngineError ?? (() => {}) },
    options.compaction,
  )
  const deletions = new Deletions({ ...store, spaceReclaimer })
  const flow = new ReplicationFlow(store, {
    electionTimeoutMs: electionTimeoutMs(options),
    maxLogBytes: Math.min(options.logGc.maxBytes, options.logGc.maxStoreBytes),
  })

  const blockedReads = new BlockedReads(clock)
  const applyLoop = new ApplyLoop(
    {
      ...store,
      pacer: flow,
      confChangeCodec: eraftConfChangeCodec,
      reserveSplit: (created) => splits.reserve(created),
      getMergeCandidate: (regionId) => getMergeCandidate(replicas, regionId),
      onDeleted: (regionId, deleted) => deletions.record(regionId, deleted),
      shouldAckEarly: () => !blockedReads.isRecent && diskSpace.hasDiskHeadroom,
    },
    { maxBatchBytes: options.maxApplyBatchBytes },
  )
  const applyScheduler = new ApplyScheduler(
    { ...store, applyLoop, blockedReads, isPollScheduled: () => pollQueue.isScheduled },
    options,
  )
  const applyQuota = new ApplyQuota(replicas, store.logGc)

  const snapshotAdmission = new SnapshotAdmission({ ...store, logBytes: (id) => replicas.get(id)?.log.sizeBytes ?? 0 })
  const snapshots = new SnapshotManager(
    {
      ...store,
      snapshotWriter: flow,
      admission: snapshotAdmission,
      onReplaced: (region) => deletions.recordCleared(region),
      findOverlaps: (region) => findSnapshotOverlaps(region, replicas),
      predatesRemovedSource: (region) => replicas.predatesRemovedSource(region),
    },
    { chunkBytes: options.snapshotChunkBytes },
  )

  const reclaimer = new DiskReclaimer({ ...store, applyLoop, spaceReclaimer, snapshotAdmission })
  return { ...store, spaceReclaimer, deletions, flow, applyLoop, applyScheduler, applyQuota, snapshots, reclaimer }
}

/** The fitness of this store and of the others. */
function addHealth(store: ReturnType<typeof addApply>, options: RaftStoreOptions) {
  const { replicas, diskSpace, isStopped } = store
  const { storeId, failureTimeoutMs } = options
  const health = new StoreHealth(
    { ...store, canProbe: () => !isStopped() && !diskSpace.isLow },
    { electionTimeoutMs: electionTimeoutMs(options), failureTimeoutMs },
  )
  const detector = new FailureDetector(storeId, failureTimeoutMs)
  const failover = new Failover({ ...store, detector }, failureTimeoutMs)
  const liveness = new LivenessMonitor(
    {
      ...store,
      detector,
      health,
      onChange: () => failover.onLivenessChange(),
      onSuspicionChange: (id, liveness) => {
        store.onSuspicionChange?.(id, liveness)
        if (isSuspected(liveness)) for (const replica of replicas.values()) replica.abortTransferTo(id)
      },
    },
    failureTimeoutMs,
  )
  return { ...store, health, detector, failover, liveness }
}

/** Creating, merging and destroying replicas. */
function addReplicas(store: ReturnType<typeof addHealth>, options: RaftStoreOptions) {
  const { failover, pollQueue, deletions } = store
  const leases = new LeasePolicy(store.clock, { ...options, electionTimeoutMs: electionTimeoutMs(options) })
  const consistency = new ConsistencyChecker(store, { intervalMs: options.consistencyCheckIntervalMs })
  const factory = new ReplicaFactory({ ...store, leases, onElected: store.metrics.recordElection }, options)
  const lifecycle = new ReplicaLifecycle({
    ...store,
    leases,
    factory,
    onCampaignHeld: (replica) => failover.add(replica),
    onRemoved: (replica) => {
      pollQueue.remove(replica)
      consistency.onReplicaRemoved(replica.regionId)
      if (replica.isInitialized && !replica.applyTarget.isMerged) deletions.recordCleared(replica.region)
    },
  })
  const merges = new MergeDriver({ ...store, limits: options.merge, destroy: (replica) => lifecycle.destroy(replica) })
  const recovery = new UnsafeRecovery({ ...store, lifecycle, factory })
  return { ...store, consistency, factory, lifecycle, merges, recovery }
}

/** Delivering messages, ticks and applied entries to the replicas. */
function addPollLoop(store: ReturnType<typeof addReplicas>, options: RaftStoreOptions) {
  const inbox = new Inbox(store)
  const ticker = new Ticker(store, options)
  const poller = new RaftPoller({ ...store, inbox, ticker })
  const applyResults = new ApplyResultHandler({ ...store, inbox })
  store.pollQueue.start(() => poller.runRound())
  store.factory.start((replica, entries) => applyResults.onApplied(replica, entries))
  return { ...store, inbox, ticker }
}

function electionTimeoutMs({ electionTicks, baseTickMs }: RaftStoreOptions): number {
  return electionTicks * baseTickMs
}

function getMergeCandidate(replicas: ReplicaTable, regionId: RegionId): MergeCandidate | undefined {
  const replica = replicas.get(regionId)
  if (replica === undefined) return undefined
  return { target: replica.applyTarget, entries: (from, to) => replica.log.entries(from, to, Number.POSITIVE_INFINITY) }
}
