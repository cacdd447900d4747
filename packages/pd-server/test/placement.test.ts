// @module-tag low-risk
// @module-tag slow
import { noTelemetry, randomBelow, randomFraction, type StoreId, type Telemetry } from '@stratakv/core'
import type { PdConfig } from '@stratakv/pd-scheduler'
import { forSeeds, type SeededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type SampleDriver, sampleDriver } from './sample-driver.ts'
import { SimulatedStores } from './simulated-stores.ts'

const minuteSteps = 120

/** In real clusters these times are minutes to hours. Here a store counts as down after 40 s. */
const quick: Partial<PdConfig> = {
  maxStoreDownTimeMs: 40_000,
  addPeerPerMinute: 600,
  removePeerPerMinute: 600,
  maxMergeRegionSizeMiB: 0,
}

async function cluster(random: SeededRandom, placement: Partial<PdConfig> = {}) {
  let startedCount = 0
  const telemetry: Telemetry = {
    ...noTelemetry(),
    counter: ({ name }) => ({
      add(amount, ...labels) {
        if (name === 'pd_schedule_operators_count' && labels[1] === 'start') startedCount += amount
      },
    }),
  }
  const sample = await sampleDriver({
    seed: random.seed,
    telemetry,
    placement: { ...quick, ...placement },
  })
  const manners = {
    maxLatencyMs: [0, 200, 3000][randomBelow(random, 3)]!,
    maxFillMs: [0, 1000, 20_000][randomBelow(random, 3)]!,
    failureRate: [0, 0.1, 0.4][randomBelow(random, 3)]!,
  }
  const stores = new SimulatedStores(sample, random, manners, placement.maxReplicas ?? 3)
  return { sample, stores, pd: sample.pd, startedCount: () => startedCount }
}

async function run(stores: SimulatedStores, steps: number): Promise<void> {
  for (let step = 0; step < steps; step++) await stores.step()
}

/** Runs the cluster until no operator has run for a while. */
async function settle(sample: SampleDriver, stores: SimulatedStores, maxSteps = 240 * minuteSteps): Promise<void> {
  let quietSteps = 0
  for (let step = 0; step < maxSteps; step++) {
    await stores.step()
    quietSteps = sample.pd.coordinator.operators.runningCount === 0 ? quietSteps + 1 : 0
    if (quietSteps >= 2 * minuteSteps) return
  }
  throw new Error(`not settled: ${JSON.stringify(sample.pd.coordinator.operators.runningRecords().slice(0, 3))}`)
}

function aliveIds(stores: SimulatedStores): StoreId[] {
  return [...stores.stores.values()].filter(({ isAlive }) => isAlive).map(({ id }) => id)
}

/** Expects that every region has all its voters, on stores that are in service, and no other peers. */
function expectReplicated(sample: SampleDriver, stores: SimulatedStores, replicas = 3): void {
  for (const each of stores.regions.values()) {
    expect(each.region.peers.map(({ role }) => role)).toEqual(Array(replicas).fill('voter'))
    expect(new Set(each.region.peers.map(({ storeId }) => storeId)).size).toBe(replicas)
    for (const { storeId } of each.region.peers) {
      expect(stores.stores.get(storeId)!.isAlive).toBe(true)
      expect(sample.pd.storeRecord(storeId)!.meta.state).toBe('up')
    }
    expect(sample.pd.regions.byId(each.region.id)?.region).toEqual(each.region)
  }
}

function expectBalanced(counts: readonly number[]): void {
  expect(Math.max(...counts) - Math.min(...counts), counts.join()).toBeLessThanOrEqual(2)
}

/** Expects that no further operator steps are sent as time passes. */
async function expectIdle(stores: SimulatedStores): Promise<void> {
  const { receivedCount } = stores
  await run(stores, 2 * minuteSteps)
  expect(stores.receivedCount).toBe(receivedCount)
}

