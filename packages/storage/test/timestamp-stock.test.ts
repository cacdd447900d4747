import type { Timestamp } from '@stratakv/core'
import { type SimulatedClock, settled, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { TimestampStock } from '../src/timestamp-stock.ts'

let clock: SimulatedClock
let last: Timestamp
/** The numbers of timestamps that were asked for. */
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

describe('a stock of timestamps', () => {
  it('gives out what the placement driver reserved, in order', async () => {
    const stock = await filledStock()
    expect(takeMany(stock, 4)).toEqual([1001n, 1002n, 1003n, 1004n])
    expect(asked).toEqual([10])
    clock.assertIdle()
  })

  it('is renewed in the background when half of it is gone', async () => {
    const stock = await filledStock()
    await clock.advance(50)
    takeMany(stock, 6)
    expect(stock.take()).toBe(1007n)
    await settled()
    // 6 in 50 ms are 360 in three seconds.
    expect(asked).toEqual([10, 360])
    expect(stock.take()).toBe(1011n)
  })

  it('is renewed when it gets old, and is not used after its time', async () => {
    const stock = await filledStock()
    await clock.advance(100)
    expect(stock.take()).toBe(1001n)
    await settled()
    expect(stock.take()).toBe(1011n)
    await clock.advance(3001)
    expect(stock.take()).toBeUndefined()
  })

  it('asks for nothing while nobody takes any', async () => {
    await filledStock()
    await clock.advance(60_000)
    expect(asked).toEqual([10])
  })

  it('goes on above a timestamp that others have seen', async () => {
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

  it('does not use an answer that is older than what others have seen', async () => {
    const stock = new TimestampStock({ clock, placementDriver }, options)
    const refilled = stock.refill()
    // The answer, up to 1010, is on its way.
    stock.startAbove(1015n)
    await refilled
    expect(asked).toEqual([10, 10])
    expect(stock.take()).toBe(1016n)
  })

  it('outlives a placement driver that is away for a while, and then refuses', async () => {
    const stock = await filledStock()
    isAway = true
    await clock.advance(200)
    expect(takeMany(stock, 10)).not.toContain(undefined)
    expect(stock.take()).toBeUndefined()
    await expect(stock.refill()).rejects.toThrow('no timestamps from the placement driver')
    isAway = false
    await stock.refill()
    expect(stock.take()).toBe(1011n)
  })

  it('refuses after a second without an answer', async () => {
    const stock = new TimestampStock({ clock, placementDriver: { timestamps: () => new Promise(() => {}) } }, options)
    const refused = expect(stock.refill()).rejects.toThrow('no timestamps from the placement driver')
    await clock.advance(1000)
    await refused
    clock.assertIdle()
  })
})
