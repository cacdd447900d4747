import { type ColumnFamily, columnFamilies, type KvEngine, MiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { SpaceReclaimer } from '../src/store/space-reclaimer.ts'

const checkIntervalMs = 10_000
const fullIntervalMs = 600_000

/** The engine has 100,000 entries of `entryBytes` in each column family, and `rangeKeyCount` in each range. */
function setUp({ entryBytes = 10, rangeKeyCount = 10_000, lockTombstones = 0 } = {}) {
  const clock = simulatedClock()
  const compacted: string[] = []
  const tree = (cf: ColumnFamily) => ({
    entryCount: 100_000,
    tombstoneCount: cf === 'lock' ? lockTombstones : 0,
    memtableBytes: 0,
  })
  const engine: Partial<KvEngine> = {
    compactRange: async (cf, start, end) => void compacted.push(`${cf} ${start}-${end}`),
    approximateSizeBytes: async () => 100_000 * entryBytes,
    approximateKeyCount: () => rangeKeyCount,
    stats: () => ({ columnFamilies: Object.fromEntries(columnFamilies.map((cf) => [cf, tree(cf)])) }) as never,
  }
  const space = new SpaceReclaimer(
    { engine: engine as KvEngine, clock, onError: (error) => compacted.push(String(error)) },
    { checkIntervalMs, minTombstones: 1000, tombstonesPercent: 30, fullIntervalMs },
  )
  /** Deletes keys in the range from `start` to `start + 1`. */
  const deleteKeys = (regionId: number, keyCount: number, { start = regionId } = {}) =>
    space.recordDeletes(regionId, { cf: 'write', start: Uint8Array.of(start), end: Uint8Array.of(start + 1), keyCount })
  return { clock, space, compacted, deleteKeys }
}

it('compacts a range once its tombstones are both many and a large share, also across a split', async () => {
  const { clock, space, compacted, deleteKeys } = setUp({ rangeKeyCount: 10_000 })
  const thirtyPercent = 3000
  space.start()
  deleteKeys(1, thirtyPercent - 1)
  await clock.advance(3 * checkIntervalMs)
  expect(compacted).toEqual([])

  // The region has another range now, and the compaction covers both.
  deleteKeys(1, 1, { start: 4 })
  await clock.advance(6 * checkIntervalMs)
  expect(compacted).toEqual(['write 1-5'])
})

it.each([
  [10, []],
  [MiB(1), ['write 1-2']],
])('compacts a few tombstones only if the entries are large (%d bytes)', async (entryBytes, expected) => {
  const { clock, space, compacted, deleteKeys } = setUp({ entryBytes, rangeKeyCount: 10 })
  space.start()
  deleteKeys(1, 10)
  await clock.advance(2 * checkIntervalMs)
  expect(compacted).toEqual(expected)
})

it('postpones the compaction while deletes continue, but not for ever', async () => {
  const { clock, space, compacted, deleteKeys } = setUp()
  space.start()
  // The limit is six checks, or 60 s.
  for (let second = 0; second < 65; second++) {
    if (second === 55) expect(compacted).toEqual([])
    deleteKeys(1, 5000)
    await clock.advance(500)
    deleteKeys(1, 5000)
    await clock.advance(500)
  }
  expect(compacted).toEqual(['write 1-2'])
})

it('compacts right after a burst of deletes, but not after each of a series of bursts', async () => {
  const { clock, space, compacted, deleteKeys } = setUp()
  space.start()
  for (let burst = 0; burst < 15; burst++) {
    deleteKeys(1, 5000)
    await clock.advance(3000)
    expect(compacted).toEqual(['write 1-2'])
  }
  space.close()
  clock.assertIdle()
})

it('compacts a whole column family with tombstones that it has not counted, at most once per interval', async () => {
  const { clock, space, compacted } = setUp({ lockTombstones: 30_000 })
  space.start()
  await clock.advance(fullIntervalMs)
  expect(compacted).toEqual(['lock -'])
  await clock.advance(2 * checkIntervalMs)
  expect(compacted).toHaveLength(2)
  space.close()
  clock.assertIdle()
})

it('on a full disk, compacts the range with the most deleted keys first, and none again within a minute', async () => {
  const { clock, space, compacted, deleteKeys } = setUp()
  deleteKeys(1, 5)
  deleteKeys(2, 3)
  deleteKeys(2, 3)
  deleteKeys(3, 7)
  for (let round = 0; round < 4; round++) await space.reclaim()
  // Regions 3, 2 and 1 have lost 7, 6 and 5 keys.
  expect(compacted).toEqual(['write 3-4', 'write 2-3', 'write 1-2'])

  deleteKeys(2, 1)
  await space.reclaim()
  expect(compacted).toHaveLength(3)
  await clock.advance(60_000)
  await space.reclaim()
  expect(compacted.slice(3)).toEqual(['write 2-3'])
})
