import type { Clock, Timestamp } from '@stratakv/core'
import { CommittedError, type LockInfo } from '@stratakv/mvcc'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { type ResolveLockRequest, resolveLockCommand, type Storage } from '@stratakv/storage'
import { lockInfoToMessage } from './key-error-message.ts'

/**
 * Rolls the transaction of a prewritten lock back at its primary key, in whichever region that is, and whatever its TTL.
 * Resolves to 0, or to the commit timestamp if the transaction has already committed.
 *
 * @throws a RegionError if the primary is unavailable or `signal` aborts
 */
export type AbortTxn = (lock: kvrpcpb.LockInfo, signal: AbortSignal) => Promise<Timestamp>

export interface RollbackGuard {
  readonly clock: Clock
  readonly abortTxn: AbortTxn
}

/**
 * Implements KvResolveLock without keys. Unlike TiKV, it rolls back the prewritten lock of a pessimistic or async commit
 * transaction only after `abortTxn` has rolled back its primary.
 *
 * client-rust 0.4.0 sends such a rollback for transactions that can still commit, or already have: it takes the removal
 * of an expired pessimistic lock for a final status (client-rust#561), and misjudges async commits in `cleanup_locks`.
 * The transaction, which may be any client's, would then commit without these keys.
 *
 * @throws CommittedError, and the errors of `abortTxn` and of the command. Other locks may have been resolved by then.
 */
export async function resolveRegionLocks(
  storage: Storage,
  guard: RollbackGuard | undefined,
  request: ResolveLockRequest,
  callSignal: AbortSignal | undefined,
): Promise<void> {
  const { context } = request
  if (guard === undefined) return storage.execute(resolveLockCommand(request), context)

  const aborted = new Set<Timestamp>()
  const skipped = new Map<Timestamp, LockInfo>()
  const mayRollBack = (lock: LockInfo) => {
    const isGuarded = lock.kind !== 'pessimistic' && (lock.forUpdateTs !== 0n || lock.useAsyncCommit)
    if (!isGuarded || aborted.has(lock.startTs)) return true
    skipped.set(lock.startTs, lock)
    return false
  }

  for (;;) {
    await storage.execute(resolveLockCommand({ ...request, mayRollBack }), context)
    if (skipped.size === 0) return
    await abortAll(guard, skipped.values(), context.maxExecutionDurationMs, callSignal)
    for (const startTs of skipped.keys()) aborted.add(startTs)
    skipped.clear()
  }
}

async function abortAll(
  { clock, abortTxn }: RollbackGuard,
  locks: Iterable<LockInfo>,
  limitMs: number | undefined,
  callSignal: AbortSignal | undefined,
): Promise<void> {
  const abort = new AbortController()
  const onAbort = () => abort.abort()
  const timer = limitMs ? clock.after(limitMs, onAbort) : undefined
  if (callSignal?.aborted) onAbort()
  callSignal?.addEventListener('abort', onAbort)
  try {
    for (const lock of locks) {
      const commitTs = await abortTxn(lockInfoToMessage(lock), abort.signal)
      if (commitTs !== 0n) throw new CommittedError(lock.startTs, commitTs, lock.key)
    }
  } finally {
    timer?.cancel()
    callSignal?.removeEventListener('abort', onAbort)
  }
}
