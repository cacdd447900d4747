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

function write(s: Scenario, change: Modify, regionId: RegionId = 1): Promise<void> {
  const { kv } = s.cluster.leaderOf(regionId)!.store
  return s.cluster.clock.settle(kv.write({ regionId, addsData: change.type === 'put' }, [change]), 10 * electionMs)
}

const put = (s: Scenario, key: string, regionId?: RegionId) =>
  write(s, { type: 'put', cf: 'default', key: text(key), value: new Uint8Array(valueBytes) }, regionId)
const remove = (s: Scenario, key: string) => write(s, { type: 'delete', cf: 'default', key: text(key) })

async function putMany(s: Scenario, count: number, prefix = 'a', regionId?: RegionId): Promise<void> {
  for (let index = 0; index < count; index++) await put(s, `${prefix}${index}`, regionId)
}

/** Makes each write of a store's engine take 100 ms. Returns a function that undoes it. */
function slowDownApply(s: Scenario, storeId: StoreId): () => void {
  const { engine } = s.on(storeId).engines
  const { write: fastWrite } = engine
  engine.write = (batch, options) => sleep(s.cluster.clock, 100).then(() => fastWrite(batch, options))
  return () => {
    engine.write = fastWrite
  }
}

async function fillDisk(s: Scenario, storeId: StoreId): Promise<void> {
  s.on(storeId).diskSpace.report(reserveBytes - 1)
  await s.run(500)
}

