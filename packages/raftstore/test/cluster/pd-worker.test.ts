// @module-tag slow
import { noTelemetry, type StoreId, type StoreMeta, seededRandom } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver, type PdConfig } from '@stratakv/pd-server'
import { describe, expect, it } from 'vitest'
import { PdWorker } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const text = (word: string) => new TextEncoder().encode(word)

const metaOf = (id: StoreId): StoreMeta => ({
  id,
  address: `127.0.0.1:${20_160 + id}`,
  peerAddress: '',
  statusAddress: '',
  version: '6.1.0',
  gitHash: '',
  state: 'up',
  labels: [],
  startTimestamp: 0,
  deployPath: '',
})

const statsOf = (storeId: StoreId) => ({
  storeId,
  capacityBytes: 2 ** 40,
  availableBytes: 2 ** 39,
  usedBytes: 0,
  regionCount: 0,
  isBusy: false,
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  intervalStart: 0,
  intervalEnd: 10,
})

/** Three stores and PD. All data starts on the first store. */
async function startCluster(placement: Partial<PdConfig> = {}, { heartbeatIntervalMs = 1_000 } = {}) {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, voterCount: 1 })
  const { clock } = cluster
  const random = seededRandom(2)
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'], placement },
  )
  await pd.bootstrap(metaOf(1), cluster.firstRegion)
  const pdWorkers: PdWorker[] = []
  const errors: Error[] = []
  for (const { id, store } of cluster.stores) {
    await pd.putStore(metaOf(id))
    await pd.storeHeartbeat(statsOf(id))
    pdWorkers.push(
      new PdWorker(
        { store, placementDriver: pd, clock, onError: (error) => errors.push(error) },
        {
          heartbeatIntervalMs,
          maxPeerDownMs: 600_000,
          splitCheckIntervalMs: 1_000,
          splitCheckDiffBytes: 1024,
          stalePeers: { checkIntervalMs: 5_000, maxLeaderMissingMs: 20_000 },
          split: { splitBytes: 8_192, maxBytes: 12_288, splitKeys: 1_000, maxKeys: 1_500, maxSplitKeyCount: 10 },
        },
      ),
    )
  }
  return {
    cluster,
    pd,
    errors,
    async run(ms: number) {
      for (let passed = 0; passed < ms; passed += 5_000) {
        for (const { id } of cluster.stores) await pd.storeHeartbeat(statsOf(id))
        await clock.advance(5_000)
      }
    },
    async close() {
      for (const pdWorker of pdWorkers) await pdWorker.close()
      await cluster.close()
      await pd.close()
    },
  }
}

describe('PD with Raft stores', () => {
  it('adds replicas to a region when stores join', async () => {
    const { cluster, errors, run, close } = await startCluster()
    await run(120_000)
    const { region } = cluster.leaderOf(1)!.replica
    expect(region.peers.map(({ storeId, role }) => `${storeId} ${role}`).sort()).toEqual([
      '1 voter',
      '2 voter',
      '3 voter',
    ])
    for (const { store } of cluster.stores) expect(store.replicas.get(1)?.isInitialized).toBe(true)
    expect(errors).toEqual([])
    await close()
  })

  it('adds them within seconds, however long the heartbeat interval is', async () => {
    const { cluster, run, close } = await startCluster({}, { heartbeatIntervalMs: 3_600_000 })
    await run(30_000)
    expect(cluster.leaderOf(1)!.replica.region.peers.map(({ role }) => role)).toEqual(['voter', 'voter', 'voter'])
    await close()
  })

  it('splits an oversized region, and learns of both halves', async () => {
    const { cluster, pd, errors, run, close } = await startCluster()
    await run(2 * electionMs)
    const { store, replica } = cluster.leaderOf(1)!
    // 40 values of 500 bytes exceed `maxBytes`, which is 12 KiB.
    for (let count = 0; count < 40; count++) {
      const key = text(`key-${String(count).padStart(3, '0')}`)
      const write = store.kv.write({ regionId: 1, epoch: replica.region.epoch }, [
        { type: 'put', cf: 'default', key, value: new Uint8Array(500) },
      ])
      await cluster.clock.settle(write, 5_000)
    }
    await run(10_000)
    const routes = await pd.regionsInRange(new Uint8Array(0), new Uint8Array(0), 0)
    expect(routes.length).toBeGreaterThan(1)
    expect(routes.at(-1)!.region.id, 'the rightmost part keeps the id').toBe(1)
    for (const { leader } of routes) expect(leader).toBeDefined()
    expect(errors).toEqual([])
    await close()
  })
  it('merges small adjacent regions wherever their peers are, and learns of the result', async () => {
    const { cluster, pd, errors, run, close } = await startCluster({ splitMergeIntervalMs: 30_000 })
    await run(120_000)
    const splitAt = async (regionId: number, key: string) => {
      const { replica } = cluster.leaderOf(regionId)!
      const [ids] = await pd.askSplit(replica.region, 1)
      const requests = [{ splitKey: text(key), ...ids! }]
      const split = replica.propose({
        epoch: replica.region.epoch,
        body: { type: 'split', requests, rightDerive: true },
      })
      await cluster.clock.settle(split, 5_000)
    }
    const write = async (regionId: number, key: string) => {
      const { store, replica } = cluster.leaderOf(regionId)!
      const put = { type: 'put', cf: 'default', key: text(key), value: text('1') } as const
      await cluster.clock.settle(store.kv.write({ regionId, epoch: replica.region.epoch }, [put]), 5_000)
    }
    await splitAt(1, 'm')
    // Not a multiple of 500 ms, which is when PD starts to transfer leaders and a region briefly has none.
    await cluster.clock.advance(750)
    const [first] = await pd.regionsInRange(new Uint8Array(0), text('m'), 1)
    const { id } = first!.region
    expect(id).not.toBe(1)
    await write(id, 'a')
    await write(1, 'z')
    // Their leaders need not be on one store.
    const { replica } = cluster.leaderOf(1)!
    replica.transferLeader(replica.region.peers.find(({ storeId }) => storeId !== replica.meta.storeId)!.id)
    await run(300_000)
    const routes = await pd.regionsInRange(new Uint8Array(0), new Uint8Array(0), 0)
    expect(routes).toHaveLength(1)
    for (const { store, engines } of cluster.stores) {
      expect([...store.replicas.values()]).toHaveLength(1)
      for (const key of ['za', 'zz']) expect(await engines.engine.get('default', text(key))).toEqual(text('1'))
    }
    expect(cluster.leaderOf(routes[0]!.region.id)!.replica.region).toEqual(routes[0]!.region)
    expect(errors).toEqual([])
    await close()
  })
  it('destroys a peer that was removed while it was partitioned', async () => {
    const { cluster, errors, run, close } = await startCluster()
    await run(120_000)
    const { replica } = cluster.leaderOf(1)!
    const away = replica.region.peers.find(({ id }) => id !== replica.meta.id)!
    const others = [1, 2, 3].filter((id) => id !== away.storeId)
    // The store can reach PD, but no other store.
    cluster.network.cut([away.storeId], others)
    cluster.network.cut(others, [away.storeId])
    const remove = { type: 'change-peers', changes: [{ type: 'remove-node', peer: away }] } as const
    await cluster.clock.settle(replica.propose({ epoch: replica.region.epoch, body: remove }), 5_000)
    expect(cluster.store(away.storeId)!.store.replicas.get(1)).toBeDefined()
    await run(60_000)
    expect(cluster.store(away.storeId)!.store.replicas.get(1)).toBeUndefined()
    expect(errors).toEqual([])
    await close()
  })
})
