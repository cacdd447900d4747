import { FileIoError, NoSpaceError } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { DiskSpaceGuard, prepareRegions, RaftKv } from '../src/index.ts'
import { LogWriter } from '../src/store/log-writer.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

/** A store whose log engine can be made to fail. */
async function startStore(fault: () => Error = () => new FileIoError('sync', '/raft', 'EIO')) {
  const [engine, logEngine] = [createMemoryEngine(), createMemoryRaftLog()]
  const state = { isBroken: false }
  const write = logEngine.write.bind(logEngine)
  logEngine.write = async (changes, options) => {
    if (state.isBroken) throw fault()
    return write(changes, options)
  }
  await prepareRegions(engine, [wholeRegion([{ id: 3, storeId: 1, role: 'voter' }])])
  const store = await openSingleStore(engine, logEngine)
  const kv = new RaftKv({ store, diskSpace: new DiskSpaceGuard({ reserveBytes: 0 }) }, { raftEntryMaxBytes: 1024 })
  return { store, kv, state }
}

const change = { type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(2) } as const

describe('a store whose log fails', () => {
  it('fails in-flight writes with an unknown outcome, and rejects later ones', async () => {
    const { store, kv, state } = await startStore()
    await store.waitForSoleVoterLeaders()
    state.isBroken = true
    await expect(kv.write({ regionId: 1 }, [change])).rejects.toMatchObject({ code: 'KV_WRITE_OUTCOME_UNKNOWN' })
    await expect(kv.write({ regionId: 1 }, [change])).rejects.toMatchObject({ code: 'REGION_STORE_STOPPED' })
    expect(await store.failed).toBeInstanceOf(FileIoError)
    await store.close()
  })

  it('rejects callers that are waiting for it to become leader', async () => {
    const { store, state } = await startStore()
    state.isBroken = true
    await expect(store.waitForSoleVoterLeaders()).rejects.toMatchObject({ code: 'REGION_STORE_STOPPED' })
    await store.close()
  })
})

it('a store that an observer closes creates no replica for a split that it was applying', async () => {
  const { store, kv } = await startStore()
  await store.waitForSoleVoterLeaders()
  store.observe({ onWrite: () => void store.close() })
  const replica = store.replicas.get(1)!
  const requests = [{ splitKey: Uint8Array.of(5), regionId: 2, peerIds: [4] }]

  // Both commands are applied in one batch, and the observer is called between them.
  const { epoch } = replica.region
  await Promise.allSettled([
    kv.write({ regionId: 1 }, [change]),
    replica.propose({ epoch, body: { type: 'split', requests, rightDerive: true } }),
  ])
  await store.close()

  expect(replica.region.epoch.version, 'the split was applied').toBe(epoch.version + 1)
  expect(store.replicas.get(2)).toBeUndefined()
  expect(store.failure).toBeUndefined()
})

it('a store that closes stops the replica that a split has created for a region in transition', async () => {
  const { store } = await startStore()
  await store.waitForSoleVoterLeaders()
  // A message for an unknown region starts such a transition, which lasts until its hard state has been read.
  const hardStateRead = Promise.withResolvers<void>()
  store.replicas.startTransition(2, hardStateRead.promise)
  const parent = store.replicas.get(1)!
  const requests = [{ splitKey: Uint8Array.of(5), regionId: 2, peerIds: [4] }]
  await parent.propose({ epoch: parent.region.epoch, body: { type: 'split', requests, rightDerive: true } })
  const created = store.replicas.getIncludingInactive(2)!
  expect(created.stopped, 'before the close').toBeUndefined()

  const closed = store.close()
  hardStateRead.resolve()
  await closed

  expect(created.stopped, 'after the close').toBeDefined()
})

describe('an unexpected exception', () => {
  const bug = new Error('a bug')
  const throwing = () => {
    throw bug
  }

  it('stops the store with its reason', async () => {
    const { store, kv } = await startStore()
    await store.waitForSoleVoterLeaders()
    // It runs within a poll round.
    await expect(kv.write({ regionId: 1 }, [change], throwing)).rejects.toMatchObject({
      code: 'KV_WRITE_OUTCOME_UNKNOWN',
      cause: bug,
    })
    expect(store.failure).toBe(bug)
    expect(await store.failed).toBe(bug)
    await expect(kv.write({ regionId: 1 }, [change])).rejects.toMatchObject({
      code: 'REGION_STORE_STOPPED',
      cause: bug,
    })
    await store.close()
  })

  it('in a durability callback stops the log writer, which reports it', async () => {
    const failures: Error[] = []
    const writer = new LogWriter(
      createMemoryRaftLog(),
      { poolSize: 1, clock: simulatedClock() },
      { onWritten() {}, onFailed: (error) => failures.push(error) },
    )
    writer.add([], throwing)
    writer.flush()
    await writer.drained()
    expect(failures).toEqual([bug])
  })
})

describe('a store whose disk is full', () => {
  it('returns an actionable error to writers, and keeps serving reads of single-replica regions', async () => {
    const { store, kv, state } = await startStore(() => new NoSpaceError('/raft'))
    await store.waitForSoleVoterLeaders()
    await kv.write({ regionId: 1 }, [change])
    state.isBroken = true
    await expect(kv.write({ regionId: 1 }, [change])).rejects.toMatchObject({
      code: 'KV_WRITE_OUTCOME_UNKNOWN',
      message: expect.stringContaining('no space left on the disk'),
    })
    await expect(kv.write({ regionId: 1 }, [change])).rejects.toMatchObject({
      code: 'REGION_DISK_FULL',
      reason: expect.stringContaining('until it is restarted'),
    })
    const snapshot = await kv.snapshot({ regionId: 1 })
    expect(await snapshot.get('default', change.key)).toEqual(change.value)
    snapshot.release()
    await store.close()
  })
})
