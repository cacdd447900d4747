// One test for each rule of figure 2 in the Raft paper, in the same order (Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm", extended version, 2014). Section numbers refer to the dissertation (Ongaro, 2014) where it goes further.
import type { Entry, Message } from '@stratakv/raft'
import { describe, expect, it } from 'vitest'
import { electionTicks, Group, messageOf, text } from './group.ts'

const noBytes = new Uint8Array(0)
const entry = (word: string, { index, term }: { index: number; term: number }): Entry => {
  return { type: 'normal', index, term, data: text(word), context: noBytes }
}
/** The data of the entries in a node's log, without the empty ones. */
const words = (group: Group, id: number) =>
  group
    .log(id)
    .filter(({ data }) => data.length > 0)
    .map(({ data }) => new TextDecoder().decode(data))

/** Steps a message into the node and returns its responses. All other nodes are isolated. */
function responsesTo(group: Group, message: Message): Message[] {
  for (const id of group.members.keys()) if (id !== message.to) group.isolated.add(id)
  group.sent.length = 0
  group.node(message.to).step(message)
  group.run()
  return group.sent.splice(0)
}

/** A group whose node 1 has got these uncommitted entries, from index 2 on, from node 2, the leader of `term`. */
function followerWith(data: readonly string[], { term }: { term: number }): Group {
  const group = new Group(3)
  const entries = data.map((word, at) => entry(word, { index: 2 + at, term }))
  responsesTo(group, messageOf('append', { from: 2, to: 1, term, index: 1, logTerm: 1, entries, commit: 1 }))
  return group
}

describe('all servers', () => {
  it('apply committed entries in log order, exactly once', () => {
    const group = new Group(3)
    group.elect(1)
    for (const word of ['a', 'b', 'c']) group.node(1).propose(text(word))
    group.run()
    group.tick(1, { times: 3 })
    for (const { applied } of group.members.values()) expect(applied).toEqual(['a', 'b', 'c'])
  })

  it('become followers on any message with a higher term', () => {
    for (const type of ['append', 'append-response', 'vote', 'heartbeat', 'heartbeat-response'] as const) {
      const group = new Group(3)
      group.elect(1)
      const { term } = group.node(1)
      responsesTo(group, messageOf(type, { from: 3, to: 1, term: term + 4, index: 1, logTerm: 1 }))
      expect(group.node(1).role).toBe('follower')
      expect(group.node(1).term).toBe(term + 4)
    }
  })

  it('ignore requests with a lower term', () => {
    const group = followerWith(['a'], { term: 5 })
    for (const type of ['append', 'heartbeat', 'vote'] as const) {
      const entries = type === 'append' ? [entry('old', { index: 2, term: 4 })] : []
      const responses = responsesTo(
        group,
        messageOf(type, { from: 3, to: 1, term: 4, index: 1, logTerm: 1, entries, commit: 2 }),
      )
      const accepted = responses.filter(({ reject, term }) => !reject && term <= 4)
      expect(accepted, type).toEqual([])
    }
    expect(words(group, 1)).toEqual(['a'])
    expect(group.node(1).leader).toBe(2)
  })
})