describe('placement in simulated clusters', () => {
  it('replicates from one replica to three, and moves data and leaders to new stores', async () => {
    await forSeeds(40, async (_seed, random) => {
      const { sample, stores, pd, startedCount } = await cluster(random)
      const regionCount = 5 + randomBelow(random, 20)
      await stores.start(3, regionCount, 1)
      await settle(sample, stores)
      expectReplicated(sample, stores)
      const madeUp = startedCount()
      // Each region gets two replicas, and some leaders move. Failed steps are resent, and eventually time out.
      expect(madeUp).toBeGreaterThanOrEqual(regionCount * 2)
      expect(madeUp).toBeLessThanOrEqual(regionCount * 5 + 10)
      await stores.join(4)
      await settle(sample, stores)
      expectReplicated(sample, stores)
      // A quarter of the replicas moves, and so do the leaders among them.
      expect(startedCount() - madeUp).toBeLessThanOrEqual(regionCount * 2 + 10)
      const ids = aliveIds(stores)
      expectBalanced(ids.map((id) => stores.peerCount(id)))
      expectBalanced(ids.map((id) => stores.leaderCount(id)))
      await expectIdle(stores)
      await pd.close()
    })
  })

  it('drains an offline store, which then becomes a tombstone', async () => {
    await forSeeds(40, async (_seed, random) => {
      const { sample, stores, pd } = await cluster(random, { enableJointConsensus: randomFraction(random) < 0.7 })
      await stores.start(4 + randomBelow(random, 3), 5 + randomBelow(random, 20), 3)
      await settle(sample, stores)
      const leaving = 1 + randomBelow(random, 3)
      await pd.removeStore(leaving, { force: false })
      // The store may still run, or be dead.
      if (randomFraction(random) < 0.3) stores.kill(leaving)
      await settle(sample, stores)
      expect(stores.peerCount(leaving)).toBe(0)
      await run(stores, minuteSteps)
      expect(pd.storeRecord(leaving)?.meta.state).toBe('tombstone')
      expectReplicated(sample, stores)
      await expectIdle(stores)
      await pd.close()
    })
  })

  it('restores full replication after any history in which enough stores survive', { tags: 'long' }, async () => {
    await forSeeds(120, async (_seed, random) => {
      const maxReplicas = [1, 3, 3, 3, 5][randomBelow(random, 5)]!
      const enableJointConsensus = randomFraction(random) < 0.7
      const { sample, stores, pd } = await cluster(random, { maxReplicas, enableJointConsensus })
      const storeCount = maxReplicas + 1 + randomBelow(random, 4)
      await stores.start(storeCount, 3 + randomBelow(random, 15), randomFraction(random) < 0.5 ? 1 : maxReplicas)
      let nextId = storeCount + 1
      for (let event = 0; event < 8; event++) {
        await run(stores, randomBelow(random, 2 * minuteSteps))
        const dead = [...stores.stores.values()].filter(({ isAlive }) => !isAlive)
        const alive = aliveIds(stores).filter((id) => pd.storeRecord(id)?.meta.state === 'up')
        const action = randomBelow(random, 5)
        if (action === 0) await stores.join(nextId++)
        else if (action === 1 && alive.length > maxReplicas + 1) {
          await pd.removeStore(alive[randomBelow(random, alive.length)]!, { force: false })
        } else if (action === 2 && dead.length === 0 && maxReplicas > 1) {
          // Only one store dies at a time, and only if every region has replicas to spare. Otherwise a region
          // could lose its majority, which nothing can repair.
          const isSafe = [...stores.regions.values()].every(({ region }) => region.peers.length >= 3)
          if (isSafe) stores.kill(alive[randomBelow(random, alive.length)]!)
        } else if (action === 4) {
          const ids = [...stores.regions.keys()]
          for (let count = 0; count < 3; count++) await stores.split(ids[randomBelow(random, ids.length)]!)
        } else for (const { id } of dead) stores.revive(id)
      }
      for (const { id, isAlive } of stores.stores.values()) {
        if (!isAlive && pd.storeRecord(id)?.meta.state === 'up') stores.revive(id)
      }
      await settle(sample, stores)
      expectReplicated(sample, stores, maxReplicas)
      const ids = aliveIds(stores).filter((id) => pd.storeRecord(id)?.meta.state === 'up')
      expectBalanced(ids.map((id) => stores.peerCount(id)))
      await expectIdle(stores)
      await pd.close()
    })
  })

  it('isolates replicas by their labels', async () => {
    await forSeeds(20, async (_seed, random) => {
      const zones = (id: StoreId) => [{ key: 'zone', value: `z${id % 3}` }]
      const { sample, stores, pd } = await cluster(random, { locationLabels: ['zone'] })
      await stores.start(6, 4 + randomBelow(random, 10), 1, zones)
      await settle(sample, stores)
      expectReplicated(sample, stores)
      for (const { region } of stores.regions.values()) {
        expect(new Set(region.peers.map(({ storeId }) => storeId % 3)).size).toBe(3)
      }
      await expectIdle(stores)
      await pd.close()
    })
  })

  it('merges small adjacent regions until none qualifies', async () => {
    await forSeeds(20, async (_seed, random) => {
      const { sample, stores, pd } = await cluster(random, {
        maxMergeRegionSizeMiB: 20,
        splitMergeIntervalMs: 60_000,
      })
      await stores.start(4, 8 + randomBelow(random, 10), 3)
      const before = stores.regions.size
      await run(stores, 2 * minuteSteps)
      await settle(sample, stores)
      expectReplicated(sample, stores)
      const sizes = [...stores.regions.values()].map(({ sizeMiB }) => sizeMiB)
      expect(sizes.filter((sizeMiB) => sizeMiB <= 20).length).toBe(0)
      expect(stores.regions.size).toBeLessThanOrEqual(before)
      expect(pd.regions.count).toBe(stores.regions.size)
      await expectIdle(stores)
      await pd.close()
    })
  })
})
