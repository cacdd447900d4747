import { expect, it } from 'vitest'
import { HotReadTracker } from '../src/store/hot-read-tracker.ts'

const replica = (regionId: number, traffic: { bytesRead: number; keysRead: number }) => ({ regionId, traffic })

it('returns the regions above the read thresholds since the last call, hottest first', () => {
  const hotReads = new HotReadTracker()
  // The thresholds are 80 KiB or 1280 keys.
  const cold = replica(1, { bytesRead: 1000, keysRead: 10 })
  const hot = replica(2, { bytesRead: 100_000, keysRead: 10 })
  const hottest = replica(3, { bytesRead: 200_000, keysRead: 2000 })
  const all = [cold, hot, hottest]
  expect(hotReads.take(all)).toEqual([
    { regionId: 3, ...hottest.traffic },
    { regionId: 2, ...hot.traffic },
  ])
  expect(hotReads.take(all), 'without new reads').toEqual([])

  hot.traffic.bytesRead += 90_000
  hot.traffic.keysRead += 2
  expect(hotReads.take(all)).toEqual([{ regionId: 2, bytesRead: 90_000, keysRead: 2 }])
})

it('returns at most 1000 regions', () => {
  const all = Array.from({ length: 1500 }, (_, at) => replica(at + 1, { bytesRead: 1_000_000 + at, keysRead: 1 }))
  const found = new HotReadTracker().take(all)
  expect(found).toHaveLength(1000)
  expect(found[0]!.regionId, 'the hottest region').toBe(1500)
})
