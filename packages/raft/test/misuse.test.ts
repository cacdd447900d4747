import { emptyBytes, InvalidArgumentError, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import {
  AsyncReadyNode,
  AsyncStorageNode,
  type Entry,
  MemoryRaftStorage,
  type Message,
  type Ready,
  SyncNode,
} from '../src/index.ts'
import { Group, messageOf, text } from './group.ts'
import { changeData, jsonConfChanges } from './json-conf-changes.ts'

const confState = { voters: [1, 2, 3], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
const options = { id: 1, electionTicks: 10, heartbeatTicks: 1 }
const withCode = (code: string) => expect.objectContaining({ code })
const entry = (index: number, fields: Partial<Entry> = {}): Entry => ({
  type: 'normal',
  term: 2,
  index,
  data: text('a'),
  context: emptyBytes,
  ...fields,
})
/** Messages from node 2, the leader of term 2, to node 1. */
const append = (...entries: Entry[]) =>
  messageOf('append', { from: 2, to: 1, term: 2, index: 1, logTerm: 1, commit: 2, entries })
const snapshot = messageOf('snapshot', {
  from: 2,
  to: 1,
  term: 2,
  snapshot: { index: 9, term: 2, confState, data: text('state') },
})

function newDeps() {
  const storage = new MemoryRaftStorage({ index: 1, term: 1, confState, data: emptyBytes })
  return { storage, confChangeCodec: jsonConfChanges, random: seededRandom(1) }
}

describe('a reused buffer', () => {
  it('does not change a proposal', () => {
    const group = new Group(3)
    group.elect(1)
    const buffer = Buffer.alloc(1)
    group.node(1).propose(buffer.fill('a'))
    group.node(1).proposeAll([buffer.fill('b')])
    group.node(2).propose(buffer.fill('c'))
    buffer.fill('x')
    group.run()
    for (const { applied } of group.members.values()) expect(applied).toEqual(['a', 'b', 'c'])
  })

  it('does not change a received entry', () => {
    const node = new SyncNode(newDeps(), options)
    const data = text('a')
    node.step(append(entry(2, { data })))
    data.fill(0)
    expect(node.ready().entries[0]!.data).toEqual(text('a'))
  })
})

it.each<[string, unknown]>([
  ['went through JSON', JSON.parse(JSON.stringify(append(entry(2))))],
  ['is for another node', { ...append(), to: 3 }],
  ["has the receiver's id as its sender", { ...append(), from: 1 }],
  ['has no term', { ...append(), term: 0 }],
  ['has an unknown type', { ...append(), type: 'toString' }],
  ['lacks a number', { ...append(), commit: undefined }],
  ['has a gap in its entries', append(entry(2), entry(4))],
  ['has an entry of a later term', append(entry(2, { term: 3 }))],
  ['has text as an entry', append(entry(2, { data: 'a' as never }))],
  ['lacks its snapshot', { ...snapshot, snapshot: undefined }],
])('a message that %s is rejected, and has no effect', (_name, message) => {
  const node = new SyncNode(newDeps(), options)
  expect(() => node.step(message as Message)).toThrow(withCode('RAFT_INVALID_MESSAGE'))
  expect(node.hasReady).toBe(false)
})

it('an acknowledgment of entries that the leader does not have is rejected', () => {
  const group = new Group(3)
  group.elect(1)
  const response = messageOf('append-response', { from: 2, to: 1, term: group.node(1).term, index: 100 })
  expect(() => group.node(1).step(response)).toThrow(withCode('RAFT_INVALID_MESSAGE'))
})

it('a follower that rejects what it has acknowledged is not probed again at once', () => {
  const group = new Group(3)
  group.elect(1)
  const node = group.node(1)
  node.reportUnreachable(2)
  node.step(
    messageOf('append-response', {
      from: 2,
      to: 1,
      term: node.term,
      index: node.lastIndex,
      reject: true,
      rejectHint: 1,
    }),
  )
  expect(node.ready().messages).toEqual([])
})

describe('a Ready that was not handled', () => {
  const confChange = entry(2, { type: 'conf-change-v2', data: changeData('auto', { type: 'add-node', nodeId: 4 }) })

  it.each<[string, Message, Partial<Ready>]>([
    ['ready.snapshot', snapshot, {}],
    ['ready.entries', append(entry(2)), { entries: [] }],
    ['ready.hardState', append(entry(2)), { hardState: undefined }],
    ['applyConfChange', append(confChange), {}],
  ])('is noticed by advance, which names %s', (hint, message, skipped) => {
    const deps = newDeps()
    const node = new SyncNode(deps, options)
    node.step(message)
    const { hardState, entries } = { ...node.ready(), ...skipped }
    if (hardState !== undefined) deps.storage.setHardState(hardState)
    deps.storage.append(entries)
    expect(() => node.advance()).toThrow(hint)
  })

  it.each([snapshot, append(entry(2))])('is noticed by the asynchronous nodes: $type', (message) => {
    const numbered = new AsyncReadyNode(newDeps(), options)
    numbered.step(message)
    expect(() => numbered.persisted(numbered.ready().number)).toThrow(withCode('RAFT_READY_IGNORED'))

    const threaded = new AsyncStorageNode(newDeps(), options)
    threaded.step(message)
    const response = threaded.ready().messages[0]!.responses.at(-1)!
    expect(() => threaded.step(response)).toThrow(withCode('RAFT_READY_IGNORED'))
  })
})

it('by default an isolated node keeps its term, and an isolated leader steps down', () => {
  const group = new Group(3, { preVote: undefined, checkQuorum: undefined } as never)
  group.elect(1)
  const { term } = group.node(1)
  group.isolated.add(1)
  group.tick(1, { times: 10 * options.electionTicks })
  expect(group.node(1)).toMatchObject({ role: 'pre-candidate', term })
})

it('a removed leader does not confirm a read by itself, although one voter is left', () => {
  const group = new Group(2)
  group.elect(1)
  const node = group.node(1)
  node.applyConfChange({ transition: 'auto', changes: [{ type: 'remove-node', nodeId: 1 }], context: emptyBytes })
  node.readIndex(text('read'))
  expect(node.ready().readStates).toEqual([])
})

it.each([{ id: 0 }, { heartbeatTicks: 10 }, { reads: 'lease', checkQuorum: false } as const])(
  'the options %o are rejected',
  (wrong) => {
    expect(() => new SyncNode(newDeps(), { ...options, ...wrong })).toThrow(InvalidArgumentError)
  },
)

describe('MemoryRaftStorage', () => {
  it('takes a million single appends, and as many limited reads', () => {
    // With a copy of the log in either call, this would not end.
    const { storage } = newDeps()
    const first = entry(2)
    const count = 1_000_000
    let readCount = 0
    for (let index = first.index; index < first.index + count; index++) {
      storage.append([{ ...first, index }])
      // A limit of 0 bytes returns one entry.
      readCount += storage.entries(first.index, index + 1, 0).length
    }
    expect(readCount).toBe(count)
  })

  it('does not offer a snapshot that ends before the compacted entries do', () => {
    const { storage } = newDeps()
    storage.append([entry(2)])
    storage.compact(2)
    expect(() => storage.snapshot()).toThrow(withCode('RAFT_STORAGE_MISMATCH'))
  })
})
