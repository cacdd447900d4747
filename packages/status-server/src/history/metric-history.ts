import { type MetricRange, MetricRing, type MetricValues, type RingContent } from './metric-ring.ts'

export const shortIntervalMs = 10_000
const shortIntervalCount = 1080
const longIntervalMs = 5 * 60_000
const longIntervalCount = 864
/** Maximum number of time series. With this many, the history uses 750 KB. A busy node has about 50 series. */
const maxSeries = 96

/** True for metrics that are downsampled to their maximum, so that latency spikes stay visible. Others are averaged. */
const isAggregatedByMax = (name: string) => name.includes('p99')

/** The complete state of a history. It is persisted, so its property names must not change. */
export interface HistoryContent {
  readonly short: RingContent
  readonly long: RingContent
}

/** Stores metrics at 10-second resolution for 3 hours, and at 5-minute resolution for 3 days. */
export class MetricHistory {
  readonly #short = new MetricRing({ intervalMs: shortIntervalMs, intervalCount: shortIntervalCount, maxSeries })
  readonly #long = new MetricRing({ intervalMs: longIntervalMs, intervalCount: longIntervalCount, maxSeries })

  /** Records the metrics of the 10-second interval that contains `unixMs`. */
  add(unixMs: number, metrics: MetricValues): void {
    this.#short.set(unixMs, metrics)
    const start = Math.floor(unixMs / longIntervalMs) * longIntervalMs
    const shortSeries = [...this.#short.read(start, unixMs).metrics]
    this.#long.set(unixMs, new Map(shortSeries.map(([name, values]) => [name, aggregate(name, values)])))
  }

  /**
   * Returns the metrics between two Unix millisecond times, at 10-second resolution if the range starts within the last
   * 3 hours, and otherwise at 5-minute resolution.
   */
  read(from: number, to: number, now: number): MetricRange {
    const ring = from >= now - shortIntervalMs * shortIntervalCount ? this.#short : this.#long
    return ring.read(from, to)
  }

  /** The contents of both ring buffers. They are not copied, so the next `add` modifies them. */
  get content(): HistoryContent {
    return { short: this.#short.content, long: this.#long.content }
  }

  /** Restores saved contents. */
  restore({ short, long }: HistoryContent): void {
    this.#short.restore(short)
    this.#long.restore(long)
  }
}

/** Downsamples the 10-second values of one 5-minute interval into a single value. */
function aggregate(name: string, values: readonly (number | undefined)[]): number {
  const known = values.filter((value) => value !== undefined)
  return isAggregatedByMax(name) ? Math.max(...known) : known.reduce((sum, value) => sum + value, 0) / known.length
}
