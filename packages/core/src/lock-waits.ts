import { is } from './arguments.ts'
import type { Instant } from './clock.ts'
import type { Timestamp } from './timestamp.ts'

/** A transaction that waits for the lock of another one. */
export interface LockWait {
  /** Raw key. */
  readonly key: Uint8Array
  /** The transaction that waits. */
  readonly startTs: Timestamp
  /** The transaction that has the lock. */
  readonly lockTs: Timestamp
  /** Latest moment at which the wait ends. The implementation may have an earlier limit of its own. */
  readonly deadline: Instant
  /** True when the waiting transaction has no lock yet. Nobody waits for it then, so that it cannot be part of a deadlock. */
  readonly isFirstLock: boolean
  /** What the client has marked the request with, for reports. */
  readonly tag: Uint8Array
  /** Aborted when the client has gone. The wait then ends with `timeout`. */
  readonly signal?: AbortSignal | undefined
}

/** One transaction waits for another. */
export interface WaitForEdge {
  readonly startTs: Timestamp
  readonly waitsForTs: Timestamp
  /** The raw key that it waits for. */
  readonly key: Uint8Array
  /** FarmHash Fingerprint64 of the key, by which clients recognize keys that they have locked. */
  readonly keyHash: bigint
  readonly tag: Uint8Array
}

/**
 * How a wait has ended:
 * - `released`: the transaction has given up the lock, with a commit or, when `commitTs` is 0, with a rollback. Another one may have it now.
 * - `timeout`: the lock is still there.
 * - `deadlock`: the transactions wait for each other in a circle, and this one has to give up. `chain` is the circle. It begins with the owner
 *   of the lock, and the wait that has ended is its last edge. `heldKeyHash` is the hash of a key that this transaction has locked, and for
 *   which the edge before waits.
 */
export type LockWaitEnd =
  | { readonly type: 'released'; readonly lockTs: Timestamp; readonly commitTs: Timestamp }
  | { readonly type: 'timeout' }
  | { readonly type: 'deadlock'; readonly heldKeyHash: bigint; readonly chain: readonly WaitForEdge[] }

/** Locks that a transaction gives up. */
export interface LockRelease {
  readonly startTs: Timestamp
  /** 0: the transaction was rolled back on these keys. */
  readonly commitTs: Timestamp
  /** Raw keys. */
  readonly keys: readonly Uint8Array[]
}

export interface LockWaitsSupports {
  /** False when nobody can wait: each wait ends at once with `timeout`. */
  readonly waits: boolean
}

/** The transactions that wait for locks on the keys of one store, whether these locks are in memory or on disk. */
export interface LockWaits {
  readonly supports: LockWaitsSupports
  /** Waits until the lock may be free. */
  wait(wait: LockWait): Promise<LockWaitEnd>
  /** Ends waits for these keys. If several transactions wait for one key, the implementation decides when each of them goes on. */
  release(release: LockRelease): void
}

/** Lets nobody wait: each wait ends at once, and the client is told that the key is locked. */
export function noLockWaits(): LockWaits {
  return { supports: { waits: false }, wait: async () => ({ type: 'timeout' }), release() {} }
}

/** Run-time check for arguments of type {@link WaitForEdge}. */
export const waitForEdgeCheck = is.having<WaitForEdge>({
  startTs: is.bigint,
  waitsForTs: is.bigint,
  key: is.bytes,
  keyHash: is.bigint,
  tag: is.bytes,
})
