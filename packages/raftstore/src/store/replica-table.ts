import { compareBytes, type Peer, type Region, type RegionEpoch, type RegionId } from '@stratakv/core'
import { rangesMeet } from '../key-range.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'

/** What a store remembers of a region whose replica it has removed. */
export interface Tombstone {
  /** The region as the replica knew it last. */
  readonly region: Region
  /** Epoch of the last Raft snapshot that was restored into the replica. */
  readonly restoredEpoch: RegionEpoch | undefined
  /** The region that has taken this one over, if it was merged. */
  readonly mergedInto: Region | undefined
}

/**
 * Votes are kept for this many regions, some hundred bytes each. The leaders of further ones are elected later. One split can make hundreds of
 * regions: tools that load data and TiDB cut a table into as many in advance.
 */
const maxEarlyVoteCount = 4096

/**
 * Everything that a store knows about its replicas: the live ones, those that are being created or removed, and the tombstones of those
 * that are gone.
 *
 * Look-ups return live replicas only. A replica that is being removed takes part in nothing, but its data is on disk until the removal is
 * finished. Code that needs to know whether a key range is free asks {@link occupants}.
 */
export class ReplicaTable {
  /** Live replicas, and those that are being removed. */
  readonly #replicas = new Map<RegionId, Replica>()
  /** Creations and removals that are under way. */
  readonly #changes = new Map<RegionId, Promise<void>>()
  readonly #tombstones = new Map<RegionId, Tombstone>()
  /** The greatest id of a removed peer, by region. Ids of peers only grow. */
  readonly #removedPeerIds = new Map<RegionId, number>()
  /** Oldest first. */
  readonly #earlyVotes = new Map<RegionId, PeerMessage>()
  /** Replicas that know their range, by ascending start key. Rebuilt when it is asked for after a change. */
  #ordered: readonly Replica[] | undefined

  /** The live replica of a region. */
  get(regionId: RegionId): Replica | undefined {
    return this.isChanging(regionId) ? undefined : this.#replicas.get(regionId)
  }

  /** Number of replicas on this store. */
  get size(): number {
    return this.#replicas.size
  }

  /** The live replicas, in no order. Replicas may be added and removed during the iteration. */
  *values(): IterableIterator<Replica> {
    for (const replica of this.#replicas.values()) if (!this.isChanging(replica.regionId)) yield replica
  }

  /**
   * Up to `maxCount` regions before `region`, the nearest first. A client that asks with an old epoch needs them: a region that is split
   * keeps its last piece, and the other pieces lie before it.
   */
  before({ startKey }: Pick<Region, 'startKey'>, maxCount: number): Region[] {
    const ordered = this.#inOrder()
    const upTo = countUpTo(ordered, startKey)
    const last = ordered[upTo - 1]
    const end = last !== undefined && compareBytes(last.region.startKey, startKey) === 0 ? upTo - 1 : upTo
    return ordered
      .slice(Math.max(0, end - maxCount), end)
      .reverse()
      .map(({ region }) => region)
  }

  /** The replica that has data of the region on this store, whether it is live or being removed. */
  occupant(regionId: RegionId): Replica | undefined {
    return this.#replicas.get(regionId)
  }

  /** As {@link occupant}, of every region. */
  occupants(): IterableIterator<Replica> {
    return this.#replicas.values()
  }

  /** Occupants whose range meets the given one, by ascending start key. The region `id` itself is left out. */
  occupantsOf({ id, startKey, endKey }: Pick<Region, 'startKey' | 'endKey'> & { readonly id?: RegionId }): Replica[] {
    return this.#inOrder().filter(({ region }) => region.id !== id && rangesMeet(region, { startKey, endKey }))
  }

  add(replica: Replica): void {
    this.#replicas.set(replica.regionId, replica)
    this.#ordered = undefined
  }

  /** To be called when a replica's range or epoch has changed. */
  moved(): void {
    this.#ordered = undefined
  }

  /** Removes the replica and remembers it. `peer` is the replica's own, where that is known. */
  bury(peer: Peer | undefined, tombstone: Tombstone): void {
    const { id } = tombstone.region
    this.#replicas.delete(id)
    this.#ordered = undefined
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

  /** True when `peer` was removed from this store, or is older than one that has been here. */
  isRemoved(regionId: RegionId, peer: Peer): boolean {
    return peer.id <= (this.#removedPeerIds.get(regionId) ?? 0)
  }

  /** True while the region's replica is being created or removed. */
  isChanging(regionId: RegionId): boolean {
    return this.#changes.size > 0 && this.#changes.has(regionId)
  }

  /** Resolves when the creation or removal that is under way is finished. */
  changeOf(regionId: RegionId): Promise<void> | undefined {
    return this.#changes.get(regionId)
  }

  /** The region's replica is not live until `change` resolves. `change` must not reject. */
  change(regionId: RegionId, change: Promise<void>): void {
    const done = change.then(() => {
      if (this.#changes.get(regionId) === done) this.#changes.delete(regionId)
    })
    this.#changes.set(regionId, done)
  }

  /** Resolves when no creation or removal is under way. */
  async settled(): Promise<void> {
    await Promise.all(this.#changes.values())
  }

  /**
   * Keeps a request for a vote of a replica that does not exist yet. When a region is split, the store that leads it is the first to apply
   * the split, and its new region asks for votes before other stores have got there. Without this the new region would have no leader for
   * an election timeout. (TiKV components/raftstore/src/store/fsm/store.rs, pending_msgs.)
   */
  keepEarlyVote(message: PeerMessage): void {
    const { type } = message.message
    if (type !== 'vote' && type !== 'pre-vote') return
    this.#earlyVotes.delete(message.regionId)
    this.#earlyVotes.set(message.regionId, message)
    if (this.#earlyVotes.size > maxEarlyVoteCount) this.#earlyVotes.delete(this.#earlyVotes.keys().next().value!)
  }

  takeEarlyVote(regionId: RegionId): PeerMessage | undefined {
    const message = this.#earlyVotes.get(regionId)
    this.#earlyVotes.delete(regionId)
    return message
  }

  #inOrder(): readonly Replica[] {
    this.#ordered ??= [...this.#replicas.values()]
      .filter(({ region }) => region.peers.length > 0)
      .sort((left, right) => compareBytes(left.region.startKey, right.region.startKey))
    return this.#ordered
  }
}

/** Number of replicas whose range starts at or before `key`. */
function countUpTo(ordered: readonly Replica[], key: Uint8Array): number {
  let from = 0
  let to = ordered.length
  while (from < to) {
    const middle = (from + to) >>> 1
    if (compareBytes(ordered[middle]!.region.startKey, key) <= 0) from = middle + 1
    else to = middle
  }
  return from
}
