import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { NodeKind } from './host.ts'
import { Simulation } from './simulation.ts'

/** Seeds per test run. To run more, set STRATA_SEED=1..5000. */
const seedCount = 60
const stepCount = 1200

describe('a group under random faults', () => {
  for (const kind of ['sync', 'messages', 'numbers'] satisfies NodeKind[]) {
    it(`keeps Raft's safety properties with ${kind} nodes`, async () => {
      let applied = 0
      await forSeeds(seedCount, (_seed, random) => {
        const simulation = new Simulation(kind, random)
        for (let step = 0; step < stepCount; step++) simulation.step()
        // Both throw if the `InvariantChecker` finds a violation. `settle` also requires the group to converge.
        simulation.settle()
        applied += simulation.maxApplied
      })
      // A group that makes no progress would pass trivially.
      expect(applied).toBeGreaterThan(0)
    })
  }
})
