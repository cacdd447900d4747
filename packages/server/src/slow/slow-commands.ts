import type { Clock, Instant } from '@stratakv/core'
import type { SlowWrite, SlowWrites, WriteWaits } from '@stratakv/storage'
import type { LiveConfig } from '../config/live-config.ts'

/** A command that took long, as its client saw it. */
export interface SlowCommand {
  /** As in the metric tikv_grpc_msg_duration_seconds, such as `raw_put`. */
  readonly name: string
  readonly regionId: number
  readonly startedAt: Instant
  readonly durationMs: number
  /** Absent: the command only reads, or it never got as far as the storage. */
  readonly waits?: WriteWaits
}

/** Number of commands that are kept. The oldest go first. */
const maxKeptCount = 500

/** The scheduler may end a command a moment after its answer has left. */
const toleranceMs = 1

/**
 * Remembers the last commands that took long. The edge tells how long a client has waited, and the storage tells where a write has spent that
 * time. Both are put together when somebody asks, so that a fast command costs nothing but a few comparisons.
 */
export class SlowCommands implements SlowWrites {
  readonly #clock: Clock
  readonly #config: LiveConfig
  readonly #commands: SlowCommand[] = []
  readonly #writes: SlowWrite[] = []

  constructor(clock: Clock, config: LiveConfig) {
    this.#clock = clock
    this.#config = config
  }

  /** `dashboard.slow-command-threshold`. */
  get thresholdMs(): number {
    return this.#config.current['dashboard.slow-command-threshold']
  }

  /** Called by the storage. */
  add(write: SlowWrite): void {
    keep(this.#writes, write)
  }

  /** Called by the edge with a command that took at least `thresholdMs`. */
  ended(name: string, regionId: number | undefined, startedAt: Instant, durationMs: number): void {
    keep(this.#commands, { name, regionId: regionId ?? 0, startedAt, durationMs })
  }

  /** The newest comes last. */
  list(): readonly SlowCommand[] {
    return withWaits(this.#commands, this.#writes)
  }

  /** When something happened, Unix milliseconds. */
  unixMsOf(instant: Instant): number {
    return Math.round(this.#clock.unixMs() - (this.#clock.now() - instant))
  }
}

function keep<T>(list: T[], item: T): void {
  list.push(item)
  if (list.length > maxKeptCount) list.shift()
}

/**
 * Adds to each command the waits of its write. That is the write in the same region which ran within the command and began soonest after it. A
 * write without a command came from this process, and is listed as it is.
 */
export function withWaits(commands: readonly SlowCommand[], writes: readonly SlowWrite[]): readonly SlowCommand[] {
  const left = new Set(writes)
  const found = commands.map((command) => {
    const end = command.startedAt + command.durationMs + toleranceMs
    let own: SlowWrite | undefined
    for (const write of left) {
      if (write.regionId !== command.regionId || write.startedAt < command.startedAt) continue
      if (write.startedAt + write.durationMs > end) continue
      if (own === undefined || write.startedAt < own.startedAt) own = write
    }
    if (own === undefined) return command
    left.delete(own)
    return { ...command, waits: own.waits }
  })
  return [...found, ...left].sort((one, other) => one.startedAt - other.startedAt)
}
