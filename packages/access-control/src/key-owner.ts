import { compareBytes } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

/**
 * Whom some keys of API V2 belong to. For the raw or the transactional keys of one keyspace, it is their four-byte prefix
 * as a big-endian number. Otherwise it is one of the negative constants below.
 */
export type Owner = number

/** The keys belong to several owners, or to none. */
export const noOwner = -1
export const tidbOwner = -2
/** The request has no keys. It concerns its whole region, if anything. */
export const noKeys = -3

const prefixBytes = 4
const isTidbByte = (byte: number | undefined) => byte === 0x6d || byte === 0x74

/** The prefix as a number, or -1 if the key is shorter. */
export function prefixOf(key: Uint8Array): number {
  return key.length < prefixBytes ? -1 : key[0]! * 0x100_0000 + ((key[1]! << 16) | (key[2]! << 8) | key[3]!)
}

/** The key may be memcomparable-encoded, which keeps its first eight bytes. */
export function ownerOfKey(key: Uint8Array): Owner {
  const mode = key[0]
  if (mode === 0x72 || mode === 0x78) return key.length < prefixBytes ? noOwner : prefixOf(key)
  return isTidbByte(mode) ? tidbOwner : noOwner
}

export function commonOwner(left: Owner, right: Owner): Owner {
  if (left === noKeys) return right
  return right === noKeys || left === right ? left : noOwner
}

export function ownerOfKeys(keys: readonly Uint8Array[]): Owner {
  let owner = noKeys
  for (const key of keys) owner = commonOwner(owner, ownerOfKey(key))
  return owner
}

export function ownerOfItems(items: readonly { readonly key: Uint8Array }[]): Owner {
  let owner = noKeys
  for (const { key } of items) owner = commonOwner(owner, ownerOfKey(key))
  return owner
}

interface Bounds {
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
}

/** The bounds are not encoded, and may be in either order, as in a reverse scan. An empty one has no owner. */
export function ownerOfRange({ startKey, endKey }: Bounds): Owner {
  const isAscending = compareBytes(startKey, endKey) <= 0
  const owner = ownerOfKey(isAscending ? startKey : endKey)
  const upper = isAscending ? endKey : startKey
  if (owner === tidbOwner) {
    const lowerByte = (isAscending ? startKey : endKey)[0]!
    return upper[0] === lowerByte || (upper.length === 1 && upper[0] === lowerByte + 1) ? owner : noOwner
  }
  if (owner === noOwner) return owner
  const upperPrefix = prefixOf(upper)
  return upperPrefix === owner || (upperPrefix === owner + 1 && upper.length === prefixBytes) ? owner : noOwner
}

export function ownerOfRanges(ranges: readonly Bounds[]): Owner {
  let owner = noKeys
  for (const range of ranges) owner = commonOwner(owner, ownerOfRange(range))
  return owner
}

/** The region boundary at which the keys with this prefix begin. */
export function boundaryOf(prefix: number): Uint8Array {
  return encodeBytes(Uint8Array.of(prefix >>> 24, prefix >>> 16, prefix >>> 8, prefix))
}

/** The keyspace prefix of all keys in a region, or `noOwner`. */
export function ownerOfRegion({ startKey, endKey }: Bounds): Owner {
  const owner = ownerOfKey(startKey)
  if (owner < 0 || endKey.length === 0) return noOwner
  const isInside = compareBytes(startKey, boundaryOf(owner)) >= 0 && compareBytes(endKey, boundaryOf(owner + 1)) <= 0
  return isInside ? owner : noOwner
}
