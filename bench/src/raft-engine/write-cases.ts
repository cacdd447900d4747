import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { randomBelow, type SeededRandom } from '@stratakv/core'
import type { Report } from '../report.ts'
import { type CaseResult, type Goals, median, reportComparison } from './comparison.ts'
import type { Load, LoadResult } from './load.ts'
import type { Side } from './sides.ts'
import type { SlowDisk } from './slow-disk.ts'

/** A disk configuration. */
export interface Disk {
  /** Appended to the names of its cases. */
  readonly suffix: string
  readonly syncDelayUs: number
}

export interface WriteCase {
  readonly load: Load
  readonly disk: Disk
  readonly sides: readonly Side[]
  readonly slowDisk: SlowDisk | undefined
  readonly directory: string
  readonly roundCount: number
  readonly random: SeededRandom
  readonly report: Report
}

/**
 * The offered load in the latency runs, as a fraction of the slowest engine's throughput, so that none is saturated.
 */
const rateShare = 0.5

interface Measured extends LoadResult {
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
  of(result: Measured): number
  shown?(result: Measured): Readonly<Record<string, number | undefined>>
}

const metrics: readonly Metric[] = [
  {
    name: 'write-throughput',
    runs: 'closed-loop',
    unit: 'ops/s',
    better: 'higher',
    goals: { replaced: 2, crate: 0.7 },
    of: ({ operations, seconds }) => operations / seconds,
    shown: ({ purges, syncsPerOperation }) => ({ purges, 'syncs/op': syncsPerOperation }),
  },
  {
    name: 'write-p99',
    runs: 'fixed-rate',
    unit: 'ms',
    better: 'lower',
    goals: { replaced: 0.5 },
    of: ({ p99Ms }) => p99Ms,
    shown: ({ p50Ms, operations, seconds }) => ({ 'p50 ms': p50Ms, 'achieved ops/s': operations / seconds }),
  },
  {
    name: 'bytes-written',
    runs: 'closed-loop',
    unit: 'B/B',
    better: 'lower',
    goals: { replaced: 0.6 },
    of: ({ writtenBytes, userBytes }) => writtenBytes / userBytes,
  },
  {
    name: 'cpu',
    runs: 'closed-loop',
    unit: 'us/op',
    better: 'lower',
    goals: { replaced: 0.5 },
    of: ({ cpuSeconds, operations }) => (cpuSeconds / operations) * 1e6,
  },
  {
    name: 'purge-pause',
    runs: 'fixed-rate',
    unit: 'ms',
    better: 'lower',
    goals: {},
    of: ({ purgePauseMs }) => purgePauseMs,
    shown: ({ purges, purgeLoopDelayMs }) => ({ purges, 'loop delay ms': purgeLoopDelayMs }),
  },
]

/** Returns the common part of the case names for one workload on one disk, for example `256B-json/1ms-sync`. */
export function shapeName({ entryBytes, kind }: Pick<Load, 'entryBytes' | 'kind'>, { suffix }: Disk): string {
  const size = entryBytes >= 1024 ? `${entryBytes / 1024}KiB` : `${entryBytes}B`
  return `${size}-${kind}${suffix}`
}

/** Reports all metrics of one load on one disk. Returns the goals that were missed. */
export async function compareWrites(test: WriteCase): Promise<readonly string[]> {
  const closedLoop = await measureRounds(test, test.load)
  const slowest = Math.min(...[...closedLoop.values()].map((results) => median(results.map(opsPerSecond))))
  const fixedRate = await measureRounds(test, { ...test.load, rate: Math.max(1, Math.floor(slowest * rateShare)) })
  const shape = shapeName(test.load, test.disk)
  return metrics.flatMap((metric) => {
    const results = metric.runs === 'fixed-rate' ? fixedRate : closedLoop
    return reportComparison(test.report, toCaseResult(metric, shape, results))
  })
}

function opsPerSecond({ operations, seconds }: LoadResult): number {
  return operations / seconds
}

function toCaseResult(metric: Metric, shape: string, results: ReadonlyMap<string, readonly Measured[]>): CaseResult {
  const shown = [...results].map(([side, measured]) => {
    const columns = new Map<string, number[]>()
    for (const result of measured) {
      for (const [title, value] of Object.entries(metric.shown?.(result) ?? {})) {
        if (value !== undefined) columns.set(title, [...(columns.get(title) ?? []), value])
      }
    }
    const cells = [...columns].map(([title, values]) => [title, `${Number(median(values).toPrecision(3))}`])
    return [side, Object.fromEntries(cells) as Record<string, string>] as const
  })
  return {
    case: `${metric.name}/${shape}`,
    unit: metric.unit,
    better: metric.better,
    goals: metric.goals,
    values: new Map([...results].map(([side, measured]) => [side, median(measured.map(metric.of))])),
    shown: new Map(shown),
  }
}

/** Runs each engine in its own directory, in random order each round. */
async function measureRounds(test: WriteCase, load: Load): Promise<ReadonlyMap<string, readonly Measured[]>> {
  const results = new Map<string, Measured[]>(test.sides.map(({ name }) => [name, []]))
  for (let round = 0; round < test.roundCount; round++) {
    for (const side of shuffled(test.sides, test.random)) {
      const directory = mkdtempSync(join(test.directory, 'log-'))
      const watch = test.slowDisk?.watch(test.disk.syncDelayUs)
      const result = await side.load(directory, { ...load, seed: load.seed + round }, watch)
      rmSync(directory, { recursive: true })
      const syncs = watch?.count()
      if (result.operations === 0) throw new Error(`${side.name} completed no operations`)
      // One sync can cover at most one write of each writer.
      if (syncs !== undefined && syncs < result.operations / load.writers) {
        throw new Error(`${side.name}: only ${syncs} syncs were observed for ${result.operations} synced writes`)
      }
      results.get(side.name)!.push({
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
    const drawn = randomBelow(random, last + 1)
    const moved = order[last]!
    order[last] = order[drawn]!
    order[drawn] = moved
  }
  return order
}
