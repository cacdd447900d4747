import type { StrataError, Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { KeyError } from '@stratakv/proto/kvrpcpb'
import { apiVersionMismatch, requestRejected } from '../errors.ts'
import {
  DeadlockError,
  KeyExistsError,
  KeyRejectedError,
  SnapshotTooOldError,
  TransactionRolledBackError,
  WriteConflictError,
} from './errors.ts'

/**
 * Matches the error message for lost pessimistic locks, for which TiKV has no KeyError field (`src/storage/errors.rs`).
 */
const lostLockPattern = /PessimisticLock(NotFound|RolledBack)/

/**
 * Converts a key error other than a lock to a client error. Older stores send text where newer ones set fields, and
 * some send both. Structured fields take precedence, then the `retryable` text, then the `abort` text (client-go
 * `error/error.go`, ExtractKeyErr).
 */
export function extractKeyError(error: KeyError, startTs: Timestamp): StrataError {
  const { conflict, alreadyExist, txnLockNotFound, deadlock, retryable, abort } = error
  if (conflict !== undefined) {
    return new WriteConflictError(startTs, conflict.key, conflict.conflictTs, conflict.conflictCommitTs)
  }
  if (alreadyExist !== undefined) return new KeyExistsError(alreadyExist.key)
  if (txnLockNotFound !== undefined) return new TransactionRolledBackError(startTs, 'lock not found')
  if (deadlock !== undefined) {
    const waitChain = deadlock.waitChain.map(({ txn, waitForTxn, key }) => ({
      startTs: txn,
      waitsForTs: waitForTxn,
      key,
    }))
    return new DeadlockError(startTs, deadlock.lockKey, deadlock.lockTs, waitChain)
  }

  if (retryable !== '') return new TransactionRolledBackError(startTs, retryable)
  const rejected = requestRejected(abort)
  if (rejected !== undefined) return rejected
  if (lostLockPattern.test(abort)) return new TransactionRolledBackError(startTs, abort)
  const safePoint = /is below the GC safe point (\d+)/.exec(abort)?.[1]
  if (safePoint !== undefined) return new SnapshotTooOldError(startTs, BigInt(safePoint))
  if (abort !== '') return apiVersionMismatch(abort) ?? new KeyRejectedError(abort)

  const stuckKey = error.commitTsExpired?.key
  if (stuckKey !== undefined) {
    return new KeyRejectedError(
      `the lock with start ts ${startTs} on key ${toHex(stuckKey)} contradicts its transaction (commitTsExpired): remove it with \`stratakv locks --abort\``,
    )
  }

  const field = Object.entries(error).find(([, value]) => value !== undefined && value !== '')?.[0]
  return new KeyRejectedError(`unexpected key error of kind ${field ?? 'unknown'} for start ts ${startTs}`)
}

/** True if transaction `startTs` definitely had no effect and may succeed when retried with a newer start timestamp. */
export function isRetryableTxnError(
  error: unknown,
  startTs: Timestamp,
): error is WriteConflictError | TransactionRolledBackError | DeadlockError {
  const isRetryable =
    error instanceof WriteConflictError || error instanceof TransactionRolledBackError || error instanceof DeadlockError
  return isRetryable && error.startTs === startTs
}
