import { FileIoError, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { SimulatedCluster } from './simulated-cluster.ts'

it('a leader that cannot read its log for a follower stops with that error, and the others continue', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  const { clock, network } = cluster
  await clock.advance(5_000)
  const { store: leader } = cluster.leaderOf(1)!
  const [away, other] = cluster.stores.filter(({ id }) => id !== leader.id)
  const write = async (kv: typeof leader.kv) => {
    const change = { type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(2) } as const
    await clock.settle(kv.write({ regionId: 1 }, [change]), 5_000)
  }

  network.cut([leader.id, other!.id], [away!.id])
  network.cut([away!.id], [leader.id, other!.id])
  await write(leader.kv)
  // During this time the leader evicts the entry, because no active peer needs it.
  await clock.advance(5_000)
  expect(leader.store.replicas.get(1)!.log.cachedCount).toBe(0)
  const unreadable = new FileIoError('/raft/1.raftlog', 'read', 'EIO')
  leader.engines.logEngine.entries = () => Promise.reject(unreadable)
  network.heal()
  await clock.advance(10_000)

  expect(leader.store.failure).toBe(unreadable)
  const next = cluster.stores.find(({ id, store }) => id !== leader.id && store.replicas.get(1)!.isLeader)
  await write(next!.kv)
  await cluster.close()
})
