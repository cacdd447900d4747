import { type ColumnFamily, KiB, type PlacementDriver, type RegionHeartbeat, seededRandom } from '@stratakv/core'
import { expect, it, vi } from 'vitest'
import { PdWorker } from '../../src/index.ts'
import type { SplitCheckOptions } from '../../src/worker/split-checker.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const checkMs = 1_000
const electionMs = 2 * electionTicks * baseTickMs

const neverReached = 2 ** 30

/** One store whose region has one key of 2 KiB when its PD worker starts. Each split check earns 16 KiB to scan. */
async function start(split: Partial<SplitCheckOptions> = {}) {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 1 })
  const { clock } = cluster
  await clock.advance(electionMs)
  const { store, kv } = cluster.store(1)!
  const { region } = store.replicas.get(1)!
  const write = async (name: string, valueBytes: number, cf: ColumnFamily = 'write') => {
    const put = { type: 'put', cf, key: Buffer.from(name), value: new Uint8Array(valueBytes) } as const
    await clock.settle(kv.write({ regionId: 1, epoch: region.epoch }, [put]), electionMs)
  }
  await write('a', KiB(2))
  let nextId = 100
  const reports: RegionHeartbeat[] = []
  const placementDriver = {
    openRegionHeartbeats: () => ({ report: async (report: RegionHeartbeat) => void reports.push(report), close() {} }),
    askSplit: async () => [{ regionId: nextId++, peerIds: [nextId++] }],
  } as unknown as PlacementDriver
  const pdWorker = new PdWorker(
    { store, placementDriver, clock },
    {
      heartbeatIntervalMs: checkMs,
      maxPeerDownMs: neverReached,
      splitCheckIntervalMs: checkMs,
      splitCheckDiffBytes: KiB(16),
      stalePeers: { checkIntervalMs: neverReached, maxLeaderMissingMs: neverReached },
      split: {
        splitBytes: neverReached,
        maxBytes: neverReached,
        splitKeys: neverReached,
        maxKeys: neverReached,
        maxSplitKeyCount: 1,
        ...split,
      },
    },
  )
  const scans = vi.spyOn(store.engine, 'snapshot')
  const close = async () => {
    await pdWorker.close()
    await cluster.close()
  }
  return { clock, store, write, reports, scans, close }
}

it('counts the keys of an idle region once, when the split checks have saved up for its size', async () => {
  const { clock, write, reports, scans, close } = await start()
  // Locks do not count as growth, so they trigger no scan.
  await write('b', KiB(58), 'lock')
  await clock.advance(3 * checkMs)
  expect(reports.at(-1)!.approximateSizeBytes).toBeGreaterThan(KiB(50))
  expect(scans).not.toHaveBeenCalled()
  expect(reports.at(-1)!.approximateKeyCount, 'not counted yet').toBe(0)

  await clock.advance(30 * checkMs)
  expect(scans).toHaveBeenCalledOnce()
  expect(reports.at(-1)!.approximateKeyCount).toBe(1)
  await close()
})

it('adds new keys to the count without a scan', async () => {
  const { clock, write, reports, scans, close } = await start()
  await clock.advance(3 * checkMs)
  for (const name of 'bcd') await write(name, 10)
  await write('raw', 10, 'default')
  await clock.advance(3 * checkMs)
  expect(scans).toHaveBeenCalledOnce()
  expect(reports.at(-1)!.approximateKeyCount, 'a to d, without the raw key').toBe(4)
  await close()
})

it('scans a region again only after enough writes', async () => {
  const { clock, write, reports, scans, close } = await start()
  await clock.advance(3 * checkMs)
  scans.mockClear()
  await write('b', KiB(20))
  await clock.advance(3 * checkMs)
  expect(scans).toHaveBeenCalledOnce()
  expect(reports.at(-1)!.approximateKeyCount).toBe(2)

  // Locks do not count as growth.
  await write('c', KiB(50), 'lock')
  await clock.advance(3 * checkMs)
  expect(scans).toHaveBeenCalledOnce()
  await close()
})

it('reports the sizes of the regions of a split without scanning them again', async () => {
  const { clock, write, reports, scans, close } = await start({ splitBytes: KiB(20), maxBytes: KiB(30) })
  await write('b', KiB(20))
  await write('c', KiB(17))
  await clock.advance(5 * checkMs)
  const sizes = reports.slice(-2).map(({ approximateSizeBytes, approximateKeyCount }) => ({
    sizeKiB: Math.round(approximateSizeBytes / KiB(1)),
    keyCount: approximateKeyCount,
  }))
  // One region has `c`, and the other `a` and `b`.
  expect(sizes.sort((left, right) => left.sizeKiB - right.sizeKiB)).toEqual([
    { sizeKiB: 17, keyCount: 1 },
    { sizeKiB: 2 + 20, keyCount: 2 },
  ])
  expect(scans).toHaveBeenCalledOnce()
  await close()
})

it('splits again if a region is still too large after a split', async () => {
  const { clock, store, write, close } = await start({ splitBytes: KiB(20), maxBytes: KiB(30) })
  for (const name of 'bcde') await write(name, KiB(20))
  await clock.advance(10 * checkMs)
  expect([...store.replicas.values()], 'one region per large key, from splits at one key each').toHaveLength(4)
  await close()
})

it('yields to the event loop while it estimates the sizes of many new leaders', async () => {
  const { clock, store, close } = await start()
  const replica = store.replicas.get(1)!
  const regionCount = 100
  const requests = Array.from({ length: regionCount - 1 }, (_, index) => ({
    splitKey: Uint8Array.of(1 + index),
    regionId: 1000 + index,
    peerIds: [2000 + index],
  }))
  const body = { type: 'split', requests, rightDerive: true } as const
  const estimate = store.engine.approximateSizeBytes.bind(store.engine)
  // The estimates in each turn of the event loop, latest first. The first estimate of a turn schedules the next count.
  const regionCountsByTurn = [0]
  vi.spyOn(store.engine, 'approximateSizeBytes').mockImplementation((cf, ...range) => {
    if (cf === 'write' && regionCountsByTurn[0]!++ === 0) clock.after(0, () => regionCountsByTurn.unshift(0))
    return estimate(cf, ...range)
  })

  await clock.settle(replica.propose({ epoch: replica.region.epoch, body }), electionMs)
  await clock.advance(electionMs + checkMs)

  expect(regionCountsByTurn.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(regionCount)
  expect(Math.max(...regionCountsByTurn)).toBeLessThan(regionCount / 2)
  await close()
})
