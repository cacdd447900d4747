import { describe, expect, it } from 'vitest'
import { faultsOf } from './judgement.ts'
import { plantedBugs, plantedLockBugs } from './planted-bugs.ts'
import { type SimulationOptions, simulate } from './simulation.ts'

/** Much contention and some crashes: what it takes to find each of the bugs within a few seeds. */
const hostile: Omit<SimulationOptions, 'pessimisticChance'> = {
  clientCount: 5,
  txnsPerClient: 10,
  maxThinkMs: 5,
  faultChance: 0.05,
  crashChance: 0.2,
  takesOffers: false,
}
const maxSeedCount = 60

/** The histories would prove nothing if bugs went through. */
describe('the judges of histories find', () => {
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
