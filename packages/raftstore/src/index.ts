/**
 * The regions of one store, replicated by Raft. {@link RaftStore} runs the replicas, {@link RaftKv} reads and writes them, and
 * {@link PdWorker} reports them to PD and executes its operator steps.
 *
 * The engine, the Raft log and the transport are injected. A write changes one region and occupies one entry of its log. The log is
 * synced once for all writes that arrive together.
 *
 * @packageDocumentation
 * @example
 * const { storeId } = await joinCluster(engine, placementDriver, description)
 * const store = await RaftStore.open(deps, { ...defaultRaftStoreOptions, storeId, snapshotDirectory })
 * const kv = new RaftKv({ store, locks, diskSpace }, { raftEntryMaxBytes })
 * await kv.write({ regionId }, [{ type: 'put', cf: 'default', key, value }])
 */

export type { CommandBody, PeerConfChange, RegionCommand, SplitRequest } from './command/region-command.ts'
export { DiskSpaceGuard, type DiskSpaceGuardOptions } from './disk-space-guard.ts'
export { StoreRemovedError } from './errors.ts'
export type { Liveness } from './health/failure-detector.ts'
export type { StoreState } from './health/store-state.ts'
export {
  applyStateKey,
  dataEndKey,
  dataKey,
  dataMaxKey,
  dataMinKey,
  originKey,
  prepareBootstrapKey,
  regionStateKey,
  storeGenerationKey,
  storeIdentKey,
} from './keys.ts'
export { findLostLogs, type LostLog, type OfflineStore, resetLostLog } from './lost-log.ts'
export { dataSnapshot, type LogReplay, replayLogs } from './offline-replay.ts'
export type { ExtraMessageKind, LivenessReport, PeerMessage, PeerTransport } from './peer-message.ts'
export { type KvFlow, RaftKv, type RaftKvDeps, type RaftKvOptions } from './raft-kv.ts'
export { RaftstoreError } from './raftstore-error.ts'
export { loadRegions } from './region-records.ts'
export type { ApplyState, LogPosition, MergeState } from './region-state.ts'
export type { LogGcOptions } from './replica/log-gc.ts'
export type { MergeLimits } from './replica/merge-readiness.ts'
export type { HibernationOptions, ReplicaOptions } from './replica/replica-options.ts'
export type { ReplicaView } from './replica/replica-view.ts'
export type { SnapshotCounts } from './snapshot/snapshots-in-flight.ts'
export {
  decodeStoreApiVersion,
  decodeStoreIdent,
  initialLogIndex,
  initialTerm,
  type StoreIdentity,
} from './state-records.ts'
export { RaftStore } from './store/raft-store.ts'
export {
  defaultRaftStoreOptions,
  type RaftStoreDeps,
  type RaftStoreOptions,
  type RegionView,
} from './store/raft-store-options.ts'
export { type PeerProgressStatus, type ReplicaStatus, replicaStatus } from './store/replica-status.ts'
export type { CompactionOptions } from './store/space-reclaimer.ts'
export { StoreTransport, type StoreTransportEvents } from './store/store-transport.ts'
export {
  joinCluster,
  prepareRegions,
  type StoreDescription,
} from './store-bootstrap.ts'
export type { LoadSplitOptions } from './worker/load-splitter.ts'
export { PdWorker, type PdWorkerDeps, type PdWorkerOptions } from './worker/pd-worker.ts'
export type { SplitCheckOptions } from './worker/split-checker.ts'
export type { StalePeerCheckerOptions } from './worker/stale-peer-checker.ts'
export {
  StoreHeartbeater,
  type StoreHeartbeaterDeps,
  type StoreHeartbeaterOptions,
} from './worker/store-heartbeater.ts'
export {
  openWriteBackEngine,
  type WriteBackEngineDeps,
  type WriteBackEngineOptions,
} from './write-back/write-back-engine.ts'
