import { NotLeaderError, type StoreId, seededRandom } from '@stratakv/core'
import { afterEach, describe, expect, it } from 'vitest'
import { defaultRaftStoreOptions, type PeerMessage, type RaftStoreOptions } from '../../src/index.ts'
import { text } from './scenario.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

const { baseTickMs, leaseMs, failureTimeoutMs, hibernation } = defaultRaftStoreOptions
/** Raft's own timers need this long or longer, so whatever happens sooner is the work of the failure detector. */
const electionTimeoutMs = 10_000
/** For this long after a leader's last message, or after a restart, a voter refuses to vote. It outlasts a lease. */
const holdMs = 1650
/** The detector's resolution, and a few round trips. */
const slackMs = 400
const defaultRegionCount = 8
const put = { type: 'put', cf: 'default', key: text('~'), value: text('value') } as const

let cluster: SimulatedCluster
let regionIds: number[]

afterEach(async () => {
  for (const { store } of cluster.stores) expect(store.failure).toBeUndefined()
  await cluster.clock.settle(cluster.close(), 600_000)
})

/** Starts three stores with the default timeouts. Store 1 leads all regions, and they hibernate. */
async function start({ regionCount = defaultRegionCount } = {}): Promise<void> {
  cluster = await SimulatedCluster.start(seededRandom(1), {
    storeCount: 3,
    options: { baseTickMs, leaseMs, failureTimeoutMs, hibernation },
  })
  await run(3000)
  await cluster.clock.settle(cluster.leaderOf(1)!.replica.transferLeader(101), 1000)
  await run(1000)

  const requests = Array.from({ length: regionCount - 1 }, (_, at) => {
    const regionId = 1000 + 4 * at
    return { splitKey: text(`${regionId}`), regionId, peerIds: [1, 2, 3].map((id) => regionId + id) }
  })
  regionIds = [1, ...requests.map(({ regionId }) => regionId)]
  const { replica } = cluster.leaderOf(1)!
  const body = { type: 'split', requests, rightDerive: true } as const
  if (regionCount > 1) await cluster.clock.settle(replica.propose({ epoch: replica.region.epoch, body }), 1000)
  await run(3 * electionTimeoutMs)
  expect(leaderCount(1)).toBe(regionCount)
}

const run = (ms: number) => cluster.clock.advance(ms)
const on = (storeId: StoreId) => cluster.store(storeId)!
const replicaOn = (storeId: StoreId, regionId = 1) => on(storeId).store.replicas.get(regionId)!
const leaderCount = (storeId: StoreId) => regionIds.filter((id) => replicaOn(storeId, id).hasAppliedCurrentTerm).length
/** The number of regions that store 2 or 3 leads. */
const leadersOutsideStore1 = () => leaderCount(2) + leaderCount(3)
const terms = () => regionIds.map((id) => replicaOn(2, id).term)

/** Lets time pass while a client keeps writing to region 1 on store 1. */
async function keepWriting(ms: number): Promise<void> {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 50) {
    on(1)
      .kv.write({ regionId: 1 }, [put])
      .catch(() => {})
    await run(50)
  }
}

function isolate(storeId: StoreId): void {
  cluster.network.cut([storeId], [1, 2, 3])
  cluster.network.cut([1, 2, 3], [storeId])
}

