import { forSeeds, type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { noInfluence, type StoreInfluence } from '../src/cluster-view.ts'
import type { ScheduleResult, SchedulerInstance } from '../src/scheduler.ts'
import { balanceLeaderScheduler } from '../src/schedulers/balance-leader.ts'
import { leadersOf, type SampleView, sampleStore, sampleView, spread } from './sample-view.ts'

/** The number of concurrent transfers with which adaptive balancing starts. */
const initialWindow = 8

/** A scheduler whose plans stay in flight until the test finishes them. */
function startBalancer(view: SampleView, settings = {}, random: SeededRandom = seededRandom(1)) {
  const scheduler: SchedulerInstance = balanceLeaderScheduler.create(settings)
  const influences = new Map<number, StoreInfluence>()
  view.influence = (id) => influences.get(id) ?? noInfluence
  const inflight: { readonly id: number; readonly source: number; readonly target: number }[] = []
  const change = (id: number, leaderCount: number, leaderTransferCount: number) => {
    const known = view.influence(id)
    influences.set(id, {
      ...known,
      leaderCount: known.leaderCount + leaderCount,
      leaderTransferCount: known.leaderTransferCount + leaderTransferCount,
    })
  }
  let now = 0
  return {
    inflight,
    moved: [] as number[],
    /** Runs the scheduler. With `afterTransferMs`, the run is caused by the end of a transfer that took this long. */
    run({
      freeSlots = Number.POSITIVE_INFINITY,
      afterTransferMs,
    }: {
      freeSlots?: number
      afterTransferMs?: number
    } = {}): ScheduleResult {
      const result = scheduler.plan(view, {
        now,
        random,
        freeSlots,
        ...(afterTransferMs !== undefined && { finished: { isSuccess: true, durationMs: afterTransferMs } }),
      })
      for (const { state, leader } of result.plans) {
        const [id, source, target] = [state.region.id, state.leader!.storeId, leader!]
        inflight.push({ id, source, target })
        view.busyRegions.add(id)
        change(source, -1, 1)
        change(target, 1, 1)
      }
      now += afterTransferMs === undefined ? result.nextRunMs : 1
      return result
    },
    finishOldest(): void {
      const { id, source, target } = inflight.shift()!
      view.busyRegions.delete(id)
      view.lead(id, target)
      change(source, 1, -1)
      change(target, -1, -1)
      this.moved.push(id)
    },
  }
}

/** Store 1 leads half of the regions, store 2 the other half, and store 3 has just come back. */
function afterStoreRestart(regionCount: number, placement: Parameters<typeof sampleView>[1] = {}): SampleView {
  const view = sampleView(3, placement)
  spread(view, regionCount, (index) => ({ peers: '1 2 3', leader: 1 + (index % 2) }))
  return view
}

describe('adaptive leader balancing', () => {
  it('restores the leaders of a restarted store with few cluster scans, and moves no leader twice', async () => {
    await forSeeds(10, async (_seed, random) => {
      const view = afterStoreRestart(600)
      const scheduler = startBalancer(view, {}, random)
      let scanCount = 0
      for (let result = scheduler.run(); scheduler.inflight.length > 0;) {
        if (result.hasScanned) scanCount++
        scheduler.finishOldest()
        result = scheduler.run({ afterTransferMs: 20 })
      }
      expect(leadersOf(view)).toEqual([200, 200, 200])
      expect(scheduler.moved).toHaveLength(600 / 3)
      expect(new Set(scheduler.moved).size, 'distinct regions moved').toBe(600 / 3)
      expect(scanCount).toBeLessThanOrEqual(5)
      expect(scheduler.run().explanation).toBe('the leaders are balanced')
    })
  })

  it('respects a limit and reports the pending moves', () => {
    const view = afterStoreRestart(600)
    const scheduler = startBalancer(view)
    const result = scheduler.run({ freeSlots: 4 })
    expect(result.plans).toHaveLength(4)
    expect(result.pendingOperatorCount, 'all the leaders that store 3 lacks').toBe(600 / 3)
    expect(scheduler.run({ freeSlots: 1 }).plans.length).toBe(1)
  })

  it('runs more transfers at a time while they are quick', () => {
    const scheduler = startBalancer(afterStoreRestart(3000))
    expect(scheduler.run().plans).toHaveLength(initialWindow)
    const pendingCount = 3000 / 3 - initialWindow
    expect(scheduler.run().explanation).toContain(
      `at most ${initialWindow} transfers at a time; ${pendingCount} transfers pending`,
    )

    // In slow start, each quick transfer widens the window by one.
    for (let count = 0; count < 100; count++) {
      scheduler.finishOldest()
      scheduler.run({ afterTransferMs: 20 })
    }
    expect(scheduler.inflight).toHaveLength(initialWindow + 100)
  })

  it('starts as soon as a store is back, however long it has been idle', () => {
    const view = afterStoreRestart(600)
    view.table.set(3, sampleStore(3, { state: 'Disconnected' }))
    // Store 1 has more leaders than store 2. None can move, because every region has a replica on the store that is
    // down.
    for (let id = 10; id < 60; id++) view.lead(id, 1)
    const scheduler = startBalancer(view)
    for (let run = 0; run < 40; run++) scheduler.run()
    view.table.set(3, sampleStore(3))
    expect(scheduler.run().plans).toHaveLength(initialWindow)
  })

  it('drops planned moves whose region or target has changed', () => {
    const view = afterStoreRestart(600)
    const scheduler = startBalancer(view)
    scheduler.run()
    view.table.set(3, sampleStore(3, { state: 'Disconnected' }))
    scheduler.finishOldest()
    expect(scheduler.run().plans).toEqual([])
    view.table.set(3, sampleStore(3))
    // Another scheduler, or elections, have balanced the stores.
    for (let id = 10; id < 610; id++) if (!view.busyRegions.has(id)) view.lead(id, 1 + (id % 3))
    while (scheduler.inflight.length > 0) scheduler.finishOldest()
    // Of the 200 planned moves, only as many remain as the first transfers have upset that balance.
    const { plans, pendingOperatorCount } = scheduler.run()
    expect(plans.length).toBeLessThanOrEqual(initialWindow)
    expect(pendingOperatorCount).toBeLessThanOrEqual(initialWindow)
  })

  it('does not report balance when no store can accept leaders', () => {
    const view = afterStoreRestart(60)
    for (const id of [1, 2, 3]) view.table.set(id, sampleStore(id, { isBusy: true }))
    expect(startBalancer(view).run()).toMatchObject({
      plans: [],
      explanation: 'store 1 is busy, store 2 is busy, store 3 is busy; no store can accept leaders now',
    })
  })

  it('throttles transfers while client latency is elevated, and reports it', () => {
    const view = afterStoreRestart(3000)
    const scheduler = startBalancer(view)
    const heartbeat = (fields: { reportedAtMs: number; commitLatencyMs: number }) => {
      for (const id of [1, 2]) view.table.set(id, sampleStore(id, fields))
    }
    const finishTransfers = (count: number) => {
      for (let ended = 0; ended < count; ended++) {
        scheduler.finishOldest()
        scheduler.run({ afterTransferMs: 20 })
      }
    }
    heartbeat({ reportedAtMs: 1000, commitLatencyMs: 10 })
    scheduler.run()
    finishTransfers(100)
    const quickCount = scheduler.inflight.length

    // The first high latency is ignored, because this heartbeat also covers the time before the first transfers.
    heartbeat({ reportedAtMs: 11_000, commitLatencyMs: 80 })
    scheduler.run()
    expect(scheduler.run().explanation).not.toMatch(/slow/)

    finishTransfers(100)
    heartbeat({ reportedAtMs: 21_000, commitLatencyMs: 80 })
    scheduler.run()
    finishTransfers(quickCount)
    expect(scheduler.inflight.length).toBeLessThan(quickCount / 2)
    expect(scheduler.run().explanation).toMatch(
      /^store 1 has become slow \(its commit latency is 80 ms, usually 1\d ms\), so at most \d+ transfers run at a time; \d+ transfers pending$/,
    )
  })
})

describe('batched leader balancing as in PD 6.1', () => {
  const classic = { leaderBalance: 'tikv-6.1' } as const

  it('moves one batch per run, 10 ms apart, and backs off when idle', () => {
    const view = afterStoreRestart(90, classic)
    const scheduler = startBalancer(view)
    const first = scheduler.run()
    const defaultBatch = 4
    expect(first.plans).toHaveLength(defaultBatch)
    expect(first).toMatchObject({ nextRunMs: 10, hasFixedInterval: true })
    expect(new Set(scheduler.inflight.map(({ id }) => id)).size, 'distinct regions').toBe(defaultBatch)

    while (scheduler.run().plans.length > 0) while (scheduler.inflight.length > 0) scheduler.finishOldest()
    expect(Math.max(...leadersOf(view)) - Math.min(...leadersOf(view))).toBeLessThanOrEqual(10)

    // Each idle run waits 1.3 times as long as the one before, up to five seconds.
    const waits = Array.from({ length: 30 }, () => scheduler.run().nextRunMs)
    expect(waits[1]! / waits[0]!).toBeCloseTo(1.3)
    expect(waits.at(-1)).toBe(5000)
  })

  it('stops at a difference of ten leaders, counting the transfers that run', () => {
    const view = sampleView(2, { ...classic, maxReplicas: 2 })
    spread(view, 30, (index) => ({ peers: '1 2', leader: index < 21 ? 1 : 2 }))
    const scheduler = startBalancer(view)
    expect(scheduler.run().plans, 'at 21 and 9 leaders').toHaveLength(1)
    expect(scheduler.run().plans, 'while that transfer runs').toEqual([])
    scheduler.finishOldest()
    expect(leadersOf(view)).toEqual([20, 10])
    expect(scheduler.run().plans, 'at 20 and 10 leaders').toEqual([])
  })

  it('picks the most loaded store again after each planned move (6.1 does not re-sort the first position)', () => {
    const view = sampleView(4, { ...classic, maxReplicas: 4 })
    spread(view, 120, (index) => ({ peers: '1 2 3 4', leader: index < 50 ? 1 : index < 99 ? 2 : index < 119 ? 3 : 4 }))
    const scheduler = startBalancer(view, { batch: 4 })
    scheduler.run()
    const loads = leadersOf(view)
    expect(loads).toEqual([50, 49, 20, 1])
    expect(scheduler.inflight).toHaveLength(4)
    // The first and the third move are for the store with the most leaders, the other two for the one with the fewest.
    for (const [index, { source, target }] of scheduler.inflight.entries()) {
      if (index % 2 === 0) expect(loads[source - 1]).toBe(Math.max(...loads))
      else expect(loads[target - 1]).toBe(Math.min(...loads))
      loads[source - 1]!--
      loads[target - 1]!++
    }
  })

  it('never exceeds leader-schedule-limit (6.1 starts a whole batch as long as one is free)', () => {
    expect(startBalancer(afterStoreRestart(90, classic)).run({ freeSlots: 1 }).plans.length).toBe(1)
  })

  it('reports that scheduler-max-waiting-operator truncates the batch (6.1 does so silently)', () => {
    const { plans, explanation } = startBalancer(afterStoreRestart(90, { ...classic, leaderScheduleLimit: 20 }), {
      batch: 10,
    }).run()
    expect(plans.length).toBe(5)
    expect(explanation).toBe('scheduler-max-waiting-operator 5 truncates the batch of 10; 25 transfers pending')
  })

  it('scales the size tolerance with the size and number of regions', () => {
    const view = sampleView(2, { ...classic, maxReplicas: 2, leaderSchedulePolicy: 'size' })
    spread(view, 10, (index) => ({ peers: '1 2', leader: index < 6 ? 1 : 2, sizeMiB: 100 }))
    // 600 and 400 MiB: each side may be off by the size of one region.
    expect(startBalancer(view).run().plans).toEqual([])
    const uneven = sampleView(2, { ...classic, maxReplicas: 2, leaderSchedulePolicy: 'size' })
    spread(uneven, 10, (index) => ({ peers: '1 2', leader: index < 8 ? 1 : 2, sizeMiB: 100 }))
    // 800 and 200 MiB: two moves reach 600 and 400.
    expect(startBalancer(uneven).run().plans.length).toBe(2)
  })
})

describe('balance-leader settings', () => {
  it('have PD defaults, also for a batch of 0 that an old version has saved', () => {
    const defaults = { ranges: [{ 'start-key': '', 'end-key': '' }], batch: 4 }
    expect(balanceLeaderScheduler.create({}).settings).toEqual(defaults)
    expect(balanceLeaderScheduler.create({ batch: 0 }).settings).toEqual(defaults)
  })

  it("are rejected with PD's error messages", () => {
    for (const batch of [11, -1, 1.5, '3']) {
      expect(() => balanceLeaderScheduler.create({ batch })).toThrow(
        'invalid batch size which should be an integer between 1 and 10',
      )
    }
    expect(() => balanceLeaderScheduler.create({ bath: 3 })).toThrow('config item not found')
    expect(() => balanceLeaderScheduler.create({ ranges: [{ 'start-key': 'a b', 'end-key': '' }] })).toThrow(
      'list of key ranges',
    )
  })

  it('restrict the regions that are moved to ranges', () => {
    const view = afterStoreRestart(90)
    const base64 = (key: string) => Buffer.from(key).toString('base64')
    // These are the start keys of the regions 20 and 22.
    const ranges = [{ 'start-key': base64('k100010'), 'end-key': base64('k100012') }]
    const scheduler = startBalancer(view, { ranges })
    scheduler.run()
    expect(scheduler.inflight.map(({ id }) => id).sort()).toEqual([20, 21])
  })
})
