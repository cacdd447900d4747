import { compareBytes, concatBytes, emptyBytes, type KeyRange } from '@stratakv/core'

export const allKeys: KeyRange = { start: emptyBytes, end: emptyBytes }

/** Compares an end key, where empty means unbounded, with a key. */
export const isBelow = (end: Uint8Array, key: Uint8Array) => end.length > 0 && compareBytes(end, key) < 0

/** The ranges between sorted, disjoint `ranges`. */
export function gapsOf(ranges: readonly KeyRange[]): KeyRange[] {
  const gaps: KeyRange[] = []
  let start: Uint8Array = emptyBytes
  for (const range of ranges) {
    if (range.start.length > 0) gaps.push({ start, end: range.start })
    if (range.end.length === 0) return gaps
    start = range.end
  }
  return [...gaps, { start, end: emptyBytes }]
}

/** The non-empty parts of `ranges` that lie within `bounds`. */
export function clip(ranges: readonly KeyRange[], bounds: KeyRange): KeyRange[] {
  return ranges
    .map(({ start, end }) => ({
      start: compareBytes(start, bounds.start) > 0 ? start : bounds.start,
      end: bounds.end.length === 0 || isBelow(end, bounds.end) ? end : bounds.end,
    }))
    .filter(({ start, end }) => end.length === 0 || compareBytes(start, end) < 0)
}

export function contains(outer: KeyRange, inner: KeyRange): boolean {
  const endsWithin = outer.end.length === 0 || (inner.end.length > 0 && compareBytes(inner.end, outer.end) <= 0)
  return compareBytes(outer.start, inner.start) <= 0 && endsWithin
}

/** The keys of `range` with `prefix` in front. The prefix must not consist of only 0xff bytes. */
export function withPrefix(prefix: Uint8Array, range: KeyRange = allKeys): KeyRange {
  if (prefix.length === 0) return range
  const start = concatBytes(prefix, range.start)
  if (range.end.length > 0) return { start, end: concatBytes(prefix, range.end) }
  const end = Uint8Array.from(prefix.subarray(0, prefix.findLastIndex((byte) => byte < 0xff) + 1))
  end[end.length - 1]!++
  return { start, end }
}

/** The smallest key greater than `key`. */
export function nextKey(key: Uint8Array): Uint8Array {
  return concatBytes(key, Uint8Array.of(0))
}
