import { compareBytes, emptyBytes, type RegionRange } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import { encodedGroupBytes, modeOfByte } from './key-mode.ts'
import { keyspacePrefixBytes, maxKeyspaceId } from './keyspace.ts'

/**
 * Whom some keys belong to, as a number, so that a request can be checked without an allocation. The raw keys and the
 * transactional keys of each keyspace have a positive owner of their own. All other keys have {@link tidbOwner} or
 * {@link noOwner}, which are negative.
 */
export type KeyOwner = number

/** The keys belong to several owners, or to none. */
export const noOwner = -1
/** The keys are TiDB's. */
export const tidbOwner = -2

/** The marker of a memcomparable group that holds exactly a keyspace prefix. A smaller one stands for fewer bytes. */
const prefixMarker = 0xf7 + keyspacePrefixBytes

/** The keyspace prefix as a big-endian number, which is the owner of its keys. Missing bytes count as zeros. */
export function prefixNumberOf(key: Uint8Array): number {
  return ((key[0]! << 24) | (key[1]! << 16) | (key[2]! << 8) | key[3]!) >>> 0
}

/** The region boundary at which the keys with this prefix begin. */
function boundaryOf(prefix: number): Uint8Array {
  return encodeBytes(Uint8Array.of(prefix >>> 24, prefix >>> 16, prefix >>> 8, prefix))
}

/** Returns the keyspace ID of an owner, or `undefined` if the owner is negative. */
export function keyspaceIdOfOwner(owner: KeyOwner): number | undefined {
  return owner < 0 ? undefined : owner & maxKeyspaceId
}

/** Returns the owner of a key. The key may be memcomparable-encoded, which keeps its first eight bytes. */
export function ownerOfKey(key: Uint8Array): KeyOwner {
  const mode = modeOfByte[key[0] ?? -1]
  if (mode === 'tidb') return tidbOwner
  if (mode === undefined || key.length < keyspacePrefixBytes) return noOwner
  // This is `prefixNumberOf` without the call, because it runs for every key of a request.
  return ((key[0]! << 24) | (key[1]! << 16) | (key[2]! << 8) | key[3]!) >>> 0
}

/**
 * Returns the owner of all keys in the range of a request. The bounds are not encoded, and may be in either order, as in
 * a reverse scan. A range with an empty bound has no owner.
 */
export function ownerOfRange(range: { readonly startKey: Uint8Array; readonly endKey: Uint8Array }): KeyOwner {
  const isAscending = compareBytes(range.startKey, range.endKey) <= 0
  const lower = isAscending ? range.startKey : range.endKey
  const upper = isAscending ? range.endKey : range.startKey

  const owner = ownerOfKey(lower)
  if (owner === tidbOwner)
    return upper[0] === lower[0] || (upper.length === 1 && upper[0] === lower[0]! + 1) ? owner : noOwner
  if (owner === noOwner || upper.length < keyspacePrefixBytes) return noOwner

  const upperPrefix = prefixNumberOf(upper)
  return upperPrefix === owner || (upperPrefix === owner + 1 && upper.length === keyspacePrefixBytes) ? owner : noOwner
}

/** Returns the owner of a region that is within one keyspace. Any other region, even one of TiDB's, has {@link noOwner}. */
export function ownerOfRegion({ startKey, endKey }: RegionRange): KeyOwner {
  const owner = ownerOfKey(startKey)
  if (owner < 0 || endKey.length === 0) return noOwner
  const isInside = compareBytes(startKey, boundaryOf(owner)) >= 0 && compareBytes(endKey, boundaryOf(owner + 1)) <= 0
  return isInside ? owner : noOwner
}

/**
 * Returns the memcomparable-encoded boundary at which the keys of an owner end, as a new array.
 * @throws InvalidArgumentError if the owner is negative
 */
export function endBoundaryOf(owner: KeyOwner): Uint8Array {
  checkArgument('owner', owner, is.unsigned)
  return boundaryOf(owner + 1)
}

/**
 * Returns the owner of the keys that end at a memcomparable-encoded boundary. That is {@link noOwner} if the boundary is
 * shorter than a keyspace prefix, or lies after the first key with its prefix.
 */
export function ownerEndingAt(boundary: Uint8Array): KeyOwner {
  if (boundary.length < keyspacePrefixBytes) return noOwner
  const prefix = prefixNumberOf(boundary)
  return prefix > 0 && compareBytes(boundary, boundaryOf(prefix)) <= 0 ? ownerOfKey(boundaryOf(prefix - 1)) : noOwner
}

/**
 * Removes the user key from a region's boundary, by moving it to the start or the end of its keyspace. Outside all
 * keyspaces, it moves to that edge of the keys with the same first byte. A boundary without a user key is returned itself.
 */
export function widenBoundary(boundary: Uint8Array, edge: 'start' | 'end'): Uint8Array {
  const isPrefix = boundary.length === encodedGroupBytes && boundary[encodedGroupBytes - 1]! <= prefixMarker
  if (boundary.length === 0 || isPrefix) return boundary

  const step = edge === 'end' ? 1 : 0
  const owner = ownerOfKey(boundary)
  if (owner >= 0) return boundaryOf(owner + step)
  const byte = boundary[0]! + step
  return byte > 0xff ? emptyBytes : encodeBytes(Uint8Array.of(byte))
}
