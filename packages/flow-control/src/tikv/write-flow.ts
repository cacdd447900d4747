import type { Instant } from '@stratakv/core'
import { Smoother } from './smoother.ts'

const sampleIntervalMs = 1000

/** The recent client write rate, sampled once per second. A newly activated rate limit is based on it. */
export class WriteFlow {
  readonly #bytesPerSecond = new Smoother({ capacity: 30 })
  #intervalStartedAt: Instant | undefined
  #bytes = 0

  add(bytes: number, now: Instant): void {
    this.#intervalStartedAt ??= now
    this.#bytes += bytes
    const elapsedMs = now - this.#intervalStartedAt
    if (elapsedMs < sampleIntervalMs) return
    // Intervals without writes are not sampled: all clients may have been blocked, so a rate of 0 would not reflect
    // their demand.
    if (this.#bytes > 0) this.#bytesPerSecond.observe(Math.floor((this.#bytes * 1000) / elapsedMs), now)
    this.#intervalStartedAt = now
    this.#bytes = 0
  }

  /** The 90th percentile of the samples; 0 if nothing has been written yet. */
  get p90BytesPerSecond(): number {
    return this.#bytesPerSecond.percentile90
  }
}
