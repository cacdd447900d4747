import { describe, expect, it } from 'vitest'
import { checkOverload, intervalStart, nextBoundaries, profileDurationMs } from '../src/capture-plan.ts'

const minute = 60_000

describe('nextBoundaries', () => {
  it('aligns windows and intervals to the wall clock', () => {
    expect(nextBoundaries(5 * minute + 12_345, minute, 10_000)).toEqual({
      windowEndMs: 5 * minute + 20_000,
      intervalEndMs: 6 * minute,
    })
  })

  it('returns the next boundary when a timer fires a few milliseconds early', () => {
    expect(nextBoundaries(5 * minute - 3, minute, 10_000)).toEqual({
      windowEndMs: 5 * minute + 10_000,
      intervalEndMs: 6 * minute,
    })
    expect(intervalStart(5 * minute - 3, minute)).toBe(5 * minute)
  })

  it('ends the last window with its interval', () => {
    expect(nextBoundaries(25_000, 30_000, 7_000)).toEqual({ windowEndMs: 28_000, intervalEndMs: 30_000 })
    expect(nextBoundaries(28_000, 30_000, 7_000)).toEqual({ windowEndMs: 30_000, intervalEndMs: 30_000 })
  })
})

describe('profileDurationMs', () => {
  it('counts a full interval when timers were slightly late', () => {
    expect([59_300, 61_900, 37_400, 125_000].map((passedMs) => profileDurationMs(passedMs, minute))).toEqual([
      minute,
      minute,
      37_000,
      125_000,
    ])
  })
})

describe('checkOverload', () => {
  const load = (delayP99Ms: number) => ({ delayP99Ms, delayMaxMs: 2 * delayP99Ms, utilization: 0.987 })

  it('keeps the first profile of an overload, drops later ones with a reason, and then resumes', () => {
    expect(checkOverload(load(1000), 1000, false)).toEqual({ isOverloaded: false })
    expect(checkOverload(load(1001), 1000, false)).toEqual({ isOverloaded: true })
    expect(checkOverload(load(1500), 1000, true)).toEqual({
      isOverloaded: true,
      skipReason: 'overload: p99 event loop delay 1500 ms exceeds the 1000 ms limit (99 % busy)',
    })
    expect(checkOverload(load(20), 1000, true)).toEqual({ isOverloaded: false })
  })
})
