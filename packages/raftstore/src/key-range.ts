import { compareBytes, type RegionRange } from '@stratakv/core'

/** True when at least one key is in both ranges. */
export function rangesOverlap(left: RegionRange, right: RegionRange): boolean {
  const isLeftBeforeRight = left.endKey.length > 0 && compareBytes(left.endKey, right.startKey) <= 0
  const isRightBeforeLeft = right.endKey.length > 0 && compareBytes(right.endKey, left.startKey) <= 0
  return !isLeftBeforeRight && !isRightBeforeLeft
}
