import { MiB } from '@stratakv/core'
import { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { ApplyRatePolicy } from '../src/internal.ts'

const intervalMs = 250

it('a follower that is sent more than it can compact applies it without a write stall', () => {
  const countStalls = ({ isPaced }: { isPaced: boolean }) => {
    const tree = new SimulatedLsmTree({ memtableBytes: MiB(4), bytesPerSecond: MiB(8) })
    const policy = new ApplyRatePolicy(tree.stallThresholds)
    const offered = MiB(8)
    let [limit, stallCount] = [Number.POSITIVE_INFINITY, 0]
    for (let now = 0; now < 300_000; now += intervalMs) {
      const chargedBytes = (Math.min(offered, limit) * intervalMs) / 1000
      if (!tree.write(chargedBytes)) stallCount++
      tree.advance(intervalMs)
      const observation = {
        now,
        backlogs: tree.backlogs(),
        isDeletingRange: false,
        chargedBytes,
        wasLimitReached: limit < offered,
      }
      if (isPaced) limit = policy.observe(observation)
    }
    return stallCount
  }
  expect(countStalls({ isPaced: false })).toBeGreaterThan(0)
  expect(countStalls({ isPaced: true })).toBe(0)
})
