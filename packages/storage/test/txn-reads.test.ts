import { emptyBytes, KeyNotInRegionError, maxTimestamp, type Region, type Timestamp } from '@stratakv/core'
import {
  createLock,
  encodeKey,
  KeyIsLockedError,
  type LockKind,
  type MutationKind,
  MvccWriteConflictError,
} from '@stratakv/mvcc'
import { flushPromises } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { commitCommand } from '../src/commands/commit.ts'
import { type PrewriteRequest, prewriteCommand } from '../src/commands/prewrite.ts'
import type { KvPair, ReadContext, ScanRequest } from '../src/request.ts'
import { bytes, text, wholeRegion } from './memory-kv.ts'
import { type StorageFixture, storageOn } from './storage-fixture.ts'

const context: ReadContext = { kv: { regionId: 1 } }
let fixture: StorageFixture

beforeEach(() => {
  fixture = storageOn()
})

/** `a=1` puts, `a` deletes. */
function mutationsOf(changes: string): { kind: MutationKind; key: Uint8Array; value: Uint8Array }[] {
  return changes.split(' ').map((change) => {
    const [key, value] = change.split('=')
    return { kind: value === undefined ? 'delete' : 'put', key: bytes(key!), value: bytes(value ?? '') }
  })
}

async function prewrite(changes: string, startTs: Timestamp, more: Partial<PrewriteRequest> = {}): Promise<void> {
  const mutations = mutationsOf(changes)
  const request = { context, mutations, primary: mutations[0]!.key, startTs, lockTtlMs: 3000, ...more }
  const { locked } = await fixture.storage.execute(prewriteCommand(request))
  expect(locked).toEqual([])
}

async function commit(changes: string, startTs: Timestamp, commitTs: Timestamp): Promise<void> {
  const keys = mutationsOf(changes).map(({ key }) => key)
  await fixture.storage.execute(commitCommand({ context, keys, startTs, commitTs }))
}

async function write(changes: string, startTs: Timestamp, commitTs: Timestamp): Promise<void> {
  await prewrite(changes, startTs)
  await commit(changes, startTs, commitTs)
}

const get = (key: string, version: Timestamp, more: Partial<ReadContext> = {}) =>
  fixture.storage.get({ context: { ...context, ...more }, key: bytes(key), version })

const format = (pairs: readonly KvPair[]) =>
  pairs.map(({ key, value, error }) => `${text(key)}=${error?.code ?? text(value)}`)

async function scan(more: Partial<ScanRequest> & { from?: string; to?: string } = {}): Promise<string[]> {
  const { from = '', to = '', ...rest } = more
  const request = { context, startKey: bytes(from), endKey: bytes(to), limit: 100, version: 100n, ...rest }
  return format(await fixture.storage.scan(request))
}

describe('a transactional get', () => {
  it('reads the version at its timestamp synchronously', async () => {
    await write('k=1', 10n, 11n)
    await write('k=2', 20n, 21n)
    await write('k', 30n, 31n)
    expect([10n, 11n, 20n, 21n, 30n, 31n].map((version) => get('k', version))).toEqual([
      undefined,
      bytes('1'),
      bytes('1'),
      bytes('2'),
      bytes('2'),
      undefined,
    ])
  })

  it('is blocked by a lock under SI, ignores it under RC, and reports a conflict under RCCheckTS', async () => {
    await write('k=1', 10n, 11n)
    await prewrite('k=2', 20n)
    expect(get('k', 15n)).toEqual(bytes('1'))
    expect(() => get('k', 25n)).toThrow(KeyIsLockedError)
    expect(get('k', 25n, { isolation: 'rc' })).toEqual(bytes('1'))
    expect(() => get('k', 15n, { isolation: 'rc-check-ts' })).toThrow(MvccWriteConflictError)
    expect(get('k', 25n, { resolvedLocks: [20n] })).toEqual(bytes('1'))
    expect(get('k', 25n, { committedLocks: [20n] })).toEqual(bytes('2'))
    expect(fixture.kv.openSnapshotCount()).toBe(0)
  })

  it('rejects another API version', () => {
    expect(() => get('k', 1n, { apiVersion: 2 })).toThrow(
      expect.objectContaining({ code: 'KV:Storage:ApiVersionNotMatched' }),
    )
  })
})

