import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { estimateEffects, geometricMean, isMeasurable } from '../effects.ts'
import { writtenBytes } from '../process-stats.ts'
import { buildSlowDisk, type DiskModel } from '../raft-engine/slow-disk.ts'
import type { Report } from '../report.ts'
import { type ClusterResult, fileTypes, type PairResult, runPair, type Schedule, sides, storeCount } from './pair.ts'
import { commonSettings, type Variant } from './variants.ts'
import { callerCount, rowCountOf, valueBytes, workloads } from './workloads.ts'

/** What the users of a whole cluster gain from each feature of TiKV 6.1. */
export const featuresBench: Bench = {
  name: 'features',
  summary:
    'Three stores with all features of TiKV 6.1, against the same with each feature off in turn, and with all off',
  hasSelectableCases: true,
  run,
}

/** `cloud` is like a general-purpose network volume. Each store has one of its own. */
const disks: Readonly<Record<string, DiskModel>> = {
  real: { syncDelayUs: 0, writeBytesPerSecond: 0 },
  cloud: { syncDelayUs: 2000, writeBytesPerSecond: MiB(125) },
}

const metrics = [
  { name: 'throughput', unit: 'txn/s', better: 'higher', key: 'throughput' },
  { name: 'cpu', unit: 'us/txn', better: 'lower', key: 'cpuUs' },
  { name: 'bytes-written', unit: 'B/txn', better: 'lower', key: 'writtenBytes' },
  { name: 'device-bytes', unit: 'B/txn', better: 'lower', key: 'deviceBytes' },
  { name: 'p50', unit: 'ms', better: 'lower', key: 'p50Ms' },
  { name: 'p99', unit: 'ms', better: 'lower', key: 'p99Ms' },
] as const

/** The pairs of clusters that measured one feature, or the control: one pair for each round. */
interface Comparison {
  readonly variant: Variant
  readonly pairs: PairResult[]
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, isSelected } = context
  const roundCount = quick ? 2 : 3
  const schedule: Schedule = quick
    ? { warmUpSeconds: 0.2, sliceCount: 1, sliceSeconds: 0.3 }
    : { warmUpSeconds: 30, sliceCount: 6, sliceSeconds: 2 }
  report.begin({
    storeCount,
    rowCount: rowCountOf(context),
    valueBytes,
    callerCount,
    roundCount,
    ...schedule,
    cloudSyncDelayUs: disks.cloud!.syncDelayUs,
    cloudBytesPerSecond: disks.cloud!.writeBytesPerSecond,
    ...commonSettings,
    durability: 'a transaction is synced by a majority before it is acknowledged',
  })

  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-disk-'))
  try {
    const slowDisk = await buildSlowDisk(directory)
    if (slowDisk === undefined)
      return report.note('Skipped: counting and delaying writes needs Linux and a C compiler.')

    if (!countsWrittenBytes(directory))
      return report.note('Skipped: the kernel does not count writes to the temporary directory. Set TMPDIR to a disk.')

    for (const workload of workloads) {
      const obstacle = await workload.findObstacle(context)
      // A quick run starts as few clusters as it can: the last feature of each workload, on one disk.
      for (const [diskName, disk] of Object.entries(disks).slice(quick ? -1 : 0)) {
        const name = `${workload.name}/${diskName}`
        const selected = workload.features.filter((feature) => isSelected(`${feature}/${name}`)).slice(quick ? -1 : 0)
        if (selected.length === 0) continue
        if (obstacle !== undefined) {
          report.note(`Skipped ${name}: ${obstacle}.`)
          continue
        }

        const comparisons = (['control', ...selected] as const).map((variant): Comparison => ({ variant, pairs: [] }))
        for (let round = 0; round < roundCount; round++)
          for (const { variant, pairs } of comparisons)
            pairs.push(await runPair({ context, workload, variant, slowDisk, disk, schedule }, round))
        reportEffects(report, name, comparisons)
        const raftEngine = comparisons.find(({ variant }) => variant === 'raft-engine')
        if (raftEngine !== undefined) reportFiles(report, name, raftEngine.pairs)
      }
    }
    report.note('Latency is at half of the throughput of the slower cluster. CPU time includes PD.')
    report.note('`device-bytes` includes the metadata of the file system, and the writes of all other processes.')
    report.note('`control` compares two equal clusters. A measurable ratio is further from 1 than its whole interval.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** False on tmpfs, for example. */
function countsWrittenBytes(directory: string): boolean {
  const before = writtenBytes(process.pid)
  writeFileSync(join(directory, 'probe'), new Uint8Array(MiB(1)))
  return writtenBytes(process.pid) - before >= MiB(1)
}

/** Reports the cases `FEATURE/METRIC/WORKLOAD/DISK`. The first comparison is the control. */
function reportEffects(report: Report, name: string, comparisons: readonly Comparison[]): void {
  for (const [index, { variant, pairs }] of comparisons.entries()) {
    for (const { name: metric, unit, better, key } of metrics) {
      if (Number.isNaN(pairs[0]!.on[key])) continue
      const common = { case: `${variant}/${metric}/${name}`, better }
      for (const impl of sides)
        report.measure({ ...common, impl, value: geometricMean(pairs.map((pair) => pair[impl][key])), unit })

      const effects = estimateEffects(comparisons.map((each) => each.pairs.map(({ on, off }) => on[key] / off[key])))
      const { ratio, low, high } = effects[index]!
      const measurable = isMeasurable(effects[index]!, effects[0]!)
      report.ratio({ ...common, ratio, against: 'off', uncertainty: { low, high, measurable } })
    }
  }
}

/** Accounts for the bytes and syncs with and without Raft Engine, as `raft-engine/file-UNIT/WORKLOAD/DISK/FILE-TYPE`. */
function reportFiles(report: Report, name: string, pairs: readonly PairResult[]): void {
  const reportMean = (unit: 'bytes' | 'syncs', part: string, of: (result: ClusterResult) => number) => {
    for (const impl of sides) {
      const value = pairs.reduce((sum, pair) => sum + of(pair[impl]), 0) / pairs.length
      const common = { case: `raft-engine/file-${unit}/${name}/${part}`, better: 'lower' } as const
      report.measure({ ...common, impl, value, unit: unit === 'bytes' ? 'B/txn' : 'syncs/txn' })
    }
  }

  for (const type of fileTypes) reportMean('bytes', type, ({ files }) => files[type].bytes)
  // A sync writes the last page of a file although it is not full, so the next append writes that page again.
  reportMean('bytes', 'partial-pages', ({ files, writtenBytes: total }) =>
    fileTypes.reduce((rest, type) => rest - files[type].bytes, total),
  )
  for (const type of fileTypes) reportMean('syncs', type, ({ files }) => files[type].syncs)
}
