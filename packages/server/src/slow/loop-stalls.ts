import type { Clock, Timer } from '@stratakv/core'
import type { LiveConfig } from '../config/live-config.ts'

/** A time in which the process did one thing only, and nobody else got an answer. */
export interface LoopStall {
  /** When it began, Unix milliseconds, at most 50 ms late. */
  readonly unixMs: number
  readonly durationMs: number
}

/** A timer that comes late tells how long the event loop was busy. This often costs less than 0.1% of a processor. */
const stepMs = 50

/** Number of stalls that are kept. The oldest go first. */
const maxKeptCount = 500

/** Remembers when the event loop was held up, which the histograms of the runtime do not tell. */
export class LoopStalls {
  readonly #clock: Clock
  readonly #config: LiveConfig
  readonly #stalls: LoopStall[] = []
  #timer: Timer | undefined

  constructor(clock: Clock, config: LiveConfig) {
    this.#clock = clock
    this.#config = config
    this.#wait()
  }

  /** `dashboard.loop-stall-threshold`. */
  get thresholdMs(): number {
    return this.#config.current['dashboard.loop-stall-threshold']
  }

  /** The newest comes last. */
  list(): readonly LoopStall[] {
    return this.#stalls
  }

  close(): void {
    this.#timer?.cancel()
  }

  #wait(): void {
    const dueAt = this.#clock.now() + stepMs
    this.#timer = this.#clock.after(stepMs, () => {
      const durationMs = this.#clock.now() - dueAt
      if (durationMs >= this.thresholdMs) {
        this.#stalls.push({ unixMs: Math.round(this.#clock.unixMs() - durationMs), durationMs })
        if (this.#stalls.length > maxKeptCount) this.#stalls.shift()
      }
      this.#wait()
    })
  }
}
