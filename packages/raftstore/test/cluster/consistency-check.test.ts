// @module-tag slow
import { seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { SimulatedCluster } from './simulated-cluster.ts'

const text = (word: string) => new TextEncoder().encode(word)
const intervalMs = 500

async function startChecked(): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.start(seededRandom(1), {
    storeCount: 3,
    options: { consistencyCheckIntervalMs: intervalMs },
  })
  await cluster.clock.advance(3000)
  return cluster
}

async function write(cluster: SimulatedCluster, key: string, value: string): Promise<void> {
  const { store } = cluster.leaderOf(1)!
  const put = { type: 'put', cf: 'write', key: text(key), value: text(value) } as const
  await cluster.clock.settle(store.kv.write({ regionId: 1 }, [put]), 5_000)
}

describe('the replicas of a region', () => {
  it('pass the consistency check between writes, however many entries are applied in one batch', async () => {
    const cluster = await startChecked()
    for (let at = 0; at < 200; at++) {
      await write(cluster, `key ${at % 7}`, `value ${at}`)
      await cluster.clock.advance(at % 10 === 0 ? intervalMs : 1)
    }
    await cluster.clock.advance(2 * intervalMs)
    for (const { store } of cluster.stores) {
      expect(store.failure).toBeUndefined()
      expect(store.passedConsistencyCheckCount).toBeGreaterThan(10)
    }
    await cluster.close()
  })

  it('fail the check if one value differs, which stops the diverged store', async () => {
    const cluster = await startChecked()
    await write(cluster, 'key', 'right')
    await cluster.clock.advance(2 * intervalMs)
    const leader = cluster.leaderOf(1)!.store
    const other = cluster.stores.find(({ id }) => id !== leader.id)!
    const changed = { type: 'put', cf: 'write', key: text('zkey'), value: text('wrong') } as const
    await cluster.clock.settle(other.engines.engine.write([changed], { sync: true }), 1_000)
    await cluster.clock.advance(3 * intervalMs)
    expect(other.store.failure).toHaveProperty('code', 'RAFTSTORE_INCONSISTENT_REPLICA')
    expect(other.store.failure).toMatchObject({ message: expect.stringContaining('region 1:') })
    for (const { id, store } of cluster.stores) if (id !== other.id) expect(store.failure).toBeUndefined()
    // The two matching stores keep running.
    await write(cluster, 'key', 'next')
    await cluster.close()
  })

  it('are checked after they come back or are created by a snapshot', async () => {
    const cluster = await startChecked()
    const leader = cluster.leaderOf(1)!.store
    const away = cluster.stores.find(({ id }) => id !== leader.id)!.id
    await cluster.crashStore(away)
    for (let at = 0; at < 80; at++) await write(cluster, `key ${at}`, 'x'.repeat(1000))
    const { replica } = cluster.leaderOf(1)!
    const { index, term } = replica.progress.applied
    const compact = { epoch: replica.region.epoch, body: { type: 'compact-log', index: index - 1, term } } as const
    await cluster.clock.settle(replica.propose(compact), 5_000)
    await cluster.startStore(away)
    await cluster.clock.advance(10 * intervalMs)
    expect(cluster.network.snapshotCount).toBeGreaterThan(0)
    const { store } = cluster.store(away)!
    expect(store.failure).toBeUndefined()
    expect(store.passedConsistencyCheckCount).toBeGreaterThan(2)
    await cluster.close()
  })
})
