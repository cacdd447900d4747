import { type Timestamp, wait } from '@stratakv/core'
import {
  cleanupKey,
  commitKey,
  encodeKeys,
  InvalidTxnRequestError,
  InvalidTxnTsoError,
  type LockInfo,
  lockInfo,
  MvccTxn,
  maxTimestampOf,
  TxnLockNotFoundError,
} from '@stratakv/mvcc'
import type { WriteCommand } from '../command.ts'
import type { RequestContext } from '../request.ts'
import { CommandYielder } from './command-yielder.ts'
import { distinctKeys } from './duplicate-keys.ts'
import { checkStoredTimestamp } from './request-checks.ts'
import { rollBackKeys } from './rollback.ts'
import { scanAndResolveLocksCommand } from './scan-and-resolve-locks.ts'
import { resultWithReleasedLocks, txnCommand } from './txn-command.ts'

export interface ResolveLockLiteRequest {
  readonly context: RequestContext
  /** Unencoded user keys of the locks to resolve. */
  readonly keys: readonly Uint8Array[]
  readonly startTs: Timestamp
  /** Commit timestamp of the transaction; 0 to roll it back. */
  readonly commitTs: Timestamp
}

/**
 * Implements KvResolveLock for the given keys. Throws the same errors as commit and rollback, in which case nothing is
 * written.
 */
export function resolveLockLiteCommand(request: ResolveLockLiteRequest): WriteCommand<void> {
  const { startTs, commitTs } = request
  const keys = encodeKeys(distinctKeys(request.keys))
  return txnCommand({
    name: 'resolve_lock_lite',
    purpose: 'release',
    context: request.context,
    keys,
    isHighPriority: true,
    highestStoredTs: commitTs,
    *processWrite(reader, env) {
      if (startTs === 0n) throw new InvalidTxnRequestError('resolve lock requires a start version')
      if (commitTs === 0n) return yield* rollBackKeys(reader, env, request, keys)
      if (commitTs <= startTs) throw new InvalidTxnTsoError(startTs, commitTs)
      const txn = new MvccTxn(startTs)
      const yielder = new CommandYielder(env.clock)
      for (const key of keys) {
        yield* commitKey(reader, txn, key, commitTs)
        if (yielder.isPauseDue()) yield yielder.pause()
      }
      return resultWithReleasedLocks(txn, commitTs, undefined)
    },
  })
}

export interface ResolveLockRequest {
  readonly context: RequestContext
  /** The transactions by start timestamp. The value is the commit timestamp, or 0 to roll the transaction back. */
  readonly txns: ReadonlyMap<Timestamp, Timestamp>
  /** Called for each lock that is about to be resolved, while its key is latched. If false, the lock stays. */
  readonly mayResolve?: ((lock: LockInfo) => boolean) | undefined
}

/**
 * Implements KvResolveLock for all locks that the given transactions hold in the region. Throws the same errors as
 * commit and rollback; locks that were resolved in earlier rounds stay resolved.
 */
export function resolveLockCommand(request: ResolveLockRequest): WriteCommand<void> {
  const { context, txns, mayResolve } = request
  const commitTsOf = (startTs: Timestamp) => txns.get(startTs)!
  return scanAndResolveLocksCommand({
    name: 'resolve_lock',
    kv: context.kv,
    validate(env) {
      for (const [startTs, commitTs] of txns) {
        if (commitTs !== 0n && commitTs <= startTs) throw new InvalidTxnTsoError(startTs, commitTs)
      }
      return checkStoredTimestamp([...txns.values()].reduce(maxTimestampOf, 0n), context.kv, env)
    },
    accepts: ({ startTs }) => txns.has(startTs),
    commitTsOf,
    *resolve(reader, txn, { key, kind, startTs }) {
      if (mayResolve !== undefined) {
        // A pessimistic lock may have been prewritten since the scan.
        const lock = yield* wait(reader.loadLock(key))
        if (lock?.startTs === startTs && !mayResolve(lockInfo(key, lock))) return
      }

      const commitTs = commitTsOf(startTs)
      if (commitTs === 0n) {
        yield* cleanupKey(reader, txn, key, 0n, 'collapsible')
        return
      }

      try {
        yield* commitKey(reader, txn, key, commitTs)
      } catch (error) {
        // A retried statement can leave a pessimistic lock on a key that is not in the transaction's final write set.
        if (!(error instanceof TxnLockNotFoundError && kind === 'pessimistic')) throw error
      }
    },
  })
}
