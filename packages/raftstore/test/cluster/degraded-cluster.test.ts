// @module-tag slow
import {
  GiB,
  KiB,
  type Modify,
  type RegionId,
  StoreDiskFullError,
  type StoreId,
  silentLogger,
  sleep,
} from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { ApplyLag } from '../../src/replica/apply-lag.ts'
import { transferWhenReady } from '../../src/store/leader-eviction.ts'
import type { StoreLogGcOptions } from '../../src/store/log-gc-driver.ts'
import { DiskMonitor } from '../../src/worker/disk-monitor.ts'
import { anyStoreOptions } from '../store-fixture.ts'
import { electionMs, Scenario, text } from './scenario.ts'
import { reserveBytes } from './simulated-cluster.ts'

const valueBytes = KiB(4)

function start(logGc: Partial<StoreLogGcOptions> = {}): Promise<Scenario> {
  const options = { logGc: { ...anyStoreOptions({ storeId: 1 }).logGc, ...logGc }, maxApplyBatchBytes: valueBytes }
  return Scenario.start({ storeCount: 3, options })
}

function write(scenario: Scenario, change: Modify, regionId: RegionId = 1): Promise<void> {
  const { kv } = scenario.cluster.leaderOf(regionId)!.store
  return scenario.cluster.clock.settle(
    kv.write({ regionId, addsData: change.type === 'put' }, [change]),
    10 * electionMs,
  )
}

const put = (scenario: Scenario, key: string, regionId?: RegionId) =>
  write(scenario, { type: 'put', cf: 'default', key: text(key), value: new Uint8Array(valueBytes) }, regionId)
const remove = (scenario: Scenario, key: string) => write(scenario, { type: 'delete', cf: 'default', key: text(key) })

async function putMany(scenario: Scenario, count: number, prefix = 'a', regionId?: RegionId): Promise<void> {
  for (let index = 0; index < count; index++) await put(scenario, `${prefix}${index}`, regionId)
}

/** Makes each write of a store's engine take 100 ms. Returns a function that undoes it. */
function slowDownApply(scenario: Scenario, storeId: StoreId): () => void {
  const { engine } = scenario.on(storeId).engines
  const { write: fastWrite } = engine
  engine.write = (batch, options) => sleep(scenario.cluster.clock, 100).then(() => fastWrite(batch, options))
  return () => {
    engine.write = fastWrite
  }
}

/** Leaves a store just below its reserve, and lets its leader learn that. */
async function fillDisk(scenario: Scenario, storeId: StoreId): Promise<void> {
  scenario.on(storeId).diskSpace.report(reserveBytes - 1)
  await scenario.run(500)
}

