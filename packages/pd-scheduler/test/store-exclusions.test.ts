import { seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { StoreView } from '../src/cluster-view.ts'
import type { PdConfig } from '../src/pd-config.ts'
import type { SchedulerInstance } from '../src/scheduler.ts'
import { balanceLeaderScheduler } from '../src/schedulers/balance-leader.ts'
import { balanceRegionScheduler } from '../src/schedulers/balance-region.ts'
import { describeLeaderExclusions } from '../src/store-exclusions.ts'
import { sampleStore, sampleView, spread } from './sample-view.ts'

/** Stores 1 to 3 have the replicas, stores 1 and 2 the leaders, and the last store has the given fields. */
function explain(
  scheduler: SchedulerInstance,
  storeCount: number,
  fields: Partial<StoreView>,
  config: Partial<PdConfig> = {},
) {
  const view = sampleView(storeCount, config)
  spread(view, 60, (index) => ({ peers: '1 2 3', leader: 1 + (index % 2) }))
  view.table.set(storeCount, sampleStore(storeCount, fields))
  return scheduler.plan(view, { now: 0, random: seededRandom(1), freeSlots: 4 }).explanation
}

describe('a balancer that leaves a store out says why', () => {
  it.each<[Partial<StoreView>, string]>([
    [{ isStable: false }, 'was disconnected and has not been up for long enough'],
    [{ state: 'Disconnected', isStable: false }, 'is disconnected'],
    [{ state: 'Offline' }, 'is offline'],
    [{ isBusy: true }, 'is busy'],
    [{ isLeaderRejected: true, isLeaderTransferPaused: true }, 'has a reject-leader label'],
    [{ isLeaderTransferPaused: true }, 'is controlled by an evict or grant scheduler'],
    [{ isLeaderAvoided: true }, 'is avoided by a custom scheduler'],
  ])('leaders: %j', (fields, reason) => {
    expect(explain(balanceLeaderScheduler.create({}), 3, fields)).toBe(
      `store 3 ${reason}; the other stores need no transfers`,
    )
    expect(explain(balanceLeaderScheduler.create({}), 3, fields, { leaderBalance: 'tikv-6.1' })).toContain(
      `store 3 ${reason}; found no leader`,
    )
  })

  it.each<[Partial<StoreView>, string]>([
    [{ state: 'Down' }, 'is down; the other stores need no moves'],
    [{ capacityBytes: 1000, availableBytes: 1 }, 'is low on disk space; found no replica'],
    [{ snapshotCount: 1000 }, 'exceeds max-snapshot-count; found no replica'],
  ])('replicas: %j', (fields, reason) => {
    expect(explain(balanceRegionScheduler.create({}), 4, fields)).toContain(`store 4 ${reason}`)
  })

  it('for the first five stores', () => {
    const view = sampleView(8)
    for (const id of view.table.keys()) view.table.set(id, sampleStore(id, { isBusy: true }))
    expect(describeLeaderExclusions(view)).toMatch(/store 5 is busy \(8 stores are excluded in all\)$/)
  })
})
