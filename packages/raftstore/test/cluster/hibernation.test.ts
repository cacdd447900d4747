import { NotLeaderError, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const staleCheckTicks = 100
const regionId = 1
const put = { type: 'put', cf: 'default', key: Uint8Array.of(0x61), value: Uint8Array.of(1) } as const

/** Three stores whose region is hibernating. */
async function startHibernating() {
  // These tests are about Raft's own timers, which the failure detector must not forestall.
  const options = { hibernation: { isEnabled: true, staleCheckTicks }, failureTimeoutMs: 600_000 }
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options })
  await cluster.clock.advance(electionMs)
  await write(cluster)
  await cluster.clock.advance(2 * electionMs)
  expect(hibernatingCount(cluster)).toBe(3)
  return cluster
}

const peersOf = (cluster: SimulatedCluster) => cluster.stores.map(({ store }) => store.replicas.get(regionId)!)
const hibernatingCount = (cluster: SimulatedCluster) =>
  peersOf(cluster).filter(({ isHibernating }) => isHibernating).length

async function write(cluster: SimulatedCluster): Promise<void> {
  const { store } = cluster.leaderOf(regionId)!
  await cluster.clock.settle(store.kv.write({ regionId }, [put]), 5_000)
}

describe('an idle region', () => {
  it('sends no messages except for the periodic stale check', async () => {
    const cluster = await startHibernating()
    const { sentCount } = cluster.network
    await cluster.clock.advance((staleCheckTicks * baseTickMs) / 2)
    expect(cluster.network.sentCount).toBe(sentCount)
    const { replica } = cluster.leaderOf(regionId)!
    await cluster.clock.advance(3 * staleCheckTicks * baseTickMs)
    expect(cluster.network.sentCount).toBeGreaterThan(sentCount)
    expect(cluster.leaderOf(regionId)!.replica).toBe(replica)
    await cluster.close()
  })

  it('accepts a write immediately, and hibernates again', async () => {
    const cluster = await startHibernating()
    const { term } = cluster.leaderOf(regionId)!.replica
    await write(cluster)
    expect(hibernatingCount(cluster)).toBe(0)
    await cluster.clock.advance(2 * electionMs)
    expect(hibernatingCount(cluster)).toBe(3)
    expect(cluster.leaderOf(regionId)!.replica.term).toBe(term)
    await cluster.close()
  })

  it('keeps its leader on a network that is slower than the heartbeats', async () => {
    const cluster = await startHibernating()
    // A response takes up to two ticks, but messages of different ticks stay in order.
    cluster.network.latencyMs = 0.3 * baseTickMs
    const { term } = cluster.leaderOf(regionId)!.replica
    for (let round = 0; round < 20; round++) {
      await write(cluster)
      await cluster.clock.advance(3 * electionMs)
    }
    expect(peersOf(cluster).map((peer) => peer.term)).toEqual([term, term, term])
    await cluster.close()
  })

  it('uses ReadIndex for a read, because its lease has expired', async () => {
    const cluster = await startHibernating()
    const { store, replica } = cluster.leaderOf(regionId)!
    expect(replica.reads.canReadLocally(cluster.clock.now())).toBe(false)
    const snapshot = await cluster.clock.settle(Promise.resolve(store.kv.snapshot({ regionId })), 5_000)
    expect(await snapshot.get('default', put.key)).toEqual(put.value)
    snapshot.release()
    expect(replica.isHibernating).toBe(false)
    await cluster.close()
  })

  it('serves no read from a hibernating leader on the minority side of a partition', async () => {
    const cluster = await startHibernating()
    const { store: old } = cluster.leaderOf(regionId)!
    const others = cluster.stores.filter(({ id }) => id !== old.id)
    const ids = others.map(({ id }) => id)
    cluster.network.cut([old.id], ids)
    cluster.network.cut(ids, [old.id])
    for (const { kv } of others) expect(() => kv.snapshot({ regionId })).toThrow(NotLeaderError)
    await cluster.clock.advance(3 * electionMs)
    const next = others.find(({ store }) => store.replicas.get(regionId)!.isLeader)!
    expect(next).toBeDefined()
    const value = Uint8Array.of(2)
    await cluster.clock.settle(next.kv.write({ regionId }, [{ ...put, value }]), 5_000)
    const read = Promise.resolve(old.kv.snapshot({ regionId }))
    await expect(cluster.clock.settle(read, 60_000)).rejects.toThrow(NotLeaderError)
    await cluster.close()
  })

  it.each([1, 2])(
    'elects a new leader quickly when the old one is down and %i of its stores receive a request',
    async (requestCount) => {
      const cluster = await startHibernating()
      await cluster.crashStore(cluster.leaderOf(regionId)!.store.id)
      await cluster.clock.advance(2 * electionMs)
      expect(hibernatingCount(cluster)).toBe(2)
      for (const { kv } of cluster.stores.slice(0, requestCount)) {
        expect(() => kv.snapshot({ regionId })).toThrow(NotLeaderError)
      }
      await cluster.clock.advance(3 * electionMs)
      expect(cluster.leaderOf(regionId)).toBeDefined()
      await write(cluster)
      await cluster.close()
    },
  )

  it('elects a new leader when the store of the old one is reported unreachable', async () => {
    const cluster = await startHibernating()
    const { id } = cluster.leaderOf(regionId)!.store
    await cluster.crashStore(id)
    for (const { store } of cluster.stores) store.reportUnreachable(id)
    await cluster.clock.advance(2 * electionMs)
    expect(cluster.leaderOf(regionId)).toBeDefined()
    await write(cluster)
    await cluster.close()
  })

  it('does not wait for another election timeout when its leader has been down for longer', async () => {
    const cluster = await startHibernating()
    const { id } = cluster.leaderOf(regionId)!.store
    await cluster.crashStore(id)
    await cluster.clock.advance(electionMs)
    // The longest randomized timeout, which does not fit into the time that follows.
    for (const { node } of peersOf(cluster)) node.electionTimeout = 2 * electionTicks - 1
    for (const { store } of cluster.stores) store.reportUnreachable(id)
    await cluster.clock.advance(1.5 * electionTicks * baseTickMs)
    expect(cluster.leaderOf(regionId)).toBeDefined()
    await cluster.close()
  })

  it('eventually elects a new leader even without requests', async () => {
    const cluster = await startHibernating()
    await cluster.crashStore(cluster.leaderOf(regionId)!.store.id)
    await cluster.clock.advance(2 * staleCheckTicks * baseTickMs + 3 * electionMs)
    expect(cluster.leaderOf(regionId)).toBeDefined()
    await write(cluster)
    await cluster.close()
  })

  it('keeps its leader when a follower restarts', async () => {
    const cluster = await startHibernating()
    const { store, replica } = cluster.leaderOf(regionId)!
    const { term } = replica
    const other = cluster.stores.find(({ id }) => id !== store.id)!.id
    await cluster.crashStore(other)
    await cluster.startStore(other)
    await cluster.clock.advance(4 * electionMs)
    expect(replica.isLeader).toBe(true)
    expect(replica.term).toBe(term)
    expect(hibernatingCount(cluster)).toBe(3)
    await cluster.close()
  })

  it('hibernates again soon after a single read, but not while reads keep coming', async () => {
    const cluster = await startHibernating()
    const read = async () => {
      const { kv } = cluster.leaderOf(regionId)!.store
      ;(await cluster.clock.settle(Promise.resolve(kv.snapshot({ regionId })), 5_000)).release()
    }
    await read()
    await cluster.clock.advance(4 * baseTickMs)
    expect(hibernatingCount(cluster)).toBe(3)
    for (let tick = 0; tick < 4 * electionTicks; tick++) {
      await read()
      await cluster.clock.advance(baseTickMs)
      if (tick > electionTicks) expect(hibernatingCount(cluster)).toBe(0)
    }
    await cluster.close()
  })
})

