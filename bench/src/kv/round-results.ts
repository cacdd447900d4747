import { totalCpuMicroseconds } from '../process-stats.ts'
import type { Report } from '../report.ts'
import type { Driver, DriverOptions, DriverResult } from './driver.ts'
import type { MeasuredServer } from './servers.ts'

interface Round extends DriverResult {
  readonly serverCpuUs: number
}

const hasCpuTimes = process.platform === 'linux'

/** The rounds of one case on several servers. Ratios compare the first server with each of the others. */
export class RoundResults {
  readonly #rounds: ReadonlyMap<MeasuredServer, Round[]>

  constructor(servers: readonly MeasuredServer[]) {
    this.#rounds = new Map(servers.map((server) => [server, []]))
  }

  async measure(driver: Driver, server: MeasuredServer, options: DriverOptions): Promise<DriverResult> {
    const cpuUs = () => (hasCpuTimes ? totalCpuMicroseconds(server.pids) : 0)
    const before = cpuUs()
    const result = await driver.drive(server, options)
    this.#rounds.get(server)!.push({ ...result, serverCpuUs: cpuUs() - before })
    return result
  }

  /** The median throughput of the slowest server, in operations per second. */
  get lowestThroughput(): number {
    return Math.min(...[...this.#rounds.values()].map(median((round) => round.opsPerSecond)))
  }

  /** Reports the median of the rounds' p99 latencies as `name`. */
  reportLatency(report: Report, name: string): void {
    const p99Ms = median((round) => round.p99Ms)
    this.#report(report, { case: name, unit: 'ms', better: 'lower' }, p99Ms, {
      'p50 ms': median((round) => round.p50Ms),
    })
  }

  /**
   * Reports the median throughput as `name`, and the server CPU time per operation as `name/cpu`. The CPU time is that
   * of all rounds, because a median would leave out flushes and compactions.
   */
  report(report: Report, name: string): void {
    const throughput = median((round) => round.opsPerSecond)
    this.#report(report, { case: name, unit: 'ops/s', better: 'higher' }, throughput, {
      'p50 ms': median((round) => round.p50Ms),
      'p99 ms': median((round) => round.p99Ms),
      'mean batch': median((round) => round.meanBatchSize),
      retries: median((round) => round.retries),
      'client us': perOperation((round) => round.cpuSeconds * 1e6),
    })
    const serverCpuUs = perOperation((round) => round.serverCpuUs)
    if (hasCpuTimes) this.#report(report, { case: `${name}/cpu`, unit: 'us/op', better: 'lower' }, serverCpuUs)
  }

  #report(
    report: Report,
    { unit, ...common }: { readonly case: string; readonly unit: string; readonly better: 'higher' | 'lower' },
    metric: Statistic,
    columns: Readonly<Record<string, Statistic>> = {},
  ): void {
    let first: number | undefined
    for (const [{ impl }, rounds] of this.#rounds) {
      const cells = Object.entries(columns).map(([title, of]) => [title, of(rounds).toFixed(1)])
      const value = metric(rounds)
      report.measure({ ...common, impl, value, unit, extraColumns: Object.fromEntries(cells) })
      if (first === undefined) first = value
      else report.ratio({ ...common, ratio: first / value, against: impl })
    }
  }
}

type Statistic = (rounds: readonly Round[]) => number

function median(of: (round: Round) => number): Statistic {
  return (rounds) => rounds.map(of).sort((left, right) => left - right)[rounds.length >> 1]!
}

function perOperation(of: (round: Round) => number): Statistic {
  return (rounds) =>
    rounds.reduce((sum, round) => sum + of(round), 0) / rounds.reduce((sum, round) => sum + round.operations, 0)
}
