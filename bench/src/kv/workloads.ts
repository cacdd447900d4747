import type { BenchContext } from '../bench.ts'
import { rotateForRound } from '../rounds.ts'
import type { Driver, DriverOptions, Operation } from './driver.ts'
import { RoundResults } from './round-results.ts'
import type { MeasuredServer } from './servers.ts'

/** An operation that both StrataKV and etcd have. */
export interface Workload {
  /** The first part of the names of its cases. */
  readonly name: string
  readonly options: Pick<DriverOptions, 'operation' | 'isUnbatched'>
  /** The operation that loads the initial records. */
  readonly load: Operation
  /** The equivalent etcd operation. */
  readonly etcdOperation: string
}

const compareAndSwap = 'Range, then Txn that compares mod_revision'

/** `unbatched` stands for TiKV's Rust and Java clients, which send each request as a call of its own. */
export const workloads: readonly Workload[] = [
  { name: 'raw-get', options: { operation: 'raw-get' }, load: 'load', etcdOperation: 'Range' },
  { name: 'raw-put', options: { operation: 'raw-put' }, load: 'load', etcdOperation: 'Put' },
  { name: 'txn-rmw', options: { operation: 'txn-rmw' }, load: 'txn-load', etcdOperation: compareAndSwap },
  { name: 'txn-1pc', options: { operation: 'txn-1pc' }, load: 'txn-load', etcdOperation: compareAndSwap },
  { name: 'unbatched-get', options: { operation: 'raw-get', isUnbatched: true }, load: 'load', etcdOperation: 'Range' },
  { name: 'unbatched-put', options: { operation: 'raw-put', isUnbatched: true }, load: 'load', etcdOperation: 'Put' },
]

const loadCallerCount = 64

/** The sizes of a comparison, for the header of its report. */
export function comparisonInputs({ quick }: BenchContext) {
  return {
    recordCount: quick ? 500 : 20_000,
    valueBytes: 1024,
    callers: [32, 256],
    roundCount: quick ? 1 : 7,
    durationMs: quick ? 200 : 4000,
    // A node runs at half speed for its first ten seconds of load, until the JIT compiler has finished.
    warmUpMs: quick ? 200 : 30_000,
  }
}

/**
 * Loads and warms up empty servers, and reports their highest throughput as `NAME/CALLERS`. The load alternates between
 * them, so that changes in machine performance affect all of them equally.
 *
 * @param servers ours first
 * @returns the throughput of the slowest server with the most callers, in operations per second
 */
export async function compareThroughput(
  context: BenchContext,
  driver: Driver,
  workload: Workload,
  servers: readonly MeasuredServer[],
): Promise<number> {
  const { report, seed } = context
  const { recordCount, valueBytes, callers, roundCount, durationMs, warmUpMs } = comparisonInputs(context)
  const common = { ...workload.options, recordCount, valueBytes, durationMs }

  const loadOptions = { ...common, callerCount: loadCallerCount }
  for (const server of servers) await driver.drive(server, { ...loadOptions, operation: workload.load, seed })
  // The warm-up alternates too, so that no server is idle for longer than the others before it is measured.
  for (let round = 0; round < warmUpMs / durationMs; round++)
    for (const server of servers) await driver.drive(server, { ...loadOptions, seed: seed - 1 - round })

  const results = callers.map(() => new RoundResults(servers))
  for (let round = 0; round < roundCount; round++) {
    for (const [index, callerCount] of callers.entries()) {
      const options = { ...common, callerCount, seed: seed + round }
      for (const server of rotateForRound(servers, round)) await results[index]!.measure(driver, server, options)
    }
  }

  for (const [index, result] of results.entries()) result.report(report, `${workload.name}/${callers[index]}`)
  report.note(`${workload.name} against etcd: ${workload.etcdOperation}.`)
  return results.at(-1)!.lowestThroughput
}

/** Reports the p99 latency of warm servers at one offered load, as `NAME/p99`. */
export async function compareLatency(
  context: BenchContext,
  driver: Driver,
  workload: Workload,
  servers: readonly MeasuredServer[],
  ratePerSecond: number,
): Promise<void> {
  const { report, seed } = context
  const { recordCount, valueBytes, callers, roundCount, durationMs } = comparisonInputs(context)
  const common = { ...workload.options, recordCount, valueBytes, durationMs, ratePerSecond }

  const results = new RoundResults(servers)
  for (let round = 0; round < roundCount; round++) {
    // Without a warm-up, the p99 would be the time to connect.
    const options = { ...common, callerCount: callers.at(-1)!, warmupMs: durationMs / 8, seed: seed + round }
    for (const server of rotateForRound(servers, round)) await results.measure(driver, server, options)
  }

  results.reportLatency(report, `${workload.name}/p99`)
  report.note(`${workload.name}/p99 is at ${ratePerSecond} operations per second, from each scheduled start.`)
}
