import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Bench, BenchContext } from '../bench.ts'
import { hasCommand } from '../kv/process.ts'
import { type ServerUnderTest, startEtcd, startStrata } from '../kv/servers.ts'
import type { Report } from '../report.ts'
import { rotateForRound } from '../rounds.ts'
import { measureIdle } from './idle-stream.ts'
import { measureSubscriberOverhead } from './subscriber-overhead.ts'
import {
  callerCount,
  measureLagsAtHalfLoad,
  measureRowsPerSecond,
  quantile,
  rowsPerWrite,
  type Trial,
  valueBytes,
} from './trials.ts'

/** CDC throughput and lag, compared with etcd's watch on the same writes, and the overhead of a subscriber. */
export const changesBench: Bench = {
  name: 'changes',
  summary:
    'change data capture: rows per second and lag from acknowledgement to consumer, against etcd’s watch; subscriber overhead',
  hasSelectableCases: true,
  run,
}

async function run({ report, quick, seed, isSelected }: BenchContext): Promise<void> {
  const roundCount = quick ? 1 : 5
  const durationMs = quick ? 600 : 5000
  report.begin({
    valueBytes,
    callerCount,
    rowsPerWrite: [rowsPerWrite, 1],
    roundCount,
    durationMs,
    durability: 'every write synced before it is acknowledged, on both sides',
  })
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-changes-'))
  const servers: ServerUnderTest[] = []
  try {
    mkdirSync(join(directory, 'data'))
    // Raw keys are the equivalent of etcd's keys, and raw CDC requires API V2.
    const configPath = join(directory, 'api-v2.toml')
    writeFileSync(configPath, '[storage]\napi-version = 2\n')
    const profileDirectory = process.env.STRATA_BENCH_PROFILE
    const store = await startStrata(join(directory, 'data'), { configPath, profileDirectory })
    servers.push(store)
    const trials = Array.from(
      { length: roundCount },
      (_, round): Trial => ({ seed: seed + round, durationMs, directory }),
    )
    if (isSelected('changes-throughput') || isSelected('changes-lag')) {
      if (await hasCommand('go', 'version')) servers.push(await startEtcd(join(directory, 'data')))
      else report.note('No baseline: etcd is built with Go, which is not installed.')
    }
    if (isSelected('changes-throughput')) await measureThroughput(servers, trials, report)
    if (isSelected('changes-lag')) await measureLag(servers, trials, report)
    if (isSelected('changes-writers')) await measureSubscriberOverhead(store, trials, report)
    if (isSelected('changes-idle')) {
      await measureIdle(trials[0]!, { configPath, regionCount: quick ? 100 : 3000, seconds: quick ? 1 : 20 }, report)
    }
    report.note(
      'Writer, consumer and server share the cores of this machine. Writer and consumer run on Node.js for both servers.',
    )
  } finally {
    for (const server of servers) await server.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}

async function measureThroughput(
  servers: readonly ServerUnderTest[],
  trials: readonly Trial[],
  report: Report,
): Promise<void> {
  const live = new Samples(servers)
  const catchUp = new Samples(servers)
  for (const [round, trial] of trials.entries()) {
    for (const server of rotateForRound(servers, round)) {
      const rows = await measureRowsPerSecond(server, trial)
      live.add(server, [rows.live])
      catchUp.add(server, [rows.catchUp])
    }
  }
  live.reportResults(report, { name: 'changes-throughput', fraction: 0.5, unit: 'rows/s', better: 'higher' })
  catchUp.reportResults(report, {
    name: 'changes-throughput/catch-up',
    fraction: 0.5,
    unit: 'rows/s',
    better: 'higher',
  })
}

async function measureLag(
  servers: readonly ServerUnderTest[],
  trials: readonly Trial[],
  report: Report,
): Promise<void> {
  const lags = new Samples(servers)
  for (const [round, trial] of trials.entries()) {
    for (const server of rotateForRound(servers, round)) lags.add(server, await measureLagsAtHalfLoad(server, trial))
  }
  lags.reportResults(report, { name: 'changes-lag/p50', fraction: 0.5, unit: 'ms', better: 'lower' })
  lags.reportResults(report, { name: 'changes-lag', fraction: 0.99, unit: 'ms', better: 'lower' })
  report.note(
    'changes-lag: p99 from the acknowledgement of a write to the consumer, at half of the server’s maximum write rate.',
  )
}

interface ResultSpec {
  readonly name: string
  /** The quantile of the samples to report. */
  readonly fraction: number
  readonly unit: string
  readonly better: 'higher' | 'lower'
}

/** The samples of each server. */
class Samples {
  readonly #values: ReadonlyMap<string, number[]>

  constructor(servers: readonly ServerUnderTest[]) {
    this.#values = new Map(servers.map(({ impl }) => [impl, []]))
  }

  add({ impl }: ServerUnderTest, values: readonly number[]): void {
    const samples = this.#values.get(impl)!
    for (const value of values) samples.push(value)
  }

  /** Reports the quantile of each server, and the ratios of the first server (StrataKV) to the others. */
  reportResults(report: Report, { name, fraction, unit, better }: ResultSpec): void {
    const results = [...this.#values].map(([impl, values]) => ({ impl, value: quantile(values, fraction) }))
    for (const { impl, value } of results) report.measure({ case: name, impl, value, unit, better })
    for (const { impl, value } of results.slice(1)) {
      if (value > 0) report.ratio({ case: name, ratio: results[0]!.value / value, against: impl, better })
    }
  }
}
