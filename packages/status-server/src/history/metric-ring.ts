/** The metric values of one interval, by name. */
export type MetricValues = ReadonlyMap<string, number>

export interface RingOptions {
  readonly intervalMs: number
  /** Capacity of the ring. The oldest interval is overwritten when it is full. */
  readonly intervalCount: number
  /** Maximum number of time series; further ones are ignored. Each series uses 4 bytes per interval. */
  readonly maxSeries: number
}

/** The metrics of a time range. */
export interface MetricRange {
  /** Start of the first interval, in Unix milliseconds. */
  readonly from: number
  readonly intervalMs: number
  /** One value per interval, by name; `undefined` marks a gap. Series without any value are omitted. */
  readonly metrics: ReadonlyMap<string, readonly (number | undefined)[]>
}

/** The complete state of a ring. */
export interface RingContent {
  /** The interval number of each slot, counted from the Unix epoch. */
  readonly intervals: Float64Array
  /** The value of each slot, by name; `NaN` marks a gap. */
  readonly columns: ReadonlyMap<string, Float32Array>
}

/**
 * A ring buffer of recent metric values. Intervals start at multiples of their length, so they are aligned across
 * nodes.
 */
export class MetricRing {
  readonly intervalMs: number
  readonly #intervalCount: number
  readonly #maxSeries: number
  /**
   * The interval number of each slot, counted from the Unix epoch. It identifies stale slots after a pause or a clock
   * change.
   */
  #intervals: Float64Array
  /** The value of each slot, by metric name; `NaN` marks a gap. */
  #columns = new Map<string, Float32Array>()

  constructor({ intervalMs, intervalCount, maxSeries }: RingOptions) {
    this.intervalMs = intervalMs
    this.#intervalCount = intervalCount
    this.#maxSeries = maxSeries
    this.#intervals = new Float64Array(intervalCount).fill(-1)
  }

  /** Replaces the metrics of the interval that contains `unixMs`. */
  set(unixMs: number, metrics: MetricValues): void {
    const interval = Math.floor(unixMs / this.intervalMs)
    const slot = interval % this.#intervalCount
    this.#intervals[slot] = interval
    for (const column of this.#columns.values()) column[slot] = Number.NaN
    for (const [name, value] of metrics) {
      const column = this.#columns.get(name) ?? this.#addColumn(name)
      if (column !== undefined) column[slot] = value
    }
  }

  /**
   * Returns the intervals that overlap a range of Unix milliseconds, limited to the `intervalCount` intervals that end
   * at `to`.
   */
  read(from: number, to: number): MetricRange {
    const end = Math.floor(to / this.intervalMs) + 1
    const start = Math.max(Math.floor(from / this.intervalMs), end - this.#intervalCount)
    const intervals = Array.from({ length: Math.max(0, end - start) }, (_, index) => start + index)
    const metrics = new Map<string, readonly (number | undefined)[]>()
    for (const [name, column] of this.#columns) {
      const values = intervals.map((interval) => {
        const slot = interval % this.#intervalCount
        const value = this.#intervals[slot] === interval ? column[slot]! : Number.NaN
        return Number.isNaN(value) ? undefined : value
      })
      if (values.some((value) => value !== undefined)) metrics.set(name, values)
    }
    return { from: start * this.intervalMs, intervalMs: this.intervalMs, metrics }
  }

  /** The ring's internal arrays. They are not copied, so the next `set` modifies them. */
  get content(): RingContent {
    return { intervals: this.#intervals, columns: this.#columns }
  }

  /** Restores saved contents and takes ownership of the arrays. Contents of a different size are ignored. */
  restore({ intervals, columns }: RingContent): void {
    const hasSameSize = [intervals, ...columns.values()].every(({ length }) => length === this.#intervalCount)
    if (!hasSameSize) return
    this.#intervals = intervals
    // Drop series without any value. They are left over from an older version and would count against `maxSeries`.
    this.#columns = new Map([...columns].filter(([, values]) => values.some((value) => !Number.isNaN(value))))
  }

  #addColumn(name: string): Float32Array | undefined {
    if (this.#columns.size >= this.#maxSeries) return undefined
    const column = new Float32Array(this.#intervalCount).fill(Number.NaN)
    this.#columns.set(name, column)
    return column
  }
}