describe('reads and memory locks', () => {
  function guard(key: string, startTs: Timestamp, kind: LockKind = 'put') {
    const held = fixture.storage.concurrency.lockKey(encodeKey(bytes(key)))
    held.setLock(createLock({ kind, primary: bytes(key), startTs, ttlMs: 3000, minCommitTs: startTs + 1n }))
    return held
  }

  async function errorAfterWait(read: unknown): Promise<unknown> {
    const error = Promise.resolve(read).catch((error) => error)
    await fixture.clock.advance(500)
    return error
  }

  it('max_ts is raised before the lock check, but not to maxTimestamp', async () => {
    const { storage } = fixture
    await get('k', 40n)
    expect(storage.concurrency.timestamps.confirmMaxTs(0n)).toBe(40n)
    await get('k', maxTimestamp)
    expect(storage.concurrency.timestamps.confirmMaxTs(0n)).toBe(40n)
    const held = guard('k', 45n)
    const read = get('k', 50n)
    expect(storage.concurrency.timestamps.confirmMaxTs(0n)).toBe(50n)
    held.release()
    await read
    await scan({ version: 60n })
    await storage.batchGet({ context, keys: [], version: 70n })
    await storage.scanLock({ context, maxVersion: 80n, startKey: emptyBytes, endKey: emptyBytes, limit: 0 })
    expect(storage.concurrency.timestamps.confirmMaxTs(0n)).toBe(80n)
  })

  it('a read waits for the commits in flight and sees them, but does not wait for later ones', async () => {
    const held = [guard('a', 45n), guard('k', 45n)]
    const batch = fixture.storage.batchGet({ context, keys: ['k', 'a', 'k'].map(bytes), version: 50n })
    const reads = Promise.all([get('k', 50n), get('k', maxTimestamp), scan(), Promise.resolve(batch).then(format)])
    await write('a=1', 45n, 46n)
    held[0]!.release()
    await flushPromises()
    await write('k=2', 45n, 46n)
    held[1]!.release()
    guard('k', 200n)
    expect(await reads).toEqual([bytes('2'), bytes('2'), ['a=1', 'k=2'], ['k=2', 'a=1', 'k=2']])
  })

  it('a read gets the lock at once if locks are left to clients', async () => {
    fixture = storageOn(undefined, {}, { leavesLocksToClients: true })
    guard('k', 45n)
    await expect(async () => get('k', 50n)).rejects.toMatchObject({ lockInfo: { startTs: 45n } })
  })

  it('a read gets the lock of a commit that does not finish', async () => {
    const [first] = [guard('a', 44n), guard('k', 45n)]
    const failure = expect(scan()).rejects.toMatchObject({ lockInfo: { startTs: 45n } })
    first.release()
    await fixture.clock.advance(500)
    await failure
    expect(fixture.kv.openSnapshotCount()).toBe(0)
  })

  it('locks are checked for a follower read as for a local one', async () => {
    const { concurrency, replicaReadGuard } = fixture.storage
    const ranges = [{ start: encodeKey(bytes('j')), end: encodeKey(bytes('l')) }]
    const held = guard('k', 45n)
    expect(replicaReadGuard.check({ readTs: 44n, ranges })).toBeUndefined()
    const rejection = replicaReadGuard.check({ readTs: 50n, ranges })
    expect(concurrency.timestamps.confirmMaxTs(0n)).toBe(50n)
    expect(replicaReadGuard.toError(rejection!)).toEqual(await errorAfterWait(get('k', 50n)))
    held.release()
    expect(replicaReadGuard.check({ readTs: 50n, ranges })).toBeUndefined()
    expect(replicaReadGuard.toError(Uint8Array.of(1))).toBeInstanceOf(Error)
  })

  it('the leader checks a follower read, except under read committed', async () => {
    const { kv, storage } = fixture
    const snapshot = kv.snapshot.bind(kv)
    const requested: unknown[] = []
    kv.snapshot = (at, read) => {
      requested.push(read)
      return snapshot(at)
    }
    const replica = { kv: { regionId: 1, replicaRead: true } }
    const [start, end] = [encodeKey(bytes('k')), encodeKey(bytes('m'))]
    const alone = { start, end: Uint8Array.of(...start, 0) }
    await get('k', 7n, replica)
    await storage.batchGet({ context: replica, keys: [bytes('k')], version: 7n })
    await scan({ context: replica, from: 'k', to: 'm', version: 7n })
    await get('k', 7n, { ...replica, isolation: 'rc' })
    await get('k', 7n)
    const read = { readTs: 7n, ranges: [alone] }
    expect(requested).toEqual([read, read, { readTs: 7n, ranges: [{ start, end }] }, undefined, undefined])
  })

  it('a read fails as a whole, before it takes a snapshot', async () => {
    const { storage, kv } = fixture
    await write('a=1 k=1', 10n, 11n)
    const held = guard('k', 20n)
    kv.snapshot = () => {
      throw new Error('unexpected snapshot')
    }
    for (const read of [
      () => get('k', 30n),
      () => storage.batchGet({ context, keys: ['a', 'k'].map(bytes), version: 30n }),
      () => scan({ version: 30n }),
      () => scan({ version: 30n, from: 'z', to: 'b', reverse: true }),
      () => get('k', 30n, { committedLocks: [20n] }),
    ])
      expect(await errorAfterWait(read())).toBeInstanceOf(KeyIsLockedError)
    expect(() => get('k', 30n, { isolation: 'rc' })).toThrow('unexpected snapshot')
    expect(() => get('k', 15n)).toThrow('unexpected snapshot')
    expect(() => get('k', 30n, { resolvedLocks: [20n] })).toThrow('unexpected snapshot')
    held.release()
  })

  it('a scan of other keys ignores a lock, and a lock scan reports every kind', async () => {
    const { storage } = fixture
    const held = guard('k', 20n, 'lock')
    const scanLock = (maxVersion: Timestamp, startKey: string, endKey: string) =>
      storage.scanLock({ context, maxVersion, startKey: bytes(startKey), endKey: bytes(endKey), limit: 0 })
    expect(() => scanLock(20n, '', '')).toThrow(KeyIsLockedError)
    expect(scanLock(19n, '', '')).toEqual([])
    expect(scanLock(20n, 'l', '')).toEqual([])
    expect(await scan({ version: 30n })).toEqual([])
    held.release()
  })

  it('a read sees the lock between an async-commit prewrite and its apply, and never misses the commit', async () => {
    const { storage, kv } = fixture
    const { write: apply } = kv
    let release: () => void = () => {}
    const gate = new Promise<void>((resolve) => {
      release = resolve
    })
    kv.write = (...call) => gate.then(() => apply(...call))
    await get('k', 50n)
    const mutations = mutationsOf('k=1')
    const request = {
      context,
      mutations,
      primary: bytes('k'),
      startTs: 20n,
      lockTtlMs: 3000,
      asyncCommitSecondaries: [],
    }
    const running = storage.execute(prewriteCommand(request))
    await flushPromises()
    const waiting = get('k', 60n)
    expect(get('k', 20n)).toBe(undefined)
    release()
    await expect(waiting).rejects.toThrow(KeyIsLockedError)
    expect((await running).minCommitTs).toBe(51n)
    expect(storage.concurrency.lockedKeyCount()).toBe(0)
    expect(() => get('k', 60n)).toThrow(KeyIsLockedError)
  })
})

