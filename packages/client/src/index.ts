/**
 * A TypeScript client for TiKV and StrataKV clusters, with raw and transactional APIs, over gRPC or in-process. To
 * connect over gRPC, use `connect` from `@stratakv/client/grpc`; `createClient` accepts any other `Rpc`.
 *
 * @packageDocumentation
 */
export type { BackoffKind } from './backoff-config.ts'
export type { BatchTransportOptions } from './batch-transport.ts'
export type { Bytes, KeyRangeInput } from './bytes.ts'
export type {
  Change,
  ChangeBatch,
  ChangeKind,
  ChangeOptions,
  ChangeRetention,
  Changes,
  ChangesOptions,
} from './changes/change.ts'
export { ChangesExpiredError, ChangesSpillError, ChangesUnavailableError } from './changes/errors.ts'
export { type ClientDeps, type ClientKeyspace, type ClientOptions, createClient, type TikvClient } from './client.ts'
export {
  ApiVersionMismatchError,
  BackoffExhaustedError,
  type BackoffStep,
  CallAbortedError,
  CallRejectedError,
  ClientError,
  DiskFullError,
  FlashbackError,
  InvalidArgumentError,
  InvalidTimestampError,
  KeyTooLargeError,
  MixedDataError,
  RegionRejectedError,
  RequestRejectedError,
  ServerError,
  UndeterminedError,
  WriteTooLargeError,
} from './errors.ts'
export type { ReadFrom } from './follower-reader.ts'
export { GcNotAllowedError, type GcOptions, type GcResult } from './gc.ts'
export { KeyspaceNotEnabledError, KeyspaceNotFoundError } from './keyspace/find-keyspace.ts'
export type { RawClient } from './raw-client.ts'
export type {
  CompareAndSwap,
  CompareAndSwapResult,
  KeyValue,
  RawCacheOptions,
  RawCallOptions,
  RawChecksum,
  RawClientOptions,
  RawDeleteRangeOptions,
  RawPair,
  RawPutOptions,
  RawReadOptions,
  RawScanOptions,
  RawWriteOptions,
} from './raw-options.ts'
export type { RegionCacheOptions } from './region-cache.ts'
export type { BackgroundTasksOptions } from './txn/background-tasks.ts'
export type { BaseTransaction, TransactionOptions, TransactionState } from './txn/base-transaction.ts'
export type { CommitOptions } from './txn/committer.ts'
export {
  DeadlockError,
  EntryTooLargeError,
  KeyExistsError,
  KeyLockedError,
  KeyRejectedError,
  type LockWaitEdge,
  ProtocolViolationError,
  SnapshotTooOldError,
  TimestampUnavailableError,
  TransactionFinishedError,
  TransactionRolledBackError,
  TransactionTooLargeError,
  UndeterminedCommitError,
  WriteConflictError,
} from './txn/errors.ts'
export type { ImportOptions } from './txn/importer.ts'
export type { KeyVersion, KeyVersions } from './txn/key-versions.ts'
export type { LockResolverOptions } from './txn/lock-resolver.ts'
export type { MemBufferLimits } from './txn/mem-buffer.ts'
export type { LockOptions, PessimisticTransaction } from './txn/pessimistic-transaction.ts'
export type { ResolveLocksOptions, ResolveLocksResult } from './txn/scan-and-resolve-locks.ts'
export type { Snapshot } from './txn/snapshot.ts'
export type { SnapshotOptions } from './txn/snapshot-reads.ts'
export type { TxnScanOptions } from './txn/snapshot-scan.ts'
export type { Transaction } from './txn/transaction.ts'
export type {
  RunOptions,
  SnapshotAtOptions,
  TransactionByMode,
  TransactionMode,
  TxnClientOptions,
} from './txn/txn-client.ts'
export type { TxnCallOptions } from './txn/txn-env.ts'
