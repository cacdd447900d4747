import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BenchContext } from '../bench.ts'
import { totalCpuMicroseconds, writtenBytes } from '../process-stats.ts'
import { quantile } from '../profiling-overhead/paired-changes.ts'
import { type StrataCluster, startStrataCluster } from '../raft/clusters.ts'
import type { DiskModel, DiskMonitor, FileWrites, SlowDisk } from '../raft-engine/slow-disk.ts'
import { rotateForRound } from '../rounds.ts'
import { settingsOf, toToml, type Variant } from './variants.ts'
import type { Client, SliceResult, Workload } from './workloads.ts'

export const storeCount = 3

/** Glob patterns for the files of a store, by file type. The first match counts. */
const filePatterns = {
  'raft-log': ['*/raft-engine/*.raftlog', '*/raft/*.log'],
  /** Raft Engine's rewrites, or the flushes and compactions of a log in RocksDB. */
  'raft-log-rewrites': ['*/raft-engine/*.rewrite', '*/raft/*.sst', '*/raft/*.blob'],
  'kv-wal': ['*/kv/*.log'],
  'kv-tables': ['*/kv/*.sst', '*/kv/*.blob'],
}

export type FileType = keyof typeof filePatterns | 'other'

/** The type of each counter of a {@link DiskMonitor}. */
const counterTypes = [
  ...Object.entries(filePatterns).flatMap(([type, patterns]) => patterns.map(() => type)),
  'other',
] as readonly FileType[]

export const fileTypes = [...new Set(counterTypes)]

/** How long each cluster is under load. */
export interface Schedule {
  readonly warmUpSeconds: number
  /** The number of slices at full load. As many at half of the slowest cluster's throughput alternate with them. */
  readonly sliceCount: number
  readonly sliceSeconds: number
}

export interface RoundPlan {
  readonly context: BenchContext
  readonly workload: Workload
  readonly variants: readonly Variant[]
  readonly slowDisk: SlowDisk
  readonly disk: DiskModel
  readonly schedule: Schedule
}

/** The results of one cluster. Bytes, syncs and CPU time are per transaction, for all stores together. */
export interface ClusterResult {
  /** Transactions per second at full load. */
  readonly throughput: number
  /** CPU time of the stores and PD at full load. */
  readonly cpuUs: number
  /** The pages that the stores have dirtied, by the kernel's count, at both loads and between the slices. */
  readonly writtenBytes: number
  /** The same period as `writtenBytes`, but without the rounding to pages. */
  readonly files: Readonly<Record<FileType, FileWrites>>
  /** At the offered load. NaN if the workload cannot offer one. */
  readonly p50Ms: number
  readonly p99Ms: number
}

interface Side {
  readonly variant: Variant
  readonly cluster: StrataCluster
  readonly monitor: DiskMonitor
  readonly client: Client
}

/**
 * Starts a cluster for each variant, warms them up, and then puts them under load in turns.
 *
 * Every cluster gets the same number of transactions, not the same time. Their key-value engines therefore grow alike,
 * and flush and compact at the same points. Otherwise a faster cluster would be charged for its larger compactions.
 *
 * @returns a result for each variant, in the order of the plan
 */
