import { expect, it } from 'vitest'
import { RegionStats, type RegionStatsSource } from '../src/worker/region-stats.ts'

type Replica = { -readonly [K in keyof RegionStatsSource]: RegionStatsSource[K] }

const replica = (version = 1): Replica => ({
  region: { id: 1, startKey: new Uint8Array(0), endKey: new Uint8Array(0), epoch: { confVer: 1, version }, peers: [] },
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  snapshotEpoch: undefined,
})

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
  peer.bytesWritten = 400
  stats.recordSize(peer, { sizeBytes: 40, keyCount: 4 }, 400)
  peer.bytesWritten = 410
  expect([stats.bytesSinceMeasurement(peer), stats.take(peer, 1).approximateSizeBytes]).toEqual([10, 50])
  for (const changed of [replica(), Object.assign(peer, { snapshotEpoch: { confVer: 3, version: 1 } })]) {
    expect([stats.bytesSinceMeasurement(changed), stats.take(changed, 1).approximateSizeBytes]).toEqual([undefined, 0])
  }
  stats.recordSize(peer, { sizeBytes: 40, keyCount: 4 }, 410)
  peer.region = replica(2).region
  expect(stats.bytesSinceMeasurement(peer)).toBeUndefined()
})
