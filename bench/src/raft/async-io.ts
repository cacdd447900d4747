import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Bench, BenchContext } from '../bench.ts'
import { runCommand } from '../kv/process.ts'
import { buildSlowDisk } from '../raft-engine/slow-disk.ts'

/** The output of one trial. */
export interface AsyncTrialResult {
  readonly opsPerSecond: number
  readonly p99Ms: number
  /** Delay of the event loop, which all three stores share. */
  readonly loopDelayP99Ms: number
  /** Number of elections during the load, computed as the sum of the term increases of all regions. */
  readonly elections: number
  readonly failed: number
}

const allPoolSizes = [0, 1, 2]

interface Disk {
  readonly name: string
  readonly delayUs: number
  readonly seconds: number
  readonly rounds: number
  /** Offered writes per second for the latency runs. Default: half of the slowest configuration's throughput. */
  readonly rate?: number
}

const disks: readonly Disk[] = [
  { name: 'real', delayUs: 0, seconds: 5, rounds: 3 },
  { name: '2ms', delayUs: 2000, seconds: 5, rounds: 3 },
  { name: '10ms', delayUs: 10_000, seconds: 5, rounds: 3 },
  // With syncs this slow, a single one-minute round is enough.
  { name: '200ms', delayUs: 200_000, seconds: 60, rounds: 1, rate: 20 },
]

/** Async I/O for the Raft log, compared with writing it inline in the Raft loop. */
export const asyncIoBench: Bench = {
  name: 'async-io',
  summary: 'store-io-pool-size 0, 1 and 2: three stores with a hundred regions on disks with different sync latencies',
  hasSelectableCases: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick } = context
  const poolSizes = quick ? [0, 1] : allPoolSizes
  const selected = quick
    ? [{ ...disks[1]!, seconds: 1, rounds: 1, rate: 150 }]
    : disks.filter(({ name }) => context.isSelected(name))
  report.begin({
    stores: 3,
    regions: 100,
    valueBytes: 1024,
    baseTickMs: 100,
    electionTicks: 10,
    poolSizes,
    disks: selected.map(({ name }) => name),
    durability: 'a write is synced by a majority before it is acknowledged',
  })
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-async-'))
  try {
    const slowDisk = await buildSlowDisk(directory)
    for (const disk of selected) {
      if (slowDisk === undefined && disk.delayUs > 0)
        report.note(`${disk.name}: skipped, because throttling the disk needs a C compiler.`)
      else await measure(context, poolSizes, disk, disk.delayUs === 0 ? {} : slowDisk!.delaySyncs(disk.delayUs).env)
    }
    report.note('inline is pool size 0: the store blocks while its Raft log is written.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function measure(
  { report, seed }: BenchContext,
  poolSizes: readonly number[],
  disk: Disk,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const runTrial = async (poolSize: number, rate: number, round: number): Promise<AsyncTrialResult> => {
    const script = fileURLToPath(new URL('async-trial.js', import.meta.url))
    const { seconds } = disk
    const args = [script, '--pool', poolSize, '--seconds', seconds, '--rate', rate, '--seed', seed + round].map(String)
    return JSON.parse(await runCommand(process.execPath, args, '.', env)) as AsyncTrialResult
  }
  const fixedRate = new Map<number, AsyncTrialResult[]>(poolSizes.map((poolSize) => [poolSize, []]))
  const closedLoop = new Map<number, AsyncTrialResult[]>(poolSizes.map((poolSize) => [poolSize, []]))
  const runRounds = async (results: typeof fixedRate, rate: number) => {
    for (let round = 0; round < disk.rounds; round++) {
      for (const poolSize of poolSizes) results.get(poolSize)!.push(await runTrial(poolSize, rate, round))
    }
  }
  if (disk.rate === undefined) await runRounds(closedLoop, 0)
  const throughputs = [...closedLoop.values()].map((results) => median(results.map(({ opsPerSecond }) => opsPerSecond)))
  const offeredRate = disk.rate ?? Math.floor(Math.min(...throughputs.map((value) => value ?? 0)) / 2)
  await runRounds(fixedRate, offeredRate)
  report.note(`${disk.name}: latencies at ${offeredRate} writes per second.`)
  const cases: readonly (readonly [
    string,
    typeof fixedRate,
    string,
    'lower' | 'higher',
    (result: AsyncTrialResult) => number,
  ])[] = [
    ['write-p99', fixedRate, 'ms', 'lower', ({ p99Ms }) => p99Ms],
    ['write-throughput', closedLoop, 'ops/s', 'higher', ({ opsPerSecond }) => opsPerSecond],
    ['loop-delay-p99', fixedRate, 'ms', 'lower', ({ loopDelayP99Ms }) => loopDelayP99Ms],
    ['elections', fixedRate, 'elections', 'lower', ({ elections }) => elections],
  ]
  for (const [metricName, results, unit, better, metric] of cases) {
    const name = `${disk.name}/${metricName}`
    const values = poolSizes.map((poolSize) => median(results.get(poolSize)!.map(metric)))
    if (values.some((value) => value === undefined)) continue
    for (const [index, poolSize] of poolSizes.entries()) {
      const impl = poolSize === 0 ? 'inline' : `pool-${poolSize}`
      report.measure({ case: poolSize === 0 ? name : `${name}/${poolSize}`, impl, value: values[index]!, unit, better })
      if (poolSize > 0 && values[0]! > 0) {
        report.ratio({ case: `${name}/${poolSize}`, ratio: values[index]! / values[0]!, against: 'inline', better })
      }
    }
  }
}

function median(values: readonly number[]): number | undefined {
  return [...values].sort((left, right) => left - right)[Math.floor(values.length / 2)]
}
