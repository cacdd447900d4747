import { partitionPoint } from '@stratakv/core/internal'

/** The response of `keyvisual/heatmaps`. */
export interface HeatmapResponse {
  /** Column boundaries in Unix seconds: one more than the number of columns. */
  readonly timeAxis: readonly number[]
  /** Row boundaries as hex keys: one more than the number of rows. */
  readonly keyAxis: readonly { readonly key: string }[]
  /** Per-minute rates keyed by the requested traffic type, then indexed by column and by row. */
  readonly data: Readonly<Record<string, readonly (readonly number[])[]>>
  /** Indexes of the columns that have no data. */
  readonly gaps?: readonly number[]
}

/** Heatmap data ready for drawing: time against key ranges. */
export interface HeatmapModel {
  /** Column boundaries in Unix milliseconds. */
  readonly times: readonly number[]
  /** Row boundaries as hex keys. */
  readonly keys: readonly string[]
  /** Per-minute rates, indexed by column and then by row. A column without data is `undefined`. */
  readonly columns: readonly (readonly number[] | undefined)[]
  readonly maxRate: number
  /** Total traffic of each row over the whole time range. */
  readonly rowSums: Float64Array
  /** Per-minute traffic of each column, summed over all rows. */
  readonly columnSums: Float64Array
}

export interface HeatmapCell {
  readonly column: number
  readonly row: number
}

export function toHeatmapModel({ timeAxis, keyAxis, data, gaps = [] }: HeatmapResponse): HeatmapModel {
  const times = timeAxis.map((seconds) => seconds * 1000)
  const [cells = []] = Object.values(data)
  const gapColumns = new Set(gaps)
  const columns = cells.map((column, index) => (gapColumns.has(index) ? undefined : column))
  const rowSums = new Float64Array(keyAxis.length - 1)
  const columnSums = new Float64Array(columns.length)
  let maxRate = 0
  columns.forEach((column, index) => {
    if (column === undefined) return
    const minutes = (times[index + 1]! - times[index]!) / 60_000
    let sum = 0
    for (let row = 0; row < column.length; row++) {
      const rate = column[row]!
      sum += rate
      rowSums[row]! += rate * minutes
      if (rate > maxRate) maxRate = rate
    }
    columnSums[index] = sum
  })
  return { times, keys: keyAxis.map(({ key }) => key), columns, maxRate, rowSums, columnSums }
}

/**
 * Returns the index of the column or row that contains `value`. An out-of-range value maps to the first or last index.
 * @param boundaries the column or row boundaries, in ascending order
 */
export function bucketAt<T extends number | string>(boundaries: readonly T[], value: T): number {
  return partitionPoint(boundaries.length - 2, (index) => boundaries[index + 1]! <= value)
}

/** A high-traffic key range. */
export interface HotRange {
  readonly row: number
  /** Total traffic of the range over the displayed time. */
  readonly sum: number
  /** Fraction of all traffic, from 0 to 1. */
  readonly share: number
  /** The column with the range's peak traffic. */
  readonly peakColumn: number
}

/** Returns the rows with the most traffic, hottest first. */
export function hottestRanges({ rowSums, columns }: HeatmapModel, maxCount: number): HotRange[] {
  const total = rowSums.reduce((sum, value) => sum + value, 0)
  return [...rowSums.keys()]
    .filter((row) => rowSums[row]! > 0)
    .sort((left, right) => rowSums[right]! - rowSums[left]!)
    .slice(0, maxCount)
    .map((row) => {
      let peakColumn = 0
      columns.forEach((column, index) => {
        if ((column?.[row] ?? 0) > (columns[peakColumn]?.[row] ?? 0)) peakColumn = index
      })
      return { row, sum: rowSums[row]!, share: rowSums[row]! / total, peakColumn }
    })
}
