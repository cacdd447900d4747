import { compareBytes } from '@stratakv/core'
import { partitionPoint } from '@stratakv/core/internal'
import { isSameKey } from './row-projection.ts'
import { type Traffic, trafficKindCount, trafficKinds } from './traffic.ts'

/** A range of keys. An empty `endKey` is unbounded. */
export interface HeatmapRange {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
}

interface HeatmapRow {
  readonly startKey: Uint8Array
  /** Traffic sums for each of `trafficKinds`: first for the earlier open column, then for the later open column. */
  readonly sums: Float64Array
  /** Bytes read and written per column, as an exponential moving average over about ten columns. */
  weight: number
  /**
   * True if the row's start key is no longer a region boundary, because a reported region spans it. The row is merged
   * into its predecessor when the current column ends.
   */
  isStale: boolean
  /** The hottest region in the current column, if it shares this row with other regions. */
  hottestRegion: (HeatmapRange & { readonly bytes: number }) | undefined
}

/**
 * Maximum length of a row's start key. Longer keys are truncated to bound memory, so a row may start slightly before
 * its region. The limit is a multiple of the 9-byte groups of encoded keys, so that a truncated key can still be
 * decoded.
 */
const maxKeyBytes = 14 * 9
/** Maximum number of rows that are split each time a column closes, once the row limit is reached. */
const maxSplitsPerColumn = 64
/**
 * Cold rows are merged to free a row for a hot region only if the region's traffic is at least this multiple of the
 * cold rows' combined traffic. The margin prevents rows from being split and merged repeatedly.
 */
const mergeTrafficRatio = 4

/**
 * Accumulates traffic in the rows of the open heatmap columns. Each region gets its own row until the row limit is
 * reached. After that, cold rows are merged to free rows for the hottest regions.
 *
 * Two columns are open at a time: heartbeats report past traffic, so a column must stay open for one more
 * interval after it ends.
 */
export class HeatmapRows {
  readonly #maxRowCount: number
  #rows: HeatmapRow[]

  /** @param startKeys the initial rows, sorted; the first key is empty */
  constructor(startKeys: readonly Uint8Array[], maxRowCount: number) {
    this.#maxRowCount = maxRowCount
    this.#rows = startKeys.map((key) => emptyRow(key))
  }

  get startKeys(): Uint8Array[] {
    return this.#rows.map(({ startKey }) => startKey)
  }

  /**
   * Records the traffic of a region.
   * @param earlierShare the fraction that belongs to the earlier column, from 0 to 1
   * @param laterShare the fraction that belongs to the later column
   */
  record(region: HeatmapRange, traffic: Traffic, earlierShare: number, laterShare: number): void {
    const range = { startKey: truncateKey(region.startKey), endKey: truncateKey(region.endKey) }
    const [first, end] = this.#alignRowsToRange(range)
    // A region that has just merged still spans several rows. Its traffic is split equally, because the distribution
    // is unknown.
    const rowCount = end - first
    for (let index = first; index < end; index++) {
      const { sums } = this.#rows[index]!
      for (let kind = 0; kind < trafficKindCount; kind++) {
        const value = traffic[trafficKinds[kind]!] / rowCount
        sums[kind]! += value * earlierShare
        sums[trafficKindCount + kind]! += value * laterShare
      }
    }
    const bytes = traffic.bytesWritten + traffic.bytesRead
    const row = this.#rows[first]!
    if (bytes > (row.hottestRegion?.bytes ?? 0) && !this.#coversExactly(first, range))
      row.hottestRegion = { ...range, bytes }
  }

