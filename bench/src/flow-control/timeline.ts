import { buildGoProgram } from '../kv/go-program.ts'
import { runProgram } from '../kv/process.ts'

/** One run of the driver. */
export interface TimelineLoad {
  /** Writes a second, whether or not earlier ones are answered. 0: as many as 32 callers manage. */
  readonly writesPerSecond: number
  /** The load runs this long before anything is counted. */
  readonly warmupSeconds: number
  readonly seconds: number
  readonly recordCount: number
  readonly valueBytes: number
  readonly seed: number
}

export interface TimelineSecond {
  /** Writes that succeeded in this second. */
  readonly written: number
  /** Writes that were refused in this second, because the store was busy. */
  readonly refused: number
  /** Latency of the writes that were due in this second. 0 if all of them were refused. */
  readonly p99Ms: number
}

/** What the driver saw. Latencies count from when a write should have begun; refused writes have none. */
export interface Timeline {
  /** When the first second begins, in milliseconds since 1970. */
  readonly beganAt: number
  readonly seconds: readonly TimelineSecond[]
  readonly written: number
  readonly refused: number
  /** Writes without an answer for a minute. */
  readonly failed: number
  readonly p99Ms: number
  readonly p999Ms: number
  /** The longest time in which no write succeeded. */
  readonly longestGapMs: number
  /** Latency of reads of another region. */
  readonly readP99Ms: number
  readonly failedReads: number
}

/** Loads the cluster of the placement driver at `address`. */
export type DriveTimeline = (address: string, load: TimelineLoad) => Promise<Timeline>

/** @param directory where the program runs */
export async function buildTimelineDriver(directory: string): Promise<DriveTimeline> {
  const program = await buildGoProgram('./timeline')
  return async (address, { writesPerSecond, warmupSeconds, seconds, recordCount, valueBytes, seed }) => {
    const flags = {
      address,
      rate: writesPerSecond,
      warmup: `${warmupSeconds}s`,
      duration: `${seconds}s`,
      records: recordCount,
      'value-size': valueBytes,
      seed,
    }
    const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`)
    return JSON.parse(await runProgram(program, args, directory)) as Timeline
  }
}
