import type { Instant, Term } from '@stratakv/core'
import type { AsyncReadyNode, RaftRole } from '@stratakv/raft'
import type { ElectionCause, ReplicaDeps } from './replica-options.ts'

/** The role of a replica as the store has seen it. It lags behind that of the Raft node until the next Ready. */
export class RoleTracker {
  readonly #node: Pick<AsyncReadyNode, 'term' | 'leader'>
  readonly #deps: Pick<ReplicaDeps, 'clock' | 'onElected'>
  #role: RaftRole = 'follower'
  /** The term and the time of the last election that this replica has won. */
  #election: { readonly term: Term; readonly wonAt: Instant } = { term: 0, wonAt: 0 }
  /** The term of the last Ready, and when the replica was opened or moved to that term. */
  #lastTerm: { readonly term: Term; readonly startedAt: Instant }
  /** What has started the replica's last campaign, until the region has a leader. */
  #electionCause: ElectionCause = 'timeout'

  constructor(node: Pick<AsyncReadyNode, 'term' | 'leader'>, deps: Pick<ReplicaDeps, 'clock' | 'onElected'>) {
    this.#node = node
    this.#deps = deps
    this.#lastTerm = { term: node.term, startedAt: deps.clock.now() }
  }

  get role(): RaftRole {
    return this.#role
  }

  /** Set exactly while `role` is leader. */
  get leaderTerm(): Term | undefined {
    return this.#role === 'leader' ? this.#election.term : undefined
  }

  /** When the replica last became leader. */
  get leaderSince(): Instant {
    return this.#election.wonAt
  }

  /** When the replica was opened, or moved to the Raft node's current term. */
  get termStartedAt(): Instant {
    return this.#node.term === this.#lastTerm.term ? this.#lastTerm.startedAt : this.#deps.clock.now()
  }

  onCampaign(cause: ElectionCause): void {
    this.#electionCause = cause
  }

  /** Must be called when the role, the leader or the term has changed. */
  update(role: RaftRole): void {
    const { term, leader } = this.#node
    this.#lastTerm = { term, startedAt: this.termStartedAt }
    if (role === 'leader' && this.#role !== 'leader') {
      this.#election = { term, wonAt: this.#deps.clock.now() }
      this.#deps.onElected(this.#electionCause)
    }
    if (leader !== 0) this.#electionCause = 'timeout'
    this.#role = role
  }
}
