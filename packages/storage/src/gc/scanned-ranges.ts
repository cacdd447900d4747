import { compareBytes, type KeyRange, type Region } from '@stratakv/core'

/**
 * The ranges of encoded keys that a background job has finished. A job that remembers keys instead of regions is not
 * affected by splits and merges, and can tell what is left when this store becomes the leader of another region.
 */
export class ScannedRanges {
  /** Sorted, and neither overlapping nor adjacent. An empty end is unbounded. */
  #ranges: KeyRange[] = []

  add({ start, end }: KeyRange): void {
    const before = this.#ranges.filter((range) => endsBefore(range.end, start))
    const after = this.#ranges.filter((range) => endsBefore(end, range.start))
    for (const range of this.#ranges.slice(before.length, this.#ranges.length - after.length)) {
      if (compareBytes(range.start, start) < 0) start = range.start
      if (end.length > 0 && isBefore(end, range.end)) end = range.end
    }
    this.#ranges = [...before, { start, end }, ...after]
  }

  /** The first keys in `within` that belong to one of `regions` and have not been scanned, up to that region's end. */
  firstGap(regions: readonly Region[], within: KeyRange): (KeyRange & { readonly region: Region }) | undefined {
    let first: (KeyRange & { readonly region: Region }) | undefined
    for (const region of regions) {
      let start = compareBytes(region.startKey, within.start) > 0 ? region.startKey : within.start
      let end = lowerEnd(region.endKey, within.end)
      if (!isBefore(start, end) || (first !== undefined && compareBytes(start, first.start) >= 0)) continue
      let index = this.#firstEndingAfter(start)
      const scanned = this.#ranges[index]
      if (scanned !== undefined && compareBytes(scanned.start, start) <= 0) {
        if (scanned.end.length === 0) continue
        start = scanned.end
        index++
      }
      end = lowerEnd(end, this.#ranges[index]?.start ?? end)
      if (isBefore(start, end)) first = { region, start, end }
    }
    return first
  }

  #firstEndingAfter(key: Uint8Array): number {
    let [low, high] = [0, this.#ranges.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (isBefore(key, this.#ranges[middle]!.end)) high = middle
      else low = middle + 1
    }
    return low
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
