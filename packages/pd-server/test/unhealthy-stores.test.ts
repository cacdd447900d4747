// @module-tag slow
import type { StoreStats } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { sampleDriver } from './sample-driver.ts'
import { SimulatedStores } from './simulated-stores.ts'

const regionCount = 40
/** Moves that are enough to take the leaders off one store, or to give them back. */
const maxRound = 15

/** Four stores with balanced leaders. */
async function cluster() {
  const sample = await sampleDriver({ placement: { maxMergeRegionSizeMiB: 0 } })
  const manners = { maxLatencyMs: 200, maxFillMs: 1000, failureRate: 0.05 }
  const stores = new SimulatedStores(sample, seededRandom(7), manners)
  await stores.start(4, regionCount, 3)
  const pass = async (seconds: number) => {
    for (let step = 0; step < seconds * 2; step++) await stores.step()
  }
  await pass(60)
  expect([1, 2, 3, 4].map((id) => stores.leaderCount(id))).toEqual([10, 10, 10, 10])
  const before = stores.leaderChangeCounts()
  /** How often each leader has moved since the stores were balanced. */
  const moves = () => stores.leaderChangeCounts().map((count, index) => count - before[index]!)
  const total = () => moves().reduce((sum, count) => sum + count, 0)
  const summary = (name: string) => sample.pd.coordinator.schedulers.status(name).summary
  return { sample, stores, pass, moves, total, summary }
}

/** Makes store 1 unhealthy, healthy for a minute, unhealthy again, and then permanently healthy. */
async function relapse(unhealthyStats: Partial<StoreStats>, scheduler: string) {
  const { sample, stores, pass, moves, total, summary } = await cluster()
  stores.health.set(1, unhealthyStats)
  await pass(30)
  expect(stores.leaderCount(1)).toBe(0)
  expect(summary(scheduler)).toMatch(/^store 1 is .*: store 1 has no leader left$/)
  await pass(300)
  // The ten leaders of store 1 have left it. A few others may have moved to rebalance the rest.
  expect(stores.leaderCount(1)).toBe(0)
  expect(total()).toBeLessThanOrEqual(maxRound)
  await sample.reopen()
  for (const id of stores.stores.keys()) stores.revive(id)
  await pass(60)
  expect(stores.leaderCount(1)).toBe(0)
  stores.health.delete(1)
  await pass(60)
  expect(stores.leaderCount(1)).toBe(10)
  stores.health.set(1, unhealthyStats)
  await pass(30)
  expect(stores.leaderCount(1)).toBe(0)
  // After the second time it must stay healthy for five minutes.
  stores.health.delete(1)
  await pass(280)
  expect(stores.leaderCount(1)).toBe(0)
  await pass(60)
  expect(stores.leaderCount(1)).toBe(10)
  expect(Math.max(...moves())).toBeLessThanOrEqual(5)
  expect(total()).toBeLessThanOrEqual(4 * maxRound)
  await sample.pd.close()
}

describe('leaders leave an unhealthy store without bouncing back and forth', () => {
  it('a store that is out of disk space', () => relapse({ availableBytes: 0 }, 'evict-full-store-scheduler'))

  it('a store that is slow', () =>
    relapse({ slowScore: 100, commitLatencyMs: 900, loopDelayMs: 5 }, 'evict-slow-store-scheduler'))

  it('a store that flaps every 30 s', async () => {
    const { sample, stores, pass, moves, total } = await cluster()
    const led: number[] = []
    for (let round = 0; round < 10; round++) {
      stores.kill(1)
      await pass(30)
      stores.revive(1)
      await pass(30)
      led.push(stores.leaderCount(1))
    }
    // It gets its leaders back immediately after the first two restarts. After that, it must stay up first.
    expect(led).toEqual([10, 10, 0, 0, 0, 0, 0, 0, 0, 0])
    expect(Math.max(...moves())).toBeLessThanOrEqual(7)
    expect(total()).toBeLessThanOrEqual(6 * maxRound)
    await pass(630)
    expect(stores.leaderCount(1)).toBe(10)
    await sample.pd.close()
  })

  it('stores that share a full disk: nothing moves', async () => {
    const { sample, stores, pass, total, summary } = await cluster()
    for (const id of [1, 2, 3, 4]) stores.health.set(id, { availableBytes: 0 })
    await pass(60)
    expect([total(), summary('evict-full-store-scheduler')]).toEqual([
      0,
      'no store needs eviction for lack of disk space',
    ])
    await sample.pd.close()
  })

  it('two slow stores: the load is to blame, and nothing moves', async () => {
    const { sample, stores, pass, total, summary } = await cluster()
    for (const id of [1, 2]) stores.health.set(id, { slowScore: 100 })
    await pass(60)
    expect([total(), summary('evict-slow-store-scheduler')]).toEqual([0, 'no store needs eviction for slowness'])
    await sample.pd.close()
  })
})

