import { compareBytes, type KeyRange, type Region } from '@stratakv/core'

/** True if the region is entirely within one of the ranges. */
export function isRegionInRanges({ startKey, endKey }: Region, ranges: readonly KeyRange[]): boolean {
  return ranges.some(
    ({ start, end }) =>
      compareBytes(start, startKey) <= 0 && (end.length === 0 || (endKey.length > 0 && compareBytes(endKey, end) <= 0)),
  )
}
