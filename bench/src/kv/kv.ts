import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'
import { topFunctionsBySelfTime } from './cpu-profile.ts'
import { buildDriver, type Driver, type Operation } from './driver.ts'
import { hasCommand } from './process.ts'
import { RoundResults } from './round-results.ts'
import { type BaselineBuild, type SingleProcessServer, startEtcd, startStrata } from './servers.ts'

const valueBytes = 1024
const callerCounts = [32, 256]
const loadCallerCount = 64

interface Workload {
  readonly name: 'raw-get' | 'raw-put' | 'txn-rmw' | 'txn-1pc'
  /** The operation that loads the initial records. */
  readonly load: Operation
  /** The equivalent etcd operation. */
  readonly etcdOperation: string
}

const workloads: readonly Workload[] = [
  { name: 'raw-get', load: 'load', etcdOperation: 'Range' },
  { name: 'raw-put', load: 'load', etcdOperation: 'Put' },
  { name: 'txn-rmw', load: 'txn-load', etcdOperation: 'Range, then Txn that compares mod_revision' },
  { name: 'txn-1pc', load: 'txn-load', etcdOperation: 'Range, then Txn that compares mod_revision' },
]

/** End-to-end benchmark of StrataKV and etcd, driven by one Go program through each system's own client. */
export const kvBench: Bench = {
  name: 'kv',
  summary: 'RawGet, RawPut and read-modify-write transactions through client-go, against etcd through clientv3',
  comparesBuilds: true,
  hasSelectableCases: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, seed, against } = context
  const roundCount = quick ? 1 : 7
  const durationMs = quick ? 200 : 4000
  const recordCount = quick ? 500 : 20_000
  report.begin({
    recordCount,
    valueBytes,
    callers: callerCounts,
    roundCount,
    durationMs,
    durability: 'every write synced before it is acknowledged, on both sides',
  })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const clones: Clone[] = []
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-kv-'))
  try {
    const builds: BaselineBuild[] = []
    for (const commit of against?.split(',') ?? []) {
      clones.push(await Clone.createAndBuild(commit))
      builds.push({ commit, command: clones.at(-1)!.command })
    }
    const driver = await buildDriver(directory)
    for (const workload of workloads.filter(({ name }) => context.isSelected(name))) {
      await compare({ workload, directory, driver, report, seed, builds, roundCount, durationMs, recordCount })
    }
    report.note('Driver and server share the cores of this machine in all configurations.')
  } finally {
    for (const clone of clones) clone[Symbol.dispose]()
    rmSync(directory, { recursive: true, force: true })
  }
}

interface Comparison {
  readonly workload: Workload
  readonly directory: string
  readonly driver: Driver
  readonly report: Report
  readonly seed: number
  /** Other builds to compare with. */
  readonly builds: readonly BaselineBuild[]
  readonly roundCount: number
  readonly durationMs: number
  readonly recordCount: number
}

/**
 * Runs one workload on fresh servers that share a disk. The load alternates between them, so that changes in machine
 * performance affect all of them equally.
 */
async function compare(comparison: Comparison): Promise<void> {
  const { workload, driver, report, seed, roundCount, durationMs, recordCount } = comparison
  const directory = join(comparison.directory, workload.name)
  const profileDirectory = process.env.STRATA_BENCH_PROFILE === undefined ? undefined : join(directory, 'profile')
  mkdirSync(directory)
  const servers: SingleProcessServer[] = []
  try {
    servers.push(await startStrata(directory, { profileDirectory }))
    for (const build of comparison.builds) servers.push(await startStrata(directory, { build }))
    servers.push(await startEtcd(directory))
    const common = { recordCount, valueBytes, durationMs }
    for (const server of servers) {
      await driver.drive(server, { ...common, operation: workload.load, callerCount: loadCallerCount, seed })
      // Not measured: fills the caches, and lets the JIT compiler finish.
      const warmUp = {
        operation: workload.name,
        callerCount: loadCallerCount,
        durationMs: 2 * durationMs,
        seed: seed - 1,
      }
      await driver.drive(server, { ...common, ...warmUp })
    }
    const results = callerCounts.map(() => new RoundResults(servers))
    for (let round = 0; round < roundCount; round++) {
      for (const [index, callerCount] of callerCounts.entries()) {
        const options = { ...common, operation: workload.name, callerCount, seed: seed + round }
        for (const server of rotateForRound(servers, round)) await results[index]!.measure(driver, server, options)
      }
    }
    for (const [index, result] of results.entries()) result.report(report, `${workload.name}/${callerCounts[index]}`)
    report.note(`${workload.name} against etcd: ${workload.etcdOperation}.`)
  } finally {
    for (const server of servers) await server.stop()
  }
  if (profileDirectory !== undefined) {
    report.note(`CPU profile of the node under ${workload.name}, self time, excluding idle:`)
    for (const line of topFunctionsBySelfTime(profileDirectory, 10)) report.note(line)
  }
}
