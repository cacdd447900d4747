import { HeatBorders } from './heat-borders.ts'
import { HeatColumn } from './heat-column.ts'
import { projected } from './row-projection.ts'
import { trafficKinds } from './traffic.ts'

/** Columns of one width. */
interface HeatLayer {
  /** Width of its columns, as a multiple of the narrowest. Each width divides the next one. */
  readonly width: number
  /** Columns older than this many base column widths move to the next layer. */
  readonly reach: number
}

/**
 * With columns of one minute: minutes for 1 hour, then 2 minutes up to 8 hours, 6 minutes up to a day, half an hour up to a week, and 4 hours
 * up to 5 weeks. These are the steps of TiDB Dashboard (pkg/keyvisual/service.go).
 */
const layers: readonly HeatLayer[] = [
  { width: 1, reach: 60 },
  { width: 2, reach: 8 * 60 },
  { width: 6, reach: 24 * 60 },
  { width: 30, reach: 7 * 24 * 60 },
  { width: 240, reach: 35 * 24 * 60 },
]

/** Maximum number of boundaries. Above it, the oldest columns are projected onto the layout of newer ones. */
export const maxHeatBorderCount = 8192

/**
 * The completed heatmap columns, in time order and non-overlapping. Periods without heartbeats are gaps. Old columns
 * are compacted into wider ones, so there are at most about 900.
 */
export class HeatHistory {
  readonly borders: HeatBorders
  #columns: readonly HeatColumn[]
  /** Width of the narrowest columns, ms. */
  readonly #columnMs: number

  constructor(columnMs: number, borders = new HeatBorders(), columns: readonly HeatColumn[] = []) {
    this.#columnMs = columnMs
    this.borders = borders
    this.#columns = columns
  }

  get columns(): readonly HeatColumn[] {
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
    this.borders.follow(startKeys)
    const minutes = (time.endMs - time.startMs) / 60_000
    const rates = sums.map((list) => list.map((sum) => sum / minutes))
    this.#columns = [...this.#columns, HeatColumn.of(time, this.borders.version, rates)]
    // All layer widths and ages are even, so compaction is only needed after every second column.
    if (floorTo(time.endMs, 2 * this.#columnMs) === time.endMs) this.#joinOld(time.endMs)
    this.#forgetBorders()
    for (let part = 8; this.borders.all.length > maxHeatBorderCount && part > 0; part--) this.#shareRows(part)
  }

  /** Drops the columns that end after `unixMs`. Used when the clock has stepped backward. */
  dropFrom(unixMs: number): void {
    this.#columns = this.#columns.filter(({ endMs }) => endMs <= unixMs)
  }

  #joinOld(nowMs: number): void {
    const kept: HeatColumn[] = []
    let together: HeatColumn[] = []
    let place: number | undefined
    const flush = () => {
      if (together.length > 0) kept.push(together.length === 1 ? together[0]! : this.#joined(together))
      together = []
    }
    for (const column of this.#columns) {
      if (column.endMs <= nowMs - layers.at(-1)!.reach * this.#columnMs) continue
      const next = placeStartMs(column.startMs, nowMs, this.#columnMs)
      if (next !== place) flush()
      place = next
      together.push(column)
    }
    flush()
    this.#columns = kept
  }

  /** Merges columns into one with their mean rates, using the row layout of the last. */
  #joined(columns: readonly HeatColumn[]): HeatColumn {
    const { version, endMs } = columns.at(-1)!
    const coveredMs = columns.reduce((sum, column) => sum + column.endMs - column.startMs, 0)
    const startKeys = this.borders.rowsOf(version)
    const rates = trafficKinds.map(() => new Float64Array(startKeys.length))
    for (const column of columns) {
      const share = (column.endMs - column.startMs) / coveredMs
      const moved = this.#ratesOn(column, version, startKeys)
      rates.forEach((list, kind) => {
        for (let row = 0; row < list.length; row++) list[row]! += moved[kind]![row]! * share
      })
    }
    return HeatColumn.of({ startMs: columns[0]!.startMs, endMs }, version, rates)
  }

  #ratesOn(column: HeatColumn, version: number, startKeys: readonly Uint8Array[]): Float64Array[] {
    const rates = trafficKinds.map((_, kind) => column.rates(kind))
    if (column.version === version) return rates
    const from = this.borders.rowsOf(column.version)
    return rates.map((list) => projected(from, list, startKeys))
  }

  #forgetBorders(): void {
    this.borders.keepOnly([...new Set(this.#columns.map(({ version }) => version))])
  }

  /**
   * Projects the oldest 1/`part` of the columns onto the layout of the next column, so that their boundaries can be
   * dropped.
   */
  #shareRows(part: number): void {
    const count = Math.ceil(this.#columns.length / part)
    const version = this.#columns[count]?.version ?? this.borders.version
    const startKeys = this.borders.rowsOf(version)
    this.#columns = this.#columns.map((column, index) =>
      index >= count || column.version === version
        ? column
        : HeatColumn.of(column, version, this.#ratesOn(column, version, startKeys)),
    )
    this.#forgetBorders()
  }
}

/** Start time (Unix ms) of the wider column into which a column of this age is compacted. */
function placeStartMs(startMs: number, nowMs: number, columnMs: number): number {
  let placeMs = floorTo(startMs, columnMs)
  for (let layer = 1; layer < layers.length; layer++) {
    const widthMs = layers[layer]!.width * columnMs
    const nextMs = floorTo(startMs, widthMs)
    if (nextMs + widthMs > nowMs - layers[layer - 1]!.reach * columnMs) break
    placeMs = nextMs
  }
  return placeMs
}

/** Much faster than with `%`, which is slow for numbers of this size. */
function floorTo(ms: number, widthMs: number): number {
  return Math.floor(ms / widthMs) * widthMs
}