describe('a follower', () => {
  it('rejects entries whose predecessor it does not have', () => {
    const group = followerWith(['a'], { term: 2 })
    const beyondItsLog = { index: 3, logTerm: 2 }
    const ofAnotherTerm = { index: 2, logTerm: 3 }
    for (const place of [beyondItsLog, ofAnotherTerm]) {
      const entries = [entry('b', { index: place.index + 1, term: 3 })]
      const [response] = responsesTo(
        group,
        messageOf('append', { from: 2, to: 1, term: 3, ...place, entries, commit: 4 }),
      )
      expect(response).toMatchObject({ type: 'append-response', reject: true })
    }
    expect(words(group, 1)).toEqual(['a'])
    expect(group.node(1).status.committed).toBe(1)
  })

  it('drops an entry that conflicts with a new one, and all that follow it', () => {
    const group = followerWith(['a', 'b', 'c'], { term: 2 })
    responsesTo(
      group,
      messageOf('append', {
        from: 3,
        to: 1,
        term: 3,
        index: 2,
        logTerm: 2,
        entries: [entry('x', { index: 3, term: 3 })],
        commit: 1,
      }),
    )
    expect(words(group, 1)).toEqual(['a', 'x'])
  })

  it('does not truncate its log on a duplicate append, which may be stale', () => {
    const group = followerWith(['a', 'b', 'c'], { term: 2 })
    const [response] = responsesTo(
      group,
      messageOf('append', {
        from: 2,
        to: 1,
        term: 2,
        index: 1,
        logTerm: 1,
        entries: [entry('a', { index: 2, term: 2 })],
        commit: 1,
      }),
    )
    expect(response).toMatchObject({ reject: false, index: 2 })
    expect(words(group, 1)).toEqual(['a', 'b', 'c'])
  })

  it("commits no further than the leader's commit index and the last matching entry", () => {
    const group = followerWith(['a', 'b', 'c'], { term: 2 })
    const [a, b, c] = group.log(1) as [Entry, Entry, Entry]
    const append = (entries: readonly Entry[], { commit }: { commit: number }) =>
      responsesTo(group, messageOf('append', { from: 2, to: 1, term: 2, index: 1, logTerm: 1, entries, commit }))

    append([a, b], { commit: 9 })
    expect(group.node(1).status.committed, 'the append says nothing about c').toBe(b.index)
    append([a, b, c], { commit: a.index })
    expect(group.node(1).status.committed, 'neither forward to c, nor back to a').toBe(b.index)
  })

  it("campaigns after a timeout unless a leader's message or its own vote resets it", () => {
    const group = new Group(3)
    group.isolated.add(2).add(3)
    const waitAlmostTimeout = () => {
      // A reset draws a new random timeout, so it is fixed again each time.
      group.node(1).electionTimeout = electionTicks
      group.tick(1, { times: electionTicks - 1 })
    }

    waitAlmostTimeout()
    group.node(1).step(messageOf('heartbeat', { from: 2, to: 1, term: 2 }))
    waitAlmostTimeout()
    group.node(1).step(messageOf('vote', { from: 3, to: 1, term: 3, index: 1, logTerm: 1 }))
    waitAlmostTimeout()
    expect(group.node(1).role).toBe('follower')

    group.tick(1)
    expect(group.node(1).role).toBe('candidate')
  })

  it('grants at most one vote per term, even across a restart', () => {
    const group = new Group(3)
    const requestVote = (from: number) =>
      responsesTo(group, messageOf('vote', { from, to: 1, term: 4, index: 1, logTerm: 1 }))
    expect(requestVote(2)).toMatchObject([{ to: 2, reject: false }])

    group.restart(1)
    expect(requestVote(3)).toMatchObject([{ to: 3, reject: true }])
    expect(requestVote(2)).toMatchObject([{ to: 2, reject: false }])
  })
})

describe('a candidate', () => {
  it('votes for itself in a new term and requests votes from all others', () => {
    const group = new Group(5)
    const { term } = group.node(1)
    for (const id of [2, 3, 4, 5]) group.isolated.add(id)
    group.node(1).campaign()
    group.run()
    const requests = group.sent.filter(({ type }) => type === 'vote')
    expect(requests.map(({ to }) => to).sort()).toEqual([2, 3, 4, 5])
    for (const message of requests) expect(message).toMatchObject({ term: term + 1, index: 1, logTerm: 1 })
    expect(group.node(1).status.vote).toBe(1)
  })

  it('becomes leader with the votes of a majority, and not with fewer', () => {
    // With its own vote, two more make three of five.
    for (const granted of [1, 2]) {
      const group = new Group(5)
      for (const id of [2, 3, 4, 5]) group.isolated.add(id)
      group.node(1).campaign()
      group.run()
      const { term } = group.node(1)
      for (let from = 2; from < 2 + granted; from++)
        group.node(1).step(messageOf('vote-response', { from, to: 1, term }))
      expect(group.node(1).role).toBe(granted === 2 ? 'leader' : 'candidate')
    }
  })

  it('follows a leader of its term', () => {
    const group = new Group(3)
    group.isolated.add(2).add(3)
    group.node(1).campaign()
    group.run()
    const { term } = group.node(1)
    responsesTo(group, messageOf('append', { from: 3, to: 1, term, index: 1, logTerm: 1 }))
    expect(group.node(1)).toMatchObject({ role: 'follower', leader: 3, term })
  })

  it('campaigns again after a randomized timeout if there is no winner', () => {
    const group = new Group(3)
    group.isolated.add(2).add(3)
    group.node(1).campaign()
    group.run()
    const waited: number[] = []
    for (let round = 0; round < 200; round++) {
      const { term } = group.node(1)
      let ticks = 0
      while (group.node(1).term === term) {
        group.tick(1)
        ticks++
      }
      waited.push(ticks)
    }
    expect(Math.min(...waited)).toBe(electionTicks)
    expect(Math.max(...waited)).toBe(2 * electionTicks - 1)
    expect(new Set(waited).size).toBe(electionTicks)
  })
})

