import { emptyBytes, type Kv, maxTimestamp, NotLeaderError } from '@stratakv/core'
import { KeyIsLockedError } from '@stratakv/mvcc'
import { describe, expect, it } from 'vitest'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import { bytes, memoryKv, wholeRegion } from './memory-kv.ts'
import { deferred, scriptedKv } from './scripted-kv.ts'
import { storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: wholeRegion.id } }
const key = bytes('k')
const onePhase = (startTs: bigint) =>
  prewriteCommand({
    context,
    mutations: [{ kind: 'put', key }],
    primary: key,
    startTs,
    lockTtlMs: 3000,
    tryOnePhase: true,
  })

describe('a one-phase commit that is not applied yet', () => {
  function stalled() {
    const kv: Kv = { ...memoryKv([wholeRegion]), write: () => deferred<void>().promise }
    const fixture = storageOn([wholeRegion], {}, { kv })
    void fixture.storage.execute(onePhase(5n))
    return { ...fixture, kv }
  }

  it('an unapplied one-phase commit blocks a read of its primary key at the maximum timestamp', async () => {
    const { storage, clock } = stalled()
    const read = Promise.resolve(storage.get({ context, key, version: maxTimestamp }))
    await expect(clock.settle(read, 1000)).rejects.toThrow(KeyIsLockedError)
  })

  it('an unapplied one-phase commit blocks a replica read at the maximum timestamp', () => {
    const guard = stalled().storage.replicaReadGuard
    const rejection = guard.check({ readTs: maxTimestamp, ranges: [{ start: emptyBytes, end: emptyBytes }] })
    expect(rejection && guard.toError(rejection)).toBeInstanceOf(KeyIsLockedError)
  })

  it('after the leader steps down, new commands fail with NotLeader instead of waiting for the latches of a stalled write', async () => {
    const { storage, kv, clock } = stalled()
    const notLeader = new NotLeaderError(wholeRegion.id, undefined)
    kv.snapshot = () => Promise.reject(notLeader)
    storage.observer.onLoseLeadership?.(wholeRegion)
    await expect(clock.settle(storage.execute(onePhase(6n)), 1000)).rejects.toBe(notLeader)
  })
})

it('a read that is waiting for a snapshot fails at its deadline, and the late snapshot is released', async () => {
  const kv = scriptedKv()
  const ready = deferred<void>()
  kv.onSnapshot = (open) => ready.promise.then(open)
  const { storage, clock } = storageOn([wholeRegion], {}, { kv })
  const request = { context: { ...context, maxExecutionDurationMs: 50 } }
  for (const read of [
    () => storage.get({ ...request, key, version: 5n }),
    () => storage.batchGet({ ...request, keys: [key], version: 5n }),
    () => storage.raw.get({ ...request, key }),
  ]) {
    await expect(clock.settle<unknown>(Promise.resolve(read()), 1000)).rejects.toThrow('deadline is exceeded')
  }
  ready.resolve()
  await clock.advance(1)
  expect(kv.openSnapshotCount).toBe(0)
  clock.assertIdle()
})
