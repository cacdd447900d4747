import type { Instant } from './clock.ts'
import type { Timestamp } from './timestamp.ts'

/** A transaction's request to wait for another transaction's lock. */
export interface LockWait {
  /** The user key, not encoded. */
  readonly key: Uint8Array
  /** Start timestamp of the waiting transaction. */
  readonly startTs: Timestamp
  /** Start timestamp of the transaction that holds the lock. */
  readonly lockTs: Timestamp
  /** When the wait times out. The implementation may apply a shorter timeout of its own. */
  readonly deadline: Instant
  /**
   * True if the waiter holds no lock yet. No transaction can then be waiting for it, so it cannot be part of a
   * deadlock.
   */
  readonly isFirstLock: boolean
  /** The client's tag for the request, used in diagnostics. */
  readonly tag: Uint8Array
  /** Aborted when the client disconnects. The wait then ends with `timeout`. */
  readonly signal?: AbortSignal | undefined
}

/** An edge of the wait-for graph: one transaction waits for another. */
export interface WaitForEdge {
  readonly startTs: Timestamp
  readonly waitsForTs: Timestamp
  /** The user key (not encoded) whose lock the transaction is waiting for. */
  readonly key: Uint8Array
  /** FarmHash Fingerprint64 of the key. Clients use the hash to recognize keys that they have locked. */
  readonly keyHash: bigint
  readonly tag: Uint8Array
}

/**
 * The result of a lock wait:
 * - `released`: the holder released the lock by committing or, if `commitTs` is 0, by rolling back. Another transaction
 *   may already have locked the key again.
 * - `timeout`: the lock is still held.
 * - `deadlock`: the wait creates a cycle in the wait-for graph, and this transaction must abort. `chain` is the cycle:
 *   it starts at the lock holder and ends with this wait. `deadlockKeyHash` is the hash of the key that this
 *   transaction has locked and that the previous transaction in the cycle is waiting for.
 */
export type LockWaitResult =
  | { readonly type: 'released'; readonly lockTs: Timestamp; readonly commitTs: Timestamp }
  | { readonly type: 'timeout' }
  | { readonly type: 'deadlock'; readonly deadlockKeyHash: bigint; readonly chain: readonly WaitForEdge[] }

/** Locks released by a transaction. */
export interface LockRelease {
  readonly startTs: Timestamp
  /** 0 if the transaction was rolled back on these keys. */
  readonly commitTs: Timestamp
  /** User keys, not encoded. */
  readonly keys: readonly Uint8Array[]
}

/** Whether a {@link WaiterManager} lets requests wait for locks. */
export interface WaiterManagerSupports {
  /** False if waiting is unsupported, so that each wait ends immediately with `timeout`. */
  readonly waits: boolean
}

/**
 * A store's waiter manager: tracks the transactions that wait for locks, whether the locks are in memory or on disk.
 */
export interface WaiterManager {
  readonly supports: WaiterManagerSupports
  /** True if no transaction is waiting, so that the caller can skip `release`. Default: false. */
  readonly isIdle?: boolean
  /** Waits until the lock is released, the wait times out, or a deadlock is detected. */
  wait(wait: LockWait): Promise<LockWaitResult>
  /**
   * Wakes the waiters for these keys. If a key has several waiters, the implementation decides when to wake each one.
   */
  release(release: LockRelease): void
  /**
   * Reports that a transaction has locked these keys. Waiters that a release has not woken yet can then keep waiting,
   * instead of retrying in vain. Optional.
   */
  onAcquired?(locks: Pick<LockRelease, 'startTs' | 'keys'>): void
  /** Ends a transaction's waits for these keys with `timeout`, because it has given them up. Optional. */
  cancel?(waits: Pick<LockRelease, 'startTs' | 'keys'>): void
}

/**
 * Creates a {@link WaiterManager} that never waits: each wait ends immediately, and the client gets a key-is-locked error.
 */
export function noopWaiterManager(): WaiterManager {
  return { supports: { waits: false }, wait: async () => ({ type: 'timeout' }), release() {} }
}
