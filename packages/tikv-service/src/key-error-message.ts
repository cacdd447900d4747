import { KeyModeError, StrataError, type WaitForEdge } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import {
  AlreadyExistError,
  AssertionFailedError,
  CommitTsExpiredError,
  KeyIsLockedError,
  type LockInfo,
  type LockKind,
  MvccDeadlockError,
  MvccError,
  MvccWriteConflictError,
  PrimaryMismatchError,
  TxnLockNotFoundError,
  TxnNotFoundError,
} from '@stratakv/mvcc'
import { WaitForEntry } from '@stratakv/proto/deadlock'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'

/** Maps each lock kind to its protobuf operation. */
export const opOfLock: Record<LockKind, kvrpcpb.Op> = {
  put: kvrpcpb.Op.Put,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  pessimistic: kvrpcpb.Op.PessimisticLock,
}

export function lockInfoToMessage(lock: LockInfo): kvrpcpb.LockInfo {
  return kvrpcpb.LockInfo.create({
    primaryLock: lock.primary,
    lockVersion: lock.startTs,
    key: lock.key,
    lockTtl: lock.ttlMs,
    txnSize: BigInt(lock.txnSize),
    lockType: opOfLock[lock.kind],
    lockForUpdateTs: lock.forUpdateTs,
    useAsyncCommit: lock.useAsyncCommit,
    minCommitTs: lock.minCommitTs,
    secondaries: [...lock.secondaries],
  })
}

/**
 * Converts a transaction error to a `KeyError`, setting the field that clients act on (TiKV `src/storage/errors.rs`).
 */
export function keyErrorToMessage(error: unknown): kvrpcpb.KeyError {
  if (error instanceof KeyIsLockedError) return kvrpcpb.KeyError.create({ locked: lockInfoToMessage(error.lockInfo) })
  if (error instanceof MvccWriteConflictError) {
    // Old clients read the message string, newer ones the field `conflict`. Like TiKV, this sends both.
    return kvrpcpb.KeyError.create({
      retryable: formatDebugString(error),
      conflict: kvrpcpb.WriteConflict.create({
        startTs: error.startTs,
        conflictTs: error.conflictStartTs,
        key: error.key,
        primary: error.primary,
        conflictCommitTs: error.conflictCommitTs,
      }),
    })
  }
  if (error instanceof AlreadyExistError) return kvrpcpb.KeyError.create({ alreadyExist: { key: error.key } })
  if (error instanceof TxnLockNotFoundError) return kvrpcpb.KeyError.create({ retryable: formatDebugString(error) })
  if (error instanceof TxnNotFoundError) {
    return kvrpcpb.KeyError.create({ txnNotFound: { startTs: error.startTs, primaryKey: error.key } })
  }
  if (error instanceof PrimaryMismatchError) {
    return kvrpcpb.KeyError.create({ primaryMismatch: { lockInfo: lockInfoToMessage(error.lockInfo) } })
  }
  if (error instanceof CommitTsExpiredError) {
    return kvrpcpb.KeyError.create({
      commitTsExpired: {
        startTs: error.startTs,
        attemptedCommitTs: error.commitTs,
        key: error.key,
        minCommitTs: error.minCommitTs,
      },
    })
  }
  if (error instanceof AssertionFailedError) {
    return kvrpcpb.KeyError.create({
      assertionFailed: kvrpcpb.AssertionFailed.create({
        startTs: error.startTs,
        key: error.key,
        assertion: error.assertion === 'exist' ? kvrpcpb.Assertion.Exist : kvrpcpb.Assertion.NotExist,
        existingStartTs: error.existingStartTs,
        existingCommitTs: error.existingCommitTs,
      }),
    })
  }
  if (error instanceof MvccDeadlockError) {
    return kvrpcpb.KeyError.create({
      deadlock: kvrpcpb.Deadlock.create({
        lockTs: error.lockTs,
        lockKey: error.key,
        deadlockKeyHash: error.deadlockKeyHash,
        waitChain: error.chain.map(waitForEdgeToMessage),
      }),
    })
  }
  return kvrpcpb.KeyError.create({ abort: formatDebugString(error) })
}

function waitForEdgeToMessage({ startTs, waitsForTs, key, keyHash, tag }: WaitForEdge): WaitForEntry {
  return WaitForEntry.create({ txn: startTs, waitForTxn: waitsForTs, key, keyHash, resourceGroupTag: tag })
}

/**
 * Formats an error like TiKV's `Debug` output, including the enclosing Rust enum variants. TiDB's client matches on the
 * inner variant names, and TiKV's own tests match on the leading `Error(`.
 */
function formatDebugString(error: unknown): string {
  if (error instanceof MvccError) return `Error(Txn(Error(Mvcc(Error(${error.message})))))`
  if (error instanceof StrataError) {
    const isRangeError = error instanceof KeyModeError && !(error.rejected instanceof Uint8Array)
    const variant = isRangeError ? 'InvalidKeyRangeMode' : error.code.split(':').at(-1)
    return `Error(${variant} { ${error.message} })`
  }
  return `Error(Other(${errorMessage(error)}))`
}
