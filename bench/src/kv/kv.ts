import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'
import { topFunctionsBySelfTime } from './cpu-profile.ts'
import { buildDriver, type Driver, type DriverResult, type Operation } from './driver.ts'
import { hasCommand } from './process.ts'
import { type BaselineBuild, type ServerUnderTest, startEtcd, startStrata } from './servers.ts'

const valueBytes = 1024
const callerCounts = [32, 256]
const loadCallerCount = 64

interface Workload {
  readonly name: 'raw-get' | 'raw-put' | 'txn-rmw'
  /** The operation that loads the initial records. */
  readonly load: Operation
  /** The equivalent etcd operation. */
  readonly etcdOperation: string
}

const workloads: readonly Workload[] = [
  { name: 'raw-get', load: 'load', etcdOperation: 'Range' },
  { name: 'raw-put', load: 'load', etcdOperation: 'Put' },
  { name: 'txn-rmw', load: 'txn-load', etcdOperation: 'Range, then Txn that compares mod_revision' },
]

/** End-to-end benchmark of StrataKV and etcd, driven by one Go program through each system's own client. */
export const kvBench: Bench = {
  name: 'kv',
  summary: 'RawGet, RawPut and read-modify-write transactions through client-go, against etcd through clientv3',
  comparesBuilds: true,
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
  const hasEtcd = await hasCommand('etcd', '--version')
  if (!hasEtcd) report.note('No baseline: install etcd (Debian: etcd-server) to compare.')
  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const build = clone && { commit: against!, command: clone.command }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-kv-'))
  try {
    const driver = await buildDriver(directory)
    for (const workload of workloads) {
      await compare({ workload, directory, driver, report, seed, build, hasEtcd, roundCount, durationMs, recordCount })
    }
    report.note('Driver and server share the cores of this machine in all configurations.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

interface Comparison {
  readonly workload: Workload
  readonly directory: string
  readonly driver: Driver
  readonly report: Report
  readonly seed: number
  /** Another build to compare with. */
  readonly build: BaselineBuild | undefined
  readonly hasEtcd: boolean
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
  const servers: ServerUnderTest[] = []
  try {
    servers.push(await startStrata(directory, { profileDirectory }))
    if (comparison.build !== undefined) servers.push(await startStrata(directory, { build: comparison.build }))
    if (comparison.hasEtcd) servers.push(await startEtcd(directory))
    const common = { recordCount, valueBytes, durationMs }
    for (const server of servers) {
      await driver.drive(server, { ...common, operation: workload.load, callerCount: loadCallerCount, seed })
    }
    const results = new Map<string, DriverResult[]>()
    for (let round = 0; round < roundCount; round++) {
      for (const callerCount of callerCounts) {
        for (const server of rotateForRound(servers, round)) {
          const options = { ...common, operation: workload.name, callerCount, seed: seed + round }
          const name = `${callerCount}/${server.impl}`
          results.set(name, [...(results.get(name) ?? []), await driver.drive(server, options)])
        }
      }
    }
    const impls = servers.map(({ impl }) => impl)
    for (const callerCount of callerCounts) reportResults({ report, workload, callerCount, results, impls })
    if (comparison.hasEtcd) report.note(`${workload.name} against etcd: ${workload.etcdOperation}.`)
  } finally {
    for (const server of servers) await server.stop()
  }
  if (profileDirectory !== undefined) {
    report.note(`CPU profile of the node under ${workload.name}, self time, excluding idle:`)
    for (const line of topFunctionsBySelfTime(profileDirectory, 10)) report.note(line)
  }
}

interface WorkloadResults {
  readonly report: Report
  readonly workload: Workload
  readonly callerCount: number
  /** The results of all rounds, keyed by `callerCount/impl`. */
  readonly results: ReadonlyMap<string, readonly DriverResult[]>
  /** Implementation names, with the current StrataKV build first. */
  readonly impls: readonly string[]
}

function reportResults({ report, workload, callerCount, results, impls }: WorkloadResults): void {
  const name = `${workload.name}/${callerCount}`
  const medianOf = (impl: string, metric: (result: DriverResult) => number): number => {
    const values = results
      .get(`${callerCount}/${impl}`)!
      .map(metric)
      .sort((left, right) => left - right)
    return values[Math.floor(values.length / 2)]!
  }
  const throughputs = impls.map((impl) => {
    const value = medianOf(impl, (result) => result.opsPerSecond)
    const extraColumns = {
      'p50 ms': medianOf(impl, (result) => result.p50Ms).toFixed(2),
      'p99 ms': medianOf(impl, (result) => result.p99Ms).toFixed(2),
      'mean batch': medianOf(impl, (result) => result.meanBatchSize).toFixed(1),
      retries: `${medianOf(impl, (result) => result.retries)}`,
    }
    report.measure({ case: name, impl, value, unit: 'ops/s', better: 'higher', extraColumns })
    return value
  })
  for (const [index, against] of impls.entries()) {
    if (index > 0) report.ratio({ case: name, ratio: throughputs[0]! / throughputs[index]!, against, better: 'higher' })
  }
}
