import { is } from './arguments.ts'
import type { Timestamp } from './timestamp.ts'

/** A pessimistic lock that is kept in memory and was not written to disk. */
export interface MemoryLock {
  readonly primary: Uint8Array
  readonly startTs: Timestamp
  readonly ttlMs: number
  readonly forUpdateTs: Timestamp
  readonly minCommitTs: Timestamp
}

export interface MemoryLocksSupports {
  /** False when the implementation never holds a lock. `acquire` then always returns `refused`. */
  readonly holds: boolean
}

export interface LockedInMemory {
  /** The encoded key. */
  readonly key: Uint8Array
  readonly lock: MemoryLock
}

/** The end of a removal that was begun with {@link MemoryLocks.beginRemoval}. One of its functions is called, once. */
export interface LockRemoval {
  /** The removal is written, or nobody knows whether it is. The locks are forgotten. Without an outcome that is safe, and to keep them is not. */
  finish(): void
  /** The removal was certainly not written. The locks stay. */
  undo(): void
}

/**
 * The pessimistic locks of one region that are kept in memory only. Keys are encoded keys. All calls are synchronous, so that nobody can take
 * a lock between a caller's check and its `acquire`.
 *
 * A `MemoryLocks` belongs to the state in which a snapshot saw the region: the leader's term and the version of the epoch. When they have
 * changed, `get` and `scan` throw a StaleCommandError or an EpochNotMatchError. If they returned nothing instead, a prewrite would take a
 * lock for lost that is only somewhere else.
 *
 * A lock in memory may be lost at any time, for example when the store stops. Its transaction then fails if somebody else has written the
 * key. Locks that readers depend on are therefore never kept here, but written to the region.
 */
export interface MemoryLocks {
  readonly supports: MemoryLocksSupports
  /** The lock on `key`. A lock is there until its removal has finished. @throws StaleCommandError, EpochNotMatchError */
  get(key: Uint8Array): MemoryLock | undefined
  /**
   * The first `limit` locks in `[start, end)`, in key order. An empty `end` is unbounded.
   * @throws StaleCommandError, EpochNotMatchError
   */
  scan(start: Uint8Array, end: Uint8Array, limit: number): readonly LockedInMemory[]
  /**
   * Takes all locks or none. A lock replaces an earlier one on its key. `refused`: there is no room, the region is being handed over, or it
   * has changed. The caller then writes its locks to the region, which also tells it what has changed.
   */
  acquire(locks: readonly LockedInMemory[]): 'acquired' | 'refused'
  /**
   * To be called in the same synchronous step as the write that puts or deletes the locks of these keys in the region, just before it.
   * `undefined`: none of the keys has a lock in memory, and there is nothing to end.
   */
  beginRemoval(keys: readonly Uint8Array[]): LockRemoval | undefined
}

const nothing: MemoryLocks = {
  supports: { holds: false },
  get: () => undefined,
  scan: () => [],
  acquire: () => 'refused',
  beginRemoval: () => undefined,
}

/** For a node that writes all pessimistic locks to disk: holds no lock. */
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
/** Run-time check for arguments of type {@link LockedInMemory}. */
export const lockedInMemoryCheck = is.having<LockedInMemory>({ key: is.bytes, lock: memoryLockCheck })
