import { type Random, randomBelow } from '@stratakv/core'
import { forSeeds, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { countNeededTransfers, planLeaderTransfers } from '../src/leader-transfer-planner.ts'
import { leadersOf, placed, type SampleView, sampleStore, sampleView, spread } from './sample-view.ts'

const ranges = [{ start: new Uint8Array(0), end: new Uint8Array(0) }]

/** The tolerance applies only to the start of balancing. */
const neededTransfers = (view: SampleView, { isBalancing }: { isBalancing: boolean }) =>
  countNeededTransfers(view, isBalancing)

/** Executes all planned moves until there are none. @returns the regions in the order in which they were moved */
function settle(view: SampleView, random: Random, maxCount = 5): number[] {
  const moved: number[] = []
  while (neededTransfers(view, { isBalancing: moved.length > 0 }) > 0) {
    const moves = planLeaderTransfers(view, random, { maxCount, ranges })
    if (moves.length === 0) break
    for (const { regionId, target } of moves) {
      view.lead(regionId, target)
      moved.push(regionId)
    }
  }
  return moved
}

describe('leader moves', () => {
  it('converge for any cluster, and move no leader twice if every store has a replica', async () => {
    await forSeeds(150, async (_seed, random) => {
      const storeCount = 3 + randomBelow(random, 5)
      const isEverywhere = storeCount === 3 || randomBelow(random, 2) === 0
      const view = sampleView(storeCount, { maxReplicas: isEverywhere ? storeCount : 3 })
      const regionCount = 1 + randomBelow(random, 80)
      spread(view, regionCount, (index) => {
        const on = Array.from({ length: view.config.maxReplicas }, (_, at) => 1 + ((index + at) % storeCount))
        return { peers: on.join(' '), leader: on[randomBelow(random, 1 + randomBelow(random, on.length))]! }
      })
      const before = leadersOf(view)
      const mean = regionCount / storeCount
      const leastCount = before.reduce((sum, count) => sum + Math.max(0, count - Math.ceil(mean)), 0)
      const moved = settle(view, random)
      const after = leadersOf(view)
      expect(Math.max(...after) - Math.min(...after), `${before} became ${after}`).toBeLessThanOrEqual(
        isEverywhere ? 1 : 2,
      )
      // Where stores share few regions, a leader might have to go by way of a third store to make the last difference disappear.
      if (!isEverywhere) return
      expect(neededTransfers(view, { isBalancing: false })).toBe(0)
      expect(new Set(moved).size).toBe(moved.length)
      expect(moved.length).toBeLessThanOrEqual(leastCount + storeCount)
    })
  })

  it('assign leaders in proportion to store weight', () => {
    const view = sampleView(3)
    view.table.set(3, sampleStore(3, { weights: { leader: 2, region: 1 } }))
    spread(view, 40, () => ({ peers: '1 2 3', leader: 1 }))
    settle(view, seededRandom(1))
    expect(leadersOf(view)).toEqual([10, 10, 20])
  })

  it('balance by region size under the size policy', () => {
    const view = sampleView(3, { leaderSchedulePolicy: 'size' })
    spread(view, 30, (index) => ({ peers: '1 2 3', leader: 1, sizeMiB: index < 10 ? 100 : 10 }))
    settle(view, seededRandom(1))
    const sizes = view.stores.map(({ load }) => load.leaderSizeMiB)
    const largestRegionMiB = 100
    expect(Math.max(...sizes) - Math.min(...sizes), sizes.join()).toBeLessThanOrEqual(largestRegionMiB)
  })

  it('start when stores differ by more than 2%, and continue until they are balanced', () => {
    const view = sampleView(3, {})
    spread(view, 303, (index) => ({ peers: '1 2 3', leader: index < 102 ? 1 : index < 202 ? 2 : 3 }))
    expect(leadersOf(view)).toEqual([102, 100, 101])
    const lastRegionId = 10 + 302
    expect(neededTransfers(view, { isBalancing: false }), 'to start at a difference of 2').toBe(0)
    expect(neededTransfers(view, { isBalancing: true }), 'to continue at a difference of 2').toBe(1)

    view.lead(lastRegionId, 1)
    expect(leadersOf(view)).toEqual([103, 100, 100])
    expect(neededTransfers(view, { isBalancing: false }), 'to start at a difference of 3').toBeGreaterThan(0)
  })

  it('target only caught-up replicas on eligible stores, within the ranges', () => {
    const view = sampleView(3)
    placed(view, 10, ['', 'b'], '1 2 3', { down: [2] })
    placed(view, 11, ['b', 'c'], '1 2 3', { pending: [3] })
    placed(view, 12, ['c', 'd'], '1 2 3')
    placed(view, 13, ['d', ''], '1 2 3')
    view.busyRegions.add(12)
    const plan = (of = ranges) =>
      planLeaderTransfers(view, seededRandom(1), { maxCount: 9, ranges: of }).map(({ regionId }) => regionId)
    expect(plan()).toEqual([13])
    const [c, d] = ['c', 'd'].map((text) => new TextEncoder().encode(text))
    expect(plan([{ start: c!, end: d! }])).toEqual([])
    for (const id of [2, 3]) view.table.set(id, sampleStore(id, { isBusy: true }))
    expect(plan()).toEqual([])
  })
})
