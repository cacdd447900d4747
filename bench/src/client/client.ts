import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Bench, BenchContext } from '../bench.ts'
import { buildDriver, type Driver, type DriverResult } from '../kv/driver.ts'
import { hasCommand, runCommand } from '../kv/process.ts'
import { type ServerUnderTest, startStrata } from '../kv/servers.ts'
import type { Report } from '../report.ts'
import type { Operation } from './operations.ts'

const valueBytes = 256
const loadCallerCount = 64
/** One caller measures the cost of a single call; 64 callers measure the gain from request batching. */
const callerCounts = [1, 64]

interface Case {
  readonly name: string
  readonly operation: Operation
  /** The operation that loads the initial records. */
  readonly load: Operation
}

const cases: readonly Case[] = [
  { name: 'get', operation: 'raw-get', load: 'load' },
  { name: 'put', operation: 'raw-put', load: 'load' },
  { name: 'batch-get-100', operation: 'raw-batch-get', load: 'load' },
  { name: 'txn-2keys', operation: 'txn-two', load: 'txn-load' },
]

/** The three ways to access the same node. */
type Variant = 'in-process' | 'grpc' | 'client-go'

/**
 * Compares three clients: the TypeScript client in the node's process, the TypeScript client over gRPC, and client-go.
 */
export const clientBench: Bench = {
  name: 'client',
  summary: 'the TypeScript client in-process and over gRPC, and client-go on the same server',
  run,
}

interface Settings {
  readonly report: Report
  readonly directory: string
  readonly goDriver: Driver | undefined
  readonly seed: number
  readonly roundCount: number
  readonly durationMs: number
  readonly warmupMs: number
  readonly recordCount: number
}

async function run({ report, quick, seed }: BenchContext): Promise<void> {
  const roundCount = quick ? 1 : 5
  const durationMs = quick ? 100 : 2500
  const warmupMs = quick ? 50 : 1500
  const recordCount = quick ? 500 : 10_000
  report.begin({
    recordCount,
    valueBytes,
    callers: callerCounts,
    roundCount,
    durationMs,
    warmupMs,
    engine: 'rocksdb',
    durability: 'every write synced before it is acknowledged',
  })
  const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-client-'))
  try {
    const hasGo = await hasCommand('go', 'version')
    if (!hasGo) report.note('No baseline: client-go needs `go`, which is not on this machine.')
    const goDriver = hasGo ? await buildDriver(directory) : undefined
    for (const benchCase of cases) {
      await compare(benchCase, { report, directory, goDriver, seed, roundCount, durationMs, warmupMs, recordCount })
    }
    report.note(
      'ops/cpu-s: operations per second of CPU time of the client process (for in-process: of node and client together).',
    )
    report.note('Client and server share the cores of this machine in all configurations.')
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/**
 * Uses fresh data for each case. The clients alternate within each round, so that changes in machine performance over
 * time affect all of them.
 */
async function compare(benchCase: Case, settings: Settings): Promise<void> {
  const { report, goDriver, seed, roundCount } = settings
  const directory = join(settings.directory, benchCase.name)
  mkdirSync(directory)
  const server = await startStrata(directory)
  const variants: readonly Variant[] =
    goDriver === undefined ? ['in-process', 'grpc'] : ['in-process', 'grpc', 'client-go']
  const results = callerCounts.map(() => new Map<Variant, DriverResult[]>(variants.map((variant) => [variant, []])))
  try {
    const drive = (variant: Variant, operation: Operation, callerCount: number, driveSeed: number) =>
      driveOnce(variant, { operation, callerCount, seed: driveSeed }, { ...settings, directory, server })
    await drive('in-process', benchCase.load, loadCallerCount, seed)
    await drive('grpc', benchCase.load, loadCallerCount, seed)
    for (let round = 0; round < roundCount; round++) {
      for (const [index, callerCount] of callerCounts.entries()) {
        for (const variant of variants) {
          results[index]!.get(variant)!.push(await drive(variant, benchCase.operation, callerCount, seed + round))
        }
      }
    }
  } finally {
    await server.stop()
  }
  for (const [index, callerCount] of callerCounts.entries())
    reportResults(report, `${benchCase.name}/${callerCount}`, results[index]!)
}

interface Trial {
  readonly operation: Operation
  readonly callerCount: number
  readonly seed: number
}

async function driveOnce(
  variant: Variant,
  { operation, callerCount, seed }: Trial,
  settings: Settings & { readonly server: ServerUnderTest },
): Promise<DriverResult> {
  const { durationMs, warmupMs, recordCount, server, directory } = settings
  const isLoad = operation === 'load' || operation === 'txn-load'
  const common = { callerCount, durationMs, warmupMs: isLoad ? 0 : warmupMs, recordCount, valueBytes, seed }
  if (variant === 'client-go') return settings.goDriver!.drive(server, { ...common, operation })
  const target = variant === 'grpc' ? ['--address', server.address] : ['--data-dir', join(directory, 'in-process')]
  const output = await runCommand(
    process.execPath,
    [
      fileURLToPath(new URL('./client-driver.js', import.meta.url)),
      ...target,
      ...['--operation', operation, '--callers', `${callerCount}`, '--duration', `${durationMs}`],
      ...['--warmup', `${common.warmupMs}`, '--records', `${recordCount}`],
      ...['--value-size', `${valueBytes}`, '--seed', `${seed}`],
    ],
    directory,
  )
  return JSON.parse(output) as DriverResult
}

function reportResults(report: Report, name: string, results: ReadonlyMap<Variant, readonly DriverResult[]>): void {
  const medianOf = (variant: Variant, metric: (result: DriverResult) => number): number => {
    const values = results
      .get(variant)!
      .map(metric)
      .sort((left, right) => left - right)
    return values[Math.floor(values.length / 2)]!
  }
  const throughput = (variant: Variant) => medianOf(variant, (result) => result.opsPerSecond)
  const opsPerCpuSecond = (variant: Variant) => medianOf(variant, (result) => result.operations / result.cpuSeconds)
  for (const variant of results.keys()) {
    const extraColumns = {
      'p50 ms': medianOf(variant, (result) => result.p50Ms).toFixed(3),
      'p99 ms': medianOf(variant, (result) => result.p99Ms).toFixed(2),
      'mean batch': variant === 'in-process' ? '-' : medianOf(variant, (result) => result.meanBatchSize).toFixed(1),
    }
    report.measure({
      case: name,
      impl: variant,
      value: throughput(variant),
      unit: 'ops/s',
      better: 'higher',
      extraColumns,
    })
  }
  report.ratio({ case: name, ratio: throughput('in-process') / throughput('grpc'), against: 'grpc', better: 'higher' })
  for (const variant of results.keys()) {
    const value = opsPerCpuSecond(variant)
    report.measure({ case: `${name}/core`, impl: variant, value, unit: 'ops/cpu-s', better: 'higher' })
  }
  if (results.has('client-go')) {
    // The relevant comparison is between the TypeScript client over gRPC and client-go, on the same server.
    report.ratio({
      case: `${name}/core`,
      ratio: opsPerCpuSecond('grpc') / opsPerCpuSecond('client-go'),
      against: 'client-go',
      better: 'higher',
    })
  }
}
