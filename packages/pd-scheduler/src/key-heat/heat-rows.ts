import { compareBytes } from '@stratakv/core'
import { isSame } from './row-projection.ts'
import { type Traffic, trafficKindCount, trafficKinds } from './traffic.ts'

/** A range of keys. An empty `endKey` means no limit. */
export interface HeatRange {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
}

interface HeatRow {
  readonly startKey: Uint8Array
  /** Sums for each of `trafficKinds`: first those of the earlier open column, then those of the later one. */
  readonly sums: Float64Array
  /** Bytes per column, averaged over about ten columns. */
  weight: number
  /** True when a region was reported that reaches over the start of this row. The two rows are joined after the present column. */
  isOutdated: boolean
  /** The region with the most traffic in the present column, if it shares this row with others. */
  busiest: (HeatRange & { readonly bytes: number }) | undefined
}

/**
 * Longer keys are cut off. So a row may begin a little before its region, and memory has a limit. Encoded keys have groups of 9 bytes, and whole
 * groups can still be decoded.
 */
const maxKeyBytes = 14 * 9
/** Rows that are divided after one column, when there is no room for more rows. */
const maxDividedCount = 64
/** Rows are joined to make room for a region that has this many times their traffic. With less, rows would be divided and joined without end. */
const roomRatio = 4

/**
 * The rows of the heat map while their traffic is counted. Each region gets a row of its own, as long as there are not too many. After that,
 * rows with little traffic are joined, and the regions with the most traffic get their place.
 *
 * Traffic belongs to one of two columns: reports tell it afterwards, so that the earlier column has to stay open for one interval.
 */
export class HeatRows {
  readonly #maxRowCount: number
  #rows: HeatRow[]

  /** @param startKeys of the first rows, in order; the first one is empty */
  constructor(startKeys: readonly Uint8Array[], maxRowCount: number) {
    this.#maxRowCount = maxRowCount
    this.#rows = startKeys.map((key) => emptyRow(key))
  }

  get startKeys(): Uint8Array[] {
    return this.#rows.map(({ startKey }) => startKey)
  }

