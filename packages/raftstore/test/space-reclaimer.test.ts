import { emptyBytes, type KvEngine, type Region } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { SpaceReclaimer } from '../src/store/space-reclaimer.ts'

const regionOf = (id: number): Region => ({
  id,
  startKey: Uint8Array.of(id),
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [],
})

it('the region with the most deleted keys is compacted first, and none again within a minute', async () => {
  const clock = simulatedClock()
  const compacted: number[] = []
  const compactRange: KvEngine['compactRange'] = async (cf, start) => {
    if (cf === 'default') compacted.push(start.at(-1)!)
  }
  const space = new SpaceReclaimer({ engine: { compactRange } as KvEngine, clock })
  for (const [id, keyCount] of [
    [1, 5],
    [2, 3],
    [2, 3],
    [3, Number.POSITIVE_INFINITY],
  ] as const) {
    space.recordDeletes(regionOf(id), keyCount)
  }
  for (let round = 0; round < 4; round++) await space.reclaim()
  expect(compacted).toEqual([3, 2, 1])
  space.recordDeletes(regionOf(2), 1)
  await space.reclaim()
  expect(compacted).toHaveLength(3)
  await clock.advance(60_000)
  await space.reclaim()
  expect(compacted).toEqual([3, 2, 1, 2])
})
