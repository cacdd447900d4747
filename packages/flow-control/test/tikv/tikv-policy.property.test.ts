// @module-tag slow
import { GiB } from '@stratakv/core'
import { type FlowDecision, noLimits, tikvPolicy } from '@stratakv/flow-control'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { treeBacklog } from '../support/observed-engine.ts'

const backlog = fc.record({
  immutableMemtables: fc.nat({ max: 12 }),
  level0Files: fc.nat({ max: 40 }),
  pendingCompactionBytes: fc.oneof(fc.constant(0), fc.nat({ max: 2000 }).map(GiB), fc.maxSafeNat()),
})
const observations = fc.array(
  fc.record({
    elapsedMs: fc.oneof({ weight: 5, arbitrary: fc.constant(100) }, { weight: 1, arbitrary: fc.nat({ max: 600_000 }) }),
    backlogs: fc.oneof({ weight: 9, arbitrary: fc.tuple(backlog, backlog) }, { weight: 1, arbitrary: fc.constant([]) }),
    isDeletingRange: fc.boolean(),
    // Refunds can outweigh the charges.
    chargedBytes: fc.integer({ min: -1_000_000, max: 300_000_000 }),
  }),
  { maxLength: 100, size: 'max' },
)
const threshold = fc.integer({ min: 1, max: 30 })
const thresholds = fc
  .tuple(threshold, threshold, threshold, threshold)
  .map(([memtablesThreshold, l0FilesThreshold, soft, more]) => ({
    memtablesThreshold,
    l0FilesThreshold,
    softPendingCompactionBytesLimit: 2 ** soft,
    hardPendingCompactionBytesLimit: 2 ** soft * more,
  }))

it('has valid limits, gives a cause for each change, and lifts every limit when the backlog is gone', async () => {
  await fc.assert(
    fc.property(thresholds, observations, (options, history) => {
      const policy = tikvPolicy(options)
      let now = 0
      let last: FlowDecision = { limits: noLimits, actions: [] }
      const observe = ({ elapsedMs, backlogs, isDeletingRange, chargedBytes }: (typeof history)[number]) => {
        now += elapsedMs
        const trees = backlogs.map((each, at) => treeBacklog(each, at === 0 ? 'default' : 'write'))
        const decision = policy.observe({ now, backlogs: trees, isDeletingRange, chargedBytes, wasLimitReached: false })
        const { bytesPerSecond, discardRatio } = decision.limits
        expect(bytesPerSecond).toBeGreaterThanOrEqual(16 * 1024)
        expect(discardRatio).toBeGreaterThanOrEqual(0)
        expect(discardRatio).toBeLessThanOrEqual(1)
        if (decision.actions.length === 0) expect(decision.limits).toEqual(last.limits)
        last = decision
      }
      for (const observation of history) observe(observation)
      const nothing = { immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 }
      // The policy lifts its limits once the engine has been idle for ten seconds.
      for (let second = 0; second <= 11; second++) {
        observe({ elapsedMs: 1000, backlogs: [nothing, nothing], isDeletingRange: false, chargedBytes: 5000 })
      }
      expect(last.limits).toEqual(noLimits)
    }),
  )
})
