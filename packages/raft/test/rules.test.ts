import { describe, expect, it } from 'vitest'
import { electionTicks, Group, messageOf, text } from './group.ts'

describe('elections (Raft paper, sections 5.2 and 5.4.1)', () => {
  it('allow a node one vote per term, which it repeats for the same candidate', () => {
    const group = new Group(5)
    const voter = group.node(1)
    const voteRequest = (from: number) => messageOf('vote', { from, to: 1, term: 5, index: 1, logTerm: 1 })
    voter.step(voteRequest(2))
    voter.step(voteRequest(3))
    voter.step(voteRequest(2))
    const responses = voter.ready().messages.map(({ to, reject }) => `${to} ${reject ? 'no' : 'yes'}`)
    expect(responses).toEqual(['2 yes', '3 no', '2 yes'])
  })

  it('are not won with a log that lacks what a voter has', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(3)
    group.node(1).propose(text('x'))
    group.run()
    group.isolated.clear()
    group.isolated.add(1)
    group.elect(3)
    expect(group.node(3).role).not.toBe('leader')
    group.elect(2)
    expect(group.node(2).role).toBe('leader')
    expect(group.members.get(3)!.applied).toEqual(['x'])
  })

  it('do not disrupt a group with a healthy leader, with pre-vote and check-quorum', () => {
    const group = new Group(3, { preVote: true, checkQuorum: true })
    group.elect(1)
    const { term } = group.node(1)
    group.isolated.add(3)
    group.tick(3, { times: 5 * electionTicks })
    expect(group.node(3).term).toBe(term)
    group.isolated.clear()
    group.tick(1, { times: 2 })
    expect(group.node(1).role).toBe('leader')
    expect(group.node(3).leader).toBe(1)
  })

  it.each([
    { avoidSplitVotes: false, roles: ['candidate', 'candidate'] },
    { avoidSplitVotes: true, roles: ['follower', 'leader'] },
  ])(
    'end with the roles $roles when two of three nodes campaign simultaneously, with avoidSplitVotes $avoidSplitVotes',
    ({ avoidSplitVotes, roles }) => {
      const group = new Group(3, { preVote: true, avoidSplitVotes })
      group.isolated.add(3)
      for (const id of [1, 2]) {
        group.slow.add(id)
        group.node(id).campaign()
      }
      group.run()
      // The messages of the two nodes cross in every round.
      while (group.held.length > 0) {
        for (const message of group.held.splice(0)) group.node(message.to).step(message)
        group.run()
      }
      expect([group.node(1).role, group.node(2).role]).toEqual(roles)
    },
  )

  it('are left to the node that campaigned first, with avoidSplitVotes', () => {
    const group = new Group(3, { preVote: true, avoidSplitVotes: true })
    group.isolated.add(3)
    group.slow.add(1)
    // Node 2 would campaign after two ticks, but granting a pre-vote makes it wait for two election timeouts.
    group.node(2).electionTimeout = 2
    group.elect(1)
    group.tick(2, { times: 2 * electionTicks - 1 })
    expect(group.node(2).role).toBe('follower')
    // Node 1 does not respond, so node 2 does not wait for longer.
    group.tick(2)
    expect(group.node(2).role).toBe('pre-candidate')
  })

  it('are won by a node whose first request was too early, as soon as the other one also loses the leader', () => {
    const group = new Group(3, { preVote: true, checkQuorum: true, avoidSplitVotes: true })
    group.elect(3)
    group.isolated.add(3)
    // Node 1 has not ticked, so it still trusts the leader and grants no pre-vote.
    group.tick(2, { times: 2 * electionTicks })
    expect(group.node(2).role).toBe('pre-candidate')
    group.tick(1, { times: electionTicks })
    group.tick(2)
    expect(group.node(2).role).toBe('leader')
  })

  it('depose a leader whose quorum is inactive', () => {
    const group = new Group(3, { checkQuorum: true })
    group.elect(1)
    group.isolated.add(1)
    group.tick(1, { times: 2 * electionTicks })
    expect(group.node(1).role).toBe('follower')
  })
})

describe('replication (Raft paper, sections 5.3 and 5.4.2)', () => {
  it("replaces uncommitted entries with the leader's", () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(1)
    for (const word of ['a', 'b', 'c']) group.node(1).propose(text(word))
    group.run()
    group.elect(2)
    group.node(2).propose(text('z'))
    group.run()
    group.isolated.clear()
    group.tick(2, { times: 3 })
    expect(group.log(1)).toEqual(group.log(2))
    expect(group.members.get(1)!.applied).toEqual(['z'])
  })

  it('commits an entry of an earlier term only with one of its own', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(2).add(3)
    group.node(1).propose(text('old'))
    group.run()
    const leader = group.node(1)
    const { committed, lastIndex: old } = leader.status
    expect(committed).toBe(old - 1)
    // Node 1 is deposed and elected again. The test injects the responses of the other nodes.
    leader.step(messageOf('heartbeat', { from: 3, to: 1, term: 9 }))
    group.elect(1)
    const { term } = leader
    leader.step(messageOf('vote-response', { from: 2, to: 1, term }))
    group.run()
    expect(leader.role).toBe('leader')
    for (const from of [2, 3]) leader.step(messageOf('append-response', { from, to: 1, term, index: old }))
    group.run()
    expect(leader.status.committed, 'although all nodes have the old entry').toBe(committed)

    leader.step(messageOf('append-response', { from: 2, to: 1, term, index: old + 1 }))
    group.run()
    expect(leader.status.committed).toBe(old + 1)
    expect(group.members.get(1)!.applied).toEqual(['old'])
  })

  it('finds where two logs diverge with one probe per term', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(1)
    for (let count = 0; count < 100; count++) group.node(1).propose(text(`lost ${count}`))
    group.run()
    group.elect(2)
    for (let count = 0; count < 100; count++) group.node(2).propose(text(`kept ${count}`))
    group.run()
    group.sent.length = 0
    group.isolated.clear()
    group.tick(2, { times: 3 })
    const rejections = group.sent.filter(({ type, reject }) => type === 'append-response' && reject)
    expect(rejections.length, 'probes for 100 divergent entries').toBeLessThan(4)
    expect(group.log(1)).toEqual(group.log(2))
  })
})

