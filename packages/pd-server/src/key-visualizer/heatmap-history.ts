import { HeatmapBoundaries } from './heatmap-boundaries.ts'
import { HeatmapColumn } from './heatmap-column.ts'
import { projectRows } from './row-projection.ts'
import { trafficKinds } from './traffic.ts'

/** A retention tier whose columns all have the same width. */
interface HeatmapLayer {
  /**
   * Width of this layer's columns, as a multiple of the base (narrowest) column width. Each layer's width divides the
   * width of the next layer.
   */
  readonly width: number
  /** Columns older than this many base column widths move to the next layer. */
  readonly maxAge: number
}

/**
 * The retention tiers of TiDB Dashboard (pkg/keyvisual/service.go). With a base column width of one minute, the
 * resolution is 1 minute for the last hour, 2 minutes for the last 8 hours, 6 minutes for the last day, 30 minutes for
 * the last week, and 4 hours for the last 5 weeks.
 */
const layers: readonly HeatmapLayer[] = [
  { width: 1, maxAge: 60 },
  { width: 2, maxAge: 8 * 60 },
  { width: 6, maxAge: 24 * 60 },
  { width: 30, maxAge: 7 * 24 * 60 },
  { width: 240, maxAge: 35 * 24 * 60 },
]

/**
 * Maximum number of row boundaries. When it is exceeded, the oldest columns are projected onto the row layout of newer
 * columns.
 */
const maxHeatmapBoundaries = 8192

/**
 * The completed heatmap columns, in time order and non-overlapping. Periods without heartbeats have no column. Old
 * columns are compacted into wider ones, so there are at most about 900.
 */
export class HeatmapHistory {
  readonly boundaries: HeatmapBoundaries
  #columns: readonly HeatmapColumn[]
  /** The base (narrowest) column width, in ms. */
  readonly #columnMs: number

  constructor(columnMs: number, boundaries = new HeatmapBoundaries(), columns: readonly HeatmapColumn[] = []) {
    this.#columnMs = columnMs
    this.boundaries = boundaries
    this.#columns = columns
  }

  get columns(): readonly HeatmapColumn[] {
    return this.#columns
  }

  /**
   * Appends a column and compacts old ones.
   * @param time Unix ms; must not start before the last column ends
   * @param startKeys the start keys of its rows
   * @param sums the traffic of each row, for each of `trafficKinds`
   */
  add(
    time: { readonly startMs: number; readonly endMs: number },
    startKeys: readonly Uint8Array[],
    sums: readonly Float64Array[],
  ): void {
    this.boundaries.update(startKeys)
    const minutes = (time.endMs - time.startMs) / 60_000
    const rates = sums.map((list) => list.map((sum) => sum / minutes))
    this.#columns = [...this.#columns, HeatmapColumn.of(time, this.boundaries.version, rates)]
    // All ages, and all widths except the first, are even, so compaction is only needed after every second column.
    if (floorTo(time.endMs, 2 * this.#columnMs) === time.endMs) this.#compact(time.endMs)
    this.#pruneBoundaries()
    for (let divisor = 8; this.boundaries.all.length > maxHeatmapBoundaries && divisor > 0; divisor--)
      this.#reprojectOldest(divisor)
  }

  /** Drops the columns that end after `unixMs`. Used when the clock has stepped backward. */
  truncateAfter(unixMs: number): void {
    this.#columns = this.#columns.filter(({ endMs }) => endMs <= unixMs)
  }

  #compact(nowMs: number): void {
    const kept: HeatmapColumn[] = []
    let group: HeatmapColumn[] = []
    let bucketStart: number | undefined
    const flush = () => {
      if (group.length > 0) kept.push(group.length === 1 ? group[0]! : this.#merge(group))
      group = []
    }
    for (const column of this.#columns) {
      if (column.endMs <= nowMs - layers.at(-1)!.maxAge * this.#columnMs) continue
      const columnBucketStart = bucketStartMs(column.startMs, nowMs, this.#columnMs)
      if (columnBucketStart !== bucketStart) flush()
      bucketStart = columnBucketStart
      group.push(column)
    }
    flush()
    this.#columns = kept
  }

  /**
   * Merges columns into a single column whose rates are their time-weighted mean, using the row layout of the last
   * column.
   */
  #merge(columns: readonly HeatmapColumn[]): HeatmapColumn {
    const { layoutVersion, endMs } = columns.at(-1)!
    const coveredMs = columns.reduce((sum, column) => sum + column.endMs - column.startMs, 0)
    const startKeys = this.boundaries.rowStartKeys(layoutVersion)
    const rates = trafficKinds.map(() => new Float64Array(startKeys.length))
    for (const column of columns) {
      const share = (column.endMs - column.startMs) / coveredMs
      const projected = this.#projectRates(column, layoutVersion, startKeys)
      rates.forEach((ratesByRow, kind) => {
        for (let row = 0; row < ratesByRow.length; row++) ratesByRow[row]! += projected[kind]![row]! * share
      })
    }
    return HeatmapColumn.of({ startMs: columns[0]!.startMs, endMs }, layoutVersion, rates)
  }

  #projectRates(column: HeatmapColumn, version: number, startKeys: readonly Uint8Array[]): Float64Array[] {
    const rates = trafficKinds.map((_, kind) => column.rates(kind))
    if (column.layoutVersion === version) return rates
    const from = this.boundaries.rowStartKeys(column.layoutVersion)
    return rates.map((list) => projectRows(from, list, startKeys))
  }

  #pruneBoundaries(): void {
    this.boundaries.retainVersions([...new Set(this.#columns.map(({ layoutVersion }) => layoutVersion))])
  }

  /**
   * Projects the oldest 1/`divisor` of the columns onto the layout of the next column, so that the boundaries that only
   * they used can be dropped.
   */
  #reprojectOldest(divisor: number): void {
    const count = Math.ceil(this.#columns.length / divisor)
    const version = this.#columns[count]?.layoutVersion ?? this.boundaries.version
    const startKeys = this.boundaries.rowStartKeys(version)
    this.#columns = this.#columns.map((column, index) =>
      index >= count || column.layoutVersion === version
        ? column
        : HeatmapColumn.of(column, version, this.#projectRates(column, version, startKeys)),
    )
    this.#pruneBoundaries()
  }
}

/** Start time (Unix ms) of the wider column into which a column of this age is compacted. */
function bucketStartMs(startMs: number, nowMs: number, columnMs: number): number {
  let bucketMs = floorTo(startMs, columnMs)
  for (let layer = 1; layer < layers.length; layer++) {
    const widthMs = layers[layer]!.width * columnMs
    const nextMs = floorTo(startMs, widthMs)
    if (nextMs + widthMs > nowMs - layers[layer - 1]!.maxAge * columnMs) break
    bucketMs = nextMs
  }
  return bucketMs
}

/** Rounds down to a multiple of `widthMs`. Avoids `%`, which is much slower for numbers as large as Unix ms. */
function floorTo(ms: number, widthMs: number): number {
  return Math.floor(ms / widthMs) * widthMs
}