describe('the Raft log', () => {
  it('stays within its size limit while a peer is down', async () => {
    const s = await start({ maxBytes: 20 * valueBytes })
    await s.cluster.crashStore(3)
    await s.run()
    await putMany(s, 30)
    await s.run(600)
    expect(s.replica(1)!.log.sizeBytes).toBeLessThan(20 * valueBytes)
    expect(s.replica(2)!.log.sizeBytes).toBeLessThan(20 * valueBytes)

    await s.run(3000)
    expect(s.replica(1)!.log.sizeBytes, 'once the peer needs a snapshot anyway').toBeLessThan(valueBytes)
    await s.cluster.startStore(3)
    await s.until(() => s.value(3, 'a29'))
    await s.end()
  })

  it('is kept for a peer that is down, as long as it is within its limits', async () => {
    const s = await start()
    await s.cluster.crashStore(3)
    await putMany(s, 60)
    await s.run(5000)
    await s.cluster.startStore(3)
    await s.until(() => s.value(3, 'a59'))
    expect(s.cluster.network.snapshotCount).toBe(0)
    await s.end()
  })

  it("is cut in the longest regions when the store's total is too large", async () => {
    const s = await start({ maxStoreBytes: 30 * valueBytes })
    await s.split()
    await s.cluster.crashStore(3)
    await putMany(s, 10, 'n', 2)
    await putMany(s, 25)
    await s.run()
    expect(s.replica(2, 1)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    expect(s.replica(2, 2)!.log.sizeBytes).toBeGreaterThan(10 * valueBytes)
    await s.end()
  })

  it.each([
    ['the leader', 1],
    ['a follower', 2],
  ])('is compacted early when %s is short of space', async (_, storeId) => {
    const s = await start({ maxStoreBytes: 40 * valueBytes })
    await s.cluster.crashStore(3)
    await putMany(s, 20)
    await fillDisk(s, storeId)
    await s.run()
    expect(s.replica(storeId)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    await s.end()
  })

  it("is cut when a follower's store has a lower limit than its leader's", async () => {
    const s = await start()
    await s.cluster.crashStore(3)
    s.on(2).store.setLogGc({ ...anyStoreOptions({ storeId: 2 }).logGc, maxStoreBytes: 10 * valueBytes })
    await putMany(s, 20)
    await s.run()
    expect(s.replica(2)!.log.sizeBytes).toBeLessThan(2 * valueBytes)
    await s.end()
  })

  it('stays bounded, on disk and in memory, on a follower that applies slowly', async () => {
    const s = await start({ maxBytes: 20 * valueBytes })
    const speedUp = slowDownApply(s, 3)
    for (let index = 0; index < 150; index++) {
      await put(s, `a${index}`)
      const { log, progress } = s.replica(3)!
      expect(log.bytesBetween(progress.applied.index, log.lastIndex())).toBeLessThan(20 * valueBytes)
    }
    speedUp()
    await s.until(() => s.value(3, 'a149'))
    await s.end()
  })

  it('keeps being replicated to a slow follower that the quorum needs', async () => {
    const s = await start({ maxBytes: 8 * valueBytes })
    slowDownApply(s, 3)
    await s.cluster.crashStore(2)
    await putMany(s, 30)
    await s.until(() => s.value(3, 'a29'))
    await s.end()
  })
})

describe('a replica with a backlog to apply', () => {
  async function startWithBacklog(): Promise<Scenario> {
    const s = await start()
    await s.cluster.crashStore(3)
    await putMany(s, 80)
    await s.cluster.startStore(3)
    slowDownApply(s, 3)
    await s.until(() => s.replica(3)!.log.lastIndex() === s.leader().log.lastIndex())
    return s
  }

  it('gets the leadership only once it has applied it', async () => {
    const s = await startWithBacklog()
    const { clock } = s.cluster
    const transferred = transferWhenReady(s.leader(), 103, clock, 60_000)
    await clock.settle(transferred, 60_000)
    expect(await s.value(3, 'a79')).toBeDefined()
    await s.until(() => s.replica(3)!.isLeader)
    await s.end()
  })

  it('is passed over when the leader shuts down', async () => {
    const s = await startWithBacklog()
    s.cluster.network.isLost = ({ from, message }) => from.storeId === 2 && message.type === 'heartbeat-response'
    await put(s, 'last')
    await s.cluster.clock.settle(s.on(1).store.evictLeaders(1000), electionMs)
    expect(s.replica(3)!.isLeader).toBe(false)
    await s.end()
  })

  it('is pending, and its store reports the backlog, until it has applied it', async () => {
    const s = await startWithBacklog()
    await s.run(500)
    expect(s.leader().pendingPeers).toMatchObject([{ id: 103 }])
    await s.until(() => s.on(3).store.health.state === 'normal')
    expect(await s.value(3, 'a79')).toBeDefined()
    await s.until(() => s.leader().pendingPeers.length === 0)
    await s.end()
  })

  it('passes the leadership on if it wins an election', async () => {
    const s = await startWithBacklog()
    await s.leader().transferLeader(103)
    await s.until(() => s.replica(3)!.isLeader)
    await s.cluster.crashStore(1)
    await s.until(() => s.replica(2)!.hasAppliedCurrentTerm)
    expect(await s.value(3, 'a79'), 'the backlog is still there').toBeUndefined()
    await s.end()
  })
})

it('a restarted store that hears from no leader has no backlog, but has not caught up either', async () => {
  const s = await start()
  await s.cluster.crashStore(3)
  await put(s, 'a')
  s.cluster.network.isLost = ({ to }) => to.storeId === 3
  await s.cluster.startStore(3)
  await s.run(3 * electionMs)
  const { store } = s.on(3)
  expect(store.health.state).toBe('normal')
  expect(store.hasCaughtUp()).toBe(false)

  s.cluster.network.isLost = () => false
  await s.until(() => store.hasCaughtUp())
  await s.end()
})

it('a leader whose store applies far too slowly passes the leadership on', async () => {
  const s = await start()
  slowDownApply(s, 1)
  const change = { type: 'put', cf: 'default', key: text('a'), value: new Uint8Array(valueBytes) } as const
  for (let count = 0; count < 50; count++)
    s.on(1)
      .kv.write({ regionId: 1 }, [change])
      .catch(() => {})
  await s.until(() => !s.replica(1)!.isLeader)
  expect(s.on(1).store.health.state).toBe('backlogged')
  await s.end()
})

it('a region that two stores keep giving up reaches the third', async () => {
  const s = await start()
  // Until then, the peer that has been up the longest is preferred.
  await s.run(10_000)
  const leaders = new Set<StoreId>()
  for (let count = 0; count < 3; count++) {
    const { id, store } = s.cluster.leaderOf(1)!.store
    leaders.add(id)
    await s.cluster.clock.settle(store.evictLeaders(1000, new Set([1])), electionMs)
    await s.run()
  }
  expect([...leaders].sort()).toEqual([1, 2, 3])
  await s.end()
})

it('a write does not overtake one that waits for disk space to be reclaimed', async () => {
  const s = await start()
  const { diskSpace, kv } = s.on(1)
  const reclaimMs = 100
  diskSpace.setReclaimer(() => sleep(s.cluster.clock, reclaimMs))
  diskSpace.report(reserveBytes - 1)
  diskSpace.recordWrite(reserveBytes / 10)
  const commit = kv.write({ regionId: 1 }, [{ type: 'put', cf: 'write', key: text('k'), value: text('v') }])
  diskSpace.renewReserve()
  const deletion = kv.write({ regionId: 1 }, [{ type: 'delete-range', cf: 'write', start: text('a'), end: text('z') }])
  await s.cluster.clock.settle(Promise.all([commit, deletion]), electionMs)
  await s.run()
  expect(await s.on(1).engines.engine.get('write', text('zk'))).toBeUndefined()
  await s.end()
})

describe('a write that waits for disk space to be reclaimed', () => {
  const commit: Modify = { type: 'put', cf: 'write', key: text('k'), value: text('v') }

  it('waits for no further compaction after the time limit', async () => {
    const s = await start()
    const { store, kv, diskSpace, engines } = s.on(1)
    const { engine } = engines
    const compactionMs = 3000
    let compactionCount = 0
    engine.compactRange = () => {
      compactionCount++
      return sleep(s.cluster.clock, compactionMs)
    }
    const measure = async () => ({ capacityBytes: GiB(1), availableBytes: reserveBytes - 1 })
    const monitor = new DiskMonitor(
      { store, engine, diskSpaceGuard: diskSpace, logger: silentLogger(), diskSpace: measure },
      0,
    )
    await fillDisk(s, 1)
    // It leaves a range to compact in each of three column families.
    await remove(s, 'a')
    await s.run(100)

    diskSpace.recordWrite(reserveBytes / 10)
    await s.cluster.clock.settle(kv.write({ regionId: 1 }, [commit]), 10 * compactionMs)
    expect(compactionCount).toBe(1)
    await monitor.close()
    await s.end()
  })

  it('goes on even if entries from other leaders make the next reclaim due', async () => {
    const s = await start()
    const { diskSpace, kv } = s.on(1)
    let reclaimCount = 0
    diskSpace.setReclaimer(async () => {
      await sleep(s.cluster.clock, 100)
      diskSpace.recordWrite(reserveBytes / 10)
      diskSpace.report(0.7 * reserveBytes)
      reclaimCount++
    })
    diskSpace.report(reserveBytes - 1)
    diskSpace.recordWrite(reserveBytes / 10)

    await s.cluster.clock.settle(kv.write({ regionId: 1 }, [commit]), electionMs)
    expect(reclaimCount).toBe(1)
    await s.end()
  })
})

it('a follower is current again after an unsafe recovery has shortened the log', () => {
  const lag = new ApplyLag()
  lag.onLeaderMessage(1000, 500, 0)
  lag.onLeaderMessage(501, 501, 60_000)
  expect(lag.state(60_000)).toBe('current')
})

describe('a follower whose disk is nearly full', () => {
  it('gets no new data, and catches up when there is space', async () => {
    const s = await start()
    await fillDisk(s, 3)
    const lastIndex = s.replica(3)!.log.lastIndex()
    await putMany(s, 20)
    await s.run()
    expect(s.replica(3)!.log.lastIndex()).toBe(lastIndex)

    s.on(3).diskSpace.report(GiB(10))
    await s.until(() => s.value(3, 'a19'))
    await s.end()
  })

  it('gets no new data from a new leader either', async () => {
    const s = await start()
    await fillDisk(s, 3)
    await putMany(s, 100)
    await s.leader().transferLeader(102)
    await s.run()
    expect(await s.value(3, 'a0')).toBeUndefined()
    await s.end()
  })

  it('gets deletions', async () => {
    const s = await start()
    await put(s, 'a')
    await fillDisk(s, 3)
    await remove(s, 'a')
    await s.until(async () => (await s.value(3, 'a')) === undefined)
    await s.end()
  })

  it('makes the region reject new data, but not deletions, if the quorum needs it', async () => {
    const s = await start()
    await fillDisk(s, 3)
    await putMany(s, 5)
    await s.cluster.crashStore(2)
    await s.run()
    await expect(put(s, 'b')).rejects.toThrow(StoreDiskFullError)
    await remove(s, 'a0')
    await s.end()
  })

  it('is not left out in favour of a follower that has no room for its snapshot', async () => {
    const s = await start({ maxBytes: 10 * valueBytes })
    await s.cluster.crashStore(3)
    await putMany(s, 30)
    await s.run()
    await s.cluster.startStore(3)
    s.on(3).diskSpace.report(reserveBytes + valueBytes)
    await fillDisk(s, 2)
    await s.run()
    await expect(put(s, 'b')).rejects.toThrow(StoreDiskFullError)
    await remove(s, 'a0')
    await s.end()
  })

  it('lets a new leader serve reads, and makes it reject the writes that it would drop', async () => {
    const s = await start()
    s.on(3).diskSpace.report(0)
    await s.cluster.crashStore(1)
    await s.until(() => s.cluster.leaderOf(1)?.replica.hasAppliedCurrentTerm)
    await s.run()
    await expect(remove(s, 'a')).rejects.toThrow(StoreDiskFullError)
    await s.end()
  })

  it('drops entries before its reserve is gone, whatever the leader sends', async () => {
    const s = await start()
    await fillDisk(s, 3)
    for (let index = 0; index < 120; index++) await remove(s, `${index}`.padEnd(valueBytes))
    expect(s.on(3).diskSpace.availableBytes).toBeGreaterThan(reserveBytes / 5)
    await s.end()
  })

  it('accepts a snapshot only if it is smaller than its data', async () => {
    const s = await start()
    await putMany(s, 10)
    await fillDisk(s, 3)
    await putMany(s, 30, 'b')
    const collectGarbage = async () => {
      for (const { store } of s.cluster.stores) await s.cluster.clock.settle(store.reclaimer.reclaimAll(), electionMs)
      await s.run()
    }
    await collectGarbage()
    expect(String(s.cluster.network.rejections[0])).toContain('no room')
    expect(s.cluster.network.rejections, 'offers after each heartbeat').toHaveLength(1)
    expect(await s.value(3, 'b0')).toBeUndefined()

    await write(s, { type: 'delete-range', cf: 'default', start: text('a'), end: text('b9') })
    await collectGarbage()
    await s.run()
    expect(await s.value(3, 'a0')).toBeUndefined()
    expect(await s.value(3, 'b9')).toBeDefined()
    await s.end()
  })
})
