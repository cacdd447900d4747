import type { Clock, Instant, Logger, Timer } from '@stratakv/core'
import { checkArgument, is, loggerCheck } from '@stratakv/core/internal'
import type { RecordedFlowAction } from './flow-controller.ts'

/**
 * Throttling must be off for this long before its end is logged, because flow control may turn it on and off many times
 * a minute.
 */
const debounceMs = 10_000

/** Logs the start and end of write throttling. */
export class ThrottleLogger {
  readonly #clock: Clock
  readonly #logger: Logger
  #startedAt: Instant | undefined
  #lowestBytesPerSecond = Number.POSITIVE_INFINITY
  #endTimer: Timer | undefined

  constructor(clock: Clock, logger: Logger) {
    checkArgument('clock', clock, is.clock)
    checkArgument('logger', logger, loggerCheck)
    this.#clock = clock
    this.#logger = logger
  }

  /** Call this with each action of a `FlowController`. */
  record({ cause, limits }: RecordedFlowAction): void {
    const isLimited = limits.bytesPerSecond < Number.POSITIVE_INFINITY || limits.discardRatio > 0
    this.#endTimer?.cancel()
    this.#endTimer = undefined
    if (isLimited) {
      this.#lowestBytesPerSecond = Math.min(this.#lowestBytesPerSecond, limits.bytesPerSecond)
      if (this.#startedAt !== undefined) return
      this.#startedAt = this.#clock.now()
      this.#logger.warn('throttling writes until compaction catches up', {
        cause,
        ...rateField(limits.bytesPerSecond),
      })
    } else if (this.#startedAt !== undefined) {
      const endedAt = this.#clock.now()
      this.#endTimer = this.#clock.after(debounceMs, () => this.#end(endedAt, cause))
    }
  }

  /** Cancels the pending message about the end of throttling, if there is one. */
  close(): void {
    this.#endTimer?.cancel()
  }

  #end(endedAt: Instant, cause: string): void {
    this.#logger.info('write throttling ended', {
      cause,
      afterSeconds: Math.round((endedAt - this.#startedAt!) / 1000),
      ...rateField(this.#lowestBytesPerSecond),
    })
    this.#startedAt = undefined
    this.#lowestBytesPerSecond = Number.POSITIVE_INFINITY
  }
}

function rateField(bytesPerSecond: number): { bytesPerSecond?: number } {
  return bytesPerSecond === Number.POSITIVE_INFINITY ? {} : { bytesPerSecond: Math.round(bytesPerSecond) }
}