  /**
   * Closes the earlier column and opens a new one after the later column.
   * @returns the closed column's sums by row, for each of `trafficKinds`
   */
  closeColumn(): Float64Array<ArrayBuffer>[] {
    const sums = trafficKinds.map((_, kind) => Float64Array.from(this.#rows, (row) => row.sums[kind]!))
    for (const row of this.#rows) {
      const bytes = row.sums[0]! + row.sums[1]!
      row.weight = row.weight === 0 ? bytes : row.weight * 0.9 + bytes * 0.1
      row.sums.copyWithin(0, trafficKindCount)
      row.sums.fill(0, trafficKindCount)
    }
    for (let index = this.#rows.length - 1; index > 0; index--)
      if (this.#rows[index]!.isStale) this.#mergeWithPrevious(index)
    return sums
  }

  /** Discards the traffic of both open columns. */
  clear(): void {
    for (const row of this.#rows) row.sums.fill(0)
  }

  /** Gives hot regions their own rows, and merges cold rows to stay within the limit. */
  rebalanceRows(): void {
    const sharedRows = this.#rows.filter(({ hottestRegion }) => hottestRegion !== undefined)
    sharedRows.sort((left, right) => right.hottestRegion!.bytes - left.hottestRegion!.bytes)
    if (sharedRows.length === 0) return

    const coldPairs = this.#rows.slice(1).map((row, previousIndex) => {
      const neighbor = this.#rows[previousIndex]!
      return { row, neighbor, weight: row.weight + neighbor.weight }
    })
    coldPairs.sort((left, right) => left.weight - right.weight)

    const reservedRows = new Set(sharedRows.slice(0, maxSplitsPerColumn))
    let pairIndex = 0
    for (const { hottestRegion } of [...reservedRows]) {
      const rowsToMerge: HeatmapRow[] = []
      for (; rowsToMerge.length < 2 && pairIndex < coldPairs.length; pairIndex++) {
        const pair = coldPairs[pairIndex]!
        if (pair.weight * mergeTrafficRatio > hottestRegion!.bytes) break
        if (reservedRows.has(pair.row) || reservedRows.has(pair.neighbor)) continue
        reservedRows.add(pair.row).add(pair.neighbor)
        rowsToMerge.push(pair.row)
      }
      if (rowsToMerge.length < 2) break

      for (const row of rowsToMerge) this.#mergeWithPrevious(this.#rows.indexOf(row))
      this.#alignRowsToRange(hottestRegion!)
    }

    for (const row of this.#rows) row.hottestRegion = undefined
  }

  /** True if the row covers exactly this region. */
  #coversExactly(index: number, { startKey, endKey }: HeatmapRange): boolean {
    const end = this.#rows[index + 1]?.startKey ?? emptyKey
    return isSameKey(this.#rows[index]!.startKey, startKey) && isSameKey(end, endKey)
  }

  /**
   * Adds boundaries at the region's start and end, if the row limit allows.
   * @returns the half-open index range of the region's rows
   */
  #alignRowsToRange({ startKey, endKey }: HeatmapRange): readonly [first: number, end: number] {
    let first = this.#indexOf(startKey)
    if (this.#split(first, startKey)) first++
    let end = first + 1
    while (end < this.#rows.length && isBefore(this.#rows[end]!.startKey, endKey)) this.#rows[end++]!.isStale = true
    if (endKey.length > 0) this.#split(end - 1, endKey)
    return [first, end]
  }

  #indexOf(key: Uint8Array): number {
    return partitionPoint(this.#rows.length, (index) => compareBytes(this.#rows[index]!.startKey, key) <= 0) - 1
  }

  /**
   * Splits the row that contains `key` at that key.
   * @returns false if a row already starts there, or the row limit is reached
   */
  #split(index: number, key: Uint8Array): boolean {
    const row = this.#rows[index]!
    const next = this.#rows[index + 1]
    const boundary = isSameKey(row.startKey, key)
      ? row
      : next !== undefined && isSameKey(next.startKey, key)
        ? next
        : undefined
    if (boundary !== undefined) boundary.isStale = false
    if (boundary !== undefined || this.#rows.length >= this.#maxRowCount) return false
    row.sums.forEach((sum, index) => {
      row.sums[index] = sum / 2
    })
    row.weight /= 2
    this.#rows.splice(index + 1, 0, { ...emptyRow(key), sums: row.sums.slice(), weight: row.weight })
    return true
  }

  #mergeWithPrevious(index: number): void {
    const [row] = this.#rows.splice(index, 1)
    const previous = this.#rows[index - 1]!
    for (let index = 0; index < row!.sums.length; index++) previous.sums[index]! += row!.sums[index]!
    previous.weight += row!.weight
  }
}

const emptyKey = new Uint8Array(0)

function emptyRow(startKey: Uint8Array): HeatmapRow {
  return { startKey, sums: new Float64Array(2 * trafficKindCount), weight: 0, isStale: false, hottestRegion: undefined }
}

function truncateKey(key: Uint8Array): Uint8Array {
  return key.length > maxKeyBytes ? new Uint8Array(key.subarray(0, maxKeyBytes)) : key
}

/** @param end empty means unbounded */
function isBefore(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0
}
