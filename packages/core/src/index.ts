/**
 * The interfaces between StrataKV's packages, with their shared types and errors. Also includes a few small
 * implementations: clocks and random number generators. This package stores no data, opens no sockets
 * and has no dependencies. `@stratakv/core/compliance` has a test suite for each interface.
 *
 * @packageDocumentation
 */
export {
  type ApiVersion,
  type ApiVersionName,
  type CommandKind,
  KeyModeError,
  type RawValue,
  type RawVersionFormat,
  type StoredVersion,
} from './api-version.ts'
export { ApiVersionError } from './api-version-error.ts'
export { InvalidArgumentError } from './arguments.ts'
export { type ByteCount, GiB, KiB, MiB } from './byte-count.ts'
export { compareBytes, concatBytes, emptyBytes, equalBytes, type KeyRange, keyInRange } from './byte-order.ts'
export type { Checksum } from './checksum.ts'
export { type Clock, type Instant, sleep, type Timer, yieldToEventLoop } from './clock.ts'
export type { ClusterRecord, ClusterRecords } from './cluster-records.ts'
export { type ColumnFamily, columnFamilies } from './column-family.ts'
export { CompressedBlockError, type Compressor } from './compressor.ts'
export { type CustomCommand, jsonMessage } from './custom-command.ts'
export { AssertionError, ClosedError, CodedError, StrataError } from './errors.ts'
export { FieldBudget } from './field-budget.ts'
export {
  type DirectoryEntry,
  DiskHangError,
  type DiskSpace,
  type File,
  FileExistsError,
  FileIoError,
  type FileLock,
  FileLockedError,
  FileNotFoundError,
  type FileStatus,
  type FileSystem,
  type FileSystemSupports,
  NoSpaceError,
  type OpenMode,
} from './file-system.ts'
export type {
  CompactionBacklog,
  FlowControlFactors,
  WriteStallThreshold,
  WriteStallThresholds,
} from './flow-control-factors.ts'
export {
  type HttpAccess,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type HttpRoute,
  jsonResponse,
  type RoutedRequest,
  textResponse,
} from './http-handler.ts'
export type { Kv, KvContext, KvSnapshot, Modify, WriteStage } from './kv.ts'
export {
  type ColumnFamilyStats,
  EngineCorruptionError,
  type EngineIterator,
  EnginePoisonedError,
  type EngineReader,
  type EngineSnapshot,
  type EngineStats,
  type EngineWriteOptions,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
  type KvEngineSupports,
  type PackedEntries,
  SyncedWritesLostError,
} from './kv-engine.ts'
export { type LogFields, type LogFileOptions, type Logger, type LogLevel, silentLogger } from './logger.ts'
export type { LoopDelayMonitor } from './loop-delay.ts'
export { chain, isPromise, type MaybePromise } from './maybe-promise.ts'
export type { MemoryLockTable, RegionLock } from './memory-lock-table.ts'
export {
  type LockRemoval,
  type MemoryLock,
  type MemoryLockEntry,
  type MemoryLocks,
  type MemoryLocksSupports,
  noMemoryLocks,
} from './memory-locks.ts'
export { type MemoryHolder, type MemoryReporter, MemoryTracker, type MemoryUsage } from './memory-tracker.ts'
export { ParseError } from './parse-error.ts'
export type {
  BootstrapOutcome,
  DownPeer,
  KeyspaceInfo,
  PlacementDriver,
  QueryCounts,
  QueryKind,
  RegionHeartbeat,
  RegionHeartbeats,
  RegionReadStats,
  RegionWithLeader,
  ServiceSafePoint,
  SplitIds,
  StoreLabel,
  StoreMeta,
  StoreStats,
} from './placement-driver.ts'
export {
  type RaftLogChange,
  RaftLogCorruptionError,
  type RaftLogEngine,
  type RaftLogEngineSupports,
  type RaftLogReadOptions,
  type RaftLogValue,
  type RaftLogValueRange,
  type RaftLogWriteOptions,
} from './raft-log-engine.ts'
export { RaftLogError } from './raft-log-error.ts'
export { type Random, randomBelow, randomFraction } from './random.ts'
export { copyPairs, type PairBatch, packPairs, type RangeScan } from './range-scan.ts'
export type {
  ClusterId,
  LogIndex,
  Peer,
  PeerId,
  PeerRole,
  Region,
  RegionEpoch,
  RegionId,
  RegionRange,
  StoreId,
  Term,
} from './region.ts'
export {
  DataIsNotReadyError,
  EpochNotMatchError,
  KeyNotInRegionError,
  MaxTimestampNotSyncedError,
  MergingModeError,
  NotLeaderError,
  PeerMismatchError,
  RaftEntryTooLargeError,
  ReadIndexNotReadyError,
  RecoveryInProgressError,
  RegionError,
  RegionNotFoundError,
  ServerIsBusyError,
  StaleCommandError,
  StoreDiskFullError,
  StoreNotMatchError,
  StoreStoppedError,
} from './region-errors.ts'
export type { AppliedWrite, RegionChange, RegionObserver, WriteBeforeHandover } from './region-observer.ts'
export type { PeerChange, RegionOperator, RegionOperatorStep } from './region-operator.ts'
export type { ReplicaRead } from './replica-read.ts'
export type { ChannelSecurityOptions, Rpc, RpcCallOptions, RpcCallStream, RpcSupports } from './rpc.ts'
export {
  type MessageCodec,
  type MethodBinding,
  type MethodDefinition,
  type MethodKind,
  type RpcCall,
  type RpcStatusCode,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type StreamHandler,
  streaming,
  type UnaryHandler,
  unary,
} from './rpc-service.ts'
export { type SeededRandom, seededRandom } from './seeded-random.ts'
export { runSteps, type Steps, wait } from './steps.ts'
export { systemClock } from './system-clock.ts'
export { systemRandom } from './system-random.ts'
export {
  type Counter,
  type Gauge,
  type Histogram,
  type HistogramDefinition,
  type MetricDefinition,
  type MetricDistribution,
  noTelemetry,
  type PrometheusTelemetry,
  type Span,
  type Telemetry,
} from './telemetry.ts'
export { composeTimestamp, logicalPart, maxTimestamp, physicalMs, type Timestamp } from './timestamp.ts'
export {
  type SnapshotChunks,
  SnapshotInterruptedError,
  type SnapshotOutcome,
  type Transport,
  type TransportCounts,
  type TransportReceiver,
} from './transport.ts'
export type { PeerReport, RecoveryPlan, StoreReport } from './unsafe-recovery.ts'
export {
  type LockRelease,
  type LockWait,
  type LockWaitResult,
  noopWaiterManager,
  type WaiterManager,
  type WaiterManagerSupports,
  type WaitForEdge,
} from './waiter-manager.ts'
export {
  type AdmissionRejection,
  type AdmissionRequest,
  unlimitedAdmission,
  type WriteAdmission,
  type WritePurpose,
} from './write-admission.ts'
export { type UnknownOutcomeReason, WriteOutcomeUnknownError } from './write-outcome.ts'
