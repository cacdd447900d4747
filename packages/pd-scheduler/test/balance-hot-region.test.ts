import { forSeeds, type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { balanceRegions } from '../src/balance.ts'
import { InvalidSchedulerError } from '../src/errors.ts'
import type { FlowKind } from '../src/flow/region-flows.ts'
import type { OperatorPlan } from '../src/operator-plan.ts'
import { isHealthyAndReplicated } from '../src/region-health.ts'
import { balanceHotRegionScheduler } from '../src/schedulers/balance-hot-region.ts'
import { grantHotRegionScheduler } from '../src/schedulers/grant-hot-region.ts'
import { shuffleHotRegionScheduler } from '../src/schedulers/shuffle-hot-region.ts'
import { region, report } from './sample-regions.ts'
import { peersOf, type SampleView, sampleStore, sampleView } from './sample-view.ts'

/** A region with traffic, in bytes and keys per second. The first peer is the leader. */
interface RegionTraffic {
  readonly id: number
  peers: string
  readonly bytes: number
  readonly keys: number
  readonly kind?: FlowKind
}

/** Reports a region for one interval. An interval of 0 seconds reports only its peers, as after a move. */
function reportTraffic(
  view: SampleView,
  { id, peers, bytes, keys, kind = 'write' }: RegionTraffic,
  { seconds } = { seconds: 60 },
): void {
  const of = { ...region(id, [`k${id}`, `k${id + 1}`]), peers: peersOf(peers) }
  const [flow, none] = [
    [bytes * seconds, keys * seconds],
    [0, 0],
  ] as const
  const [[bytesWritten, keysWritten], [bytesRead, keysRead]] = kind === 'write' ? [flow, none] : [none, flow]
  const counters = { bytesWritten, keysWritten, bytesRead, keysRead }
  view.flows.record(view.reported.report(report(of, { ...counters, intervalStart: 0, intervalEnd: seconds })).state)
}

/** Ten quiet regions, 50 to 59, and those in `busy`. Each has reported `reportCount` times. */
function withTraffic(busy: readonly RegionTraffic[], { storeCount = 3, reportCount = 3 } = {}): SampleView {
  const view = sampleView(storeCount)
  const quiet = Array.from(
    { length: 10 },
    (_, index): RegionTraffic => ({ id: 50 + index, peers: '1 2 3', bytes: 0, keys: 0 }),
  )
  for (let round = 0; round < reportCount; round++) for (const each of [...quiet, ...busy]) reportTraffic(view, each)
  return view
}

/** The peers of a region after a move, the leader first. */
function peersAfter({ state, voters, leader }: OperatorPlan): string {
  const leads = leader ?? state.leader!.storeId
  return [leads, ...voters.filter((id) => id !== leads)].join(' ')
}

describe('region flows', () => {
  const busy: RegionTraffic = { id: 10, peers: '1 2 3', bytes: 1e6, keys: 1000 }

  it('are summed per store, and follow a region that moves', () => {
    const view = withTraffic([busy, { id: 11, peers: '2 1 3', bytes: 5e5, keys: 100, kind: 'read' }])
    /** The bytes per second of the stores 1 to 4. */
    const bytes = (kind: FlowKind, role: 'leader' | 'peer') =>
      [1, 2, 3, 4].map((id) => Math.round(view.flows.load(kind, role, id).bytes))
    expect(bytes('write', 'leader')).toEqual([1e6, 0, 0, 0])
    expect(bytes('write', 'peer')).toEqual([1e6, 1e6, 1e6, 0])
    expect(bytes('read', 'peer')).toEqual([0, 5e5, 0, 0])
    // The report right after a move covers no time, and that is enough.
    reportTraffic(view, { ...busy, peers: '4 2 3', bytes: 0, keys: 0 }, { seconds: 0 })
    expect(bytes('write', 'leader')).toEqual([0, 0, 0, 1e6])
    view.flows.remove(10)
    expect(bytes('write', 'peer')).toEqual([0, 0, 0, 0])
  })

  it('make a region hot after several hot measurements, until two cold ones', () => {
    const minHotDegree = 3
    const view = withTraffic([busy], { reportCount: minHotDegree - 1 })
    const isHot = () => view.flows.isHot(10, minHotDegree)
    expect(isHot()).toBe(false)
    // Ten seconds are too short for a measurement.
    reportTraffic(view, busy, { seconds: 10 })
    expect(isHot()).toBe(false)
    reportTraffic(view, busy)
    expect(isHot()).toBe(true)
    const quiet = { ...busy, bytes: 0, keys: 0 }
    reportTraffic(view, quiet)
    expect(isHot()).toBe(true)
    reportTraffic(view, quiet)
    expect(isHot()).toBe(false)
  })

  it('make no region hot under uniform load', () => {
    const view = sampleView(3)
    for (let round = 0; round < 5; round++) {
      for (let id = 10; id < 40; id++) reportTraffic(view, { id, peers: '1 2 3', bytes: 1e6, keys: 1000 })
    }
    expect(view.flows.hot('write', 1)).toEqual([])
  })
})

describe('balance-hot-region', () => {
  /** Runs the scheduler until it plans nothing more, applying moves immediately. Returns the moves. */
  function settle(view: SampleView, busy: readonly RegionTraffic[], random: SeededRandom): string[] {
    const scheduler = balanceHotRegionScheduler.create({})
    const moves: string[] = []
    for (let run = 0; run < 200; run++) {
      // The next run comes after the cooldown of a moved region.
      const { plans } = scheduler.plan(view, { now: run * 200_000, freeSlots: 4, random })
      for (const plan of plans) {
        const moved = busy.find(({ id }) => id === plan.state.region.id)!
        moves.push(`${moved.id} ${plan.desc}`)
        moved.peers = peersAfter(plan)
        reportTraffic(view, moved, { seconds: 0 })
      }
    }
    return moves
  }

  const maxToMinRatio = (loads: readonly number[]) => Math.max(...loads) / Math.min(...loads)

  it('spreads hot leaders and converges', async () => {
    await forSeeds(20, (_seed, random) => {
      const busy = [10, 11, 12, 13, 14, 15].map((id): RegionTraffic => ({ id, peers: '1 2 3', bytes: 1e6, keys: 1000 }))
      const view = withTraffic(busy)
      const moves = settle(view, busy, random)

      // Each store ends up with two of the six leaders, and none of the four that move does so twice.
      const leaderKeys = [1, 2, 3].map((id) => Math.round(view.flows.load('write', 'leader', id).keys))
      expect(leaderKeys).toEqual([2000, 2000, 2000])
      expect(moves).toHaveLength(4)
      expect(new Set(moves).size).toBe(4)
    })
  })

  it('moves replicas to stores that have little traffic', async () => {
    await forSeeds(20, (_seed, random) => {
      const busy = [10, 11, 12, 13, 14, 15, 16, 17].map((id): RegionTraffic => {
        return { id, peers: id % 2 === 0 ? '1 2 3' : '2 3 1', bytes: 1e6 + id, keys: 1000 + id }
      })
      const view = withTraffic(busy, { storeCount: 6 })
      expect(settle(view, busy, random).length).toBeLessThanOrEqual(40)
      const loads = [1, 2, 3, 4, 5, 6].map((id) => view.flows.load('write', 'peer', id).bytes)
      expect(maxToMinRatio(loads), loads.join()).toBeLessThanOrEqual(1.7)
    })
  })

  it('moves the leaders of read-hot regions', () => {
    const busy = [10, 11].map((id): RegionTraffic => ({ id, peers: '1 2 3', bytes: 1e6, keys: 1000, kind: 'read' }))
    const view = withTraffic(busy)
    expect(settle(view, busy, seededRandom(1))).toEqual([expect.stringMatching(/transfer-hot-read-leader$/)])
  })

  it('applies a cooldown to a moved region', () => {
    const cooldownMs = 180_000
    const busy = [10, 11, 12].map((id): RegionTraffic => ({ id, peers: '1 2 3', bytes: 1e6, keys: 1000 }))
    const view = withTraffic(busy)
    const scheduler = balanceHotRegionScheduler.create({})
    // No plan is executed, so the imbalance remains, and only the cooldown keeps a region from being chosen again.
    const movedBetween = (fromMs: number, toMs: number) => {
      const ids: number[] = []
      for (let now = fromMs; now < toMs; now += 1000) {
        const { plans } = scheduler.plan(view, { now, freeSlots: 4, random: seededRandom(now) })
        ids.push(...plans.map(({ state }) => state.region.id))
      }
      return ids
    }

    const moved = movedBetween(0, cooldownMs)
    expect(moved).toEqual([...new Set(moved)])
    expect(movedBetween(cooldownMs, 2 * cooldownMs)).toContain(moved[0])
  })

  it('counts moves in flight', () => {
    const busy = [10, 11, 12].map((id): RegionTraffic => ({ id, peers: '1 2 3', bytes: 1e6, keys: 1000 }))
    const view = withTraffic(busy)
    const scheduler = balanceHotRegionScheduler.create({})
    const ids: number[] = []
    for (let run = 0; run < 10; run++) {
      const { plans } = scheduler.plan(view, { now: run * 1000, freeSlots: 4, random: seededRandom(run) })
      for (const { state } of plans) {
        ids.push(state.region.id)
        view.busyRegions.add(state.region.id)
      }
    }

    // Two of the three hot leaders must leave store 1. The third stays, although neither move has finished.
    expect(ids).toHaveLength(2)
    expect(new Set(ids).size).toBe(2)
  })

  it('is the only balancer that moves hot regions', () => {
    const view = sampleView(4)
    for (let round = 0; round < 3; round++) {
      for (let id = 50; id < 60; id++) reportTraffic(view, { id, peers: '1 2 3', bytes: 0, keys: 0 })
      reportTraffic(view, { id: 10, peers: '1 2 3', bytes: 1e6, keys: 1000 })
    }
    for (let seed = 0; seed < 30; seed++) {
      // Never the hot region 10.
      expect(balanceRegions(view, seededRandom(seed))?.state.region.id).toBeGreaterThanOrEqual(50)
    }
  })

  it("has PD's settings and rejects invalid values", () => {
    const { create } = balanceHotRegionScheduler
    expect(create({ 'src-tolerance-ratio': 1.2 }).settings).toMatchObject({
      'src-tolerance-ratio': 1.2,
      'great-dec-ratio': 0.95,
      'write-leader-priorities': ['key', 'byte'],
      'strict-picking-store': 'true',
    })
    for (const settings of [
      { 'src-tolerance': 1 },
      { 'max-peer-number': 'many' },
      { 'great-dec-ratio': 1 },
      { 'read-priorities': ['byte', 'byte'] },
      { 'strict-picking-store': 'perhaps' },
    ]) {
      expect(() => create(settings)).toThrow(InvalidSchedulerError)
    }
  })
})

describe('grant-hot-region and shuffle-hot-region', () => {
  const busy = (): RegionTraffic[] => [{ id: 10, peers: '1 2 3', bytes: 1e6, keys: 1000 }]

  it('keeps hot regions on chosen stores, and leaves the others alone', () => {
    const [hot] = busy()
    const view = withTraffic([hot!], { storeCount: 6 })
    const requested = { 'store-leader-id': '5', 'store-id': '4,5,6' }
    const { change, create } = grantHotRegionScheduler
    const scheduler = create(change!({}, requested, view))
    for (let now = 0; now < 10; now++) {
      for (const plan of scheduler.plan(view, { now, freeSlots: 4, random: seededRandom(1) }).plans) {
        expect(plan.state.region.id).toBe(10)
        hot!.peers = peersAfter(plan)
        reportTraffic(view, hot!, { seconds: 0 })
      }
    }
    const [leader, ...followers] = hot!.peers.split(' ')
    expect(leader).toBe('5')
    expect(followers.sort()).toEqual(['4', '6'])

    for (const request of [{}, { ...requested, 'store-leader-id': '1' }, { ...requested, 'store-id': 'all' }]) {
      expect(() => create(change!({}, request, view))).toThrow(InvalidSchedulerError)
    }
  })

  it('moves the leader of a hot region to any other store', () => {
    const view = withTraffic(busy(), { storeCount: 5 })
    const targets = new Set<number>()
    for (let seed = 0; seed < 30; seed++) {
      const context = { now: 0, freeSlots: 1, random: seededRandom(seed) }
      for (const { leader } of shuffleHotRegionScheduler.create({}).plan(view, context).plans) targets.add(leader!)
    }
    expect([...targets].sort()).toEqual([4, 5])
    expect(() => shuffleHotRegionScheduler.create({ limit: 0 })).toThrow(InvalidSchedulerError)
  })
})

it('equally busy regions are hot, and may move between the stores of a single machine', () => {
  const view = sampleView(2, { locationLabels: ['host'], isolationLevel: 'host' })
  for (const id of [1, 2]) view.table.set(id, sampleStore(id, { labels: [{ key: 'host', value: 'a' }] }))
  for (let round = 0; round < 4; round++)
    for (const id of [10, 11, 12, 13]) {
      const of = { ...region(id, [`k${id}`, `k${id + 1}`]), peers: peersOf('1') }
      const traffic = { queries: { get: 6000 }, keysRead: 6000, bytesRead: 60_000, intervalStart: 0, intervalEnd: 6 }
      view.flows.record(view.reported.report(report(of, traffic)).state)
    }
  expect(view.flows.isHot(10, 3)).toBe(true)
  expect(view.flows.load('read', 'leader', 1).queries, 'per second, of four regions').toBe((4 * 6000) / 6)
  expect(isHealthyAndReplicated(view.reported.byId(10)!, view)).toBe(true)
  // With a second machine, a single replica is too few.
  view.table.set(3, sampleStore(3, { labels: [{ key: 'host', value: 'b' }] }))
  expect(isHealthyAndReplicated(view.reported.byId(10)!, view)).toBe(false)
})
