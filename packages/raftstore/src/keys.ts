import { assert, checkArgument, checkBytes, is, type RegionId } from '@stratakv/core'

/*
 * The physical key layout of a store, as in TiKV 6.1 (components/keys/src/lib.rs). This is an on-disk format: never renumber.
 *
 *   01 01                      store ident                  CF default
 *   01 02                      region prepared for bootstrap CF default
 *   01 02 <region u64be> 03    raft apply state             CF raft
 *   01 03 <region u64be> 01    region local state           CF raft
 *   01 03 <region u64be> 7f    epoch of the last snapshot   CF raft, StrataKV only
 *   7a ('z') <logical key>     data                         CF default, lock, write
 *
 * A physical key is a key as stored in the engine. A logical key is a data key without its prefix (TiKV's origin key).
 */
const localPrefix = 0x01
const regionRaftPrefix = 0x02
const regionMetaPrefix = 0x03
const regionStateSuffix = 0x01
const applyStateSuffix = 0x03
const snapshotEpochSuffix = 0x7f
const dataPrefix = 0x7a

/** Key of the store ident, in CF default. */
export const storeIdentKey: Uint8Array = Uint8Array.of(localPrefix, 0x01)
/**
 * Key that holds the first region's metadata during bootstrap, in CF default. Deleted when PD confirms the bootstrap.
 */
export const prepareBootstrapKey: Uint8Array = Uint8Array.of(localPrefix, 0x02)
/** Inclusive lower bound of all data keys, in any data column family. */
export const dataMinKey: Uint8Array = Uint8Array.of(dataPrefix)
/** Exclusive upper bound of all data keys. */
export const dataMaxKey: Uint8Array = Uint8Array.of(dataPrefix + 1)
/** Bounds of all region states in CF raft: `[start, end)`. */
export const regionStatesStart: Uint8Array = Uint8Array.of(localPrefix, regionMetaPrefix)
export const regionStatesEnd: Uint8Array = Uint8Array.of(localPrefix, regionMetaPrefix + 1)

/** Length of a per-region local key: two prefix bytes, the region id and one suffix byte. */
const regionKeyLength = 11

function regionKey(kind: number, regionId: RegionId, suffix: number): Uint8Array {
  const key = new Uint8Array(regionKeyLength)
  key[0] = localPrefix
  key[1] = kind
  new DataView(key.buffer).setBigUint64(2, BigInt(regionId))
  key[regionKeyLength - 1] = suffix
  return key
}

/** Key of a region's range, epoch, peers and peer state, in CF raft. */
export const regionStateKey = (regionId: RegionId): Uint8Array => {
  checkArgument('regionId', regionId, is.unsigned)
  return regionKey(regionMetaPrefix, regionId, regionStateSuffix)
}
/** Key of the epoch of the last snapshot applied to a region, in CF raft. TiKV has no equivalent. */
export const snapshotEpochKey = (regionId: RegionId): Uint8Array =>
  regionKey(regionMetaPrefix, regionId, snapshotEpochSuffix)
/** Key of a region's applied index and truncated log position, in CF raft. */
export const applyStateKey = (regionId: RegionId): Uint8Array => {
  checkArgument('regionId', regionId, is.unsigned)
  return regionKey(regionRaftPrefix, regionId, applyStateSuffix)
}

/**
 * True for keys built by {@link regionStateKey}. The range `[regionStatesStart, regionStatesEnd)` also holds other
 * kinds of key.
 */
export function isRegionStateKey(key: Uint8Array): boolean {
  return (
    key.length === regionKeyLength &&
    key[0] === localPrefix &&
    key[1] === regionMetaPrefix &&
    key[regionKeyLength - 1] === regionStateSuffix
  )
}

/** Converts a logical key to a physical key by adding the data prefix `z`. */
export function dataKey(logical: Uint8Array): Uint8Array {
  checkBytes('logical', logical)
  const key = new Uint8Array(logical.length + 1)
  key[0] = dataPrefix
  key.set(logical, 1)
  return key
}

/** The physical form of an exclusive upper bound, where empty means unbounded. */
export function dataEndKey(logicalEnd: Uint8Array): Uint8Array {
  checkBytes('logicalEnd', logicalEnd)
  return logicalEnd.length === 0 ? dataMaxKey : dataKey(logicalEnd)
}

/** Strips the data prefix from a physical key (TiKV's `origin_key`). Returns a view of the same bytes. */
export function logicalKey(physical: Uint8Array): Uint8Array {
  checkBytes('physical', physical)
  assert(physical[0] === dataPrefix, 'a data key must begin with z')
  return physical.subarray(1)
}

/** The logical form of an exclusive upper bound, as a view of the same bytes. Empty means unbounded. */
export function logicalEndKey(physicalEnd: Uint8Array): Uint8Array {
  return physicalEnd[0] === dataPrefix ? logicalKey(physicalEnd) : physicalEnd.subarray(physicalEnd.length)
}
