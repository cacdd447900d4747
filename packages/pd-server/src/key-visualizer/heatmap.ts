import { compareBytes, type MaybePromise } from '@stratakv/core'
import { type HeatmapBoundary, isInAnyVersion, isInVersion } from './heatmap-boundaries.ts'
import type { HeatmapColumn } from './heatmap-column.ts'
import type { HeatmapHistory } from './heatmap-history.ts'
import type { HeatmapRange } from './heatmap-rows.ts'
import { type Traffic, trafficKinds } from './traffic.ts'

export interface HeatmapQuery extends HeatmapRange {
  /** Unix ms. */
  readonly fromMs: number
  /** Unix ms, exclusive. */
  readonly toMs: number
  /** The traffic counters to sum. */
  readonly kinds: readonly (keyof Traffic)[]
  /** Maximum number of rows. If there are more, adjacent low-traffic rows are merged. */
  readonly maxRowCount: number
}

/** Traffic by time and key range. */
export interface Heatmap {
  /** Column boundaries in Unix ms. The length is the number of columns plus one. */
  readonly timesMs: readonly number[]
  /**
   * Row boundaries. The length is the number of rows plus one. The last key is empty if the heatmap extends to the end
   * of the key space.
   */
  readonly keys: readonly Uint8Array[]
  /** Per-minute traffic by column and row. `undefined` marks a period without data. */
  readonly columns: readonly (Float64Array | undefined)[]
}

/**
 * Builds a heatmap from part of the history. Columns have different row layouts, so the result uses the union of their
 * boundaries. The traffic of a subdivided row is split equally among its parts.
 * @param yieldIfDue called between columns, so that the caller can yield to the event loop
 */
export async function buildHeatmap(
  history: Pick<HeatmapHistory, 'columns' | 'boundaries'>,
  query: HeatmapQuery,
  yieldIfDue: () => MaybePromise<void>,
): Promise<Heatmap> {
  const columns = history.columns.filter(({ startMs, endMs }) => endMs > query.fromMs && startMs < query.toMs)
  const grid = buildGrid(history.boundaries.all, columns, query)
  const kinds = query.kinds.map((kind) => trafficKinds.indexOf(kind))
  let cachedLayout: { readonly version: number; readonly lines: readonly number[] } | undefined
  /**
   * Adds the traffic of a column to `target`.
   * @param rowOf maps a grid line (see {@link Grid}) to a row of `target`
   */
  const addColumn = (column: HeatmapColumn, target: Float64Array, rowOf: (line: number) => number) => {
    if (cachedLayout?.version !== column.layoutVersion) {
      cachedLayout = { version: column.layoutVersion, lines: grid.rowStartLines(column.layoutVersion) }
    }
    const { lines } = cachedLayout
    const [rates, ...others] = kinds.map((kind) => column.rates(kind))
    for (const other of others) for (let row = 0; row < other.length; row++) rates![row]! += other[row]!
    for (let row = 0; row < lines.length; row++) {
      const end = lines[row + 1] ?? grid.keys.length
      const share = rates![row]! / (end - lines[row]!)
      for (let line = lines[row]!; line < end; line++) target[rowOf(line)]! += share
    }
  }

  let rowOf = (line: number) => line
  let keys: readonly Uint8Array[] = grid.keys
  if (keys.length > query.maxRowCount) {
    const sums = new Float64Array(keys.length)
    for (const column of columns) {
      addColumn(column, sums, rowOf)
      await yieldIfDue()
    }
    const rows = mergeRows(sums, query.maxRowCount)
    keys = keys.filter((_, line) => line === 0 || rows[line] !== rows[line - 1])
    rowOf = (line) => rows[line]!
  }
  const timesMs: number[] = []
  const outputColumns: (Float64Array | undefined)[] = []
  for (const column of columns) {
    const isAfterGap = timesMs.length > 0 && timesMs.at(-1)! < column.startMs
    if (timesMs.length === 0 || isAfterGap) timesMs.push(column.startMs)
    if (isAfterGap) outputColumns.push(undefined)
    const values = new Float64Array(keys.length)
    addColumn(column, values, rowOf)
    outputColumns.push(values)
    timesMs.push(column.endMs)
    await yieldIfDue()
  }
  if (columns.length === 0)
    return { timesMs: [query.fromMs, query.toMs], keys: [...keys, query.endKey], columns: [undefined] }
  return { timesMs, keys: [...keys, query.endKey], columns: outputColumns }
}

interface Grid {
  /**
   * Start keys of the grid lines. A grid line is one row of the finest layout, whose boundaries are the union of all
   * columns' boundaries within the requested range.
   */
  readonly keys: readonly Uint8Array[]
  /** Returns the first grid line of each row in a layout version. A row outside the range covers no lines. */
  rowStartLines(version: number): number[]
}

function buildGrid(
  boundaries: readonly HeatmapBoundary[],
  columns: readonly HeatmapColumn[],
  { startKey, endKey }: HeatmapRange,
): Grid {
  const versions = [...new Set(columns.map(({ layoutVersion }) => layoutVersion))]
  const used = boundaries.filter((boundary) => isInAnyVersion(boundary, versions))

  const keys = [startKey]
  const lines = used.map(({ key }) => {
    if (compareBytes(key, startKey) <= 0) return 0
    if (endKey.length > 0 && compareBytes(key, endKey) >= 0) return Number.POSITIVE_INFINITY
    if (compareBytes(key, keys.at(-1)!) !== 0) keys.push(key)
    return keys.length - 1
  })

  return {
    keys,
    rowStartLines: (version) => {
      const starts: number[] = []
      for (let index = 0; index < used.length; index++) {
        if (isInVersion(used[index]!, version)) starts.push(Math.min(lines[index]!, keys.length))
      }
      return starts
    },
  }
}

/**
 * Merges adjacent grid lines into at most `maxCount` rows of about equal traffic. A line's weight is its traffic plus
 * the mean traffic per line, so that large idle ranges are not collapsed into a single row.
 * @returns the row of each line
 */
export function mergeRows(sums: Float64Array, maxCount: number): Int32Array {
  const total = sums.reduce((sum, each) => sum + each, 0)
  const baseWeight = total === 0 ? 1 : total / sums.length
  const rows = new Int32Array(sums.length)
  const assignRows = (maxRowWeight: number): number => {
    let row = 0
    let weight = 0
    sums.forEach((sum, line) => {
      if (weight > 0 && weight + sum + baseWeight > maxRowWeight) {
        row++
        weight = 0
      }
      weight += sum + baseWeight
      rows[line] = row
    })
    return row + 1
  }

  // Binary search for the smallest limit on the row weight that yields at most `maxCount` rows. Twenty steps give a
  // precision of one in a million.
  let low = 0
  let high = total + baseWeight * sums.length
  for (let step = 0; step < 20; step++) {
    const middle = (low + high) / 2
    if (assignRows(middle) > maxCount) low = middle
    else high = middle
  }
  assignRows(high)
  return rows
}
