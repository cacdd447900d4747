import type { Clock, Instant, LogIndex, Peer, PeerId } from '@stratakv/core'
import type { ReadyNumbersNode } from '@stratakv/raft'
import type { PeerExtra, PeerMessage } from '../peer-message.ts'
import type { ApplyProgress } from '../region-state.ts'
import { extraMessage, type SenderFacts } from './outgoing-message.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { HibernationOptions, ReplicaDeps, ReplicaOptions } from './replica-options.ts'

/** The state that determines whether a leader may hibernate. */
export interface LeaderFacts {
  readonly lastIndex: LogIndex
  readonly committed: LogIndex
  readonly applied: LogIndex
  /** The match index of each peer. */
  readonly matches: readonly LogIndex[]
  /**
   * True if a request is waiting for the leader, or if it is doing something that needs ticks: a leader transfer, a
   * merge or a snapshot.
   */
  readonly hasWork: boolean
}

/**
 * True when a leader has nothing to send to any member. (TiKV components/raftstore/src/store/hibernate_state.rs and peer.rs,
 * check_before_tick.)
 */
export function mayLeaderSleep({ lastIndex, committed, applied, matches, hasWork }: LeaderFacts): boolean {
  return !hasWork && committed === lastIndex && applied === lastIndex && matches.every((match) => match === lastIndex)
}

/** The state that determines whether a follower accepts a hibernate request. */
export interface FollowerFacts {
  /** True when the request comes from the leader of the follower's term. */
  readonly isLeadersOfTerm: boolean
  /** The leader's last index, from the request. */
  readonly leaderLastIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly committed: LogIndex
  readonly hasWork: boolean
}

/** True when a follower has the leader's whole log, and knows that all of it is committed. */
export function mayFollowerSleep(facts: FollowerFacts): boolean {
  const { isLeadersOfTerm, leaderLastIndex, lastIndex, committed, hasWork } = facts
  return isLeadersOfTerm && !hasWork && lastIndex === leaderLastIndex && committed === lastIndex
}

/**
 * The hibernation state machine of a replica. A hibernating replica ignores ticks: it sends nothing and starts no
 * election. Requests and messages wake it up.
 *
 * Ignoring ticks is safe, because it only delays a follower's vote or a leader's step-down. A follower that is woken by
 * anything but its leader catches up on the ticks that it ignored. Reads do not depend on ticks but on the lease, which
 * follows the clock and expires during hibernation. A later read needs ReadIndex, which wakes up the other peers.
 */
export class Hibernation {
  readonly #options: HibernationOptions
  /** A leader sends hibernate requests after this many idle ticks, which is one election timeout. */
  readonly #minQuietTicks: number
  #quietTicks = 0
  #sleptTicks = 0
  #isAsleep = false
  /** True from when a leader sends hibernate requests until it sends anything else, which wakes up the receivers. */
  #isAsking = false
  readonly #agreed = new Set<PeerId>()

  constructor(options: HibernationOptions, electionTicks: number) {
    this.#options = options
    this.#minQuietTicks = electionTicks
  }

  get isAsleep(): boolean {
    return this.#isAsleep
  }

  /** Length of the current or last hibernation. */
  get sleptTicks(): number {
    return this.#sleptTicks
  }

