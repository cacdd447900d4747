import { compareBytes, type KeyRange } from '@stratakv/core'

/** A set of keys, represented as ranges. An empty end is unbounded. */
export class KeyRangeSet {
  /** The ranges in ascending order. No two of them overlap or are adjacent. */
  #ranges: readonly KeyRange[] = []

  constructor(ranges: Iterable<KeyRange> = []) {
    for (const range of ranges) this.add(range)
  }

  get ranges(): readonly KeyRange[] {
    return this.#ranges
  }

  add(added: KeyRange): void {
    if (isEmpty(added)) return
    let { start, end } = added
    const disjoint = this.#ranges.filter((range) => {
      if (endsBefore(range, start) || endsBefore({ start, end }, range.start)) return true
      if (compareBytes(range.start, start) < 0) start = range.start
      if (compareEnds(range.end, end) > 0) end = range.end
      return false
    })
    const insertIndex = disjoint.findIndex((range) => compareBytes(range.start, start) > 0)
    this.#ranges = insertIndex < 0 ? [...disjoint, { start, end }] : disjoint.toSpliced(insertIndex, 0, { start, end })
  }

  remove(removed: KeyRange): void {
    if (isEmpty(removed)) return
    this.#ranges = this.#ranges.flatMap((range) => subtract(range, removed))
  }

  has(key: Uint8Array): boolean {
    // Only the last range that starts at or before the key can contain it.
    let low = 0
    let high = this.#ranges.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(this.#ranges[middle]!.start, key) <= 0) low = middle + 1
      else high = middle
    }
    const range = this.#ranges[low - 1]
    return range !== undefined && (range.end.length === 0 || compareBytes(key, range.end) < 0)
  }

  /** The subranges of `range` that are not in the set, in order. */
  gaps(range: KeyRange): readonly KeyRange[] {
    let gaps: readonly KeyRange[] = isEmpty(range) ? [] : [range]
    for (const covered of this.#ranges) gaps = gaps.flatMap((gap) => subtract(gap, covered))
    return gaps
  }
}

/** Returns the intersection of two ranges, which may be empty (see {@link isEmpty}). */
export function intersection(left: KeyRange, right: KeyRange): KeyRange {
  const start = compareBytes(left.start, right.start) > 0 ? left.start : right.start
  const end = compareEnds(left.end, right.end) < 0 ? left.end : right.end
  return { start, end }
}

/** True when no key is in the range. */
export function isEmpty(range: KeyRange): boolean {
  const { start, end } = range
  return end.length > 0 && compareBytes(start, end) >= 0
}

/** The subranges of `range` that are outside `removed`: none, one or two. */
export function subtract(range: KeyRange, removed: KeyRange): readonly KeyRange[] {
  if (isEmpty(intersection(range, removed))) return [range]
  const before = { start: range.start, end: removed.start }
  const subranges = removed.start.length === 0 || isEmpty(before) ? [] : [before]
  const after = { start: removed.end, end: range.end }
  return removed.end.length === 0 || isEmpty(after) ? subranges : [...subranges, after]
}

/** True if `range` ends strictly before `key`, so that it neither overlaps nor adjoins a range that starts at `key`. */
function endsBefore({ end }: KeyRange, key: Uint8Array): boolean {
  return end.length > 0 && compareBytes(end, key) < 0
}

function compareEnds(left: Uint8Array, right: Uint8Array): number {
  if (left.length === 0 || right.length === 0) return right.length - left.length === 0 ? 0 : left.length === 0 ? 1 : -1
  return compareBytes(left, right)
}
