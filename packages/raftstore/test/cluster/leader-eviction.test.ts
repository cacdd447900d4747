import { NotLeaderError, type StoreId, seededRandom, WriteOutcomeUnknownError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const put = { type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(2) } as const

async function startWithLeader(uptimeMs = 5000) {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  await cluster.clock.advance(uptimeMs)
  const { store } = cluster.leaderOf(1)!
  return { cluster, leader: store }
}

function followersOf(cluster: SimulatedCluster): StoreId[] {
  const leader = cluster.leaderOf(1)!.store.id
  return cluster.stores.map(({ id }) => id).filter((id) => id !== leader)
}

describe('a store that is about to close', () => {
  it('transfers its leaders to caught-up followers, and finishes as soon as they lead', async () => {
    const { cluster, leader } = await startWithLeader()
    const startedAt = cluster.clock.now()
    await cluster.clock.settle(leader.store.evictLeaders(5000), 5000)
    expect(cluster.clock.now() - startedAt).toBeLessThan(100)
    expect(cluster.leaderOf(1)!.store.id).not.toBe(leader.id)
    await cluster.close()
  })

  it('transfers them at any time, even just after check-quorum has cleared the active flags', async () => {
    for (let ms = 0; ms < electionTicks * baseTickMs; ms += baseTickMs / 2) {
      const { cluster, leader } = await startWithLeader(5000 + ms)
      await cluster.clock.settle(leader.store.evictLeaders(5000), 5000)
      expect(cluster.leaderOf(1)?.store.id, `${ms} ms later`).not.toBe(leader.id)
      await cluster.close()
    }
  })

  it('transfers them to the store that has been up the longest, which clients are connected to', async () => {
    for (const isReversed of [false, true]) {
      const { cluster, leader } = await startWithLeader()
      const [away, steady] = isReversed ? followersOf(cluster).reverse() : followersOf(cluster)
      leader.store.reportUnreachable(away!)
      await cluster.crashStore(away!)
      const back = await cluster.startStore(away!)
      back.store.broadcastWakeUp()
      await cluster.clock.advance(baseTickMs)
      await cluster.clock.settle(leader.store.evictLeaders(5000), 5000)
      expect(cluster.leaderOf(1)?.store.id).toBe(steady)
      await cluster.close()
    }
  })

  it('spreads them over the other stores', async () => {
    // Stores take turns as targets only once they have been reachable for 10 s.
    const stableUptimeMs = 30_000
    const { cluster, leader } = await startWithLeader(stableUptimeMs)
    const { replica } = cluster.leaderOf(1)!
    const parts = ['b', 'c', 'd'].map((key, at) => {
      const regionId = 10 * (at + 1)
      return { splitKey: new TextEncoder().encode(key), regionId, peerIds: [1, 2, 3].map((id) => regionId + id) }
    })
    const split = { type: 'split', requests: parts, rightDerive: true } as const
    await cluster.clock.settle(replica.propose({ epoch: replica.region.epoch, body: split }), 5000)
    // Ample time for the new regions to elect their leaders, and for their followers to catch up.
    const settleAfterSplitMs = 30_000
    await cluster.clock.advance(settleAfterSplitMs)
    const regionIds = [1, ...parts.map(({ regionId }) => regionId)]
    const leaders = () => regionIds.map((id) => cluster.leaderOf(id)!.store.id)
    expect(leaders()).toEqual(regionIds.map(() => leader.id))
    await cluster.clock.settle(leader.store.evictLeaders(5000), 5000)
    await cluster.clock.advance(baseTickMs)
    const others = cluster.stores.map(({ id }) => id).filter((id) => id !== leader.id)
    expect(leaders().sort(), 'two regions on each other store').toEqual([...others, ...others].sort())
    await cluster.close()
  })

  it('does not wait for stores that are down, and fails pending writes with an unknown outcome', async () => {
    const { cluster, leader } = await startWithLeader()
    for (const { id } of cluster.stores) if (id !== leader.id) await cluster.crashStore(id)
    const outcome = leader.kv.write({ regionId: 1 }, [put]).catch((error: unknown) => error)
    await cluster.clock.advance(5)
    const closing = leader.store.evictLeaders(5000).then(() => leader.store.close())
    await cluster.clock.settle(closing, 6000)
    expect(await outcome).toBeInstanceOf(WriteOutcomeUnknownError)
  })
})

it('a region accepts writes again as soon as the transfer target is found unreachable', async () => {
  const { cluster, leader } = await startWithLeader()
  const [away] = followersOf(cluster)
  const { replica } = cluster.leaderOf(1)!
  await cluster.crashStore(away!)
  await replica.transferLeader(replica.region.peers.find(({ storeId }) => storeId === away)!.id)
  const write = () => cluster.clock.settle(leader.kv.write({ regionId: 1 }, [put]), baseTickMs)
  await expect(write()).rejects.toBeInstanceOf(NotLeaderError)
  leader.store.reportUnreachable(away!)
  await write()
  await cluster.close()
})

it('a restarted store catches up immediately, without waiting for the next heartbeat', async () => {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options: { heartbeatTicks: 9 } })
  await cluster.clock.advance(5000)
  const { store: leader, replica } = cluster.leaderOf(1)!
  const away = cluster.stores.find(({ id }) => id !== leader.id)!.id
  await cluster.crashStore(away)
  leader.store.reportUnreachable(away)
  await cluster.clock.settle(leader.kv.write({ regionId: 1 }, [put]), 1000)
  const back = await cluster.startStore(away)
  back.store.broadcastWakeUp()
  await cluster.clock.advance(baseTickMs)
  expect(back.store.replicas.get(1)!.node.lastIndex).toBe(replica.node.lastIndex)
  await cluster.close()
})
