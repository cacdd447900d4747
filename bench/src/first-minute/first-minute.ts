import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone, unsetNpmEnvArgs } from '../clone.ts'
import { startServer } from '../kv/process.ts'
import { putAndGetTikv } from '../start/first-request.ts'

/** Measures the setup and build times that a new user or a developer experiences. */
export const firstMinuteBench: Bench = {
  name: 'first-minute',
  summary: 'from a fresh clone: install, first response, tests, build; --against COMMIT compares with another commit',
  comparesBuilds: true,
  run,
}

const cases = {
  install: '`npm ci`, with the packages in npm’s cache',
  'start-to-answer': '`npm start` with nothing built, until a put and a get succeed',
  'start-again': '`npm start` again, with nothing changed',
  test: '`npm test` on the clone',
  'test-again': '`npm test` after changing one file; measured for HEAD only',
  'build-all': '`npm run build`, with nothing built',
} as const
type Case = keyof typeof cases

/** The file that `test-again` changes. It has many dependents and many dependencies. */
const changedFile = 'packages/raftstore/src/replica/replica.ts'
/** Startup timeout. It is long because `npm start` builds for minutes in old commits, which `--against` may select. */
const maxStartMs = 600_000

async function run({ report, quick, against }: BenchContext): Promise<void> {
  const commits = against === undefined ? ['HEAD'] : ['HEAD', against]
  const rounds = quick ? 1 : 3
  report.begin({ commits, rounds, statistic: 'median of rounds; test and test-again are run once', changedFile })
  const clock = systemClock()
  const seconds = new Map<string, Record<Case, number[]>>()
  for (const commit of commits) {
    seconds.set(commit, {
      install: [],
      'start-to-answer': [],
      'start-again': [],
      test: [],
      'test-again': [],
      'build-all': [],
    })
  }
  for (let round = 0; round < rounds; round++) {
    // Alternate the order, so that a noisy neighbor affects all commits.
    for (const commit of round % 2 === 0 ? commits : commits.toReversed()) {
      await measure(
        await Clone.create(commit),
        seconds.get(commit)!,
        clock,
        quick ? 'start' : round > 0 ? 'build' : commit === against ? 'test' : 'all',
      )
    }
  }
  for (const name of Object.keys(cases) as Case[]) {
    const [headSeconds, baselineSeconds] = commits.map((commit) => {
      const measured = seconds.get(commit)![name]
      if (measured.length === 0) return undefined
      const value = median(measured)
      report.measure({ case: name, impl: commit, value, unit: 's', better: 'lower' })
      return value
    })
    if (headSeconds === undefined || baselineSeconds === undefined) continue
    report.ratio({ case: name, ratio: headSeconds / baselineSeconds, against: against!, better: 'lower' })
  }
  for (const [name, description] of Object.entries(cases)) report.note(`${name}: ${description}.`)
}

/**
 * @param lastStep selects the steps to run after the install and start steps: none (`start`), the build (`build`), the
 * tests and the build (`test`), or also the repeated tests (`all`)
 */
async function measure(
  clone: Clone,
  seconds: Record<Case, number[]>,
  clock: Clock,
  lastStep: 'start' | 'build' | 'test' | 'all',
): Promise<void> {
  using _disposeClone = clone
  const time = async (name: Case, body: () => Promise<unknown>): Promise<void> => {
    const startedAt = clock.now()
    await body()
    seconds[name].push((clock.now() - startedAt) / 1000)
  }
  await time('install', () => clone.npm('ci'))
  for (const name of ['start-to-answer', 'start-again'] as const) {
    let stop = async (): Promise<void> => {}
    await time(name, async () => {
      stop = await startAndQuery(clone)
    })
    await stop()
  }
  if (lastStep === 'start') return
  if (lastStep !== 'build') await time('test', () => clone.npm('test'))
  if (lastStep === 'all') {
    appendFileSync(join(clone.directory, changedFile), '\n/** Nothing. */\nexport type Nothing = undefined\n')
    await time('test-again', () => clone.npm('test'))
  }
  await time('build-all', () => clone.npm('run', 'build', '--', '--force'))
}

/** @returns a function that stops the node */
async function startAndQuery(clone: Clone): Promise<() => Promise<void>> {
  const anyPort = '127.0.0.1:0'
  const flags = [
    '--addr',
    anyPort,
    '--pd-addr',
    anyPort,
    '--status-addr',
    '',
    '--data-dir',
    join(clone.directory, 'data'),
  ]
  const server = await startServer({
    command: 'env',
    args: [...unsetNpmEnvArgs(), 'npm', 'start', '--', ...flags],
    cwd: clone.directory,
    readyText: 'Ctrl-C',
    readyTimeoutMs: maxStartMs,
    useProcessGroup: true,
  })
  await putAndGetTikv(/placement driver\s+(\S+)/.exec(server.output)![1]!)
  return () => server.stop()
}

function median(values: readonly number[]): number {
  return values.toSorted((left, right) => left - right)[Math.floor(values.length / 2)]!
}
