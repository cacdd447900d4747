import { ReadIndexNotReadyError } from '@stratakv/core'
import { newMessage } from '@stratakv/raft/internal'
import { describe, expect, it } from 'vitest'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import { electionMs, learner, Scenario, text } from './scenario.ts'

type Corruption = 'corrupt' | 'truncated' | 'missing'

/** Corrupts the end of the snapshot that the store has started to apply, and holds back further ones. */
async function corruptSnapshot(s: Scenario, storeId: number, corruption: Corruption) {
  await s.until(() => s.replica(storeId)?.isApplyingSnapshot)
  const disk = s.cluster.diskOf(storeId)
  const path = `/snapshots/${(await disk.list('/snapshots'))[0]!.name}`
  const file = await disk.open(path, 'write')
  const offset = (await file.sizeBytes()) - 4
  if (corruption === 'corrupt') await file.writeAt([text('junk')], offset)
  if (corruption === 'truncated') await file.truncate(offset)
  await file.sync('all')
  await file.close()
  if (corruption === 'missing') await disk.remove(path)
  await disk.syncDirectory('/snapshots')
  return s.holdSnapshots(storeId, 1)
}

/** Voter 103 has the key `a`, and is applying a corrupt snapshot that also has `b`. */
async function start(corruption: Corruption, paddingBytes = 0) {
  const s = await Scenario.start({ storeCount: 3 })
  await s.put('a')
  await s.run(20)
  s.isolate(3)
  await s.put('b')
  const value = new Uint8Array(paddingBytes)
  await s.propose({ type: 'write', changes: [{ type: 'put', cf: 'default', key: text('padding'), value }] })
  await s.compact()
  s.on(3).engines.kvDisk.latencyMs = 5
  s.heal()
  return { s, held: await corruptSnapshot(s, 3, corruption) }
}

async function expectRecovery(s: Scenario) {
  await s.run(2 * electionMs)
  await s.put('c')
  await s.run(500)
  expect(await Promise.all(['a', 'b', 'c'].map((key) => s.value(3, key)))).toEqual(['a', 'b', 'c'])
  expect(s.replica(3)!.hasData).toBe(true)
  await s.restart(3)
  expect(s.replica(3)!.hasData).toBe(true)
  await s.end()
}

describe('a snapshot file that is corrupted on disk', () => {
  it.each<Corruption>(['corrupt', 'truncated', 'missing'])(
    'is requested again, and no partial data is served: %s',
    async (corruption) => {
      // More than one engine batch precedes the corruption.
      const { s, held } = await start(corruption, 2 ** 20)
      await s.until(() => held.messages.length > 0)
      expect(await s.value(3, 'a')).toBeUndefined()
      for (const read of [{ replicaRead: true }, { staleReadTs: 0n }])
        expect(() => s.on(3).kv.snapshot({ regionId: 1, ...read })).toThrow(ReadIndexNotReadyError)
      expect(s.leader().pendingPeers).toMatchObject([{ id: 103 }])
      held.release()
      await expectRecovery(s)
    },
  )

  it.each([0, 3, 6, 9, 12, 15, 30])(
    'a corrupt snapshot file does not prevent a restart after a crash %i ms into applying it',
    async (ms) => {
      const { s, held } = await start('corrupt')
      await s.run(ms)
      await s.restart(3)
      await s.restart(3)
      held.release()
      await expectRecovery(s)
    },
  )

  it('leaves a peer that keeps its vote, rejects shorter logs and does not campaign', async () => {
    const { s } = await start('corrupt')
    s.isolate(3)
    const { term, meta } = s.replica(3)!
    await s.run(2 * electionMs)
    const { lastIndex } = s.replica(3)!.node
    await s.restart(3)
    await s.run(2 * electionMs)
    expect(s.replica(3)!.hardState).toMatchObject({ term, vote: 101 })
    expect([s.replica(3)!.node.role, s.replica(3)!.hasData]).toEqual(['follower', false])
    for (const [index, vote] of [
      [lastIndex - 1, 0],
      [lastIndex, 102],
    ] as const) {
      s.on(3).store.receive(
        toPeerMessage(newMessage('vote', 103, 102, term + 1, { index, logTerm: term }), s.replica(2)!, meta),
      )
      await s.run(20)
      expect(s.replica(3)!.hardState.vote).toBe(vote)
    }
    await s.restart(3)
    expect(s.replica(3)!.hardState).toMatchObject({ term: term + 1, vote: 102 })
    await s.end()
  })

  it('is replaced by a new leader that needs the vote of the peer', async () => {
    const { s, held } = await start('corrupt')
    await s.cluster.crashStore(1)
    held.release()
    await expectRecovery(s)
  })

  it.each([0, electionMs])('does not revive a new peer that is removed %i ms later', async (ms) => {
    const s = await Scenario.start()
    await s.put('a')
    s.on(4).engines.kvDisk.latencyMs = 200
    await s.add(learner(104))
    await corruptSnapshot(s, 4, 'corrupt')
    await s.run(ms)
    await s.remove(learner(104))
    s.on(4).store.removeIfStale(s.leader().region)
    await s.run()
    expect(s.replica(4)?.meta).toBeUndefined()
    await s.restart(4)
    expect(s.on(4).store.replicas.isRemoved(1, learner(104))).toBe(true)
    await s.end()
  })
})
