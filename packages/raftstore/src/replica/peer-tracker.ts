import type { Clock, DownPeer, Instant, Peer, PeerId } from '@stratakv/core'
import type { AsyncReadyNode, Progress } from '@stratakv/raft'
import type { PeerMessage } from '../peer-message.ts'
import type { Followers } from './followers.ts'
import { createExtraMessage, type SenderContext } from './outgoing-message.ts'
import { PeerActivity } from './peer-activity.ts'

/** The live replica state that {@link PeerTracker} reads. */
export interface PeerTrackerContext extends SenderContext {
  readonly isLeader: boolean
  readonly isHibernating: boolean
  readonly node: AsyncReadyNode
  readonly followers: Pick<Followers, 'stateOf' | 'limits'>
}

export interface PeerTrackerDeps {
  readonly clock: Clock
  readonly send: (message: PeerMessage) => void
}

const noPeers: ReadonlySet<PeerId> = new Set()

/** The peers of a replica's region, and their liveness as seen by that replica. */
export class PeerTracker {
  readonly #replica: PeerTrackerContext
  readonly #deps: PeerTrackerDeps
  readonly #activity = new PeerActivity()
  /** The peers passed to `watchUnhealthy`. */
  #unhealthy = noPeers
  #onChanged: (() => void) | undefined
  /** The peers that `wakeUpLaterPeers` has contacted since the last `wakeUpAll`. */
  #laterPeers = noPeers

  constructor(replica: PeerTrackerContext, deps: PeerTrackerDeps) {
    this.#replica = replica
    this.#deps = deps
  }

  /**
   * Looks up a peer of the region, or a peer that has sent a message. An uninitialized replica has no peer list, so it
   * knows only the senders.
   */
  byId(id: PeerId): Peer | undefined {
    return this.#replica.region.peers.find((peer) => peer.id === id) ?? this.#activity.peer(id)
  }

  /** All peers of the region except this replica's own. */
  get others(): Peer[] {
    const { region, meta } = this.#replica
    return region.peers.filter(({ id }) => id !== meta.id)
  }

  /** Leader only: the replication progress of the other peers. */
  get otherPeersProgress(): Readonly<Progress>[] {
    const { node, meta } = this.#replica
    return [...node.progress].filter(([id]) => id !== meta.id).map(([, progress]) => progress)
  }

  recordMessage(from: Peer): void {
    this.#activity.recordMessage(from, this.#deps.clock.now())
  }

  /**
   * Leader only: watches peers that were reported as down or pending. Calls `onChanged` once, when the first of them
   * has responded and is not pending, or when flow control has left another behind. Replaces the previous watch.
   */
  watchUnhealthy(unhealthy: readonly Peer[], onChanged: () => void): void {
    this.#unhealthy = unhealthy.length === 0 ? noPeers : new Set(unhealthy.map(({ id }) => id))
    this.#onChanged = onChanged
  }

  /** Leader only: must be called after Raft has stepped a message from this peer. */
  onResponse(id: PeerId): void {
    const hasChanged = this.#unhealthy.has(id)
      ? !this.#isPending(id)
      : this.#replica.followers.limits.isOverloaded(id) && this.#isPending(id)
    if (!hasChanged) return
    const onChanged = this.#onChanged
    this.#unhealthy = noPeers
    this.#onChanged = undefined
    onChanged?.()
  }

  /**
   * True if the replica has recently received a message from its leader. A known leader id is not sufficient, because a
   * learner never campaigns and so keeps that id after the leader has failed. Always true for leaders and hibernating
   * replicas.
   */
  hasLiveLeader(maxInactiveMs: number): boolean {
    const { isLeader, isHibernating, node } = this.#replica
    if (isLeader || isHibernating) return true
    const leader = this.byId(node.leader)
    return leader !== undefined && this.#deps.clock.now() - this.#activity.lastSeen(leader.id) <= maxInactiveMs
  }

  /** When the last message from the current leader arrived; 0 if none has. */
  get leaderSeenAt(): Instant {
    return Math.max(0, this.#activity.lastSeen(this.#replica.node.leader))
  }

  /**
   * Sends a wake-up message to every other peer. The leader responds with the entries that this replica lacks. A store
   * that knows that the region or this peer was removed responds with a tombstone message.
   */
  wakeUpAll(): void {
    // An uninitialized replica knows only the peers that have sent it messages.
    const known = this.#replica.region.peers.length > 0 ? this.others : this.#activity.all
    this.#laterPeers = noPeers
    for (const to of known) this.#deps.send(createExtraMessage(this.#replica, to, 'wake-up'))
  }

  /**
   * Contacts the peers that a removed peer has named. If all that this replica knows are gone, only these can tell it that
   * it was removed too, or that the region was merged, after which PD no longer knows it (TiKV's `check_stale_peers`).
   */
  wakeUpLaterPeers(peers: readonly Peer[]): void {
    const { region, meta } = this.#replica
    // An uninitialized replica has no epoch, so a peer that lags behind its addition would take it for removed.
    if (region.peers.length === 0) return
    const contacted = new Set([...this.#laterPeers, ...region.peers.map(({ id }) => id)])
    this.#laterPeers = contacted
    for (const to of peers) {
      if (contacted.has(to.id) || to.storeId === meta.storeId) continue
      contacted.add(to.id)
      this.#deps.send(createExtraMessage(this.#replica, to, 'wake-up'))
    }
  }

  /**
   * Notifies the leader that this replica has restarted. The leader is unknown after a restart, but it is most likely
   * the peer that this replica voted for.
   */
  wakeUpLeader(): void {
    const votedFor = this.others.find(({ id }) => id === this.#replica.node.status.vote)
    if (votedFor === undefined) this.wakeUpAll()
    else this.#deps.send(createExtraMessage(this.#replica, votedFor, 'wake-up'))
  }

  /**
   * Leader only: the peers that have sent no message for `downMs`. Inactivity is measured from `since` at the earliest.
   */
  downPeers(downMs: number, since: (id: PeerId) => Instant): DownPeer[] {
    const now = this.#deps.clock.now()
    return this.others.flatMap((peer) => {
      const inactiveMs = now - Math.max(this.#activity.lastSeen(peer.id), since(peer.id))
      return inactiveMs >= downMs ? [{ peer, downSeconds: Math.floor(inactiveMs / 1000) }] : []
    })
  }

  /** Leader only: the peers that need a snapshot, or have a backlog to apply. */
  get pending(): Peer[] {
    return this.others.filter(({ id }) => this.#isPending(id))
  }

  /** Leader only: true for the leader itself, and for a peer that has responded since `since` and needs no snapshot. */
  isHealthy(id: PeerId, since: Instant): boolean {
    const { meta, followers } = this.#replica
    return id === meta.id || (this.#activity.lastSeen(id) >= since && followers.stateOf(id) !== 'needs-snapshot')
  }

  #isPending(id: PeerId): boolean {
    const state = this.#replica.followers.stateOf(id)
    return state === 'needs-snapshot' || state === 'behind'
  }
}