  /** Counts a tick during hibernation. Returns true if the stale check is due, which wakes up the replica. */
  sleepOn(isLeader: boolean): boolean {
    this.#sleptTicks++
    const { staleCheckTicks } = this.#options
    if (this.#sleptTicks < (isLeader ? staleCheckTicks : 2 * staleCheckTicks)) return false
    this.stir()
    return true
  }

  /**
   * Counts a tick of an active leader. Returns true if it should send hibernate requests. It does not while it is
   * sending other messages, which could arrive after the request and wake up the receiver.
   */
  beQuiet(isSpeaking: boolean, mayAsk: () => boolean): boolean {
    if (!this.#options.isOn) return false
    if (++this.#quietTicks < this.#minQuietTicks || isSpeaking) return false
    this.#quietTicks = 0
    this.#agreed.clear()
    this.#isAsking = mayAsk()
    return this.#isAsking
  }

  /**
   * Cancels a pending hibernate request, because heartbeats wake up the peers that have agreed. If the leader
   * hibernated anyway, those peers would time out and elect another leader.
   */
  spoke(): void {
    this.#isAsking = false
  }

  /** Records that a peer has agreed to hibernate. Returns true if all `others` have, and none was woken up since. */
  agree(member: PeerId, others: readonly PeerId[]): boolean {
    if (!this.#isAsking) return false
    this.#agreed.add(member)
    return others.every((id) => this.#agreed.has(id))
  }

  sleep(): void {
    this.#isAsleep = true
    this.#sleptTicks = 0
    this.#isAsking = false
  }

  /** Must be called for each request and message. Returns true if the replica was hibernating. */
  stir(): boolean {
    const wasAsleep = this.#isAsleep
    this.#isAsleep = false
    this.#quietTicks = 0
    this.#isAsking = false
    return wasAsleep
  }
}

/** The live replica state that hibernation reads. */
export interface SleepFacts extends SenderFacts {
  readonly isLeader: boolean
  readonly leader: Peer | undefined
  readonly hasWork: boolean
  readonly progress: ApplyProgress
  readonly node: Pick<
    ReadyNumbersNode,
    'leader' | 'status' | 'progress' | 'hasReady' | 'lastIndex' | 'ping' | 'missedTicks'
  >
  readonly log: Pick<ReplicaLog, 'evictTo'>
}

/**
 * Hibernates the replicas of an idle region, and wakes them up.
 *
 * When a leader has been idle for an election timeout and every peer has its whole log, it sends hibernate requests.
 * Each peer hibernates immediately and responds, and the leader hibernates once all have responded. `onActivity`,
 * `wakeUp` and the periodic stale check wake up a replica.
 */
export class ReplicaSleep {
  readonly #replica: SleepFacts
  readonly #clock: Clock
  readonly #deps: Pick<ReplicaDeps, 'tell' | 'onWork'>
  readonly #hibernation: Hibernation
  readonly #speaksRarely: boolean
  #wokenAt: Instant = 0

  constructor(replica: SleepFacts, deps: Pick<ReplicaDeps, 'clock' | 'tell' | 'onWork'>, options: ReplicaOptions) {
    this.#replica = replica
    this.#clock = deps.clock
    this.#deps = deps
    this.#hibernation = new Hibernation(options.hibernation, options.electionTicks)
    this.#speaksRarely = options.heartbeatTicks > 1
  }

  get isAsleep(): boolean {
    return this.#hibernation.isAsleep
  }

  /** When a leader last woke up. Peers are not counted as down for the time before that. */
  get wokenAt(): Instant {
    return this.#wokenAt
  }

  /** Must be called for each tick. Returns false if the replica is hibernating and Raft must not be ticked. */
  takesTick(): boolean {
    if (!this.isAsleep) return true
    if (!this.#hibernation.sleepOn(this.#replica.isLeader)) return false
    this.#wake()
    return true
  }

  /** Must be called after Raft has been ticked. */
  ticked(): void {
    const replica = this.#replica
    if (!replica.isLeader) return
    const isSpeaking = replica.node.hasReady
    if (isSpeaking) this.#hibernation.spoke()
    // With a heartbeat on every tick, there is no idle tick to wait for.
    if (this.#hibernation.beQuiet(isSpeaking && this.#speaksRarely, () => this.#mayLeaderSleep)) this.#askOthers()
  }

  /**
   * Wakes up a hibernating follower because a client needs the leader. The follower wakes up its leader, or campaigns
   * if there is no response.
   */
  rouse(): void {
    if (this.isAsleep) this.stir()
  }

  /**
   * Leader only: sends the peer a heartbeat now. The response shows that the peer is alive, and lets the leader send
   * what it lacks.
   */
  rouseMember(id: PeerId): void {
    if (this.isAsleep) {
      this.stir()
      return
    }
    this.#hibernation.spoke()
    this.#replica.node.ping(id)
    this.#deps.onWork()
  }

  /**
   * Must be called for each request, and for each message with its sender. A leader that wakes up sends heartbeats to
   * all peers. A follower that wakes up notifies its leader, unless the message came from it.
   */
  stir(from?: PeerId): void {
    if (this.#hibernation.stir() && (from === undefined || from !== this.#replica.node.leader)) this.#wake()
  }

  heed({ from, message }: PeerMessage, extra: PeerExtra): void {
    const { isLeader, term, node, hasWork } = this.#replica
    if (extra === 'wake-up') {
      // The sender may have been down. An immediate heartbeat starts its catch-up.
      if (isLeader) this.rouseMember(from.id)
      else this.rouse()
    } else if (extra === 'hibernate-request') {
      const isLeadersOfTerm = !isLeader && message.term === term && node.leader === from.id
      const { lastIndex, committed } = node.status
      if (!mayFollowerSleep({ isLeadersOfTerm, leaderLastIndex: message.index, lastIndex, committed, hasWork })) return
      this.#sleep()
      this.#deps.tell(extraMessage(this.#replica, from, 'hibernate-response'))
    } else if (isLeader && message.term === term && message.index === node.lastIndex) {
      const others = this.#others.map(({ id }) => id)
      if (this.#hibernation.agree(from.id, others) && this.#mayLeaderSleep) this.#sleep()
    }
  }

  #wake(): void {
    const { isLeader, leader, node } = this.#replica
    this.#wokenAt = this.#clock.now()
    if (isLeader) node.ping()
    else {
      // Otherwise a region whose leader is gone would wait for a whole election timeout from now on.
      node.missedTicks(this.#hibernation.sleptTicks)
      if (leader !== undefined) this.#deps.tell(extraMessage(this.#replica, leader, 'wake-up'))
    }
    this.#deps.onWork()
  }

  #sleep(): void {
    const { log, progress } = this.#replica
    this.#hibernation.sleep()
    log.evictTo(progress.applied.index)
  }

  #askOthers(): void {
    const others = this.#others
    if (others.length === 0) this.#sleep()
    for (const to of others) this.#deps.tell(extraMessage(this.#replica, to, 'hibernate-request'))
  }

  get #others(): readonly Peer[] {
    const { region, meta } = this.#replica
    return region.peers.filter(({ id }) => id !== meta.id)
  }

  get #mayLeaderSleep(): boolean {
    const { node, progress, hasWork } = this.#replica
    const { lastIndex, committed, transferee } = node.status
    const matches = [...node.progress.values()].map(({ match }) => match)
    const isBusy = hasWork || transferee !== 0
    return mayLeaderSleep({ lastIndex, committed, applied: progress.applied.index, matches, hasWork: isBusy })
  }
}
