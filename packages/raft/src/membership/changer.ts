import type { LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { ConfChangeSingle } from '../conf-change.ts'
import type { ConfState, NodeId } from '../conf-state.ts'
import { Inflights } from '../progress/inflights.ts'
import { Progress } from '../progress/progress.ts'
import { isJoint } from '../quorum/joint.ts'
import { RaftError } from '../raft-error.ts'
import { emptyMembership, type Members } from './membership.ts'

export interface ChangerOptions {
  /** Last index of the log. Probing of a new member starts at this index. */
  readonly lastIndex: LogIndex
  readonly maxInflightCount: number
  readonly maxInflightBytes: number
}

/**
 * Computes a new configuration from a conf change, without modifying its input (etcd's `confchange.Changer`). Adding or
 * removing a single voter may take effect immediately, because old and new majorities always overlap. Any other change
 * of voters needs a joint configuration.
 */
export class MembershipChanger {
  readonly #options: ChangerOptions

  constructor(options: ChangerOptions) {
    this.#options = options
  }

  /**
   * Applies changes without a joint configuration.
   * @throws RAFT_MEMBERSHIP if more than one voter would change, or the configuration is joint
   */
  simple(members: Members, changes: readonly ConfChangeSingle[]): Members {
    if (isJoint(members.membership.voters)) {
      throw new RaftError('RAFT_MEMBERSHIP', "can't apply simple config change in joint config")
    }
    const builder = new MembershipBuilder(members, this.#options)
    builder.apply(changes)
    const before = members.membership.voters.incoming
    const removed = [...before].filter((id) => !builder.incoming.has(id)).length
    const added = [...builder.incoming].filter((id) => !before.has(id)).length
    if (removed + added > 1)
      throw new RaftError('RAFT_MEMBERSHIP', 'more than one voter changed without entering joint config')
    return builder.build()
  }

  /** @throws RAFT_MEMBERSHIP */
  enterJoint(members: Members, changes: readonly ConfChangeSingle[], autoLeave: boolean): Members {
    if (isJoint(members.membership.voters)) throw new RaftError('RAFT_MEMBERSHIP', 'config is already joint')
    if (members.membership.voters.incoming.size === 0) {
      throw new RaftError('RAFT_MEMBERSHIP', "can't make a zero-voter config joint")
    }
    const builder = new MembershipBuilder(members, this.#options)
    builder.outgoing = new Set(builder.incoming)
    builder.apply(changes)
    builder.autoLeave = autoLeave
    return builder.build()
  }

  /** @throws RAFT_MEMBERSHIP */
  leaveJoint(members: Members): Members {
    if (!isJoint(members.membership.voters)) throw new RaftError('RAFT_MEMBERSHIP', "can't leave a non-joint config")
    const builder = new MembershipBuilder(members, this.#options)
    builder.leaveJoint()
    return builder.build()
  }

  /** Rebuilds the membership and each member's progress from a stored `ConfState`. @throws RAFT_MEMBERSHIP */
  restore(state: ConfState): Members {
    const add = (nodeId: NodeId): ConfChangeSingle => ({ type: 'add-node', nodeId })
    const addLearner = (nodeId: NodeId): ConfChangeSingle => ({ type: 'add-learner-node', nodeId })
    const incoming = [...state.voters.map(add), ...[...state.learners, ...state.learnersNext].map(addLearner)]
    let members: Members = { membership: emptyMembership, progress: new Map() }
    if (state.votersOutgoing.length === 0) {
      for (const change of incoming) members = this.simple(members, [change])
      return members
    }
    for (const id of state.votersOutgoing) members = this.simple(members, [add(id)])
    const leaving = state.votersOutgoing.map((nodeId): ConfChangeSingle => ({ type: 'remove-node', nodeId }))
    return this.enterJoint(members, [...leaving, ...incoming], state.autoLeave)
  }
}

/** A mutable copy of a membership, to which changes are applied. */
class MembershipBuilder {
  readonly #options: ChangerOptions
  readonly incoming: Set<NodeId>
  outgoing: Set<NodeId>
  autoLeave: boolean
  readonly #learners: Set<NodeId>
  readonly #learnersNext: Set<NodeId>
  readonly #progress: Map<NodeId, Progress>

  constructor({ membership, progress }: Members, options: ChangerOptions) {
    this.#options = options
    this.incoming = new Set(membership.voters.incoming)
    this.outgoing = new Set(membership.voters.outgoing)
    this.autoLeave = membership.autoLeave
    this.#learners = new Set(membership.learners)
    this.#learnersNext = new Set(membership.learnersNext)
    this.#progress = new Map(progress)
  }

  apply(changes: readonly ConfChangeSingle[]): void {
    for (const { type, nodeId } of changes) {
      // An id of 0 marks a change that the application has cancelled.
      if (nodeId === 0) continue
      if (type === 'add-node') this.#makeVoter(nodeId)
      else if (type === 'add-learner-node') this.#makeLearner(nodeId)
      else if (type === 'remove-node') this.#remove(nodeId)
    }
    if (this.incoming.size === 0) throw new RaftError('RAFT_MEMBERSHIP', 'removed all voters')
  }

  leaveJoint(): void {
    for (const id of this.#learnersNext) {
      this.#learners.add(id)
      this.#mutableProgress(id).isLearner = true
    }
    this.#learnersNext.clear()
    for (const id of this.outgoing) {
      if (!this.incoming.has(id) && !this.#learners.has(id)) this.#progress.delete(id)
    }
    this.outgoing = new Set()
    this.autoLeave = false
  }

  build(): Members {
    for (const id of [...this.incoming, ...this.outgoing, ...this.#learners, ...this.#learnersNext]) {
      assert(this.#progress.has(id), 'every member must have a progress entry')
    }
    for (const id of this.#learners)
      assert(!this.incoming.has(id) && !this.outgoing.has(id), 'a learner must not also be a voter')
    for (const id of this.#learnersNext)
      assert(this.outgoing.has(id), 'learnersNext must be a subset of the outgoing voters')
    return {
      membership: {
        voters: { incoming: this.incoming, outgoing: this.outgoing },
        learners: this.#learners,
        learnersNext: this.#learnersNext,
        autoLeave: this.autoLeave,
      },
      progress: this.#progress,
    }
  }

  #makeVoter(id: NodeId): void {
    if (!this.#progress.has(id)) this.#initProgress(id, false)
    else this.#mutableProgress(id).isLearner = false
    this.#learners.delete(id)
    this.#learnersNext.delete(id)
    this.incoming.add(id)
  }

  #makeLearner(id: NodeId): void {
    const existing = this.#progress.get(id)
    if (existing === undefined) {
      this.#initProgress(id, true)
      this.#learners.add(id)
      return
    }
    if (existing.isLearner) return
    this.#remove(id)
    this.#progress.set(id, existing)
    // A node that is still an outgoing voter becomes a learner only when the group leaves the joint configuration.
    if (this.outgoing.has(id)) this.#learnersNext.add(id)
    else {
      this.#mutableProgress(id).isLearner = true
      this.#learners.add(id)
    }
  }

  #remove(id: NodeId): void {
    if (!this.#progress.has(id)) return
    this.incoming.delete(id)
    this.#learners.delete(id)
    this.#learnersNext.delete(id)
    if (!this.outgoing.has(id)) this.#progress.delete(id)
  }

  #initProgress(id: NodeId, isLearner: boolean): void {
    const { lastIndex, maxInflightCount, maxInflightBytes } = this.#options
    this.#progress.set(
      id,
      new Progress({
        match: 0,
        next: Math.max(lastIndex, 1),
        isLearner,
        // Keeps the next quorum check from counting a new member as inactive.
        isRecentlyActive: true,
        inflights: new Inflights(maxInflightCount, maxInflightBytes),
      }),
    )
  }

  /** Replaces a member's progress with a mutable copy, because the original belongs to the old membership. */
  #mutableProgress(id: NodeId): Progress {
    const copy = this.#progress.get(id)!.copy()
    this.#progress.set(id, copy)
    return copy
  }
}
