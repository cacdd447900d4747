import type { Clock, DownPeer, Instant, Peer, PeerId, StoreId } from '@stratakv/core'
import type { Progress, ReadyNumbersNode } from '@stratakv/raft'
import type { PeerMessage } from '../peer-message.ts'
import { HeardPeers } from './heard-peers.ts'
import { extraMessage, type SenderFacts } from './outgoing-message.ts'
import type { ReplicaLog } from './replica-log.ts'

/** What the members need to know of their replica, as it is now. */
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

/** The members of a replica's region, with what the replica has heard of them. */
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

  /** A member of the region, or a peer that has sent a message. A replica that does not know its region yet knows only the latter. */
  byId(id: PeerId): Peer | undefined {
    return this.#replica.region.peers.find((peer) => peer.id === id) ?? this.#heard.peer(id)
  }

  /** All members but the replica itself. */
  get others(): Peer[] {
    const { region, meta } = this.#replica
    return region.peers.filter(({ id }) => id !== meta.id)
  }

  /** For a leader: how far each other member has the log. */
  get othersProgress(): Readonly<Progress>[] {
    const { node, meta } = this.#replica
    return [...node.progress].filter(([id]) => id !== meta.id).map(([, progress]) => progress)
  }

  /** A message of this peer has come. */
  heard(from: Peer): void {
    this.#heard.add(from, this.#deps.clock.now())
  }

  /**
   * For a leader: somebody was told that these members are silent or lack data. Calls `onRecovered` once, when the first of them has answered
   * and lacks no data any more. Replaces an earlier watch.
   */
  watch(unwell: readonly Peer[], onRecovered: () => void): void {
    this.#unwell = unwell.length === 0 ? none : new Set(unwell.map(({ id }) => id))
    this.#onRecovered = onRecovered
  }

  /** For a leader: Raft has taken a message of this member. */
  answered(id: PeerId): void {
    if (!this.#unwell.has(id) || this.#lacksData(id)) return
    this.#unwell = none
    this.#onRecovered()
  }

  /** Messages to that store are being lost. Returns its members. */
  lost(storeId: StoreId): Peer[] {
    const there = this.#replica.region.peers.filter((peer) => peer.storeId === storeId)
    for (const { id } of there) this.#heard.lost(id)
    return there
  }

  /**
   * True when the replica has heard from its leader lately. To know a leader is not enough: a learner never campaigns, and goes on to
   * believe in a leader that is gone. Leaders and sleeping replicas always answer true.
   */
  hearsLeader(maxSilenceMs: number): boolean {
    const { isLeader, isAsleep, node } = this.#replica
    if (isLeader || isAsleep) return true
    const leader = this.byId(node.leader)
    return leader !== undefined && this.#deps.clock.now() - this.#heard.lastAt(leader.id) <= maxSilenceMs
  }

  /** Since when a member has been there without a break, as far as this replica has heard. */
  heardSince(id: PeerId): Instant {
    return this.#heard.since(id)
  }

  /**
   * Sends a message to every other member. A leader answers with what this replica lacks. A store that knows that the region, or this peer,
   * was removed answers with that news.
   */
  ask(): void {
    // An uninitialized replica knows only the peers that have sent it messages.
    const known = this.#replica.region.peers.length > 0 ? this.others : this.#heard.all
    for (const to of known) this.#deps.tell(extraMessage(this.#replica, to, 'wake-up'))
  }

  /**
   * Tells the leader that this replica is there again. After a restart the leader is not known, but it is most likely the member that this
   * replica has voted for.
   */
  greet(): void {
    const elected = this.others.find(({ id }) => id === this.#replica.node.status.vote)
    if (elected === undefined) this.ask()
    else this.#deps.tell(extraMessage(this.#replica, elected, 'wake-up'))
  }

  /** For a leader: the members that have been silent for `downMs`. Their silence before `since` does not count. */
  down(downMs: number, since: Instant): DownPeer[] {
    // The members of a sleeping region are silent on purpose.
    if (this.#replica.isAsleep) return []
    return this.#heard.silent(this.others, this.#deps.clock.now(), since, downMs)
  }

  /** For a leader: the members that need a snapshot, because the log no longer has their next entry. */
  get pending(): Peer[] {
    return this.others.filter(({ id }) => this.#lacksData(id))
  }

  /** For a leader: true for itself, and for a member that has responded since `since` and needs no snapshot. */
  isHealthy(id: PeerId, since: Instant): boolean {
    return id === this.#replica.meta.id || (this.#heard.lastAt(id) >= since && !this.#lacksData(id))
  }

  #lacksData(id: PeerId): boolean {
    const { log, node } = this.#replica
    return (node.progress.get(id)?.match ?? 0) < log.firstIndex() - 1
  }
}