describe('an idle region with an absent peer', () => {
  /** The isolated follower hibernates, and has missed a write. */
  async function startWithAbsentPeer() {
    const cluster = await startHibernating()
    const { store, replica: leader } = cluster.leaderOf(regionId)!
    const absent = cluster.stores.find(({ id }) => id !== store.id)!
    const ids = cluster.stores.map(({ id }) => id)
    cluster.network.cut([absent.id], ids)
    cluster.network.cut(ids, [absent.id])
    await write(cluster)
    await cluster.clock.advance(2 * electionMs)
    expect(hibernatingCount(cluster)).toBe(3)
    return { cluster, leader, absent }
  }

  it('hibernates, and keeps reporting that peer as down across wake-ups', async () => {
    const { cluster, leader, absent } = await startWithAbsentPeer()
    await write(cluster)
    await cluster.clock.advance(2 * electionMs)
    expect(leader.isHibernating).toBe(true)
    expect(leader.downPeers(4 * electionMs).map(({ peer }) => peer.storeId)).toEqual([absent.id])
    await cluster.close()
  })

  it('brings it up to date once it can be reached, before the stale check', async () => {
    const { cluster, leader, absent } = await startWithAbsentPeer()
    cluster.network.heal()
    await cluster.clock.advance(electionMs)
    expect(absent.store.replicas.get(regionId)!.progress.applied).toEqual(leader.progress.applied)
    await cluster.clock.advance(electionMs)
    expect(hibernatingCount(cluster)).toBe(3)
    expect(leader.downPeers(baseTickMs)).toEqual([])
    await cluster.close()
  })

  it('does not hibernate without a quorum', async () => {
    const cluster = await startHibernating()
    const { store, replica } = cluster.leaderOf(regionId)!
    for (const { id } of cluster.stores.filter(({ id }) => id !== store.id)) await cluster.crashStore(id)
    replica.onActivity()
    await cluster.clock.advance(2 * electionMs)
    expect(replica.isHibernating).toBe(false)
    expect(replica.isLeader).toBe(false)
    await cluster.close()
  })
})
