import type { LogIndex } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'
import { majorityCommittedIndex, majorityVoteResult, type VoteResult, type Voters } from './majority.ts'

/**
 * The voters of a group. During a membership change there are two sets, and decisions need a majority of each. Otherwise
 * `outgoing` is empty. (Raft dissertation, section 4.3: joint consensus.)
 */
export interface JointVoters {
  readonly incoming: Voters
  readonly outgoing: Voters
}

export function isJoint(voters: JointVoters): boolean {
  const { outgoing } = voters
  return outgoing.size > 0
}

/** All voters of both sets, ascending. */
export function votersOf(voters: JointVoters): NodeId[] {
  const { incoming, outgoing } = voters
  return [...new Set([...incoming, ...outgoing])].sort((left, right) => left - right)
}

export function isVoter(voters: JointVoters, id: NodeId): boolean {
  const { incoming, outgoing } = voters
  return incoming.has(id) || outgoing.has(id)
}

export function jointCommittedIndex(voters: JointVoters, acked: (id: NodeId) => LogIndex | undefined): LogIndex {
  return Math.min(majorityCommittedIndex(voters.incoming, acked), majorityCommittedIndex(voters.outgoing, acked))
}

export function jointVoteResult(voters: JointVoters, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const incoming = majorityVoteResult(voters.incoming, votes)
  const outgoing = majorityVoteResult(voters.outgoing, votes)
  if (incoming === outgoing) return incoming
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'pending'
}
