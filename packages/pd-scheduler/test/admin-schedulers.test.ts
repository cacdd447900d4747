import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { InvalidSchedulerError } from '../src/errors.ts'
import type { OperatorPlan } from '../src/operator-plan.ts'
import type { ScheduleResult, SchedulerInstance } from '../src/scheduler.ts'
import { grantLeaderScheduler } from '../src/schedulers/grant-leader.ts'
import { labelScheduler } from '../src/schedulers/label.ts'
import { scatterRangeScheduler } from '../src/schedulers/scatter-range.ts'
import { shuffleLeaderScheduler } from '../src/schedulers/shuffle-leader.ts'
import { shuffleRegionScheduler } from '../src/schedulers/shuffle-region.ts'
import { placed, type SampleView, sampleStore, sampleView } from './sample-view.ts'

function runOnce(scheduler: SchedulerInstance, view: SampleView, seed = 1): ScheduleResult {
  return scheduler.plan(view, { now: 0, freeSlots: 64, random: seededRandom(seed) })
}

/** Each plan as `<region> to <store of the new leader>`. */
const leaderMoves = ({ plans }: ScheduleResult) =>
  plans.map((plan) => `${plan.state.region.id} to ${plan.leader}`).sort()

const text = (key: Uint8Array) => new TextDecoder().decode(key)

/** Applies the plan's target placement to the region. */
function execute(view: SampleView, { state, voters, leader, leaderCandidateIds }: OperatorPlan): void {
  const { id, startKey, endKey, epoch } = state.region
  const now = state.leader!.storeId
  placed(view, id, [text(startKey), text(endKey)], voters.join(' '), {
    confVer: epoch.confVer + 2,
    leader: leader ?? (voters.includes(now) ? now : leaderCandidateIds[0]!),
  })
}

describe('grant-leader', () => {
  it('transfers all possible leaders to the store, and none away from it', () => {
    const view = sampleView(4)
    placed(view, 10, ['a', 'b'], '1 2 3')
    placed(view, 11, ['b', 'c'], '1 2 4')
    placed(view, 12, ['c', 'd'], '1 2 3', { pending: [3] })
    placed(view, 13, ['d', 'e'], '4 2 3')
    const settings = grantLeaderScheduler.change!({}, { store_id: 3 }, view)
    const scheduler = grantLeaderScheduler.create(settings)
    expect(scheduler.pausedStores).toEqual([3])
    // Region 11 has no replica on store 3, and that of region 12 has not caught up.
    expect(leaderMoves(runOnce(scheduler, view))).toEqual(['10 to 3', '13 to 3'])

    // With store 4 in the list too, region 13 stays where it is.
    const both = grantLeaderScheduler.create(grantLeaderScheduler.change!(settings, { store_id: 4 }, view))
    expect(leaderMoves(runOnce(both, view))).toEqual(['10 to 3', '11 to 4'])
  })
})

describe('shuffle-leader and shuffle-region', () => {
  it('move leaders and replicas to any store that may have them', () => {
    const view = sampleView(5)
    for (let index = 10; index < 20; index++) placed(view, index, [`k${index}`, `k${index + 1}`], '1 2 3')
    view.table.set(5, sampleStore(5, { isBusy: true }))
    const leaderTargets = new Set<number>()
    const replicaTargets = new Set<number>()
    // Use a fixed number of runs: fewer may miss a store.
    for (let seed = 1; seed <= 30; seed++) {
      for (const plan of runOnce(shuffleLeaderScheduler.create({}), view, seed).plans) leaderTargets.add(plan.leader!)
      const { plans } = runOnce(shuffleRegionScheduler.create({}), view, seed)
      for (const id of plans.flatMap(({ voters }) => voters)) if (id > 3) replicaTargets.add(id)
    }
    expect([...leaderTargets].sort()).toEqual([2, 3])
    expect([...replicaTargets].sort(), 'not the busy store 5').toEqual([4])
  })

  it('shuffle-region moves only replicas with the chosen roles', () => {
    const view = sampleView(4)
    placed(view, 10, ['', ''], '1 2 3')
    /** The stores that lose their replica in any of 30 runs. */
    const sources = (roles: readonly string[]) => {
      const plans = Array.from({ length: 30 }, (_, seed) =>
        runOnce(shuffleRegionScheduler.create({ roles }), view, seed),
      )
      return [1, 2, 3].filter((id) => plans.some((result) => result.plans.some(({ voters }) => !voters.includes(id))))
    }
    expect(sources(['leader'])).toEqual([1])
    expect(sources(['follower'])).toEqual([2, 3])
    expect(sources(['learner'])).toEqual([])
    expect(() => shuffleRegionScheduler.create({ roles: ['boss'] })).toThrow(InvalidSchedulerError)
  })
})

