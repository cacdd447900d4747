import { type PlacementDriver, type RegionOperator, type StoreId, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { RegionAgent } from '../../src/index.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const far = 2 ** 30

it('a transfer-leader operator to a store that has just restarted is executed immediately', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options: { heartbeatTicks: 9 } })
  const { clock } = cluster
  const orders = new Map<StoreId, (operator: RegionOperator) => void>()
  const placementDriver = {
    openRegionHeartbeats(storeId: StoreId, obey: (operator: RegionOperator) => void) {
      orders.set(storeId, obey)
      return { report: async () => {}, close() {} }
    },
  } as unknown as PlacementDriver
  const agents = cluster.stores.map(
    ({ store }) =>
      new RegionAgent(
        { store, placementDriver, clock },
        {
          heartbeatMs: far,
          peerDownMs: far,
          splitCheckMs: far,
          splitCheckDiffBytes: far,
          stalePeers: { checkMs: far, maxLeaderMissingMs: far },
          split: { splitBytes: far, maxBytes: far, splitKeys: far, maxKeys: far, maxSplitKeyCount: 1 },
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
  const order = { type: 'transfer-leader', peer, peers: [] } as const
  orders.get(leader.id)!({ regionId: region.id, epoch: region.epoch, targetPeer: meta, order })
  await clock.advance(2 * baseTickMs)
  expect(cluster.leaderOf(1)!.store.id).toBe(away)
  for (const agent of agents) await agent.close()
  await cluster.close()
})