export async function runRound(plan: RoundPlan, round: number): Promise<ClusterResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-features-'))
  const cleanups: (() => PromiseLike<void>)[] = []
  try {
    const sides: Side[] = []
    for (const variant of rotateForRound(plan.variants, round)) {
      const settings = settingsOf(variant)
      const monitor = plan.slowDisk.monitor(plan.disk, Object.values(filePatterns).flat())
      const cluster = await startStrataCluster(mkdtempSync(join(directory, 'cluster-')), storeCount, {
        config: toToml(settings),
        storeEnv: monitor.env,
      })
      cleanups.push(() => cluster.stop('SIGKILL'))

      const target = { pdAddress: cluster.address, isApiV2: settings['storage.api-version'] === 2 }
      const client = await plan.workload.connect(plan.context, target)
      cleanups.push(() => client[Symbol.asyncDispose]())
      sides.push({ variant, cluster, monitor, client })
    }

    const seed = plan.context.seed + 1_000_000 * (round + 1)
    const lowestThroughput = await warmUp(sides, plan.schedule, seed)
    const results = await measure(sides, plan, lowestThroughput, seed + 500_000)
    return plan.variants.map((variant) => results[sides.findIndex((side) => side.variant === variant)]!)
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Runs slices on all clusters until the fastest has had its time. Returns the last throughput of the slowest. */
async function warmUp(sides: readonly Side[], schedule: Schedule, firstSeed: number): Promise<number> {
  const spentSeconds = sides.map(() => 0)
  let lowestThroughput = 32
  for (let seed = firstSeed; Math.min(...spentSeconds) < schedule.warmUpSeconds; seed++) {
    const count = Math.ceil(lowestThroughput * schedule.sliceSeconds)
    lowestThroughput = Number.POSITIVE_INFINITY
    for (const [index, { client }] of sides.entries()) {
      const result = await client.run({ count, seed })
      spentSeconds[index]! += result.seconds
      lowestThroughput = Math.min(lowestThroughput, result.count / result.seconds)
    }
  }
  return lowestThroughput
}

async function measure(
  sides: readonly Side[],
  { workload, schedule }: RoundPlan,
  lowestThroughput: number,
  firstSeed: number,
): Promise<ClusterResult[]> {
  const count = Math.ceil(lowestThroughput * schedule.sliceSeconds)
  const halfLoad = { count: Math.ceil(count / 2), ratePerSecond: Math.ceil(lowestThroughput / 2) }
  const totals = sides.map((side) => ({
    side,
    before: diskUsageOf(side),
    cpuUs: 0,
    full: [] as SliceResult[],
    offered: [] as SliceResult[],
  }))

  for (let slice = 0; slice < schedule.sliceCount; slice++) {
    const seed = firstSeed + 2 * slice
    // Reversing the order cancels a steady drift of the machine's speed.
    for (const total of slice % 2 === 0 ? totals : totals.toReversed()) {
      const { cluster, client } = total.side
      const cpuBeforeUs = totalCpuMicroseconds(cluster.pids)
      total.full.push(await client.run({ count, seed }))
      total.cpuUs += totalCpuMicroseconds(cluster.pids) - cpuBeforeUs
      if (workload.canOfferLoad) total.offered.push(await client.run({ ...halfLoad, seed: seed + 1 }))
    }
  }

  return totals.map(({ side, before, cpuUs, full, offered }) => {
    const after = diskUsageOf(side)
    const fullCount = sum(full.map((result) => result.count))
    const allCount = fullCount + sum(offered.map((result) => result.count))
    const latenciesMs = offered.flatMap((result) => result.latenciesMs)
    const perTransaction = (type: FileType, unit: keyof FileWrites) =>
      sum(counterTypes.map((each, at) => (each === type ? after.files[at]![unit] - before.files[at]![unit] : 0))) /
      allCount
    const files = fileTypes.map((type) => [
      type,
      { bytes: perTransaction(type, 'bytes'), syncs: perTransaction(type, 'syncs') },
    ])
    return {
      throughput: fullCount / sum(full.map((result) => result.seconds)),
      cpuUs: cpuUs / fullCount,
      writtenBytes: (after.writtenBytes - before.writtenBytes) / allCount,
      files: Object.fromEntries(files),
      p50Ms: quantile(latenciesMs, 0.5),
      p99Ms: quantile(latenciesMs, 0.99),
    }
  })
}

function diskUsageOf({ cluster, monitor }: Side) {
  return { writtenBytes: sum(cluster.stores.map(({ pid }) => writtenBytes(pid))), files: monitor.read() }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
