import { physicalMs, type Timestamp } from '@stratakv/core'
import type { CheckTxnStatusResponse, LockInfo } from '@stratakv/proto/kvrpcpb'
import { Action } from '@stratakv/proto/kvrpcpb'
import { keyToString } from './key-to-string.ts'

/** The status of a finished transaction, which never changes. */
export type FinalTxnStatus =
  { readonly type: 'committed'; readonly commitTs: Timestamp } | { readonly type: 'rolled-back' }

/** The status of the transaction that holds a lock. */
export type TxnStatus =
  | FinalTxnStatus
  /** The pessimistic lock is no longer valid, but its transaction may still be running. */
  | { readonly type: 'stale-lock' }
  /** If `isMinCommitTsPushed` is true, the transaction can commit only after the reader's timestamp. */
  | { readonly type: 'alive'; readonly ttlLeftMs: number; readonly isMinCommitTsPushed: boolean }

/** The status according to the primary key. `async-commit` means that the secondary keys must be checked too. */
export type PrimaryStatus = TxnStatus | { readonly type: 'async-commit'; readonly primaryLock: LockInfo }

/** True if the lock's TTL has expired at `currentTs`. Stores use the same rule. */
export function isExpired(lockStartTs: Timestamp, ttlMs: number, currentTs: Timestamp): boolean {
  return ttlLeftMs(lockStartTs, ttlMs, currentTs) < 0
}

export function ttlLeftMs(lockStartTs: Timestamp, ttlMs: number, currentTs: Timestamp): number {
  return physicalMs(lockStartTs) + ttlMs - physicalMs(currentTs)
}

/** Interprets a successful KvCheckTxnStatus response (TiKV `src/storage/txn/commands/check_txn_status.rs`). */
export function parsePrimaryStatus(
  response: CheckTxnStatusResponse,
  lockStartTs: Timestamp,
  currentTs: Timestamp,
  options: { readonly forceSyncCommit: boolean },
): PrimaryStatus {
  const { lockInfo, lockTtl, commitVersion, action } = response
  if (commitVersion !== 0n) return { type: 'committed', commitTs: commitVersion }
  if (lockTtl > 0 || lockInfo !== undefined) {
    if (lockInfo?.useAsyncCommit && !options.forceSyncCommit && isExpired(lockStartTs, lockTtl, currentTs)) {
      return { type: 'async-commit', primaryLock: lockInfo }
    }
    return {
      type: 'alive',
      ttlLeftMs: Math.max(0, ttlLeftMs(lockStartTs, lockTtl, currentTs)),
      isMinCommitTsPushed: action === Action.MinCommitTSPushed,
    }
  }
  if (action === Action.TTLExpirePessimisticRollback || action === Action.LockNotExistDoNothing) {
    return { type: 'stale-lock' }
  }
  return { type: 'rolled-back' }
}

/** Groups locks by start timestamp and primary key. */
export function groupByTransaction(locks: Iterable<LockInfo>): (readonly LockInfo[])[] {
  const groups = new Map<string, LockInfo[]>()
  for (const lock of locks) {
    const id = `${lock.lockVersion}/${keyToString(lock.primaryLock)}`
    const txnLocks = groups.get(id)
    if (txnLocks === undefined) groups.set(id, [lock])
    else txnLocks.push(lock)
  }
  return [...groups.values()]
}
