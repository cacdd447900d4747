import { compareBytes, equalBytes } from '@stratakv/core'

/**
 * Projects values from one layout of heatmap rows (key ranges) onto another. Both layouts are lists of start keys that
 * cover the whole key space, so each begins with the empty key. The value of a row that is subdivided in `to` is split
 * equally, because its distribution is unknown. The sum is preserved.
 */
export function projectRows(
  from: readonly Uint8Array[],
  values: Float64Array,
  to: readonly Uint8Array[],
): Float64Array<ArrayBuffer> {
  const projected = new Float64Array(to.length)
  // The row of `to` that holds the start of the current row of `from`.
  let first = 0
  for (let row = 0; row < from.length; row++) {
    const end = from[row + 1]
    let next = first + 1
    while (next < to.length && (end === undefined || isBefore(to[next]!, end))) next++
    const share = values[row]! / (next - first)
    for (let at = first; at < next; at++) projected[at]! += share
    const isSharedBoundary = next < to.length && end !== undefined && isSameKey(to[next]!, end)
    first = isSharedBoundary ? next : next - 1
  }
  return projected
}

function isBefore(left: Uint8Array, right: Uint8Array): boolean {
  return left !== right && compareBytes(left, right) < 0
}

/** Returns true if the keys are equal. Checks identity first, because equal keys are usually the same object. */
export function isSameKey(left: Uint8Array, right: Uint8Array): boolean {
  return left === right || equalBytes(left, right)
}
