import { seededRandom } from '@stratakv/core'
import { AsyncReadyNode, type ConfChangeCodec, MemoryRaftStorage, SyncNode } from '@stratakv/raft'
import { describe, expect, it } from 'vitest'
import { text } from './group.ts'

const noBytes = new Uint8Array(0)
const noConfChanges: ConfChangeCodec = {
  encode: () => noBytes,
  decode: () => ({ transition: 'auto', changes: [], context: noBytes }),
}
const confStateOf = (...voters: number[]) => ({
  voters,
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
})
const options = { id: 1, electionTicks: 10, heartbeatTicks: 1, preVote: false }

describe('durability across a crash', () => {
  it('keeps a sole voter from serving reads at a commit index that was not persisted', () => {
    const storage = new MemoryRaftStorage({ index: 1, term: 1, confState: confStateOf(1), data: noBytes })
    // Entry 2 was committed and acknowledged, but the commit index of 2 was never synced.
    storage.setHardState({ term: 2, vote: 1, commit: 1 })
    storage.append([{ type: 'normal', term: 2, index: 2, data: text('x'), context: noBytes }])
    const node = new SyncNode({ storage, confChangeCodec: noConfChanges, random: seededRandom(1) }, options)
    const readIndexes: number[] = []
    const run = () => {
      while (node.hasReady) {
        const ready = node.ready()
        if (ready.hardState !== undefined) storage.setHardState(ready.hardState)
        storage.append(ready.entries)
        readIndexes.push(...ready.readStates.map(({ index }) => index))
        node.advance()
        if (node.role === 'leader' && readIndexes.length === 0) node.readIndex(text('r'))
      }
    }
    node.campaign()
    run()

    expect(readIndexes).not.toEqual([])
    for (const index of readIndexes) expect(index, 'covers the acknowledged entry').toBeGreaterThanOrEqual(2)
  })

  it('holds back vote requests until their term and log are durable', () => {
    const storage = new MemoryRaftStorage({ index: 1, term: 1, confState: confStateOf(1, 2, 3), data: noBytes })
    const node = new AsyncReadyNode({ storage, confChangeCodec: noConfChanges, random: seededRandom(1) }, options)
    node.campaign()
    const { messages, persistedMessages } = node.ready()
    expect(messages).toEqual([])
    expect(persistedMessages.map(({ type, to }) => `${type} ${to}`)).toEqual(['vote 2', 'vote 3'])
  })
})
