import type { Clock, Instant, Peer, Term, Timer } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { FailureDetector } from '../health/failure-detector.ts'
import type { PeerMessage } from '../peer-message.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaTable } from './replica-table.ts'

// Starts the elections that Raft's own timers would start 10 to 20 seconds later. Those timers remain the fallback, and
// `VoteHold` keeps both kinds of election out of a lease.
//
// A replica waits in the queue while it has no leader or a failed one, and a quorum of its voters is available.
// - One voter of each region is preferred, and the others give it a head start. That avoids split votes.
// - A limited number of campaigns is in flight. A false alarm thus costs only those that began before it was cleared.
// - A replica that a client has asked for skips both waits.

export interface FailoverDeps {
  readonly clock: Clock
  readonly replicas: ReplicaTable
  readonly detector: FailureDetector
  /** Runs a timer's callback, and stops the store if it throws. */
  readonly runGuarded: (run: () => void) => void
}

interface Election {
  readonly queuedAt: Instant
  readonly isPreferred: boolean
  isUrgent: boolean
  /** The replica's term when it was queued. */
  readonly term: Term
  attemptCount: number
  firstAttemptAt: Instant | undefined
  attemptedAt: Instant
  /** When the replica last granted another one's pre-vote. */
  yieldedAt: Instant
}

const pollIntervalMs = 10
const maxCampaignsInFlight = 64
/** After this many campaigns, a replica is left to Raft's timers. */
const maxAttempts = 16

