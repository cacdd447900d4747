import { bucketAt, type HeatmapCell, type HeatmapModel } from './heatmap-model.ts'

/** The cells between two corners. */
export interface HeatmapSelection {
  readonly anchor: HeatmapCell
  readonly cursor: HeatmapCell
}

/** A rectangle in the heatmap, in fractions from 0 to 1. */
export interface HeatmapRect {
  readonly left: number
  readonly top: number
  readonly width: number
  readonly height: number
}

type Axes = Pick<HeatmapModel, 'times' | 'keys'>

/**
 * Returns the cell at a point.
 * @param x from 0 (left) to 1 (right)
 * @param y from 0 (top) to 1 (bottom)
 */
export function cellAt({ times, keys }: Axes, x: number, y: number): HeatmapCell {
  const [start, end] = [times[0]!, times.at(-1)!]
  const rowCount = keys.length - 1
  return {
    column: bucketAt(times, start + x * (end - start)),
    row: Math.min(Math.max(Math.floor(y * rowCount), 0), rowCount - 1),
  }
}

export function rectOf({ times, keys }: Axes, selection: HeatmapSelection): HeatmapRect {
  const { firstColumn, endColumn, firstRow, endRow } = selectionBounds(selection)
  const [start, end] = [times[0]!, times.at(-1)!]
  const x = (column: number) => (times[column]! - start) / (end - start)
  const rowCount = keys.length - 1
  return {
    left: x(firstColumn),
    width: x(endColumn) - x(firstColumn),
    top: firstRow / rowCount,
    height: (endRow - firstRow) / rowCount,
  }
}

/** Returns the time range and key range of a selection. */
export function rangeOf({ times, keys }: Axes, selection: HeatmapSelection) {
  const { firstColumn, endColumn, firstRow, endRow } = selectionBounds(selection)
  return { fromMs: times[firstColumn]!, toMs: times[endColumn]!, startKey: keys[firstRow]!, endKey: keys[endRow]! }
}

/**
 * Returns a selection centered on a cell that spans about a quarter of each axis. Used to zoom in when the user has not
 * selected an area.
 */
export function selectionAround({ times, keys }: Axes, { column, row }: HeatmapCell): HeatmapSelection {
  const [columnCount, rowCount] = [times.length - 1, keys.length - 1]
  const offsetIndex = (index: number, count: number, sign: number) =>
    Math.min(Math.max(index + sign * Math.floor(count / 8), 0), count - 1)
  return {
    anchor: { column: offsetIndex(column, columnCount, -1), row: offsetIndex(row, rowCount, -1) },
    cursor: { column: offsetIndex(column, columnCount, 1), row: offsetIndex(row, rowCount, 1) },
  }
}

/** Moves the cursor by a visible step: at least 1% of the heatmap and at least one cell. */
export function moveCursor(
  { times, keys }: Axes,
  { column, row }: HeatmapCell,
  right: number,
  down: number,
): HeatmapCell {
  const [columnCount, rowCount] = [times.length - 1, keys.length - 1]
  const step = (times.at(-1)! - times[0]!) / 100
  let next = column
  while (right !== 0 && next + right >= 0 && next + right < columnCount) {
    next += right
    if (Math.abs(times[next]! - times[column]!) >= step) break
  }
  const rows = Math.max(1, Math.round(rowCount / 100))
  return { column: next, row: Math.min(Math.max(row + down * rows, 0), rowCount - 1) }
}

function selectionBounds({ anchor, cursor }: HeatmapSelection) {
  return {
    firstColumn: Math.min(anchor.column, cursor.column),
    endColumn: Math.max(anchor.column, cursor.column) + 1,
    firstRow: Math.min(anchor.row, cursor.row),
    endRow: Math.max(anchor.row, cursor.row) + 1,
  }
}
