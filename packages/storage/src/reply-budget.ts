import { type ByteQuota, isPromise, KiB, type MaybePromise, MiB, ServerIsBusyError } from '@stratakv/core'
import type { LockInfo } from '@stratakv/mvcc'
import { ReplyTooLargeError } from './errors.ts'

/** Counts the size of a result while it is put together. */
export interface ReplyBudget {
  /** Adds one pair, and the lock that is reported with it. @throws ReplyTooLargeError, ServerIsBusyError when the results of all reads have used up their memory */
  take(key: Uint8Array, value: Uint8Array, lock?: LockInfo): void
}

export interface ReplyLimits {
  /** Greatest size of one result. */
  readonly maxReplyBytes: number
  /** Memory for all results that are being put together, or are still being sent to clients. */
  readonly quota: ByteQuota
}

/** Counted for each pair besides its key and value, so that many tiny pairs reach the limit too. */
const pairOverheadBytes = 16

/**
 * Results up to this size are never refused because of other results. Otherwise clients that do not read
 * their results could lock out those that ask for little.
 */
const maxSmallBytes = KiB(64)

/** Most bytes of values or locks in the response of one write command. A request can name a key with a large value many times. */
export const maxCommandReplyBytes = MiB(64)

/** Estimated memory of a lock in a response. Each of its keys is an object of its own. */
export function lockInfoBytes({ key, primary, secondaries }: LockInfo): number {
  return secondaries.reduce((sum, secondary) => sum + secondary.length + 64, key.length + primary.length + 256)
}

/** Runs a read that puts a list together. Its memory is given back when the list is returned or the read fails. */
export function withReplyBudget<T>(
  { maxReplyBytes, quota }: ReplyLimits,
  read: (budget: ReplyBudget) => MaybePromise<T>,
): MaybePromise<T> {
  let takenBytes = 0
  const budget: ReplyBudget = {
    take(key, value, lock) {
      const pairBytes = key.length + value.length + pairOverheadBytes + (lock === undefined ? 0 : lockInfoBytes(lock))
      if (takenBytes + pairBytes > maxReplyBytes) throw new ReplyTooLargeError(maxReplyBytes)
      if (takenBytes + pairBytes <= maxSmallBytes) quota.take(pairBytes)
      else if (!quota.tryTake(pairBytes)) {
        throw new ServerIsBusyError(`the results of other reads have used up the ${quota.limitBytes} bytes for results`)
      }
      takenBytes += pairBytes
    },
  }
  let answer: MaybePromise<T>
  try {
    answer = read(budget)
  } catch (error) {
    quota.giveBack(takenBytes)
    throw error
  }
  if (isPromise(answer)) return answer.finally(() => quota.giveBack(takenBytes))
  quota.giveBack(takenBytes)
  return answer
}
