// @module-tag slow
import { type Peer, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import type { CommandBody } from '../../src/index.ts'
import { anyStoreOptions, regionAt } from '../store-fixture.ts'
import { baseTickMs, electionTicks, SimulatedCluster } from './simulated-cluster.ts'

const electionMs = 2 * electionTicks * baseTickMs
const text = (word: string) => new TextEncoder().encode(word)
const put = (key: string, value: string) =>
  ({ type: 'put', cf: 'default', key: text(key), value: text(value) }) as const

async function change(cluster: SimulatedCluster, regionId: number, body: CommandBody): Promise<void> {
  const leader = cluster.leaderOf(regionId)!
  await cluster.clock.settle(leader.replica.propose({ epoch: leader.replica.region.epoch, body }), 5_000)
}

async function write(cluster: SimulatedCluster, regionId: number, key: string, value: string): Promise<void> {
  const { store, replica } = cluster.leaderOf(regionId)!
  await cluster.clock.settle(store.kv.write({ regionId, epoch: replica.region.epoch }, [put(key, value)]), 5_000)
}

const valueOn = (cluster: SimulatedCluster, storeId: number, key: string) =>
  cluster.store(storeId)!.engines.engine.get('default', text(`z${key}`))

const learner: Peer = { id: 202, storeId: 2, role: 'learner' }
const voter: Peer = { ...learner, role: 'voter' }

/** Region 1 has its only voter on store 1, and the key `before`. Stores 2 and 3 are empty. */
async function startAlone(): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, voterCount: 1 })
  await cluster.clock.advance(electionMs)
  await write(cluster, 1, 'before', '1')
  return cluster
}

describe('a region whose peers change', () => {
  it('initializes a new peer with a snapshot', async () => {
    const cluster = await startAlone()
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-learner-node', peer: learner }] })
    await cluster.clock.advance(electionMs)
    expect(await valueOn(cluster, 2, 'before')).toEqual(text('1'))
    expect(cluster.network.snapshotCount).toBe(1)
    await write(cluster, 1, 'behind', '2')
    await cluster.clock.advance(electionMs)
    expect(await valueOn(cluster, 2, 'behind')).toEqual(text('2'))
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-node', peer: voter }] })
    await cluster.clock.advance(electionMs)
    expect(cluster.store(2)!.store.replicas.get(1)!.region.peers).toEqual([
      { id: 101, storeId: 1, role: 'voter' },
      voter,
    ])
    await cluster.close()
  })

  it('rejects a snapshot that was corrupted in transit, and accepts the next one', async () => {
    const cluster = await startAlone()
    cluster.network.corruptSnapshotCount = 2
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-learner-node', peer: learner }] })
    await cluster.clock.advance(20 * electionMs)
    expect(cluster.network.rejections.map((error) => (error as { code?: string }).code)).toEqual([
      'RAFTSTORE_SNAPSHOT_CORRUPTION',
      'RAFTSTORE_SNAPSHOT_CORRUPTION',
    ])
    expect(await valueOn(cluster, 2, 'before')).toEqual(text('1'))
    await cluster.close()
  })

  it('moves to another store through a joint configuration', async () => {
    const cluster = await startAlone()
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-learner-node', peer: learner }] })
    await cluster.clock.advance(electionMs)
    await change(cluster, 1, {
      type: 'change-peers',
      changes: [
        { type: 'add-node', peer: voter },
        { type: 'add-learner-node', peer: { id: 101, storeId: 1, role: 'learner' } },
      ],
    })
    const roles = cluster.leaderOf(1)!.replica.region.peers.map(({ role }) => role)
    expect(roles).toEqual(['demoting-voter', 'incoming-voter'])
    // It has to know that it is a voter.
    await cluster.clock.advance(10)
    cluster.leaderOf(1)!.replica.transferLeader(voter.id)
    await cluster.clock.advance(electionMs)
    expect(cluster.leaderOf(1)!.store.id).toBe(2)
    await change(cluster, 1, { type: 'change-peers', changes: [] })
    await change(cluster, 1, {
      type: 'change-peers',
      changes: [{ type: 'remove-node', peer: { id: 101, storeId: 1, role: 'learner' } }],
    })
    await write(cluster, 1, 'moved', '3')
    await cluster.clock.advance(electionMs)
    expect(cluster.store(1)!.store.replicas.get(1)).toBeUndefined()
    expect(await valueOn(cluster, 1, 'before')).toBeUndefined()
    expect(await valueOn(cluster, 2, 'before')).toEqual(text('1'))
    await cluster.close()
  })

  it('destroys a peer that missed its removal', async () => {
    const cluster = await startAlone()
    for (const storeId of [2, 3]) {
      const peer: Peer = { id: 200 + storeId, storeId, role: 'voter' }
      await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-node', peer }] })
      await cluster.clock.advance(electionMs)
    }
    cluster.network.cut([1, 2], [3])
    cluster.network.cut([3], [1, 2])
    await change(cluster, 1, {
      type: 'change-peers',
      changes: [{ type: 'remove-node', peer: { id: 203, storeId: 3, role: 'voter' } }],
    })
    await cluster.clock.advance(electionMs)
    expect(cluster.store(3)!.store.replicas.get(1)).toBeDefined()
    cluster.network.heal()
    await cluster.clock.advance(3 * electionMs)
    expect(cluster.store(3)!.store.replicas.get(1)).toBeUndefined()
    // It stays destroyed after a restart, but a new peer with a greater id can be added.
    await cluster.crashStore(3)
    await cluster.startStore(3)
    const again: Peer = { id: 303, storeId: 3, role: 'voter' }
    await change(cluster, 1, { type: 'change-peers', changes: [{ type: 'add-node', peer: again }] })
    await cluster.clock.advance(electionMs)
    expect(await valueOn(cluster, 3, 'before')).toEqual(text('1'))
    await cluster.close()
  })
})

