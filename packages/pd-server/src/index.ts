/**
 * An embeddable Placement Driver (PD). It manages the cluster id, id allocation, timestamps, stores, regions and safe
 * points, and persists them on a `FileSystem`. It runs `@stratakv/pd-scheduler` to repair and balance regions. PD
 * runs standalone ({@link openPlacementDriver}) or as one of several Raft-replicated members
 * ({@link PlacementDriverMember}). Its gRPC services and HTTP API are in `@stratakv/pd-server/service`.
 *
 * @packageDocumentation
 */

export {
  InvalidPdConfigError,
  type PdConfig,
  type PdOption,
  type PdOptionName,
  type PlacementRule,
  type RegionLookup,
  type RegionState,
  type Scheduler,
  SchedulingError,
  type StoreStateName,
  type StoreWeights,
} from '@stratakv/pd-scheduler'
export {
  defaultPdConfig,
  InvalidSchedulerError,
  invalidPlacementRuleError,
  pdOptions,
  StaleRegionError,
  type StoreLimitType,
  schedulerStoreNotFoundError,
  schedulersCheck,
  storeNotFoundError,
} from '@stratakv/pd-scheduler/internal'
export { findClusterProblems } from './cluster-problems.ts'
export { InvalidEtcdRequestError } from './errors.ts'
export type { EtcdKeyValue, EtcdRange } from './etcd-entry.ts'
export type { EtcdEvent } from './etcd-history.ts'
export type { EtcdKv } from './etcd-kv.ts'
export type { EtcdLease, EtcdLeases } from './etcd-leases.ts'
export { etcdRecords } from './etcd-records.ts'
export type {
  EtcdComparison,
  EtcdOperation,
  EtcdRangeOptions,
  EtcdRangeResponse,
  EtcdResponse,
  EtcdTransaction,
  EtcdTransactionResult,
} from './etcd-transaction.ts'
export {
  type AdvanceTxnSafePointResult,
  type GcBarrier,
  type GcSafePoints,
  type GcState,
  gcWorkerServiceId,
  neverExpires,
  type ServiceSafePointRecord,
  savedSafePointKey,
} from './gc-safe-points.ts'
export type { ClusterProblem, ProblemAction } from './health/problem.ts'
export type { Heatmap, HeatmapQuery } from './key-visualizer/heatmap.ts'
export type { HeatmapRange } from './key-visualizer/heatmap-rows.ts'
export type { KeyVisualizer, KeyVisualizerOptions } from './key-visualizer/key-visualizer.ts'
export type { Traffic } from './key-visualizer/traffic.ts'
export type { Keyspace, KeyspaceConfig, KeyspaceState } from './keyspace-record.ts'
export { type CreateKeyspaceRequest, type KeyspaceConfigChange, type Keyspaces, nullKeyspaceId } from './keyspaces.ts'
export { MemberError } from './member/member-error.ts'
export { PdNotLeaderError } from './member/member-errors.ts'
export type { GroupMember, MemberHealth, MemberId, MemberInfo } from './member/member-info.ts'
export { describeMember } from './member/member-methods.ts'
export type { MemberTimingOptions } from './member/member-timing.ts'
export { PdMemberLogger, type PdMemberLoggerDeps } from './member/pd-member-logger.ts'
export {
  PlacementDriverMember,
  type PlacementDriverMemberDeps,
  type PlacementDriverMemberOptions,
} from './member/placement-driver-member.ts'
export { MetadataError } from './metadata-error.ts'
export { type PlacementDriverRecords, readPlacementDriverRecords } from './metadata-inspection.ts'
export {
  type MetadataRebuild,
  type RebuiltMetadata,
  readSurvivingMetadata,
  rebuildMetadata,
  type SurvivingMetadata,
} from './metadata-rebuild.ts'
export { openPlacementDriver } from './open-placement-driver.ts'
export { logPdConfig } from './pd-config-log.ts'
export { PdRequestError } from './pd-request-error.ts'
export type { EmbeddedPlacementDriver } from './placement-driver.ts'
export type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver-options.ts'
export { ReplicationReporter, type ReplicationReporterDeps } from './replication-reporter.ts'
export type { Coordinator } from './schedule/coordinator.ts'
export type { HeartbeatStream, HeartbeatStreams } from './schedule/heartbeat-streams.ts'
export type { OverriddenOption, PersistOptions } from './schedule/persist-options.ts'
export type { RegionLabeler } from './schedule/region-labeler.ts'
export type { ReplicationProgress } from './schedule/replication.ts'
export type { RuleManager } from './schedule/rule-manager.ts'
export type { SchedulerDiagnosticStatus, SchedulerStatus } from './schedule/scheduler-controller.ts'
export type { SchedulerSet } from './schedule/scheduler-set.ts'
export type { StoreHeartbeatStats, StoreRecord, StoreSettings } from './stores.ts'
export type {
  RecoveryOutput,
  UnsafeRecoveryController,
  UnsafeRecoveryOptions,
} from './unsafe-recovery/recovery-controller.ts'
