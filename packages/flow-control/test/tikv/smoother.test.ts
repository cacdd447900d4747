import { describe, expect, it } from 'vitest'
import { Smoother } from '../../src/tikv/smoother.ts'

const minuteMs = 60_000

/** Keeps the last five of `values`. */
function smootherOf(values: readonly number[]): Smoother {
  const smoother = new Smoother({ capacity: 5 })
  for (const value of values) smoother.observe(value, 0)
  return smoother
}

/** Records as pairs of value and time. Trends need a span of one minute. */
function trendOf(now: number, ...records: readonly (readonly [value: number, at: number])[]) {
  const smoother = new Smoother({ capacity: 6, minTrendSpanMs: minuteMs })
  for (const [value, at] of records) smoother.observe(value, at)
  return smoother.trend(now)
}

describe('a smoother', () => {
  it('sees its last records only', () => {
    const smoother = smootherOf([1, 6, 2, 3, 4, 5, 0])
    expect(smoother).toMatchObject({ average: (2 + 3 + 4 + 5 + 0) / 5, recent: 0, max: 5, percentile90: 4 })
    expect(smoother.trend(0)).toBe('none')
  })

  it('sees an increase', () => {
    const smoother = smootherOf([1, 6, 2, 3, 4, 5, 9])
    expect(smoother).toMatchObject({ average: (2 + 3 + 4 + 5 + 9) / 5, recent: 9, max: 9, percentile90: 5 })
    expect(smoother.trend(0)).toBe('increasing')
  })

  it('returns 0 while it has no records', () => {
    expect(smootherOf([])).toMatchObject({ average: 0, recent: 0, max: 0, percentile90: 0 })
    expect(smootherOf([]).trend(0)).toBe('none')
  })

  it('forgets records after five minutes, except for the last two', () => {
    const smoother = smootherOf([7, 8])
    smoother.observe(9, 5 * minuteMs)
    expect(smoother.average).toBe((7 + 8 + 9) / 3)
    smoother.observe(10, 5 * minuteMs + 1)
    expect(smoother.average).toBe((9 + 10) / 2)
    smoother.observe(12, 30 * minuteMs)
    expect(smoother.average).toBe((10 + 12) / 2)
  })

  it('sees no trend in a short time', () => {
    expect(trendOf(59_000, [1, 0], [1, 1_000], [1, 2_000], [4, 57_000], [4, 58_000], [4, 59_000])).toBe('none')
  })

  it('splits the records by time, not by number', () => {
    // Halves of equal count would differ by only 1.5 and 1, which is no trend.
    expect(trendOf(61_000, [1, 0], [1, 1_000], [1, 2_000], [4, 61_000])).toBe('increasing')
    expect(trendOf(61_000, [4, 0], [1, 59_000], [2, 60_000], [1, 61_000])).toBe('decreasing')
  })

  it('tolerates a small difference', () => {
    // The halves average 1 and 2. A trend needs a difference of more than 2.
    expect(trendOf(61_000, [1, 0], [1, 59_000], [3, 60_000], [2, 61_000])).toBe('none')
  })

  it('sees no trend in old records', () => {
    const [newestAt, maxAgeMs] = [minuteMs, 5 * minuteMs]
    expect(trendOf(newestAt + maxAgeMs + 1, [1, 0], [9, newestAt])).toBe('none')
    expect(trendOf(newestAt + maxAgeMs, [1, 0], [9, newestAt])).toBe('increasing')
  })
})