describe('a batch get', () => {
  it('keeps the order, omits missing keys, and reports locked keys in place', async () => {
    await write('a=1 c=3', 10n, 11n)
    await prewrite('b=2', 20n)
    const keys = ['c', 'x', 'b', 'a', 'c'].map(bytes)
    const pairs = await fixture.storage.batchGet({ context, keys, version: 30n })
    expect(format(pairs)).toEqual(['c=3', 'b=MVCC_KEY_IS_LOCKED', 'a=1', 'c=3'])
  })

  it('reads more keys than a page holds', async () => {
    const keys = Array.from({ length: 300 }, (_, index) => `k${index}`)
    await write(keys.map((key) => `${key}=${key}`).join(' '), 10n, 11n)
    const pairs = await fixture.storage.batchGet({ context, keys: keys.map(bytes), version: 30n })
    expect(format(pairs)).toEqual(keys.map((key) => `${key}=${key}`))
  })
})

describe('a transactional scan', () => {
  it('goes both ways, with open ends', async () => {
    await write('a=1 b=2 c=3 d=4', 10n, 11n)
    expect(await scan({ from: 'b', to: 'd' })).toEqual(['b=2', 'c=3'])
    expect(await scan({ from: 'd', to: 'b', reverse: true })).toEqual(['c=3', 'b=2'])
    expect(await scan({ reverse: true, limit: 3 })).toEqual(['d=4', 'c=3', 'b=2'])
    expect(await scan({ from: 'c' })).toEqual(['c=3', 'd=4'])
    expect(await scan({ limit: 0 })).toEqual([])
    expect(await scan({ from: 'd', to: 'b' })).toEqual([])
    expect(await scan({ keyOnly: true, limit: 2 })).toEqual(['a=', 'b='])
  })

  it('counts locked keys against the limit and continues past them', async () => {
    await write('a=1 c=3 d=4', 10n, 11n)
    await prewrite('b=2', 20n)
    expect(await scan({ limit: 3 })).toEqual(['a=1', 'b=MVCC_KEY_IS_LOCKED', 'c=3'])
  })

  it('samples every n-th visible key across pages, beginning with the first', async () => {
    const keys = Array.from({ length: 700 }, (_, index) => `k${String(index).padStart(3, '0')}`)
    await write(keys.map((key) => `${key}=v`).join(' '), 10n, 11n)
    for (const [sampleStep, limit] of [
      [3, 1000],
      [7, 40],
      [150, 3],
      [1, 300],
    ] as const) {
      const expected = keys.filter((_, index) => index % sampleStep === 0).slice(0, limit)
      expect(await scan({ sampleStep, limit })).toEqual(expected.map((key) => `${key}=v`))
    }
    expect(await scan({ reverse: true, limit: 260 })).toEqual(
      keys
        .toReversed()
        .slice(0, 260)
        .map((key) => `${key}=v`),
    )
  })

  it('is rejected if the response gets too large', async () => {
    fixture = storageOn([wholeRegion], { maxResultBytes: 300 })
    await write('a=1 b=2 c=3', 10n, 11n)
    expect(await scan({ limit: 2 })).toHaveLength(2)
    await expect(scan()).rejects.toHaveProperty('code', 'STORAGE_RESPONSE_TOO_LARGE')
    expect(fixture.kv.openSnapshotCount()).toBe(0)
  })

  it('yields to the event loop between slices', async () => {
    fixture = storageOn([wholeRegion], { readSliceMs: 0 })
    await write(Array.from({ length: 300 }, (_, index) => `k${index}=v`).join(' '), 10n, 11n)
    const running = scan({ limit: 290 })
    await flushPromises()
    expect(fixture.clock.pendingTimers()).toHaveLength(1)
    expect(await fixture.clock.settle(running, 100)).toHaveLength(290)
    expect(fixture.kv.openSnapshotCount()).toBe(0)
  })
})

