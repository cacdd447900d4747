import { type PlacementDriver, type RegionOperator, type StoreId, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { PdWorker } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const neverReached = 2 ** 30

it('a transfer-leader operator to a store that has just restarted is executed immediately', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options: { heartbeatTicks: 9 } })
  const { clock } = cluster
  const operatorHandlers = new Map<StoreId, (operator: RegionOperator) => void>()
  const placementDriver = {
    openRegionHeartbeats(storeId: StoreId, onOperator: (operator: RegionOperator) => void) {
      operatorHandlers.set(storeId, onOperator)
      return { report: async () => {}, close() {} }
    },
  } as unknown as PlacementDriver
  const pdWorkers = cluster.stores.map(
    ({ store }) =>
      new PdWorker(
        { store, placementDriver, clock },
        {
          heartbeatIntervalMs: neverReached,
          maxPeerDownMs: neverReached,
          splitCheckIntervalMs: neverReached,
          splitCheckDiffBytes: neverReached,
          stalePeers: { checkIntervalMs: neverReached, maxLeaderMissingMs: neverReached },
          split: {
            splitBytes: neverReached,
            maxBytes: neverReached,
            splitKeys: neverReached,
            maxKeys: neverReached,
            maxSplitKeyCount: 1,
          },
        },
      ),
  )
  await clock.advance(electionMs)
  const { store: leader, replica } = cluster.leaderOf(1)!
  const away = cluster.stores.find(({ id }) => id !== leader.id)!.id
  await cluster.crashStore(away)
  leader.store.reportUnreachable(away)
  const put = { type: 'put', cf: 'default', key: Buffer.from('a'), value: Buffer.from('1') } as const
  await clock.settle(leader.kv.write({ regionId: 1 }, [put]), electionMs)
  await cluster.startStore(away)
  const { region, meta } = replica
  const peer = region.peers.find(({ storeId }) => storeId === away)!
  const step = { type: 'transfer-leader', peer, peers: [] } as const
  operatorHandlers.get(leader.id)!({ regionId: region.id, epoch: region.epoch, targetPeer: meta, step })
  await clock.advance(2 * baseTickMs)
  expect(cluster.leaderOf(1)!.store.id).toBe(away)
  for (const pdWorker of pdWorkers) await pdWorker.close()
  await cluster.close()
})
