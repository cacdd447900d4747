import type { Timestamp } from '@stratakv/core'
import { type SimulatedClock, settled, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { TimestampStock } from '../src/timestamp-stock.ts'

let clock: SimulatedClock
let last: Timestamp
/** The requested batch sizes. */
let asked: number[]
let isAway: boolean

const placementDriver = {
  async timestamps(count: number) {
    asked.push(count)
    if (isAway) throw new Error('nobody leads')
    last += BigInt(count)
    return last
  },
}

beforeEach(() => {
  clock = simulatedClock()
  last = 1000n
  asked = []
  isAway = false
})

const options = { renewIntervalMs: 100, aheadMs: 3000, minCount: 10, maxCount: 500 }

async function filledStock(): Promise<TimestampStock> {
  const stock = new TimestampStock({ clock, placementDriver }, options)
  await stock.refill()
  return stock
}

function takeMany(stock: TimestampStock, count: number): (Timestamp | undefined)[] {
  return Array.from({ length: count }, () => stock.take())
}

describe('BatchTsoProvider', () => {
  it('allocates the timestamps reserved from PD in order', async () => {
    const stock = await filledStock()
    expect(takeMany(stock, 4)).toEqual([1001n, 1002n, 1003n, 1004n])
    expect(asked).toEqual([10])
    clock.assertIdle()
  })

  it('renews the batch in the background when half of it is used', async () => {
    const stock = await filledStock()
    await clock.advance(50)
    takeMany(stock, 6)
    expect(stock.take()).toBe(1007n)
    await settled()
    // 6 in 50 ms are 360 in three seconds.
    expect(asked).toEqual([10, 360])
    expect(stock.take()).toBe(1011n)
  })

  it('renews an aging batch and discards an expired one', async () => {
    const stock = await filledStock()
    await clock.advance(100)
    expect(stock.take()).toBe(1001n)
    await settled()
    expect(stock.take()).toBe(1011n)
    await clock.advance(3001)
    expect(stock.take()).toBeUndefined()
  })

  it('fetches nothing while idle', async () => {
    await filledStock()
    await clock.advance(60_000)
    expect(asked).toEqual([10])
  })

  it('continues above a timestamp that others have seen', async () => {
    const stock = await filledStock()
    stock.startAbove(1004n)
    expect(stock.take()).toBe(1005n)
    stock.startAbove(2n)
    expect(stock.take()).toBe(1006n)
    last = 2000n
    stock.startAbove(2000n)
    expect(stock.take()).toBeUndefined()
    await settled()
    expect(stock.take()).toBe(2001n)
  })

  it('ignores a response that is older than what others have seen', async () => {
    const stock = new TimestampStock({ clock, placementDriver }, options)
    const refilled = stock.refill()
    // The response, up to 1010, is in flight.
    stock.startAbove(1015n)
    await refilled
    expect(asked).toEqual([10, 10])
    expect(stock.take()).toBe(1016n)
  })

  it('survives a short PD outage and then fails', async () => {
    const stock = await filledStock()
    isAway = true
    await clock.advance(200)
    expect(takeMany(stock, 10)).not.toContain(undefined)
    expect(stock.take()).toBeUndefined()
    await expect(stock.refill()).rejects.toThrow('failed to get timestamps from PD')
    isAway = false
    await stock.refill()
    expect(stock.take()).toBe(1011n)
  })

  it('fails after a second without a response', async () => {
    const stock = new TimestampStock({ clock, placementDriver: { timestamps: () => new Promise(() => {}) } }, options)
    const refused = expect(stock.refill()).rejects.toThrow('failed to get timestamps from PD')
    await clock.advance(1000)
    await refused
    clock.assertIdle()
  })
})
