import {
  FileIoError,
  MaxTimestampNotSyncedError,
  ReadIndexNotReadyError,
  StoreDiskFullError,
  type Timestamp,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { KeyIsLockedError } from '@stratakv/mvcc'
import { flushPromises } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import { type PrewriteRequest, prewriteCommand } from '../src/commands/prewrite.ts'
import type { Storage } from '../src/storage.ts'
import { bytes, memoryKv, wholeRegion } from './memory-kv.ts'
import { deferred } from './scripted-kv.ts'
import { lead, storageOn } from './storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const key = bytes('k')

function prewrite(storage: Storage, startTs: Timestamp, more: Partial<PrewriteRequest> = {}) {
  const mutations = [{ kind: 'put' as const, key, value: bytes('v') }]
  return storage.execute(
    prewriteCommand({ context, mutations, primary: key, startTs, lockTtlMs: 1, tryOnePhase: true, ...more }),
  )
}

/** A storage that has not been notified of any region yet. */
function unsynced(timestamps: () => Promise<Timestamp>, kv = memoryKv()) {
  const fixture = storageOn(undefined, {}, { kv, placementDriver: { timestamps } })
  fixture.storage.concurrency.setMaxTsSynced(1, false)
  return fixture
}

describe('a region that the store has just become leader of', () => {
  it('calculates no commit timestamp until PD has returned a timestamp, but serves other requests', async () => {
    const response = deferred<Timestamp>()
    const { storage, clock } = unsynced(() => response.promise)
    const leading = lead(storage, 1)
    await expect(prewrite(storage, 5n)).rejects.toBeInstanceOf(MaxTimestampNotSyncedError)
    const async = { tryOnePhase: false, asyncCommitSecondaries: [] }
    await expect(prewrite(storage, 5n, async)).rejects.toBeInstanceOf(MaxTimestampNotSyncedError)
    expect(await storage.get({ context, key, version: 5n })).toBeUndefined()
    const twoPhase = prewrite(storage, 5n, { tryOnePhase: false })
    await clock.advance(500)
    response.resolve(40n)
    expect(await twoPhase).toMatchObject({ locked: [], minCommitTs: 0n })
    await leading
    expect(await prewrite(storage, 6n, { mutations: [{ kind: 'put', key: bytes('other') }] })).toMatchObject({
      onePhaseCommitTs: 41n,
    })
  })

  it('accepts no two-phase prewrite without PD, because it could be committed below a backup', async () => {
    const { storage, clock } = unsynced(() => new Promise(() => {}))
    const twoPhase = clock.settle(prewrite(storage, 5n, { tryOnePhase: false }), 3000)
    await expect(twoPhase).rejects.toBeInstanceOf(ReadIndexNotReadyError)
  })

  it('does not take the bound of a two-phase commit from a request that was already in flight', async () => {
    const early = deferred<Timestamp>()
    let calls = 0
    const { storage } = unsynced(async () => (calls++ === 0 ? early.promise : 30n))
    void storage.concurrency.timestamps.fetchIssued()
    const twoPhase = prewrite(storage, 5n, { tryOnePhase: false })
    await flushPromises()
    early.resolve(10n)
    await twoPhase

    const commit = storage.execute(commitCommand({ context, keys: [key], startTs: 5n, commitTs: 20n }))
    await expect(commit).rejects.toThrow('older than the prewrite')
  })

  // After a restart the store has forgotten the read at 30. Without the sync, the write would commit at 6, below that read.
  it('commits above what was read before a restart', async () => {
    const kv = memoryKv()
    const before = unsynced(async () => 1n, kv)
    expect(await before.storage.get({ context, key, version: 30n })).toBeUndefined()
    await before.storage.close()
    const after = unsynced(async () => 31n, kv)
    await lead(after.storage, 1)
    expect(await prewrite(after.storage, 5n)).toMatchObject({ onePhaseCommitTs: 32n })
    expect(await after.storage.get({ context, key, version: 30n })).toBeUndefined()
  })

  it('retries when PD fails, and stops when the store is closed', async () => {
    let calls = 0
    const { storage, clock } = unsynced(async () => {
      if (++calls < 3) throw new Error('no leader')
      return 7n
    })
    await lead(storage, 1)
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(false)
    await clock.advance(500)
    expect([calls, storage.concurrency.isMaxTsSynced(1)]).toEqual([2, false])
    await lead(storage, 2)
    expect([storage.concurrency.isMaxTsSynced(1), storage.concurrency.isMaxTsSynced(2)]).toEqual([true, true])
    const failing = unsynced(() => Promise.reject(new Error('no leader')))
    await lead(failing.storage, 1)
    await failing.storage.close()
    expect(failing.clock.pendingTimers()).toEqual([])
  })

  it('is not synced by a timestamp requested before leadership was lost and regained', async () => {
    const responses = [deferred<Timestamp>(), deferred<Timestamp>()]
    let calls = 0
    const { storage } = unsynced(() => responses[calls++]!.promise)
    const first = lead(storage, 1)
    await flushPromises()
    storage.observer.onLoseLeadership?.(wholeRegion)
    const second = lead(storage, 1)
    responses[0]!.resolve(5n)
    await first
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(false)
    responses[1]!.resolve(9n)
    await second
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(true)
    storage.observer.onLoseLeadership?.(wholeRegion)
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(false)
  })

  it('shares one PD request with regions gained at the same time', async () => {
    let calls = 0
    const { storage } = unsynced(async () => BigInt(++calls))
    await lead(storage, 1, 2, 3)
    expect([1, 2, 3].map((id) => storage.concurrency.isMaxTsSynced(id))).toEqual([true, true, true])
    expect(calls).toBe(1)
  })

  it('is synced again after a merge, because another store may have served reads of the source', async () => {
    const responses = [deferred<Timestamp>(), deferred<Timestamp>()]
    let calls = 0
    const { storage } = unsynced(() => responses[calls++]!.promise)
    const merged = { type: 'merge', region: wholeRegion, source: { ...wholeRegion, id: 2 } } as const
    storage.observer.onRegionChange?.(merged)
    await storage.awaitMaxTsSync()
    expect(calls).toBe(0)
    responses[0]!.resolve(1n)
    await lead(storage, 1)
    storage.observer.onRegionChange?.(merged)
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(false)
    responses[1]!.resolve(2n)
    await storage.awaitMaxTsSync()
    expect(storage.concurrency.isMaxTsSynced(1)).toBe(true)
  })
})

describe('a region that was split off', () => {
  const child = { ...wholeRegion, id: 2 }
  const split = { type: 'split', region: wholeRegion, created: [child] } as const

  it('needs no timestamp of its own if the old region was synced, and this store leads it first', async () => {
    let calls = 0
    const { storage } = unsynced(async () => BigInt(++calls))
    await lead(storage, 1)
    storage.observer.onRegionChange?.(split)
    storage.observer.onBecomeLeader?.(child, 6, true)
    expect([storage.concurrency.isMaxTsSynced(2), calls]).toEqual([true, 1])
    storage.observer.onLoseLeadership?.(child)
    storage.observer.onBecomeLeader?.(child, 8, false)
    expect(storage.concurrency.isMaxTsSynced(2)).toBe(false)
  })

  it('is synced like any other if another store has led it, or the old region was not synced', async () => {
    const { storage } = unsynced(async () => 1n)
    storage.observer.onRegionChange?.(split)
    storage.observer.onBecomeLeader?.(child, 6, true)
    expect(storage.concurrency.isMaxTsSynced(2)).toBe(false)
    await lead(storage, 1)
    storage.observer.onRegionChange?.(split)
    storage.observer.onBecomeLeader?.(child, 7, false)
    expect(storage.concurrency.isMaxTsSynced(2)).toBe(false)
  })
})

describe('a failed one-phase write', () => {
  it('with an unknown outcome keeps its memory lock, and the store calculates no further commit timestamps', async () => {
    const inner = memoryKv()
    const kv = { ...inner, write: () => Promise.reject(new FileIoError('/db', 'sync', 'EIO')) }
    const { storage, clock } = storageOn(undefined, {}, { kv })
    await expect(prewrite(storage, 5n)).rejects.toBeInstanceOf(WriteOutcomeUnknownError)
    // It may turn out, after a restart, to have been committed at 6.
    const read = Promise.resolve(storage.get({ context, key, version: 6n }))
    await expect(clock.settle(read, 1000)).rejects.toThrow(KeyIsLockedError)
    expect(await storage.get({ context, key, version: 5n })).toBeUndefined()
    await expect(prewrite(storage, 7n)).rejects.toBeInstanceOf(MaxTimestampNotSyncedError)
    await lead(storage, 1)
    await expect(prewrite(storage, 8n)).rejects.toBeInstanceOf(MaxTimestampNotSyncedError)
    expect(storage.concurrency.lockedKeyCount()).toBe(1)
  })

  it('with a definite outcome leaves nothing behind', async () => {
    const inner = memoryKv()
    const kv = { ...inner, write: () => Promise.reject(new StoreDiskFullError([2], 'full')) }
    const { storage } = storageOn(undefined, {}, { kv })
    await expect(prewrite(storage, 5n)).rejects.toBeInstanceOf(StoreDiskFullError)
    expect(await storage.get({ context, key, version: 6n })).toBeUndefined()
    await flushPromises()
    expect([storage.concurrency.lockedKeyCount(), storage.concurrency.isMaxTsSynced(1)]).toEqual([0, true])
  })
})
