import { expect, it } from 'vitest'
import { HotReadTracker } from '../src/store/hot-read-tracker.ts'

const replica = (regionId: number, bytesRead: number, keysRead: number) => ({ regionId, bytesRead, keysRead })

it('returns the regions above the read thresholds since the last call, hottest first', () => {
  const hotReads = new HotReadTracker()
  const [cold, large, many] = [replica(1, 1000, 10), replica(2, 100_000, 10), replica(3, 200_000, 2000)]
  const all = [cold, large, many]
  expect(hotReads.take(all)).toEqual([replica(3, 200_000, 2000), replica(2, 100_000, 10)])
  expect(hotReads.take(all)).toEqual([])
  Object.assign(large, replica(2, 190_000, 12))
  expect(hotReads.take(all)).toEqual([replica(2, 90_000, 2)])
})

it('returns at most 1000 regions', () => {
  const all = Array.from({ length: 1500 }, (_, at) => replica(at + 1, 1_000_000 + at, 1))
  const found = new HotReadTracker().take(all)
  expect(found).toHaveLength(1000)
  expect(found[0]!.regionId).toBe(1500)
})
