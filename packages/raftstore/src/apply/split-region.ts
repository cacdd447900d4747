import { compareBytes, emptyBytes, keyInRange, type Peer, type Region, StrataError, toHex } from '@stratakv/core'
import type { SplitPart } from '../command/region-command.ts'
import { areDistinctIds } from './ids.ts'

/** A split does not fit the region, and has no effect. */
export class SplitError extends StrataError {
  readonly code = 'RAFTSTORE_SPLIT'
  constructor(region: Region, detail: string) {
    super(`region ${region.id}: ${detail}`)
  }
}

export interface SplitRegions {
  /** The region that was split, with the piece that it keeps. */
  readonly derived: Region
  /** The new regions, by ascending key. */
  readonly created: readonly Region[]
}

/**
 * Cuts the region at the keys of `parts`. The region keeps the last piece with `rightDerive`, else the first. Every other piece becomes a
 * new region, with peers on the same stores and of the same roles. The pieces do not overlap, and together they are the old range. The
 * version of all grows by the number of parts.
 * @throws SplitError
 */
export function splitRegion(region: Region, parts: readonly SplitPart[], rightDerive: boolean): SplitRegions {
  if (parts.length === 0) throw new SplitError(region, 'a split needs a key')
  const regionIds = parts.map(({ regionId }) => regionId)
  if (!areDistinctIds([region.id, ...regionIds])) {
    throw new SplitError(region, `new regions need distinct positive ids: ${regionIds.join(', ')}`)
  }
  const keys = parts.map(({ splitKey }) => splitKey)
  for (const [at, key] of keys.entries()) {
    const after = at === 0 ? region.startKey : keys[at - 1]!
    const isInside = keyInRange(key, region.startKey, region.endKey) && key.length > 0
    if (!isInside || compareBytes(key, after) <= 0) {
      throw new SplitError(
        region,
        `split key ${toHex(key)} is not inside the region, or not behind the split key before it`,
      )
    }
  }
  const epoch = { ...region.epoch, version: region.epoch.version + parts.length }
  const bounds = [region.startKey, ...keys, region.endKey]
  const pieceOf = (at: number) => ({ startKey: bounds[at] ?? emptyBytes, endKey: bounds[at + 1] ?? emptyBytes })
  const created = parts.map((part, at): Region => {
    return { id: part.regionId, epoch, peers: peersOf(region, part), ...pieceOf(rightDerive ? at : at + 1) }
  })
  return { derived: { ...region, epoch, ...pieceOf(rightDerive ? parts.length : 0) }, created }
}

function peersOf(region: Region, { regionId, peerIds }: SplitPart): Peer[] {
  if (peerIds.length !== region.peers.length) {
    throw new SplitError(
      region,
      `it has ${region.peers.length} peers, and region ${regionId} is given ${peerIds.length} ids`,
    )
  }
  if (!areDistinctIds(peerIds)) {
    throw new SplitError(region, `the peers of region ${regionId} need distinct positive ids: ${peerIds.join(', ')}`)
  }
  return region.peers.map((peer, at): Peer => ({ ...peer, id: peerIds[at]! }))
}
