import { expect, it } from 'vitest'
import { RegionStats, type RegionStatsSource } from '../src/worker/region-stats.ts'

type Replica = { -readonly [K in keyof RegionStatsSource]: RegionStatsSource[K] }

const replica = (version = 1): Replica => ({
  region: { id: 1, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch: { confVer: 1, version }, peers: [] },
  bytesWritten: 0,
  keysWritten: 0,
  bytesAdded: 0,
  keysAdded: 0,
  keysDeleted: 0,
  bytesRead: 0,
  keysRead: 0,
  snapshotEpoch: undefined,
})

const limits = { diffBytes: 100, maxBytes: 10_000, maxKeys: 1000 }

it('reports the read flow of each interval', () => {
  const stats = new RegionStats()
  const peer = replica()
  stats.take(peer, 100)
  Object.assign(peer, { bytesRead: 700, keysRead: 7 })
  expect(stats.take(peer, 160)).toMatchObject({ bytesRead: 700, keysRead: 7 })
  expect(stats.take(peer, 220)).toMatchObject({ bytesRead: 0, keysRead: 0 })
})

it('reports the write flow of each interval, not the total', () => {
  const stats = new RegionStats()
  const peer = replica()
  Object.assign(peer, { bytesWritten: 500, keysWritten: 5 })
  expect(stats.take(peer, 100)).toMatchObject({ bytesWritten: 0, intervalStart: 100, intervalEnd: 100 })
  Object.assign(peer, { bytesWritten: 800, keysWritten: 8 })
  const second = { bytesWritten: 300, keysWritten: 3, intervalStart: 100, intervalEnd: 160 }
  expect(stats.take(peer, 160)).toMatchObject(second)
  expect(stats.take(peer, 220)).toMatchObject({ bytesWritten: 0, intervalStart: 160, intervalEnd: 220 })
  peer.bytesWritten = 9000
  stats.onBecomeLeader(peer)
  expect(stats.take(peer, 280)).toMatchObject({ bytesWritten: 0, intervalStart: 280 })
})

it('measures a replica again after it was re-added, split, merged or restored from a snapshot', () => {
  const stats = new RegionStats()
  const peer = replica()
  peer.bytesAdded = 400
  stats.recordSize(peer, { sizeBytes: 40, entryCount: 4, keyCount: 4 }, { ...peer })
  peer.bytesAdded = 410
  expect([stats.needsScan(peer, limits), stats.take(peer, 1).approximateSizeBytes]).toEqual([false, 50])
  for (const changed of [replica(), Object.assign(peer, { snapshotEpoch: { confVer: 3, version: 1 } })]) {
    expect([stats.needsScan(changed, limits), stats.take(changed, 1).approximateSizeBytes]).toEqual([undefined, 0])
  }
  stats.recordSize(peer, { sizeBytes: 40, entryCount: 4, keyCount: 4 }, { ...peer })
  peer.region = replica(2).region
  expect(stats.needsScan(peer, limits)).toBeUndefined()
})

it.each<[string, number, number, Partial<Replica>, boolean]>([
  ['cannot have reached the maximum', 6000, 80, { bytesAdded: 3999 }, false],
  ['may have reached the maximum size', 6000, 80, { bytesAdded: 4000 }, true],
  ['may have reached the maximum key count', 6000, 80, { bytesAdded: 100, keysAdded: 920 }, true],
  ['is at the maximum, but has hardly changed', 10_000, 80, { bytesAdded: 99 }, false],
  ['is small and may have doubled', 500, 80, { bytesAdded: 500 }, true],
  ['is large and may have doubled', 2000, 80, { bytesAdded: 2000 }, false],
  ['was only estimated', 6000, 0, { bytesAdded: 100 }, true],
  ['has only had locks written', 6000, 80, { bytesWritten: 9000, keysWritten: 2000 }, false],
  ['has lost a few keys', 6000, 80, { keysDeleted: 10 }, false],
  ['has lost many keys', 6000, 80, { keysDeleted: 11 }, true],
])('decides whether to scan a region that %s', (_, sizeBytes, keyCount, change, expected) => {
  const stats = new RegionStats()
  const peer = replica()
  stats.recordSize(peer, { sizeBytes, entryCount: keyCount, keyCount }, { ...peer })
  expect(stats.needsScan(Object.assign(peer, change), limits)).toBe(expected)
})

it('does not take a scanned region of raw keys for an estimate, and neither does PD', () => {
  const stats = new RegionStats()
  const peer = replica()
  stats.recordSize(peer, { sizeBytes: 6000, entryCount: 2000, keyCount: 0 }, { ...peer })
  expect(stats.needsScan(Object.assign(peer, { bytesAdded: 100 }), limits)).toBe(false)
  expect(stats.uncountedBytes(peer)).toBeUndefined()
  expect(stats.take(peer, 1).approximateKeyCount).toBe(1)
})
