import {
  checkArgument,
  checkBytes,
  compareBytes,
  concatBytes,
  emptyBytes,
  type RequestRange,
  requestRangeCheck,
} from '@stratakv/core'
import { decodeBytes, encodeBytes } from '@stratakv/wasm'
import { keyspacePrefix, keyspacePrefixBytes, keyspaceRange } from '../keyspace.ts'
import { v2 } from '../v2.ts'

/**
 * What a key in column family `default` of API V1 is, as far as its bytes tell:
 * - `raw`: a key of a raw client, which moves to API V2;
 * - `tidb`: it has the form of a version of a TiDB key, and stays as it is;
 * - `reserved`: API V2 keeps its own keys there.
 *
 * Values of other transactions count as `raw`. A migration does not start while there are any: their records in `write` give them away.
 */
export type V1KeyKind = 'raw' | 'tidb' | 'reserved'

const groupBytes = 9
const timestampBytes = 8

export function v1KeyKindOf(key: Uint8Array): V1KeyKind {
  checkBytes('key', key)
  if (isReservedKey(key)) return 'reserved'
  if (!isVersionKey(key)) return 'raw'
  // Keyspaces with ids from 65536 on.
  if (key[0] === 0x72 || key[0] === 0x78) return 'reserved'
  return isTidbKey(decodeBytes(key).key) ? 'tidb' : 'raw'
}

/**
 * True when a transactional key, not encoded, has TiDB's layout: `t` and a table id, or `m`, a memcomparable name and a type of 8 bytes. The
 * first byte alone would also match an application's `task/1`.
 */
export function isTidbKey(key: Uint8Array): boolean {
  checkBytes('key', key)
  if (key[0] === 0x74) return key.length >= 9 && (key[1] === 0x80 || key[1] === 0xff || key[1] === 0x7f)
  if (key[0] !== 0x6d) return false
  let marker = groupBytes
  while (key[marker] === 0xff) marker += groupBytes
  const type = key.subarray(marker + 1, marker + 9)
  return (
    isVersionKey(key.subarray(1, marker + 9)) && type.length === 8 && type.subarray(0, 7).every((byte) => byte === 0)
  )
}

/** True for `r` or `x`, followed by a zero byte. Keyspaces have such keys if their id is below 65536. */
export function isReservedKey(key: Uint8Array): boolean {
  checkBytes('key', key)
  return key[1] === 0 && (key[0] === 0x72 || key[0] === 0x78)
}

/** True when the key looks like a memcomparable-encoded key with a timestamp behind it. */
export function isVersionKey(key: Uint8Array): boolean {
  checkBytes('key', key)
  const encodedBytes = key.length - timestampBytes
  if (encodedBytes < groupBytes || encodedBytes % groupBytes !== 0) return false
  for (let marker = groupBytes - 1; marker < encodedBytes - 1; marker += groupBytes) {
    if (key[marker] !== 0xff) return false
  }
  const padding = 0xff - key[encodedBytes - 1]!
  if (padding < 1 || padding >= groupBytes) return false
  return key.subarray(encodedBytes - 1 - padding, encodedBytes - 1).every((byte) => byte === 0)
}

const defaultKeyspace = keyspaceRange('raw', 0)
const prefix = keyspacePrefix('raw', 0)

/** Where API V2 stores the raw keys that are moved: those of keyspace 0, `DEFAULT`. Encoded. */
export const movedRange: RequestRange = {
  start: encodeBytes(defaultKeyspace.start),
  end: encodeBytes(defaultKeyspace.end),
}

/** The key of API V2, not encoded, for a raw key of API V1. */
export function movedKey(v1Key: Uint8Array): Uint8Array {
  checkBytes('v1Key', v1Key)
  return concatBytes(prefix, v1Key)
}

/** The inverse of {@link movedKey}. `undefined`: the key is in another keyspace. */
export function v1KeyOf(key: Uint8Array): Uint8Array | undefined {
  checkBytes('key', key)
  return prefix.every((byte, index) => key[index] === byte) ? key.subarray(keyspacePrefixBytes) : undefined
}

/** The part of the stored keys of API V2 that belongs to a range of raw keys of API V1. Encoded. */
export function movedPart(range: RequestRange): RequestRange {
  checkArgument('range', range, requestRangeCheck)
  const { start, end } = range
  return {
    start: encodeBytes(movedKey(start)),
    end: end.length === 0 ? movedRange.end : encodeBytes(movedKey(end)),
  }
}

/**
 * The raw keys of API V1 whose place in API V2 is in a region. `undefined`: there are none. The region's borders may lie anywhere.
 * @throws MalformedRawDataError for a border among the keys of API V2 that is not a key of API V2
 */
export function v1Part(range: RequestRange): RequestRange | undefined {
  checkArgument('range', range, requestRangeCheck)
  const { start, end } = range
  const from = v1Border(start)
  const to = end.length === 0 ? 'after' : v1Border(end)
  if (from === 'after' || to === 'before') return undefined
  return { start: from === 'before' ? emptyBytes : from, end: to === 'after' ? emptyBytes : to }
}

/** A region's border as a raw key of API V1, or on which side of all these keys it lies. */
function v1Border(border: Uint8Array): Uint8Array | 'before' | 'after' {
  if (compareBytes(border, movedRange.start) <= 0) return 'before'
  if (compareBytes(border, movedRange.end) >= 0) return 'after'
  return v1KeyOf(v2().decodeRawKey(border)) ?? 'after'
}
