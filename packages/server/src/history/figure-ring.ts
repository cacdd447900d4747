/** Figures of one interval by name. */
export type Figures = ReadonlyMap<string, number>

export interface RingOptions {
  readonly intervalMs: number
  /** The ring remembers so many intervals, and then overwrites the oldest. */
  readonly intervalCount: number
  /** Further names are ignored, so that the memory is bounded: each name takes 4 bytes an interval. */
  readonly maxNameCount: number
}

/** Figures of a time range. */
export interface FigureRange {
  /** Beginning of the first interval, Unix milliseconds. */
  readonly from: number
  readonly intervalMs: number
  /** One value for each interval, by name. `undefined`: there was none. Names without any value are left out. */
  readonly figures: ReadonlyMap<string, readonly (number | undefined)[]>
}

/** All that a ring remembers. */
export interface RingContent {
  /** Which interval each slot holds, counted from 1970. */
  readonly intervals: Float64Array
  /** The value of each slot, by name. `NaN`: there is none. */
  readonly columns: ReadonlyMap<string, Float32Array>
}

/** Remembers the figures of the last intervals. An interval begins at a whole multiple of its length, so those of several nodes match. */
export class FigureRing {
  readonly intervalMs: number
  readonly #intervalCount: number
  readonly #maxNameCount: number
  /** Which interval each slot holds, counted from 1970. After a pause or a change of the clock old ones are told from new ones by this. */
  #intervals: Float64Array
  /** `NaN`: no value. */
  #columns = new Map<string, Float32Array>()

  constructor({ intervalMs, intervalCount, maxNameCount }: RingOptions) {
    this.intervalMs = intervalMs
    this.#intervalCount = intervalCount
    this.#maxNameCount = maxNameCount
    this.#intervals = new Float64Array(intervalCount).fill(-1)
  }

  /** Sets the figures of the interval that contains a time. They replace those that it had. */
  set(unixMs: number, figures: Figures): void {
    const interval = Math.floor(unixMs / this.intervalMs)
    const slot = interval % this.#intervalCount
    this.#intervals[slot] = interval
    for (const column of this.#columns.values()) column[slot] = Number.NaN
    for (const [name, value] of figures) {
      const column = this.#columns.get(name) ?? this.#addColumn(name)
      if (column !== undefined) column[slot] = value
    }
  }

  /** The intervals that touch a range of Unix milliseconds, as far as the ring reaches back from `to`. */
  read(from: number, to: number): FigureRange {
    const end = Math.floor(to / this.intervalMs) + 1
    const start = Math.max(Math.floor(from / this.intervalMs), end - this.#intervalCount)
    const intervals = Array.from({ length: Math.max(0, end - start) }, (_, index) => start + index)
    const figures = new Map<string, readonly (number | undefined)[]>()
    for (const [name, column] of this.#columns) {
      const values = intervals.map((interval) => {
        const slot = interval % this.#intervalCount
        const value = this.#intervals[slot] === interval ? column[slot]! : Number.NaN
        return Number.isNaN(value) ? undefined : value
      })
      if (values.some((value) => value !== undefined)) figures.set(name, values)
    }
    return { from: start * this.intervalMs, intervalMs: this.intervalMs, figures }
  }

  /** The arrays of the ring itself, which change with the next figures. */
  get content(): RingContent {
    return { intervals: this.#intervals, columns: this.#columns }
  }

  /** Goes on with what a ring of the same size has remembered. The arrays belong to this ring from now on. Ignores content of another size. */
  restore({ intervals, columns }: RingContent): void {
    const isOfThisSize = [intervals, ...columns.values()].every(({ length }) => length === this.#intervalCount)
    if (!isOfThisSize) return
    this.#intervals = intervals
    // Names without values are of a former version, and would take the place of new ones.
    this.#columns = new Map([...columns].filter(([, values]) => values.some((value) => !Number.isNaN(value))))
  }

  #addColumn(name: string): Float32Array | undefined {
    if (this.#columns.size >= this.#maxNameCount) return undefined
    const column = new Float32Array(this.#intervalCount).fill(Number.NaN)
    this.#columns.set(name, column)
    return column
  }
}
