import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { SnapshotThrottle } from '../src/transport/snapshot-throttle.ts'

describe('SnapshotThrottle', () => {
  it('enforces the rate across all callers', async () => {
    const clock = simulatedClock()
    const rate = new SnapshotThrottle(clock, 1000)
    const takenAt: number[] = []
    const take = async () => {
      for (let part = 0; part < 5; part++) {
        await rate.consume(100)
        takenAt.push(clock.now())
      }
    }
    await clock.settle(Promise.all([take(), take()]), 10_000)
    expect(takenAt).toHaveLength(10)
    // The first caller passes immediately, and each of the others when the previous bytes are consumed.
    expect(takenAt).toEqual([0, 100, 200, 300, 400, 500, 600, 700, 800, 900])
  })

  it('does not accumulate budget while idle', async () => {
    const clock = simulatedClock()
    const rate = new SnapshotThrottle(clock, 1000)
    await clock.advance(60_000)
    await rate.consume(500)
    const second = rate.consume(500).then(() => clock.now())
    expect(await clock.settle(second, 10_000)).toBe(60_500)
  })

  it('uses a new rate at once', async () => {
    const clock = simulatedClock()
    const rate = new SnapshotThrottle(clock, 1)
    await rate.consume(1000)
    rate.setRate(1000)
    await rate.consume(500)
    await clock.settle(rate.consume(500), 10_000)
    expect(clock.now()).toBe(500)
  })

  it('releases a waiting caller when the rate is raised', async () => {
    const clock = simulatedClock()
    const rate = new SnapshotThrottle(clock, 1)
    await rate.consume(1000)
    const waiting = rate.consume(1000)
    rate.setRate(1000)
    await clock.settle(waiting, 10_000)
    expect(clock.now()).toBe(1000)
  })

  it('has no limit at 0', async () => {
    const clock = simulatedClock()
    const rate = new SnapshotThrottle(clock, 0)
    for (let part = 0; part < 100; part++) await rate.consume(1e9)
    expect(clock.now()).toBe(0)
  })
})
