/**
 * TiKV's transaction model (Percolator): which version of a key a reader sees, and which records a prewrite, a commit
 * or a rollback adds and removes. The record format is byte-compatible with TiKV 6.1.
 *
 * The functions read a snapshot of any `EngineReader` and return values or a list of changes. They acquire no latches,
 * write nothing to the engine, and do not depend on regions, clocks or wire formats.
 *
 * Reads return a promise only if the engine does. Transaction actions such as {@link prewriteKey} are generators of
 * type `Steps`: run them with {@link withReader} or `runSteps`, or `yield*` them inside another such
 * generator.
 *
 * @packageDocumentation
 */
export { commitKey } from './actions/commit.ts'
export { type GcOutcome, gcKey } from './actions/gc.ts'
export {
  acquirePessimisticLock,
  type LockReturnMode,
  type PessimisticLockOutcome,
  type PessimisticLockProperties,
} from './actions/pessimistic-lock.ts'
export {
  type AssertionLevel,
  type CommitKind,
  type KeyMutation,
  type MutationKind,
  maxTimestampOf,
  type PrewriteMode,
  type PrewriteProperties,
  prewriteKey,
  type TxnConcurrencyControl,
} from './actions/prewrite.ts'
export {
  type CleanupOutcome,
  checkMissingLock,
  cleanupKey,
  type MissingLockAction,
  type MissingLockStatus,
  rollbackLock,
  rollbackPessimisticLock,
} from './actions/rollback.ts'
export {
  type CheckTxnStatusOptions,
  checkSecondaryLock,
  checkTxnStatus,
  heartbeat,
  type SecondaryStatus,
  type TxnStatus,
} from './actions/txn-status.ts'
export {
  type CachingReader,
  type CachingSnapshot,
  type DeletedRangeMode,
  type EngineEntry,
  getNewestVersion,
  seekNewestVersion,
} from './caching-reader.ts'
export { MvccCorruptionError, type RecordKind } from './corruption-error.ts'
export {
  AlreadyExistError,
  AssertionFailedError,
  CommitTsExpiredError,
  CommittedError,
  DefaultNotFoundError,
  InvalidTxnRequestError,
  InvalidTxnTsoError,
  KeyIsLockedError,
  LockTypeNotMatchError,
  type MutationAssertion,
  MvccDeadlockError,
  MvccError,
  MvccKeyTooLargeError,
  MvccWriteConflictError,
  PessimisticLockNotFoundError,
  PessimisticLockRolledBackError,
  PrimaryMismatchError,
  TxnLockNotFoundError,
  TxnNotFoundError,
} from './errors.ts'
export { type GarbagePage, type GarbageScanOptions, scanGarbage, type VersionedRecordFormat } from './garbage-scan.ts'
export {
  checkLockConflict,
  checkMemoryLockConflict,
  type IsolationLevel,
  type LockCheckResult,
  type ReadView,
} from './isolation.ts'
export {
  appendTs,
  decodeKey,
  encodeKey,
  encodeKeys,
  isEncodedFrom,
  isVersionOf,
  keyOf,
  newestVersionKey,
  splitTs,
  timestampBytes,
  tsOf,
  versionsEnd,
} from './key.ts'
export { hashKey } from './key-hash.ts'
export { findKeyByStartTs, type KeyHistory, keyHistory } from './key-history.ts'
export { type LockInfo, lockInfo } from './lock-info.ts'
export {
  createLock,
  decodeLock,
  encodeLock,
  isPessimisticTxn,
  type Lock,
  type LockKind,
  lockFromMemory,
  maxShortValueBytes,
} from './lock-record.ts'
export { type LockedKey, type LockScanOptions, type LockScanPage, lockScanSteps, scanLocks } from './lock-scan.ts'
export { MvccTxn } from './mvcc-txn.ts'
export { batchGet, pointGet, type ReadOutcome } from './point-get.ts'
export { type CommitRecord, MvccReader, type OverlappedWrite, withReader } from './reader.ts'
export {
  openRecordCache,
  type RecordCache,
  type RecordCacheDeps,
  type RecordCacheOptions,
} from './record-cache/record-cache.ts'
export {
  entriesOf,
  openScanner,
  type ScanBatch,
  type ScanEntry,
  type ScanLimits,
  type Scanner,
  type ScanOptions,
} from './scanner.ts'
export { isExpired } from './time-to-live.ts'
export type { ValueLocator } from './value.ts'
export { openVersionStream, type VersionStream, type VersionStreamOptions } from './version-stream.ts'
export {
  createRollback,
  createWrite,
  decodeWrite,
  encodeWrite,
  isDeleteRecord,
  isFenced,
  isProtectedRollback,
  type VersionedWrite,
  type Write,
  type WriteKind,
  withOverlappedRollback,
  writeKindOf,
} from './write-record.ts'
