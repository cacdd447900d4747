import { maxTimestamp, type Steps, type Timestamp, wait } from '@stratakv/core'
import { PrimaryMismatchError, TxnNotFoundError } from '../errors.ts'
import { decodeKey, isEncodedFrom } from '../key.ts'
import { type LockInfo, lockInfo } from '../lock-info.ts'
import type { Lock } from '../lock-record.ts'
import type { MvccTxn } from '../mvcc-txn.ts'
import type { MvccReader } from '../reader.ts'
import { isExpired } from '../time-to-live.ts'
import {
  checkMissingLock,
  collapseOlderRollback,
  type MissingLockStatus,
  putRollbackForMissingLock,
  rollbackLock,
} from './rollback.ts'

/** State of a transaction according to its primary key. The check itself may have changed it. */
export type TxnStatus =
  | MissingLockStatus
  /**
   * The transaction is still running. If `minCommitTs` is `pushed`, the transaction will commit after the caller's read
   * timestamp, so the caller may ignore its locks.
   */
  | { readonly type: 'uncommitted'; readonly lock: LockInfo; readonly minCommitTs: 'pushed' | 'unchanged' }
  /** The TTL had expired, and the transaction is now rolled back. */
  | { readonly type: 'expired' }
  /**
   * The TTL had expired, but the primary had only a pessimistic lock. The lock is removed; the transaction is not
   * rolled back.
   */
  | { readonly type: 'pessimistic-rolled-back' }

export interface CheckTxnStatusOptions {
  /**
   * The caller's read timestamp. `maxTimestamp` means that the caller reads the latest version. 0 means that
   * `minCommitTs` must not be pushed.
   */
  readonly callerStartTs: Timestamp
  /** Current time, to be compared with the lock's TTL. */
  readonly currentTs: Timestamp
  readonly rollbackIfNotExist: boolean
  /**
   * Treat an async-commit transaction as an ordinary one: the caller knows that the transaction has fallen back to
   * two-phase commit.
   */
  readonly forceSyncCommit: boolean
  /** The caller is resolving a pessimistic lock. */
  readonly resolvingPessimisticLock: boolean
  /** Check that the lock on the key is a primary lock, and throw PrimaryMismatchError otherwise. Default: false. */
  readonly verifyIsPrimary?: boolean
}

/**
 * Determines the status of a transaction from its primary key. Rolls the transaction back if its TTL has expired, or if
 * it has neither a lock nor a write record and `rollbackIfNotExist` is set.
 * @param key the encoded primary
 * @throws TxnNotFoundError if there is no lock or write record and `rollbackIfNotExist` is false; PrimaryMismatchError
 */
export function* checkTxnStatus(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  options: CheckTxnStatusOptions,
): Steps<TxnStatus> {
  const lock = yield* wait(reader.loadLock(key))
  const { resolvingPessimisticLock, verifyIsPrimary = false } = options
  const action = options.rollbackIfNotExist ? 'protected-rollback' : 'throw'
  if (lock === undefined || lock.startTs !== txn.startTs) {
    return yield* checkMissingLock(reader, txn, key, lock, action, resolvingPessimisticLock)
  }
  if (isEncodedFrom(key, lock.primary) || !(verifyIsPrimary || resolvingPessimisticLock)) {
    return yield* checkExistingLock(reader, txn, key, lock, options)
  }

  // The lock on `key` names a different primary. A pessimistic transaction picks a new primary when its first lock
  // request fails, so either this lock or the lock that the caller encountered is stale. If `key` is really a
  // secondary, rolling it back could undo part of a committed transaction (tikv#14637).
  // Older clients do not support PrimaryMismatch. They get `lock-not-exist-do-nothing` instead, which makes them
  // remove only the stale pessimistic lock that they encountered.
  if (!verifyIsPrimary) return { type: 'lock-not-exist-do-nothing' }
  if (resolvingPessimisticLock || lock.kind !== 'pessimistic') throw new PrimaryMismatchError(lockInfo(key, lock))

  // The caller encountered a prewritten lock, which always names the final primary. So the pessimistic lock on `key`
  // is the stale one (tikv#14692).
  const status = yield* checkMissingLock(reader, txn, key, undefined, action, false)
  txn.unlock(key)
  return status
}

