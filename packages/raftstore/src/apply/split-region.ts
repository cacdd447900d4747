import { compareBytes, emptyBytes, keyInRange, type Peer, type Region } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { SplitRequest } from '../command/region-command.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { areDistinctIds } from './ids.ts'

// A split changes only metadata: the regions of a store share one engine, so no data moves.
//
// 1. The leader proposes the split keys, with region and peer IDs from PD.
// 2. Each replica applies the entry. `splitRegion` computes the regions, and their records are written in one synced
//    batch. The new epoch version rejects the writes that follow in the log with the old one.
// 3. `ReplicaLifecycle.addSplitReplicas` starts the new replicas. Those on the store of the parent's leader campaign at
//    once. The others wait for an election timeout, because that leader may still serve the keys under its lease.
//
// Stores apply the split at different times, so a message for a new region can create an uninitialized replica first.
// The split then keeps that replica's term and vote. If the replica has already been destroyed, replaced or initialized
// by a snapshot, the split leaves it alone: see `SplitReservations.reserve`.

export function splitError(region: Region, detail: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_SPLIT', `region ${region.id}: ${detail}`)
}

export interface SplitResult {
  /** The original region, with the range that it keeps. */
  readonly derived: Region
  /** The new regions, by ascending key. */
  readonly created: readonly Region[]
}

/**
 * Splits the region at the keys of `requests`. The original region keeps the last range if `rightDerive` is set,
 * otherwise the first. Every other range becomes a new region with peers on the same stores and in the same roles. The
 * ranges do not overlap and together cover the original range. The epoch version of all resulting regions increases by
 * the number of new regions.
 * @throws RAFTSTORE_SPLIT
 */
export function splitRegion(region: Region, requests: readonly SplitRequest[], rightDerive: boolean): SplitResult {
  if (requests.length === 0) throw splitError(region, 'a split needs at least one split key')
  const regionIds = requests.map(({ regionId }) => regionId)
  if (!areDistinctIds([region.id, ...regionIds])) {
    throw splitError(region, `new regions need distinct positive ids: ${regionIds.join(', ')}`)
  }

  const keys = requests.map(({ splitKey }) => splitKey)
  for (const [at, key] of keys.entries()) {
    const previousKey = at === 0 ? region.startKey : keys[at - 1]!
    const isInside = keyInRange(key, region.startKey, region.endKey) && key.length > 0
    if (!isInside || compareBytes(key, previousKey) <= 0) {
      throw splitError(
        region,
        `split key ${toHex(key)} is outside the region or not greater than the previous split key`,
      )
    }
  }

  const epoch = { ...region.epoch, version: region.epoch.version + requests.length }
  const bounds = [region.startKey, ...keys, region.endKey]
  const rangeAt = (at: number) => ({ startKey: bounds[at] ?? emptyBytes, endKey: bounds[at + 1] ?? emptyBytes })
  const created = requests.map((request, at): Region => {
    return { id: request.regionId, epoch, peers: peersOf(region, request), ...rangeAt(rightDerive ? at : at + 1) }
  })
  return { derived: { ...region, epoch, ...rangeAt(rightDerive ? requests.length : 0) }, created }
}

function peersOf(region: Region, { regionId, peerIds }: SplitRequest): Peer[] {
  if (peerIds.length !== region.peers.length) {
    throw splitError(
      region,
      `the region has ${region.peers.length} peers, but new region ${regionId} has ${peerIds.length} peer ids`,
    )
  }
  if (!areDistinctIds(peerIds)) {
    throw splitError(region, `the peers of region ${regionId} need distinct positive ids: ${peerIds.join(', ')}`)
  }
  return region.peers.map((peer, at): Peer => ({ ...peer, id: peerIds[at]! }))
}
