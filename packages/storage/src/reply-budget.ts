import { type ByteQuota, isPromise, KiB, type MaybePromise, MiB, ServerIsBusyError } from '@stratakv/core'
import type { LockInfo } from '@stratakv/mvcc'
import { ReplyTooLargeError } from './errors.ts'

/** Tracks the size of a result while it is being built. */
export interface ReplyBudget {
  /**
   * Adds one pair, and the lock that is reported with it. @throws ReplyTooLargeError, ServerIsBusyError when the memory
   * quota for responses is exhausted
   */
  take(key: Uint8Array, value: Uint8Array, lock?: LockInfo): void
}

export interface ReplyLimits {
  /** Maximum size of one result. */
  readonly maxReplyBytes: number
  /** Memory quota for all results that are being built or sent to clients. */
  readonly quota: ByteQuota
}

/** Fixed overhead charged per pair, so that the limit also applies to many tiny pairs. */
const pairOverheadBytes = 16

/**
 * Results up to this size are never rejected by the shared quota. Otherwise clients that do not read their responses
 * could starve small requests.
 */
const maxSmallBytes = KiB(64)

/**
 * Maximum bytes of values or locks in the response of one write command. A request can list a key with a large value
 * many times.
 */
export const maxCommandReplyBytes = MiB(64)

/** Estimated memory of a lock in a response. Each of its keys is a separate object. */
export function lockInfoBytes({ key, primary, secondaries }: LockInfo): number {
  return secondaries.reduce((sum, secondary) => sum + secondary.length + 64, key.length + primary.length + 256)
}

/** Runs a read that builds a list. Its quota is released when the list is returned or the read fails. */
export function withReplyBudget<T>(
  { maxReplyBytes, quota }: ReplyLimits,
  read: (budget: ReplyBudget) => MaybePromise<T>,
): MaybePromise<T> {
  let takenBytes = 0
  const budget: ReplyBudget = {
    take(key, value, lock) {
      const pairBytes = key.length + value.length + pairOverheadBytes + (lock === undefined ? 0 : lockInfoBytes(lock))
      if (takenBytes + pairBytes > maxReplyBytes) throw new ReplyTooLargeError(maxReplyBytes)
      if (takenBytes + pairBytes <= maxSmallBytes) quota.acquire(pairBytes)
      else if (!quota.tryAcquire(pairBytes)) {
        throw new ServerIsBusyError(`the memory quota for read results (${quota.limitBytes} bytes) is exhausted`)
      }
      takenBytes += pairBytes
    },
  }
  let result: MaybePromise<T>
  try {
    result = read(budget)
  } catch (error) {
    quota.release(takenBytes)
    throw error
  }
  if (isPromise(result)) return result.finally(() => quota.release(takenBytes))
  quota.release(takenBytes)
  return result
}
