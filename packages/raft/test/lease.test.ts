import { emptyBytes, InvalidArgumentError, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { Lease, MemoryRaftStorage, SyncNode, VoteHold } from '../src/index.ts'
import { messageOf } from './group.ts'
import { jsonConfChanges } from './json-conf-changes.ts'

const term = 5
const durationMs = 1000
const epochMs = 1_700_000_000_000
/** Both clocks, when they agree. */
const at = (ms: number) => ({ at: ms, unixMs: epochMs + ms })

function leaseFrom(ms: number): Lease {
  const lease = new Lease(durationMs)
  lease.renew(term, at(ms))
  return lease
}

describe('a lease', () => {
  it('lasts for its duration, in its term only', () => {
    expect(leaseFrom(0).isValid(term, at(durationMs - 1))).toBe(true)
    expect(leaseFrom(0).isValid(term, at(durationMs))).toBe(false)
    expect(leaseFrom(0).isValid(term + 1, at(1))).toBe(false)
  })

  it('ends if the monotonic clock has stopped, or the wall clock has stepped back', () => {
    expect(leaseFrom(0).isValid(term, { at: 1, unixMs: epochMs + durationMs })).toBe(false)
    expect(leaseFrom(0).isValid(term, { at: durationMs, unixMs: epochMs - 5000 })).toBe(false)
  })

  it('is shortened by the strictest voter that has responded since its start', () => {
    const lease = leaseFrom(0)
    const strict = { holdMs: 100, respondedAt: 10 }
    const lenient = { holdMs: 500, respondedAt: 20 }
    for (const { holdMs, respondedAt } of [strict, lenient]) lease.limit(holdMs, respondedAt)
    expect(lease.isValid(term, at(strict.holdMs - 1))).toBe(true)
    expect(lease.isValid(term, at(strict.holdMs))).toBe(false)

    // A lease that starts between the two responses is limited only by the later one.
    const renewedAt = 15
    lease.renew(term, at(renewedAt))
    expect(lease.isValid(term, at(renewedAt + lenient.holdMs - 1))).toBe(true)
    expect(lease.isValid(term, at(renewedAt + lenient.holdMs))).toBe(false)
  })

  it('has its whole duration again when it starts after the last such response', () => {
    const lease = leaseFrom(0)
    const [holdMs, respondedAt] = [0, 10]
    lease.limit(holdMs, respondedAt)
    const renewedAt = respondedAt + 1
    lease.renew(term, at(renewedAt))
    expect(lease.isValid(term, at(renewedAt + durationMs - 1))).toBe(true)
  })

  it('cannot be renewed in a term in which it was revoked', () => {
    const lease = leaseFrom(0)
    lease.revoke(term)
    lease.renew(term, at(1))
    expect(lease.isValid(term, at(2))).toBe(false)
  })
})

describe('a vote hold', () => {
  it('is never shortened', () => {
    const hold = new VoteHold({ now: () => 50 })
    hold.extend(100)
    hold.extend(10)
    expect(hold.allowsVote).toBe(false)
    expect(hold.allowsCampaign).toBe(false)
  })

  it('can delay the campaign alone', () => {
    const hold = new VoteHold({ now: () => 50 })
    hold.delayCampaign(100)
    expect(hold.allowsVote).toBe(true)
    expect(hold.allowsCampaign).toBe(false)
  })

  it('needs a clock', () => {
    expect(() => new VoteHold(10 as never)).toThrow(InvalidArgumentError)
  })
})

describe('during its hold, a node', () => {
  function heldNode(voters: number[]): SyncNode {
    const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
    const storage = new MemoryRaftStorage({ index: 1, term: 1, confState, data: emptyBytes })
    const voteHold = new VoteHold({ now: () => 50 })
    voteHold.extend(100)
    const deps = { storage, confChangeCodec: jsonConfChanges, random: seededRandom(1), voteHold }
    return new SyncNode(deps, { id: 1, electionTicks: 10, heartbeatTicks: 1 })
  }

  it('does not campaign', () => {
    const node = heldNode([1, 2, 3])
    node.campaign()
    expect(node.role).toBe('follower')
  })

  it('campaigns if it is the only voter', () => {
    const node = heldNode([1])
    node.campaign()
    expect(node.role).not.toBe('follower')
  })

  it('ignores a vote request even if it is the only voter, because its log may add others', () => {
    const node = heldNode([1])
    const termBefore = node.term
    node.step(messageOf('vote', { from: 2, to: 1, term: termBefore + 1, index: 5, logTerm: 1 }))
    expect(node.term).toBe(termBefore)
  })
})
