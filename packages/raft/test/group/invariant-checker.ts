import type { LogIndex, Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { Entry, Message, NodeId, RaftStatus, Voters } from '@stratakv/raft'
import { majorityOf } from '../../src/quorum/majority.ts'
import { type Image, lastIndexOf, termAt } from './disk.ts'

/** What the checker sees of a node. `log` includes writes that are not on the disk yet. */
export interface NodeView {
  readonly status: RaftStatus
  readonly durable: Image
  readonly log: Pick<Image, 'base' | 'entries'>
}

interface Commit {
  readonly entryTerm: Term
  /** Term of the leader that committed the entry. */
  readonly leaderTerm: Term
}

/** Watches all nodes, remembers what they did, and fails when they break a guarantee of Raft. (Raft paper, figure 3.) */
export class InvariantChecker {
  readonly #leaders = new Map<Term, NodeId>()
  /** Contents of each entry and the term of the entry before it, by index and term. */
  readonly #entries = new Map<string, string>()
  readonly #commits = new Map<LogIndex, Commit>()
  readonly #applied = new Map<LogIndex, number>()
  readonly #commitOf = new Map<NodeId, LogIndex>()
  readonly #nodes: () => Iterable<NodeView>
  /** Highest index that any node has applied. This write may have been acknowledged to the client. */
  maxApplied: LogIndex = 0
  maxCommit: LogIndex = 0

  constructor(nodes: () => Iterable<NodeView>) {
    this.#nodes = nodes
  }

  /** Sets the group's initial state. */
  initialize(index: LogIndex, term: Term, digest: number): void {
    this.#commits.set(index, { entryTerm: term, leaderTerm: term })
    this.#applied.set(index, digest)
    this.maxCommit = index
    this.maxApplied = index
  }

  /** Must be called after each call to a node. */
  changed(view: NodeView): void {
    const { id, role, term, committed, applied } = view.status
    assert(committed >= (this.#commitOf.get(id) ?? 0), `node ${id}: the commit index went back to ${committed}`)
    this.#commitOf.set(id, committed)
    assert(applied <= committed, `node ${id}: applied ${applied}, which is not committed`)
    if (role !== 'leader') return
    const leader = this.#leaders.get(term)
    assert(leader === undefined || leader === id, `term ${term} has two leaders: ${leader} and ${id}`)
    if (leader === undefined) {
      this.#leaders.set(term, id)
      for (const [index, commit] of this.#commits) if (commit.leaderTerm < term) this.#hasCommitted(view, index, commit)
    }
    this.#checkQuorumDurable(view)
  }

  /** The node has lost what was not durable. */
  crashed(id: NodeId): void {
    this.#commitOf.delete(id)
  }

  /** Checks entries that a node adds to its log. `termBefore` is the term of the entry before them. (Log matching, by induction.) */
  appended(entries: readonly Entry[], termBefore: Term): void {
    let before = termBefore
    for (const { index, term, type, data } of entries) {
      assert(term >= before, `the terms of a log decrease at ${index}`)
      const text = `${before} ${type} ${String.fromCharCode(...data)}`
      const known = this.#entries.get(`${index}/${term}`)
      assert(known === undefined || known === text, `two logs differ at or before ${index} in term ${term}`)
      this.#entries.set(`${index}/${term}`, text)
      before = term
    }
  }

  /** Checks a node's new commit index against what leaders have committed. */
  checkCommit({ status: { id }, log }: NodeView, commit: LogIndex): void {
    assert(commit <= this.maxCommit, `node ${id}: commit index is ${commit}, which no leader has committed`)
    for (let index = commit; index > log.base.index; index--) {
      const known = this.#commits.get(index)
      if (known === undefined) continue
      assert(termAt(log, index) === known.entryTerm, `node ${id}: another node committed a different entry at ${index}`)
      return
    }
  }

  /** Checks the state machine of a node after it has applied the entry at `index`. */
  applied(id: NodeId, index: LogIndex, digest: number): void {
    const known = this.#applied.get(index)
    assert(known === undefined || known === digest, `node ${id}: state machines differ at ${index}`)
    assert(index <= this.maxCommit, `node ${id}: applied ${index}, which is not committed`)
    this.#applied.set(index, digest)
    this.maxApplied = Math.max(this.maxApplied, index)
  }

  /** Checks a message that leaves a node. What the message acknowledges must be durable there. */
  sent({ type, from, to, term, index, reject }: Message, durable: Image): void {
    if (type !== 'append-response' && type !== 'vote-response') return
    const { hardState } = durable
    assert(
      hardState.term >= term,
      `node ${from}: sent ${type} in term ${term}, but only term ${hardState.term} is durable`,
    )
    if (reject) return
    if (type === 'vote-response') {
      assert(hardState.term > term || hardState.vote === to, `node ${from}: its vote for ${to} is not durable`)
    } else {
      assert(
        lastIndexOf(durable) >= index,
        `node ${from}: acknowledged ${index}, but only ${lastIndexOf(durable)} is durable`,
      )
    }
  }

  /**
   * Checks that a majority of the voters has on disk what a leader has committed. In a joint configuration, a majority of both halves.
   */
  #checkQuorumDurable(view: NodeView): void {
    const { status, log } = view
    const { committed, term, membership, id } = status
    if (committed <= this.maxCommit) return
    // The host does not have these entries yet, so the commit cannot have been reported.
    if (lastIndexOf(log) < committed) return
    const entryTerm = termAt(log, committed)!
    const holders = new Set<NodeId>()
    for (const { status: other, durable } of this.#nodes()) {
      const own = termAt(durable, committed)
      if (own === entryTerm || (own === undefined && durable.base.index > committed)) holders.add(other.id)
    }
    const has = (voters: Voters): boolean =>
      voters.size === 0 || [...voters].filter((voter) => holders.has(voter)).length >= majorityOf(voters.size)
    const { incoming, outgoing } = membership.voters
    assert(has(incoming) && has(outgoing), `node ${id}: ${committed} is committed but not durable on a majority`)
    for (let index = this.maxCommit + 1; index <= committed; index++) {
      const at = termAt(log, index)
      if (at !== undefined) this.#commits.set(index, { entryTerm: at, leaderTerm: term })
    }
    this.maxCommit = committed
    for (const other of this.#nodes()) {
      if (other.status.role !== 'leader' || other.status.term <= term) continue
      this.#hasCommitted(other, committed, { entryTerm, leaderTerm: term })
    }
  }

  #hasCommitted({ status: { id, term }, log }: NodeView, index: LogIndex, { entryTerm }: Commit): void {
    if (index < log.base.index) return
    assert(termAt(log, index) === entryTerm, `node ${id} leads term ${term} without the committed entry ${index}`)
  }
}
