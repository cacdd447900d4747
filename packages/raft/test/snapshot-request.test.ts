import { expect, it } from 'vitest'
import { newMessage } from '../src/message.ts'
import { Group } from './group.ts'

it('a follower that requests a snapshot neither accepts nor acknowledges a snapshot that is behind its log', () => {
  const group = new Group(3, { needsSnapshot: true })
  const { storage } = group.members.get(2)!
  const old = storage.snapshot()
  storage.applySnapshot({ ...old, index: 5 })
  group.restart(2)
  const node = group.node(2)
  node.step(newMessage('snapshot', 2, 1, 2, { snapshot: old }))
  node.step(newMessage('append', 2, 1, 2, { index: 5, logTerm: 1 }))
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
    leader.step(newMessage('append-response', 1, 2, leader.term, { reject: true, requestSnapshot }))
    expect(leader.progress.get(2)!.state).toBe(state)
  }
})
