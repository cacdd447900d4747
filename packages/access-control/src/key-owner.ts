import { type KeyOwner, noOwner, ownerOfKey, ownerOfRange, tidbOwner } from '@stratakv/api-v2'

/** Whom the keys of a request belong to: their {@link KeyOwner}, or `noKeys`. */
export type Owner = KeyOwner

/** The request has no keys. It concerns its whole region, if anything. */
export const noKeys = Math.min(noOwner, tidbOwner) - 1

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

export function ownerOfRanges(ranges: readonly Bounds[]): Owner {
  let owner = noKeys
  for (const range of ranges) owner = commonOwner(owner, ownerOfRange(range))
  return owner
}
