import type { EpochNotMatch } from '@stratakv/proto/errorpb'
import type { Buckets, Region } from '@stratakv/proto/metapb'
import { encodeBytes } from '@stratakv/wasm'
import { type Caller, level } from './caller.ts'
import { boundaryOf, ownerOfKey, ownerOfRegion } from './key-owner.ts'

/** The marker of a memcomparable group with four bytes. A smaller one stands for fewer. */
const prefixMarker = 0xfb

/** Widens a boundary that is a key of someone else to the bounds of that keyspace, or of its first byte. */
function maskBoundary(key: Uint8Array, caller: Caller, direction: 0 | 1): Uint8Array {
  const owner = ownerOfKey(key)
  const isPrefix = key.length === 9 && key[8]! <= prefixMarker
  if (key.length === 0 || isPrefix || caller.levelOf(owner) > level.none) return key
  if (owner >= 0) return boundaryOf(owner + direction)
  const byte = key[0]! + direction
  return byte > 0xff ? new Uint8Array(0) : encodeBytes(Uint8Array.of(byte))
}

/** Removes the keys of other tenants from a region's boundaries. Its part in the caller's keyspaces stays the same. */
export function maskRegion(region: Region, caller: Caller): Region {
  return {
    ...region,
    startKey: maskBoundary(region.startKey, caller, 0),
    endKey: maskBoundary(region.endKey, caller, 1),
  }
}

/** {@link maskRegion} for the messages in which PD describes a region. */
export function maskRoute<Route extends { region: Region | undefined; buckets: Buckets | undefined }>(
  route: Route,
  caller: Caller,
): Route {
  const { region } = route
  if (region === undefined || caller.levelOf(ownerOfRegion(region)) > level.none) return route
  return { ...route, region: maskRegion(region, caller), buckets: undefined }
}

/** Masks the current regions in a region error. They include a neighbor, which may be in another keyspace. */
export function maskRegionError<Error extends { epochNotMatch: EpochNotMatch | undefined }>(
  error: Error,
  caller: Caller,
): Error {
  const currentRegions = error.epochNotMatch?.currentRegions.map((region) => maskRegion(region, caller))
  return currentRegions === undefined ? error : { ...error, epochNotMatch: { currentRegions } }
}
