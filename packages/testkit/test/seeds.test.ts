import { AssertionError } from '@stratakv/core'
import { forSeeds, type SimulationError, seededRandom } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

beforeEach(() => {
  // When a seed of another test is run again, this variable is set. It must not change this test.
  vi.stubEnv('STRATA_SEED', '')
  vi.stubEnv('STRATA_QUICK', '')
})

afterEach(() => {
  vi.unstubAllEnvs()
})

async function seedsRun(count: number): Promise<number[]> {
  const seeds: number[] = []
  await forSeeds(count, (seed) => {
    seeds.push(seed)
  })
  return seeds
}

describe('forSeeds', () => {
  it('runs the first seeds, each with its own RNG', async () => {
    const firsts: number[] = []
    await forSeeds(3, async (seed, random) => {
      expect(random.seed).toBe(seed)
      firsts.push(random.uint32())
    })
    expect(firsts).toEqual([1, 2, 3].map((seed) => seededRandom(seed).uint32()))
  })

  it('runs the seeds in STRATA_SEED instead', async () => {
    vi.stubEnv('STRATA_SEED', '17')
    expect(await seedsRun(3)).toEqual([17])
    vi.stubEnv('STRATA_SEED', '1000..1003')
    expect(await seedsRun(1)).toEqual([1000, 1001, 1002, 1003])
    for (const wrong of ['x', '-1', '5..3', '1.5', '99999999999999999999']) {
      vi.stubEnv('STRATA_SEED', wrong)
      await expect(forSeeds(1, () => {})).rejects.toBeInstanceOf(AssertionError)
    }
  })

  it('runs a fraction of the seeds, and at least one, with STRATA_QUICK', async () => {
    vi.stubEnv('STRATA_QUICK', '10')
    expect(await seedsRun(20)).toEqual([1, 2])
    expect(await seedsRun(3)).toEqual([1])
    vi.stubEnv('STRATA_QUICK', '4')
    expect(await seedsRun(20)).toEqual([1, 2, 3, 4, 5])
  })

  it('stops at the first failure and reports how to replay it', async () => {
    const cause = new RangeError('the eighth is wrong')
    const run: number[] = []
    const error = await forSeeds(20, (seed) => {
      run.push(seed)
      if (seed === 8) throw cause
    }).catch((caught: unknown) => caught)
    expect(error).toHaveProperty('code', 'TESTKIT_SEED_FAILED')
    expect(run).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
    expect(error).toMatchObject({ cause })
    const { message } = error as SimulationError
    expect(message).toMatch(/STRATA_SEED=8 npx vitest run (packages\/testkit\/)?test\/seeds\.test\.ts$/)
    expect(message).toContain('seed 8 failed: the eighth is wrong')
  })

  it('produces a working replay command', async () => {
    const failing = (seed: number) => {
      if (seed === 8) throw new Error('wrong')
    }
    const error = (await forSeeds(20, failing).catch((caught: unknown) => caught)) as SimulationError
    vi.stubEnv('STRATA_SEED', /STRATA_SEED=(\S+)/.exec(error.message)![1])
    await expect(forSeeds(20, failing)).rejects.toThrow('seed 8 failed')
  })
})