describe('a lock scan', () => {
  it('finds locks up to a timestamp, in key order, page by page', async () => {
    const keys = Array.from({ length: 300 }, (_, index) => `k${String(index).padStart(3, '0')}`)
    await prewrite(keys.map((key) => `${key}=v`).join(' '), 20n)
    await prewrite('z=later', 30n)
    const scanLock = (limit: number, maxVersion: Timestamp, startKey = '', endKey = '') =>
      fixture.storage.scanLock({ context, maxVersion, startKey: bytes(startKey), endKey: bytes(endKey), limit })
    const found = async (...call: Parameters<typeof scanLock>) => (await scanLock(...call)).map(({ key }) => text(key))
    expect(await found(0, 20n)).toEqual(keys)
    expect(await found(0, 30n)).toEqual([...keys, 'z'])
    expect(await found(0, 19n)).toEqual([])
    expect(await found(5, 30n, 'k298')).toEqual(['k298', 'k299', 'z'])
    expect(await found(128, 30n)).toEqual(keys.slice(0, 128))
    expect(await found(0, 30n, 'k001', 'k003')).toEqual(['k001', 'k002'])
    expect(await found(0, 30n, 'k003', 'k001')).toEqual([])
    expect((await scanLock(1, 30n, 'z'))[0]).toMatchObject({
      primary: bytes('z'),
      startTs: 30n,
      ttlMs: 3000,
      kind: 'put',
    })
  })
})

describe('the MVCC history of a key', () => {
  it('is found by key and by start timestamp', async () => {
    const { storage } = fixture
    await write('k=1', 10n, 11n)
    await write('k=2', 20n, 21n)
    await prewrite('k=3', 30n)
    const history = await storage.mvccGetByKey({ context, key: bytes('k') })
    expect(history.lock?.startTs).toBe(30n)
    expect(history.writes.map(({ commitTs }) => commitTs)).toEqual([21n, 11n])
    const found = await storage.mvccGetByStartTs({ context, startTs: 10n })
    expect([text(found?.key), found?.history.writes.length]).toEqual(['k', 2])
    expect(await storage.mvccGetByStartTs({ context, startTs: 11n })).toBe(undefined)
  })
})

describe('a region', () => {
  const region: Region = { ...wholeRegion, startKey: encodeKey(bytes('d')), endKey: encodeKey(bytes('h')) }

  it('rejects keys and ranges beyond it, and bounds an open range', async () => {
    fixture = storageOn([region])
    await write('d=1 g=2', 10n, 11n)
    expect(() => get('c', 30n)).toThrow(KeyNotInRegionError)
    expect(() => get('h', 30n)).toThrow(KeyNotInRegionError)
    expect(() => fixture.storage.batchGet({ context, keys: ['d', 'z'].map(bytes), version: 30n })).toThrow(
      KeyNotInRegionError,
    )
    expect(await scan()).toEqual(['d=1', 'g=2'])
    expect(await scan({ reverse: true })).toEqual(['g=2', 'd=1'])
    expect(await scan({ from: 'd', to: 'h' })).toHaveLength(2)
    await expect(scan({ from: 'c', to: 'h' })).rejects.toHaveProperty('code', 'KV:Storage:InvalidReqRange')
    await expect(scan({ from: 'd', to: 'i' })).rejects.toHaveProperty('code', 'KV:Storage:InvalidReqRange')
    expect(fixture.kv.openSnapshotCount()).toBe(0)
  })
})
