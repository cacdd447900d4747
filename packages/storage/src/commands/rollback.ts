import type { KeyChange, Timestamp } from '@stratakv/core'
import { type Steps, wait } from '@stratakv/core'
import {
  CommittedError,
  cleanupKey,
  encodeKey,
  encodeKeys,
  type MvccReader,
  MvccTxn,
  rollbackPessimisticLock,
} from '@stratakv/mvcc'
import type { CommandEnv, WriteCommand, WriteResult } from '../command.ts'
import type { RequestContext } from '../request.ts'
import { CommandYielder } from './command-yielder.ts'
import { distinctKeys } from './duplicate-keys.ts'
import { checkRollbackRecord, isRollbackWithoutLock, storedKeyError } from './request-checks.ts'
import { scanAndResolveLocksCommand } from './scan-and-resolve-locks.ts'
import { finalResult, resultWithReleasedLocks, txnCommand } from './txn-command.ts'

export interface BatchRollbackRequest {
  readonly context: RequestContext
  /** Unencoded user keys. */
  readonly keys: readonly Uint8Array[]
  readonly startTs: Timestamp
}

/**
 * Implements KvBatchRollback: the client aborts its own transaction. Throws CommittedError, in which case nothing is
 * written.
 */
export function batchRollbackCommand(request: BatchRollbackRequest): WriteCommand<void> {
  const keys = encodeKeys(distinctKeys(request.keys))
  return txnCommand({
    name: 'rollback',
    purpose: 'release',
    context: request.context,
    keys,
    *processWrite(reader, env) {
      const result = yield* rollBackKeys(reader, env, request, keys)
      // Clients also roll back a prewrite that a full disk has rejected. Those records release nothing, and a client that
      // keeps trying would use up the reserve with them.
      return isRollbackWithoutLock(result) ? { ...result, addsData: true } : result
    },
  })
}

/** Rolls a transaction back on distinct, encoded keys. */
export function* rollBackKeys(
  reader: MvccReader,
  env: CommandEnv,
  { context, startTs }: Omit<BatchRollbackRequest, 'keys'>,
  keys: readonly Uint8Array[],
): Steps<WriteResult<void>> {
  const changes: KeyChange[] = []
  const yielder = new CommandYielder(env.clock)
  for (const key of keys) {
    if (yielder.isPauseDue()) yield yielder.pause()
    const txn = new MvccTxn(startTs)
    yield* cleanupKey(reader, txn, key, 0n, 'collapsible')
    // After a prewrite has failed for an invalid key, its client rolls back all keys. That must release the others, and
    // the invalid key needs no record, because a late prewrite of it fails too.
    if (isRollbackWithoutLock(txn) && storedKeyError(key, env) !== undefined) continue
    yield* wait(checkRollbackRecord(txn, key, context.kv, env))
    changes.push(...txn.changes)
  }
  return resultWithReleasedLocks({ startTs, changes }, 0n, undefined)
}

export interface CleanupRequest {
  readonly context: RequestContext
  /** Unencoded user key. */
  readonly key: Uint8Array
  readonly startTs: Timestamp
  /** Current time: a lock whose TTL has not expired is kept. 0: roll back unconditionally. */
  readonly currentTs: Timestamp
}

export interface CleanupResponse {
  /** Commit timestamp of the transaction; 0 when it was rolled back. */
  readonly commitTs: Timestamp
}

/**
 * Implements KvCleanup, which a client sends to remove another transaction's lock. Throws KeyIsLockedError until the
 * lock's TTL expires.
 */
export function cleanupCommand(request: CleanupRequest): WriteCommand<CleanupResponse> {
  const key = encodeKey(request.key)
  return txnCommand({
    name: 'cleanup',
    purpose: 'release',
    context: request.context,
    keys: [key],
    *processWrite(reader, env) {
      // The rollback record is stored at start_ts. Raising max_ts prevents an async or one-phase commit at the same
      // timestamp, whose commit record would overwrite the rollback record.
      env.concurrency.updateMaxTs(request.startTs)
      const txn = new MvccTxn(request.startTs)
      try {
        yield* cleanupKey(reader, txn, key, request.currentTs, 'protected')
      } catch (error) {
        if (!(error instanceof CommittedError)) throw error
        return finalResult([], { commitTs: error.commitTs })
      }
      yield* wait(checkRollbackRecord(txn, key, request.context.kv, env))
      return resultWithReleasedLocks(txn, 0n, { commitTs: 0n })
    },
  })
}

export interface PessimisticRollbackRequest {
  readonly context: RequestContext
  /**
   * Unencoded user keys. If empty, the whole region is scanned for the transaction's locks. Newer clients use this to
   * clean up after a dead transaction.
   */
  readonly keys: readonly Uint8Array[]
  readonly startTs: Timestamp
  /** Locks with a later for_update_ts are kept. */
  readonly forUpdateTs: Timestamp
}

/**
 * Implements KVPessimisticRollback: removes the transaction's pessimistic locks. Other locks on the keys are ignored.
 */
export function pessimisticRollbackCommand(request: PessimisticRollbackRequest): WriteCommand<void> {
  if (request.keys.length === 0) return regionPessimisticRollback(request)
  const keys = encodeKeys(request.keys)
  return txnCommand({
    name: 'pessimistic_rollback',
    purpose: 'release',
    context: request.context,
    keys,
    *processWrite(reader, { clock, waiterManager }) {
      // With fair locking, a request that is still waiting would later lock the key for a transaction that is gone.
      waiterManager.cancel?.({ startTs: request.startTs, keys: request.keys })
      const txn = new MvccTxn(request.startTs)
      const yielder = new CommandYielder(clock)
      for (const key of keys) {
        yield* rollbackPessimisticLock(reader, txn, key, request.forUpdateTs)
        if (yielder.isPauseDue()) yield yielder.pause()
      }
      return resultWithReleasedLocks(txn, 0n, undefined)
    },
  })
}

function regionPessimisticRollback({ context, startTs, forUpdateTs }: PessimisticRollbackRequest): WriteCommand<void> {
  return scanAndResolveLocksCommand({
    name: 'pessimistic_rollback',
    kv: context.kv,
    accepts: (lock) => lock.startTs === startTs && lock.kind === 'pessimistic' && lock.forUpdateTs <= forUpdateTs,
    resolve: (reader, txn, { key }) => rollbackPessimisticLock(reader, txn, key, forUpdateTs),
    commitTsOf: () => 0n,
  })
}
