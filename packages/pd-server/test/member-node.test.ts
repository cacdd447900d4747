import { createMemoryDisk, createMemoryRaftLog } from '@stratakv/memory'
import { PdNotLeaderError } from '@stratakv/pd-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { createGroup, openMemberDirectory, readApplyState } from '../src/member/member-directory.ts'
import { MemberNode } from '../src/member/member-node.ts'
import { MemberRaftLog } from '../src/member/member-raft-log.ts'
import { maxCommitBytes } from '../src/metadata-validation.ts'

/** The node of a sole voter, which becomes the leader immediately. */
async function soleVoterNode() {
  const random = seededRandom(1)
  const clock = simulatedClock()
  const fs = createMemoryDisk({ random })
  const { store, id } = await openMemberDirectory({ fs, random }, { directory: 'pd', rewriteAfterBytes: 2 ** 20 })
  const logEngine = createMemoryRaftLog()
  await createGroup({ store, logEngine, random }, [{ id, name: 'pd', clientUrls: ['http://a:1'] }], clock.unixMs())
  const log = await MemberRaftLog.open(logEngine, readApplyState(store), () => {
    throw new Error('unexpected snapshot request')
  })
  const failures: Error[] = []
  const node = new MemberNode(
    {
      clock,
      random,
      store,
      log,
      applyState: readApplyState(store),
      send: () => {},
      flush: () => {},
      onChange: () => {},
      onFailed: (error) => failures.push(error),
    },
    { id, tickMs: 100, heartbeatTicks: 8, electionTicks: 10, leaseMs: 800, startup: 'creator' },
  )
  await clock.advance(1)
  expect(node.activeLeaderTerm).toBeDefined()
  return { node, store, clock, failures }
}

const put = (key: string, bytes = 1) => [{ key: `scheduler_config/${key}`, value: new Uint8Array(bytes) }]

describe('member node', () => {
  it('limits the number of pending proposals', async () => {
    const { node, store, clock } = await soleVoterNode()
    const taken = Array.from({ length: 10_000 }, (_, at) => node.propose(put(`${at}`)))
    await expect(node.propose(put('one more'))).rejects.toHaveProperty('code', 'PD_BUSY')
    await clock.settle(Promise.all(taken), 1000)
    expect(store.get('scheduler_config/9999')).toBeDefined()
    expect(store.get('scheduler_config/one more')).toBeUndefined()
    await clock.settle(node.propose(put('one more')), 1000)
  })

  it('accepts changes up to the maximum record size', async () => {
    const { node } = await soleVoterNode()
    await expect(node.propose(put('too large', maxCommitBytes))).rejects.toHaveProperty('code', 'PD_LIMIT')
  })

  it('limits the size of pending proposals', { tags: 'long' }, async () => {
    const { node, store, clock } = await soleVoterNode()
    const size = maxCommitBytes - 100
    const taken = Array.from({ length: 4 }, (_, at) => node.propose(put(`large ${at}`, size)))
    await expect(node.propose(put('one more', size))).rejects.toHaveProperty('code', 'PD_BUSY')
    await clock.settle(Promise.all(taken), 1000)
    expect(store.get('scheduler_config/large 3')).toHaveLength(size)
  })

  it('rejects proposals after it was stopped', async () => {
    const { node, failures } = await soleVoterNode()
    const waiting = node.propose(put('a'))
    node.stop()
    await expect(waiting).rejects.toThrow(PdNotLeaderError)
    await expect(node.propose(put('b'))).rejects.toThrow(PdNotLeaderError)
    expect(failures).toEqual([])
  })
})
