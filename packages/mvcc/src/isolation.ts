import { maxTimestamp, type Timestamp } from '@stratakv/core'
import { KeyIsLockedError, MvccWriteConflictError } from './errors.ts'
import { decodeKey, isEncodedFrom } from './key.ts'
import { lockInfo } from './lock-info.ts'
import type { Lock } from './lock-record.ts'

/**
 * How a read treats locks and newer versions.
 * - `si`, snapshot isolation: a lock blocks the read if its transaction may commit at or below the read timestamp.
 * - `rc`, read committed: locks are ignored.
 * - `rc-check-ts`: any lock or newer version is a conflict, so a successful read always returns the latest value.
 */
export type IsolationLevel = 'si' | 'rc' | 'rc-check-ts'

/** The timestamp and isolation level of a read. */
export interface ReadView {
  readonly readTs: Timestamp
  readonly isolation: IsolationLevel
  /** Start timestamps of transactions that were rolled back, or commit after `readTs`. Their locks are ignored (Context.resolved_locks). */
  readonly resolvedLocks?: ReadonlySet<Timestamp> | undefined
  /**
   * Start timestamps of transactions that committed at or below `readTs`. A read that encounters one of their locks
   * returns the value that the lock would commit (Context.committed_locks).
   */
  readonly committedLocks?: ReadonlySet<Timestamp> | undefined
}

/**
 * How a read handles a lock: ignore it, return the value in the lock (`read-through`), or fail with the given error.
 */
export type LockCheckResult = 'ignore' | 'read-through' | KeyIsLockedError | MvccWriteConflictError

/**
 * Checks a read against the lock on `key` (encoded). Follows `check_ts_conflict` in TiKV's
 * `components/txn_types/src/lock.rs`.
 */
export function checkLockConflict(key: Uint8Array, lock: Lock, view: ReadView): LockCheckResult {
  if (view.isolation === 'rc') return 'ignore'
  // A lock of kind `lock` changes no value, and a pessimistic lock is on a key that was not prewritten yet.
  if (lock.kind !== 'put' && lock.kind !== 'delete') return 'ignore'
  if (view.isolation === 'si' && !blocksSnapshot(key, lock, view.readTs)) return 'ignore'
  if (view.resolvedLocks?.has(lock.startTs)) return 'ignore'
  if (view.committedLocks?.has(lock.startTs)) return 'read-through'
  if (view.isolation === 'si') return new KeyIsLockedError(lockInfo(key, lock))
  return new MvccWriteConflictError(view.readTs, lock.startTs, 0n, decodeKey(key), lock.primary)
}

/**
 * Like {@link checkLockConflict}, but for the memory lock of a prewrite that has not been applied yet. Unlike a
 * persisted lock, a memory lock on the primary key also blocks a read at `maxTimestamp`, because the transaction may be
 * a one-phase commit that is already visible on another replica (tikv#14716, tikv#18095).
 */
export function checkMemoryLockConflict(key: Uint8Array, lock: Lock, view: ReadView): LockCheckResult {
  const wouldIgnorePrimaryLock = view.isolation === 'si' && view.readTs === maxTimestamp
  return checkLockConflict(key, lock, wouldIgnorePrimaryLock ? { ...view, readTs: maxTimestamp - 1n } : view)
}

function blocksSnapshot(key: Uint8Array, lock: Lock, readTs: Timestamp): boolean {
  if (lock.startTs > readTs || lock.minCommitTs > readTs) return false
  // A read of the latest version may ignore a lock on the primary key: while the primary is locked, its transaction is
  // not committed. This does not hold for async commit, where a transaction can be committed while its primary is
  // still locked.
  return !(readTs === maxTimestamp && !lock.useAsyncCommit && isEncodedFrom(key, lock.primary))
}
