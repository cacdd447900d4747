/**
 * An embeddable Placement Driver (PD). It manages the cluster id, id allocation, timestamps, stores, regions and safe
 * points, and persists them on a `FileSystem`. It also repairs under-replicated regions and balances the stores. It
 * runs standalone ({@link openPlacementDriver}) or as one of several Raft-replicated members
 * ({@link PlacementDriverMember}). Its gRPC services and HTTP API are in `@stratakv/pd-scheduler/service`.
 *
 * @packageDocumentation
 */
export {
  CheckerNotFoundError,
  DuplicateStoreAddressError,
  InvalidBootstrapError,
  InvalidCountError,
  InvalidEtcdRequestError,
  InvalidMetadataError,
  InvalidRegionError,
  InvalidSafePointError,
  InvalidSchedulerError,
  InvalidServiceError,
  InvalidStoreError,
  InvalidTimestampError,
  InvalidVersionError,
  MetadataCorruptionError,
  MetadataPoisonedError,
  MetadataValueError,
  MetadataVersionError,
  NotBootstrappedError,
  PdBusyError,
  PdLimitError,
  RegionLabelNotFoundError,
  SchedulerExistsError,
  SchedulerNotFoundError,
  SchedulerStoreNotFoundError,
  StaleRegionError,
  StoreDestroyedError,
  StoreNotFoundError,
  StoreTombstoneError,
  UnknownRegionError,
  UnknownSchedulerTypeError,
} from './errors.ts'
export type {
  EtcdComparison,
  EtcdKeyValue,
  EtcdKv,
  EtcdOperation,
  EtcdRange,
  EtcdRangeResponse,
  EtcdResponse,
  EtcdTransaction,
} from './etcd-kv.ts'
export { etcdRecords } from './etcd-records.ts'
export type { RegionRoutes } from './fallback-region-routes.ts'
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
export type { Heatmap, HeatmapQuery } from './key-visualizer/heatmap.ts'
export type { HeatmapRange } from './key-visualizer/heatmap-rows.ts'
export type { KeyVisualizer, KeyVisualizerOptions } from './key-visualizer/key-visualizer.ts'
export type { Traffic } from './key-visualizer/traffic.ts'
export {
  DefaultKeyspaceError,
  InvalidKeyspaceError,
  KeyspaceConfigConflictError,
  KeyspaceExistsError,
  KeyspaceNotFoundError,
  KeyspaceStateError,
} from './keyspace-errors.ts'
export type { Keyspace, KeyspaceConfig, KeyspaceState } from './keyspace-record.ts'
export { type CreateKeyspaceRequest, type KeyspaceConfigChange, type Keyspaces, nullKeyspaceId } from './keyspaces.ts'
export {
  GroupDirectoryError,
  JoinListError,
  MemberChangeError,
  MemberLogError,
  MemberNotFoundError,
  MemberRemovedError,
  PdNotLeaderError,
} from './member/member-errors.ts'
export type { GroupMember, MemberId, MemberInfo } from './member/member-info.ts'
export {
  PlacementDriverMember,
  type PlacementDriverMemberDeps,
  type PlacementDriverMemberOptions,
} from './member/placement-driver-member.ts'
export { type PlacementDriverRecords, readPlacementDriverRecords } from './metadata-inspection.ts'
export { openPlacementDriver } from './open-placement-driver.ts'
export type {
  EmbeddedPlacementDriver,
  PlacementDriverDeps,
  PlacementDriverOptions,
} from './placement-driver.ts'
export type { RegionList } from './region-list.ts'
export type { RegionBuckets, RegionState } from './region-state.ts'
export type { RegionHeartbeatResult, RegionLookup, StoreLoad } from './regions-info.ts'
export type { CheckerController, CheckerName, CheckResult } from './schedule/checker-controller.ts'
export type { SchedulerSettings } from './schedule/cluster-scheduler.ts'
export type { ClusterView, StoreInfluence, StoreView } from './schedule/cluster-view.ts'
export type { Coordinator } from './schedule/coordinator.ts'
export type { Flow, FlowKind, FlowRole, FlowStats, HotRegion, RegionFlows } from './schedule/flow/region-flows.ts'
export type { HeartbeatStream, HeartbeatStreams } from './schedule/heartbeat-streams.ts'
export type { Operator, OperatorRecord, OperatorStatus } from './schedule/operator.ts'
export type { OperatorMove } from './schedule/operator-brief.ts'
export type { OperatorController } from './schedule/operator-controller.ts'
export type { OperatorInfluence } from './schedule/operator-influence.ts'
export type { OperatorKind, OperatorPlan } from './schedule/operator-plan.ts'
export type { OperatorStep, StepPeer } from './schedule/operator-step.ts'
export type {
  LabelConstraint,
  PlacementRule,
  RuleGroup,
  RuleRole,
} from './schedule/placement/placement-rule.ts'
export type { RegionLabel, RegionLabelRule, RegionLabels } from './schedule/placement/region-label.ts'
export { InvalidRegionLabelError } from './schedule/placement/region-label-format.ts'
export type { RegionLabeler } from './schedule/placement/region-labeler.ts'
export { InvalidHexKeyError, InvalidPlacementRuleError } from './schedule/placement/rule-format.ts'
export type { RuleManager } from './schedule/placement/rule-manager.ts'
export { RuleCoverageError, type RuleIndex, type RuleSet } from './schedule/placement/rule-set.ts'
export {
  defaultPlacementConfig,
  InvalidPlacementConfigError,
  type PlacementConfig,
  type PlacementOptionName,
  placementOptions,
} from './schedule/placement-config.ts'
export type { PlacementOption } from './schedule/placement-option.ts'
export type { OverriddenOption, PlacementSettings } from './schedule/placement-settings.ts'
export type { RegionPatrol } from './schedule/region-patrol.ts'
export type { ReplicationProgress } from './schedule/replication.ts'
export type { SchedulerActivity, SchedulerStatus } from './schedule/scheduler-controller.ts'
export type { SchedulerSet } from './schedule/scheduler-set.ts'
export type { StoreLimitType } from './schedule/store-limit.ts'
export type { StoreHeartbeatStats, StoreRecord, StoreSettings, StoreStateName, StoreWeights } from './stores.ts'
