import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { topFunctionsBySelfTime } from './cpu-profile.ts'
import { buildDriver, type Driver } from './driver.ts'
import { hasCommand } from './process.ts'
import { type BaselineBuild, type SingleProcessServer, startEtcd, startStrata } from './servers.ts'
import { compareThroughput, comparisonInputs, type Workload, workloads } from './workloads.ts'

/** End-to-end benchmark of StrataKV and etcd, driven by one Go program through each system's own client. */
export const kvBench: Bench = {
  name: 'kv',
  summary: 'RawGet, RawPut and read-modify-write transactions through client-go, against etcd through clientv3',
  comparesBuilds: true,
  hasSelectableCases: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, against } = context
  report.begin({
    ...comparisonInputs(context),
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
    for (const workload of workloads.filter(({ name }) => context.isSelected(name)))
      await compareNodes(context, driver, workload, builds, join(directory, workload.name))
    report.note('Driver and server share the cores of this machine in all configurations.')
  } finally {
    for (const clone of clones) clone[Symbol.dispose]()
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Runs one workload on fresh nodes that share a disk: ours, those of other `builds`, and etcd. */
async function compareNodes(
  context: BenchContext,
  driver: Driver,
  workload: Workload,
  builds: readonly BaselineBuild[],
  directory: string,
): Promise<void> {
  const profileDirectory = process.env.STRATA_BENCH_PROFILE === undefined ? undefined : join(directory, 'profile')
  mkdirSync(directory)
  const servers: SingleProcessServer[] = []
  try {
    servers.push(await startStrata(directory, { profileDirectory }))
    for (const build of builds) servers.push(await startStrata(directory, { build }))
    servers.push(await startEtcd(directory))
    await compareThroughput(context, driver, workload, servers)
  } finally {
    for (const server of servers) await server.stop()
  }

  if (profileDirectory !== undefined) {
    context.report.note(`CPU profile of the node under ${workload.name}, self time, excluding idle:`)
    for (const line of topFunctionsBySelfTime(profileDirectory, 10)) context.report.note(line)
  }
}
