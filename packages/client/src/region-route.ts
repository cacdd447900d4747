import type { Clock, Instant, Peer, Region, RegionEpoch, RegionId } from '@stratakv/core'
import { peerToMessage } from '@stratakv/proto'
import { Context } from '@stratakv/proto/kvrpcpb'
import type { StoreCache, StoreEntry } from './store-cache.ts'

/**
 * Context fields that are the same in all requests of a client: the cluster ID, the request source, for the
 * server's metrics, and the keyspace. Without a keyspace, requests use API V1.
 */
export type ContextDefaults = Partial<
  Pick<Context, 'clusterId' | 'requestSource' | 'apiVersion' | 'keyspaceName' | 'keyspace'>
>

const forwardingMs = 10_000

/** A cached region and the peer that its requests are sent to. */
export class RegionRoute implements Region {
  readonly id: RegionId
  readonly startKey: Uint8Array
  readonly endKey: Uint8Array
  readonly epoch: RegionEpoch
  readonly peers: readonly Peer[]
  /** Becomes false, and stays false, once the route is known to be stale. */
  isCurrent = true
  /** When the route expires. {@link RegionCache} postpones the expiry when the route is used. */
  expiresAt = 0
  readonly #stores: StoreCache
  readonly #defaults: ContextDefaults
  readonly #candidates: readonly Peer[]
  #target: Peer
  #store: StoreEntry
  #context: Context | undefined
  /** Until then, requests are forwarded to the target, which a peer has named although this client cannot reach it. */
  #forwardUntil: Instant = 0

  /** Copies the keys, because those of `region` may be views of a much larger message. */
  constructor(region: Region, leader: Peer | undefined, stores: StoreCache, defaults: ContextDefaults) {
    this.id = region.id
    this.startKey = new Uint8Array(region.startKey)
    this.endKey = new Uint8Array(region.endKey)
    this.epoch = region.epoch
    this.peers = region.peers
    this.#stores = stores
    this.#defaults = defaults
    // A learner cannot be the leader. A region without voters is invalid; requests then go to its first peer, which
    // can report the error.
    const voters = region.peers.filter((peer) => peer.role !== 'learner')
    this.#candidates = voters.length > 0 ? voters : region.peers
    this.#target = this.#candidates.find((peer) => peer.id === leader?.id) ?? this.#candidates[0] ?? noPeer
    this.#store = stores.entry(this.#target.storeId)
  }

  get target(): Peer {
    return this.#target
  }

  get store(): StoreEntry {
    return this.#store
  }

  get candidateCount(): number {
    return this.#candidates.length
  }

  /**
   * Returns the default context, for requests that have no context of their own. Such requests can share one context
   * object, because sent messages are never modified.
   */
  context(timeoutMs: number): Context {
    if (this.#context?.maxExecutionDurationMs !== timeoutMs) this.#context = this.buildContext(undefined, timeoutMs)
    return this.#context!
  }

  /** Creates a context from the request options in `base`, plus the routing fields and the timeout. */
  buildContext(base: Context | undefined, timeoutMs: number, peer = this.#target): Context {
    return {
      ...(base ?? Context.create()),
      ...this.#defaults,
      maxExecutionDurationMs: timeoutMs,
      regionId: this.id,
      regionEpoch: { confVer: this.epoch.confVer, version: this.epoch.version },
      peer: peerToMessage(peer),
    }
  }

  /** Sends requests to `peer` from now on. Returns false if the region has no such voter. */
  switchLeader(peer: Peer): boolean {
    const leader = this.#candidates.find((candidate) => candidate.id === peer.id)
    if (leader === undefined) return false
    this.#setTarget(leader)
    return true
  }

  /** Like `switchLeader`, for a leader that another peer has just named. If it is unreachable, it is not skipped for a while. */
  followLeader(peer: Peer, clock: Clock): boolean {
    if (!this.switchLeader(peer)) return false
    if (this.#store.isUnreachable) this.#forwardUntil = clock.now() + forwardingMs
    return true
  }

  /** Like `switchLeader`, when only the leader's store is known. */
  switchLeaderToStore(store: StoreEntry): void {
    const leader = this.#candidates.find((candidate) => candidate.storeId === store.id)
    if (leader !== undefined) this.#setTarget(leader)
  }

  /** Switches to the next peer, round-robin. */
  tryNextPeer(): void {
    const index = this.#candidates.indexOf(this.#target)
    this.#setTarget(this.#candidates[(index + 1) % this.#candidates.length] ?? noPeer)
  }

  /**
   * Switches from an unreachable store to a reachable peer, if there is one. Such a store has usually failed. The peer then
   * names the new leader, or starts its election ahead of other regions.
   */
  skipUnreachable(clock: Clock): void {
    if (!this.#store.isUnreachable || clock.now() < this.#forwardUntil) return
    const index = this.#candidates.indexOf(this.#target)
    const others = [...this.#candidates.slice(index + 1), ...this.#candidates.slice(0, index)]
    const reachable = others.find(({ storeId }) => !this.#stores.entry(storeId).isUnreachable)
    if (reachable !== undefined) this.#setTarget(reachable)
  }

  #setTarget(peer: Peer): void {
    this.#forwardUntil = 0
    this.#target = peer
    this.#store = this.#stores.entry(peer.storeId)
    this.#context = undefined
  }
}

/**
 * Placeholder for a region without peers. Store 0 does not exist, so requests to it fail when its address is looked up.
 */
const noPeer: Peer = { id: 0, storeId: 0, role: 'voter' }
