import type { Clock, DownPeer, Instant, LogIndex, Peer, PeerId } from '@stratakv/core'
import { assert, checksInvariants, formsQuorum } from '@stratakv/core/internal'
import type { AsyncReadyNode } from '@stratakv/raft'
import type { ExtraMessageKind, PeerMessage } from '../peer-message.ts'
import type { ApplyState } from '../region-state.ts'
import type { Followers } from './followers.ts'
import { createExtraMessage, type SenderContext } from './outgoing-message.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { HibernationOptions, ReplicaDeps, ReplicaOptions } from './replica-options.ts'

/** The state that determines whether a leader may hibernate. */
export interface LeaderIdleState {
  readonly lastIndex: LogIndex
  readonly committed: LogIndex
  readonly applied: LogIndex
  /** The match index of each peer that is not absent: see {@link ReplicaHibernation}. */
  readonly matches: readonly LogIndex[]
  /**
   * True if a request is waiting for the leader, or if it is doing something that needs ticks: a leader transfer, a
   * merge or a snapshot.
   */
  readonly hasWork: boolean
}

/**
 * True when a leader has nothing to send to any peer. (TiKV components/raftstore/src/store/hibernate_state.rs and
 * peer.rs, check_before_tick.)
 */
export function canLeaderHibernate({ lastIndex, committed, applied, matches, hasWork }: LeaderIdleState): boolean {
  return !hasWork && committed === lastIndex && applied === lastIndex && matches.every((match) => match === lastIndex)
}

/** The state that determines whether a follower accepts a hibernate request. */
export interface FollowerIdleState {
  /** True when the request comes from the leader of the follower's term. */
  readonly isFromCurrentLeader: boolean
  /** The leader's last index, from the request. */
  readonly leaderLastIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly committed: LogIndex
  readonly hasWork: boolean
}

/** True when a follower has the leader's whole log, and knows that all of it is committed. */
export function canFollowerHibernate(context: FollowerIdleState): boolean {
  const { isFromCurrentLeader, leaderLastIndex, lastIndex, committed, hasWork } = context
  return isFromCurrentLeader && !hasWork && lastIndex === leaderLastIndex && committed === lastIndex
}

/** Leaves a whole tick for the responses to the heartbeats that a leader sends when it wakes up. */
const briefIdleTicks = 2

/** A leader goes through these phases in order, and a follower skips `requesting`. Activity returns both to `awake`. */
type HibernatePhase =
  | 'awake'
  /** The leader's hibernate request is pending. Any other message from it wakes up the receivers, and cancels the request. */
  | 'requesting'
  | 'hibernating'

/**
 * The hibernation state machine of a replica. A hibernating replica ignores ticks, so it sends no messages and starts
 * no election. Requests and messages wake it up.
 *
 * Ignoring ticks is safe, because it only delays a follower's vote or a leader's step-down. When a follower is woken by
 * anything other than its leader, the ticks that it ignored are counted toward its election timeout. Reads depend on
 * the lease, not on ticks. The lease is based on the clock and expires during hibernation, so a later read needs
 * ReadIndex, which wakes up the other peers.
 */
export class HibernateState {
  readonly #options: HibernationOptions
  readonly #electionTicks: number
  /** Number of further idle ticks after which a leader sends hibernate requests. */
  #ticksUntilRequest: number
  #hibernatedTicks = 0
  #phase: HibernatePhase = 'awake'
  /** The peers that have agreed to the latest request. It is read only while `requesting`. */
  readonly #agreedPeers = new Set<PeerId>()

  constructor(options: HibernationOptions, electionTicks: number) {
    this.#options = options
    this.#electionTicks = this.#ticksUntilRequest = electionTicks
  }

  get isHibernating(): boolean {
    return this.#phase === 'hibernating'
  }

  /** Duration of the current or last hibernation, in ticks. */
  get hibernatedTicks(): number {
    return this.#hibernatedTicks
  }

