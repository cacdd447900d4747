import type { Clock, Instant, Timer } from '@stratakv/core'
import type { RecordedFlowStep } from '@stratakv/flow-control'
import type { Logger } from './log/logger.ts'

/**
 * Throttling must be off for this long before its end is logged, because a policy may toggle it many times a minute.
 */
const debounceMs = 10_000

/** Logs the start and end of write throttling. */
export class FlowLog {
  readonly #clock: Clock
  readonly #logger: Logger
  #begunAt: Instant | undefined
  #lowestBytesPerSecond = Number.POSITIVE_INFINITY
  #ending: Timer | undefined

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  record({ cause, limits }: RecordedFlowStep): void {
    const isLimited = limits.bytesPerSecond < Number.POSITIVE_INFINITY || limits.discardRatio > 0
    this.#ending?.cancel()
    this.#ending = undefined
    if (isLimited) {
      this.#lowestBytesPerSecond = Math.min(this.#lowestBytesPerSecond, limits.bytesPerSecond)
      if (this.#begunAt !== undefined) return
      this.#begunAt = this.#clock.now()
      this.#logger.warn('throttling writes until compaction catches up', {
        cause,
        ...rateField(limits.bytesPerSecond),
      })
    } else if (this.#begunAt !== undefined) {
      const endedAt = this.#clock.now()
      this.#ending = this.#clock.after(debounceMs, () => this.#end(endedAt, cause))
    }
  }

  close(): void {
    this.#ending?.cancel()
  }

  #end(endedAt: Instant, cause: string): void {
    this.#logger.info('write throttling ended', {
      cause,
      afterSeconds: Math.round((endedAt - this.#begunAt!) / 1000),
      ...rateField(this.#lowestBytesPerSecond),
    })
    this.#begunAt = undefined
    this.#lowestBytesPerSecond = Number.POSITIVE_INFINITY
  }
}

function rateField(bytesPerSecond: number): { bytesPerSecond?: number } {
  return bytesPerSecond === Number.POSITIVE_INFINITY ? {} : { bytesPerSecond: Math.round(bytesPerSecond) }
}