describe('a region that is split', () => {
  it('gets leaders at once if its only store replays the split after a crash', async () => {
    // The disk latencies decide whether the split is applied before the parent is elected.
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = await SimulatedCluster.start(seededRandom(seed), { storeCount: 1, diskLatencyMs: 10 })
      await cluster.clock.advance(electionMs)
      const { replica, store: before } = cluster.leaderOf(1)!
      before.engines.kvDisk.latencyMs = 1e9
      const requests = [{ splitKey: text('m'), regionId: 2, peerIds: [301] }]
      for (const body of [
        { type: 'split', requests, rightDerive: true },
        { type: 'write', changes: [put('x', '1')] },
      ] as const) {
        replica.propose({ epoch: replica.region.epoch, body }).catch(() => {})
        await cluster.clock.advance(50)
      }
      await cluster.crashStore(1)
      const { store } = await cluster.startStore(1)
      await cluster.clock.advance(2 * baseTickMs)
      expect(
        store.views().map(({ isLeader }) => isLeader),
        `both regions are led, with seed ${seed}`,
      ).toEqual([true, true])
      await cluster.close()
    }
  })

  it("becomes two regions on every replica, both led by the original leader's store", async () => {
    const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
    await cluster.clock.advance(2 * electionMs)
    await write(cluster, 1, 'a', '1')
    await write(cluster, 1, 'x', '1')
    const before = cluster.leaderOf(1)!.replica.region
    const requests = [{ splitKey: text('m'), regionId: 2, peerIds: [301, 302, 303] }]
    await change(cluster, 1, { type: 'split', requests, rightDerive: true })
    await cluster.clock.advance(electionMs)
    for (const { store } of cluster.stores) {
      expect(regionAt(store, text('a'))!.id).toBe(2)
      expect(regionAt(store, text('x'))!.id).toBe(1)
    }
    expect(cluster.leaderOf(2)!.store.id).toBe(cluster.leaderOf(1)!.store.id)
    await write(cluster, 2, 'b', '2')
    await write(cluster, 1, 'y', '2')
    const { kv } = cluster.leaderOf(1)!.store
    await expect(kv.write({ regionId: 1, epoch: before.epoch }, [put('z', '1')])).rejects.toMatchObject({
      code: 'REGION_EPOCH_NOT_MATCH',
    })
    await cluster.close()
  })

  it('elects its leaders quickly, although the other stores apply the split later', async () => {
    const cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3, options: { heartbeatTicks: 9 } })
    await cluster.clock.advance(2 * electionMs)
    const leader = cluster.leaderOf(1)!.store
    // A split is synced before it takes effect.
    for (const { id, engines } of cluster.stores) if (id !== leader.id) engines.kvDisk.latencyMs = 100
    const requests = Array.from({ length: 300 }, (_, at) => {
      return {
        splitKey: text(`h${1000 + at}`),
        regionId: 2 + at,
        peerIds: [1, 2, 3].map((peer) => 1000 + 3 * at + peer),
      }
    })
    await change(cluster, 1, { type: 'split', requests, rightDerive: true })
    await cluster.clock.advance(10)
    const storesWithSplit = cluster.stores.filter(({ store }) => store.replicas.get(2) !== undefined)
    expect(storesWithSplit.map(({ id }) => id)).toEqual([leader.id])

    await cluster.clock.advance((electionTicks * baseTickMs) / 2)
    for (const { regionId } of requests) expect(cluster.leaderOf(regionId)?.store.id).toBe(leader.id)
    await write(cluster, 2, 'b', '2')
    await cluster.close()
  })
})

