// @module-tag long
import { describe, expect, it } from 'vitest'
import { violationsOf } from './check-run.ts'
import { plantedBugs, plantedLockBugs } from './planted-bugs.ts'
import { type SimulationOptions, simulate } from './simulation.ts'

/** High contention and some crashes, which is enough to find each bug within a few seeds. */
const hostile: Omit<SimulationOptions, 'pessimisticProbability'> = {
  clientCount: 5,
  txnsPerClient: 10,
  maxThinkMs: 5,
  faultProbability: 0.05,
  crashProbability: 0.2,
  allowsAsyncCommit: false,
}
const maxSeedCount = 60

/** The history checks would prove nothing if they missed these bugs. */
describe('the history checkers detect', () => {
  for (const [bugs, pessimisticProbability] of [
    [plantedBugs, 0],
    [plantedLockBugs, 1],
  ] as const) {
    for (const [name, plant] of Object.entries(bugs)) {
      it(name, async () => {
        const found: string[] = []
        for (let seed = 1; seed <= maxSeedCount && found.length === 0; seed++) {
          found.push(...violationsOf(await simulate(seed, { ...hostile, pessimisticProbability, plant })))
        }
        expect(found).not.toEqual([])
      })
    }
  }
})
