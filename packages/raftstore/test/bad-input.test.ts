import type { KvEngine } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { newMessage } from '@stratakv/raft/internal'
import { flushPromises } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { prepareRegions, storeIdentKey } from '../src/index.ts'
import type { PeerMessage } from '../src/peer-message.ts'
import { encodeStoreIdent } from '../src/state-records.ts'
import { anyPeerMessage } from './peer-messages.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

const voter = { id: 3, storeId: 1, role: 'voter' } as const

async function newEngine(storeId = 1): Promise<KvEngine> {
  const engine = createMemoryEngine()
  const value = encodeStoreIdent({ clusterId: 7n, storeId })
  await engine.write([{ type: 'put', cf: 'default', key: storeIdentKey, value }], { sync: true })
  await prepareRegions(engine, [wholeRegion([{ ...voter, storeId }])])
  return engine
}

describe('a store does not open', () => {
  it('if its log was swapped with that of another store', async () => {
    const [engine, log] = [await newEngine(1), createMemoryRaftLog()]
    await (await openSingleStore(engine, log)).close()
    const other = createMemoryRaftLog()
    const owner = encodeStoreIdent({ clusterId: 7n, storeId: 2 })
    await other.write([{ type: 'put', regionId: 0, key: Uint8Array.of(1), value: owner }], { sync: true })
    await expect(openSingleStore(engine, other)).rejects.toMatchObject({
      code: 'RAFTSTORE_LOG_MISMATCH',
      message: expect.stringContaining('store 2'),
    })
    // With its own log it opens as before.
    await (await openSingleStore(engine, log)).close()
  })

  it('if its log has lost committed entries', async () => {
    const engine = await newEngine()
    const store = await openSingleStore(engine, createMemoryRaftLog())
    await store.waitForSoleVoterLeaders()
    await store.close()
    await expect(openSingleStore(engine, createMemoryRaftLog())).rejects.toMatchObject({ code: 'RAFTSTORE_LOG_LOST' })
  })

  it('if its log has a gap that hides later entries', async () => {
    const [engine, log] = [await newEngine(), createMemoryRaftLog()]
    const store = await openSingleStore(engine, log)
    await store.waitForSoleVoterLeaders()
    await store.close()
    await log.write([{ type: 'compact', regionId: 1, index: log.lastIndex(1)! + 1 }], { sync: true })
    await expect(openSingleStore(engine, log)).rejects.toMatchObject({
      code: 'RAFTSTORE_LOG_LOST',
      message: expect.stringContaining('region 1:'),
    })
  })
})

describe('a message is dropped', () => {
  const vote = newMessage('vote', 3, 9, 40, { index: 90, logTerm: 39 })
  const nonMember = { id: 9, storeId: 5, role: 'voter' } as const

  it('if it is for another store, an older peer, or an unknown region', async () => {
    const store = await openSingleStore(await newEngine(), createMemoryRaftLog())
    await store.waitForSoleVoterLeaders()
    const replica = store.replicas.get(1)!
    const { term } = replica
    for (const message of [
      anyPeerMessage(vote, { regionId: 1, to: { ...voter, storeId: 2 } }),
      anyPeerMessage(vote, { regionId: 1, to: { ...voter, id: 2 } }),
      anyPeerMessage(vote, { regionId: 77 }),
    ]) {
      store.receive(message)
    }
    await Promise.resolve()
    await Promise.resolve()
    expect(store.droppedMessageCount).toBe(3)
    expect(replica.isLeader).toBe(true)
    expect(replica.term).toBe(term)
    await store.close()
  })

  it('if it is a response from a peer whose addition has not been applied locally', async () => {
    const store = await openSingleStore(await newEngine(), createMemoryRaftLog())
    await store.waitForSoleVoterLeaders()
    let failure: Error | undefined
    void store.failed.then((error) => {
      failure = error
    })
    const { term } = store.replicas.get(1)!
    for (const type of ['append-response', 'heartbeat-response', 'read-index-response'] as const) {
      const response = newMessage(type, voter.id, nonMember.id, term, { index: 1 })
      store.receive(
        anyPeerMessage(response, { regionId: 1, from: nonMember, to: voter, epoch: { confVer: 9, version: 9 } }),
      )
    }
    await flushPromises()
    expect(failure).toBeUndefined()
    expect(store.replicas.get(1)!.isLeader).toBe(true)
    await store.close()
  })

  it('if it is from a removed peer, which receives a tombstone message', async () => {
    const sent: PeerMessage[] = []
    const engine = createMemoryEngine()
    const region = { ...wholeRegion([voter]), epoch: { confVer: 5, version: 1 } }
    await prepareRegions(engine, [region])
    const store = await openSingleStore(engine, createMemoryRaftLog(), sent)
    await store.waitForSoleVoterLeaders()
    const { term } = store.replicas.get(1)!
    store.receive(anyPeerMessage(vote, { regionId: 1, from: nonMember, to: voter, epoch: { confVer: 4, version: 1 } }))
    await Promise.resolve()
    await Promise.resolve()
    expect(sent).toEqual([expect.objectContaining({ isTombstone: true, to: nonMember, regionId: 1 })])
    expect(store.replicas.get(1)!.term).toBe(term)
    await store.close()
  })
})

it('a tombstone message destroys a stale peer even if it names another role', async () => {
  const store = await openSingleStore(await newEngine(), createMemoryRaftLog())
  await store.waitForSoleVoterLeaders()
  const to = { ...voter, role: 'learner' } as const
  const epoch = { confVer: 9, version: 1 }
  store.receive(anyPeerMessage(newMessage('heartbeat', voter.id, 9, 0), { regionId: 1, to, epoch, isTombstone: true }))
  await expect.poll(() => store.views()).toEqual([])
  await store.close()
})
