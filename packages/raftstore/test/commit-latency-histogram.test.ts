import { expect, it } from 'vitest'
import { CommitLatencyHistogram } from '../src/replica/commit-latency-histogram.ts'

it('returns an upper bound of the 99th percentile that is at most 20% too high', () => {
  const waits = new CommitLatencyHistogram()
  expect(waits.takeP99()).toBeUndefined()
  for (let waitMs = 1; waitMs <= 1000; waitMs++) waits.add(waitMs)
  const p99 = waits.takeP99()!
  expect(p99).toBeGreaterThanOrEqual(990)
  expect(p99).toBeLessThanOrEqual(990 * 1.2)
  expect(waits.takeP99()).toBeUndefined()
})

it('has buckets for very short and very long waits', () => {
  const waits = new CommitLatencyHistogram()
  waits.add(0)
  expect(waits.takeP99()).toBe(0.1)
  waits.add(3_600_000)
  expect(waits.takeP99()).toBeGreaterThan(100_000)
})
