import { type Timestamp, wait } from '@stratakv/core'
import {
  checkSecondaryLock,
  checkTxnStatus,
  encodeKey,
  encodeKeys,
  heartbeat,
  type LockInfo,
  MvccTxn,
  type TxnStatus,
} from '@stratakv/mvcc'
import type { WriteCommand } from '../command.ts'
import { responseTooLargeError } from '../errors.ts'
import type { RequestContext } from '../request.ts'
import { lockInfoBytes, maxCommandResponseBytes } from '../response-budget.ts'
import { CommandYielder } from './command-yielder.ts'
import { checkRollbackRecord } from './request-checks.ts'
import { finalResult, resultWithReleasedLocks, txnCommand } from './txn-command.ts'

export interface CheckTxnStatusRequest {
  readonly context: RequestContext
  /** Unencoded user key. */
  readonly primary: Uint8Array
  /** Start timestamp of the transaction to check. */
  readonly lockTs: Timestamp
  /**
   * The caller's read timestamp. `maxTimestamp` means that the caller reads the latest version. If 0, the lock's
   * `minCommitTs` is not pushed.
   */
  readonly callerStartTs: Timestamp
  readonly currentTs: Timestamp
  readonly rollbackIfNotExist: boolean
  readonly forceSyncCommit: boolean
  readonly resolvingPessimisticLock: boolean
  /** Check that the lock on the key is a primary lock, and throw PrimaryMismatchError otherwise. Default: false. */
  readonly verifyIsPrimary?: boolean
}

/**
 * Implements KvCheckTxnStatus. Throws TxnNotFoundError if the transaction has neither a lock nor a write record and
 * `rollbackIfNotExist` is false.
 */
export function checkTxnStatusCommand(request: CheckTxnStatusRequest): WriteCommand<TxnStatus> {
  const key = encodeKey(request.primary)
  const { lockTs, callerStartTs, currentTs } = request
  return txnCommand<TxnStatus>({
    name: 'check_txn_status',
    purpose: 'release',
    context: request.context,
    keys: [key],
    extraWriteBytes: request.primary.length,
    *processWrite(reader, env) {
      // The response counts as a read at each of these timestamps, so any `min_commit_ts` calculated later must be
      // above them.
      for (const timestamp of [lockTs, callerStartTs, currentTs]) env.concurrency.updateMaxTs(timestamp)

      let txn = new MvccTxn(lockTs)
      let status = yield* checkTxnStatus(reader, txn, key, request)
      // A push must obey the rule of `TimestampGuard`. Without one, the reader waits for the lock.
      const pushedPastTs = status.type === 'uncommitted' && !txn.isEmpty ? status.lock.minCommitTs - 1n : 0n
      if ((yield* wait(env.concurrency.timestamps.confirm(pushedPastTs))) !== 'valid') {
        txn = new MvccTxn(lockTs)
        status = yield* checkTxnStatus(reader, txn, key, { ...request, callerStartTs: 0n })
      }
      yield* wait(checkRollbackRecord(txn, key, request.context.kv, env))
      return resultWithReleasedLocks(txn, 0n, status)
    },
  })
}

export interface CheckSecondaryLocksRequest {
  readonly context: RequestContext
  /** Unencoded user keys. */
  readonly keys: readonly Uint8Array[]
  readonly startTs: Timestamp
}

/**
 * Contains the locks if the transaction has locked all the keys. Otherwise contains the transaction's status, as
 * determined from the first key on which it holds no lock.
 */
export type CheckSecondaryLocksResponse =
  | { readonly type: 'locked'; readonly locks: readonly LockInfo[] }
  | { readonly type: 'committed'; readonly commitTs: Timestamp }
  | { readonly type: 'rolled-back' }

/** Implements KvCheckSecondaryLocks. */
export function checkSecondaryLocksCommand(
  request: CheckSecondaryLocksRequest,
): WriteCommand<CheckSecondaryLocksResponse> {
  const keys = encodeKeys(request.keys)
  return txnCommand<CheckSecondaryLocksResponse>({
    name: 'check_secondary_locks',
    purpose: 'release',
    context: request.context,
    keys,
    *processWrite(reader, env) {
      env.concurrency.updateMaxTs(request.startTs)

      const txn = new MvccTxn(request.startTs)
      const locks: LockInfo[] = []
      let lockBytes = 0
      const yielder = new CommandYielder(env.clock)
      for (const key of keys) {
        const status = yield* checkSecondaryLock(reader, txn, key)
        if (status.type !== 'locked') {
          yield* wait(checkRollbackRecord(txn, key, request.context.kv, env))
          return resultWithReleasedLocks(txn, 0n, status)
        }

        lockBytes += lockInfoBytes(status.lock)
        if (lockBytes > maxCommandResponseBytes) throw responseTooLargeError(maxCommandResponseBytes)
        locks.push(status.lock)
        if (yielder.isPauseDue()) yield yielder.pause()
      }
      return finalResult(txn.changes, { type: 'locked', locks })
    },
  })
}

export interface TxnHeartbeatRequest {
  readonly context: RequestContext
  /** Unencoded user key. */
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  /** The TTL that the client requests (`advise_lock_ttl`). */
  readonly adviseLockTtlMs: number
}

export interface TxnHeartbeatResponse {
  /** The lock's new TTL. */
  readonly lockTtlMs: number
}

/** Implements KvTxnHeartBeat. Throws TxnNotFoundError when the lock is gone. */
export function txnHeartbeatCommand(request: TxnHeartbeatRequest): WriteCommand<TxnHeartbeatResponse> {
  const key = encodeKey(request.primary)
  return txnCommand({
    name: 'txn_heart_beat',
    purpose: 'release',
    context: request.context,
    keys: [key],
    extraWriteBytes: request.primary.length,
    *processWrite(reader) {
      const txn = new MvccTxn(request.startTs)
      const lockTtlMs = yield* heartbeat(reader, txn, key, request.adviseLockTtlMs)
      return finalResult(txn.changes, { lockTtlMs })
    },
  })
}
