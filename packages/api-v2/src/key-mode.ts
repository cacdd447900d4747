import { checkArgument, checkBytes, compareBytes, type RequestRange, requestRangeCheck } from '@stratakv/core'

/**
 * Who may use a key of API V2. Its first byte says so: `r` raw clients, `x` transactional clients, `m` and `t` TiDB. All other keys belong
 * to nobody.
 */
export type KeyMode = 'raw' | 'txn' | 'tidb'

const modeOfByte: Readonly<Record<number, KeyMode>> = { 109: 'tidb', 114: 'raw', 116: 'tidb', 120: 'txn' }

/** `key` may be memcomparable-encoded or not: the encoding keeps the first byte. `undefined`: the key belongs to nobody. */
export function keyModeOf(key: Uint8Array): KeyMode | undefined {
  checkBytes('key', key)
  return modeOfByte[key[0] ?? -1]
}

/**
 * The mode of all keys in a range; `undefined` when they have none or several. The bounds may come in either order, as those of a reverse
 * scan do, encoded or not. An empty bound is unbounded, so such a range always has several.
 *
 * TiKV 6.1 also refuses `[t, u)` of a transaction, and the whole range of the last keyspace, `[78 FF FF FF, 79 00 00 00)`. Here the upper
 * bound may be any of the ways to write the end of the mode.
 */
export function rangeModeOf(range: RequestRange): KeyMode | undefined {
  checkArgument('range', range, requestRangeCheck)
  const { start, end } = range
  if (start.length === 0 || end.length === 0) return undefined
  const [lower, upper] = compareBytes(start, end) <= 0 ? [start, end] : [end, start]
  const mode = keyModeOf(lower)
  return upper[0] === lower[0] || isEndOf(upper, lower[0]!) ? mode : undefined
}

const encodedGroupBytes = 9

/** True for the byte behind `modeByte`, then zeros, encoded or not. No mode begins between them. */
function isEndOf(bound: Uint8Array, modeByte: number): boolean {
  if (bound[0] !== modeByte + 1 || bound.length > encodedGroupBytes) return false
  // The ninth byte of an encoded bound is its marker.
  return bound.subarray(1, encodedGroupBytes - 1).every((byte) => byte === 0)
}
