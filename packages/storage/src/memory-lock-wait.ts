import type { Clock } from '@stratakv/core'
import { checkMemoryLockConflict, KeyIsLockedError, MvccError, type ReadView } from '@stratakv/mvcc'
import type { ConcurrencyManager, LockCheck } from './concurrency-manager.ts'
import type { ExecutionLimits } from './execution-limits.ts'

/** A write that takes longer may have lost its quorum. The reader then gets the lock, and retries with its own backoff. */
const maxWaitMs = 500
/** A scan that meets more locks does not wait, which bounds its work and memory. */
const maxLockCount = 1024

interface MemoryLockWaitDeps {
  readonly clock: Clock
  readonly concurrency: ConcurrencyManager
  /** If true, a conflicting lock is thrown at once. */
  readonly leavesLocksToClients?: boolean | undefined
}

/**
 * Waits for the async and one-phase commits in flight that a read conflicts with. TiKV returns their memory locks, which
 * costs the client a timestamp, two requests and a retry, although these locks are gone once their write is applied.
 *
 * Locks that are set after the call are not waited for: they commit above `max_ts`, which the read has already raised.
 *
 * @param visitLocks calls its argument with the memory locks of the read's keys
 * @returns `undefined` if no lock conflicts. The promise rejects with KeyIsLockedError after a timeout.
 * @throws MvccWriteConflictError at isolation level `rc-check-ts`
 */
export function awaitMemoryLocks(
  { clock, concurrency, leavesLocksToClients }: MemoryLockWaitDeps,
  { maxExecutionDurationMs }: ExecutionLimits,
  view: ReadView,
  visitLocks: (check: LockCheck) => void,
): Promise<void> | undefined {
  let conflicts = undefined as Map<Uint8Array, KeyIsLockedError> | undefined
  visitLocks((lock, key) => {
    // A lock in `committedLocks` conflicts too, because its value is not persisted yet.
    const conflict = checkMemoryLockConflict(key, lock, { ...view, committedLocks: undefined })
    if (!(conflict instanceof MvccError)) return
    if (!(conflict instanceof KeyIsLockedError) || leavesLocksToClients || conflicts?.size === maxLockCount)
      throw conflict
    conflicts ??= new Map()
    conflicts.set(key, conflict)
  })
  if (conflicts === undefined) return undefined

  const pending = conflicts
  return new Promise((resolve, reject) => {
    const cancels = [...pending.keys()].map((key) =>
      concurrency.onRelease(key, () => {
        pending.delete(key)
        if (pending.size > 0) return
        timer.cancel()
        resolve()
      }),
    )
    const timer = clock.after(Math.min(maxExecutionDurationMs || maxWaitMs, maxWaitMs), () => {
      for (const cancel of cancels) cancel()
      reject(pending.values().next().value)
    })
  })
}
