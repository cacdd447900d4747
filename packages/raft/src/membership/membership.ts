import type { ConfState, NodeId } from '../conf-state.ts'
import type { Progress } from '../progress/progress.ts'
import { isJoint, type JointVoters } from '../quorum/joint.ts'

/** The members of a group. No id is both a voter and a learner. */
export interface Membership {
  readonly voters: JointVoters
  readonly learners: ReadonlySet<NodeId>
  /** Outgoing voters that become learners when the group leaves the joint configuration. */
  readonly learnersNext: ReadonlySet<NodeId>
  readonly autoLeave: boolean
}

/** A membership with the replication progress of each member. */
export interface Members {
  readonly membership: Membership
  readonly progress: ReadonlyMap<NodeId, Progress>
}

export const emptyMembership: Membership = {
  voters: { incoming: new Set(), outgoing: new Set() },
  learners: new Set(),
  learnersNext: new Set(),
  autoLeave: false,
}

export function confStateOf(membership: Membership): ConfState {
  const { voters, learners, learnersNext, autoLeave } = membership
  return {
    voters: sortedIds(voters.incoming),
    learners: sortedIds(learners),
    votersOutgoing: isJoint(voters) ? sortedIds(voters.outgoing) : [],
    learnersNext: sortedIds(learnersNext),
    autoLeave,
  }
}

export function sortedIds(ids: Iterable<NodeId>): NodeId[] {
  return [...ids].sort((left, right) => left - right)
}
