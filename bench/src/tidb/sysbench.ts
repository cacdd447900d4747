import { runCommand } from '../kv/process.ts'

export const threadCount = 16

/** What one sysbench run completed. */
export interface SysbenchResult {
  /** Transactions, or statements for the scripts that have only one. */
  readonly eventCount: number
  readonly seconds: number
}

function sysbench(port: number, rowCount: number, args: readonly string[]): Promise<string> {
  const connection = ['--mysql-host=127.0.0.1', `--mysql-port=${port}`, '--mysql-user=root', '--mysql-db=test']
  return runCommand(
    'sysbench',
    ['--db-driver=mysql', ...connection, '--tables=1', `--table-size=${rowCount}`, ...args],
    '.',
  )
}

/** Creates the table `test.sbtest1`, with the IDs from 1 and an index on `k`. */
export async function prepareSysbench(port: number, rowCount: number, seed: number): Promise<void> {
  await sysbench(port, rowCount, ['--auto-inc=off', `--rand-seed=${seed}`, 'oltp_read_write', 'prepare'])
}

interface SysbenchRun {
  readonly script: string
  readonly rowCount: number
  readonly seed: number
}

async function run(port: number, { script, rowCount, seed }: SysbenchRun, limits: readonly string[]) {
  const load = [`--threads=${threadCount}`, '--rand-type=uniform', `--rand-seed=${seed}`, ...limits]
  const output = await sysbench(port, rowCount, [...load, script, 'run'])
  const read = (pattern: RegExp): number => {
    const value = Number(pattern.exec(output)?.[1])
    if (!(value > 0)) throw new Error(`sysbench ${script} did not report ${pattern.source}:\n${output}`)
    return value
  }
  return { output, eventCount: read(/total number of events:\s+(\d+)/), seconds: read(/total time:\s+([\d.]+)s/) }
}

/** Runs a script for a fixed time. */
export function runSysbench(port: number, options: SysbenchRun & { seconds: number }): Promise<SysbenchResult> {
  return run(port, options, [`--time=${options.seconds}`])
}

/**
 * Runs a script `count` times. With `ratePerSecond`, a latency includes the wait for a free thread. The latencies come
 * from a histogram whose buckets are 2% apart.
 */
export async function runSysbenchEvents(
  port: number,
  options: SysbenchRun & { readonly count: number; readonly ratePerSecond?: number },
): Promise<{ count: number; seconds: number; latenciesMs: number[] }> {
  const limits = ['--time=0', `--events=${options.count}`, `--rate=${options.ratePerSecond ?? 0}`, '--histogram=on']
  const { output, eventCount, seconds } = await run(port, options, limits)
  const buckets = [...output.matchAll(/^\s*([\d.]+) \|[* ]*(\d+)$/gm)]
  const latenciesMs = buckets.flatMap(([, ms, count]) => new Array<number>(Number(count)).fill(Number(ms)))
  if (latenciesMs.length !== eventCount) throw new Error(`sysbench's histogram lacks some events:\n${output}`)
  return { count: eventCount, seconds, latenciesMs }
}
