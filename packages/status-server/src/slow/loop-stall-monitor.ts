import type { Clock, Timer } from '@stratakv/core'

/** A period in which the event loop was blocked. */
export interface LoopStall {
  /** Start time in Unix milliseconds, up to 50 ms later than the actual start. */
  readonly unixMs: number
  readonly durationMs: number
}

/**
 * Interval of the check timer. A stall is measured by how late this timer fires. The timer uses less than 0.1% of a
 * CPU.
 */
const checkIntervalMs = 50

/** Maximum number of stalls kept. The oldest are evicted first. */
const maxEntries = 500

/** Records the time and duration of each event loop stall. Node's event loop histogram has no timestamps. */
export class LoopStallMonitor {
  readonly #clock: Clock
  readonly #thresholdMs: () => number
  readonly #stalls: LoopStall[] = []
  #timer: Timer | undefined

  constructor(clock: Clock, thresholdMs: () => number) {
    this.#clock = clock
    this.#thresholdMs = thresholdMs
    this.#scheduleCheck()
  }

  /** Stalls of at least this duration are recorded. */
  get thresholdMs(): number {
    return this.#thresholdMs()
  }

  /** Oldest first. */
  list(): readonly LoopStall[] {
    return this.#stalls
  }

  close(): void {
    this.#timer?.cancel()
  }

  #scheduleCheck(): void {
    const dueAt = this.#clock.now() + checkIntervalMs
    this.#timer = this.#clock.after(checkIntervalMs, () => {
      const durationMs = this.#clock.now() - dueAt
      if (durationMs >= this.thresholdMs) {
        this.#stalls.push({ unixMs: Math.round(this.#clock.unixMs() - durationMs), durationMs })
        if (this.#stalls.length > maxEntries) this.#stalls.shift()
      }
      this.#scheduleCheck()
    })
  }
}
