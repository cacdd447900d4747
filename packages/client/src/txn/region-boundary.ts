import { compareBytes, emptyBytes, type KeyRange, type Region } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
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
  checkArgument('boundary', boundary, is.bytes)
  const key: number[] = []
  for (let offset = 0; offset < boundary.length; offset += groupBytes + 1) {
    const group = boundary.subarray(offset, offset + groupBytes)
    const marker = boundary[offset + groupBytes]
    if (marker === fullGroupMarker) {
      key.push(...group)
      continue
    }
    // Trailing zeros of a group may be padding. Drop them, because the shortest key with these bytes is the smallest.
    let length = group.length
    while (length > 0 && group[length - 1] === 0) length--
    if (marker !== undefined) {
      // The marker encodes the length of the key's last group, so a greater marker requires a longer last group.
      length = Math.max(length, marker - (fullGroupMarker - groupBytes))
      const hasSameMarker = marker === fullGroupMarker - groupBytes + length
      const hasMore = offset + groupBytes + 1 < boundary.length
      key.push(...group.subarray(0, length))
      // In this case the key's encoding is a proper prefix of the boundary, and therefore below it. Use the key's
      // successor, which is the key with a zero byte appended.
      if (hasSameMarker && hasMore) key.push(0)
    } else key.push(...group.subarray(0, length))
    break
  }
  return Uint8Array.from(key)
}

/** `end` is exclusive. An empty `end` means no limit. */
function isBeforeEnd(boundary: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(boundary, end) < 0
}

function isAtMost(left: Uint8Array, right: Uint8Array): boolean {
  return compareBytes(left, right) <= 0
}