describe('the regions of a store get new leaders', () => {
  it('one failure timeout after it has fallen silent, and the other stores share them', async () => {
    await start({ regionCount: 40 })
    isolate(1)
    await run(failureTimeoutMs + slackMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
    expect(Math.min(leaderCount(2), leaderCount(3)), 'the smaller share').toBeGreaterThanOrEqual(15)
  })

  it('in half of that time if its connections have broken', async () => {
    await start()
    await cluster.crashStore(1)
    for (const { store } of cluster.stores) store.reportUnreachable(1)
    await run(failureTimeoutMs / 2 + slackMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
  })

  it('if it restarts before it is suspected', async () => {
    await start()
    await cluster.crashStore(1)
    ;(await cluster.startStore(1)).store.broadcastWakeUp()
    // That is too early for the other stores to suspect it.
    await run(failureTimeoutMs / 4 + slackMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
  })

  it('if it can send but not receive', async () => {
    await start()
    cluster.network.cut([2, 3], [1])
    await keepWriting(1.25 * failureTimeoutMs + holdMs + slackMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
  })

  it('if its log disk hangs, even during a handover that waits for that disk', async () => {
    await start()
    on(1).store.observe({ beforeHandover: (_, write) => write([put]) })
    on(1).engines.logDisk.latencyMs = 100_000
    replicaOn(1)
      .transferLeader(102)
      .catch(() => {})
    await keepWriting(1.25 * failureTimeoutMs + holdMs + slackMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
    expect(leaderCount(1)).toBe(0)
  })

  it('and meanwhile a leader on a hung disk sends clients to the other peers', async () => {
    await start()
    on(1).engines.logDisk.latencyMs = 100_000
    await keepWriting(failureTimeoutMs + 2 * slackMs)
    expect(replicaOn(1).isLeader).toBe(true)
    await expect(on(1).kv.write({ regionId: 1 }, [put])).rejects.toEqual(new NotLeaderError(1, undefined))
  })

  it('if its engine hangs for three failure timeouts', async () => {
    await start()
    const { engine } = on(1).engines
    const write = engine.write.bind(engine)
    const { promise: recovered, resolve: recover } = Promise.withResolvers<void>()
    engine.write = (...args) => recovered.then(() => write(...args))
    await keepWriting(2.5 * failureTimeoutMs)
    expect(leadersOutsideStore1()).toBe(0)
    await keepWriting(failureTimeoutMs + holdMs)
    expect(leadersOutsideStore1()).toBe(regionIds.length)
    recover()
  })

  it('if only the voter that is not preferred has the whole log', async () => {
    for (const { behind, current } of [
      { behind: 2, current: 3 },
      { behind: 3, current: 2 },
    ]) {
      await start({ regionCount: 1 })
      cluster.network.isLost = ({ to }) => to.storeId === behind
      await cluster.clock.settle(on(1).kv.write({ regionId: 1 }, [put]), 1000)
      isolate(1)
      cluster.network.isLost = () => false
      await run(failureTimeoutMs + slackMs)
      expect(leaderCount(current)).toBe(1)
    }
  })

  it('in one term, although clients ask both voters and the network reorders messages', async () => {
    await start({ regionCount: 100 })
    const before = terms()
    cluster.network.latencyMs = 30
    isolate(1)
    while (leadersOutsideStore1() < regionIds.length) {
      for (const regionId of regionIds)
        for (const id of [2, 3])
          if (!replicaOn(id, regionId).isLeader) expect(() => on(id).kv.snapshot({ regionId })).toThrow()
      await run(50)
    }
    expect(terms()).toEqual(before.map((term) => term + 1))
  })

  it('first where a client asks', async () => {
    await start({ regionCount: 600 })
    cluster.network.latencyMs = 20
    isolate(1)
    while (leadersOutsideStore1() === 0) await run(10)
    const regionId = regionIds.findLast((id) => [2, 3].every((store) => replicaOn(store, id).isHibernating))!

    expect(() => on(2).kv.snapshot({ regionId })).toThrow(new NotLeaderError(regionId, undefined))
    await run(300)
    expect(replicaOn(2, regionId).isLeader).toBe(true)
    expect(leadersOutsideStore1(), 'at least 100 other regions still wait').toBeLessThan(regionIds.length - 100)
  })
})

describe('no election starts', () => {
  it.each<[string, () => void]>([
    ['one link is broken', () => [cluster.network.cut([1], [2]), cluster.network.cut([2], [1])]],
    ['a follower is cut off', () => isolate(2)],
    ['the network is slow', () => (cluster.network.latencyMs = 300)],
    ['all disks stall', () => cluster.stores.map(({ engines }) => (engines.logDisk.latencyMs = 20_000))],
  ])('if %s', async (_, inject) => {
    await start()
    const before = terms()
    inject()
    await keepWriting(4 * failureTimeoutMs)
    cluster.network.heal()
    await run(failureTimeoutMs)
    expect(terms()).toEqual(before)
  })

  it('if the leader is silent for less than the timeout', async () => {
    await start()
    const before = terms()
    for (let count = 0; count < 10; count++) {
      isolate(1)
      await run(0.75 * failureTimeoutMs)
      cluster.network.heal()
      await run(1010)
    }
    expect(terms()).toEqual(before)
  })
})

describe('when all stores restart', () => {
  it('none waits to hand its leaders to another', async () => {
    await start()
    for (const { store } of cluster.stores) store.markStopping()
    await run(10)
    const startedAt = cluster.clock.now()
    await cluster.clock.settle(on(1).store.evictLeaders(5000), 5000)
    expect(cluster.clock.now() - startedAt).toBeLessThan(slackMs)
    expect(leaderCount(1)).toBe(regionIds.length)
  })

  it.each([
    { hasLegacyStores: false, waitMs: holdMs },
    { hasLegacyStores: true, waitMs: electionTimeoutMs },
  ])('the regions have leaders after $waitMs ms, and not before', async ({ hasLegacyStores, waitMs }) => {
    await start()
    for (const id of [1, 2, 3]) await cluster.crashStore(id)
    const startedAt = cluster.clock.now()
    for (const id of [1, 2, 3]) await cluster.startStore(id, { hasLegacyStores })
    await run(startedAt + waitMs - 1 - cluster.clock.now())
    expect(leaderCount(1) + leadersOutsideStore1()).toBe(0)
    await run(failureTimeoutMs / 4 + slackMs)
    expect(leaderCount(1) + leadersOutsideStore1()).toBe(regionIds.length)
  })
})

describe('a lease ends before another leader is elected', () => {
  const hasLease = () => replicaOn(1).reads.canReadLocally(cluster.clock.now())

  async function renewLease(): Promise<void> {
    await cluster.clock.settle(on(1).kv.write({ regionId: 1 }, [put]), 1000)
  }

  async function restart(storeId: StoreId, options: Partial<RaftStoreOptions> = {}): Promise<void> {
    await cluster.crashStore(storeId)
    await cluster.startStore(storeId, options)
  }

  /**
   * Cuts off store 1, and lets the others campaign all the time until one wins. Checks that store 1 has no lease by
   * then, and returns how long the election took.
   */
  async function expectDeposedWithoutLease(): Promise<number> {
    isolate(1)
    const startedAt = cluster.clock.now()
    while (!replicaOn(2).isLeader && !replicaOn(3).isLeader) {
      for (const id of [2, 3]) replicaOn(id).forgetLeader()
      for (const id of [2, 3]) if (cluster.clock.now() - replicaOn(id).termStartedAt > 100) replicaOn(id).campaign()
      await run(5)
    }
    expect(hasLease(), 'the old leader has a lease').toBe(false)
    return cluster.clock.now() - startedAt
  }

  /** Makes the messages from this store look like those of version 0.2.0. */
  function downgrade(storeId: StoreId): void {
    for (const { store } of cluster.stores) {
      const receive = store.receive.bind(store)
      store.receive = (message: PeerMessage) => {
        const { from, status } = message
        receive(
          from.storeId === storeId && status ? { ...message, status: { ...status, leaseMs: undefined } } : message,
        )
      }
    }
  }

  it('however early the others campaign', async () => {
    await start({ regionCount: 1 })
    await renewLease()
    expect(hasLease()).toBe(true)
    await expectDeposedWithoutLease()
  })

  it('if the voters have a shorter lease and election timeout', async () => {
    await start({ regionCount: 1 })
    for (const id of [2, 3]) await restart(id, { baseTickMs: 50, leaseMs: 200 })
    await run(holdMs - 100)
    await renewLease()
    expect(hasLease()).toBe(true)
    expect(await expectDeposedWithoutLease()).toBeLessThan(leaseMs / 2)
  })

  it('if the voters restart with such settings', async () => {
    await start({ regionCount: 1 })
    await renewLease()
    isolate(1)
    for (const id of [2, 3]) await restart(id, { baseTickMs: 10, leaseMs: 0 })
    expect(hasLease()).toBe(true)
    await expectDeposedWithoutLease()
  })

  it('if the leader runs version 0.2.0, whose lease is 9 s', async () => {
    await start({ regionCount: 1 })
    downgrade(1)
    await renewLease()
    expect(await expectDeposedWithoutLease()).toBeGreaterThan(9000)
  })

  it('because a voter of version 0.2.0 backs none', async () => {
    await start({ regionCount: 1 })
    downgrade(2)
    await renewLease()
    expect(hasLease()).toBe(false)
  })

  it("if the leader's monotonic clock stops", async () => {
    await start({ regionCount: 1 })
    await renewLease()
    const stoppedAt = cluster.clock.now()
    await expectDeposedWithoutLease()
    expect(replicaOn(1).reads.canReadLocally(stoppedAt)).toBe(false)
  })

  it('in a region that is split off, because the parent has none until it has applied the split', async () => {
    await start({ regionCount: 1 })
    await renewLease()
    on(1).engines.logDisk.latencyMs = 1000
    const requests = [{ splitKey: text('m'), regionId: 2, peerIds: [201, 202, 203] }]
    const { epoch } = replicaOn(1).region
    replicaOn(1)
      .propose({ epoch, body: { type: 'split', requests, rightDerive: true } })
      .catch(() => {})
    await run(100)
    expect(replicaOn(2, 2).isInitialized, 'a follower has applied the split').toBe(true)
    expect(hasLease()).toBe(false)
  })
})
