import type { Clock, DownPeer, Instant, Peer, PeerId, StoreId } from '@stratakv/core'
import type { Progress, ReadyNumbersNode } from '@stratakv/raft'
import type { PeerMessage } from '../peer-message.ts'
import { HeardPeers } from './heard-peers.ts'
import { extraMessage, type SenderFacts } from './outgoing-message.ts'
import type { ReplicaLog } from './replica-log.ts'

/** The live replica state that {@link ReplicaMembers} reads. */
export interface MemberFacts extends SenderFacts {
  readonly isLeader: boolean
  readonly isAsleep: boolean
  readonly log: Pick<ReplicaLog, 'firstIndex'>
  readonly node: ReadyNumbersNode
}

export interface ReplicaMembersDeps {
  readonly clock: Clock
  readonly tell: (message: PeerMessage) => void
}

const none: ReadonlySet<PeerId> = new Set()

/** The peers of a replica's region, and their liveness as seen by that replica. */
export class ReplicaMembers {
  readonly #replica: MemberFacts
  readonly #deps: ReplicaMembersDeps
  readonly #heard = new HeardPeers()
  /** See `watch`. */
  #unwell = none
  #onRecovered = () => {}

  constructor(replica: MemberFacts, deps: ReplicaMembersDeps) {
    this.#replica = replica
    this.#deps = deps
  }

  /**
   * Looks up a member of the region, or a peer that has sent a message. An uninitialized replica knows only the latter.
   */
  byId(id: PeerId): Peer | undefined {
    return this.#replica.region.peers.find((peer) => peer.id === id) ?? this.#heard.peer(id)
  }

  /** All members but the replica itself. */
  get others(): Peer[] {
    const { region, meta } = this.#replica
    return region.peers.filter(({ id }) => id !== meta.id)
  }

  /** Leader only: the replication progress of the other peers. */
  get othersProgress(): Readonly<Progress>[] {
    const { node, meta } = this.#replica
    return [...node.progress].filter(([id]) => id !== meta.id).map(([, progress]) => progress)
  }

  heard(from: Peer): void {
    this.#heard.add(from, this.#deps.clock.now())
  }

  /**
   * Leader only: watches peers that were reported as down or pending. Calls `onRecovered` once, when the first of them
   * has responded and needs no snapshot. Replaces the previous watch.
   */
  watch(unwell: readonly Peer[], onRecovered: () => void): void {
    this.#unwell = unwell.length === 0 ? none : new Set(unwell.map(({ id }) => id))
    this.#onRecovered = onRecovered
  }

  /** Leader only: must be called after Raft has stepped a message from this peer. */
  answered(id: PeerId): void {
    if (!this.#unwell.has(id) || this.#lacksData(id)) return
    this.#unwell = none
    this.#onRecovered()
  }

  /** Marks the peers on an unreachable store as disconnected, and returns them. */
  lost(storeId: StoreId): Peer[] {
    const there = this.#replica.region.peers.filter((peer) => peer.storeId === storeId)
    for (const { id } of there) this.#heard.lost(id)
    return there
  }

  /**
   * True if the replica has recently received a message from its leader. Knowing a leader is not enough: a learner
   * never campaigns, so it keeps the id of a leader that is gone. Always true for leaders and hibernating replicas.
   */
  hearsLeader(maxSilenceMs: number): boolean {
    const { isLeader, isAsleep, node } = this.#replica
    if (isLeader || isAsleep) return true
    const leader = this.byId(node.leader)
    return leader !== undefined && this.#deps.clock.now() - this.#heard.lastAt(leader.id) <= maxSilenceMs
  }

  /** Since when a peer has been continuously reachable from this replica. */
  heardSince(id: PeerId): Instant {
    return this.#heard.since(id)
  }

  /**
   * Sends a wake-up message to every other peer. A leader responds with what this replica lacks. A store that knows
   * that the region or this peer was removed responds with a tombstone message.
   */
  ask(): void {
    // An uninitialized replica knows only the peers that have sent it messages.
    const known = this.#replica.region.peers.length > 0 ? this.others : this.#heard.all
    for (const to of known) this.#deps.tell(extraMessage(this.#replica, to, 'wake-up'))
  }

  /**
   * Notifies the leader that this replica is back. After a restart the leader is unknown, but it is most likely the
   * peer that this replica voted for.
   */
  greet(): void {
    const elected = this.others.find(({ id }) => id === this.#replica.node.status.vote)
    if (elected === undefined) this.ask()
    else this.#deps.tell(extraMessage(this.#replica, elected, 'wake-up'))
  }

  /** Leader only: the peers that have sent nothing for `downMs`. Time before `since` does not count. */
  down(downMs: number, since: Instant): DownPeer[] {
    // The peers of a hibernating region are expected to send nothing.
    if (this.#replica.isAsleep) return []
    return this.#heard.silent(this.others, this.#deps.clock.now(), since, downMs)
  }

  /** Leader only: the peers that need a snapshot, because the log no longer has their next entry. */
  get pending(): Peer[] {
    return this.others.filter(({ id }) => this.#lacksData(id))
  }

  /** Leader only: true for the leader itself, and for a peer that has responded since `since` and needs no snapshot. */
  isHealthy(id: PeerId, since: Instant): boolean {
    return id === this.#replica.meta.id || (this.#heard.lastAt(id) >= since && !this.#lacksData(id))
  }

  #lacksData(id: PeerId): boolean {
    const { log, node } = this.#replica
    return (node.progress.get(id)?.match ?? 0) < log.firstIndex() - 1
  }
}
