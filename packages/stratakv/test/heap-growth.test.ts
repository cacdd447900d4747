import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { limitHeapGrowth } from '../src/heap-growth.ts'

it('limits the growth of the heap from an eighth of the memory limit on, until the heap has halved', async () => {
  const clock = simulatedClock()
  const changes: (readonly number[])[] = []
  let usedBytes = 0
  limitHeapGrowth(clock, 800, {
    usedBytes: () => usedBytes,
    setGrowthPercent: (percent) => changes.push([usedBytes, percent]),
  })
  for (usedBytes of [99, 100, 300, 50, 49, 99]) await clock.advance(1000)
  expect(changes).toEqual([
    [100, 30],
    [49, 0],
  ])
})
