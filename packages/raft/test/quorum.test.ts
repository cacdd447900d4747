import { randomBelow } from '@stratakv/core'
import type { JointVoters } from '@stratakv/raft'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { jointCommittedIndex, jointVoteResult } from '../src/quorum/joint.ts'

/** Seeds per test run. To run more, set STRATA_SEED=1..100000. */
const seedCount = 2_000
const ids = [1, 2, 3, 4, 5, 6, 7]

/** Tries every index, from the highest, for one that a majority of both halves has. */
function naiveCommitted({ incoming, outgoing }: JointVoters, acked: ReadonlyMap<number, number>): number {
  for (let index = 20; index > 0; index--) {
    const holds = (half: ReadonlySet<number>) => {
      const count = [...half].filter((id) => (acked.get(id) ?? 0) >= index).length
      return half.size === 0 || count * 2 > half.size
    }
    if (holds(incoming) && holds(outgoing)) return index
  }
  return 0
}

/** Counts the votes twice, assuming that the missing ones are all rejections or all grants. */
function naiveVote({ incoming, outgoing }: JointVoters, votes: ReadonlyMap<number, boolean>): string {
  const wins = (silentVote: boolean) =>
    [incoming, outgoing].every((half) => {
      const count = [...half].filter((id) => votes.get(id) ?? silentVote).length
      return half.size === 0 || count * 2 > half.size
    })
  if (wins(false)) return 'won'
  return wins(true) ? 'pending' : 'lost'
}

describe('joint majorities', () => {
  it('match a naive count', async () => {
    await forSeeds(seedCount, (_seed, random) => {
      const some = () => new Set(ids.filter(() => randomBelow(random, 2) === 0))
      const voters = {
        incoming: new Set([1, ...some()]),
        outgoing: randomBelow(random, 2) === 0 ? some() : new Set<number>(),
      }
      const acked = new Map<number, number>()
      const votes = new Map<number, boolean>()
      for (const id of ids) {
        if (randomBelow(random, 3) > 0) acked.set(id, randomBelow(random, 20))
        if (randomBelow(random, 3) > 0) votes.set(id, randomBelow(random, 2) === 0)
      }
      expect(jointCommittedIndex(voters, (id) => acked.get(id))).toBe(naiveCommitted(voters, acked))
      expect(jointVoteResult(voters, votes)).toBe(naiveVote(voters, votes))
    })
  })
})
