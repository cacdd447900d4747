import { expect, it } from 'vitest'
import { HotReadTracker } from '../src/store/hot-read-tracker.ts'

const replica = (regionId: number, bytesRead: number, keysRead: number) => ({ regionId, bytesRead, keysRead })

it('returns the regions above the read thresholds since the last call, hottest first', () => {
  const hotReads = new HotReadTracker()
  // The thresholds are 80 KiB or 1280 keys.
  const cold = { regionId: 1, bytesRead: 1000, keysRead: 10 }
  const hot = { regionId: 2, bytesRead: 100_000, keysRead: 10 }
  const hottest = { regionId: 3, bytesRead: 200_000, keysRead: 2000 }
  const all = [cold, hot, hottest]
  expect(hotReads.take(all)).toEqual([hottest, hot])
  expect(hotReads.take(all), 'without new reads').toEqual([])

  hot.bytesRead += 90_000
  hot.keysRead += 2
  expect(hotReads.take(all)).toEqual([{ regionId: 2, bytesRead: 90_000, keysRead: 2 }])
})

it('returns at most 1000 regions', () => {
  const all = Array.from({ length: 1500 }, (_, at) => replica(at + 1, 1_000_000 + at, 1))
  const found = new HotReadTracker().take(all)
  expect(found).toHaveLength(1000)
  expect(found[0]!.regionId, 'the hottest region').toBe(1500)
})
