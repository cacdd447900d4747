import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB, sleep, systemClock } from '@stratakv/core'
import type { BenchContext } from '../bench.ts'
import { deviceWrittenBytes, totalCpuMicroseconds, writtenBytes } from '../process-stats.ts'
import { quantile } from '../profiling-overhead/paired-changes.ts'
import { type StrataCluster, startStrataCluster } from '../raft/clusters.ts'
import type { DiskModel, DiskMonitor, FileWrites, SlowDisk } from '../raft-engine/slow-disk.ts'
import { rotateForRound } from '../rounds.ts'
import { settingsOf, toToml, type Variant } from './variants.ts'
import type { Client, Slice, SliceResult, Workload } from './workloads.ts'

export const storeCount = 3

/** A cluster has no flush or compaction if it writes this little. The period is longer than the write-back delay. */
const quiet = { ms: 250, maxBytes: KiB(256) }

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
  /** The number of slices at full load. As many at half of the slower cluster's throughput follow them. */
  readonly sliceCount: number
  readonly sliceSeconds: number
}

export interface PairPlan {
  readonly context: BenchContext
  readonly workload: Workload
  /** The cluster that is compared with `on`. */
  readonly variant: Variant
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
  /** What the block device has received during the slices, including the file system's metadata. NaN if it is unknown. */
  readonly deviceBytes: number
  /** At the offered load. NaN if the workload cannot offer one. */
  readonly p50Ms: number
  readonly p99Ms: number
}

export const sides = ['on', 'off'] as const

export type PairResult = Readonly<Record<(typeof sides)[number], ClusterResult>>

/** A running cluster, and its totals over the measured slices. */
interface Side {
  readonly name: keyof PairResult
  readonly cluster: StrataCluster
  readonly monitor: DiskMonitor
  readonly client: Client
  readonly full: SliceResult[]
  readonly offered: SliceResult[]
  cpuUs: number
  deviceBytes: number
}

/**
 * Starts a cluster with all features and one for the variant, warms them up, and then puts them under load in turns. More
 * clusters at once would distort the results, because an idle one still takes a tenth of a core.
 *
 * Both get the same number of transactions, not the same time. Their key-value engines therefore grow alike, and flush
 * and compact at the same points. Otherwise a faster cluster would be charged for its larger compactions.
 */
export async function runPair(plan: PairPlan, round: number): Promise<PairResult> {
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-features-'))
  const cleanups: (() => PromiseLike<void>)[] = []
  try {
    const pair: Side[] = []
    for (const name of rotateForRound(sides, round)) {
      const settings = settingsOf(name === 'on' ? 'on' : plan.variant)
      const monitor = plan.slowDisk.monitor(plan.disk, Object.values(filePatterns).flat())
      const cluster = await startStrataCluster(mkdtempSync(join(directory, 'cluster-')), storeCount, {
        config: toToml(settings),
        storeEnv: monitor.env,
      })
      cleanups.push(() => cluster.stop('SIGKILL'))

      const target = { pdAddress: cluster.address, isApiV2: settings['storage.api-version'] === 2 }
      const client = await plan.workload.connect(plan.context, target)
      cleanups.push(() => client[Symbol.asyncDispose]())
      pair.push({ name, cluster, monitor, client, full: [], offered: [], cpuUs: 0, deviceBytes: 0 })
    }

    const seed = plan.context.seed + 1_000_000 * (round + 1)
    const throughput = await warmUp(pair, plan, seed)
    for (const side of pair) await waitForBackgroundWrites(side)
    const before = pair.map(diskUsageOf)
    await measure(pair, plan, { directory, throughput, firstSeed: seed + 500_000 })
    return Object.fromEntries(pair.map((side, index) => [side.name, summarize(side, before[index]!)])) as PairResult
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
    rmSync(directory, { recursive: true, force: true })
  }
}

function sliceAt(load: 'full' | 'half', throughput: number, { sliceSeconds }: Schedule, seed: number): Slice {
  const count = Math.ceil(throughput * sliceSeconds)
  return load === 'full'
    ? { count, seed }
    : { count: Math.ceil(count / 2), ratePerSecond: Math.ceil(throughput / 2), seed }
}

