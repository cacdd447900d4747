import type { LockRemoval, MemoryLocks, Modify, WaiterManager } from '@stratakv/core'
import { decodeKey } from '@stratakv/mvcc'
import type { ReleasedLocks } from './command.ts'

/** Wakes the transactions that are waiting for these locks. */
export function wakeUpWaiters(waiterManager: WaiterManager, released: readonly ReleasedLocks[]): void {
  if (!waiterManager.supports.waits || waiterManager.isIdle) return
  for (const { startTs, commitTs, changes } of released) {
    const keys: Uint8Array[] = []
    for (const change of changes) if (change.type === 'delete' && change.cf === 'lock') keys.push(decodeKey(change.key))
    if (keys.length > 0) waiterManager.release({ startTs, commitTs, keys })
  }
}

/**
 * Starts removing the in-memory pessimistic locks that `changes` replace or delete. Call this immediately before
 * submitting the changes to the Kv.
 * @throws StaleCommandError, EpochNotMatchError when a range is deleted and the region has changed
 */
export function beginLockRemoval(locks: MemoryLocks | undefined, changes: readonly Modify[]): LockRemoval | undefined {
  if (!locks?.supports.holds) return undefined
  const keys: Uint8Array[] = []
  for (const change of changes) {
    if (change.cf !== 'lock') continue
    if (change.type !== 'delete-range') keys.push(change.key)
    else for (const { key } of locks.scan(change.start, change.end, Number.POSITIVE_INFINITY)) keys.push(key)
  }
  return keys.length === 0 ? undefined : locks.beginRemoval(keys)
}
