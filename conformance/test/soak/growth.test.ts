import { expect, it } from 'vitest'
import { findTrends } from '../../src/soak/growth.ts'
import type { Sample } from '../../src/soak/samples.ts'

/** An hour of samples. */
function verdicts(at: (minutes: number) => { memory?: number; descriptors?: number; disk?: number }): string[] {
  const samples = Array.from({ length: 360 }, (_, index): Sample => {
    const { memory, descriptors, disk } = at(index / 6)
    return {
      minutes: index / 6,
      memory: { a: memory },
      descriptors: { a: descriptors },
      disk: { a: disk },
      latency: {},
    }
  })
  return findTrends(samples, 20).map(({ verdict }) => verdict)
}

it('accepts a warm-up and cycles', () => {
  const at = (minutes: number) => ({
    memory: 10 * Math.min(minutes, 20),
    descriptors: 60,
    disk: 30 + 4 * (minutes % 5),
  })
  expect(verdicts(at)).toEqual(['steady', 'steady', 'steady'])
})

it('finds slow leaks', () => {
  const at = (minutes: number) => ({ memory: 250 + minutes / 2, descriptors: 60 + minutes / 8, disk: 40 + minutes / 5 })
  expect(verdicts(at)).toEqual(['growing', 'growing', 'growing'])
})

it('does not pass a process that was gone', () => {
  expect(verdicts((minutes) => (minutes < 30 ? { memory: 1, descriptors: 1, disk: 1 } : {}))).toEqual(
    Array(3).fill('inconclusive'),
  )
})
