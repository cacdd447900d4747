/** The answer of `keyvisual/heatmaps`. */
export interface HeatAnswer {
  /** Unix seconds: one more than there are columns. */
  readonly timeAxis: readonly number[]
  /** One more than there are rows. Keys are hex. */
  readonly keyAxis: readonly { readonly key: string }[]
  /** For the asked type: for each column the rate of each row, per minute. */
  readonly data: Readonly<Record<string, readonly (readonly number[])[]>>
  /** Columns of which nothing is known. */
  readonly gaps?: readonly number[]
}

/** A heat map that can be drawn: time against key ranges. */
export interface HeatModel {
  /** Borders of the columns, Unix ms. */
  readonly times: readonly number[]
  /** Borders of the rows, hex. */
  readonly keys: readonly string[]
  /** For each column the rate of each row, per minute. `undefined`: nothing is known. */
  readonly columns: readonly (readonly number[] | undefined)[]
  readonly maxRate: number
  /** What each row took in the whole time. */
  readonly rowSums: Float64Array
  /** What all rows of each column took per minute. */
  readonly columnSums: Float64Array
}

export interface HeatCell {
  readonly column: number
  readonly row: number
}

export function heatModel({ timeAxis, keyAxis, data, gaps = [] }: HeatAnswer): HeatModel {
  const times = timeAxis.map((seconds) => seconds * 1000)
  const [cells = []] = Object.values(data)
  const unknown = new Set(gaps)
  const columns = cells.map((column, index) => (unknown.has(index) ? undefined : column))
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

/** The column or row that holds `value`. Outside the map that is the first or the last one. @param borders ascending */
export function partAt<T extends number | string>(borders: readonly T[], value: T): number {
  let low = 0
  let high = borders.length - 2
  while (low < high) {
    const middle = (low + high + 1) >>> 1
    if (borders[middle]! <= value) low = middle
    else high = middle - 1
  }
  return low
}

/** A range with much traffic. */
export interface HotRange {
  readonly row: number
  /** Traffic of the range in the whole shown time. */
  readonly sum: number
  /** Part of all traffic, from 0 to 1. */
  readonly share: number
  /** The column in which it took most. */
  readonly peakColumn: number
}

/** The rows with the most traffic, the first one with most. */
export function hottestRanges({ rowSums, columns }: HeatModel, maxCount: number): HotRange[] {
  const total = rowSums.reduce((sum, each) => sum + each, 0)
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
