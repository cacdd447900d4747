import { compareBytes, type Peer, type Region, type RegionEpoch, type RegionId, type StoreId } from '@stratakv/core'
import { assert, checksInvariants, partitionPoint } from '@stratakv/core/internal'
import { rangesOverlap } from '../key-range.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'

/** The record that a store keeps of a region whose replica it has destroyed. */
export interface Tombstone {
  /** The replica's last known region metadata. */
  readonly region: Region
  /** Epoch of the last Raft snapshot that was applied to the replica. */
  readonly snapshotEpoch: RegionEpoch | undefined
  /** The merge target, if the region was merged. */
  readonly mergedInto: Region | undefined
}

/**
 * Maximum number of regions with a buffered vote request, at a few hundred bytes each. Beyond the limit the oldest
 * request is dropped, which delays that region's election. One split can create hundreds of regions, because bulk
 * loaders and TiDB pre-split tables.
 */
const maxPendingVotes = 4096

interface OrderedReplicas {
  readonly replicas: readonly Replica[]
  /**
   * At each index, the greatest end key of the replicas up to it; empty if unbounded. Ranges can overlap until a merged
   * replica has been removed, so the end keys themselves need not ascend.
   */
  readonly maxEndKeys: readonly Uint8Array[]
}

/**
 * The registry of a store's replicas and tombstones (TiKV's `StoreMeta`). A replica that is being created or destroyed
 * is "in transition" and inactive.
 *
 * Ordinary lookups return active replicas only. The data of a replica that is being destroyed stays on disk until the
 * removal finishes, so use {@link valuesIncludingInactive} to check whether a key range is free.
 */
export class ReplicaTable {
  /** Active replicas, and those that are being removed. */
  readonly #replicas = new Map<RegionId, Replica>()
  /** Creations and removals in progress. */
  readonly #transitions = new Map<RegionId, Promise<void>>()
  readonly #tombstones = new Map<RegionId, Tombstone>()
  /** The greatest id of a removed peer, by region. Peer ids increase monotonically. */
  readonly #removedPeerIds = new Map<RegionId, number>()
  /** Buffered vote requests for replicas that do not exist yet, oldest first. */
  readonly #pendingVotes = new Map<RegionId, PeerMessage>()
  /** Initialized replicas by ascending start key. Rebuilt lazily after a change. */
  #ordered: OrderedReplicas | undefined
  #storeIds: Set<StoreId> | undefined

  /** Returns the active replica of a region. */
  get(regionId: RegionId): Replica | undefined {
    return this.isInTransition(regionId) ? undefined : this.#replicas.get(regionId)
  }

  /** Number of replicas on this store. */
  get size(): number {
    return this.#replicas.size
  }

