import { equalBytes, type LogIndex, type RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

// The entry and Raft state keys match TiKV's RaftDB (components/keys/src/lib.rs). The keys for a region's other
// key-value pairs and for its first index are specific to StrataKV. **Do not renumber**: see FORMAT.md.
const prefix = [0x01, 0x02] as const
const entrySuffix = 0x01
const stateSuffix = 0x02
const valueSuffix = 0x80
const firstIndexSuffix = 0x81

/** Key "R", under which callers store a region's Raft state. It maps to RaftDB's Raft state key. */
const stateKey: Uint8Array = Uint8Array.of(0x52)

/** Size of the prefix, the region id and the suffix. */
const regionKeyBytes = 11
export const entryKeyBytes = 19

/** All keys of the log are in `[raftKeysStart, raftKeysEnd)`. */
export const raftKeysStart: Uint8Array = Uint8Array.of(...prefix)
export const raftKeysEnd: Uint8Array = Uint8Array.of(prefix[0], prefix[1] + 1)

/**
 * A decoded engine key. A `first-index` key stores the region's first valid index. `foreign` keys do not belong to this log.
 */
export type RaftKey =
  | { readonly kind: 'entry'; readonly regionId: RegionId; readonly index: LogIndex }
  | { readonly kind: 'value'; readonly regionId: RegionId; readonly key: Uint8Array }
  | { readonly kind: 'first-index'; readonly regionId: RegionId }
  | { readonly kind: 'foreign' }

export function entryKey(regionId: RegionId, index: LogIndex): Uint8Array {
  const key = regionKey(regionId, entrySuffix, entryKeyBytes)
  putUint64(key, regionKeyBytes, index)
  return key
}

/** A key that sorts after all entries of the region and before its other keys. */
export function entriesEnd(regionId: RegionId): Uint8Array {
  return regionKey(regionId, stateSuffix, regionKeyBytes)
}

export function valueKey(regionId: RegionId, key: Uint8Array): Uint8Array {
  if (equalBytes(key, stateKey)) return regionKey(regionId, stateSuffix, regionKeyBytes)
  const encoded = regionKey(regionId, valueSuffix, regionKeyBytes + key.length)
  encoded.set(key, regionKeyBytes)
  return encoded
}

/**
 * Key of the region's first valid index. Entries below it are compacted, even if they are still in the
 * engine.
 */
export function firstIndexKey(regionId: RegionId): Uint8Array {
  return regionKey(regionId, firstIndexSuffix, regionKeyBytes)
}

export function encodeFirstIndex(index: LogIndex): Uint8Array {
  const value = new Uint8Array(8)
  putUint64(value, 0, index)
  return value
}

/** Returns `undefined` if the value is invalid. */
export function decodeFirstIndex(value: Uint8Array): LogIndex | undefined {
  return value.length === 8 ? readUint64(value, 0) : undefined
}

export function decodeKey(encoded: Uint8Array): RaftKey {
  const regionId = encoded.length < regionKeyBytes ? undefined : readUint64(encoded, prefix.length)
  if (regionId === undefined) return { kind: 'foreign' }
  switch (encoded[regionKeyBytes - 1]) {
    case entrySuffix: {
      const index = encoded.length === entryKeyBytes ? readUint64(encoded, regionKeyBytes) : undefined
      return index === undefined ? { kind: 'foreign' } : { kind: 'entry', regionId, index }
    }
    case stateSuffix:
      return encoded.length === regionKeyBytes ? { kind: 'value', regionId, key: stateKey } : { kind: 'foreign' }
    case valueSuffix: {
      const key = encoded.slice(regionKeyBytes)
      // "R" is always stored under the Raft state key, never under a value key.
      const isValid = key.length > 0 && !equalBytes(key, stateKey)
      return isValid ? { kind: 'value', regionId, key } : { kind: 'foreign' }
    }
    case firstIndexSuffix:
      return encoded.length === regionKeyBytes ? { kind: 'first-index', regionId } : { kind: 'foreign' }
    default:
      return { kind: 'foreign' }
  }
}

function regionKey(regionId: RegionId, suffix: number, lengthBytes: number): Uint8Array {
  const key = new Uint8Array(lengthBytes)
  key.set(prefix)
  putUint64(key, prefix.length, regionId)
  key[regionKeyBytes - 1] = suffix
  return key
}

/** Big-endian, so that keys sort like their numbers. Written in two halves, because a `bigint` is ten times slower. */
function putUint64(target: Uint8Array, at: number, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, 'region ids and log indexes must be non-negative safe integers')
  putUint32(target, at, Math.floor(value / 2 ** 32))
  putUint32(target, at + 4, value >>> 0)
}

function putUint32(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 24
  target[at + 1] = value >>> 16
  target[at + 2] = value >>> 8
  target[at + 3] = value
}

/** Returns `undefined` if the number is not a safe integer. */
function readUint64(bytes: Uint8Array, at: number): number | undefined {
  let value = 0
  for (let index = at; index < at + 8; index++) value = value * 256 + bytes[index]!
  return Number.isSafeInteger(value) ? value : undefined
}
