import { accessSync, constants, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Random, randomBelow } from '@stratakv/core'
import { seededRandom } from '@stratakv/testkit'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { buildEtcd } from '../kv/go-program.ts'
import { hasCommand } from '../kv/process.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'
import type { Trial } from './trial.ts'
import {
  commandPath,
  etcdTrial,
  type FirstReadTrial,
  firstNodeTrial,
  firstReadPath,
  firstReadTrial,
  playgroundTrial,
  warmNodeTrial,
} from './trials.ts'

/** Measures startup and shutdown time. Every test that starts its own store has to wait for both. */
export const startBench: Bench = {
  name: 'start',
  summary:
    'start, serve a put and a get over gRPC, stop: in memory, in-process and as a separate process, against etcd; and from import to the first read',
  comparesBuilds: true,
  run,
}

/** The cases that are compared with etcd, in report order. */
const cases = {
  'in-process': 'a node in a process that has already run other nodes',
  'in-process-first': 'the first node of a fresh process; loading the packages is not counted',
  process: '`stratakv playground --memory`, including process start-up',
} as const
type Case = keyof typeof cases

const warmupCount = 3

async function run({ report, quick, seed, against }: BenchContext): Promise<void> {
  const roundCount = quick ? 2 : 15
  const root = tmpfsDirectory()
  report.begin({
    operation: 'start, one put and one get over a new gRPC connection, then a complete shutdown',
    rounds: roundCount,
    statistic: 'median of rounds, all variants once per round in random order',
    stratakv: 'in memory; the client queries PD for the region and the store first',
    etcd: `a process, one member, an empty directory ${root === tmpdir() ? 'on disk' : 'in memory (tmpfs)'}`,
  })
  using baselineClone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const builds = [{ impl: 'stratakv', script: firstReadPath }]
  if (baselineClone !== undefined) builds.push({ impl: against!, script: baselineClone.adopt(firstReadPath) })
  await measureFirstReads(report, builds, roundCount)
  const hasEtcd = await hasCommand('go', 'version')
  if (!hasEtcd) report.note('No baseline: etcd is built with Go, which is not installed.')
  else await buildEtcd()
  const directory = mkdtempSync(join(root, 'stratakv-bench-start-'))
  const loadedMs: number[] = []
  /** Times until the playground reports readiness, for this commit (`ours`) and the `--against` commit (`theirs`). */
  const readyMs = { ours: [] as number[], theirs: [] as number[] }
  const variants: Record<Case | 'etcd', () => Promise<Trial>> = {
    'in-process': warmNodeTrial,
    'in-process-first': async () => {
      const trial = await firstNodeTrial()
      loadedMs.push(trial.loadedMs)
      return trial
    },
    process: async () => {
      const trial = await playgroundTrial(commandPath)
      readyMs.ours.push(trial.readyMs)
      if (baselineClone !== undefined) {
        const { readyMs: theirs } = await playgroundTrial(baselineClone.command)
        readyMs.theirs.push(theirs)
      }
      return trial
    },
    etcd: () => etcdTrial(directory),
  }
  const names = (Object.keys(variants) as (Case | 'etcd')[]).filter((name) => hasEtcd || name !== 'etcd')
  const trials = new Map<string, Trial[]>(names.map((name) => [name, []]))
  try {
    for (let count = 0; count < warmupCount; count++) await warmNodeTrial()
    const random = seededRandom(seed)
    for (let round = 0; round < roundCount; round++) {
      for (const name of shuffled(names, random)) trials.get(name)!.push(await variants[name]())
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  for (const name of Object.keys(cases) as Case[]) {
    const ours = reportResults(name, 'stratakv', trials.get(name)!)
    if (!hasEtcd) continue
    report.ratio({
      case: name,
      ratio: ours / reportResults(name, 'etcd', trials.get('etcd')!),
      against: 'etcd',
      better: 'lower',
    })
  }
  const [ours, theirs] = [median(readyMs.ours), median(readyMs.theirs)]
  report.measure({ case: 'process-ready', impl: 'stratakv', value: ours, unit: 'ms', better: 'lower' })
  if (against !== undefined) {
    report.measure({ case: 'process-ready', impl: against, value: theirs, unit: 'ms', better: 'lower' })
    report.ratio({ case: 'process-ready', ratio: ours / theirs, against, better: 'lower' })
  }
  report.note('process-ready: `stratakv playground --memory`, from process start until it reports readiness.')
  for (const [name, description] of Object.entries(cases)) report.note(`${name}: ${description}.`)
  report.note(
    `Loading the packages in a fresh process took ${median(loadedMs).toFixed(0)} ms. ` +
      'etcd always runs as a separate process.',
  )

  function reportResults(name: Case, impl: string, measured: readonly Trial[]): number {
    const value = median(measured.map(({ respondedMs, stoppedMs }) => respondedMs + stoppedMs))
    const extraColumns = {
      'responded ms': median(measured.map(({ respondedMs }) => respondedMs)).toFixed(1),
      'stopped ms': median(measured.map(({ stoppedMs }) => stoppedMs)).toFixed(1),
      'slowest ms': Math.max(...measured.map(({ respondedMs, stoppedMs }) => respondedMs + stoppedMs)).toFixed(1),
    }
    report.measure({ case: name, impl, value, unit: 'ms', better: 'lower', extraColumns })
    return value
  }
}

async function measureFirstReads(
  report: Report,
  builds: readonly { readonly impl: string; readonly script: string }[],
  roundCount: number,
): Promise<void> {
  const names = ['memory', 'new', 'existing']
  const sides = builds.map((build) => ({ ...build, trials: names.map(() => [] as FirstReadTrial[]) }))
  for (let round = 0; round < roundCount; round++) {
    for (const { script, trials } of rotateForRound(sides, round)) {
      const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-first-read-'))
      try {
        for (const [index, name] of names.entries())
          trials[index]!.push(await firstReadTrial(script, index === 0 ? ':memory:' : directory, name === 'existing'))
      } finally {
        rmSync(directory, { recursive: true, force: true })
      }
    }
  }
  for (const [index, name] of names.entries()) {
    const common = { case: `first-read/${name}`, better: 'lower' } as const
    const values = sides.map(({ trials }) => median(trials[index]!.map(({ elapsedMs }) => elapsedMs)))
    for (const [side, { impl, trials }] of sides.entries()) {
      const extraColumns = { 'CPU ms': median(trials[index]!.map(({ cpuMs }) => cpuMs)).toFixed(0) }
      report.measure({ ...common, impl, value: values[side]!, unit: 'ms', extraColumns })
      if (side > 0) report.ratio({ ...common, ratio: values[0]! / values[side]!, against: impl })
    }
  }
  report.note(
    'first-read: from the import of @stratakv/kv in a fresh process to the result of a get, in memory, in a new directory on disk, and in an existing one.',
  )
}

/**
 * Returns a tmpfs directory if available. The node runs in memory, so etcd should not have to wait for a disk either.
 */
function tmpfsDirectory(): string {
  try {
    accessSync('/dev/shm', constants.W_OK)
    return '/dev/shm'
  } catch {
    return tmpdir()
  }
}

function median(values: readonly number[]): number {
  return values.toSorted((left, right) => left - right)[Math.floor(values.length / 2)] ?? Number.NaN
}

function shuffled<T>(values: readonly T[], random: Random): T[] {
  const order = [...values]
  for (let last = order.length - 1; last > 0; last--) {
    const randomIndex = randomBelow(random, last + 1)
    const swapped = order[last]!
    order[last] = order[randomIndex]!
    order[randomIndex] = swapped
  }
  return order
}
