import { concatBytes, type KeyRange, type RegionRange } from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import { type KeyspaceMode, keyModeRanges, keyspaceModes, modeBytes, modeOfByte } from './key-mode.ts'

/** Keyspace IDs occupy three bytes of each key, so they are below 2^24. */
export const maxKeyspaceId = 0xff_ffff
/** Length of the key prefix: the mode byte and the keyspace ID. */
export const keyspacePrefixBytes = 4

const keyspaceModeCheck = is.keyOf<KeyspaceMode>({ raw: true, txn: true })
const keyspaceIdCheck = is.integer(0, maxKeyspaceId)

/** Returns the four-byte prefix of the keyspace's keys in this mode: `r` or `x`, followed by the big-endian ID. */
export function keyspacePrefix(mode: KeyspaceMode, id: number): Uint8Array {
  checkArgument('mode', mode, keyspaceModeCheck)
  checkArgument('id', id, keyspaceIdCheck)
  return Uint8Array.of(modeBytes[mode], id >>> 16, (id >>> 8) & 0xff, id & 0xff)
}

/**
 * Returns the unencoded range of the keyspace's keys in this mode. The last keyspace ends at `s` or `y` followed by
 * three zeros.
 */
export function keyspaceRange(mode: KeyspaceMode, id: number): KeyRange {
  const start = keyspacePrefix(mode, id)
  const end = id === maxKeyspaceId ? Uint8Array.of(modeBytes[mode] + 1, 0, 0, 0) : keyspacePrefix(mode, id + 1)
  return { start, end }
}

/**
 * Prefixes a user key, as a client of the keyspace does. Returns a new array.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { keyspaceKey, splitKeyspaceKey } from '@stratakv/api-v2'
 *
 * const userKey = Uint8Array.of(42)
 * const key = keyspaceKey('raw', 7, userKey)
 * assert.deepEqual([...key], [0x72, 0, 0, 7, 42])
 * assert.deepEqual(splitKeyspaceKey(key)?.userKey, userKey)
 * ```
 */
export function keyspaceKey(mode: KeyspaceMode, id: number, userKey: Uint8Array): Uint8Array {
  checkBytes('userKey', userKey)
  return concatBytes(keyspacePrefix(mode, id), userKey)
}

/** The components of an API V2 key. */
export interface KeyspaceKey {
  readonly mode: KeyspaceMode
  readonly keyspaceId: number
  /** The key without its prefix. A view, not a copy. */
  readonly userKey: Uint8Array
}

/** Splits an unencoded key into its components. Returns `undefined` if it is not in a keyspace. */
export function splitKeyspaceKey(key: Uint8Array): KeyspaceKey | undefined {
  if (key.length < keyspacePrefixBytes) return undefined
  const mode = key[0] === modeBytes.raw ? 'raw' : key[0] === modeBytes.txn ? 'txn' : undefined
  if (mode === undefined) return undefined
  const keyspaceId = (key[1]! << 16) | (key[2]! << 8) | key[3]!
  return { mode, keyspaceId, userKey: key.subarray(keyspacePrefixBytes) }
}

/** The ID of a keyspace, or `'tidb'` for TiDB's keys, which are in no keyspace. */
export type TenantId = number | 'tidb'

/**
 * Returns the tenant of a key, or `undefined` if the key is neither in a keyspace nor TiDB's. The key may be
 * memcomparable-encoded, which keeps its first eight bytes. Allocates nothing.
 */
export function tenantOf(key: Uint8Array): TenantId | undefined {
  const mode = modeOfByte[key[0] ?? -1]
  if (mode === undefined || mode === 'tidb') return mode
  return key.length < keyspacePrefixBytes ? undefined : (key[1]! << 16) | (key[2]! << 8) | key[3]!
}

/** Returns the unencoded ranges of all keys of a tenant, in key order. The bounds are new arrays. */
export function tenantRanges(tenant: TenantId): KeyRange[] {
  return tenant === 'tidb' ? keyModeRanges('tidb') : keyspaceModes.map((mode) => keyspaceRange(mode, tenant))
}

/** Like {@link tenantRanges}, but memcomparable-encoded, as the boundaries of regions are. */
export function tenantBoundaries(tenant: TenantId): RegionRange[] {
  return tenantRanges(tenant).map(({ start, end }) => ({ startKey: encodeBytes(start), endKey: encodeBytes(end) }))
}
