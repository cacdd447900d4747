/**
 * A binary search. Returns the first index below `count` for which `isBefore` is false, or else `count`. The indexes for
 * which it is true must precede all others.
 *
 * Code that searches for every request or row has its own loop, which saves a closure and a call per step.
 */
export function partitionPoint(count: number, isBefore: (index: number) => boolean): number {
  let low = 0
  let high = count
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(middle)) low = middle + 1
    else high = middle
  }
  return low
}
