import { expect, it } from 'vitest'
import { RegionTraffic } from '../src/replica/region-traffic.ts'
import { RegionStats, type RegionStatsSource } from '../src/worker/region-stats.ts'

type Replica = { -readonly [K in Exclude<keyof RegionStatsSource, 'traffic'>]: RegionStatsSource[K] } & {
  traffic: RegionTraffic
}

const replica = (version = 1): Replica => ({
  region: { id: 1, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch: { confVer: 1, version }, peers: [] },
  traffic: new RegionTraffic(),
  snapshotEpoch: undefined,
})

const limits = { diffBytes: 100, maxBytes: 10_000, maxKeys: 1000 }

it('reports the read flow of each interval', () => {
  const stats = new RegionStats()
  const peer = replica()
  stats.take(peer, 100)
  Object.assign(peer.traffic, { bytesRead: 700, keysRead: 7 })
  expect(stats.take(peer, 160)).toMatchObject({ bytesRead: 700, keysRead: 7 })
  expect(stats.take(peer, 220)).toMatchObject({ bytesRead: 0, keysRead: 0 })
})

it('reports the write flow of each interval, not the total', () => {
  const stats = new RegionStats()
  const peer = replica()
  Object.assign(peer.traffic, { bytesWritten: 500, keysWritten: 5 })
  expect(stats.take(peer, 100)).toMatchObject({ bytesWritten: 0, intervalStart: 100, intervalEnd: 100 })
  Object.assign(peer.traffic, { bytesWritten: 800, keysWritten: 8 })
  const second = { bytesWritten: 300, keysWritten: 3, intervalStart: 100, intervalEnd: 160 }
  expect(stats.take(peer, 160)).toMatchObject(second)
  expect(stats.take(peer, 220)).toMatchObject({ bytesWritten: 0, intervalStart: 160, intervalEnd: 220 })
  peer.traffic.bytesWritten = 9000
  stats.onBecomeLeader(peer)
  expect(stats.take(peer, 280)).toMatchObject({ bytesWritten: 0, intervalStart: 280 })
})

it('measures a replica again after it was re-added, split, merged or restored from a snapshot', () => {
  const stats = new RegionStats()
  const peer = replica()
  peer.traffic.bytesAdded = 400
  stats.recordSize(peer, { sizeBytes: 40, entryCount: 4, keyCount: 4 }, { ...peer.traffic })
  peer.traffic.bytesAdded += 10
  expect(stats.needsScan(peer, limits)).toBe(false)
  expect(stats.take(peer, 1).approximateSizeBytes).toBe(40 + 10)

  // Without a valid measurement, `needsScan` is undefined and the size is reported as 0.
  const readded = replica()
  const restored = Object.assign(peer, { snapshotEpoch: { confVer: 3, version: 1 } })
  for (const changed of [readded, restored]) {
    expect(stats.needsScan(changed, limits)).toBeUndefined()
    expect(stats.take(changed, 1).approximateSizeBytes).toBe(0)
  }

  stats.recordSize(peer, { sizeBytes: 40, entryCount: 4, keyCount: 4 }, { ...peer.traffic })
  peer.region = replica(2).region
  expect(stats.needsScan(peer, limits), 'after a split or merge has raised the version').toBeUndefined()
})

const { diffBytes, maxBytes, maxKeys } = limits
const measured = { sizeBytes: 6000, keyCount: 80 }

// A region is small below an eighth of `maxBytes`, and an eighth of its keys are many.
it.each<[string, Partial<typeof measured>, Partial<RegionTraffic>, boolean]>([
  ['cannot have reached the maximum', {}, { bytesAdded: maxBytes - measured.sizeBytes - 1 }, false],
  ['may have reached the maximum size', {}, { bytesAdded: maxBytes - measured.sizeBytes }, true],
  [
    'may have reached the maximum key count',
    {},
    { bytesAdded: diffBytes, keysAdded: maxKeys - measured.keyCount },
    true,
  ],
  ['is at the maximum, but has hardly changed', { sizeBytes: maxBytes }, { bytesAdded: diffBytes - 1 }, false],
  ['is small and may have doubled', { sizeBytes: 500 }, { bytesAdded: 500 }, true],
  ['is large and may have doubled', { sizeBytes: 2000 }, { bytesAdded: 2000 }, false],
  ['was only estimated', { keyCount: 0 }, { bytesAdded: diffBytes }, true],
  ['has only had locks written', {}, { bytesWritten: 9000, keysWritten: 2000 }, false],
  ['has lost a few keys', {}, { keysDeleted: measured.keyCount / 8 }, false],
  ['has lost many keys', {}, { keysDeleted: measured.keyCount / 8 + 1 }, true],
])('decides whether to scan a region that %s', (_, size, change, expected) => {
  const { sizeBytes, keyCount } = { ...measured, ...size }
  const stats = new RegionStats()
  const peer = replica()
  stats.recordSize(peer, { sizeBytes, entryCount: keyCount, keyCount }, { ...peer.traffic })
  Object.assign(peer.traffic, change)
  expect(stats.needsScan(peer, limits)).toBe(expected)
})

it('does not take a scanned region of raw keys for an estimate, and neither does PD', () => {
  const stats = new RegionStats()
  const peer = replica()
  stats.recordSize(peer, { sizeBytes: 6000, entryCount: 2000, keyCount: 0 }, { ...peer.traffic })
  peer.traffic.bytesAdded = limits.diffBytes
  expect(stats.needsScan(peer, limits)).toBe(false)
  expect(stats.uncountedBytes(peer)).toBeUndefined()
  // PD takes a key count of 0 for an estimate.
  expect(stats.take(peer, 1).approximateKeyCount).toBe(1)
})
