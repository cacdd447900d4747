import { readdirSync, readFileSync } from 'node:fs'
import type { Metric } from 'prom-client'

const taskDirectory = '/proc/self/task'
/** Linux always reports CPU time to user space in hundredths of a second. */
const ticksPerSecond = 100

interface ThreadSample {
  readonly labels: { readonly name: string; readonly tid: string }
  readonly value: number
}

/**
 * TiKV's per-thread CPU metric, from which its dashboards compute a store's load. The thread named `main` runs all of
 * the node's JavaScript. The metric has samples only on Linux.
 */
export function threadCpuMetric(): Metric {
  const metric = {
    name: 'tikv_thread_cpu_seconds_total',
    help: 'CPU time per thread',
    type: 'counter',
    aggregator: 'sum',
    get: async () => ({ ...metric, values: readThreadSamples() }),
    reset() {},
  }
  return metric as unknown as Metric
}

/** Reads synchronously: procfs does not wait for a disk, while a hung disk can occupy all of libuv's threads. */
function readThreadSamples(): ThreadSample[] {
  return orEmpty(() => readdirSync(taskDirectory)).flatMap((tid) =>
    orEmpty(() => {
      const stat = readFileSync(`${taskDirectory}/${tid}/stat`, 'latin1')
      const sample = parseThreadStat(tid, stat, Number(tid) === process.pid)
      return sample === undefined ? [] : [sample]
    }),
  )
}

/** There may be no procfs, and a thread may have exited since the directory was listed. */
function orEmpty<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}

/**
 * @param stat a line in the format of proc(5): the name is in parentheses and may itself contain parentheses and spaces
 */
export function parseThreadStat(tid: string, stat: string, isMain: boolean): ThreadSample | undefined {
  const [, name, rest] = /^\d+ \((.*)\) (.*)/s.exec(stat) ?? []
  if (name === undefined) return undefined
  // utime and stime are the 14th and 15th fields of the line, and `rest` starts at the third.
  const [user, system] = rest!.split(' ').slice(11, 13).map(Number)
  return { labels: { name: isMain ? 'main' : name, tid }, value: (user! + system!) / ticksPerSecond }
}
