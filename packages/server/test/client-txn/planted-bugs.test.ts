import { describe, expect, it } from 'vitest'
import { faultsOf } from './judgement.ts'
import { plantedBugs, plantedLockBugs } from './planted-bugs.ts'
import { type SimulationOptions, simulate } from './simulation.ts'

/** High contention and some crashes, which is enough to find each bug within a few seeds. */
const hostile: Omit<SimulationOptions, 'pessimisticChance'> = {
  clientCount: 5,
  txnsPerClient: 10,
  maxThinkMs: 5,
  faultChance: 0.05,
  crashChance: 0.2,
  takesOffers: false,
}
const maxSeedCount = 60

/** The history checks would prove nothing if they missed these bugs. */
describe('the history checkers detect', () => {
  for (const [bugs, pessimisticChance] of [
    [plantedBugs, 0],
    [plantedLockBugs, 1],
  ] as const) {
    for (const [name, plant] of Object.entries(bugs)) {
      it(name, { tags: 'long' }, async () => {
        const found: string[] = []
        for (let seed = 1; seed <= maxSeedCount && found.length === 0; seed++) {
          found.push(...faultsOf(await simulate(seed, { ...hostile, pessimisticChance, plant })))
        }
        expect(found).not.toEqual([])
      })
    }
  }
})
