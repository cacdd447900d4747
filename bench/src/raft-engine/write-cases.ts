import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { randomBelow, type SeededRandom } from '@stratakv/core'
import type { Report } from '../report.ts'
import { type CaseResult, type Goals, median, reportComparison } from './comparison.ts'
import type { Load, LoadResult } from './load.ts'
import type { SlowDisk } from './slow-disk.ts'
import type { Variant } from './variants.ts'

/** A disk configuration. */
export interface Disk {
  /** Appended to the names of the cases that run on this disk. */
  readonly suffix: string
  readonly syncDelayUs: number
}

export interface WriteCase {
  readonly load: Load
  readonly disk: Disk
  readonly variants: readonly Variant[]
  readonly slowDisk: SlowDisk | undefined
  readonly directory: string
  readonly roundCount: number
  readonly random: SeededRandom
  readonly report: Report
}

/**
 * The offered load in the latency runs, as a fraction of the slowest engine's throughput, so that no engine is
 * saturated.
 */
const offeredLoadFraction = 0.5

interface TrialResult extends LoadResult {
  /** Syncs of the whole process per operation. Absent if syncs are not counted. */
  readonly syncsPerOperation?: number
}

interface Metric {
  readonly name: string
  /**
   * `closed-loop`: every writer issues its next write immediately. `fixed-rate`: the same offered load for all engines.
   */
  readonly runs: 'closed-loop' | 'fixed-rate'
  readonly unit: string
  readonly better: 'higher' | 'lower'
  readonly goals: Goals
  of(result: TrialResult): number
  extraColumns?(result: TrialResult): Readonly<Record<string, number | undefined>>
}

const metrics: readonly Metric[] = [
  {
    name: 'write-throughput',
    runs: 'closed-loop',
    unit: 'ops/s',
    better: 'higher',
    goals: { kvEngine: 2, crate: 0.7 },
    of: ({ operations, seconds }) => operations / seconds,
    extraColumns: ({ purges, syncsPerOperation }) => ({ purges, 'syncs/op': syncsPerOperation }),
  },
  {
    name: 'write-p99',
    runs: 'fixed-rate',
    unit: 'ms',
    better: 'lower',
    goals: { kvEngine: 0.5 },
    of: ({ p99Ms }) => p99Ms,
    extraColumns: ({ p50Ms, operations, seconds }) => ({ 'p50 ms': p50Ms, 'achieved ops/s': operations / seconds }),
  },
  {
    name: 'bytes-written',
    runs: 'closed-loop',
    unit: 'B/B',
    better: 'lower',
    goals: { kvEngine: 0.6 },
    of: ({ writtenBytes, userBytes }) => writtenBytes / userBytes,
  },
  {
    name: 'cpu',
    runs: 'closed-loop',
    unit: 'us/op',
    better: 'lower',
    goals: { kvEngine: 0.5 },
    of: ({ cpuSeconds, operations }) => (cpuSeconds / operations) * 1e6,
  },
  {
    name: 'purge-pause',
    runs: 'fixed-rate',
    unit: 'ms',
    better: 'lower',
    goals: {},
    of: ({ purgePauseMs }) => purgePauseMs,
    extraColumns: ({ purges, purgeLoopDelayMs }) => ({ purges, 'loop delay ms': purgeLoopDelayMs }),
  },
]

/** Returns the common part of the case names for one workload on one disk, for example `256B-json/1ms-sync`. */
export function workloadName({ entryBytes, kind }: Pick<Load, 'entryBytes' | 'kind'>, { suffix }: Disk): string {
  const size = entryBytes >= 1024 ? `${entryBytes / 1024}KiB` : `${entryBytes}B`
  return `${size}-${kind}${suffix}`
}

/** Reports all metrics of one load on one disk. Returns the goals that were missed. */
export async function compareWrites(benchCase: WriteCase): Promise<readonly string[]> {
  const closedLoop = await measureRounds(benchCase, benchCase.load)
  const slowest = Math.min(...[...closedLoop.values()].map((results) => median(results.map(opsPerSecond))))
  const fixedRate = await measureRounds(benchCase, {
    ...benchCase.load,
    rate: Math.max(1, Math.floor(slowest * offeredLoadFraction)),
  })
  const workload = workloadName(benchCase.load, benchCase.disk)
  return metrics.flatMap((metric) => {
    const results = metric.runs === 'fixed-rate' ? fixedRate : closedLoop
    return reportComparison(benchCase.report, toCaseResult(metric, workload, results))
  })
}

function opsPerSecond({ operations, seconds }: LoadResult): number {
  return operations / seconds
}

function toCaseResult(
  metric: Metric,
  workload: string,
  results: ReadonlyMap<string, readonly TrialResult[]>,
): CaseResult {
  const extraColumns = [...results].map(([variant, measured]) => {
    const columns = new Map<string, number[]>()
    for (const result of measured) {
      for (const [title, value] of Object.entries(metric.extraColumns?.(result) ?? {})) {
        if (value !== undefined) columns.set(title, [...(columns.get(title) ?? []), value])
      }
    }
    const cells = [...columns].map(([title, values]) => [title, `${Number(median(values).toPrecision(3))}`])
    return [variant, Object.fromEntries(cells) as Record<string, string>] as const
  })
  return {
    case: `${metric.name}/${workload}`,
    unit: metric.unit,
    better: metric.better,
    goals: metric.goals,
    values: new Map([...results].map(([variant, measured]) => [variant, median(measured.map(metric.of))])),
    extraColumns: new Map(extraColumns),
  }
}

/** Runs each engine in its own directory, in random order each round. */
async function measureRounds(benchCase: WriteCase, load: Load): Promise<ReadonlyMap<string, readonly TrialResult[]>> {
  const results = new Map<string, TrialResult[]>(benchCase.variants.map(({ name }) => [name, []]))
  for (let round = 0; round < benchCase.roundCount; round++) {
    for (const variant of shuffled(benchCase.variants, benchCase.random)) {
      const directory = mkdtempSync(join(benchCase.directory, 'log-'))
      const syncMonitor = benchCase.slowDisk?.delaySyncs(benchCase.disk.syncDelayUs)
      const result = await variant.load(directory, { ...load, seed: load.seed + round }, syncMonitor)
      rmSync(directory, { recursive: true })
      const syncs = syncMonitor?.count()
      if (result.operations === 0) throw new Error(`${variant.name} completed no operations`)
      // Each writer has one write in flight, so one sync covers at most `load.writers` writes.
      if (syncs !== undefined && syncs < result.operations / load.writers) {
        throw new Error(`${variant.name}: only ${syncs} syncs were observed for ${result.operations} synced writes`)
      }
      results.get(variant.name)!.push({
        ...result,
        // The sync count includes the warm-up, so scale it to the measured time.
        ...(syncs === undefined
          ? {}
          : { syncsPerOperation: (syncs / result.operations) * (load.durationMs / (load.durationMs + load.warmupMs)) }),
      })
    }
  }
  return results
}

export function shuffled<T>(items: readonly T[], random: SeededRandom): readonly T[] {
  const order = [...items]
  for (let last = order.length - 1; last > 0; last--) {
    const randomIndex = randomBelow(random, last + 1)
    const swapped = order[last]!
    order[last] = order[randomIndex]!
    order[randomIndex] = swapped
  }
  return order
}
