import { cpuMicroseconds } from '../process-stats.ts'
import type { Report } from '../report.ts'
import type { Driver, DriverOptions, DriverResult } from './driver.ts'
import type { SingleProcessServer } from './servers.ts'

interface Round extends DriverResult {
  readonly serverCpuUs: number
}

const hasCpuTimes = process.platform === 'linux'

/** The rounds of one case on several servers. Ratios compare the first server with each of the others. */
export class RoundResults {
  readonly #rounds: ReadonlyMap<SingleProcessServer, Round[]>

  constructor(servers: readonly SingleProcessServer[]) {
    this.#rounds = new Map(servers.map((server) => [server, []]))
  }

  async measure(driver: Driver, server: SingleProcessServer, options: DriverOptions): Promise<DriverResult> {
    const cpuUs = () => (hasCpuTimes ? cpuMicroseconds(server.pid) : 0)
    const before = cpuUs()
    const result = await driver.drive(server, options)
    this.#rounds.get(server)!.push({ ...result, serverCpuUs: (cpuUs() - before) / result.operations })
    return result
  }

  /** Reports the median throughput as `name`, and the median server CPU time per operation as `name/cpu`. */
  report(report: Report, name: string): void {
    this.#reportMedians(report, { case: name, unit: 'ops/s', better: 'higher' }, (round) => round.opsPerSecond, {
      'p50 ms': (round) => round.p50Ms,
      'p99 ms': (round) => round.p99Ms,
      'mean batch': (round) => round.meanBatchSize,
      retries: (round) => round.retries,
      'client us': (round) => (round.cpuSeconds * 1e6) / round.operations,
    })
    if (!hasCpuTimes) return
    this.#reportMedians(report, { case: `${name}/cpu`, unit: 'us/op', better: 'lower' }, (round) => round.serverCpuUs)
  }

  #reportMedians(
    report: Report,
    { unit, ...common }: { readonly case: string; readonly unit: string; readonly better: 'higher' | 'lower' },
    metric: (round: Round) => number,
    columns: Readonly<Record<string, (round: Round) => number>> = {},
  ): void {
    let first: number | undefined
    for (const [{ impl }, rounds] of this.#rounds) {
      const medianOf = (of: typeof metric) => rounds.map(of).sort((left, right) => left - right)[rounds.length >> 1]!
      const cells = Object.entries(columns).map(([title, of]) => [title, medianOf(of).toFixed(1)])
      const value = medianOf(metric)
      report.measure({ ...common, impl, value, unit, extraColumns: Object.fromEntries(cells) })
      if (first === undefined) first = value
      else report.ratio({ ...common, ratio: first / value, against: impl })
    }
  }
}
