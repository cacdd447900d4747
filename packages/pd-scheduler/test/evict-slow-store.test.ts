import { seededRandom } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { evictSlowStoreScheduler } from '../src/schedulers/evict-slow-store.ts'
import { placed, sampleStore, sampleView } from './sample-view.ts'

it('an evicted store stays evicted after a PD restart, until it reports', () => {
  const view = sampleView(3)
  placed(view, 10, ['', ''], '1 2 3')
  const scheduler = evictSlowStoreScheduler.create({ 'evict-stores': [1] })
  const runOnce = () => scheduler.plan(view, { now: 0, freeSlots: 1, random: seededRandom(1) })
  view.table.set(1, sampleStore(1, { hasReported: false }))
  expect(runOnce().plans).toHaveLength(1)
  expect(scheduler.pausedStores).toEqual([1])

  view.table.set(1, sampleStore(1))
  expect(runOnce().plans).toEqual([])
  expect(scheduler.pausedStores).toEqual([])
})
