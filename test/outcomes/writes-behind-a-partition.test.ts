import { StaleCommandError, seededRandom } from '@stratakv/core'
import { expect, it } from 'vitest'
import { SimulatedCluster } from '../../packages/raftstore/test/cluster/simulated-cluster.ts'

const maxElectionMs = 20_000

it('responds to every write on a partitioned leader, even if the region gets no writes after the partition', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  const leaderOtherThan = async (storeId?: number) => {
    for (let waitedMs = 0; waitedMs < maxElectionMs; waitedMs += 100) {
      await cluster.clock.advance(100)
      const leader = cluster.stores.find(({ id, store }) => id !== storeId && store.replicas.get(1)?.isLeader)
      if (leader !== undefined) return leader
    }
    throw new Error('no leader was elected')
  }
  const deposed = await leaderOtherThan()
  const others = cluster.stores.map(({ id }) => id).filter((id) => id !== deposed.id)
  cluster.network.cut([deposed.id], others)
  cluster.network.cut(others, [deposed.id])
  const writes = [1, 2, 3, 4].map((key) =>
    deposed.kv
      .write({ regionId: 1 }, [{ type: 'put', cf: 'default', key: Uint8Array.of(key), value: Uint8Array.of(1) }])
      .catch((error: unknown) => error),
  )
  const next = await leaderOtherThan(deposed.id)
  cluster.network.heal()
  for (const outcome of await cluster.clock.settle(Promise.all(writes), maxElectionMs)) {
    expect(outcome).toBeInstanceOf(StaleCommandError)
  }
  const snapshot = await cluster.clock.settle(Promise.resolve(next.kv.snapshot({ regionId: 1 })), maxElectionMs)
  expect(await snapshot.get('default', Uint8Array.of(1))).toBeUndefined()
  snapshot.release()
  await cluster.close()
})
