import { expect, it } from 'vitest'
import { Group, messageOf } from './group.ts'

it('a follower that requests a snapshot neither accepts nor acknowledges a snapshot that is behind its log', () => {
  const group = new Group(3, { needsSnapshot: true })
  const { storage } = group.members.get(2)!
  const old = storage.snapshot()
  storage.applySnapshot({ ...old, index: 5 })
  group.restart(2)
  const node = group.node(2)
  node.step(messageOf('snapshot', { from: 1, to: 2, term: 2, snapshot: old }))
  node.step(messageOf('append', { from: 1, to: 2, term: 2, index: 5, logTerm: 1 }))
  // The only response rejects the append, and asks for a snapshot that covers the log.
  expect(node.ready()).toMatchObject({ snapshot: undefined, messages: [{ reject: true, requestSnapshot: 5 }] })
})

it('a leader ignores a snapshot request for an index that the follower has acknowledged since', () => {
  const group = new Group(3)
  group.elect(1)
  const leader = group.node(1)
  const { match } = leader.progress.get(2)!
  for (const [requestSnapshot, state] of [
    [match, 'replicate'],
    [match + 1, 'snapshot'],
  ] as const) {
    leader.step(messageOf('append-response', { from: 2, to: 1, term: leader.term, reject: true, requestSnapshot }))
    expect(leader.progress.get(2)!.state).toBe(state)
  }
})
