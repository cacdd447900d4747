import { GiB, MiB, type RaftLogChange, type RaftLogEngine, seededRandom } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { prepareRegions } from '../src/index.ts'
import { PendingReads } from '../src/replica/pending-reads.ts'
import { RegionTraffic } from '../src/replica/region-traffic.ts'
import { LogWriter } from '../src/store/log-writer.ts'
import { RegionStats } from '../src/worker/region-stats.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

const region = wholeRegion([{ id: 3, storeId: 1, role: 'voter' }])

it('a 3 GiB backlog of Raft log entries is written in batches below the size limit, each region atomically', async () => {
  const writes: (readonly RaftLogChange[])[] = []
  const engine = {
    write: async (changes: readonly RaftLogChange[]) => writes.push(changes),
  } as unknown as RaftLogEngine
  const writer = new LogWriter(engine, { poolSize: 1, clock: simulatedClock() }, { onWritten() {}, onFailed() {} })
  const regionMiB = 32
  const entries = new Array(regionMiB).fill(new Uint8Array(MiB(1)))
  const ids = Array.from({ length: 96 }, (_, at) => at + 1)
  const durable: number[] = []
  const key = Uint8Array.of(1)
  for (const regionId of ids) {
    writer.add(
      [
        { type: 'append', regionId, firstIndex: 1, entries },
        { type: 'put', regionId, key, value: key },
      ],
      () => durable.push(regionId),
    )
  }
  await writer.drained()
  expect(durable).toEqual(ids)
  expect(writes.flat().map(({ regionId }) => regionId)).toEqual(ids.flatMap((id) => [id, id]))
  for (const batch of writes) {
    const regionCount = batch.length / 2
    expect(regionCount, 'a batch has both changes of each of its regions').toSatisfy(Number.isInteger)
    expect(regionCount * MiB(regionMiB)).toBeLessThan(GiB(1))
  }
})

it('a replica read waits for its own read index, even if a later read gets a lower one', () => {
  const pending = new PendingReads(seededRandom(1))
  const served: string[] = []
  const [first, second] = ['first', 'second'].map((name) => {
    pending.add({ requestedAt: 0, settle: () => served.push(name) })
    return pending.takeRequest({ at: 0, unixMs: 0 })
  })
  pending.onResponse(second!, 10, () => new Error())
  pending.onApplied(10)
  pending.onResponse(first!, 12, () => new Error())
  pending.onApplied(11)
  expect(served).toEqual(['second'])
  pending.onApplied(12)
  expect(served).toEqual(['second', 'first'])
})

it('a re-elected leader includes the writes that it applied as a follower in the approximate region size', () => {
  const stats = new RegionStats()
  const replica = { region, traffic: new RegionTraffic(), snapshotEpoch: undefined }
  stats.recordSize(replica, { sizeBytes: 100, entryCount: 1, keyCount: 1 }, { ...replica.traffic })
  replica.traffic.bytesAdded = 5000
  stats.onBecomeLeader(replica)
  const limits = { diffBytes: 5000, maxBytes: 5100, maxKeys: 100 }
  expect(stats.take(replica, 1).approximateSizeBytes).toBe(100 + 5000)
  expect(stats.needsScan(replica, limits)).toBe(true)
})

it('no replica campaigns before all are loaded, because it could apply a merge whose source is missing', async () => {
  const [engine, log] = [createMemoryEngine(), createMemoryRaftLog()]
  const key = Uint8Array.of(9)
  await prepareRegions(engine, [
    { ...region, endKey: key },
    { ...region, id: 2, startKey: key },
  ])
  const get = log.get.bind(log)
  const loggedRegionsAtLastLoad: unknown[] = []
  log.get = async (regionId, name) => {
    await new Promise(setImmediate)
    if (regionId === 2) loggedRegionsAtLastLoad.push(log.regions())
    return get(regionId, name)
  }
  await (await openSingleStore(engine, log)).close()
  // A campaign of region 1 would have written its vote to the log.
  expect(loggedRegionsAtLastLoad).toEqual([[]])
})