it.each([{ availableBytes: 0 }, { slowScore: 100 }])(
  'a store with %o can be drained, but not given leaders',
  async (stats) => {
    const { sample, stores, pass } = await cluster()
    stores.health.set(1, stats)
    await pass(30)
    const { schedulers } = sample.pd.coordinator
    await expect(schedulers.add('grant-leader-scheduler', { store_id: 1 })).rejects.toThrow(/by another scheduler/)
    await schedulers.add('evict-leader-scheduler', { store_id: 1 })

    stores.health.delete(1)
    await pass(60)
    expect(stores.leaderCount(1), 'the drain outlasts the fault').toBe(0)
    await sample.pd.close()
  },
)

it('a granted store whose disk fills does not keep another from being granted leaders', async () => {
  const { sample, stores, pass } = await cluster()
  const { schedulers } = sample.pd.coordinator
  await schedulers.add('grant-leader-scheduler', { store_id: 1 })
  stores.health.set(1, { availableBytes: 0 })
  await pass(30)
  await expect(schedulers.add('grant-leader-scheduler', { store_id: 2 })).resolves.not.toThrow()
  await sample.pd.close()
})

it('a store that is slower than its peers loses its leaders, and gets them back gradually', async () => {
  const { sample, stores, pass } = await cluster()
  for (const id of [1, 2, 3, 4]) stores.health.set(id, { logLatencyMs: id === 1 ? 200 : 1 })
  await pass(30)
  await sample.pd.coordinator.schedulers.add('shuffle-leader-scheduler', {})
  for (let second = 0; second < 30; second++) {
    expect(stores.leaderCount(1)).toBe(0)
    await pass(1)
  }
  await sample.pd.coordinator.schedulers.remove('shuffle-leader-scheduler')

  stores.health.set(1, { logLatencyMs: 1 })
  const counts: number[] = []
  for (let second = 0; second < 70; second++) {
    await pass(1)
    counts.push(stores.leaderCount(1))
  }
  expect(counts.filter((count) => count > 0 && count < 8).length).toBeGreaterThan(10)
  expect(counts.at(-1)).toBe(10)
  await sample.pd.close()
})

it.each(['has flapped too', 'is drained'])(
  'stores that have flapped take the leaders of a slow one, if the last other one %s',
  async (state) => {
    const { sample, stores, pass } = await cluster()
    if (state === 'is drained') await sample.pd.coordinator.schedulers.add('evict-leader-scheduler', { store_id: 4 })
    for (const id of state === 'is drained' ? [2, 2, 3, 3] : [2, 2, 3, 3, 4, 4]) {
      stores.health.set(id, { slowScore: 100 })
      await pass(15)
      stores.health.delete(id)
      await pass(15)
    }
    stores.health.set(1, { slowScore: 100 })
    await pass(30)
    expect(stores.leaderCount(1)).toBe(0)
    await sample.pd.close()
  },
)

it('a granted store that turns slow is given no leaders while it is evicted', async () => {
  const { sample, stores, pass, total } = await cluster()
  await sample.pd.coordinator.schedulers.add('grant-leader-scheduler', { store_id: 1 })
  stores.health.set(1, { slowScore: 100 })
  await pass(60)
  const settled = total()
  await pass(30)
  expect([stores.leaderCount(1), total()]).toEqual([0, settled])
  await sample.pd.close()
})

it.each(['the store', 'PD', 'both'])(
  'a slow disk is reported after a restart of %s, until it is measured again',
  async (what) => {
    const { sample, stores, pass } = await cluster()
    const isReported = () => findClusterProblems(sample.pd).some(({ type }) => type === 'disk-slow')
    for (const id of [1, 2, 3, 4]) stores.health.set(id, { logLatencyMs: id === 1 ? 200 : 1 })
    await pass(30)
    if (what !== 'PD') stores.kill(1)
    await pass(60)

    if (what !== 'the store') await sample.reopen()
    stores.health.set(1, { logLatencyMs: 0 })
    for (const id of stores.stores.keys()) stores.revive(id)
    await pass(9)
    expect([isReported(), stores.leaderCount(1)]).toEqual([true, 0])
    await pass(90)
    expect([isReported(), stores.leaderCount(1)]).toEqual([false, 10])
    await sample.pd.close()
  },
)
