import type { MaybePromise } from './maybe-promise.ts'

/** The visible key-value pairs of a read, in batches. Await each call before the next one. */
export interface RangeScan {
  /**
   * Returns up to `limit` further pairs, or none at the end. The caller must not modify them. It first calls `pause`.
   * A lock fails the call that reaches it, after the pairs in front of it have been returned. That error has the
   * code `MVCC_KEY_IS_LOCKED`.
   */
  next(limit: number): MaybePromise<readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]>
  /**
   * Yields to the event loop if the read has used up its time slice. Call it during long computations. Rejects if the
   * request's deadline has passed or the client has cancelled it.
   */
  pause(): MaybePromise<void>
  /**
   * Counts memory against the store's quota for responses, until the read ends. A negative number returns memory.
   * @throws ServerIsBusyError if other reads have used up the quota
   */
  charge(bytes: number): void
}
