import { equalBytes, KeyNotInRegionError } from '@stratakv/core'
import { type LockInfo, maxTimestampOf } from '@stratakv/mvcc'
import type { WriteCommand } from './command.ts'
import { currentTsOf, KeysAreLockedError, type PessimisticLockRequest } from './commands/pessimistic-lock.ts'
import { pessimisticRollbackCommand } from './commands/rollback.ts'
import { checkTxnStatusCommand } from './commands/txn-status.ts'
import type { ConcurrencyManager } from './concurrency-manager.ts'

/** Fewer locks are left to the client, as in TiKV. */
const minLockCount = 16

export interface ExpiredLocksDeps {
  readonly concurrency: ConcurrencyManager
  execute<R>(command: WriteCommand<R>): Promise<R>
}

/**
 * Takes the many expired pessimistic locks of the blocking transaction out of `error`, if its primary is in this region.
 * client-go would send a status check and a rollback for each. This runs the same two commands once for all of them, and
 * leaves the locks in place if the transaction is alive: heartbeats extend only the TTL of its primary.
 */
export async function resolveExpiredLocks(
  deps: ExpiredLocksDeps,
  request: PessimisticLockRequest,
  error: KeysAreLockedError,
): Promise<KeysAreLockedError> {
  const { context } = request
  const { startTs, primary } = error.lockInfo
  const isOfBlocker = (lock: LockInfo) =>
    lock.kind === 'pessimistic' && lock.startTs === startTs && equalBytes(lock.primary, primary)
  const locks = error.expiredLocks.filter(isOfBlocker)
  if (locks.length < minLockCount) return error

  const check = checkTxnStatusCommand({
    context,
    primary,
    lockTs: startTs,
    callerStartTs: 0n,
    currentTs: currentTsOf(request, deps),
    rollbackIfNotExist: true,
    forceSyncCommit: false,
    resolvingPessimisticLock: true,
  })
  const status = await deps
    .execute(check)
    .catch((cause) => (cause instanceof KeyNotInRegionError ? undefined : Promise.reject(cause)))
  // The primary alone does not decide an async commit.
  if (status === undefined || (status.type === 'uncommitted' && status.lock.useAsyncCommit)) return error

  if (status.type !== 'uncommitted') {
    const forUpdateTs = locks.reduce((highest, lock) => maxTimestampOf(highest, lock.forUpdateTs), 0n)
    await deps.execute(pessimisticRollbackCommand({ context, startTs, forUpdateTs, keys: locks.map(({ key }) => key) }))
  }
  return new KeysAreLockedError(
    error.lockInfo,
    error.expiredLocks.filter((lock) => !isOfBlocker(lock)),
  )
}
