import type { Clock, Instant, LogIndex, Peer, PeerId } from '@stratakv/core'
import type { ReadyNumbersNode } from '@stratakv/raft'
import type { PeerExtra, PeerMessage } from '../peer-message.ts'
import type { ApplyProgress } from '../region-state.ts'
import { extraMessage, type SenderFacts } from './outgoing-message.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { HibernationOptions, ReplicaDeps, ReplicaOptions } from './replica-options.ts'

/** What decides whether a leader may sleep. */
export interface LeaderFacts {
  readonly lastIndex: LogIndex
  readonly committed: LogIndex
  readonly applied: LogIndex
  /** For each member, the last entry that it is known to have. */
  readonly matches: readonly LogIndex[]
  /** True when somebody waits for the leader, or when it does something that needs ticks: a transfer of leadership, a merge, a snapshot. */
  readonly hasWork: boolean
}

/**
 * True when a leader has nothing to send to any member. (TiKV components/raftstore/src/store/hibernate_state.rs and peer.rs,
 * check_before_tick.)
 */
export function mayLeaderSleep({ lastIndex, committed, applied, matches, hasWork }: LeaderFacts): boolean {
  return !hasWork && committed === lastIndex && applied === lastIndex && matches.every((match) => match === lastIndex)
}

/** What decides whether a follower sleeps when its leader asks it to. */
export interface FollowerFacts {
  /** True when the request comes from the leader of the follower's term. */
  readonly isLeadersOfTerm: boolean
  /** Index of the leader's last entry, as the request says. */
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
 * Decides when a replica sleeps. A sleeping replica ignores ticks: it sends nothing and starts no election. Requests and messages wake it.
 *
 * To ignore ticks is safe, because it only makes a replica later: a follower votes later, and a leader steps down later. A follower that wakes
 * without a word of its leader makes up for the ticks that it has ignored. Reads do not rest on ticks. They need the lease, which runs by the clock and ends during the sleep. From then on a read asks the other members, which wakes
 * them.
 */
export class Hibernation {
  readonly #options: HibernationOptions
  /** A leader asks the others to sleep after this many quiet ticks, which is an election timeout. */
  readonly #minQuietTicks: number
  #quietTicks = 0
  #sleptTicks = 0
  #isAsleep = false
  /** True from when a leader asks the others to sleep until it sends them anything else, which wakes them. */
  #isAsking = false
  readonly #agreed = new Set<PeerId>()

  constructor(options: HibernationOptions, electionTicks: number) {
    this.#options = options
    this.#minQuietTicks = electionTicks
  }

  get isAsleep(): boolean {
    return this.#isAsleep
  }

  /** Length of the present sleep, or of the last one. */
  get sleptTicks(): number {
    return this.#sleptTicks
  }

  /** Counts a tick of a sleeping replica. Returns true when it has slept long enough, and wakes. */
  sleepOn(isLeader: boolean): boolean {
    this.#sleptTicks++
    const { staleCheckTicks } = this.#options
    if (this.#sleptTicks < (isLeader ? staleCheckTicks : 2 * staleCheckTicks)) return false
    this.stir()
    return true
  }

  /**
   * Counts a tick of a leader that is awake. Returns true when it should ask the others to sleep. It does not ask while it sends other
   * messages: they could arrive after the question, and wake the receiver.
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
   * To be called when a leader sends heartbeats. They wake the members that have agreed to sleep. If the leader slept in spite of that, these
   * members would miss it and elect another one.
   */
  spoke(): void {
    this.#isAsking = false
  }

  /** A member has agreed to sleep. Returns true when all `others` have, and none of them was woken since. */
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

  /** To be called for each request and message. Returns true when the replica was asleep. */
  stir(): boolean {
    const wasAsleep = this.#isAsleep
    this.#isAsleep = false
    this.#quietTicks = 0
    this.#isAsking = false
    return wasAsleep
  }
}

/** What sleep needs to know about its replica, as it is now. */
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
 * Puts the replicas of an idle region to sleep, and wakes them.
 *
 * When a leader had nothing to do for an election timeout, and every member has its whole log, the leader asks the others to sleep. Each of
 * them sleeps at once and answers. The leader sleeps when all have answered. `stir` and `rouse` wake a replica, and so does a long sleep.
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

  /** When a leader last woke. The silence of other members before that means nothing. */
  get wokenAt(): Instant {
    return this.#wokenAt
  }

  /** To be called for each tick. Returns false when the replica sleeps, and Raft must not count the tick. */
  takesTick(): boolean {
    if (!this.isAsleep) return true
    if (!this.#hibernation.sleepOn(this.#replica.isLeader)) return false
    this.#wake()
    return true
  }

  /** To be called after Raft has counted a tick. */
  ticked(): void {
    const replica = this.#replica
    if (!replica.isLeader) return
    const isSpeaking = replica.node.hasReady
    if (isSpeaking) this.#hibernation.spoke()
    // With a heartbeat at every tick there is no quieter tick to wait for.
    if (this.#hibernation.beQuiet(isSpeaking && this.#speaksRarely, () => this.#mayLeaderSleep)) this.#askOthers()
  }

  /** Wakes a sleeping follower, because a client needs the leader. The follower wakes its leader, or campaigns if that does not answer. */
  rouse(): void {
    if (this.isAsleep) this.stir()
  }

  /** For a leader: makes the member answer now. The leader learns from that whether the member is there, and sends it what it lacks. */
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
   * To be called for each request, and for each message, with its sender. A leader that wakes sends heartbeats to all members. A follower
   * that wakes tells its leader, unless the message came from there.
   */
  stir(from?: PeerId): void {
    if (this.#hibernation.stir() && (from === undefined || from !== this.#replica.node.leader)) this.#wake()
  }

  /** Handles a message about hibernation. */
  heed({ from, message }: PeerMessage, extra: PeerExtra): void {
    const { isLeader, term, node, hasWork } = this.#replica
    if (extra === 'wake-up') {
      // The sender may have been away. With a heartbeat now it hears at once what it lacks.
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
