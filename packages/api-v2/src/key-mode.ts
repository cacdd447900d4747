import { compareBytes, type KeyRange } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/**
 * The key mode of an API V2 key, determined by its first byte: `r` for raw clients, `x` for transactional clients, and
 * `m` or `t` for TiDB. Other keys have no mode.
 */
export type KeyMode = 'raw' | 'txn' | 'tidb'

/** The key modes that have keyspaces. TiDB keys have none. */
export type KeyspaceMode = 'raw' | 'txn'

// These bytes are stored, and TiKV's clients send them. The byte after each is the exclusive end of its range, and has
// no mode (TiKV `components/api_version/src/api_v2.rs`). Raw keys must sort before transactional keys: a restore locates
// both with `TikvClient.import`, which sees no region after the transactional keys.
export const modeBytes = { raw: 0x72, txn: 0x78 } as const
const tidbBytes = { meta: 0x6d, table: 0x74 } as const

export const modeOfByte: Readonly<Record<number, KeyMode>> = {
  [modeBytes.raw]: 'raw',
  [modeBytes.txn]: 'txn',
  [tidbBytes.meta]: 'tidb',
  [tidbBytes.table]: 'tidb',
}

/** In key order, because an object lists its integer keys in ascending order. */
export const keyspaceModes: readonly KeyspaceMode[] = Object.values(modeOfByte).filter((mode) => mode !== 'tidb')

const keyModeCheck = is.keyOf<KeyMode>({ raw: true, txn: true, tidb: true })

/**
 * Returns the mode of a key, or `undefined` if it has none. `key` may be memcomparable-encoded or not, because the
 * encoding preserves the first byte.
 */
export function keyModeOf(key: Uint8Array): KeyMode | undefined {
  return modeOfByte[key[0] ?? -1]
}

/**
 * Returns the ranges of a mode, or of all modes, in key order. TiDB has two, for its metadata and its tables, and the
 * other modes have one. The bounds are new arrays, and apply to both unencoded and memcomparable-encoded keys.
 */
export function keyModeRanges(mode?: KeyMode): KeyRange[] {
  if (mode !== undefined) checkArgument('mode', mode, keyModeCheck)
  return Object.entries(modeOfByte)
    .filter(([, each]) => mode === undefined || each === mode)
    .map(([byte]) => rangeOfByte(Number(byte)))
}

/** Returns the one of {@link keyModeRanges} that contains `key`, which must have a mode. */
export function modeRangeOf(key: Uint8Array): KeyRange {
  return rangeOfByte(key[0]!)
}

export function rangeOfByte(byte: number): KeyRange {
  return { start: Uint8Array.of(byte), end: Uint8Array.of(byte + 1) }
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

export const encodedGroupBytes = 9

/**
 * True if `bound` is the exclusive end of the mode: `modeByte + 1` followed only by zeros, memcomparable-encoded or
 * not. A range that ends at such a bound contains no key of the next mode.
 */
function isEndOfMode(bound: Uint8Array, modeByte: number): boolean {
  if (bound[0] !== modeByte + 1 || bound.length > encodedGroupBytes) return false
  // Skip the ninth byte: in a memcomparable-encoded bound, it is the group's marker byte.
  return bound.subarray(1, encodedGroupBytes - 1).every((byte) => byte === 0)
}
