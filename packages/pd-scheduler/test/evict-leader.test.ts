import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { InvalidSchedulerError } from '../src/errors.ts'
import type { SchedulerSettings } from '../src/scheduler.ts'
import { evictLeaderScheduler } from '../src/schedulers/evict-leader.ts'
import { placed, type SampleView, sampleStore, sampleView } from './sample-view.ts'

const { create, change, withoutStore } = evictLeaderScheduler

function evicting(view: SampleView, ...ids: number[]): SchedulerSettings {
  return ids.reduce<SchedulerSettings>((settings, id) => change!(settings, { store_id: id }, view), {})
}

function planned(view: SampleView, settings: SchedulerSettings, freeSlots = 64) {
  const result = create(settings).plan(view, { now: 0, freeSlots, random: seededRandom(1) })
  return { ...result, moves: result.plans.map(({ state, leader }) => `${state.region.id} to ${leader}`).sort() }
}

describe('evict-leader', () => {
  it('evicts all leaders concurrently and spreads them over the other stores', () => {
    const view = sampleView(3)
    for (let index = 0; index < 10; index++) placed(view, 10 + index, [`k${index + 10}`, `k${index + 11}`], '1 2 3')
    placed(view, 30, ['m', 'n'], '2 1 3')
    const { plans, pendingOperatorCount, explanation } = planned(view, evicting(view, 1))
    const gained = (id: number) => plans.filter(({ leader }) => leader === id).length
    // Store 2 leads one region already, so the stores end up with six and five.
    expect(gained(2)).toBe(5)
    expect(gained(3)).toBe(5)
    expect(pendingOperatorCount).toBe(10)
    expect(explanation).toBeUndefined()
  })

  it('chooses only caught-up replicas on eligible stores, and reports what blocks the rest', () => {
    const view = sampleView(4)
    view.table.set(4, sampleStore(4, { isBusy: true }))
    placed(view, 10, ['a', 'b'], '1 2 3', { pending: [2] })
    placed(view, 11, ['b', 'c'], '1 2 3', { pending: [2], down: [3] })
    placed(view, 12, ['c', 'd'], '1 2L 3L')
    placed(view, 13, ['d', 'e'], '1 4')
    placed(view, 14, ['e', 'f'], '1 2 3')
    view.busyRegions.add(14)
    const { moves, explanation } = planned(view, evicting(view, 1))
    expect(moves).toEqual(['10 to 3'])
    expect(explanation?.split('; ').sort()).toEqual([
      '1 region already has a running operator',
      '1 region has no follower on a store that can accept leaders',
      '2 regions have no other replica that has caught up',
    ])
  })

  it('uses a flapping store only as a last resort', () => {
    const view = sampleView(4)
    view.table.set(2, sampleStore(2, { isStable: false }))
    placed(view, 10, ['a', 'b'], '1 2 3')
    placed(view, 11, ['b', 'c'], '1 2')
    expect(planned(view, evicting(view, 1)).moves).toEqual(['10 to 3', '11 to 2'])
  })

  it('reports when a store has no leader left', () => {
    const view = sampleView(3)
    placed(view, 10, ['', ''], '2 1 3')
    expect(planned(view, evicting(view, 1))).toMatchObject({
      explanation: 'store 1 has no leader left',
      pendingOperatorCount: 0,
    })
    expect(planned(view, evicting(view, 3, 1)).explanation).toBe('stores 1, 3 have no leader left')
  })

  it('keeps one scheduler for several stores', () => {
    const view = sampleView(3)
    const both = evicting(view, 1, 2)
    expect(create(both).pausedStores).toEqual([1, 2])
    expect(withoutStore!(both, 1)).toEqual(evicting(view, 2))
    expect(withoutStore!(evicting(view, 2), 2)).toBe(undefined)
    expect(() => withoutStore!(both, 3)).toThrow(expect.objectContaining({ code: 'PD_SCHEDULER_STORE_NOT_FOUND' }))
    expect(() => change!({}, {}, view)).toThrow(InvalidSchedulerError)
    expect(() => change!({}, { store_id: 9 }, view)).toThrow(expect.objectContaining({ code: 'PD_STORE_NOT_FOUND' }))
    expect(() => create({ 'store-id-ranges': { 1: [{ 'start-key': 5 }] } })).toThrow(InvalidSchedulerError)
  })
})
