/**
 * The transactional and raw key-value API of one store. {@link Storage} runs TiKV's commands on any `Kv` and serializes
 * writes that touch the same keys.
 *
 * @packageDocumentation
 */

export type { BatchTsoProviderOptions } from './batch-tso-provider.ts'
export { ClusterClock } from './cluster-clock.ts'
export type { CommandEnv, ReleasedLocks, WriteCommand, WriteResult } from './command.ts'
export type { CommandCounter } from './command-counter.ts'
export { CommandScheduler } from './command-scheduler.ts'
export type {
  CommandSchedulerDeps,
  CommandSchedulerOptions,
  ExecuteOptions,
  PlainWriteOptions,
} from './command-scheduler-options.ts'
export { type CommitRequest, type CommitResponse, commitCommand } from './commands/commit.ts'
export type {
  KeyToLock,
  LockedKeyResult,
  PessimisticLockOptions,
  PessimisticLockRequest,
} from './commands/pessimistic-lock.ts'
export { KeysAreLockedError } from './commands/pessimistic-lock.ts'
export { type Mutation, type PrewriteRequest, type PrewriteResponse, prewriteCommand } from './commands/prewrite.ts'
export {
  type ResolveLockLiteRequest,
  type ResolveLockRequest,
  resolveLockCommand,
  resolveLockLiteCommand,
} from './commands/resolve-lock.ts'
export {
  type BatchRollbackRequest,
  batchRollbackCommand,
  type CleanupRequest,
  type CleanupResponse,
  cleanupCommand,
  type PessimisticRollbackRequest,
  pessimisticRollbackCommand,
} from './commands/rollback.ts'
export {
  type CheckSecondaryLocksRequest,
  type CheckSecondaryLocksResponse,
  type CheckTxnStatusRequest,
  checkSecondaryLocksCommand,
  checkTxnStatusCommand,
  type TxnHeartbeatRequest,
  type TxnHeartbeatResponse,
  txnHeartbeatCommand,
} from './commands/txn-status.ts'
export {
  type ConcurrencyManager,
  createConcurrencyManager,
  type KeyGuard,
  type LockCheck,
} from './concurrency-manager.ts'
export { Deadlines } from './deadlines.ts'
export { deletedRangeFinder } from './deleted-range-finder.ts'
export {
  invalidKeyRangesError,
  rawKeyTooLargeError,
  retryLaterError,
} from './errors.ts'
export { GarbageCollector, type GarbageCollectorDeps, type GarbageCollectorOptions } from './gc/garbage-collector.ts'
export {
  collectBatch,
  defaultGcWorkerOptions,
  type GcEvent,
  GcWorker,
  type GcWorkerDeps,
  type GcWorkerOptions,
  maxSafePointAgeMs,
} from './gc/gc-worker.ts'
export { collectGarbageMethod, reclaimSpaceMethod } from './gc/reclaim-methods.ts'
export { SafePointGuard, type SafePointGuardDeps } from './gc/safe-point-guard.ts'
export { SnapshotTracker } from './gc/snapshot-tracker.ts'
export { type TtlCheckEvent, TtlChecker, type TtlCheckerDeps } from './gc/ttl-checker.ts'
export {
  GcCoordinator,
  type GcCoordinatorDeps,
  type GcCoordinatorOptions,
  type GcRunResult,
  type ResolvedLocks,
} from './gc-coordinator.ts'
export { RangeDeletionGuard } from './range-deletion-guard.ts'
export {
  destroyedRangeReader,
  RangeDeletionLog,
  type RangeDeletionLogDeps,
  type StartingStore,
} from './range-deletion-log.ts'
export { RawStore, type RawStoreDeps, type RawStoreOptions } from './raw.ts'
export type {
  RawBatchDeleteRequest,
  RawBatchGetRequest,
  RawBatchPutRequest,
  RawBatchScanRequest,
  RawChecksumRequest,
  RawChecksumResponse,
  RawCompareAndSwapRequest,
  RawCompareAndSwapResponse,
  RawDeleteRangeRequest,
  RawDeleteRequest,
  RawGetOutcome,
  RawGetRequest,
  RawPair,
  RawPutRequest,
  RawRequest,
  RawScanRequest,
} from './raw-request.ts'
export { ReadPool, type ReadPoolTask } from './read-pool.ts'
export type {
  BatchGetRequest,
  DeleteRangeRequest,
  GetRequest,
  KvPair,
  MvccGetByKeyRequest,
  MvccGetByStartTsRequest,
  ReadContext,
  RequestContext,
  ScanLockRequest,
  ScanRequest,
  UnsafeDestroyRangeRequest,
} from './request.ts'
export type { SlowWrite, SlowWriteLog, WriteWaitTimes } from './slow-writes.ts'
export {
  defaultStorageOptions,
  type ExecuteContext,
  Storage,
  type StorageDeps,
  type StorageOptions,
} from './storage.ts'
export { StorageError } from './storage-error.ts'
export {
  advanceGenerationMethod,
  StoreGeneration,
  type StoreGenerationDeps,
} from './store-generation.ts'
export type { TimestampGuard, TimestampGuardDeps } from './timestamp-guard.ts'
