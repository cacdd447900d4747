/**
 * Runs a StrataKV node inside your application: a store with its engine, Raft log and transactions, and by default PD.
 * Clients reach it through TiKV's and PD's own protocols, or call it in the same process without a socket.
 *
 * This package holds the configuration, wires the other packages together, and translates between protobuf messages and their types. The storage
 * logic is in those packages. Limits and cost are in the README.
 *
 * @packageDocumentation
 * @example
 * await using node = await StorageNode.open({ dataDir: './data' })
 * const { pd } = await node.serve() // give this address to any TiKV client
 */

export { InvalidArgumentError } from '@stratakv/core'
export {
  type ActiveWaitReport,
  type ClusterStatus,
  expiredLocks,
  type LockReport,
  type LocksReport,
  type OperatorCount,
  type RegionCounts,
  type SchedulerStatus,
  type StoreStatus,
  type WaitReport,
} from '@stratakv/dashboard'
export { readToken, rotateToken } from './access/cluster-token.ts'
export { txnRecordKindOf } from './api-migration/blockers.ts'
export type { StoredPair } from './api-migration/region-scan.ts'
export type { CdcService } from './cdc-service.ts'
export { ClusterApiVersionError } from './cluster-api-version.ts'
export { composeNode, LogEngineMissingError, tikvVersion } from './compose-node.ts'
export type { ComposedNode, EmbeddedClientApi, StoreAddresses } from './composed-node.ts'
export {
  type CheckedConfig,
  checkConfig,
  completeConfig,
  defaultConfig,
  describeKeys,
  formatConfigToml,
  readToml,
  showConfig,
  type UnknownKey,
} from './config/config.ts'
export { ConfigFileError, ConfigValueError, ConfigValuesError } from './config/errors.ts'
export type { FlowPolicyName } from './config/flow-keys.ts'
export { JoinAddressError } from './config/join-list.ts'
export type { ConfigKey } from './config/key-types.ts'
export { type Config, type ConfigKeyName, configKeys, type IoBackend } from './config/keys.ts'
export {
  ConfigChangeError,
  type ConfigChanges,
  ConfigNotSavedError,
  LiveConfig,
  type LoadConfig,
  onlineKeys,
  type SaveConfig,
} from './config/live-config.ts'
export { formatDuration, formatSize, parseDuration, parseSize } from './config/quantities.ts'
export {
  DataDirectoryClusterMismatchError,
  DataDirectoryIncompleteError,
  DataDirectoryInUseError,
  DataDirectoryTooNewError,
  EngineMismatchError,
  ForeignDataDirectoryError,
  MarkerCorruptionError,
} from './data-directory/errors.ts'
export { DiskHangError } from './disk-watchdog.ts'
export type {
  DirectoryInfo,
  DoctorDeps,
  DoctorProgress,
  DoctorReport,
  InspectionOptions,
} from './doctor/directory-inspection.ts'
export { DataDirectoryNotFoundError, type DoctorOptions, inspectDataDirectory } from './doctor/doctor.ts'
export type { Finding, FindingCode, RepairKind, Severity } from './doctor/finding.ts'
export type { RecordCounts } from './doctor/mvcc-record-checker.ts'
export { KeyspacesDisabledError } from './embedded-client.ts'
export { FaultRuleError, FaultsDisabledError, FaultsExposedError } from './faults/errors.ts'
export {
  type CallFaultRule,
  type CallFilter,
  callFaults,
  type DelayFault,
  type DelayRule,
  type DiskFault,
  type DiskFaultRule,
  delayFaults,
  diskFaults,
  type FaultRule,
  type FaultTrigger,
  type RegionFault,
  regionFaults,
} from './faults/fault-rule.ts'
export type { ActiveFault } from './faults/fault-table.ts'
export type { FaultOptions, Faults, FrozenPart } from './faults/node-faults.ts'
export type { FlowManager } from './flow-manager.ts'
export { ListenAddressInUseError } from './listen.ts'
export type { LockManager, RecentDeadlock } from './lock-manager.ts'
export { LogFileError, type LogFileOptions } from './log/log-file.ts'
export { type LogFields, type Logger, type LogLevel, type LogOptions, pinoLogger, silentLogger } from './log/logger.ts'
export type { LoopDelayMonitor } from './loop-delay.ts'
export type { MemoryBudgets } from './memory-budgets.ts'
export { IoBackendUnavailableError } from './node-file-system.ts'
export type { NodeIdentity, NodeParts, SnapshotLocation } from './node-parts.ts'
export { MissingJoinConfigError } from './node-pd.ts'
export type { NodeProfiler } from './node-profiler.ts'
export {
  type Endpoints,
  type ServedNode,
  type ServeNodeDeps,
  serveNode,
} from './node-server.ts'
export { type AwaitPlacementDriverDeps, awaitPlacementDriver, PdConnection } from './pd-connection.ts'
export { fetchClusterStatus } from './pd-http/cluster-status.ts'
export { type HttpReply, type HttpRequestOptions, sendHttpRequest } from './pd-http/http-request.ts'
export {
  type HttpTransport,
  PdHttpClient,
  type PdHttpOptions,
  PdHttpStatusError,
  PdHttpUnreachableError,
} from './pd-http/pd-http.ts'
export type { PdPeer, PdRegion, PdRegions, PdStore, PdStores } from './pd-http/pd-responses.ts'
export { getStoreDrain, type StoreDrain, StoreDrainClient } from './pd-http/store-drain-client.ts'
export { PlacementDriverMemberNode } from './placement-driver-member-node.ts'
export { PlacementDriverNode, type PlacementDriverNodeOptions } from './placement-driver-node.ts'
export { type MetricDistribution, type PrometheusTelemetry, prometheusTelemetry } from './prometheus-telemetry.ts'
export { raftStoreOptions } from './raft-options.ts'
export type { ReadIndex } from './service/read-index.ts'
export type { SplitRegion } from './service/split-region.ts'
export type { SlowCommand, SlowCommandLog } from './slow/slow-command-log.ts'
export { StorageNode, type StorageNodeOptions } from './storage-node.ts'
export { storeMethods } from './store-methods.ts'
export { productVersion } from './version.ts'
