import type { Clock, Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { CommittedError, type LockInfo, TxnLockNotFoundError } from '@stratakv/mvcc'
import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { type ResolveLockRequest, resolveLockCommand, type Storage } from '@stratakv/storage'
import { lockInfoToMessage } from './key-error-message.ts'

/**
 * Decides the transaction of a prewritten lock at its primary key, in whichever region that is, as if its TTL had expired.
 * Resolves to its commit timestamp, or to 0 if it is rolled back.
 *
 * @throws a RegionError if the primary is unavailable or `signal` aborts
 */
export type DecideTxn = (lock: kvrpcpb.LockInfo, signal: AbortSignal) => Promise<Timestamp>

export interface ResolveGuard {
  readonly clock: Clock
  readonly decideTxn: DecideTxn
}

/**
 * Implements KvResolveLock without keys. Unlike TiKV, it resolves the locks that {@link isGuarded} selects only after
 * `decideTxn` has confirmed the requested outcome.
 *
 * @throws CommittedError or TxnLockNotFoundError if a transaction has another outcome, and the errors of `decideTxn` and
 * of the command. Other locks may have been resolved by then.
 */
export async function resolveRegionLocks(
  storage: Storage,
  guard: ResolveGuard | undefined,
  request: ResolveLockRequest,
  callSignal: AbortSignal | undefined,
): Promise<void> {
  const { context, txns } = request
  if (guard === undefined) return storage.execute(resolveLockCommand(request), context)

  const confirmedIds = new Set<string>()
  const skipped = new Map<string, LockInfo>()
  const mayResolve = (lock: LockInfo) => {
    if (!isGuarded(lock, txns.get(lock.startTs)!)) return true
    const id = `${lock.startTs}/${toHex(lock.primary)}`
    if (confirmedIds.has(id)) return true
    skipped.set(id, lock)
    return false
  }

  for (;;) {
    await storage.execute(resolveLockCommand({ ...request, mayResolve }), context)
    if (skipped.size === 0) return
    await confirmOutcomes(guard, request, skipped.values(), callSignal)
    for (const id of skipped.keys()) confirmedIds.add(id)
    skipped.clear()
  }
}

/**
 * True where client-rust 0.4.0 can request a wrong outcome, which would commit only part of a transaction of any client.
 * It takes the removal of an expired pessimistic lock for a rollback, although the owner can still commit
 * (client-rust#561). Its `cleanup_locks` ignores an async commit's primary and its missing secondaries.
 */
function isGuarded(lock: LockInfo, commitTs: Timestamp): boolean {
  if (lock.kind === 'pessimistic') return false
  return lock.useAsyncCommit || (lock.forUpdateTs !== 0n && commitTs === 0n)
}

async function confirmOutcomes(
  { clock, decideTxn }: ResolveGuard,
  { context: { maxExecutionDurationMs }, txns }: ResolveLockRequest,
  locks: Iterable<LockInfo>,
  callSignal: AbortSignal | undefined,
): Promise<void> {
  const abort = new AbortController()
  const onAbort = () => abort.abort()
  const timer = maxExecutionDurationMs ? clock.after(maxExecutionDurationMs, onAbort) : undefined
  if (callSignal?.aborted) onAbort()
  callSignal?.addEventListener('abort', onAbort)
  try {
    for (const lock of locks) {
      const { startTs, key } = lock
      const requestedTs = txns.get(startTs)!
      const commitTs = await decideTxn(lockInfoToMessage(lock), abort.signal)
      if (commitTs === requestedTs) continue
      throw commitTs === 0n
        ? new TxnLockNotFoundError(startTs, requestedTs, key)
        : new CommittedError(startTs, commitTs, key)
    }
  } finally {
    timer?.cancel()
    callSignal?.removeEventListener('abort', onAbort)
  }
}
