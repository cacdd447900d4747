import { KiB, type PlacementDriver, type RegionHeartbeat, seededRandom } from '@stratakv/core'
import { expect, it, vi } from 'vitest'
import { PdWorker } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const checkMs = 1_000
const electionMs = 2 * electionTicks * baseTickMs

it('scans a region only after enough writes, even under a new leader', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 1 })
  const { clock } = cluster
  await clock.advance(electionMs)
  const { store, kv } = cluster.store(1)!
  const { region } = store.replicas.get(1)!
  const write = async (name: string, valueBytes: number) => {
    const put = { type: 'put', cf: 'default', key: Buffer.from(name), value: new Uint8Array(valueBytes) } as const
    await clock.settle(kv.write({ regionId: 1, epoch: region.epoch }, [put]), electionMs)
  }
  await write('a', KiB(2))
  const reports: RegionHeartbeat[] = []
  const placementDriver = {
    openRegionHeartbeats: () => ({ report: async (report: RegionHeartbeat) => void reports.push(report), close() {} }),
  } as unknown as PlacementDriver
  const far = 2 ** 30
  const pdWorker = new PdWorker(
    { store, placementDriver, clock },
    {
      heartbeatIntervalMs: checkMs,
      maxPeerDownMs: far,
      splitCheckIntervalMs: checkMs,
      splitCheckDiffBytes: KiB(16),
      stalePeers: { checkIntervalMs: far, maxLeaderMissingMs: far },
      split: { splitBytes: far, maxBytes: far, splitKeys: far, maxKeys: far, maxSplitKeyCount: 1 },
    },
  )
  const reads = vi.spyOn(store.engine, 'snapshot')
  await clock.advance(3 * checkMs)
  expect(reports.at(-1)!.approximateSizeBytes).toBeGreaterThan(KiB(1))
  expect(reads).not.toHaveBeenCalled()
  await write('b', KiB(20))
  await clock.advance(3 * checkMs)
  expect(reads).toHaveBeenCalledOnce()
  expect(reports.at(-1)!.approximateKeyCount).toBe(2)
  await pdWorker.close()
  await cluster.close()
})