  /**
   * Counts the traffic of a region.
   * @param earlierShare the part that belongs to the earlier column, from 0 to 1
   * @param laterShare the part that belongs to the later column
   */
  count(region: HeatRange, traffic: Traffic, earlierShare: number, laterShare: number): void {
    const range = { startKey: cut(region.startKey), endKey: cut(region.endKey) }
    const [first, end] = this.#fit(range)
    // A region that has just merged still has several rows. Nobody knows which part the traffic went to.
    const rowCount = end - first
    for (let at = first; at < end; at++) {
      const { sums } = this.#rows[at]!
      for (let kind = 0; kind < trafficKindCount; kind++) {
        const value = traffic[trafficKinds[kind]!] / rowCount
        sums[kind]! += value * earlierShare
        sums[trafficKindCount + kind]! += value * laterShare
      }
    }
    const bytes = traffic.bytesWritten + traffic.bytesRead
    const row = this.#rows[first]!
    if (bytes > (row.busiest?.bytes ?? 0) && !this.#isAlone(first, range)) row.busiest = { ...range, bytes }
  }

  /** Ends the earlier column. The later one takes its place, and a new one begins. @returns the sums of each row, for each of `trafficKinds` */
  endColumn(): Float64Array<ArrayBuffer>[] {
    const sums = trafficKinds.map((_, kind) => Float64Array.from(this.#rows, (row) => row.sums[kind]!))
    for (const row of this.#rows) {
      const bytes = row.sums[0]! + row.sums[1]!
      row.weight = row.weight === 0 ? bytes : row.weight * 0.9 + bytes * 0.1
      row.sums.copyWithin(0, trafficKindCount)
      row.sums.fill(0, trafficKindCount)
    }
    for (let at = this.#rows.length - 1; at > 0; at--) if (this.#rows[at]!.isOutdated) this.#join(at)
    return sums
  }

  /** Forgets the traffic of both open columns. */
  clear(): void {
    for (const row of this.#rows) row.sums.fill(0)
  }

  /** Gives regions with much traffic a row of their own, in place of borders between rows with little traffic. */
  refine(): void {
    const shared = this.#rows.filter(({ busiest }) => busiest !== undefined)
    shared.sort((left, right) => right.busiest!.bytes - left.busiest!.bytes)
    if (shared.length === 0) return
    const light = this.#rows.slice(1).map((row, before) => {
      const neighbour = this.#rows[before]!
      return { row, neighbour, weight: row.weight + neighbour.weight }
    })
    light.sort((left, right) => left.weight - right.weight)
    const taken = new Set(shared.slice(0, maxDividedCount))
    let next = 0
    for (const { busiest } of [...taken]) {
      const joined: HeatRow[] = []
      for (; joined.length < 2 && next < light.length; next++) {
        const pair = light[next]!
        if (pair.weight * roomRatio > busiest!.bytes) break
        if (taken.has(pair.row) || taken.has(pair.neighbour)) continue
        taken.add(pair.row).add(pair.neighbour)
        joined.push(pair.row)
      }
      if (joined.length < 2) break
      for (const row of joined) this.#join(this.#rows.indexOf(row))
      this.#fit(busiest!)
    }
    for (const row of this.#rows) row.busiest = undefined
  }

  /** True when the row has no other region. */
  #isAlone(at: number, { startKey, endKey }: HeatRange): boolean {
    const end = this.#rows[at + 1]?.startKey ?? noKey
    return isSame(this.#rows[at]!.startKey, startKey) && isSame(end, endKey)
  }

  /** Makes borders where a region begins and ends, if there is room. @returns its rows: the index of the first one, and the end */
  #fit({ startKey, endKey }: HeatRange): readonly [first: number, end: number] {
    let first = this.#indexOf(startKey)
    if (this.#divide(first, startKey)) first++
    let end = first + 1
    while (end < this.#rows.length && isBefore(this.#rows[end]!.startKey, endKey)) this.#rows[end++]!.isOutdated = true
    if (endKey.length > 0) this.#divide(end - 1, endKey)
    return [first, end]
  }

  #indexOf(key: Uint8Array): number {
    let low = 0
    let high = this.#rows.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(this.#rows[middle]!.startKey, key) <= 0) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /** Divides the row that holds `key` there. @returns false when a row begins there already, or there are too many */
  #divide(at: number, key: Uint8Array): boolean {
    const row = this.#rows[at]!
    const next = this.#rows[at + 1]
    const border = isSame(row.startKey, key) ? row : next !== undefined && isSame(next.startKey, key) ? next : undefined
    if (border !== undefined) border.isOutdated = false
    if (border !== undefined || this.#rows.length >= this.#maxRowCount) return false
    row.sums.forEach((sum, index) => {
      row.sums[index] = sum / 2
    })
    row.weight /= 2
    this.#rows.splice(at + 1, 0, { ...emptyRow(key), sums: row.sums.slice(), weight: row.weight })
    return true
  }

  /** Joins a row with the one before it. */
  #join(at: number): void {
    const [row] = this.#rows.splice(at, 1)
    const before = this.#rows[at - 1]!
    for (let index = 0; index < row!.sums.length; index++) before.sums[index]! += row!.sums[index]!
    before.weight += row!.weight
  }
}

const noKey = new Uint8Array(0)

function emptyRow(startKey: Uint8Array): HeatRow {
  return { startKey, sums: new Float64Array(2 * trafficKindCount), weight: 0, isOutdated: false, busiest: undefined }
}

function cut(key: Uint8Array): Uint8Array {
  return key.length > maxKeyBytes ? key.slice(0, maxKeyBytes) : key
}

/** @param end an empty one is behind all keys */
function isBefore(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0
}
