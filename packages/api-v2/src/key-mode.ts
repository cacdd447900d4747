import { compareBytes, type KeyRange } from '@stratakv/core'

/**
 * The key mode of an API V2 key, determined by its first byte: `r` for raw clients, `x` for transactional clients, and
 * `m` or `t` for TiDB. Other keys have no mode.
 */
export type KeyMode = 'raw' | 'txn' | 'tidb'

const modeOfByte: Readonly<Record<number, KeyMode>> = { 109: 'tidb', 114: 'raw', 116: 'tidb', 120: 'txn' }

/**
 * Returns the mode of a key, or `undefined` if it has none. `key` may be memcomparable-encoded or not, because the
 * encoding preserves the first byte.
 */
export function keyModeOf(key: Uint8Array): KeyMode | undefined {
  return modeOfByte[key[0] ?? -1]
}

/**
 * Returns the mode shared by all keys in a range, or `undefined` if the keys have no mode or different modes. The
 * bounds may be memcomparable-encoded or not, and in either order, as in a reverse scan. An empty bound is unbounded,
 * so a range with one always spans several modes.
 *
 * The upper bound may be the exclusive end of the mode: the next byte value, optionally padded with zeros. This is more
 * permissive than TiKV 6.1, which rejects the transactional range `[t, u)` and the full range of the last keyspace,
 * `[78 FF FF FF, 79 00 00 00)`.
 */
export function rangeModeOf(range: KeyRange): KeyMode | undefined {
  const { start, end } = range
  if (start.length === 0 || end.length === 0) return undefined
  const [lower, upper] = compareBytes(start, end) <= 0 ? [start, end] : [end, start]
  const mode = keyModeOf(lower)
  return upper[0] === lower[0] || isEndOfMode(upper, lower[0]!) ? mode : undefined
}

const encodedGroupBytes = 9

/**
 * True if `bound` is the exclusive end of the mode: `modeByte + 1` followed only by zeros, memcomparable-encoded or
 * not. A range that ends at such a bound contains no key of the next mode.
 */
function isEndOfMode(bound: Uint8Array, modeByte: number): boolean {
  if (bound[0] !== modeByte + 1 || bound.length > encodedGroupBytes) return false
  // Skip the ninth byte: in a memcomparable-encoded bound, it is the group's marker byte.
  return bound.subarray(1, encodedGroupBytes - 1).every((byte) => byte === 0)
}
