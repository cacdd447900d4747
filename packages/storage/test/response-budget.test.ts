import { KiB, ServerIsBusyError } from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { describe, expect, it } from 'vitest'
import { type ResponseBudget, withResponseBudget } from '../src/response-budget.ts'

const key = new Uint8Array(4)
/** Two such values are more than a small result, which is never rejected. */
const value = new Uint8Array(KiB(40))
const pairBytes = key.length + value.length + 16

describe('the reply budget', () => {
  it('is released when a list is returned, synchronously or not, and when a read fails', async () => {
    const quota = new ByteQuota(KiB(100))
    const limits = { maxResultBytes: KiB(100), quota }
    withResponseBudget(limits, (budget) => budget.charge(key, value))
    expect(quota.usedBytes).toBe(0)
    let finish = () => {}
    const later = withResponseBudget(limits, (budget) => {
      budget.charge(key, value)
      return new Promise<void>((resolve) => {
        finish = resolve
      })
    })
    expect(quota.usedBytes).toBe(pairBytes)
    finish()
    await later
    expect(quota.usedBytes).toBe(0)
    const failing = (budget: ResponseBudget) => {
      budget.charge(key, value)
      throw new Error('the disk')
    }
    expect(() => withResponseBudget(limits, failing)).toThrow('the disk')
    await expect(withResponseBudget(limits, async (budget) => failing(budget))).rejects.toThrow('the disk')
    expect(quota.usedBytes).toBe(0)
  })

  it('rejects a list that is too large or exceeds the shared quota', () => {
    const quota = new ByteQuota(pairBytes * 3)
    const limits = { maxResultBytes: pairBytes * 2, quota }
    expect(() =>
      withResponseBudget(limits, (budget) => {
        for (let count = 0; count < 3; count++) budget.charge(key, value)
      }),
    ).toThrow(expect.objectContaining({ code: 'STORAGE_RESPONSE_TOO_LARGE' }))
    withResponseBudget(limits, (first) => {
      first.charge(key, value)
      first.charge(key, value)
      expect(() =>
        withResponseBudget(limits, (second) => {
          second.charge(key, value)
          second.charge(key, value)
        }),
      ).toThrow(ServerIsBusyError)
      // The rejected result has released its quota. A small result is never rejected anyway.
      withResponseBudget(limits, (third) => third.charge(key, value))
    })
    expect(quota.usedBytes).toBe(0)
  })
})
