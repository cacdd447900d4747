import { randomBelow } from '@stratakv/core'
import { flushPromises, seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { inspectIntervalMs, SlowScore } from '../src/worker/slow-score.ts'
import { StoreHealth } from '../src/worker/store-health.ts'

/** Runs rounds of 30 inspections with the given numbers of timeouts. Returns the score after each round. */
function scores(...lateCounts: number[]): number[] {
  const score = new SlowScore()
  return lateCounts.map((lateCount) => {
    for (let at = 0; at < 30; at++) score.record(at < lateCount)
    return score.value
  })
}

describe('slow score', () => {
  it('doubles with 10% timeouts or more, grows less with fewer, and is capped at 100', () => {
    expect(scores(3, 30, 30, 30)).toEqual([2, 4, 8, 16])
    expect(scores(1)[0]).toBeCloseTo(1 + 1 / 3)
    expect(scores(...new Array(9).fill(30)).at(-1)).toBe(100)
  })

  it('falls from 100 to 1 in five minutes without timeouts', () => {
    const all = scores(...new Array(7).fill(30), ...new Array(20).fill(0))
    expect(all[7]).toBe(95)
    expect(all.at(-2)).toBeGreaterThan(1)
    expect(all.at(-1)).toBe(1)
  })

  it('stays between 1 and 100 for any input', () => {
    const random = seededRandom(1)
    for (const value of scores(...Array.from({ length: 1000 }, () => randomBelow(random, 31)))) {
      expect(value).toBeGreaterThanOrEqual(1)
      expect(value).toBeLessThanOrEqual(100)
    }
  })
})

describe('store health', () => {
  it('reports a hung disk while it hangs, and starts no further inspection', async () => {
    const clock = simulatedClock()
    let [startedCount, finish] = [0, () => {}]
    const store = {
      waitForLogSync: () => {
        startedCount++
        return new Promise<void>((resolve) => {
          finish = resolve
        })
      },
      takeCommitLatencyMs: () => undefined,
    }
    const health = new StoreHealth({ clock, store, loopDelay: undefined }, { electionTimeoutMs: 10_000 })
    await clock.advance(inspectIntervalMs * 10)
    expect(health.takeStats()).toEqual({ isBusy: false, slowScore: 1 })
    await clock.advance(inspectIntervalMs * 52)
    expect(startedCount).toBe(1)
    expect(health.takeStats()).toEqual({ isBusy: true, slowScore: 4 })
    finish()
    await flushPromises()
    expect(health.takeStats().isBusy).toBe(true)
    expect(health.takeStats().isBusy).toBe(false)
    health.close()
    clock.assertIdle()
  })

  it('reports the commit latency and the event loop delay', () => {
    const clock = simulatedClock()
    const store = { waitForLogSync: async () => {}, takeCommitLatencyMs: () => 7 }
    let isClosed = false
    const loopDelay = {
      take: () => ({ p99Ms: 3, maxMs: 12_000 }),
      close: () => {
        isClosed = true
      },
    }
    const health = new StoreHealth({ clock, store, loopDelay }, { electionTimeoutMs: 10_000 })
    expect(health.takeStats()).toEqual({ isBusy: true, slowScore: 1, commitLatencyMs: 7, loopDelayMs: 3 })
    health.close()
    expect(isClosed).toBe(true)
  })
})
