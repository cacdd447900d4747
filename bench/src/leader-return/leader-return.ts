import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { geometricMean } from '../effects.ts'
import { buildDriver } from '../kv/driver.ts'
import { hasCommand } from '../kv/process.ts'
import { quantile } from '../profiling-overhead/paired-changes.ts'
import type { Report } from '../report.ts'
import { buildPhasedWriter } from './phased-writer.ts'
import {
  type MeasuredPhase,
  type PhaseName,
  type Phases,
  recordCount,
  runRound,
  storeCount,
  valueBytes,
} from './round.ts'

/** Like `leader-balance`, with real processes: client latency while leaders are rebalanced to a store. */
export const leaderReturnBench: Bench = {
  name: 'leader-return',
  summary: 'leaders return to a warm and to a restarted store under client-go writes: duration and latency',
  hasSelectableCases: true,
  run,
}

/** Fractions of the peak throughput. Smaller batches cost more per write, so half of it can keep all cores busy. */
const loads = { 'half-load': 1 / 2, 'light-load': 1 / 8 }

/** The reported periods, and the phases that each consists of. */
const periods: Readonly<Record<string, readonly PhaseName[]>> = {
  before: ['before'],
  'warm-transfers': ['warm-transfers'],
  restart: ['restart'],
  'catch-up': ['catch-up'],
  'cold-transfers': ['cold-transfers'],
  meanwhile: ['catch-up', 'cold-transfers'],
  after: ['after'],
  'low-priority-catch-up': ['low-priority-catch-up'],
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const roundCount = quick ? 1 : 3
  const sizes = quick
    ? { regionCount: 12, warmUpMs: 200, steadyMs: 500 }
    : { regionCount: 3000, warmUpMs: 30_000, steadyMs: 15_000 }
  const selected = Object.entries(loads)
    .filter(([name]) => isSelected(name))
    .slice(0, quick ? 1 : undefined)
  report.begin({ storeCount, valueBytes, recordCount, roundCount, ...sizes, ...loads })
  if (selected.length === 0) return
  if (!(await hasCommand('go', 'version')))
    return report.note('Skipped: the driver is a Go program, and there is no `go` on this machine.')

  const directory = await mkdtemp(join(tmpdir(), 'stratakv-leader-return-'))
  try {
    const [driver, writer] = [await buildDriver(directory), await buildPhasedWriter(directory)]
    for (const [name, load] of selected) {
      const rounds: Phases[] = []
      for (let round = 0; round < roundCount; round++)
        rounds.push(await runRound({ driver, writer, load, seed: seed + round, ...sizes }))
      reportLoad(report, name, rounds)
    }
    report.note('Values are geometric means over the rounds. `meanwhile` is `catch-up` and `cold-transfers` together.')
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** Reports the cases `METRIC/PERIOD/LOAD`. */
function reportLoad(report: Report, load: string, rounds: readonly Phases[]): void {
  const p99Of = ({ latenciesMs }: MeasuredPhase) => quantile(latenciesMs, 0.99)
  const beforeMs = geometricMean(rounds.map(({ before }) => p99Of(before)))

  for (const [period, names] of Object.entries(periods)) {
    const samples = rounds.map((phases) => names.map((name) => phases[name]).reduce(concatenate))
    const meanOf = (of: (phase: MeasuredPhase) => number) => geometricMean(samples.map(of))
    const measure = (metric: string, value: number, unit: string, extraColumns = {}) =>
      report.measure({
        case: `${metric}/${period}/${load}`,
        impl: 'stratakv',
        value,
        unit,
        better: 'lower',
        extraColumns,
      })

    measure('p99', meanOf(p99Of), 'ms', {
      'to before': `${(meanOf(p99Of) / beforeMs).toFixed(1)}x`,
      'each round, ms': samples.map((phase) => p99Of(phase).toFixed(0)).join(' '),
      'p50, ms': meanOf(({ latenciesMs }) => quantile(latenciesMs, 0.5)).toFixed(1),
      'writes/s': meanOf(({ latenciesMs, seconds }) => latenciesMs.length / seconds).toFixed(0),
      failed: samples.reduce((sum, { failed }) => sum + failed, 0).toString(),
    })
    if (period !== 'before')
      report.ratio({
        case: `p99/${period}/${load}`,
        ratio: meanOf(p99Of) / beforeMs,
        against: 'before',
        better: 'lower',
      })
    measure('cores-busy', 100 * meanOf(({ busySeconds, seconds }) => busySeconds / seconds), '%')
    if (period !== 'before' && period !== 'after')
      measure(
        'duration',
        meanOf(({ seconds }) => seconds),
        's',
      )
  }
}

function concatenate(first: MeasuredPhase, second: MeasuredPhase): MeasuredPhase {
  return {
    latenciesMs: [...first.latenciesMs, ...second.latenciesMs],
    failed: first.failed + second.failed,
    seconds: first.seconds + second.seconds,
    busySeconds: first.busySeconds + second.busySeconds,
  }
}
