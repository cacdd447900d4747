import type { RegionId } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/*
 * The engine key layout of a store, as in TiKV 6.1 (components/keys/src/lib.rs). This is an on-disk format: never renumber.
 *
 *   01 01                      store ident                  CF default
 *   01 02                      region prepared for bootstrap CF default
 *   01 02 <region u64be> 03    raft apply state             CF raft
 *   01 03 <region u64be> 01    region local state           CF raft
 *   01 03 <region u64be> 7f    epoch of the last snapshot   CF raft, StrataKV only
 *   7a ('z') <origin key>      data                         CF default, lock, write
 *
 * A data key is an origin key with the prefix `z`, under which the engine stores it.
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
/** Key that probes of the disk's speed put and delete in one batch, in CF raft. It never exists. */
export const probeKey: Uint8Array = Uint8Array.of(localPrefix, 0x7d)
/** Key that exists once the store has found that it runs from an old copy, in CF default. TiKV does not have it. */
export const outdatedStoreKey: Uint8Array = Uint8Array.of(localPrefix, 0x7e)
/** Key of the store's generation, in CF default. TiKV does not have it. */
export const storeGenerationKey: Uint8Array = Uint8Array.of(localPrefix, 0x7f)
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
  return regionKey(regionMetaPrefix, regionId, regionStateSuffix)
}
/** Key of the epoch of the last snapshot applied to a region, in CF raft. TiKV has no equivalent. */
export const snapshotEpochKey = (regionId: RegionId): Uint8Array =>
  regionKey(regionMetaPrefix, regionId, snapshotEpochSuffix)
/** Key of a region's applied index and truncated log position, in CF raft. */
export const applyStateKey = (regionId: RegionId): Uint8Array => {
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

/** Converts an origin key to a data key by adding the prefix `z`. */
export function dataKey(origin: Uint8Array): Uint8Array {
  const key = new Uint8Array(origin.length + 1)
  key[0] = dataPrefix
  key.set(origin, 1)
  return key
}

/** The data key for an exclusive upper bound, where empty means unbounded. */
export function dataEndKey(originEnd: Uint8Array): Uint8Array {
  return originEnd.length === 0 ? dataMaxKey : dataKey(originEnd)
}

/** Strips the data prefix from a data key. Returns a view of the same bytes. */
export function originKey(key: Uint8Array): Uint8Array {
  assert(key[0] === dataPrefix, 'a data key must begin with z')
  // V8 keeps an array of up to 64 bytes in its heap. A view would move it out, which costs far more than a copy.
  return key.length <= 64 && key.byteOffset === 0 ? key.slice(1) : key.subarray(1)
}