describe('leader optimizations (Raft dissertation, section 10.2)', () => {
  /** The number of entries in each append that was sent to the node. */
  const appendsTo = (group: Group, id: number) =>
    group.sent.filter(({ type, to }) => type === 'append' && to === id).map(({ entries }) => entries.length)

  it('batch entries that are proposed together into one append', () => {
    const group = new Group(3)
    group.elect(1)
    group.sent.length = 0
    group.node(1).proposeAll(['a', 'b', 'c'].map(text))
    group.run()
    // The second append only carries the new commit index.
    expect(appendsTo(group, 2)).toEqual([3, 0])
    expect(group.members.get(2)!.applied).toEqual(['a', 'b', 'c'])
  })

  it('piggyback the commit index on the next append or heartbeat, with skipBroadcastCommit', () => {
    for (const skipBroadcastCommit of [false, true]) {
      const group = new Group(3, { skipBroadcastCommit })
      group.elect(1)
      group.sent.length = 0
      group.slow.add(1)
      group.node(1).propose(text('a'))
      group.run()
      const responsesToA = group.held.splice(0)
      group.node(1).propose(text('b'))
      group.run()

      // The commit of `a` causes an empty append, unless it is skipped.
      for (const response of responsesToA) group.node(1).step(response)
      expect(group.node(1).status.committed).toBe(group.node(1).lastIndex - 1)
      group.run()
      expect(appendsTo(group, 2)).toEqual(skipBroadcastCommit ? [1, 1] : [1, 1, 0])

      // Both entries are committed. Without the broadcast, the followers learn that only from a heartbeat.
      group.slow.clear()
      for (const response of group.held) group.node(1).step(response)
      group.run()
      const expected = skipBroadcastCommit ? [] : ['a', 'b']
      for (const id of [2, 3]) expect(group.members.get(id)!.applied).toEqual(expected)
      group.node(1).ping()
      group.run()
      for (const id of [2, 3]) expect(group.members.get(id)!.applied).toEqual(['a', 'b'])

      // The append of `d` carries the commit of `c`.
      for (const word of ['c', 'd']) {
        group.node(1).propose(text(word))
        group.run()
      }
      expect(group.members.get(2)!.applied).toEqual(skipBroadcastCommit ? ['a', 'b', 'c'] : ['a', 'b', 'c', 'd'])
    }
  })

  it('still broadcast a commit that followers are waiting for', () => {
    const group = new Group(3, { skipBroadcastCommit: true })
    group.elect(1)
    const appliedBy2 = () => group.members.get(2)!.applied
    const write = (value: string) => {
      group.node(1).propose(text(value))
      group.run()
    }
    write('a')
    expect(appliedBy2()).toEqual([])
    // The entry is committed already, so the followers are notified now.
    group.node(1).expediteCommit(group.node(1).lastIndex)
    group.run()
    expect(appliedBy2()).toEqual(['a'])
    // The followers are notified when the entry is committed.
    group.node(1).propose(text('b'))
    group.node(1).expediteCommit(group.node(1).lastIndex)
    group.run()
    expect(appliedBy2()).toEqual(['a', 'b'])
    write('c')
    expect(appliedBy2()).toEqual(['a', 'b'])
    // A read at a follower needs all that is committed.
    group.node(2).readIndex(text('r'))
    group.run()
    expect(appliedBy2()).toEqual(['a', 'b', 'c'])
  })
})

describe('reads (Raft dissertation, section 6.4)', () => {
  it('wait for a majority to acknowledge the leader after the request', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(2).add(3)
    const leader = group.node(1)
    leader.readIndex(text('r'))
    while (leader.hasReady) {
      expect(leader.ready().readStates).toEqual([])
      leader.advance()
    }

    // The next heartbeat repeats the read's context, and one response to it completes the majority.
    group.isolated.clear()
    group.node(1).tick()
    const { committed } = leader.status
    leader.step(
      messageOf('heartbeat-response', {
        from: 2,
        to: 1,
        term: leader.term,
        context: contextOf(leader.ready().messages),
      }),
    )
    leader.advance()
    expect(leader.ready().readStates).toEqual([{ index: committed, context: text('r') }])
  })
})

const contextOf = (messages: readonly { readonly type: string; readonly context: Uint8Array }[]) =>
  messages.find(({ type }) => type === 'heartbeat')!.context

describe('an invalid call', () => {
  it('is rejected with a specific error', () => {
    const group = new Group(3)
    expect(() => group.node(1).step(messageOf('hup', { from: 2, to: 1, term: 0 }))).toThrow(
      expect.objectContaining({ code: 'RAFT_LOCAL_MESSAGE' }),
    )
    expect(() => group.node(1).propose(text('x'))).toThrow(expect.objectContaining({ code: 'RAFT_PROPOSAL_DROPPED' }))
  })
})
