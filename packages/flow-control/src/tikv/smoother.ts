import type { Instant } from '@stratakv/core'

export type Trend = 'increasing' | 'decreasing' | 'none'

export interface SmootherOptions {
  /** Maximum number of samples. When the window is full, the oldest sample is dropped. */
  readonly capacity: number
  /** `trend()` returns `'none'` if the samples span less time than this. Default: 0. */
  readonly minTrendSpanMs?: number
}

/** Maximum age of a sample. Older samples are dropped, except that the last two are always kept. */
const maxSampleAgeMs = 300_000
/**
 * `trend()` reports a trend only if the averages of the older and the newer half of the window differ by more than
 * this, in the unit of the samples.
 */
const trendTolerance = 2

/** A sliding window of samples of one value. All statistics are 0 while it is empty. */
export class Smoother {
  readonly #samples: { readonly value: number; readonly at: Instant }[] = []
  readonly #capacity: number
  readonly #minTrendSpanMs: number

  constructor({ capacity, minTrendSpanMs = 0 }: SmootherOptions) {
    this.#capacity = capacity
    this.#minTrendSpanMs = minTrendSpanMs
  }

  observe(value: number, now: Instant): void {
    if (this.#samples.length === this.#capacity) this.#samples.shift()
    this.#samples.push({ value, at: now })
    while (this.#samples.length > 2 && now - this.#samples[0]!.at > maxSampleAgeMs) this.#samples.shift()
  }

  get recent(): number {
    return this.#samples.at(-1)?.value ?? 0
  }

  get average(): number {
    return average(this.#samples)
  }

  get max(): number {
    return this.#samples.reduce((max, { value }) => Math.max(max, value), 0)
  }

  get percentile90(): number {
    const sorted = this.#samples.map(({ value }) => value).sort((left, right) => left - right)
    return sorted[Math.floor((sorted.length - 1) * 0.9)] ?? 0
  }

  /** Compares the average of the older half with that of the newer half. */
  trend(now: Instant): Trend {
    const [oldest, newest] = [this.#samples[0], this.#samples.at(-1)]
    if (oldest === undefined || newest === undefined || oldest === newest || now - newest.at > maxSampleAgeMs)
      return 'none'
    const spanMs = newest.at - oldest.at
    if (spanMs < this.#minTrendSpanMs) return 'none'
    const middle =
      this.#minTrendSpanMs > 0
        ? this.#samples.findIndex(({ at }) => newest.at - at <= spanMs / 2)
        : Math.floor(this.#samples.length / 2)
    const change = average(this.#samples.slice(middle)) - average(this.#samples.slice(0, middle))
    if (change > trendTolerance) return 'increasing'
    return change < -trendTolerance ? 'decreasing' : 'none'
  }
}

function average(samples: readonly { readonly value: number }[]): number {
  if (samples.length === 0) return 0
  return samples.reduce((total, { value }) => total + value, 0) / samples.length
}