  /**
   * Counts a tick during hibernation. If the periodic stale-state check is due (see `staleCheckTicks`), wakes up the
   * replica and returns true.
   */
  tickHibernating(isLeader: boolean): boolean {
    this.#hibernatedTicks++
    const { staleCheckTicks } = this.#options
    if (this.#hibernatedTicks < (isLeader ? staleCheckTicks : 2 * staleCheckTicks)) return false
    this.onActivity()
    return true
  }

  /**
   * Counts a tick of an awake leader. Returns true if the leader should send hibernate requests. Returns false while
   * `isSending` is true, because the Raft messages being sent could arrive after the hibernate request and wake up the
   * receiver.
   */
  tickIdle(isSending: boolean, canRequest: () => boolean): boolean {
    if (checksInvariants) assert(!this.isHibernating, 'a hibernating leader must ignore ticks')
    if (!this.#options.isEnabled) return false
    if (--this.#ticksUntilRequest > 0 || isSending) return false
    this.#ticksUntilRequest = this.#electionTicks
    this.#agreedPeers.clear()
    this.#phase = canRequest() ? 'requesting' : 'awake'
    return this.#phase === 'requesting'
  }

  /**
   * Cancels a pending hibernate request, because heartbeats wake up the peers that have agreed. If the leader
   * hibernated anyway, those peers would time out and elect another leader.
   */
  onHeartbeatSent(): void {
    if (this.#phase === 'requesting') this.#phase = 'awake'
  }

  /**
   * Records that a peer has agreed to hibernate. Returns true if all `others` have agreed and the request is still
   * pending.
   */
  onHibernateResponse(peerId: PeerId, others: readonly PeerId[]): boolean {
    if (this.#phase !== 'requesting') return false
    this.#agreedPeers.add(peerId)
    return others.every((id) => this.#agreedPeers.has(id))
  }

  hibernate(): void {
    this.#phase = 'hibernating'
    this.#hibernatedTicks = 0
  }

  /**
   * Must be called for each request and message. Returns true if the replica was hibernating.
   *
   * A leader normally waits for an idle election timeout. If a single event has ended a long hibernation, it hardly waits:
   * the stale-state check, GC's lock scan and a backup each touch every region once.
   */
  onActivity(): boolean {
    const wasHibernating = this.#phase === 'hibernating'
    const isBrief = wasHibernating && this.#hibernatedTicks >= this.#electionTicks
    this.#phase = 'awake'
    this.#ticksUntilRequest = isBrief ? briefIdleTicks : this.#electionTicks
    return wasHibernating
  }
}

/** The live replica state that hibernation reads. */
export interface HibernationContext extends SenderContext {
  readonly isLeader: boolean
  readonly leader: Peer | undefined
  readonly hasWork: boolean
  readonly progress: ApplyState
  readonly node: Pick<
    AsyncReadyNode,
    'leader' | 'status' | 'progress' | 'hasReady' | 'lastIndex' | 'ping' | 'addMissedTicks'
  >
  readonly log: Pick<PeerStorage, 'evictTo'>
  readonly followers: Pick<Followers, 'stateOf' | 'onHibernate'>
  downPeers(downMs: number): DownPeer[]
}

const noAbsentPeers: ReadonlyMap<PeerId, Instant> = new Map()

/**
 * Hibernates the replicas of an idle region, and wakes them up.
 *
 * When a leader has been idle for an election timeout and every peer has its whole log, it sends hibernate requests.
 * Each peer hibernates immediately and responds, and the leader hibernates once all have responded. `onActivity`,
 * `wakeUp` and the periodic stale-state check wake up a replica.
 *
 * A peer that has not responded for nearly an election timeout is *absent*. A quorum hibernates without it, so that a store
 * that is down does not keep all regions awake. The leader sends it one heartbeat per election timeout, and wakes up when
 * it responds.
 */
export class ReplicaHibernation {
  readonly #replica: HibernationContext
  readonly #clock: Clock
  readonly #deps: Pick<ReplicaDeps, 'send' | 'notifyReady'>
  readonly #state: HibernateState
  readonly #options: ReplicaOptions
  #wokenAt: Instant = 0
  /** The peers that the last hibernate request left out, each with its {@link expectsMessagesSince}. */
  #absentPeers = noAbsentPeers

  constructor(
    replica: HibernationContext,
    deps: Pick<ReplicaDeps, 'clock' | 'send' | 'notifyReady'>,
    options: ReplicaOptions,
  ) {
    this.#replica = replica
    this.#clock = deps.clock
    this.#deps = deps
    this.#state = new HibernateState(options.hibernation, options.electionTicks)
    this.#options = options
  }

  get isHibernating(): boolean {
    return this.#state.isHibernating
  }

  /** Leader only: a peer's inactivity is measured from this time at the earliest, because a hibernating peer sends nothing. */
  expectsMessagesSince(id: PeerId): Instant {
    return this.#absentPeers.get(id) ?? (this.isHibernating ? this.#clock.now() : this.#wokenAt)
  }

  /** Must be called for each tick. Returns false if the replica is hibernating and Raft must not be ticked. */
  shouldTick(): boolean {
    if (!this.isHibernating) return true
    if (this.#state.tickHibernating(this.#replica.isLeader)) {
      this.#resume()
      return true
    }
    if (this.#absentPeers.size > 0 && this.#state.hibernatedTicks % this.#options.electionTicks === 0) {
      for (const id of this.#absentPeers.keys()) this.#replica.node.ping(id)
      this.#deps.notifyReady()
    }
    return false
  }

  /** Must be called after Raft has been ticked. */
  onTick(): void {
    const replica = this.#replica
    if (!replica.isLeader) return
    const isSending = replica.node.hasReady
    if (isSending) this.#state.onHeartbeatSent()
    // Normally the leader sends hibernate requests only on a tick that sends no heartbeat. If every tick sends a
    // heartbeat, there is no such tick, so `isSending` is ignored.
    const canRequest = () => {
      this.#findAbsentPeers()
      return this.#canLeaderHibernate
    }
    if (this.#state.tickIdle(isSending && this.#options.heartbeatTicks > 1, canRequest))
      this.#broadcastHibernateRequest()
  }

  /**
   * Wakes up a hibernating follower because a client needs the leader. The follower sends its leader a wake-up message,
   * and campaigns if the leader does not respond.
   */
  wakeUp(): void {
    if (this.isHibernating) this.onActivity()
  }

  /**
   * Leader only: sends the peer a heartbeat now. The response shows that the peer is alive, and lets the leader send
   * the entries that the peer lacks.
   */
  wakeUpPeer(id: PeerId): void {
    if (this.isHibernating) {
      this.onActivity()
      return
    }
    this.#state.onHeartbeatSent()
    this.#replica.node.ping(id)
    this.#deps.notifyReady()
  }

  /**
   * Must be called for each request, and for each Raft message, with the message's sender as `from`. A leader that
   * wakes up sends heartbeats to all peers. A follower that wakes up notifies its leader, unless the leader sent the
   * message.
   */
  onActivity(from?: PeerId): void {
    if (this.#state.onActivity() && (from === undefined || from !== this.#replica.node.leader)) this.#resume()
  }

  /** Must be called for each Raft message. */
  onRaftMessage({ from, message }: PeerMessage): void {
    // A late heartbeat response must not wake up a hibernating region.
    if (message.type === 'heartbeat-response' && !this.#absentPeers.has(from.id)) return
    this.onActivity(from.id)
    if (this.#absentPeers.has(from.id))
      this.#absentPeers = new Map([...this.#absentPeers].filter(([id]) => id !== from.id))
  }

  onExtraMessage({ from, message }: PeerMessage, extra: ExtraMessageKind): void {
    const { isLeader, term, node, hasWork } = this.#replica
    if (extra === 'wake-up') {
      // The sender may have been down. Send it a heartbeat immediately so that it starts catching up on the log.
      if (isLeader) this.wakeUpPeer(from.id)
      else this.wakeUp()
    } else if (extra === 'hibernate-request') {
      const isFromCurrentLeader = !isLeader && message.term === term && node.leader === from.id
      const { lastIndex, committed } = node.status
      if (!canFollowerHibernate({ isFromCurrentLeader, leaderLastIndex: message.index, lastIndex, committed, hasWork }))
        return
      this.#absentPeers = noAbsentPeers
      this.#hibernate()
      this.#deps.send(createExtraMessage(this.#replica, from, 'hibernate-response'))
    } else if (isLeader && message.term === term && message.index === node.lastIndex) {
      const others = this.#others.map(({ id }) => id)
      if (this.#state.onHibernateResponse(from.id, others) && this.#canLeaderHibernate) this.#hibernate()
    }
  }

  #resume(): void {
    const { isLeader, leader, node } = this.#replica
    this.#wokenAt = this.#clock.now()
    if (isLeader) node.ping()
    else {
      // Catch up on ignored ticks. Otherwise a region that has lost its leader would wait another full election
      // timeout.
      node.addMissedTicks(this.#state.hibernatedTicks)
      if (leader !== undefined) this.#deps.send(createExtraMessage(this.#replica, leader, 'wake-up'))
    }
    this.#deps.notifyReady()
  }

  #hibernate(): void {
    const { log, progress, followers } = this.#replica
    this.#state.hibernate()
    followers.onHibernate()
    log.evictTo(progress.applied.index)
  }

  #broadcastHibernateRequest(): void {
    const others = this.#others
    if (others.length === 0) this.#hibernate()
    for (const to of others) this.#deps.send(createExtraMessage(this.#replica, to, 'hibernate-request'))
  }

  #findAbsentPeers(): void {
    const { electionTicks, baseTickMs } = this.#options
    const absent = this.#replica.downPeers((electionTicks - 1) * baseTickMs).map(({ peer }) => peer.id)
    this.#absentPeers =
      absent.length === 0 ? noAbsentPeers : new Map(absent.map((id) => [id, this.expectsMessagesSince(id)]))
  }

  /** The other peers that are not absent. */
  get #others(): readonly Peer[] {
    const { region, meta } = this.#replica
    return region.peers.filter(({ id }) => id !== meta.id && !this.#absentPeers.has(id))
  }

  get #canLeaderHibernate(): boolean {
    const { region, node, progress, hasWork, followers } = this.#replica
    if (!formsQuorum(region, ({ id }) => !this.#absentPeers.has(id))) return false
    const { lastIndex, committed, transferee } = node.status
    const matches = [...node.progress].filter(([id]) => !this.#absentPeers.has(id)).map(([, { match }]) => match)
    // A follower that is behind would stay pending until the region wakes up.
    const isBusy = hasWork || transferee !== 0 || this.#others.some(({ id }) => followers.stateOf(id) === 'behind')
    return canLeaderHibernate({ lastIndex, committed, applied: progress.applied.index, matches, hasWork: isBusy })
  }
}
