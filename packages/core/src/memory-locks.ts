import { is } from './arguments.ts'
import type { Timestamp } from './timestamp.ts'

/** An in-memory pessimistic lock, which has not been written to disk. */
export interface MemoryLock {
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  readonly ttlMs: number
  readonly forUpdateTs: Timestamp
  readonly minCommitTs: Timestamp
}

export interface MemoryLocksSupports {
  /** False when the implementation never holds a lock. `acquire` then always returns `rejected`. */
  readonly holds: boolean
}

export interface MemoryLockEntry {
  /** The encoded key. */
  readonly key: Uint8Array
  readonly lock: MemoryLock
}

/** Completes a removal started by {@link MemoryLocks.beginRemoval}. Call exactly one of its methods, once. */
export interface LockRemoval {
  /**
   * Drops the locks. Call it if the removal was written or its outcome is unknown: dropping the locks is then safe,
   * whereas keeping them is not.
   */
  finish(): void
  /** Keeps the locks. Call it only if the removal was definitely not written. */
  undo(): void
}

/**
 * The in-memory pessimistic locks of one region. Keys are encoded keys. All calls are synchronous, so no other caller
 * can acquire a lock between a check and the following `acquire`.
 *
 * An instance is bound to the term and epoch version of its snapshot. Once either has changed, `get` and `scan` throw a
 * StaleCommandError or an EpochNotMatchError. If they returned nothing instead, a prewrite would consider a lock lost
 * that has merely moved.
 *
 * An in-memory lock may be lost at any time, for example when the store stops. Its transaction then fails if another
 * one has written the key. Locks that readers depend on are therefore always written to the region, never kept here.
 */
export interface MemoryLocks {
  readonly supports: MemoryLocksSupports
  /**
   * Returns the lock on `key`. A lock stays visible until its removal has finished.
   * @throws StaleCommandError, EpochNotMatchError
   */
  get(key: Uint8Array): MemoryLock | undefined
  /**
   * The first `limit` locks in `[start, end)`, in key order. An empty `end` is unbounded.
   * @throws StaleCommandError, EpochNotMatchError
   */
  scan(start: Uint8Array, end: Uint8Array, limit: number): readonly MemoryLockEntry[]
  /**
   * Acquires all locks or none. A lock replaces an earlier one on the same key. Returns `rejected` if the memory limit
   * is reached, a leader transfer or merge is in progress, or the region has changed. The caller then writes its locks
   * to the region, which also reports any region change.
   */
  acquire(locks: readonly MemoryLockEntry[]): 'acquired' | 'rejected'
  /**
   * Call this synchronously, just before the write that puts or deletes these keys' locks in the region. Returns
   * `undefined` if none of the keys has an in-memory lock.
   */
  beginRemoval(keys: readonly Uint8Array[]): LockRemoval | undefined
}

const nothing: MemoryLocks = {
  supports: { holds: false },
  get: () => undefined,
  scan: () => [],
  acquire: () => 'rejected',
  beginRemoval: () => undefined,
}

/** Returns a {@link MemoryLocks} that holds no locks, for a node that writes all pessimistic locks to disk. */
export function noMemoryLocks(): MemoryLocks {
  return nothing
}

const memoryLockCheck = is.having<MemoryLock>({
  primary: is.bytes,
  startTs: is.bigint,
  ttlMs: is.anyNumber,
  forUpdateTs: is.bigint,
  minCommitTs: is.bigint,
})
/** Run-time check for arguments of type {@link MemoryLockEntry}. */
export const memoryLockEntryCheck = is.having<MemoryLockEntry>({ key: is.bytes, lock: memoryLockCheck })
