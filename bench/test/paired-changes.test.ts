import { seededRandom } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { combineCrossover, medianChange, quantile } from '../src/profiling-overhead/paired-changes.ts'

it('detects a change of 2 % under noise that both sides of a pair share', () => {
  const random = seededRandom(1)
  const pairs = Array.from({ length: 40 }, () => {
    const machine = 100 + (random.uint32() % 50)
    return { before: machine, after: machine * (1.02 + ((random.uint32() % 100) - 50) / 10_000) }
  })
  const { median, low, high } = medianChange(pairs, random)
  expect(median).toBeCloseTo(0.02, 2)
  expect(low).toBeGreaterThan(0.017)
  expect(high).toBeLessThan(0.023)
})

it('detects a change of 10 % despite differences between nodes and between trials', () => {
  // The second node needs twice as much as the first, and everything takes three times as long in the second trial.
  const { before, after } = combineCrossover([110, 200], [300, 660])
  expect(after / before).toBeCloseTo(1.1)
})

it('interpolates a quantile linearly', () => {
  expect(quantile([30, 10], 0.25)).toBe(15)
  expect(quantile([5], 0.99)).toBe(5)
})
