import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { buildSlowDisk, type DiskModel } from '../raft-engine/slow-disk.ts'
import type { Report } from '../report.ts'
import { effectsAgainstFirst, geometricMean, isMeasurable } from './effects.ts'
import { type ClusterResult, fileTypes, type RoundPlan, runRound, type Schedule, storeCount } from './round.ts'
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
  { name: 'p50', unit: 'ms', better: 'lower', key: 'p50Ms' },
  { name: 'p99', unit: 'ms', better: 'lower', key: 'p99Ms' },
] as const

/** `results[round][variant]`, and what was measured. */
interface Comparison {
  /** `WORKLOAD/DISK` */
  readonly name: string
  /** `on`, `control`, and then the features. */
  readonly variants: readonly Variant[]
  readonly results: readonly (readonly ClusterResult[])[]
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

        const variants = ['on', 'control', ...selected] as const
        const plan: RoundPlan = { context, workload, variants, slowDisk, disk, schedule }
        const results: ClusterResult[][] = []
        for (let round = 0; round < roundCount; round++) results.push(await runRound(plan, round))
        reportEffects(report, { name, variants, results })
        reportFiles(report, { name, variants, results })
      }
    }
    report.note('Latency is at half of the throughput of the slowest cluster. CPU time includes PD, and bytes do not.')
    report.note('`control` compares two equal clusters. A measurable ratio is further from 1 than its whole interval.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Reports the cases `FEATURE/METRIC/WORKLOAD/DISK`. */
function reportEffects(report: Report, { name, variants, results }: Comparison): void {
  for (const [index, variant] of variants.entries()) {
    if (variant === 'on') continue
    for (const { name: metric, unit, better, key } of metrics) {
      const values = results.map((round) => round.map((result) => result[key]))
      if (Number.isNaN(values[0]![0])) continue

      const common = { case: `${variant}/${metric}/${name}`, better }
      const meanOf = (at: number) => geometricMean(values.map((round) => round[at]!))
      report.measure({ ...common, impl: 'on', value: meanOf(0), unit })
      report.measure({ ...common, impl: 'off', value: meanOf(index), unit })

      const effects = effectsAgainstFirst(values)
      const { ratio, low, high } = effects[index]!
      const measurable = isMeasurable(effects[index]!, effects[variants.indexOf('control')]!)
      report.ratio({ ...common, ratio, against: 'off', uncertainty: { low, high, measurable } })
    }
  }
}

/** Accounts for the bytes and syncs with and without Raft Engine, as `raft-engine/file-UNIT/WORKLOAD/DISK/FILE-TYPE`. */
function reportFiles(report: Report, { name, variants, results }: Comparison): void {
  if (!variants.includes('raft-engine')) return
  const sides = { on: variants.indexOf('on'), off: variants.indexOf('raft-engine') }
  const reportMean = (unit: 'bytes' | 'syncs', part: string, of: (result: ClusterResult) => number) => {
    for (const [impl, index] of Object.entries(sides)) {
      const value = results.reduce((sum, round) => sum + of(round[index]!), 0) / results.length
      const common = { case: `raft-engine/file-${unit}/${name}/${part}`, better: 'lower' } as const
      report.measure({ ...common, impl, value, unit: unit === 'bytes' ? 'B/txn' : 'syncs/txn' })
    }
  }

  for (const type of fileTypes) reportMean('bytes', type, ({ files }) => files[type].bytes)
  // A sync writes the last page of a file although it is not full, so the next append writes that page again.
  reportMean('bytes', 'partial-pages', ({ files, writtenBytes }) =>
    fileTypes.reduce((rest, type) => rest - files[type].bytes, writtenBytes),
  )
  for (const type of fileTypes) reportMean('syncs', type, ({ files }) => files[type].syncs)
}
