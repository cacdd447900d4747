import { builtInGcCaller, externalGcRecord, MalformedRecordError } from '@stratakv/cluster-records'
import { composeTimestamp, noTelemetry, sleep, type Timestamp } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, etcdRecords, neverExpires, openPlacementDriver } from '@stratakv/pd-server'
import { flushPromises, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { GcCoordinator, type ResolvedLocks, safePointCacheIntervalMs } from '../src/gc-coordinator.ts'

const startMs = 1_700_000_000_000
const minute = 60_000
const nothingLeft: ResolvedLocks = { resolvedCount: 0, oldestAliveStartTs: undefined }

let clock: SimulatedClock
let pd: EmbeddedPlacementDriver
let resolved: Timestamp[]
let resolve: (safePoint: Timestamp) => Promise<ResolvedLocks>
let lines: string[]
let isGcLeader: boolean
let coordinator: GcCoordinator

beforeEach(async () => {
  clock = simulatedClock({ unixMs: startMs })
  const random = seededRandom(5)
  pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  resolved = []
  lines = []
  isGcLeader = true
  resolve = async () => nothingLeft
  const note = (message: string) => lines.push(message)
  coordinator = new GcCoordinator(
    {
      clock,
      placementDriver: pd,
      records: etcdRecords(pd.etcd),
      isGcLeader: () => isGcLeader,
      telemetry: noTelemetry(),
      logger: { debug: note, info: note, warn: note, error: note },
      resolveLocksBefore(safePoint) {
        resolved.push(safePoint)
        return resolve(safePoint)
      },
    },
    { lifeTimeMs: 10 * minute, runIntervalMs: 10 * minute },
  )
})

afterEach(async () => {
  coordinator.close()
  await pd.close()
  clock.assertIdle()
})

/** The target safe point of a run `ms` after the start. */
const aimAt = (ms: number) => composeTimestamp(startMs + ms - 10 * minute, 0)

/** Runs GC once, advancing the clock as needed. */
async function run() {
  return clock.settle(coordinator.run(), safePointCacheIntervalMs)
}

describe('a run', () => {
  it('does not advance while the record of who manages GC is malformed', async () => {
    await pd.records.replace(externalGcRecord.name, 0, 'damaged')
    await expect(run()).rejects.toThrow(MalformedRecordError)
    expect(pd.gc.gcSafePoint).toBe(0n)
  })

  it('resolves locks, publishes the safe point to clients, waits for their caches, and then publishes it to stores', async () => {
    const running = coordinator.run()
    await flushPromises()
    const target = aimAt(0)
    expect(resolved).toEqual([target])
    expect([pd.gc.txnSafePoint, pd.gc.gcSafePoint]).toEqual([target, 0n])
    await clock.advance(safePointCacheIntervalMs - 1)
    expect(pd.gc.gcSafePoint).toBe(0n)
    await clock.advance(1)
    expect(await running).toEqual({ type: 'advanced', safePoint: target, resolvedLockCount: 0 })
    expect(pd.gc.gcSafePoint).toBe(target)
  })

  it('does not advance the safe point if locks could not be resolved', async () => {
    resolve = () => Promise.reject(new Error('a region does not respond'))
    await expect(coordinator.run()).rejects.toThrow('a region does not respond')
    expect([pd.gc.txnSafePoint, pd.gc.gcSafePoint]).toEqual([0n, 0n])
  })

  it('stops below a service safe point, and continues once it is removed', async () => {
    const backup = aimAt(-5 * minute)
    await pd.gc.updateServiceSafePoint('backup', backup, 3600n)
    expect(await run()).toMatchObject({ type: 'advanced', safePoint: backup })
    expect(await run()).toEqual({ type: 'blocked', safePoint: backup, blockedBy: 'service backup' })
    await pd.gc.updateServiceSafePoint('backup', backup, 0n)
    expect(await run()).toMatchObject({ type: 'advanced', safePoint: aimAt(safePointCacheIntervalMs) })
  })

  it('stops below a transaction that its client keeps alive', async () => {
    const oldest = aimAt(-3 * minute) + 7n
    resolve = async () => ({ resolvedCount: 2, oldestAliveStartTs: oldest })
    expect(await run()).toEqual({ type: 'advanced', safePoint: oldest - 1n, resolvedLockCount: 2 })
    expect(await run()).toEqual({ type: 'blocked', safePoint: oldest - 1n, blockedBy: `transaction ${oldest}` })
  })

  it('yields when another process has advanced the safe point since the last run', async () => {
    await run()
    const theirs = aimAt(0) + 1n
    await pd.gc.updateServiceSafePoint('gc_worker', theirs, neverExpires)
    await pd.updateGcSafePoint(theirs)
    await clock.advance(10 * minute)
    expect(await run()).toEqual({ type: 'external', safePoint: theirs })
    expect(resolved).toHaveLength(1)
    await clock.advance(10 * minute)
    expect(await run()).toEqual({ type: 'external', safePoint: theirs })
    await pd.gc.setExternal(false)
    await clock.advance(10 * minute)
    expect(await run()).toMatchObject({ type: 'advanced' })
  })

  it('yields to an application whose safe point is below the current one', async () => {
    await run()
    await pd.updateGcSafePoint(aimAt(-180 * minute))
    await clock.advance(10 * minute)
    expect(await run()).toEqual({ type: 'external', safePoint: aimAt(0) })
    expect(pd.gc.txnSafePoint).toBe(aimAt(0))
  })

  it('yields to an application that appears in the middle of a run', async () => {
    const running = coordinator.run()
    await clock.advance(1000)
    const theirs = await pd.updateGcSafePoint(aimAt(-180 * minute))
    expect(await clock.settle(running, safePointCacheIntervalMs)).toEqual({ type: 'external', safePoint: theirs })
  })

  it("never advances past the resolved locks, even if the clients' safe point is higher", async () => {
    await pd.gc.advanceTxnSafePoint(aimAt(5 * minute))
    expect(await run()).toMatchObject({ type: 'advanced', safePoint: aimAt(0) })
  })
})

describe('with TiDB', () => {
  const registration = '/tidb/server/info/1'
  const register = async () => {
    await pd.records.replace(registration, 0, '{}')
    await flushPromises()
  }
  const depart = async () =>
    pd.records.replace(registration, (await pd.records.read(registration))[0]!.revision, undefined)
  /** The safe point that TiDB's GC gets when it asks for `safePoint`. */
  const allowedToTidb = async (safePoint: Timestamp) =>
    (await pd.updateServiceSafePoint('gc_worker', safePoint, Number.POSITIVE_INFINITY)).safePoint

  it('deletes nothing from its registration on, even if it makes no GC call and then stops', async () => {
    await register()
    expect(await run()).toMatchObject({ type: 'limited' })
    await depart()
    await clock.advance(120 * minute)
    expect(await run()).toMatchObject({ type: 'limited' })
    expect([pd.gc.txnSafePoint, pd.gc.gcSafePoint]).toEqual([0n, 0n])
  })

  it('publishes no safe point if it registers while locks are resolved', async () => {
    resolve = () => register().then(() => nothingLeft)
    expect(await coordinator.run()).toMatchObject({ type: 'external' })
    expect([pd.gc.txnSafePoint, pd.gc.gcSafePoint]).toEqual([0n, 0n])
  })

  it('does not let stores delete if it registers while the caches of clients expire', async () => {
    const running = coordinator.run()
    await clock.advance(1000)
    await register()
    expect(await clock.settle(running, safePointCacheIntervalMs)).toEqual({ type: 'external', safePoint: 0n })
  })

  it('resolves locks, and keeps its GC behind gc.life-time and live transactions', async () => {
    await run()
    await register()
    await clock.advance(5 * minute)
    expect(await allowedToTidb(await pd.timestamps(1))).toBe(aimAt(0))
    const alive = aimAt(minute)
    resolve = async () => ({ resolvedCount: 3, oldestAliveStartTs: alive })
    expect(await run()).toMatchObject({ type: 'limited', resolvedLockCount: 3 })
    expect(await allowedToTidb(await pd.timestamps(1))).toBe(alive - 1n)
    await pd.updateGcSafePoint(alive - 1n)
    resolve = async () => nothingLeft
    await run()
    expect(await allowedToTidb(await pd.timestamps(1))).toBe(aimAt(5 * minute + safePointCacheIntervalMs))
  })

  it('keeps the remaining history if its GC has already passed gc.life-time', async () => {
    await register()
    await clock.advance(120 * minute)
    const passed = await allowedToTidb(await pd.timestamps(1))
    await run()
    await clock.advance(minute)
    expect(await allowedToTidb(await pd.timestamps(1))).toBe(passed)
  })

  it('advances the safe point in the first run after it was resumed', async () => {
    await register()
    await run()
    await depart()
    await pd.gc.setExternal(false)
    await clock.advance(minute)
    expect(await run()).toMatchObject({ type: 'advanced', safePoint: aimAt(minute) })
  })
})

describe('the schedule', () => {
  it('runs a minute after the start, then at each interval, and logs the outcome', async () => {
    coordinator.start()
    await clock.advance(minute + safePointCacheIntervalMs)
    expect([resolved.length, pd.gc.gcSafePoint]).toEqual([1, aimAt(minute)])
    await clock.advance(10 * minute - 1)
    expect(resolved).toHaveLength(1)
    await clock.advance(1 + safePointCacheIntervalMs)
    expect(resolved).toHaveLength(2)
    expect(lines).toEqual(['advanced the GC safe point', 'advanced the GC safe point'])
  })

  it('runs only on the GC leader, and a new leader takes over within a minute', async () => {
    isGcLeader = false
    coordinator.start()
    await clock.advance(30 * minute)
    expect(resolved).toEqual([])
    // The previous leader's progress is not mistaken for external GC.
    await pd.updateGcSafePoint(aimAt(25 * minute), builtInGcCaller)
    isGcLeader = true
    await clock.advance(minute + safePointCacheIntervalMs)
    expect(resolved).toHaveLength(1)
    expect(lines).toEqual(['advanced the GC safe point'])
  })

  it('counts the time for which it is turned off as lag, unless an application manages GC', async () => {
    coordinator.update({ isEnabled: false, lifeTimeMs: 10 * minute, runIntervalMs: 10 * minute })
    coordinator.start()
    await clock.advance(31 * minute)
    expect(coordinator.lagMs).toBe(30 * minute)

    await pd.gc.setExternal(true)
    await clock.advance(minute)
    expect(coordinator.lagMs).toBe(0)
  })

  it('counts a pause between runs as lag once it is longer than the default interval', async () => {
    coordinator.update({ lifeTimeMs: 10 * minute, runIntervalMs: 600 * minute })
    coordinator.start()
    await clock.advance(minute + safePointCacheIntervalMs + 10 * minute)
    expect(coordinator.lagMs).toBe(0)
    await clock.advance(30 * minute)
    expect(coordinator.lagMs).toBe(30 * minute)
  })

  it('counts the time for which a run hangs as lag, until the next run has caught up', async () => {
    const hangMs = 30 * minute
    resolve = () => sleep(clock, hangMs).then(() => nothingLeft)
    coordinator.start()
    await clock.advance(minute + hangMs)
    expect(coordinator.lagMs, 'beyond the usual duration of a run').toBe(hangMs - safePointCacheIntervalMs)

    resolve = async () => nothingLeft
    await clock.advance(safePointCacheIntervalMs + minute)
    expect(pd.gc.gcSafePoint).toBe(aimAt(minute))
    expect(coordinator.lagMs, 'with the safe point from before the hang').toBe(hangMs)

    await clock.advance(10 * minute + safePointCacheIntervalMs)
    expect(coordinator.lagMs, 'after the next run').toBe(0)
  })

  it('retries a minute after a failure', async () => {
    resolve = () => Promise.reject(new Error('a region does not respond'))
    coordinator.start()
    await clock.advance(3 * minute)
    expect(resolved).toHaveLength(3)
    expect(lines[0]).toBe('failed to advance the GC safe point')
  })

  it('stops immediately when the node closes during a run', async () => {
    coordinator.start()
    await clock.advance(minute + 1000)
    expect(pd.gc.txnSafePoint).toBe(aimAt(minute))
    coordinator.close()
    expect(pd.gc.gcSafePoint).toBe(0n)
  })
})
