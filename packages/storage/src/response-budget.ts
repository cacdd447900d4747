import { KiB, type MaybePromise, MiB, ServerIsBusyError } from '@stratakv/core'
import { type ByteQuota, withFinally } from '@stratakv/core/internal'
import type { LockInfo } from '@stratakv/mvcc'
import { responseTooLargeError } from './errors.ts'

/** Tracks the size of a result while it is being built. */
export interface ResponseBudget {
  /**
   * Charges the size of one pair, and of the lock reported with it, to the budget. @throws STORAGE_RESPONSE_TOO_LARGE,
   * ServerIsBusyError when the memory quota for responses is exhausted
   */
  charge(key: Uint8Array, value: Uint8Array, lock?: LockInfo): void
}

export interface ResponseLimits {
  /** Maximum size of one result. */
  readonly maxResultBytes: number
  /** Memory quota for all results that are being built or sent to clients. */
  readonly quota: ByteQuota
}

/** Fixed overhead charged per pair, so that the limit also applies to many tiny pairs. */
const pairOverheadBytes = 16

/**
 * Results up to this size are never rejected by the shared quota. Otherwise clients that do not read their responses
 * could starve small requests.
 */
const smallResponseBytes = KiB(64)

/**
 * Maximum bytes of values or locks in the response of one write command. The limit is needed because even a small
 * request can repeat a key that has a large value many times.
 */
export const maxCommandResponseBytes = MiB(64)

/**
 * Estimates the memory that a lock uses in a response. Each of the lock's keys is a separate object, which adds a fixed
 * overhead per key.
 */
export function lockInfoBytes({ key, primary, secondaries }: LockInfo): number {
  return secondaries.reduce((sum, secondary) => sum + secondary.length + 64, key.length + primary.length + 256)
}

/**
 * Runs `read` with a budget for its result. The bytes charged to the shared quota are released when `read` completes or
 * fails.
 */
export function withResponseBudget<T>(
  { maxResultBytes, quota }: ResponseLimits,
  read: (budget: ResponseBudget) => MaybePromise<T>,
): MaybePromise<T> {
  let chargedBytes = 0
  const budget: ResponseBudget = {
    charge(key, value, lock) {
      const pairBytes = key.length + value.length + pairOverheadBytes + (lock === undefined ? 0 : lockInfoBytes(lock))
      if (chargedBytes + pairBytes > maxResultBytes) throw responseTooLargeError(maxResultBytes)
      if (chargedBytes + pairBytes <= smallResponseBytes) quota.acquire(pairBytes)
      else if (!quota.tryAcquire(pairBytes)) {
        throw new ServerIsBusyError(`the memory quota for read results (${quota.limitBytes} bytes) is exhausted`)
      }
      chargedBytes += pairBytes
    },
  }
  return withFinally(
    () => read(budget),
    () => quota.release(chargedBytes),
  )
}