describe('label', () => {
  it('moves leaders off stores that should have none', () => {
    const view = sampleView(3)
    placed(view, 10, ['a', 'b'], '1 2 3')
    placed(view, 11, ['b', 'c'], '2 1 3')
    const scheduler = labelScheduler.create({})
    expect(runOnce(scheduler, view).explanation).toBe('no store has a label with the property reject-leader')
    for (const id of [1, 2]) view.table.set(id, sampleStore(id, { isLeaderRejected: true }))
    expect(leaderMoves(runOnce(scheduler, view))).toEqual(['10 to 3', '11 to 3'])
  })
})

describe('scatter-range', () => {
  const requested = { range_name: 'orders', start_key: 'm', end_key: 'n' }
  const create = () => scatterRangeScheduler.create(scatterRangeScheduler.change!({}, requested, sampleView(1)))

  it('balances one range and moves nothing outside it', () => {
    const view = sampleView(6)
    // The regions 10 to 39 are in the range, and 50 to 59 outside it.
    for (let index = 10; index < 40; index++) {
      placed(view, index, [`m${index}`, index === 39 ? 'n' : `m${index + 1}`], '1 2 3')
    }
    for (let index = 50; index < 60; index++) placed(view, index, [`p${index}`, `p${index + 1}`], '1 2 3')
    const scheduler = create()
    let moveCount = 0
    for (let round = 0; round < 20; round++) {
      const { plans } = runOnce(scheduler, view, round)
      moveCount += plans.length
      for (const plan of plans) {
        expect(plan.state.region.id).toBeLessThan(40)
        execute(view, plan)
      }
    }
    const inRange = view.regions.scan(new TextEncoder().encode('m'), new TextEncoder().encode('n'), 0)
    const counts = (stores: (id: number) => number) => [1, 2, 3, 4, 5, 6].map(stores)
    const replicas = counts((id) => inRange.filter(({ region }) => region.peers.some((p) => p.storeId === id)).length)
    const leaders = counts((id) => inRange.filter(({ leader }) => leader?.storeId === id).length)
    const replicasPerStore = (30 * 3) / 6
    expect(replicas).toEqual(Array(6).fill(replicasPerStore))
    // A leader can only go where its region has a replica, so a difference of two may remain.
    expect(Math.max(...leaders) - Math.min(...leaders)).toBeLessThanOrEqual(2)
    // Three empty stores get their replicas, and five stores get five leaders each.
    expect(moveCount).toBeLessThanOrEqual(3 * replicasPerStore + 5 * 5)
    expect(view.regions.byId(55)?.region.peers.map(({ storeId }) => storeId)).toEqual([1, 2, 3])
    expect(runOnce(scheduler, view).explanation).toBe('range orders is balanced')
  })

  it('plans new moves only after the previous ones have finished', () => {
    const view = sampleView(4)
    for (let index = 10; index < 40; index++) placed(view, index, [`m${index}`, `m${index + 1}`], '1 2 3')
    const scheduler = create()
    const first = runOnce(scheduler, view).plans
    expect(first.length).toBe(16)
    for (const { state } of first) view.busyRegions.add(state.region.id)
    expect(runOnce(scheduler, view)).toMatchObject({ plans: [], explanation: '16 operators are in flight' })
  })

  it('requires a name and a range', () => {
    const view = sampleView(1)
    expect(create().name).toBe('scatter-range-orders')
    for (const request of [
      {},
      { ...requested, range_name: '' },
      { ...requested, end_key: 'a' },
      { ...requested, start_key: '%1' },
    ]) {
      expect(() => scatterRangeScheduler.create(scatterRangeScheduler.change!({}, request, view))).toThrow(
        InvalidSchedulerError,
      )
    }
  })
})
