import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { violationsOf } from './check-run.ts'
import { drawOptions, simulate, simulateOverGrpc } from './simulation.ts'

/** Regression seeds, each of which once found a bug. */
const keptSeeds = readFileSync(join(import.meta.dirname, 'kept-seeds.txt'), 'utf8')
  .split('\n')
  .filter((line) => /^\d/.test(line))
  .map((line) => Number.parseInt(line, 10))

async function checkSeed(seed: number, allowsAsyncCommit: boolean): Promise<void> {
  const faults = violationsOf(await simulate(seed, drawOptions(seed, { allowsAsyncCommit })))
  expect(faults, `seed ${seed}`).toEqual([])
}

/** With `STRATA_SEED=1..5000` in the environment these seeds are run instead of the first few. */
describe.each([
  { allowsAsyncCommit: true, name: 'with async and one-phase commit' },
  { allowsAsyncCommit: false, name: 'in two phases' },
])('transactions of several clients, $name', ({ allowsAsyncCommit }) => {
  it('keep snapshot isolation through faults, crashes and splits', { timeout: 6 * 3_600_000 }, async () => {
    await forSeeds(6, (seed) => checkSeed(seed, allowsAsyncCommit))
  })

  it('keep snapshot isolation for the regression seeds', async () => {
    for (const seed of keptSeeds) await checkSeed(seed, allowsAsyncCommit)
  })
})

it('transactions over gRPC keep snapshot isolation while connections break', { tags: 'long' }, async () => {
  await forSeeds(2, async (seed) => {
    const options = {
      clientCount: 4,
      txnsPerClient: 12,
      maxThinkMs: 5,
      faultProbability: 0.2,
      crashProbability: 0,
      pessimisticProbability: 0.5,
    }
    const faults = violationsOf(await simulateOverGrpc(seed, { ...options, allowsAsyncCommit: seed % 2 === 0 }))
    expect(faults, `seed ${seed}`).toEqual([])
  })
})
