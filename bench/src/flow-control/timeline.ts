import { buildGoProgram } from '../kv/go-program.ts'
import { runCommand } from '../kv/process.ts'

/** The parameters of one run of the Go timeline driver. */
export interface TimelineLoad {
  /** Offered writes per second (open loop). If 0, the driver runs a closed loop with 32 concurrent callers. */
  readonly writesPerSecond: number
  /** If true, writes go through client-go, which backs off and retries when a store is busy. */
  readonly retries?: boolean
  /** Warm-up time before measuring. */
  readonly warmupSeconds: number
  readonly seconds: number
  readonly recordCount: number
  readonly valueBytes: number
  readonly seed: number
}

export interface TimelineSecond {
  /** Writes that succeeded in this second. */
  readonly written: number
  /** Writes that were rejected with ServerIsBusy in this second. */
  readonly rejected: number
  /** P99 latency of the writes that were scheduled in this second, or 0 if all of them were rejected. */
  readonly p99Ms: number
}

/**
 * The driver's results. Latency is measured from a write's scheduled start time. Rejected writes are excluded from the
 * latencies.
 */
export interface Timeline {
  /** Start of the first second, as Unix time in milliseconds. */
  readonly startedAt: number
  readonly seconds: readonly TimelineSecond[]
  readonly written: number
  readonly rejected: number
  /** Writes that failed with an error other than ServerIsBusy, such as the one-minute timeout. */
  readonly failed: number
  readonly p99Ms: number
  readonly p999Ms: number
  /** The longest time in which no write succeeded. */
  readonly longestGapMs: number
  /** P99 latency of reads from a region that is not being written. */
  readonly readP99Ms: number
  readonly failedReads: number
}

/** Runs a load against the cluster whose PD is at `address`. */
export type TimelineDriver = (address: string, load: TimelineLoad) => Promise<Timeline>

/** @param directory the driver's working directory */
export async function buildTimelineDriver(directory: string): Promise<TimelineDriver> {
  const binary = await buildGoProgram('./timeline')
  return async (
    address,
    { writesPerSecond, warmupSeconds, seconds, recordCount, valueBytes, seed, retries = false },
  ) => {
    const flags = {
      address,
      rate: writesPerSecond,
      warmup: `${warmupSeconds}s`,
      duration: `${seconds}s`,
      records: recordCount,
      'value-size': valueBytes,
      seed,
      retry: retries,
    }
    const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`)
    return JSON.parse(await runCommand(binary, args, directory)) as Timeline
  }
}