describe('the Raft log', () => {
  it('stays within its size limit while a peer is down', async () => {
    const maxBytes = 20 * valueBytes
    const scenario = await start({ maxBytes })
    await scenario.cluster.crashStore(3)
    await scenario.run()
    await putMany(scenario, 30)
    await scenario.run(600)
    expect(scenario.replica(1)!.log.sizeBytes).toBeLessThan(maxBytes)
    expect(scenario.replica(2)!.log.sizeBytes).toBeLessThan(maxBytes)

    await scenario.run(3000)
    expect(scenario.replica(1)!.log.sizeBytes, 'once the peer needs a snapshot anyway').toBeLessThan(valueBytes)
    await scenario.cluster.startStore(3)
    await scenario.until(() => scenario.value(3, 'a29'))
    await scenario.end()
  })

  it('is kept for a peer that is down, as long as it is within its limits', async () => {
    const scenario = await start()
    await scenario.cluster.crashStore(3)
    await putMany(scenario, 60)
    await scenario.run(5000)
    await scenario.cluster.startStore(3)
    await scenario.until(() => scenario.value(3, 'a59'))
    expect(scenario.cluster.network.snapshotCount).toBe(0)
    await scenario.end()
  })

  it("is cut in the longest regions when the store's total is too large", async () => {
    const scenario = await start({ maxStoreBytes: 30 * valueBytes })
    await scenario.split()
    await scenario.cluster.crashStore(3)
    const [longRegion, shortRegion] = [1, 2]
    await putMany(scenario, 10, 'n', shortRegion)
    await putMany(scenario, 25, 'a', longRegion)
    await scenario.run()
    expect(scenario.replica(2, longRegion)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    expect(scenario.replica(2, shortRegion)!.log.sizeBytes).toBeGreaterThan(10 * valueBytes)
    await scenario.end()
  })

  it.each([
    ['the leader', 1],
    ['a follower', 2],
  ])('is compacted early when %s is short of space', async (_, storeId) => {
    const scenario = await start({ maxStoreBytes: 40 * valueBytes })
    await scenario.cluster.crashStore(3)
    await putMany(scenario, 20)
    await fillDisk(scenario, storeId)
    await scenario.run()
    expect(scenario.replica(storeId)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    await scenario.end()
  })

  it("is cut when a follower's store has a lower limit than its leader's", async () => {
    const scenario = await start()
    await scenario.cluster.crashStore(3)
    scenario.on(2).store.setLogGc({ ...anyStoreOptions({ storeId: 2 }).logGc, maxStoreBytes: 10 * valueBytes })
    await putMany(scenario, 20)
    await scenario.run()
    expect(scenario.replica(2)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    await scenario.end()
  })

  it('holds a bounded number of unapplied bytes on a follower that applies slowly', async () => {
    const maxBytes = 20 * valueBytes
    const scenario = await start({ maxBytes })
    const speedUp = slowDownApply(scenario, 3)
    for (let index = 0; index < 150; index++) {
      await put(scenario, `a${index}`)
      const { log, progress } = scenario.replica(3)!
      expect(log.bytesBetween(progress.applied.index, log.lastIndex()), 'unapplied bytes').toBeLessThan(maxBytes)
    }
    speedUp()
    await scenario.until(() => scenario.value(3, 'a149'))
    await scenario.end()
  })

  it('keeps being replicated to a slow follower that the quorum needs', async () => {
    const scenario = await start({ maxBytes: 8 * valueBytes })
    slowDownApply(scenario, 3)
    await scenario.cluster.crashStore(2)
    await putMany(scenario, 30)
    await scenario.until(() => scenario.value(3, 'a29'))
    await scenario.end()
  })
})

describe('a replica with a backlog to apply', () => {
  /** Store 3 has the keys `a0` to `a79` in its log, and applies them slowly. */
  async function startWithBacklog(): Promise<Scenario> {
    const scenario = await start()
    await scenario.cluster.crashStore(3)
    await putMany(scenario, 80)
    await scenario.cluster.startStore(3)
    slowDownApply(scenario, 3)
    await scenario.until(() => scenario.replica(3)!.log.lastIndex() === scenario.leader().log.lastIndex())
    return scenario
  }

  it('gets the leadership only once it has applied it', async () => {
    const scenario = await startWithBacklog()
    const { clock } = scenario.cluster
    const transferred = transferWhenReady(scenario.leader(), 103, clock, 60_000)
    await clock.settle(transferred, 60_000)
    expect(await scenario.value(3, 'a79')).toBeDefined()
    await scenario.until(() => scenario.replica(3)!.isLeader)
    await scenario.end()
  })

  it('is passed over when the leader shuts down', async () => {
    const scenario = await startWithBacklog()
    // Puts store 2 at a disadvantage: the leader learns its applied index only from its append responses.
    scenario.cluster.network.isLost = ({ from, message }) => from.storeId === 2 && message.type === 'heartbeat-response'
    await put(scenario, 'last')
    await scenario.cluster.clock.settle(scenario.on(1).store.evictLeaders(1000), electionMs)
    expect(scenario.replica(3)!.isLeader).toBe(false)
    expect(scenario.replica(2)!.isLeader).toBe(true)
    await scenario.end()
  })

  it('is pending, and its store reports the backlog, until it has applied it', async () => {
    const scenario = await startWithBacklog()
    await scenario.run(500)
    expect(scenario.leader().pendingPeers).toMatchObject([{ id: 103 }])
    await scenario.until(() => scenario.on(3).store.health.state === 'normal')
    expect(await scenario.value(3, 'a79')).toBeDefined()
    await scenario.until(() => scenario.leader().pendingPeers.length === 0)
    await scenario.end()
  })

  it('passes the leadership on if it wins an election', async () => {
    const scenario = await startWithBacklog()
    await scenario.leader().transferLeader(103)
    await scenario.until(() => scenario.replica(3)!.isLeader)
    await scenario.cluster.crashStore(1)
    await scenario.until(() => scenario.replica(2)!.hasAppliedCurrentTerm)
    expect(await scenario.value(3, 'a79'), 'the backlog is still there').toBeUndefined()
    await scenario.end()
  })
})

it('a restarted store that hears from no leader has no backlog, but has not caught up either', async () => {
  const scenario = await start()
  await scenario.cluster.crashStore(3)
  await put(scenario, 'a')
  scenario.cluster.network.isLost = ({ to }) => to.storeId === 3
  await scenario.cluster.startStore(3)
  await scenario.run(3 * electionMs)
  const { store } = scenario.on(3)
  expect(store.health.state).toBe('normal')
  expect(store.hasCaughtUp()).toBe(false)

  scenario.cluster.network.isLost = () => false
  await scenario.until(() => store.hasCaughtUp())
  await scenario.end()
})

it('a leader whose store applies far too slowly passes the leadership on', async () => {
  const scenario = await start()
  slowDownApply(scenario, 1)
  const change = { type: 'put', cf: 'default', key: text('a'), value: new Uint8Array(valueBytes) } as const
  for (let count = 0; count < 50; count++)
    scenario
      .on(1)
      .kv.write({ regionId: 1 }, [change])
      .catch(() => {})
  await scenario.until(() => !scenario.replica(1)!.isLeader)
  expect(scenario.on(1).store.health.state).toBe('backlogged')
  await scenario.end()
})

it('a region that two stores keep giving up reaches the third', async () => {
  const scenario = await start()
  // Until then, the peer that has been up the longest is preferred.
  await scenario.run(10_000)
  const leaders = new Set<StoreId>()
  for (let count = 0; count < 3; count++) {
    const { id, store } = scenario.cluster.leaderOf(1)!.store
    leaders.add(id)
    await scenario.cluster.clock.settle(store.evictLeaders(1000, new Set([1])), electionMs)
    await scenario.run()
  }
  expect([...leaders].sort()).toEqual([1, 2, 3])
  await scenario.end()
})

it('a write does not overtake one that waits for disk space to be reclaimed', async () => {
  const scenario = await start()
  const { diskSpace, kv } = scenario.on(1)
  const reclaimMs = 100
  diskSpace.setReclaimer(() => sleep(scenario.cluster.clock, reclaimMs))
  diskSpace.report(reserveBytes - 1)
  diskSpace.recordWrite(reserveBytes / 10)
  const commit = kv.write({ regionId: 1 }, [{ type: 'put', cf: 'write', key: text('k'), value: text('v') }])
  diskSpace.renewReserve()
  const deletion = kv.write({ regionId: 1 }, [{ type: 'delete-range', cf: 'write', start: text('a'), end: text('z') }])
  await scenario.cluster.clock.settle(Promise.all([commit, deletion]), electionMs)
  await scenario.run()
  // The range deletion was issued second, so it must have removed the key.
  expect(await scenario.on(1).engines.engine.get('write', text('zk'))).toBeUndefined()
  await scenario.end()
})

describe('a write that waits for disk space to be reclaimed', () => {
  const commit: Modify = { type: 'put', cf: 'write', key: text('k'), value: text('v') }

  it('waits for no further compaction after the time limit', async () => {
    const scenario = await start()
    const { store, kv, diskSpace, engines } = scenario.on(1)
    const { engine } = engines
    const compactionMs = 3000
    let compactionCount = 0
    engine.compactRange = () => {
      compactionCount++
      return sleep(scenario.cluster.clock, compactionMs)
    }
    const measure = async () => ({ capacityBytes: GiB(1), availableBytes: reserveBytes - 1 })
    const monitor = new DiskMonitor(
      { store, engine, diskSpaceGuard: diskSpace, logger: silentLogger(), diskSpace: measure },
      0,
    )
    await fillDisk(scenario, 1)
    // It leaves a range to compact in each of three column families.
    await remove(scenario, 'a')
    await scenario.run(100)

    diskSpace.recordWrite(reserveBytes / 10)
    await scenario.cluster.clock.settle(kv.write({ regionId: 1 }, [commit]), 10 * compactionMs)
    expect(compactionCount).toBe(1)
    await monitor.close()
    await scenario.end()
  })

  it('goes on even if entries from other leaders make the next reclaim due', async () => {
    const scenario = await start()
    const { diskSpace, kv } = scenario.on(1)
    let reclaimCount = 0
    diskSpace.setReclaimer(async () => {
      await sleep(scenario.cluster.clock, 100)
      diskSpace.recordWrite(reserveBytes / 10)
      diskSpace.report(0.7 * reserveBytes)
      reclaimCount++
    })
    diskSpace.report(reserveBytes - 1)
    diskSpace.recordWrite(reserveBytes / 10)

    await scenario.cluster.clock.settle(kv.write({ regionId: 1 }, [commit]), electionMs)
    expect(reclaimCount).toBe(1)
    await scenario.end()
  })
})

it('a follower is current again after an unsafe recovery has shortened the log', () => {
  const lag = new ApplyLag()
  const before = { leaderApplied: 1000, applied: 500 }
  lag.onLeaderMessage(before.leaderApplied, before.applied, 0)
  const recoveredIndex = before.applied + 1
  lag.onLeaderMessage(recoveredIndex, recoveredIndex, 60_000)
  expect(lag.state(60_000)).toBe('current')
})

describe('a follower whose disk is nearly full', () => {
  it('gets no new data, and catches up when there is space', async () => {
    const scenario = await start()
    await fillDisk(scenario, 3)
    const lastIndex = scenario.replica(3)!.log.lastIndex()
    await putMany(scenario, 20)
    await scenario.run()
    expect(scenario.replica(3)!.log.lastIndex()).toBe(lastIndex)

    scenario.on(3).diskSpace.report(GiB(10))
    await scenario.until(() => scenario.value(3, 'a19'))
    await scenario.end()
  })

  it('gets no new data from a new leader either', async () => {
    const scenario = await start()
    await fillDisk(scenario, 3)
    await putMany(scenario, 100)
    await scenario.leader().transferLeader(102)
    await scenario.run()
    expect(await scenario.value(3, 'a0')).toBeUndefined()
    await scenario.end()
  })

  it('gets deletions', async () => {
    const scenario = await start()
    await put(scenario, 'a')
    await fillDisk(scenario, 3)
    await remove(scenario, 'a')
    await scenario.until(async () => (await scenario.value(3, 'a')) === undefined)
    await scenario.end()
  })

  it('makes the region reject new data, but not deletions, if the quorum needs it', async () => {
    const scenario = await start()
    await fillDisk(scenario, 3)
    await putMany(scenario, 5)
    await scenario.cluster.crashStore(2)
    await scenario.run()
    await expect(put(scenario, 'b')).rejects.toThrow(StoreDiskFullError)
    await remove(scenario, 'a0')
    await scenario.end()
  })

  it('is not left out in favour of a follower that has no room for its snapshot', async () => {
    const scenario = await start({ maxBytes: 10 * valueBytes })
    await scenario.cluster.crashStore(3)
    await putMany(scenario, 30)
    await scenario.run()
    await scenario.cluster.startStore(3)
    scenario.on(3).diskSpace.report(reserveBytes + valueBytes)
    await fillDisk(scenario, 2)
    await scenario.run()
    await expect(put(scenario, 'b')).rejects.toThrow(StoreDiskFullError)
    await remove(scenario, 'a0')
    await scenario.end()
  })

  it('lets a new leader serve reads, and makes it reject the writes that it would drop', async () => {
    const scenario = await start()
    scenario.on(3).diskSpace.report(0)
    await scenario.cluster.crashStore(1)
    await scenario.until(() => scenario.cluster.leaderOf(1)?.replica.hasAppliedCurrentTerm)
    await scenario.run()
    await expect(remove(scenario, 'a')).rejects.toThrow(StoreDiskFullError)
    await scenario.end()
  })

  it('drops entries before its reserve is gone, whatever the leader sends', async () => {
    const scenario = await start()
    await fillDisk(scenario, 3)
    for (let index = 0; index < 120; index++) await remove(scenario, `${index}`.padEnd(valueBytes))
    expect(scenario.on(3).diskSpace.availableBytes).toBeGreaterThan(reserveBytes / 5)
    await scenario.end()
  })

  it('accepts a snapshot only if it is smaller than its data', async () => {
    const scenario = await start()
    await putMany(scenario, 10)
    await fillDisk(scenario, 3)
    await putMany(scenario, 30, 'b')
    const collectGarbage = async () => {
      for (const { store } of scenario.cluster.stores)
        await scenario.cluster.clock.settle(store.reclaimer.reclaimAll(), electionMs)
      await scenario.run()
    }
    await collectGarbage()
    expect(String(scenario.cluster.network.rejections[0])).toContain('no room')
    expect(scenario.cluster.network.rejections, 'offers after each heartbeat').toHaveLength(1)
    expect(await scenario.value(3, 'b0')).toBeUndefined()

    await write(scenario, { type: 'delete-range', cf: 'default', start: text('a'), end: text('b9') })
    await collectGarbage()
    await scenario.run()
    expect(await scenario.value(3, 'a0')).toBeUndefined()
    expect(await scenario.value(3, 'b9')).toBeDefined()
    await scenario.end()
  })
})
