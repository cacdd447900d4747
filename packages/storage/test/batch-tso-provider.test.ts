import type { Timestamp } from '@stratakv/core'
import { flushPromises, type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { BatchTsoProvider } from '../src/batch-tso-provider.ts'

let clock: SimulatedClock
let last: Timestamp
/** The requested batch sizes. */
let requested: number[]
let isAway: boolean

const placementDriver = {
  async timestamps(count: number) {
    requested.push(count)
    if (isAway) throw new Error('PD has no leader')
    last += BigInt(count)
    return last
  },
}

beforeEach(() => {
  clock = simulatedClock()
  last = 1000n
  requested = []
  isAway = false
})

const options = { renewIntervalMs: 100, allocAheadMs: 3000, minBatchSize: 10, maxBatchSize: 500 }

async function filledProvider(): Promise<BatchTsoProvider> {
  const provider = new BatchTsoProvider({ clock, placementDriver }, options)
  await provider.refill()
  return provider
}

function takeMany(provider: BatchTsoProvider, count: number): (Timestamp | undefined)[] {
  return Array.from({ length: count }, () => provider.take())
}

describe('BatchTsoProvider', () => {
  it('allocates the timestamps reserved from PD in order', async () => {
    const provider = await filledProvider()
    expect(takeMany(provider, 4)).toEqual([1001n, 1002n, 1003n, 1004n])
    expect(requested).toEqual([10])
    clock.assertIdle()
  })

  it('renews the batch in the background when half of it is used', async () => {
    const provider = await filledProvider()
    await clock.advance(50)
    takeMany(provider, 6)
    expect(provider.take()).toBe(1007n)
    await flushPromises()
    // 6 in 50 ms are 360 in three seconds.
    expect(requested).toEqual([10, 360])
    expect(provider.take()).toBe(1011n)
  })

  it('renews an aging batch and discards an expired one', async () => {
    const provider = await filledProvider()
    await clock.advance(100)
    expect(provider.take()).toBe(1001n)
    await flushPromises()
    expect(provider.take()).toBe(1011n)
    await clock.advance(3001)
    expect(provider.take()).toBeUndefined()
  })

  it('fetches nothing while idle', async () => {
    await filledProvider()
    await clock.advance(60_000)
    expect(requested).toEqual([10])
  })

  it('continues above a timestamp that others have seen', async () => {
    const provider = await filledProvider()
    provider.advanceMinTs(1004n)
    expect(provider.take()).toBe(1005n)
    provider.advanceMinTs(2n)
    expect(provider.take()).toBe(1006n)
    last = 2000n
    provider.advanceMinTs(2000n)
    expect(provider.take()).toBeUndefined()
    await flushPromises()
    expect(provider.take()).toBe(2001n)
  })

  it('ignores a response that is older than what others have seen', async () => {
    const provider = new BatchTsoProvider({ clock, placementDriver }, options)
    const refilled = provider.refill()
    // The response, up to 1010, is in flight.
    provider.advanceMinTs(1015n)
    await refilled
    expect(requested).toEqual([10, 10])
    expect(provider.take()).toBe(1016n)
  })

  it('BatchTsoProvider serves cached timestamps during a PD outage, and fails only when they run out', async () => {
    const provider = await filledProvider()
    isAway = true
    await clock.advance(200)
    expect(takeMany(provider, 10)).not.toContain(undefined)
    expect(provider.take()).toBeUndefined()
    await expect(provider.refill()).rejects.toThrow('cannot reach PD')
    isAway = false
    await provider.refill()
    expect(provider.take()).toBe(1011n)
  })

  it('fails after a second without a response', async () => {
    const provider = new BatchTsoProvider(
      { clock, placementDriver: { timestamps: () => new Promise(() => {}) } },
      options,
    )
    const rejected = expect(provider.refill()).rejects.toThrow('cannot reach PD')
    await clock.advance(1000)
    await rejected
    clock.assertIdle()
  })
})
