import { randomBelow } from '@stratakv/core'
import { forSeeds, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { balanceRegions } from '../src/balance.ts'
import { placed, sampleStore, sampleView } from './sample-view.ts'

const range = (index: number, count: number) =>
  [index === 0 ? '' : `k${index + 1000}`, index === count - 1 ? '' : `k${index + 1001}`] as const

describe('balance', () => {
  it('converges from any start with nearly the minimum number of moves, then stays idle', async () => {
    await forSeeds(150, (_seed, random) => {
      const storeCount = 3 + randomBelow(random, 6)
      const regionCount = 1 + randomBelow(random, 60)
      const view = sampleView(storeCount)
      for (let index = 0; index < regionCount; index++) {
        // The replicas are crowded on three stores, or spread over all.
        const among = randomBelow(random, 2) === 0 ? 3 : storeCount
        const first = randomBelow(random, among)
        const on = [0, 1, 2].map((offset) => 1 + ((first + offset) % among))
        placed(view, 10 + index, range(index, regionCount), on.join(' '), { sizeMiB: 1 + randomBelow(random, 90) })
      }
      const counts = () => view.stores.map(({ load }) => load.regionCount)
      const surplusAboveMean = (of: readonly number[]) => {
        const mean = of.reduce((sum, count) => sum + count, 0) / of.length
        return of.reduce((sum, count) => sum + Math.max(0, Math.ceil(count - mean)), 0)
      }
      const leastMoves = surplusAboveMean(counts())
      let moves = 0
      for (; ; moves++) {
        const plan = balanceRegions(view, random)
        if (plan === undefined) break
        expect(moves).toBeLessThanOrEqual(leastMoves + storeCount)
        const { region, leader } = plan.state
        const leads = plan.voters.includes(leader!.storeId) ? leader!.storeId : plan.leaderCandidateIds[0]!
        const { confVer } = region.epoch
        placed(view, region.id, [text(region.startKey), text(region.endKey)], plan.voters.join(' '), {
          confVer: confVer + 2,
          leader: leads,
          sizeMiB: plan.state.approximateSizeMiB,
        })
      }
      expect(Math.max(...counts()) - Math.min(...counts()), counts().join()).toBeLessThanOrEqual(1)
      expect(balanceRegions(view, random)).toBe(undefined)
    })
  })

  it('is deterministic except for the choice of region', () => {
    const view = sampleView(4)
    for (let index = 0; index < 10; index++) placed(view, 10 + index, range(index, 10), '1 2 3')
    const plans = Array.from({ length: 20 }, (_, seed) => balanceRegions(view, seededRandom(seed + 1))!)

    expect(plans[0]!.voters).toContain(4)
    for (const { voters } of plans) expect(voters).toEqual(plans[0]!.voters)
    expect(new Set(plans.map(({ state }) => state.region.id)).size, 'distinct regions').toBeGreaterThan(1)
  })

  it('assigns replicas in proportion to store weight', () => {
    const view = sampleView(4)
    view.table.set(4, sampleStore(4, { weights: { leader: 1, region: 0.25 } }))
    for (let index = 0; index < 13; index++) placed(view, 10 + index, range(index, 13), '1 2 3')
    for (let plan = balanceRegions(view, seededRandom(1)); plan !== undefined;) {
      const { region } = plan.state
      const keys = [text(region.startKey), text(region.endKey)] as const
      placed(view, region.id, keys, plan.voters.join(' '), { confVer: region.epoch.confVer + 2 })
      plan = balanceRegions(view, seededRandom(1))
    }
    // 39 replicas, in the ratio 4 : 4 : 4 : 1.
    expect(view.stores.map(({ load }) => load.regionCount)).toEqual([12, 12, 12, 3])
  })

  it('scales the tolerance with the number of regions', () => {
    // The stores differ by four replicas in both clusters. The tolerance is 90% of the mean: of 3, and then of 6.
    const view = sampleView(4, { tolerantSizeRatio: 0.9 })
    for (let index = 0; index < 4; index++) placed(view, 10 + index, range(index, 8), '1 2 3')
    expect(balanceRegions(view, seededRandom(1)), 'with 4, 4, 4 and 0 replicas').toBeDefined()

    for (let index = 4; index < 8; index++) placed(view, 10 + index, range(index, 8), '2 3 4')
    expect(balanceRegions(view, seededRandom(1)), 'with 4, 8, 8 and 4 replicas').toBe(undefined)
  })

  it('skips unhealthy and busy regions, and stores that cannot accept a replica', () => {
    const view = sampleView(4)
    placed(view, 10, ['', 'b'], '1 2 3', { down: [2] })
    placed(view, 11, ['b', 'c'], '1 2 3', { pending: [3] })
    placed(view, 12, ['c', 'd'], '1 2 3 4L')
    placed(view, 13, ['d', ''], '1 2 3')
    view.busyRegions.add(13)
    expect(balanceRegions(view, seededRandom(1))).toBe(undefined)
    view.busyRegions.clear()
    expect(balanceRegions(view, seededRandom(1))?.state.region.id).toBe(13)
    view.table.set(4, sampleStore(4, { isBusy: true }))
    expect(balanceRegions(view, seededRandom(1))).toBe(undefined)
  })
})

function text(key: Uint8Array): string {
  return new TextDecoder().decode(key)
}
