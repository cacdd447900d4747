import type { LogIndex } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'

export type VoteResult = 'pending' | 'lost' | 'won'

/**
 * A set of voters. A vote in an empty set always counts as won, so that an empty `outgoing` set in {@link JointVoters}
 * does not affect the result.
 */
export type Voters = ReadonlySet<NodeId>

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/**
 * The highest index that a majority of `voters` has acknowledged. `acked` returns the index of each voter; `undefined`
 * counts as 0. Infinity when there are no voters. (Raft paper, section 5.3: an entry is committed once it is on a
 * majority of the servers.)
 */
export function majorityCommittedIndex(voters: Voters, acked: (id: NodeId) => LogIndex | undefined): LogIndex {
  if (voters.size === 0) return Number.POSITIVE_INFINITY
  const indexes: LogIndex[] = []
  for (const id of voters) indexes.push(acked(id) ?? 0)
  indexes.sort((left, right) => right - left)
  return indexes[majorityOf(voters.size) - 1]!
}

/** Tallies an election. `votes` holds true (granted) or false (rejected) for each voter that has responded. */
export function majorityVoteResult(voters: Voters, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (voters.size === 0) return 'won'
  let granted = 0
  let missing = 0
  for (const id of voters) {
    const vote = votes.get(id)
    if (vote === undefined) missing++
    else if (vote) granted++
  }
  const needed = majorityOf(voters.size)
  if (granted >= needed) return 'won'
  return granted + missing >= needed ? 'pending' : 'lost'
}
