import { ByteQuota, KiB, ServerIsBusyError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { ReplyTooLargeError } from '../src/errors.ts'
import { type ReplyBudget, withReplyBudget } from '../src/reply-budget.ts'

const key = new Uint8Array(4)
/** Two such values are more than a small result, which is never rejected. */
const value = new Uint8Array(KiB(40))
const pairBytes = key.length + value.length + 16

describe('the reply budget', () => {
  it('is released when a list is returned, synchronously or not, and when a read fails', async () => {
    const quota = new ByteQuota(KiB(100))
    const limits = { maxReplyBytes: KiB(100), quota }
    withReplyBudget(limits, (budget) => budget.take(key, value))
    expect(quota.usedBytes).toBe(0)
    let finish = () => {}
    const later = withReplyBudget(limits, (budget) => {
      budget.take(key, value)
      return new Promise<void>((resolve) => {
        finish = resolve
      })
    })
    expect(quota.usedBytes).toBe(pairBytes)
    finish()
    await later
    expect(quota.usedBytes).toBe(0)
    const failing = (budget: ReplyBudget) => {
      budget.take(key, value)
      throw new Error('the disk')
    }
    expect(() => withReplyBudget(limits, failing)).toThrow('the disk')
    await expect(withReplyBudget(limits, async (budget) => failing(budget))).rejects.toThrow('the disk')
    expect(quota.usedBytes).toBe(0)
  })

  it('rejects a list that is too large or exceeds the shared quota', () => {
    const quota = new ByteQuota(pairBytes * 3)
    const limits = { maxReplyBytes: pairBytes * 2, quota }
    expect(() =>
      withReplyBudget(limits, (budget) => {
        for (let count = 0; count < 3; count++) budget.take(key, value)
      }),
    ).toThrow(ReplyTooLargeError)
    withReplyBudget(limits, (first) => {
      first.take(key, value)
      first.take(key, value)
      expect(() =>
        withReplyBudget(limits, (second) => {
          second.take(key, value)
          second.take(key, value)
        }),
      ).toThrow(ServerIsBusyError)
      // The rejected result has released its quota. A small result is never rejected anyway.
      withReplyBudget(limits, (third) => third.take(key, value))
    })
    expect(quota.usedBytes).toBe(0)
  })
})
