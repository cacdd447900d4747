import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { buildDriver, type Driver, type DriverResult } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import type { BaselineBuild, ServerUnderTest } from '../kv/servers.ts'
import { rotateForRound } from '../rounds.ts'
import { startEtcdCluster, startStrataCluster } from './clusters.ts'
import { measureOverhead } from './single-replica.ts'

const valueBytes = 1024
const replicaCount = 3
const callerCounts = [32, 256]

/** Measures the cost of replication, compared with etcd and with an unreplicated store. */
export const raftBench: Bench = {
  name: 'raft',
  summary: 'Writes to three replicas compared with a three-member etcd; single-replica Raft compared with no Raft',
  hasSelectableCases: true,
  comparesBuilds: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, against } = context
  report.begin({
    recordCount: recordCountOf(context),
    valueBytes,
    replicaCount,
    callers: callerCounts,
    durability: 'a write is synced by a majority before it is acknowledged, on both sides',
  })
  if (context.isSelected('single-replica-overhead')) await measureOverhead(context)
  if (!context.isSelected('write-throughput') && !context.isSelected('write-p99')) return
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const build = clone && { commit: against!, command: clone.command }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-raft-'))
  try {
    const driver = await buildDriver(directory)
    await compare(context, driver, directory, build)
    report.note(
      'Three servers per system and the driver share the cores of this machine; only one system is under load at a time.',
    )
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  if (quick) report.note('Quick: the offered load for write-p99 is derived from a single short round.')
}

/**
 * Compares the clusters, which share a disk and are under load one at a time. Measures maximum throughput first, and
 * then latency at half of the slowest cluster's throughput.
 */
async function compare(
  context: BenchContext,
  driver: Driver,
  directory: string,
  build: BaselineBuild | undefined,
): Promise<void> {
  const { quick, report, seed } = context
  const roundCount = quick ? 1 : 5
  const durationMs = quick ? 200 : 8000
  const recordCount = recordCountOf(context)
  const servers: ServerUnderTest[] = []
  try {
    const serverDirectory = (name: string) => {
      mkdirSync(join(directory, name))
      return join(directory, name)
    }
    servers.push(await startStrataCluster(serverDirectory('stratakv'), replicaCount))
    if (build !== undefined)
      servers.push(await startStrataCluster(serverDirectory(build.commit), replicaCount, { build }))
    servers.push(await startEtcdCluster(serverDirectory('etcd'), replicaCount))
    const common = { operation: 'raw-put', recordCount, valueBytes, durationMs, seed } as const
    for (const server of servers) {
      await driver.drive(server, { ...common, operation: 'load', callerCount: 64 })
    }
    const runRounds = async (callerCount: number, ratePerSecond: number) => {
      const results = new Map<string, DriverResult[]>(servers.map(({ impl }) => [impl, []]))
      for (let round = 0; round < roundCount; round++) {
        for (const server of rotateForRound(servers, round)) {
          const options = { ...common, callerCount, ratePerSecond, warmupMs: durationMs / 8, seed: seed + round }
          results.get(server.impl)!.push(await driver.drive(server, options))
        }
      }
      return results
    }
    let slowest = Number.POSITIVE_INFINITY
    for (const callerCount of callerCounts) {
      const results = await runRounds(callerCount, 0)
      const name = `write-throughput/${callerCount}`
      reportResults(context, name, results, 'ops/s', 'higher', ({ opsPerSecond }) => opsPerSecond)
      if (callerCount === callerCounts.at(-1)) {
        slowest = Math.min(...[...results.values()].map((all) => median(all.map(({ opsPerSecond }) => opsPerSecond))))
      }
    }
    const offeredRate = Math.floor(slowest / 2)
    const results = await runRounds(callerCounts.at(-1)!, offeredRate)
    reportResults(context, 'write-p99', results, 'ms', 'lower', ({ p99Ms }) => p99Ms)
    report.note(
      `write-p99 is at ${offeredRate} writes per second, half of the slowest system’s throughput, measured from each scheduled start.`,
    )
  } finally {
    for (const server of servers) await server.stop()
  }
}

function recordCountOf({ quick }: BenchContext): number {
  return quick ? 500 : 10_000
}

function reportResults(
  { report }: BenchContext,
  name: string,
  results: ReadonlyMap<string, readonly DriverResult[]>,
  unit: string,
  better: 'higher' | 'lower',
  metric: (result: DriverResult) => number,
): void {
  const values = new Map<string, number>()
  for (const [impl, all] of results) {
    const value = median(all.map(metric))
    values.set(impl, value)
    const extraColumns = {
      'ops/s': median(all.map(({ opsPerSecond }) => opsPerSecond)).toFixed(0),
      'p50 ms': median(all.map(({ p50Ms }) => p50Ms)).toFixed(2),
      'p99 ms': median(all.map(({ p99Ms }) => p99Ms)).toFixed(2),
    }
    report.measure({ case: name, impl, value, unit, better, extraColumns })
  }
  const ours = values.get('stratakv')!
  for (const [against, theirs] of values) {
    if (against !== 'stratakv') report.ratio({ case: name, ratio: ours / theirs, against, better })
  }
}

function median(values: readonly number[]): number {
  return [...values].sort((left, right) => left - right)[Math.floor(values.length / 2)]!
}