describe('a leader', () => {
  it('appends an empty entry of its term (dissertation, section 6.4), and replicates it to all', () => {
    const group = new Group(3)
    group.elect(1)
    const { term } = group.node(1)
    expect(group.log(1).at(-1)).toMatchObject({ term, data: noBytes })
    const first = group.sent.filter(({ type, entries }) => type === 'append' && entries.length === 1)
    expect(first.map(({ to }) => to)).toEqual([2, 3])
  })

  it('sends heartbeats to all while it is idle', () => {
    const group = new Group(3)
    group.elect(1)
    group.sent.length = 0
    group.tick(1)
    expect(group.sent.filter(({ type }) => type === 'heartbeat').map(({ to }) => to)).toEqual([2, 3])
  })

  it('never overwrites its own log', () => {
    const group = new Group(3)
    group.elect(1)
    group.node(1).propose(text('a'))
    group.run()
    const before = group.log(1)
    const { term, lastIndex } = group.node(1)
    responsesTo(
      group,
      messageOf('append-response', { from: 2, to: 1, term, index: lastIndex, reject: true, rejectHint: 1 }),
    )
    group.isolated.clear()
    group.tick(1, { times: 3 })
    expect(group.log(1)).toEqual(before)
  })

  it('backs off after a rejected append until the logs match, then replicates the rest', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(3)
    for (const word of ['a', 'b', 'c', 'd']) group.node(1).propose(text(word))
    group.run()
    group.isolated.clear()
    group.tick(1, { times: 4 })

    const rejections = group.sent.filter(({ type, from, reject }) => type === 'append-response' && from === 3 && reject)
    expect(rejections).not.toEqual([])
    expect(words(group, 3)).toEqual(['a', 'b', 'c', 'd'])
  })

  it('commits when a majority has an entry, and notifies the others', () => {
    const group = new Group(5)
    group.elect(1)
    for (const id of [3, 4, 5]) group.isolated.add(id)
    group.node(1).propose(text('a'))
    group.run()
    const { lastIndex } = group.node(1)
    expect(group.node(1).status.committed, 'with the entry on two of five').toBe(lastIndex - 1)
    group.isolated.delete(3)
    group.tick(1, { times: 2 })
    expect(group.node(1).status.committed, 'with the entry on three of five').toBe(lastIndex)
    expect(group.members.get(2)!.applied).toEqual(['a'])
  })

  it('drops proposals during a leader transfer, and aborts it if the target does not respond (dissertation, section 3.10)', () => {
    const group = new Group(3)
    group.elect(1)
    group.isolated.add(2)
    group.node(1).transferLeader(2)
    expect(() => group.node(1).propose(text('x'))).toThrow(expect.objectContaining({ code: 'RAFT_PROPOSAL_DROPPED' }))
    group.tick(1, { times: electionTicks })
    group.node(1).propose(text('y'))
    group.run()
    expect(group.node(1).role).toBe('leader')
    expect(group.members.get(3)!.applied).toEqual(['y'])
  })

  it('transfers leadership to a caught-up node, which is elected immediately', () => {
    const group = new Group(3)
    group.elect(1)
    group.node(1).propose(text('a'))
    group.run()
    group.node(1).transferLeader(2)
    group.run()
    expect(group.node(2).role).toBe('leader')
    expect(group.node(1)).toMatchObject({ role: 'follower', leader: 2 })
  })
})
