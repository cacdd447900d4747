import type { Clock, Instant } from '@stratakv/core'
import type { SlowWrite, SlowWriteLog, WriteWaitTimes } from '@stratakv/storage'

/** A slow command, as observed at the service layer. */
export interface SlowCommand {
  /** The command's `type` label in the metric tikv_grpc_msg_duration_seconds, such as `raw_put`. */
  readonly name: string
  readonly regionId: number
  readonly startedAt: Instant
  readonly durationMs: number
  /** Where a write spent its time. Not set for reads, or for commands that never reached the storage layer. */
  readonly waits?: WriteWaitTimes
}

/** Maximum number of commands kept. The oldest are evicted first. */
const maxEntries = 500

/**
 * Tolerance for matching a write to its command, because the command scheduler may finish a write slightly after the
 * response was sent.
 */
const toleranceMs = 1

/**
 * The slow log. The service layer reports a command's total latency, and the storage layer reports where a write spent
 * that time. The two records are joined only when the log is read, so a fast command costs just a few comparisons.
 */
export class SlowCommandLog implements SlowWriteLog {
  readonly #clock: Clock
  readonly #thresholdMs: () => number
  readonly #commands: SlowCommand[] = []
  readonly #writes: SlowWrite[] = []

  /** @param thresholdMs is called for each command, so that the threshold can change at run time */
  constructor(clock: Clock, thresholdMs: () => number) {
    this.#clock = clock
    this.#thresholdMs = thresholdMs
  }

  /** Commands that take at least this long are recorded. */
  get thresholdMs(): number {
    return this.#thresholdMs()
  }

  /** Called by the storage layer. */
  add(write: SlowWrite): void {
    pushBounded(this.#writes, write)
  }

  /** Called by the service layer for a command that took at least `thresholdMs`. */
  recordCommand(name: string, regionId: number | undefined, startedAt: Instant, durationMs: number): void {
    pushBounded(this.#commands, { name, regionId: regionId ?? 0, startedAt, durationMs })
  }

  /** Returns the recorded slow commands, oldest first. */
  list(): readonly SlowCommand[] {
    return joinWaitTimes(this.#commands, this.#writes)
  }

  /** Converts a monotonic time to Unix milliseconds. */
  toUnixMs(instant: Instant): number {
    return Math.round(this.#clock.unixMs() - (this.#clock.now() - instant))
  }
}

function pushBounded<T>(list: T[], item: T): void {
  list.push(item)
  if (list.length > maxEntries) list.shift()
}

/**
 * Joins each command with the wait times of its write: the earliest write in the same region that ran within the
 * command's duration. Unmatched writes come from the embedded client and are listed on their own.
 */
export function joinWaitTimes(commands: readonly SlowCommand[], writes: readonly SlowWrite[]): readonly SlowCommand[] {
  const unmatched = new Set(writes)
  const joined = commands.map((command) => {
    const end = command.startedAt + command.durationMs + toleranceMs
    let match: SlowWrite | undefined
    for (const write of unmatched) {
      if (write.regionId !== command.regionId || write.startedAt < command.startedAt) continue
      if (write.startedAt + write.durationMs > end) continue
      if (match === undefined || write.startedAt < match.startedAt) match = write
    }
    if (match === undefined) return command
    unmatched.delete(match)
    return { ...command, waits: match.waits }
  })
  return [...joined, ...unmatched].sort((one, other) => one.startedAt - other.startedAt)
}
