import type { Timestamp } from './timestamp.ts'

/** An in-memory pessimistic lock, which has not been written to disk. */
export interface MemoryLock {
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  readonly ttlMs: number
  readonly forUpdateTs: Timestamp
  readonly minCommitTs: Timestamp
}

/** Whether an implementation of {@link MemoryLocks} holds any locks. */
export interface MemoryLocksSupports {
  /** False when the implementation never holds a lock. `acquire` then always returns `rejected`. */
  readonly holds: boolean
}

/** An in-memory lock with its key. */
export interface MemoryLockEntry {
  /** The encoded key. */
  readonly key: Uint8Array
  readonly lock: MemoryLock
}

/** Completes a removal started by {@link MemoryLocks.beginRemoval}. Call exactly one of its methods, once. */
export interface LockRemoval {
  /**
   * Removes the locks from memory. Call it if the write succeeded or its outcome is unknown. If the outcome is unknown,
   * removing the locks is safe, because in-memory locks may be lost at any time, whereas keeping them is unsafe,
   * because the write may have taken effect.
   */
  finish(): void
  /** Keeps the locks. Call it only if the write definitely did not take effect. */
  undo(): void
}

/**
 * The in-memory pessimistic locks of one region. Keys are encoded keys. All calls are synchronous, so no other caller
 * can acquire a lock between a check and the following `acquire`.
 *
 * An instance is bound to the term and epoch version of its snapshot. Once either has changed, `get` and `scan` throw a
 * StaleCommandError or an EpochNotMatchError. If they returned no lock instead of throwing, a prewrite would treat
 * its lock as lost when the lock has only moved to another region or leader.
 *
 * An in-memory lock may be lost at any time, for example when the store stops. The lock's transaction then fails if
 * another transaction has written the key. Because in-memory locks can be lost, locks that must block readers are
 * always persisted through Raft, never kept here.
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
   * Acquires all locks or none. A new lock replaces an existing lock on the same key. Returns `rejected` if the memory
   * limit is reached, a leader transfer or merge is in progress, or the term or epoch version has changed. The caller
   * then falls back to writing the locks through Raft, which in the last case fails with a region error.
   */
  acquire(locks: readonly MemoryLockEntry[]): 'acquired' | 'rejected'
  /**
   * Starts removing the in-memory locks on `keys`. Call it synchronously, just before the write that puts or deletes
   * these keys in the `lock` column family. Returns `undefined` if none of the keys has an in-memory lock.
   */
  beginRemoval(keys: readonly Uint8Array[]): LockRemoval | undefined
}

const emptyMemoryLocks: MemoryLocks = {
  supports: { holds: false },
  get: () => undefined,
  scan: () => [],
  acquire: () => 'rejected',
  beginRemoval: () => undefined,
}

/** Returns a {@link MemoryLocks} that holds no locks, for a node that writes all pessimistic locks to disk. */
export function noMemoryLocks(): MemoryLocks {
  return emptyMemoryLocks
}
