import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { KiB, MiB, sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { hasCommand } from '../kv/process.ts'
import { type StrataCluster, shortTimeouts, startStrataCluster } from '../raft/clusters.ts'
import { buildSlowDisk } from '../raft-engine/slow-disk.ts'
import type { Better } from '../report.ts'
import { drawChart } from './chart.ts'
import { countLeaderChanges } from './leader-changes.ts'
import { buildTimelineDriver, type Timeline, type TimelineDriver, type TimelineLoad } from './timeline.ts'

/** The configurations to compare, all with the same build. The first is the default configuration. */
const variants = [
  { impl: 'adaptive', config: 'enable = true\npolicy = "adaptive"' },
  { impl: 'tikv-6.1', config: 'enable = true\npolicy = "tikv-6.1"' },
  { impl: 'off', config: 'enable = false' },
] as const

type VariantName = (typeof variants)[number]['impl']

/** Offered load, as a multiple of the write rate that compaction can sustain. */
const loads = [
  { name: '1.5x', factor: 1.5 },
  { name: '2x', factor: 2 },
  // 32 callers without a rate limit, each of which lets client-go back off and retry until its write succeeds.
  { name: 'retrying', factor: 0 },
] as const

const defaultStoreCount = 3

/**
 * The size and SST write rate of a simulated small, slow disk. On a disk of this size, a store uses 4 MiB memtables.
 * Write stalls are triggered by the number of flushed memtables, not by their size, so stalls last as long as they
 * would with 32 MiB memtables at 12 MiB/s. Scaling down the memtables and the write rate lets three stores run on two
 * cores without saturating them.
 */
const diskBytes = MiB(256)
const sstBytesPerSecond = MiB(1.5)

/** Values are large to keep CPU usage low, because CPU time depends mostly on the number of writes. */
const valueBytes = KiB(16)
/** 64 MiB of values, which RocksDB keeps in blob files. */
const recordCount = 4096

/** A store counts as idle after this long without a flush or pending compaction. */
const idleMs = 10_000
const maxIdleWaitMs = 600_000

const chartFile = fileURLToPath(new URL('../../../docs/flow-control.svg', import.meta.url))

const chartRows = [
  { title: 'Writes per second', series: 'written' },
  { title: 'p99 write latency per second, ms', series: 'p99Ms', isLogarithmic: true },
  { title: 'Immutable memtables (maximum over stores)', series: 'memtables' },
  { title: 'Rejected writes per second', series: 'rejected' },
] as const

/** The result of one variant under one load. */
interface VariantResult extends Timeline {
  readonly impl: VariantName
  readonly elections: number
  /** The most immutable memtables of any store, for each second. */
  readonly memtables: readonly number[]
  readonly maxLevel0Files: number
  readonly writeStalls: number
  /** How busy the machine's cores were, from 0 to 1. */
  readonly cpuUtilization: number
}

interface Metric {
  readonly name: string
  readonly unit: string
  readonly better: Better
  readonly getValue: (result: VariantResult) => number
}

const metrics: readonly Metric[] = [
  { name: 'p99', unit: 'ms', better: 'lower', getValue: ({ p99Ms }) => p99Ms },
  { name: 'p999', unit: 'ms', better: 'lower', getValue: ({ p999Ms }) => p999Ms },
  { name: 'longest-gap', unit: 'ms', better: 'lower', getValue: ({ longestGapMs }) => longestGapMs },
  { name: 'throughput', unit: 'ops/s', better: 'higher', getValue: writesPerSecond },
  { name: 'elections', unit: 'elections', better: 'lower', getValue: ({ elections }) => elections },
  { name: 'read-p99', unit: 'ms', better: 'lower', getValue: ({ readP99Ms }) => readP99Ms },
  { name: 'qps-swing', unit: 'of the mean', better: 'lower', getValue: qpsCoefficientOfVariation },
  { name: 'write-stalls', unit: 'stalls', better: 'lower', getValue: ({ writeStalls }) => writeStalls },
  // The peak backlog of compactions and of flushes.
  { name: 'debt-max', unit: 'files', better: 'lower', getValue: ({ maxLevel0Files }) => maxLevel0Files },
  { name: 'memtables-max', unit: 'memtables', better: 'lower', getValue: ({ memtables }) => Math.max(...memtables) },
  // Writes rejected with ServerIsBusy.
  { name: 'refused', unit: 'writes', better: 'lower', getValue: ({ rejected }) => rejected },
  { name: 'failed', unit: 'writes', better: 'lower', getValue: ({ failed }) => failed },
  // Near 1, the run shows a shortage of CPU time and not of disk bandwidth.
  { name: 'cpu-utilization', unit: 'of all cores', better: 'lower', getValue: ({ cpuUtilization }) => cpuUtilization },
]

/** Measures what clients see when they write more than compaction can keep up with. */
export const flowControlBench: Bench = {
  name: 'flow-control',
  summary:
    'Write load above compaction throughput: flow control compared with engine write stalls, three replicas each',
  hasSelectableCases: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, seed, isSelected } = context
  const selectedCases = loads.flatMap(({ name }) => variants.map(({ impl }) => `${name}/${impl}`)).filter(isSelected)
  const selectedVariants = variants.filter(({ impl }) =>
    loads.some(({ name }) => selectedCases.includes(`${name}/${impl}`)),
  )
  const selectedLoads = loads
    .filter(({ name }) => variants.some(({ impl }) => selectedCases.includes(`${name}/${impl}`)))
    .slice(0, quick ? 1 : undefined)
  const phaseSeconds = quick
    ? { fill: 1, sustained: 1, warmup: 1, load: 2 }
    : { fill: 90, sustained: 120, warmup: 60, load: 300 }
  // Starting three stores per variant would dominate a quick run.
  const storeCount = quick ? 1 : defaultStoreCount
  report.begin({
    storeCount,
    tableBytesPerSecond: sstBytesPerSecond,
    diskBytes,
    valueBytes,
    recordCount,
    warmupSeconds: phaseSeconds.warmup,
    seconds: phaseSeconds.load,
    variants: selectedVariants.map(({ impl }) => impl),
    durability: 'a write is synced by a majority before it is acknowledged',
  })
  if (!(await hasCommand('go', 'version'))) {
    report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')
    return
  }
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-flow-'))
  try {
    const slowDisk = await buildSlowDisk(directory)
    if (slowDisk === undefined) {
      report.note('Skipped: throttling the disk needs Linux and a C compiler.')
      return
    }
    const drive = await buildTimelineDriver(directory)
    const common = { recordCount, valueBytes, seed }
    const fill = { ...common, writesPerSecond: 0, warmupSeconds: phaseSeconds.fill, seconds: phaseSeconds.sustained }
    const results = new Map<string, VariantResult[]>(selectedLoads.map(({ name }) => [name, []]))
    let sustainableRate: number | undefined
    // One cluster runs at a time. Several would saturate two cores, and the CPU would limit them instead of the disk.
    // The first one determines the sustainable rate. If `off` is selected, that is the rate without flow control.
    for (const { impl, config } of selectedVariants.toReversed()) {
      const serverDirectory = join(directory, impl)
      mkdirSync(serverDirectory)
      const cluster = await startStrataCluster(serverDirectory, storeCount, {
        storeEnv: slowDisk.throttleSstWrites(sstBytesPerSecond, diskBytes),
        // With leader balancing off, there are no leader transfers, so every leader change is an election.
        config: `${shortTimeouts}[schedule]\nleader-schedule-limit = 0\n[storage.flow-control]\n${config}\n`,
      })
      try {
        const filled = await drive(cluster.address, fill)
        if (sustainableRate === undefined) {
          // A short run may complete no writes, and the driver treats a rate of 0 as unthrottled.
          sustainableRate = Math.max(1, writesPerSecond(filled))
          report.measure({ case: 'sustainable-rate', impl, value: sustainableRate, unit: 'ops/s', better: 'higher' })
        }
        for (const { name, factor } of selectedLoads) {
          if (!quick) await waitForIdle(cluster)
          const result = await measure(impl, cluster, drive, {
            ...common,
            warmupSeconds: phaseSeconds.warmup,
            seconds: phaseSeconds.load,
            retries: factor === 0,
            writesPerSecond: sustainableRate * factor,
          })
          results.get(name)!.unshift(result)
        }
      } finally {
        // A graceful shutdown would flush all acknowledged writes to the slow disk.
        await cluster.stop('SIGKILL')
      }
    }
    for (const { name, factor } of selectedLoads) {
      reportResults(context, name, results.get(name)!)
      if (!quick && factor > 0 && selectedVariants.length > 1)
        writeFileSync(chartFile, chartOf(name, results.get(name)!))
    }
    report.note('Latencies are measured from the scheduled start of a write.')
    report.note('qps-swing: standard deviation of the per-second write counts, divided by their mean.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function measure(
  impl: VariantName,
  cluster: StrataCluster,
  drive: TimelineDriver,
  load: TimelineLoad,
): Promise<VariantResult> {
  const valuesOf = async (name: string, label?: string) =>
    (await Promise.all(cluster.stores.map((store) => store.metric(name, label)))).flat()
  const countStalls = async () =>
    (await valuesOf('stratakv_engine_write_stalls')).reduce((sum, count) => sum + count, 0)
  const stallsBefore = await countStalls()
  const samples: { readonly at: number; readonly memtables: number; readonly level0Files: number }[] = []
  const cpuUtilization = startCpuUtilizationMeter()
  const timelinePromise = drive(cluster.address, load)
  const elections = await countLeaderChanges(cluster.address, timelinePromise, async () => {
    if (Date.now() < (samples.at(-1)?.at ?? 0) + 1000) return
    const memtables = Math.max(0, ...(await valuesOf('tikv_engine_num_immutable_mem_table')))
    const level0Files = Math.max(0, ...(await valuesOf('tikv_engine_num_files_at_level', 'level="0"')))
    samples.push({ at: Date.now(), memtables, level0Files })
  })
  const timeline = await timelinePromise
  return {
    ...timeline,
    impl,
    elections,
    memtables: timeline.seconds.map(
      (_, second) => samples.findLast(({ at }) => at < timeline.startedAt + 1000 * (second + 1))?.memtables ?? 0,
    ),
    maxLevel0Files: Math.max(0, ...samples.map(({ level0Files }) => level0Files)),
    writeStalls: (await countStalls()) - stallsBefore,
    cpuUtilization: cpuUtilization(),
  }
}

/** Resolves when all stores have applied the backlog of the previous load and compaction has caught up. */
async function waitForIdle({ stores }: StrataCluster): Promise<void> {
  const clock = systemClock()
  const deadline = clock.now() + maxIdleWaitMs
  for (let busyAt = clock.now(); clock.now() < busyAt + idleMs; await sleep(clock, 1000)) {
    if (clock.now() > deadline) throw new Error(`compaction has not caught up within ${maxIdleWaitMs / 1000} s`)
    for (const store of stores) {
      for (const name of ['tikv_engine_num_immutable_mem_table', 'tikv_engine_pending_compaction_bytes'])
        if ((await store.metric(name)).some((value) => value > 0)) busyAt = clock.now()
    }
  }
}

function reportResults({ report, quick }: BenchContext, loadName: string, results: readonly VariantResult[]): void {
  const ours = results.find(({ impl }) => impl === variants[0].impl)
  for (const { name, unit, better, getValue } of metrics) {
    const label = `${name}/${loadName}`
    for (const result of results)
      report.measure({ case: label, impl: result.impl, value: getValue(result), unit, better })
    if (ours === undefined) continue
    for (const result of results) {
      if (result === ours || getValue(result) === 0) continue
      report.ratio({ case: label, ratio: getValue(ours) / getValue(result), against: result.impl, better })
    }
  }
  for (const { impl, seconds } of results) {
    const count = seconds.filter(({ written }) => written === 0).length
    report.note(`${loadName}: ${impl} has ${count} of ${seconds.length} seconds without a successful write.`)
    if (impl === 'off' && count === 0 && !quick)
      report.note(
        `${loadName} is not a valid comparison: the engine's write stalls never blocked all writes for a full second.`,
      )
  }
}

function chartOf(loadName: string, results: readonly VariantResult[]): string {
  const charted = results.map(({ impl, seconds, memtables }) => ({
    name: impl,
    written: seconds.map(({ written }) => written),
    p99Ms: seconds.map(({ p99Ms }) => p99Ms),
    rejected: seconds.map(({ rejected }) => rejected),
    memtables,
  }))
  return drawChart(
    `Clients write ${loadName.replace('x', ' times')} as much as compaction sustains`,
    chartRows,
    charted,
  )
}

function writesPerSecond({ written, seconds }: Timeline): number {
  return written / seconds.length
}

function qpsCoefficientOfVariation({ seconds, written }: Timeline): number {
  const mean = written / seconds.length
  const variance = seconds.reduce((sum, second) => sum + (second.written - mean) ** 2, 0) / seconds.length
  return mean === 0 ? 0 : Math.sqrt(variance) / mean
}

/** Starts measuring CPU utilization. The returned function reports the utilization since this call, from 0 to 1. */
function startCpuUtilizationMeter(): () => number {
  const read = () => {
    const times = cpus().map((core) => core.times)
    const idle = times.reduce((sum, time) => sum + time.idle, 0)
    return { idle, all: times.reduce((sum, { user, nice, sys, idle, irq }) => sum + user + nice + sys + idle + irq, 0) }
  }
  const before = read()
  return () => {
    const after = read()
    return 1 - (after.idle - before.idle) / (after.all - before.all)
  }
}
