import { type SeededRandom, seededRandom } from '@stratakv/core'
import { assert, checkArgument, is } from '@stratakv/core/internal'
import { SimulationError } from './simulation-error.ts'

function seedFailedError(seed: number, replayCommand: string, cause: unknown): SimulationError {
  return new SimulationError(
    'TESTKIT_SEED_FAILED',
    `seed ${seed} failed: ${cause instanceof Error ? cause.message : String(cause)}\nreplay: ${replayCommand}`,
    {
      cause,
    },
  )
}

/**
 * Runs `body` for the seeds 1 to `count`, one after another, and stops at the first that fails. The environment
 * variable `STRATA_SEED` overrides the seeds: `17` runs only seed 17, and `1000..1999` runs that inclusive range.
 * `STRATA_QUICK` divides `count`: with `10`, only the first tenth of the seeds runs.
 *
 * @throws TESTKIT_SEED_FAILED, which names the seed and the command that replays it
 */
export async function forSeeds(
  count: number,
  body: (seed: number, random: SeededRandom) => void | Promise<void>,
): Promise<void> {
  checkArgument('count', count, is.anyNumber)
  checkArgument('body', body, is.function)
  const caller = callerFile(new Error('where').stack)
  const [first, last] = seedRange(count)
  for (let seed = first; seed <= last; seed++) {
    try {
      await body(seed, seededRandom(seed))
    } catch (error) {
      throw seedFailedError(seed, `STRATA_SEED=${seed} npx vitest run ${caller ?? ''}`.trimEnd(), error)
    }
  }
}

function seedRange(count: number): [first: number, last: number] {
  const { STRATA_SEED: chosen = '', STRATA_QUICK: quick = '' } = typeof process === 'undefined' ? {} : process.env
  if (chosen === '') return [1, quick === '' ? count : Math.ceil(count / Number(quick))]
  const match = /^(\d+)(?:\.\.(\d+))?$/.exec(chosen)
  assert(match !== null, `STRATA_SEED must be a seed (17) or a range (1000..1999), got ${chosen}`)
  const first = Number(match[1])
  const last = Number(match[2] ?? match[1])
  assert(Number.isSafeInteger(last) && first <= last, `STRATA_SEED ${chosen} is an empty or invalid range`)
  return [first, last]
}

/**
 * Returns the path of the calling test file, relative to the current directory, or undefined if the stack trace does
 * not show it.
 */
function callerFile(stack: string | undefined): string | undefined {
  const paths = (stack ?? '')
    .split('\n')
    .map((line) => /(?:file:\/\/)?((?:\/|[A-Za-z]:[\\/])[^()]*?):\d+:\d+\)?$/.exec(line)?.[1])
  const thisFile = paths.find((path) => path !== undefined)
  const caller = paths.find((path) => path !== undefined && path !== thisFile)
  if (caller === undefined || typeof process === 'undefined') return undefined
  const directory = `${process.cwd()}/`
  return caller.startsWith(directory) ? caller.slice(directory.length) : caller
}