function* checkExistingLock(
  reader: MvccReader,
  txn: MvccTxn,
  key: Uint8Array,
  lock: Lock,
  options: CheckTxnStatusOptions,
): Steps<TxnStatus> {
  // Whether an async-commit transaction is committed depends on all of its locks. The primary alone is not enough.
  if (lock.useAsyncCommit && !options.forceSyncCommit) {
    return { type: 'uncommitted', lock: lockInfo(key, lock), minCommitTs: 'unchanged' }
  }

  const { callerStartTs, currentTs } = options
  if (isExpired(lock, currentTs)) {
    if (options.resolvingPessimisticLock && lock.kind === 'pessimistic') {
      txn.unlock(key)
      return { type: 'pessimistic-rolled-back' }
    }
    yield* rollbackLock(reader, txn, key, lock, false)
    return { type: 'expired' }
  }

  let updatedLock = lock
  // If the lock's `minCommitTs` is 0, its client cannot handle a pushed `minCommitTs` at commit time, so it is not
  // pushed. Neither is a secondary's: its transaction may have committed, and it could then never follow.
  const canBePushed = lock.minCommitTs !== 0n && isEncodedFrom(key, lock.primary)
  if (canBePushed && callerStartTs !== maxTimestamp && callerStartTs >= lock.minCommitTs) {
    const afterCallerTs = callerStartTs + 1n
    // `maxTimestamp` is not a time, and no transaction could commit at it.
    const isCurrentLater = currentTs !== maxTimestamp && currentTs > afterCallerTs
    updatedLock = { ...lock, minCommitTs: isCurrentLater ? currentTs : afterCallerTs }
    txn.putLock(key, updatedLock)
  }

  // A caller that reads the latest version may always ignore the lock, because the commit will happen after the
  // caller's read began.
  const isPushed = callerStartTs === maxTimestamp || (callerStartTs !== 0n && updatedLock.minCommitTs > callerStartTs)
  return { type: 'uncommitted', lock: lockInfo(key, updatedLock), minCommitTs: isPushed ? 'pushed' : 'unchanged' }
}

/** State of one secondary key of an async-commit transaction. */
export type SecondaryStatus =
  | { readonly type: 'locked'; readonly lock: LockInfo }
  | { readonly type: 'committed'; readonly commitTs: Timestamp }
  | { readonly type: 'rolled-back' }

/**
 * Determines the status of one secondary key. If the key was not prewritten, writes a protected rollback, so that a
 * late prewrite fails.
 */
export function* checkSecondaryLock(reader: MvccReader, txn: MvccTxn, key: Uint8Array): Steps<SecondaryStatus> {
  const lock = yield* wait(reader.loadLock(key))
  const isOwn = lock !== undefined && lock.startTs === txn.startTs
  if (isOwn && lock.kind !== 'pessimistic') return { type: 'locked', lock: lockInfo(key, lock) }
  const record = yield* reader.commitRecordSteps(key, txn.startTs)
  if (isOwn) txn.unlock(key)
  if (record.type === 'record' && record.write.kind !== 'rollback') {
    return { type: 'committed', commitTs: record.commitTs }
  }
  if (record.type === 'none') {
    putRollbackForMissingLock(txn, key, isOwn ? undefined : lock, true, record.overlapped)
    yield* collapseOlderRollback(reader, txn, key)
  }
  return { type: 'rolled-back' }
}

/**
 * Raises the TTL of the transaction's lock to at least `adviseTtlMs` and returns the resulting value. Extending an
 * in-memory lock also persists it, because a leader change could otherwise lose the extension promised to the client.
 * @param key the encoded primary
 * @throws TxnNotFoundError if the lock is gone
 */
export function* heartbeat(reader: MvccReader, txn: MvccTxn, key: Uint8Array, adviseTtlMs: number): Steps<number> {
  const lock = yield* wait(reader.loadLock(key))
  if (lock === undefined || lock.startTs !== txn.startTs) throw new TxnNotFoundError(txn.startTs, decodeKey(key))
  if (lock.ttlMs >= adviseTtlMs) return lock.ttlMs
  txn.putLock(key, { ...lock, ttlMs: adviseTtlMs })
  return adviseTtlMs
}