/** Elects new leaders for the regions of a store that has failed or restarted. */
export class Failover {
  readonly #deps: FailoverDeps
  readonly #timeoutMs: number
  /** In the order of their turns. */
  #queue = new Map<Replica, Election>()
  readonly #urgent = new Set<Replica>()
  #needsScan = false
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: FailoverDeps, failureTimeoutMs: number) {
    this.#deps = deps
    this.#timeoutMs = failureTimeoutMs
  }

  /** Must be called when the detector's verdicts have changed. */
  onLivenessChange(): void {
    this.#needsScan = true
    this.#schedule()
  }

  /** Must be called when a client needs the leader of this follower's region. */
  onRequest(replica: Replica): void {
    const election = this.#queue.get(replica)
    if (election === undefined) return
    election.isUrgent = true
    this.#urgent.add(replica)
  }

  /** Queues a replica that has no leader. */
  add(replica: Replica): void {
    if (this.#queue.has(replica) || !this.#needsElection(replica)) return
    this.#queue.set(replica, this.#newElection(replica))
    this.#schedule()
  }

  /** Must be called before the replica gets a message. Returns false if the message must be dropped. */
  admit(replica: Replica, { from, message, extra }: PeerMessage): boolean {
    const { detector, clock } = this.#deps
    const { type, term, logTerm, index } = message
    // A leader that is deaf or stalled still sends these. Each would extend the hold, and so keep it in place.
    if (extra === undefined && (type === 'append' || type === 'heartbeat'))
      return !detector.hasFailed(from.storeId, replica.region)
    const isVoteRequest = type === 'pre-vote' || type === 'vote'
    if ((!isVoteRequest && extra !== 'wake-up') || replica.isLeader) return true

    // Only a replica that has stopped being the leader, mostly by a restart, asks for votes or looks for the leader.
    const { leader, node } = replica
    const hasResigned = leader?.id === from.id && (isVoteRequest ? term > replica.term : term >= replica.term)
    if (hasResigned || (isVoteRequest && leader !== undefined && detector.suspects(leader.storeId))) {
      replica.forgetLeader()
      this.add(replica)
    }

    const election = type === 'pre-vote' ? this.#queue.get(replica) : undefined
    if (election === undefined) return true
    // A candidate with a shorter log cannot win, so this replica must not wait for it.
    if (!node.isUpToDate(index, logTerm)) this.onRequest(replica)
    else if (node.role !== 'pre-candidate' && replica.voteHold.allowsVote) election.yieldedAt = clock.now()
    return true
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedule(): void {
    if (this.#isClosed) return
    const { clock, runGuarded } = this.#deps
    this.#timer ??= clock.after(pollIntervalMs, () => {
      this.#timer = undefined
      runGuarded(() => this.#poll())
    })
  }

  #poll(): void {
    if (this.#needsScan) this.#scan()
    const now = this.#deps.clock.now()
    for (const replica of this.#urgent) this.#advance(replica, now)
    let inFlightCount = 0
    for (const replica of this.#queue.keys()) {
      if (this.#advance(replica, now) && ++inFlightCount >= maxCampaignsInFlight) break
    }
    if (this.#queue.size > 0) this.#schedule()
  }

  /** Rebuilds the queue: first the preferred replicas, and among those the regions that were awake. */
  #scan(): void {
    this.#needsScan = false
    const waiting = [...this.#deps.replicas.values()]
      .filter((replica) => this.#needsElection(replica))
      .map((replica) => {
        const election = this.#queue.get(replica) ?? this.#newElection(replica)
        return { replica, election, leaderSeenAt: replica.peerTracker.leaderSeenAt }
      })
      .sort(
        (left, right) =>
          Number(right.election.isPreferred) - Number(left.election.isPreferred) ||
          right.leaderSeenAt - left.leaderSeenAt,
      )
    this.#queue = new Map(waiting.map(({ replica, election }) => [replica, election]))
  }

  /** Campaigns if it is the replica's turn, or removes it from the queue. Returns true if its campaign is in flight. */
  #advance(replica: Replica, now: Instant): boolean {
    const election = this.#queue.get(replica)
    if (election === undefined || election.attemptCount >= maxAttempts || !this.#needsElection(replica)) {
      this.#queue.delete(replica)
      this.#urgent.delete(replica)
      return false
    }

    if (now >= this.#dueAt(replica, election)) {
      election.attemptCount++
      election.firstAttemptAt ??= now
      election.attemptedAt = now
      replica.forgetLeader()
      replica.campaign('failover')
    }
    // A campaign counts for half a timeout at most, so that one which cannot win does not hold up the other regions.
    return election.firstAttemptAt !== undefined && now - election.firstAttemptAt < this.#timeoutMs / 2
  }

  /** The earliest time of the replica's next campaign. */
  #dueAt({ voteHold, term, termStartedAt }: Replica, election: Election): Instant {
    const timeoutMs = this.#timeoutMs
    const headStartMs = election.isPreferred || election.isUrgent ? 0 : timeoutMs / 4
    return Math.max(
      Math.max(election.queuedAt, voteHold.campaignAt) + headStartMs,
      // A pre-vote that arrives during a hold is ignored, so the first retry comes early.
      election.attemptedAt + Math.min(timeoutMs / 2, (timeoutMs / 32) * 2 ** election.attemptCount),
      // A replica that has granted a pre-vote waits for the vote request. If both campaigned, they could split the vote.
      election.yieldedAt + timeoutMs / 4,
      // A new term gets time for its votes, which take two synced writes. That time doubles with each term that fails.
      termStartedAt + (timeoutMs / 2) * 2 ** Math.max(0, term - election.term - 1),
    )
  }

  #needsElection({ stopped, hasData, isLeader, meta, leader, region }: Replica): boolean {
    const { detector } = this.#deps
    if (isLeader || stopped !== undefined || !hasData || meta.role === 'learner') return false
    if (!detector.acceptsLeaders(meta.storeId)) return false
    if (leader !== undefined) return detector.hasFailed(leader.storeId, region)
    return formsQuorum(region, ({ storeId }) => detector.isAvailable(storeId))
  }

  #newElection(replica: Replica): Election {
    return {
      queuedAt: this.#deps.clock.now(),
      isPreferred: this.#preferredVoter(replica)?.id === replica.meta.id,
      isUrgent: false,
      term: replica.term,
      attemptCount: 0,
      firstAttemptAt: undefined,
      attemptedAt: Number.NEGATIVE_INFINITY,
      yieldedAt: Number.NEGATIVE_INFINITY,
    }
  }

  /** Spreads the regions over the voters whose stores are normal, or else over all that are available. */
  #preferredVoter({ region }: Replica): Peer | undefined {
    const { detector } = this.#deps
    const available = region.peers.filter(({ role, storeId }) => role !== 'learner' && detector.isAvailable(storeId))
    const normal = available.filter(({ storeId }) => detector.livenessOf(storeId) === 'normal')
    const voters = normal.length > 0 ? normal : available
    // Region ids have a regular stride, because the ids of their peers lie in between. So they are hashed first.
    return voters[(Math.imul(region.id, 0x9e3779b1) >>> 16) % voters.length]
  }
}