  /** The stores that have a peer of a region on this store, including this one. */
  get storeIds(): ReadonlySet<StoreId> {
    if (this.#storeIds !== undefined) return this.#storeIds
    this.#storeIds = new Set()
    for (const { region } of this.#replicas.values())
      for (const { storeId } of region.peers) this.#storeIds.add(storeId)
    return this.#storeIds
  }

  /** The active replicas, in no particular order. Replicas may be added and removed during the iteration. */
  *values(): IterableIterator<Replica> {
    // Reading a replica's ID misses the CPU cache three times, and several timers iterate over thousands of replicas.
    for (const replica of this.#replicas.values())
      if (this.#transitions.size === 0 || !this.#transitions.has(replica.regionId)) yield replica
  }

  /** Visits the active replicas whose region `isSelected`. It does not touch the others, which is most of the cost of a visit. */
  forEachSelected(isSelected: (regionId: RegionId) => boolean, visit: (replica: Replica) => void): void {
    this.#replicas.forEach((replica, regionId) => {
      if (isSelected(regionId) && !this.isInTransition(regionId)) visit(replica)
    })
  }

  /**
   * Returns up to `maxCount` regions that precede the given start key, nearest first. A client with a stale epoch needs
   * them: in a split, the original region keeps the rightmost range (right derive), so the new regions precede it.
   */
  regionsBefore({ startKey }: Pick<Region, 'startKey'>, maxCount: number): Region[] {
    const ordered = this.#orderedReplicas().replicas
    const upTo = upperBound(ordered, startKey)
    const last = ordered[upTo - 1]
    const end = last !== undefined && compareBytes(last.region.startKey, startKey) === 0 ? upTo - 1 : upTo
    return ordered
      .slice(Math.max(0, end - maxCount), end)
      .reverse()
      .map(({ region }) => region)
  }

  /** Returns the region's replica, even if it is being removed. */
  getIncludingInactive(regionId: RegionId): Replica | undefined {
    return this.#replicas.get(regionId)
  }

  /** All replicas, including those that are being removed. */
  valuesIncludingInactive(): IterableIterator<Replica> {
    return this.#replicas.values()
  }

  /**
   * Returns the replicas, including inactive ones, that overlap the given range, by ascending start key. The region
   * `id` itself is excluded.
   *
   * This is a binary search, because a store that lags behind thousands of splits calls it for each message to the new
   * regions. A linear search would make it fall further behind.
   */
  overlapping({ id, startKey, endKey }: Pick<Region, 'startKey' | 'endKey'> & { readonly id?: RegionId }): Replica[] {
    const { replicas, maxEndKeys } = this.#orderedReplicas()
    const overlaps = ({ region }: Replica) => region.id !== id && rangesOverlap(region, { startKey, endKey })
    const from = partitionPoint(
      maxEndKeys.length,
      (index) => maxEndKeys[index]!.length > 0 && compareBytes(maxEndKeys[index]!, startKey) <= 0,
    )
    const to = endKey.length === 0 ? replicas.length : upperBound(replicas, endKey)
    const found = replicas.slice(from, to).filter(overlaps)
    if (checksInvariants) assert(found.length === replicas.filter(overlaps).length, 'the order of replicas is stale')
    return found
  }

  add(replica: Replica): void {
    this.#replicas.set(replica.regionId, replica)
    this.invalidateOrder()
  }

  /** Drops the cached sort order and `storeIds`. Must be called when a replica's range or epoch has changed. */
  invalidateOrder(): void {
    this.#ordered = undefined
    this.#storeIds = undefined
  }

  /** Replaces the replica with a tombstone. `peer` is the replica's own peer, if known. */
  markTombstone(peer: Peer | undefined, tombstone: Tombstone): void {
    const { id } = tombstone.region
    this.#replicas.delete(id)
    this.invalidateOrder()
    this.#tombstones.set(id, tombstone)
    if (peer !== undefined) this.markRemovedUpTo(id, peer.id)
  }

  /** Makes {@link isRemoved} true for the region's peers with this id or a smaller one. */
  markRemovedUpTo(regionId: RegionId, peerId: number): void {
    this.#removedPeerIds.set(regionId, Math.max(peerId, this.#removedPeerIds.get(regionId) ?? 0))
  }

  tombstone(regionId: RegionId): Tombstone | undefined {
    return this.#tombstones.get(regionId)
  }

  /**
   * True if the region's epoch predates a merge into it whose source replica has been removed from this store. A
   * replica at that epoch could not apply the merge.
   */
  predatesRemovedSource({ id, epoch }: Region): boolean {
    for (const { mergedInto } of this.#tombstones.values()) {
      if (mergedInto?.id === id && epoch.version < mergedInto.epoch.version) return true
    }
    return false
  }

  /** True if `peer`, or a newer peer of the region, was removed from this store. */
  isRemoved(regionId: RegionId, peer: Peer): boolean {
    return peer.id <= (this.#removedPeerIds.get(regionId) ?? 0)
  }

  /** True while the region's replica is being created or removed. */
  isInTransition(regionId: RegionId): boolean {
    return this.#transitions.size > 0 && this.#transitions.has(regionId)
  }

  /** Resolves when the creation or removal in progress has finished. */
  transitionOf(regionId: RegionId): Promise<void> | undefined {
    return this.#transitions.get(regionId)
  }

  /** Marks the region's replica as inactive until the given promise resolves. The promise must not reject. */
  startTransition(regionId: RegionId, transition: Promise<void>): void {
    const done = transition.then(() => {
      if (this.#transitions.get(regionId) === done) this.#transitions.delete(regionId)
    })
    this.#transitions.set(regionId, done)
  }

  /** Resolves when no creation or removal is in progress. */
  async waitForTransitions(): Promise<void> {
    await Promise.all(this.#transitions.values())
  }

  /**
   * Buffers a vote request for a replica that does not exist yet. The leader's store applies a split first, so its new
   * region requests votes before other stores have created their replicas. Without the buffer, the new region would
   * have no leader for an election timeout. (TiKV components/raftstore/src/store/fsm/store.rs, pending_msgs.)
   */
  addPendingVote(message: PeerMessage): void {
    const { type } = message.message
    if (type !== 'vote' && type !== 'pre-vote') return
    this.#pendingVotes.delete(message.regionId)
    this.#pendingVotes.set(message.regionId, message)
    if (this.#pendingVotes.size > maxPendingVotes) this.#pendingVotes.delete(this.#pendingVotes.keys().next().value!)
  }

  takePendingVote(regionId: RegionId): PeerMessage | undefined {
    const message = this.#pendingVotes.get(regionId)
    this.#pendingVotes.delete(regionId)
    return message
  }

  #orderedReplicas(): OrderedReplicas {
    this.#ordered ??= orderReplicas(this.#replicas.values())
    return this.#ordered
  }
}

function orderReplicas(all: Iterable<Replica>): OrderedReplicas {
  const replicas = [...all]
    .filter(({ region }) => region.peers.length > 0)
    .sort((left, right) => compareBytes(left.region.startKey, right.region.startKey))
  let max: Uint8Array | undefined
  const maxEndKeys = replicas.map(({ region: { endKey } }) => {
    if (max === undefined || endKey.length === 0 || (max.length > 0 && compareBytes(endKey, max) > 0)) max = endKey
    return max
  })
  return { replicas, maxEndKeys }
}

/** Number of replicas whose range starts at or before `key`. */
function upperBound(ordered: readonly Replica[], key: Uint8Array): number {
  return partitionPoint(ordered.length, (index) => compareBytes(ordered[index]!.region.startKey, key) <= 0)
}