describe('a follower that needs compacted entries', () => {
  const keys = Array.from({ length: 100 }, (_, index) => `k${index}`)
  const value = 'v'.repeat(100)

  /** Restarts a follower after the leader has compacted the writes of `keys` out of its log. */
  async function startWithRestartedFollower() {
    const cluster = await SimulatedCluster.start(seededRandom(1), {
      storeCount: 3,
      options: {
        logGc: {
          intervalMs: 100,
          threshold: 5,
          maxCount: 20,
          maxBytes: 1024 * 1024,
          maxStoreBytes: 2 ** 40,
          maxReserveRounds: 2,
        },
      },
    })
    await cluster.clock.advance(2 * electionMs)
    const away = [1, 2, 3].find((id) => id !== cluster.leaderOf(1)!.store.id)!
    await cluster.crashStore(away)
    for (const key of keys) await write(cluster, 1, key, value)
    await cluster.clock.advance(electionMs)
    return { cluster, follower: await cluster.startStore(away) }
  }

  it('catches up from a snapshot, although the network loses messages for a while', async () => {
    const { cluster, follower } = await startWithRestartedFollower()
    await cluster.clock.advance(20)
    cluster.network.dropRate = 0.4
    await cluster.clock.advance(electionMs)
    cluster.network.dropRate = 0
    await cluster.clock.advance(4 * electionMs)

    expect(cluster.network.snapshotCount).toBeGreaterThan(0)
    for (const key of keys) expect(await valueOn(cluster, follower.id, key)).toEqual(text(value))
    await cluster.close()
  })

  it('catches up from a snapshot, wherever the transfer is interrupted', async () => {
    const { cluster, follower } = await startWithRestartedFollower()
    // Each transfer breaks one chunk later than the previous one, until one is complete.
    let interruptionCount = 0
    async function* interrupted(chunks: AsyncIterable<Uint8Array>) {
      let chunkCount = 0
      for await (const chunk of chunks) {
        if (chunkCount++ === interruptionCount) {
          interruptionCount++
          throw new Error('connection lost')
        }
        yield chunk
      }
    }
    const receive = follower.store.receiveSnapshot.bind(follower.store)
    follower.store.receiveSnapshot = (message, chunks) => receive(message, interrupted(chunks))
    await cluster.clock.advance(20 * electionMs)

    const { snapshotChunkBytes } = anyStoreOptions({ storeId: follower.id })
    expect(interruptionCount).toBeGreaterThan((keys.length * value.length) / snapshotChunkBytes)
    expect(cluster.network.snapshotCount).toBe(interruptionCount + 1)
    for (const key of keys) expect(await valueOn(cluster, follower.id, key)).toEqual(text(value))
    await cluster.close()
  })
})
