/** The empty byte string. As the end of a range it means "unbounded". */
export const emptyBytes: Uint8Array = new Uint8Array(0)

/**
 * Compares two byte strings in unsigned lexicographic order, which is the order of all keys. Returns a negative number,
 * zero or a positive number.
 */
export function compareBytes(left: Uint8Array, right: Uint8Array): number {
  const commonLength = Math.min(left.length, right.length)
  for (let index = 0; index < commonLength; index++) {
    const difference = left[index]! - right[index]!
    if (difference !== 0) return difference
  }
  return left.length - right.length
}

/** Returns true if both arrays contain the same bytes. */
export function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && compareBytes(left, right) === 0
}

/** Concatenates the chunks into a new array. */
export function concatBytes(...chunks: readonly Uint8Array[]): Uint8Array {
  let length = 0
  for (const chunk of chunks) length += chunk.length
  const joined = new Uint8Array(length)
  let offset = 0
  for (const chunk of chunks) {
    joined.set(chunk, offset)
    offset += chunk.length
  }
  return joined
}

/** Returns true if `start <= key < end`. An empty `end` is unbounded. */
export function keyInRange(key: Uint8Array, start: Uint8Array, end: Uint8Array): boolean {
  return compareBytes(key, start) >= 0 && (end.length === 0 || compareBytes(key, end) < 0)
}

/** The keys in `[start, end)`. An empty `end` is unbounded. */
export interface KeyRange {
  /** Inclusive. */
  readonly start: Uint8Array
  /** Exclusive. */
  readonly end: Uint8Array
}
