// @module-tag slow
import { describe, expect, it } from 'vitest'
import { bootstrap, region, report, sampleDriver, stats, storeMeta } from './sample-driver.ts'

describe('evict-leader', () => {
  it('empties a store of thousands of leaders in seconds with the default limits', async () => {
    const { pd, clock } = await sampleDriver()
    await bootstrap(pd)
    for (const id of [2, 3]) await pd.putStore(storeMeta(id))
    for (const id of [1, 2, 3]) await pd.storeHeartbeat(stats(id))
    const leaders = new Map<number, number>()
    const regions = new Map(
      Array.from({ length: 3000 }, (_, index) => {
        const bounds = [index === 0 ? '' : `k${index + 10_000}`, index === 2999 ? '' : `k${index + 10_001}`] as const
        return [index + 10, region(index + 10, bounds, { version: 3, stores: [1, 2, 3] })]
      }),
    )
    // A transfer takes 20 ms, and then the new leader reports.
    const transferMs = 20
    for (const id of [1, 2, 3]) {
      pd.openRegionHeartbeats(id, ({ regionId, step }) => {
        if (step.type !== 'transfer-leader') return
        clock.after(transferMs, () => {
          leaders.set(regionId, step.peer.storeId)
          pd.reportRegion(report(regions.get(regionId)!, { leader: step.peer, term: 9 }))
        })
      })
    }
    // One third each, as in a balanced cluster.
    for (const each of regions.values()) {
      const leader = each.peers[each.id % 3]!
      leaders.set(each.id, leader.storeId)
      pd.reportRegion(report(each, { leader }))
    }
    const led = (id: number) => [...leaders.values()].filter((storeId) => storeId === id).length
    expect(led(1)).toBe(1000)
    await pd.coordinator.schedulers.add('evict-leader-scheduler', { store_id: 1 })
    await clock.advance(1500)
    expect([led(1), led(2), led(3)]).toEqual([0, 1500, 1500])
    // An election can bring a leader back. It is evicted again.
    const back = regions.get(10)!
    leaders.set(10, 1)
    pd.reportRegion(report(back, { leader: back.peers[0]!, term: 9 }))
    await clock.advance(50)
    expect(leaders.get(10)).not.toBe(1)
    await pd.close()
  })
})
