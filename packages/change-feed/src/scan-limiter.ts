import { type Clock, type Instant, sleep } from '@stratakv/core'
import { ByteRateLimiter } from '@stratakv/core/internal'
import { Semaphore } from './semaphore.ts'

export interface ScanLimiterOptions {
  /** Maximum number of concurrent scans. */
  readonly concurrency: number
  /** Bytes that all scans together may read in a second. */
  readonly bytesPerSecond: number
}

/** How long a scan may run before it yields to the event loop. */
const timeSliceMs = 5

/** Limits the concurrency and throughput of incremental scans. */
export class ScanLimiter {
  readonly #clock: Clock
  readonly #rate: ByteRateLimiter
  readonly slots: Semaphore

  constructor(clock: Clock, options: ScanLimiterOptions) {
    this.#clock = clock
    this.#rate = new ByteRateLimiter(options.bytesPerSecond)
    this.slots = new Semaphore(options.concurrency)
  }

  /**
   * Must be called between pages. Waits if the scan has used its time slice, or if scans exceed the rate limit.
   * @param timeSliceStart when the scan started or last waited
   * @returns the `timeSliceStart` to pass to the next call
   */
  async throttle(timeSliceStart: Instant, readBytes: number): Promise<Instant> {
    const now = this.#clock.now()
    this.#rate.consume(readBytes, now)
    const delayMs = this.#rate.delayMs(now)
    if (delayMs < timeSliceMs && now - timeSliceStart < timeSliceMs) return timeSliceStart
    await sleep(this.#clock, delayMs < timeSliceMs ? 0 : delayMs)
    return this.#clock.now()
  }
}
