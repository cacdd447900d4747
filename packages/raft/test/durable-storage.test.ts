import { emptyBytes, seededRandom } from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { SyncNode } from '../src/index.ts'
import { DurableRaftStorage } from '../src/replica/index.ts'
import { changeData, jsonConfChanges } from './json-conf-changes.ts'

/** Adds node 2 to the group of node 1, and returns the new node's storage after a restart. */
async function addNode({ takesSnapshot }: { takesSnapshot: boolean }) {
  const members = await Promise.all(
    [1, 2].map(async (id) => {
      const log = createMemoryRaftLog()
      const storage = await DurableRaftStorage.open(log, { id, voters: id === 1 ? [1] : [] })
      const deps = { storage, confChangeCodec: jsonConfChanges, random: seededRandom(id) }
      return { log, storage, node: new SyncNode(deps, { id, electionTicks: 10, heartbeatTicks: 1 }) }
    }),
  )

  members[0]!.node.campaign()
  for (let round = 0; round < 30; round++) {
    if (round === 10)
      members[0]!.node.proposeConfChange('conf-change-v2', changeData('auto', { type: 'add-node', nodeId: 2 }))
    for (const { node, storage } of members) {
      const ready = node.ready()
      await storage.persist(ready)
      for (const message of ready.messages) members[message.to - 1]!.node.step(message)
      for (const { type, index, data } of ready.committedEntries) {
        if (type === 'normal') continue
        const confState = node.applyConfChange(jsonConfChanges.decode(type, data))
        if (takesSnapshot) await storage.saveSnapshot(index, confState, emptyBytes)
      }
      node.advance()
    }
  }
  return DurableRaftStorage.open(members[1]!.log, { id: 2, voters: [] })
}

it('a node that is added gets the membership from a snapshot, and keeps it', async () => {
  expect((await addNode({ takesSnapshot: true })).initialState().confState.voters).toEqual([1, 2])
})

it('a leader whose snapshot lacks the added node says so', async () => {
  await expect(addNode({ takesSnapshot: false })).rejects.toThrow('take a snapshot after each membership change')
})
