import { compareBytes, emptyBytes, type KeyRange, type Region } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

const groupBytes = 8
const fullGroupMarker = 0xff

/**
 * Converts a range of transactional keys to memcomparable encoding, so that it can be compared with region boundaries.
 * An empty bound is unbounded.
 */
export function encodeTxnRange({ start, end }: KeyRange): KeyRange {
  return {
    start: start.length === 0 ? emptyBytes : encodeBytes(start),
    end: end.length === 0 ? emptyBytes : encodeBytes(end),
  }
}

/**
 * Returns the intersection of `range` and the region as a range of unencoded transactional keys, or `undefined` if it
 * contains no such key.
 *
 * Region boundaries are never decoded: they can be arbitrary bytes, because regions are also split at raw keys.
 * Instead, each bound of the intersection is rounded up to the smallest transactional key whose encoding is at or above
 * it. If the rounded end would lie beyond the region, the result has an empty (unbounded) end.
 *
 * @param range an encoded range
 */
export function intersectWithRegion(region: Region, range: KeyRange): KeyRange | undefined {
  const lower = compareBytes(region.startKey, range.start) > 0 ? region.startKey : range.start
  const start = firstKeyFrom(lower)
  if (!isBeforeEnd(encodeBytes(start), region.endKey) || !isBeforeEnd(encodeBytes(start), range.end)) return undefined
  const upper = isBeforeEnd(range.end, region.endKey) && range.end.length > 0 ? range.end : region.endKey
  if (upper.length === 0) return { start, end: emptyBytes }
  const end = firstKeyFrom(upper)
  // TiKV rejects a range that extends beyond the region.
  return { start, end: region.endKey.length > 0 && !isAtMost(encodeBytes(end), region.endKey) ? emptyBytes : end }
}

/**
 * Returns the smallest transactional key whose memcomparable encoding is at or above `boundary`, as a new array. Such a
 * key always exists.
 */
export function firstKeyFrom(boundary: Uint8Array): Uint8Array {
  const key: number[] = []
  for (let offset = 0; offset < boundary.length; offset += groupBytes + 1) {
    const marker = boundary[offset + groupBytes]
    let length = Math.min(groupBytes, boundary.length - offset)
    // Trailing zeros of a group may be padding. Drop them, because the shortest key with these bytes is the smallest.
    while (length > 0 && boundary[offset + length - 1] === 0) length--
    // The marker encodes the length of the group, so a greater marker requires a longer group.
    const markedLength = marker === undefined ? -1 : marker - (fullGroupMarker - groupBytes)
    for (let at = 0; at < Math.max(length, markedLength); at++) key.push(boundary[offset + at]!)
    if (marker === fullGroupMarker) continue
    // In this case the key's encoding is a proper prefix of the boundary, and therefore below it. Use the key's
    // successor, which is the key with a zero byte appended.
    if (markedLength >= length && offset + groupBytes + 1 < boundary.length) key.push(0)
    break
  }
  return new Uint8Array(key)
}

/** `end` is exclusive. An empty `end` means no limit. */
function isBeforeEnd(boundary: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(boundary, end) < 0
}

function isAtMost(left: Uint8Array, right: Uint8Array): boolean {
  return compareBytes(left, right) <= 0
}
