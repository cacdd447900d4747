import { compareBytes, type KeyRange, type Region } from '@stratakv/core'
import { partitionPoint } from '@stratakv/core/internal'

/** Keys of one region that have not been scanned. */
export interface Gap extends KeyRange {
  readonly region: Region
}

/**
 * The ranges of encoded keys that a background job has finished. A job that remembers keys instead of regions is not
 * affected by splits and merges, and can tell what is left when this store becomes the leader of another region.
 */
export class ScannedRanges {
  /** Sorted, and neither overlapping nor adjacent. An empty end is unbounded. */
  readonly #ranges: KeyRange[] = []

  add({ start, end }: KeyRange): void {
    const from = partitionPoint(this.#ranges.length, (index) => endsBefore(this.#ranges[index]!.end, start))
    const to = partitionPoint(this.#ranges.length, (index) => !endsBefore(end, this.#ranges[index]!.start))
    for (const range of this.#ranges.slice(from, to)) {
      if (compareBytes(range.start, start) < 0) start = range.start
      if (end.length > 0 && isBefore(end, range.end)) end = range.end
    }
    this.#ranges.splice(from, to - from, { start, end })
  }

  /**
   * The first keys in `within` that belong to one of `regions` and have not been scanned, up to that region's end.
   * @param regions in key order
   */
  firstGap(regions: readonly Region[], within: KeyRange): Gap | undefined {
    const first = partitionPoint(regions.length, (index) => !isBefore(within.start, regions[index]!.endKey))
    for (let at = first; at < regions.length; at++) {
      const region = regions[at]!
      let start = compareBytes(region.startKey, within.start) > 0 ? region.startKey : within.start
      if (!isBefore(start, within.end)) break
      let index = partitionPoint(this.#ranges.length, (each) => !isBefore(start, this.#ranges[each]!.end))
      const scanned = this.#ranges[index]
      if (scanned !== undefined && compareBytes(scanned.start, start) <= 0) {
        if (scanned.end.length === 0) break
        start = scanned.end
        index++
      }
      const regionEnd = lowerEnd(region.endKey, within.end)
      const end = lowerEnd(regionEnd, this.#ranges[index]?.start ?? regionEnd)
      if (isBefore(start, end)) return { region, start, end }
    }
    return undefined
  }
}

/** True when `key` is below `end`, which is unbounded when empty. */
export function isBefore(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0
}

/** True if there are keys between a range that ends at `end` and one that starts at `start`. */
function endsBefore(end: Uint8Array, start: Uint8Array): boolean {
  return end.length > 0 && compareBytes(end, start) < 0
}

function lowerEnd(left: Uint8Array, right: Uint8Array): Uint8Array {
  return left.length > 0 && isBefore(left, right) ? left : right
}