/** Runs slices until the faster cluster has had its time at full load. Returns the recent throughput of the slower one. */
async function warmUp(pair: readonly Side[], { workload, schedule }: PairPlan, firstSeed: number): Promise<number> {
  const histories = pair.map((): SliceResult[] => [])
  let throughput = 32
  let seed = firstSeed
  while (histories.some((results) => sum(results.map(({ seconds }) => seconds)) < schedule.warmUpSeconds)) {
    const slice = sliceAt('full', throughput, schedule, seed++)
    for (const [index, { client }] of pair.entries()) histories[index]!.push(await client.run(slice))
    throughput = Math.min(...histories.map((results) => throughputOf(results.slice(-schedule.sliceCount))))
  }

  // Small batches take other paths through the code.
  if (workload.canOfferLoad)
    for (const { client } of pair) await client.run(sliceAt('half', throughput, schedule, seed))
  return throughput
}

async function measure(
  pair: readonly Side[],
  { workload, schedule }: PairPlan,
  { directory, throughput, firstSeed }: { directory: string; throughput: number; firstSeed: number },
): Promise<void> {
  let seed = firstSeed
  let deviceBytes = await deviceWrittenBytes(directory)
  for (const load of workload.canOfferLoad ? (['full', 'half'] as const) : (['full'] as const)) {
    for (let turn = 0; turn < schedule.sliceCount; turn++) {
      const slice = sliceAt(load, throughput, schedule, seed++)
      // Reversing the order cancels a steady drift of the machine's speed.
      for (const side of turn % 2 === 0 ? pair : pair.toReversed()) {
        const cpuBeforeUs = totalCpuMicroseconds(side.cluster.pids)
        const result = await side.client.run(slice)
        await waitForBackgroundWrites(side)
        if (load === 'half') side.offered.push(result)
        else {
          side.full.push(result)
          side.cpuUs += totalCpuMicroseconds(side.cluster.pids) - cpuBeforeUs
        }

        const previousBytes = deviceBytes
        deviceBytes = await deviceWrittenBytes(directory)
        side.deviceBytes += deviceBytes - previousBytes
      }
    }
  }
}

/** Lets a flush or a compaction finish, so that it counts for the slice that caused it. */
async function waitForBackgroundWrites(side: Side): Promise<void> {
  let previousBytes: number
  do {
    previousBytes = diskUsageOf(side).writtenBytes
    await sleep(systemClock(), quiet.ms)
  } while (diskUsageOf(side).writtenBytes - previousBytes > quiet.maxBytes)
}

function summarize(side: Side, before: ReturnType<typeof diskUsageOf>): ClusterResult {
  const after = diskUsageOf(side)
  const fullCount = sum(side.full.map((result) => result.count))
  const allCount = fullCount + sum(side.offered.map((result) => result.count))
  const latenciesMs = side.offered.flatMap((result) => result.latenciesMs)
  const perTransaction = (type: FileType, unit: keyof FileWrites) =>
    sum(counterTypes.map((each, at) => (each === type ? after.files[at]![unit] - before.files[at]![unit] : 0))) /
    allCount
  const files = fileTypes.map((type) => [
    type,
    { bytes: perTransaction(type, 'bytes'), syncs: perTransaction(type, 'syncs') },
  ])
  return {
    throughput: throughputOf(side.full),
    cpuUs: side.cpuUs / fullCount,
    writtenBytes: (after.writtenBytes - before.writtenBytes) / allCount,
    files: Object.fromEntries(files),
    deviceBytes: side.deviceBytes / allCount,
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  }
}

function throughputOf(results: readonly SliceResult[]): number {
  return sum(results.map(({ count }) => count)) / sum(results.map(({ seconds }) => seconds))
}

function diskUsageOf({ cluster, monitor }: Side) {
  return { writtenBytes: sum(cluster.stores.map(({ pid }) => writtenBytes(pid))), files: monitor.read() }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
