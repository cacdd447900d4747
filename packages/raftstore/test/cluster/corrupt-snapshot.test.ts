import { ReadIndexNotReadyError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { toPeerMessage } from '../../src/replica/outgoing-message.ts'
import { raftMessage } from './raft-message.ts'
import { electionMs, learner, Scenario, text } from './scenario.ts'

type Corruption = 'corrupt' | 'truncated' | 'missing'

/** Corrupts the end of the snapshot that the store has started to apply, and holds back further ones. */
async function corruptSnapshot(scenario: Scenario, storeId: number, corruption: Corruption) {
  await scenario.until(() => scenario.replica(storeId)?.isApplyingSnapshot)
  const disk = scenario.cluster.diskOf(storeId)
  const path = `/snapshots/${(await disk.list('/snapshots'))[0]!.name}`
  const file = await disk.open(path, 'write')
  const offset = (await file.sizeBytes()) - 4
  if (corruption === 'corrupt') await file.writeAt([text('junk')], offset)
  if (corruption === 'truncated') await file.truncate(offset)
  await file.sync('all')
  await file.close()
  if (corruption === 'missing') await disk.remove(path)
  await disk.syncDirectory('/snapshots')
  return scenario.holdSnapshots(storeId, 1)
}

/**
 * Voter 103 has the key `a`, and is applying a corrupt snapshot that also has `b`. Further snapshots wait for
 * `held.release`.
 */
async function start(corruption: Corruption, { paddingBytes = 0 } = {}) {
  const scenario = await Scenario.start({ storeCount: 3 })
  await scenario.put('a')
  await scenario.run(20)
  scenario.isolate(3)
  await scenario.put('b')
  const value = new Uint8Array(paddingBytes)
  await scenario.propose({ type: 'write', changes: [{ type: 'put', cf: 'default', key: text('padding'), value }] })
  await scenario.compact()
  scenario.on(3).engines.kvDisk.latencyMs = 5
  scenario.heal()
  return { scenario, held: await corruptSnapshot(scenario, 3, corruption) }
}

/** Checks that store 3 gets all keys and a new write, and keeps its data over a restart. Ends the scenario. */
async function expectRecovery(scenario: Scenario) {
  await scenario.run(2 * electionMs)
  await scenario.put('c')
  await scenario.run(500)
  expect(await Promise.all(['a', 'b', 'c'].map((key) => scenario.value(3, key)))).toEqual(['a', 'b', 'c'])
  expect(scenario.replica(3)!.hasData).toBe(true)
  await scenario.restart(3)
  expect(scenario.replica(3)!.hasData).toBe(true)
  await scenario.end()
}

describe('a snapshot file that is corrupted on disk', () => {
  it.each<Corruption>(['corrupt', 'truncated', 'missing'])(
    'is requested again, and no partial data is served: %s',
    async (corruption) => {
      // More than one engine batch precedes the corruption.
      const { scenario, held } = await start(corruption, { paddingBytes: 2 ** 20 })
      await scenario.until(() => held.messages.length > 0)
      expect(await scenario.value(3, 'a')).toBeUndefined()
      for (const read of [{ replicaRead: true }, { staleReadTs: 0n }])
        expect(() => scenario.on(3).kv.snapshot({ regionId: 1, ...read })).toThrow(ReadIndexNotReadyError)
      expect(scenario.leader().pendingPeers).toMatchObject([{ id: 103 }])
      held.release()
      await expectRecovery(scenario)
    },
  )

  it.each([0, 3, 6, 9, 12, 15, 30])(
    'a corrupt snapshot file does not prevent a restart after a crash %i ms into applying it',
    async (ms) => {
      const { scenario, held } = await start('corrupt')
      await scenario.run(ms)
      await scenario.restart(3)
      await scenario.restart(3)
      held.release()
      await expectRecovery(scenario)
    },
  )

  it('leaves a peer that keeps its vote, rejects shorter logs and does not campaign', async () => {
    const { scenario } = await start('corrupt')
    scenario.isolate(3)
    const { term, meta } = scenario.replica(3)!
    await scenario.run(2 * electionMs)
    const { lastIndex } = scenario.replica(3)!.node
    await scenario.restart(3)
    await scenario.run(2 * electionMs)
    expect(scenario.replica(3)!.hardState).toMatchObject({ term, vote: 101 })
    expect(scenario.replica(3)!.node.role).toBe('follower')
    expect(scenario.replica(3)!.hasData).toBe(false)

    // Peer 102 asks for its vote twice: with a shorter log, and with an equal one.
    const nobody = 0
    for (const { index, vote } of [
      { index: lastIndex - 1, vote: nobody },
      { index: lastIndex, vote: 102 },
    ]) {
      scenario
        .on(3)
        .store.receive(
          toPeerMessage(
            raftMessage({ type: 'vote', from: 102, to: 103, term: term + 1, index, logTerm: term }),
            scenario.replica(2)!,
            meta,
          ),
        )
      await scenario.run(20)
      expect(scenario.replica(3)!.hardState.vote).toBe(vote)
    }
    await scenario.restart(3)
    expect(scenario.replica(3)!.hardState).toMatchObject({ term: term + 1, vote: 102 })
    await scenario.end()
  })

  it('is replaced by a new leader that needs the vote of the peer', async () => {
    const { scenario, held } = await start('corrupt')
    await scenario.cluster.crashStore(1)
    held.release()
    await expectRecovery(scenario)
  })

  it.each([0, electionMs])('does not revive a new peer that is removed %i ms later', async (ms) => {
    const scenario = await Scenario.start()
    await scenario.put('a')
    scenario.on(4).engines.kvDisk.latencyMs = 200
    await scenario.add(learner(104))
    await corruptSnapshot(scenario, 4, 'corrupt')
    await scenario.run(ms)
    await scenario.remove(learner(104))
    scenario.on(4).store.removeIfStale(scenario.leader().region)
    await scenario.run()
    expect(scenario.replica(4)?.meta).toBeUndefined()
    await scenario.restart(4)
    expect(scenario.on(4).store.replicas.isRemoved(1, learner(104))).toBe(true)
    await scenario.end()
  })
})
