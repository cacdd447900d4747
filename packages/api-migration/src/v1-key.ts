import { isTidbKey, isVersionedKey, keyspacePrefix, keyspacePrefixBytes, keyspaceRange, v2 } from '@stratakv/api-v2'
import { compareBytes, concatBytes, emptyBytes, type KeyRange } from '@stratakv/core'
import { decodeBytes, encodeBytes } from '@stratakv/wasm'

/**
 * Classifies a key in API V1's `default` column family by its bytes:
 * - `raw`: a raw key, which is migrated to API V2.
 * - `tidb`: a versioned TiDB key, which is left unchanged.
 * - `reserved`: a key in the range that API V2 uses for its own keys.
 *
 * The keys under which non-TiDB transactions store their values are also classified as `raw`. This is harmless, because
 * a migration does not start while such data exists. The migration detects that data by its records in the `write`
 * column family.
 */
export type V1KeyKind = 'raw' | 'tidb' | 'reserved'

export function v1KeyKindOf(key: Uint8Array): V1KeyKind {
  if (isReservedKey(key)) return 'reserved'
  if (!isVersionedKey(key)) return 'raw'
  // A versioned key of a keyspace whose ID is 65536 or higher.
  if (key[0] === 0x72 || key[0] === 0x78) return 'reserved'
  return isTidbKey(decodeBytes(key).key) ? 'tidb' : 'raw'
}

/**
 * True if the key starts with `r` or `x` followed by a zero byte, as do the keys of all keyspaces with an ID below
 * 65536.
 */
function isReservedKey(key: Uint8Array): boolean {
  return key[1] === 0 && (key[0] === 0x72 || key[0] === 0x78)
}

const defaultKeyspace = keyspaceRange('raw', 0)
const prefix = keyspacePrefix('raw', 0)

/** The encoded range that migrated raw keys are written to: keyspace 0, `DEFAULT`. */
export const migrationTargetRange: KeyRange = {
  start: encodeBytes(defaultKeyspace.start),
  end: encodeBytes(defaultKeyspace.end),
}

/** Converts an API V1 raw key to its unencoded API V2 key. */
export function toV2Key(v1Key: Uint8Array): Uint8Array {
  return concatBytes(prefix, v1Key)
}

/** The inverse of {@link toV2Key}. Returns `undefined` if the key is in another keyspace. */
export function v1KeyOf(key: Uint8Array): Uint8Array | undefined {
  return prefix.every((byte, index) => key[index] === byte) ? key.subarray(keyspacePrefixBytes) : undefined
}

/** Converts a range of API V1 raw keys to the encoded range of their API V2 copies. */
export function toV2Range(range: KeyRange): KeyRange {
  const { start, end } = range
  return {
    start: encodeBytes(toV2Key(start)),
    end: end.length === 0 ? migrationTargetRange.end : encodeBytes(toV2Key(end)),
  }
}

/**
 * Returns the range of API V1 raw keys whose API V2 copies are in the encoded `range`, or `undefined` if there are
 * none. `range` may extend beyond `migrationTargetRange`.
 * @throws MalformedRawDataError if a boundary within `migrationTargetRange` is not a valid API V2 key
 */
export function toV1Range(range: KeyRange): KeyRange | undefined {
  const { start, end } = range
  const from = toV1Boundary(start)
  const to = end.length === 0 ? 'after' : toV1Boundary(end)
  if (from === 'after' || to === 'before') return undefined
  return { start: from === 'before' ? emptyBytes : from, end: to === 'after' ? emptyBytes : to }
}

/** Converts a region boundary to an API V1 raw key, or reports that it is before or after `migrationTargetRange`. */
function toV1Boundary(boundary: Uint8Array): Uint8Array | 'before' | 'after' {
  if (compareBytes(boundary, migrationTargetRange.start) <= 0) return 'before'
  if (compareBytes(boundary, migrationTargetRange.end) >= 0) return 'after'
  return v1KeyOf(v2().decodeRawKey(boundary)) ?? 'after'
}
