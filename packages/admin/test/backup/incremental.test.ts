// @module-tag slow

import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { keyspaceKey } from '@stratakv/api-v2'
import { rangeDeletionRecords } from '@stratakv/cluster-records'
import { FileLockedError, maxTimestamp, physicalMs, systemClock, WriteOutcomeUnknownError } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { RangeDeletionLog } from '@stratakv/storage'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ClientCluster } from '../../src/backup/client-cluster.ts'
import { type BackupOptions, backUpCluster, describeBackup, restoreCluster, verifyBackup } from '../../src/index.ts'
import { contentOf, follow, now, openNode, restored } from '../support/live-backup.ts'

let root: string
let source: StorageNode
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-incremental-'))
  source = await openNode()
})
afterEach(async () => {
  await source.close()
  await rm(root, { recursive: true })
})

const at = (name: string) => join(root, name)
const backUp = (name: string, options: BackupOptions = {}) => backUpCluster(source, at(name), options)
const put = (key: string, value: string) => source.txn((txn) => txn.put(key, value))
const txnKey = (text: string, keyspaceId = 0) => keyspaceKey('txn', keyspaceId, Buffer.from(text))
/** Advances GC as far as the service safe points allow. */
async function collectGarbage(): Promise<bigint> {
  const { placementDriver } = source.store
  const { safePoint } = await placementDriver.updateServiceSafePoint(
    'gc_worker',
    await now(source),
    Number.POSITIVE_INFINITY,
  )
  return placementDriver.updateGcSafePoint(safePoint)
}

/** Takes the backups `full`, `first` and `second`, and returns a timestamp between two writes of `first`. */
async function takeChain(): Promise<bigint> {
  await put('kept', '1')
  await put('deleted', '1')
  await backUp('full')
  await put('kept', '2')
  const between = await now(source)
  await source.txn((txn) => txn.delete('deleted'))
  await backUpCluster(source, at('first'), { since: at('full') })
  await put('empty', '')
  expect(await backUpCluster(source, at('second'), { since: at('first') })).toMatchObject({ count: 0, changeCount: 1 })
  return between
}

describe('an incremental backup', () => {
  it('restores with its parents, to its end or to any earlier time, even after all have moved', async () => {
    const between = await takeChain()
    await mkdir(at('moved'))
    for (const name of ['full', 'first', 'second']) await rename(at(name), at(`moved/${name}`))
    expect(await restored(at('moved/second'))).toEqual({ kept: '2', empty: '' })
    expect(await restored(at('moved/first'))).toEqual({ kept: '2' })
    expect(await restored(at('moved/second'), { to: between })).toEqual({ kept: '2', deleted: '1' })
    await expect(restored(at('moved/second'), { to: new Date(0) })).rejects.toHaveProperty('code', 'RESTORE_TIME')
    await expect(backUp('moved/second', { since: at('moved/first') })).rejects.toHaveProperty(
      'code',
      'BACKUP_DIRECTORY',
    )
  })

  it('is rejected if its parent has been replaced by a newer backup', async () => {
    await takeChain()
    await rm(at('full'), { recursive: true })
    await backUp('full')
    await expect(restored(at('first'))).rejects.toThrow('has been replaced')
  })

  it('is rejected if the chain has a gap', async () => {
    await takeChain()
    await rename(at('first'), at('elsewhere'))
    await expect(verifyBackup(at('second'))).rejects.toHaveProperty('code', 'BACKUP_CHAIN')
    await expect(restored([at('full'), at('second')])).rejects.toThrow(/needs a backup that reaches/)
    expect(await verifyBackup([at('second'), at('full'), at('elsewhere')])).toMatchObject({ count: 2, changeCount: 3 })
  })

  it('is rejected for another cluster, and is not combined with a backup that it does not continue', async () => {
    await takeChain()
    await using other = await openNode()
    await expect(backUpCluster(other, at('other'), { since: at('full') })).rejects.toThrow(/would have cluster/)
    await backUp('sibling', { since: at('full') })
    await expect(verifyBackup([at('second'), at('sibling')])).rejects.toThrow(/does not continue it/)
  })

  it('may cover fewer keys than its parent, but not more', async () => {
    await source.raw.put('raw', '1')
    await backUp('full')
    await put('txn', '1')
    expect((await backUp('narrow', { since: at('full'), mode: 'txn' })).omissions).toEqual(['raw keys'])
    expect(await restored(at('narrow'))).toEqual({ txn: '1' })
    await expect(backUp('wide', { since: at('narrow'), mode: 'raw' })).rejects.toThrow('does not have')
    await expect(follow(source, at('full'), { mode: 'txn' }).done).rejects.toHaveProperty('code', 'BACKUP_CHAIN')
  })

  it('is not restorable until it is complete, and resumes', async () => {
    await backUp('full')
    await put('key', 'value')
    await expect(backUp('changes', { since: at('full'), signal: AbortSignal.abort() })).rejects.toThrow('aborted')
    await expect(verifyBackup(at('changes'))).rejects.toHaveProperty('code', 'BACKUP_MISSING')
    await put('later', 'value')
    await backUp('changes', { since: at('full') })
    expect(await restored(at('changes'))).toEqual({ key: 'value' })
  })

  it('fails after GC has passed its parent, unless the parent retains the changes', async () => {
    await backUp('forgotten')
    const { ts } = await backUp('retained', { retainSeconds: 600 })
    expect(await collectGarbage()).toBe(ts)
    await expect(backUp('first', { since: at('forgotten') })).rejects.toHaveProperty('code', 'BACKUP_SNAPSHOT_LOST')
    await backUp('second', { since: at('retained') })
  })
})

describe('a followed backup', () => {
  it('holds back GC, resumes, and can be restored while it runs', async () => {
    await put('key', '1')
    const first = follow(source, at('log'))
    const start = await first.catchUp()
    await expect(follow(source, at('log')).done).rejects.toThrow(FileLockedError)
    const { ts } = await first.stop()
    await put('key', '2')
    expect(await collectGarbage()).toBe(ts)
    const second = follow(source, at('log'))
    const end = await second.catchUp()
    expect((await describeBackup(at('log'))).ts).toBeGreaterThanOrEqual(end)
    expect(await restored(at('log'), { to: start })).toEqual({ key: '1' })
    await expect.poll(async () => physicalMs((await describeBackup(at('log'))).ts)).toBeGreaterThan(physicalMs(end))
    expect(await restored(at('log'), { to: new Date(physicalMs(end) + 1) })).toEqual({ key: '2' })
    await second.stop()
    expect(await collectGarbage()).toBeGreaterThanOrEqual(end)
  })

  it('is not continued if one of its files is missing', async () => {
    const follower = follow(source, at('live'))
    await follower.catchUp()
    await put('key', 'value')
    await follower.catchUp()
    await follower.stop()
    await rm(at('live/log-000001/data-000001.skb'))
    await expect(follow(source, at('live')).done).rejects.toThrow('file is missing')
  })

  it('restores the longest TTL, from the scan and from the log', async () => {
    const ttlSeconds = Number.MAX_SAFE_INTEGER
    await source.raw.put('scanned', 'value', { ttlSeconds })
    await backUp('full', { mode: 'raw' })
    await source.raw.put('logged', 'value', { ttlSeconds })
    await backUpCluster(source, at('changes'), { since: at('full') })
    expect(await restored(at('changes'))).toEqual({ scanned: 'value', logged: 'value' })
  })

  it('carries over raw deletions and TTLs', async () => {
    await source.raw.batchPut(['deleted', 'expired'].map((key) => ({ key, value: 'old' })))
    const follower = follow(source, at('log'), { mode: 'raw' })
    const start = await follower.catchUp()
    await source.raw.delete('deleted')
    await source.raw.put('expired', 'new', { ttlSeconds: 1 })
    await source.raw.put('session', 'new', { ttlSeconds: 600 })
    await source.raw.batchPut(['first', 'second'].map((value) => ({ key: 'twice', value })))
    await follower.catchUp()
    await follower.stop()
    await expect.poll(() => source.raw.get('expired')).toBeUndefined()
    await using target = await openNode()
    await restoreCluster(target, at('log'), { keyspace: 'DEFAULT' })
    expect(await contentOf(target, 'raw')).toEqual({ session: 'new', twice: 'second' })
    expect(await target.raw.getKeyTtl('session')).toBeCloseTo(560, -2)
    expect(await restored(at('log'), { to: start })).toEqual({ deleted: 'old', expired: 'old' })
  })
})

it('a raw API V2 backup is a snapshot although keys change during its scan', async () => {
  const keys = Array.from({ length: 1100 }, (_, index) => `key ${String(index).padStart(4, '0')}`)
  await source.raw.batchPut(keys.map((key) => ({ key, value: 'old' })))
  const { scan } = ClientCluster.prototype
  // The first page has been read when both its first key and the last key of all change.
  ClientCluster.prototype.scan = async function* (request) {
    ClientCluster.prototype.scan = scan
    for await (const pairs of scan.call(this, request)) {
      await source.raw.batchPut([keys[0]!, keys.at(-1)!].map((key) => ({ key, value: 'new' })))
      await source.raw.delete(keys[1]!)
      yield pairs
    }
  }
  const { ts } = await backUp('raw', { mode: 'raw' })
  const expected = await contentOf(source, 'raw')
  await source.raw.put('later', 'value')
  expect(await restored(at('raw'))).toEqual(expected)
  await expect(restored(at('raw'), { to: ts - 1n })).rejects.toHaveProperty('code', 'RESTORE_TIME')
  await backUpCluster(source, at('changes'), { since: at('raw') })
  expect(await restored(at('changes'))).toEqual({ ...expected, later: 'value' })
  await rm(at('raw/log.json'))
  await expect(verifyBackup(at('raw'))).rejects.toThrow(/log\.json is corrupted: file is missing/)
})

describe('a range deletion', () => {
  const range = { startKey: txnKey('a'), endKey: txnKey('b') }
  const deletions = {
    RawDeleteRange: ['raw', () => source.raw.deleteRange({ start: 'a', end: 'b' })],
    KvDeleteRange: [
      'txn',
      async () => {
        const { id: regionId } = (await source.store.placementDriver.regionByKey(range.startKey))!.region
        await internalsOf(source.store).storage.deleteRange({
          context: { kv: { regionId }, apiVersion: 2 },
          ...range,
          notifyOnly: false,
        })
      },
    ],
    UnsafeDestroyRange: ['txn', () => internalsOf(source.store).storage.unsafeDestroyRange(range)],
  } as const
  for (const [name, [mode, deleteRange]] of Object.entries(deletions)) {
    const write = (key: string, value: string) => (mode === 'raw' ? source.raw.put(key, value) : put(key, value))
    const firstChange = (from: bigint) => source.changes({ kind: mode, from })[Symbol.asyncIterator]().next()

    it(`${name} is in an incremental backup, with the writes before it`, async () => {
      await write('b', 'outside')
      await backUp('full')
      const keys = Array.from({ length: 600 }, (_, index) => `a${index}`)
      await Promise.all(keys.map((key) => write(key, 'value')))
      const [before, content] = [await now(source), await contentOf(source, mode)]
      // Stores prefetch the timestamps of raw writes. A checkpoint discards those that it passes.
      await backUp('barrier')
      await deleteRange()
      expect(await contentOf(source, mode)).toEqual({ b: 'outside' })
      await write('a1', 'later')
      await backUp('changes', { since: at('full') })
      expect(await restored(at('changes'), { to: before })).toEqual(content)
      expect(await restored(at('changes'))).toEqual({ a1: 'later', b: 'outside' })
    })

    it(`${name} does not end a follower, or a full backup`, async () => {
      await write('a1', 'value')
      let isDeleting = true
      const deleting = (async () => {
        while (isDeleting) await deleteRange().then(() => setImmediate())
      })()
      await backUp('full').finally(() => (isDeleting = false))
      await deleting
      await write('a1', 'value')
      const follower = follow(source, at('log'))
      const before = await follower.catchUp()
      await deleteRange()
      await follower.catchUp()
      expect([await restored(at('log'), { to: before }), await restored(at('log'))]).toEqual([{ a1: 'value' }, {}])
    })

    it(`${name} destroys the versions if nobody needs them, which a later change feed is told`, async () => {
      await write('a1', 'value')
      const from = await now(source)
      await deleteRange()
      await expect(firstChange(from)).rejects.toMatchObject({ name: 'ChangesExpiredError' })
      const outside = source.changes({ kind: mode, from: 1n, start: 'b' })[Symbol.asyncIterator]().next()
      await write('b', 'value')
      await outside
    })

    it(`${name} reaches an open change feed`, async () => {
      const changes = source.changes({ kind: mode, from: await now(source) })[Symbol.asyncIterator]()
      const first = changes.next()
      await write('a1', 'value')
      await first
      await deleteRange()
      if (name === 'UnsafeDestroyRange')
        await expect(changes.next()).rejects.toMatchObject({ name: 'ChangesExpiredError' })
      else
        expect((await changes.next()).value).toMatchObject({
          key: Uint8Array.from(Buffer.from('a1')),
          value: undefined,
        })
    })
  }

  it('ends a chain if a store has destroyed the range nevertheless, as 0.1.0 does', async () => {
    await backUp('full')
    await backUp('outside', { keyspace: 'DEFAULT', range: { start: Buffer.from('b') } })
    const follower = follow(source, at('log'))
    await follower.catchUp()
    await (await openLog(900)).record({ start: range.startKey, end: range.endKey }, async () => {})
    await expect(follower.done).rejects.toHaveProperty('code', 'BACKUP_RANGE_DELETED')
    await expect(backUp('changes', { since: at('full') })).rejects.toHaveProperty('code', 'BACKUP_RANGE_DELETED')
    await backUp('outside-changes', { since: at('outside') })
    await backUp('new')
    await backUp('new-changes', { since: at('new') })
  })

  it('fails a full backup whose snapshot it has altered, unless it is in another keyspace', async () => {
    const past = { at: await now(source), keyspace: 'DEFAULT', mode: 'txn' } as const
    await internalsOf(source.store).storage.unsafeDestroyRange({ startKey: txnKey('a', 1), endKey: txnKey('b', 1) })
    await backUp('intact', past)
    await (await openLog(900)).record({ start: range.startKey, end: range.endKey }, async () => {})
    await expect(backUp('altered', past)).rejects.toHaveProperty('code', 'BACKUP_RANGE_DELETED')
    await backUp('altered', { ...past, consistent: false })
    await expect(backUp('changes', { since: at('altered') })).rejects.toThrow(/is not a snapshot/)
  })

  it('is assumed if a store runs a version that does not record range deletions', async () => {
    await backUp('full')
    const { placementDriver, storeId } = source.store
    const store = (await placementDriver.store(storeId))!
    await placementDriver.putStore({ ...store, startTimestamp: store.startTimestamp + 1 })
    await expect(backUp('changes', { since: at('full') })).rejects.toThrow('cannot account for all data')
  })

  const embeddedPd = () => source.placementDriver as EmbeddedPlacementDriver
  /** Registers a store that never receives a replica, and returns a function that removes it. */
  async function addStore(id: number) {
    const pd = embeddedPd()
    await pd.putStore({ ...(await pd.store(source.store.storeId))!, id, address: `s${id}:1`, peerAddress: '' })
    return () => pd.removeStore(id, { force: true })
  }
  async function openLog(storeId: number) {
    const { placementDriver, records, startTimestamp } = source.store
    const deps = { clock: systemClock(), placementDriver, records: records! }
    return RangeDeletionLog.open(deps, { storeId, startTimestamp, isEmpty: true })
  }

  it('is assumed if such a store has come and gone since the parent, even without a tombstone', async () => {
    await backUp('full')
    await openLog(900)
    await (await addStore(900))()
    await backUp('first', { since: at('full') })
    await (await addStore(901))()
    await expect(backUp('second', { since: at('first') })).rejects.toThrow('cannot account for all data')
    await backUp('new')
    await embeddedPd().removeTombstones()
    await expect(backUp('third', { since: at('first') })).rejects.toThrow('cannot account for all data')
    await backUp('new-changes', { since: at('new') })
  })

  it('is possible from the crash of a store during a deletion until the store is removed', async () => {
    const log = await openLog(900)
    const crash = new WriteOutcomeUnknownError(1, 'failure')
    await expect(log.record({ start: range.startKey, end: range.endKey }, () => Promise.reject(crash))).rejects.toBe(
      crash,
    )
    const ts = await now(source)
    await expect(backUp('blocked')).rejects.toMatchObject({
      code: 'BACKUP_RANGE_DELETED',
      message: expect.stringContaining('once the deletion has ended'),
    })
    await (await addStore(900))()
    await expect(backUp('early', { at: ts, mode: 'txn' })).rejects.toMatchObject({
      code: 'BACKUP_RANGE_DELETED',
      message: expect.stringMatching(/in an empty directory$/),
    })
    await backUp('full')
    await backUp('changes', { since: at('full') })
  })

  it.each(['raw', 'txn'] as const)(
    'is possible for as long as a %s deletion that missed its deadline is in flight',
    async (mode) => {
      const { storage, raftKv, placementDriver } = internalsOf(source.store)
      const key = (text: string) => keyspaceKey(mode, 0, Buffer.from(text))
      const { id: regionId } = (await placementDriver.regionByKey(encodeKey(key('a'))))!.region
      const { write } = raftKv
      let commit = () => {}
      raftKv.write = async (...args) => {
        raftKv.write = write
        await new Promise<void>((resolve) => {
          commit = resolve
        })
        return raftKv.write(...args)
      }
      const before = await now(source)
      const context = { kv: { regionId }, apiVersion: 2, maxExecutionDurationMs: 500 } as const
      const request = { context, startKey: key('a'), endKey: key('b') }
      const deletion =
        mode === 'raw' ? storage.raw.deleteRange(request) : storage.deleteRange({ ...request, notifyOnly: false })
      await expect(deletion).rejects.toMatchObject({ reason: 'deadline' })
      const readEnd = async () =>
        (await rangeDeletionRecords.readAll(source.store.records!)).get(source.store.storeId)!.deletions[0]!.beforeTs
      expect(await readEnd()).toBe(maxTimestamp)
      commit()
      await expect.poll(readEnd).toBeLessThan(maxTimestamp)
      await expect.poll(readEnd).toBeGreaterThan(before)
      await backUp('full', { mode })
    },
  )

  it('includes raw writes in API V1', async () => {
    await using v1 = await openNode({ 'storage.api-version': 1 })
    await backUpCluster(v1, at('empty'))
    expect((await backUpCluster(v1, at('first'), { since: at('empty') })).omissions).toEqual(['raw keys'])
    await v1.raw.put('key', 'value')
    expect(await backUpCluster(v1, at('both'))).toMatchObject({
      isSnapshot: false,
      omissions: ['raw keys outside the default column family'],
    })
    for (const options of [{ since: at('both') }, { follow: true }, { since: at('empty'), mode: 'raw' } as const])
      await expect(backUpCluster(v1, at('changes'), options)).rejects.toThrow('raw keys have timestamps only in API V2')
    expect(await backUpCluster(v1, at('changes'), { since: at('both'), mode: 'txn' })).toMatchObject({
      isSnapshot: true,
    })
  })

  it('includes every write to a store without a change feed', async () => {
    await using bare = await StorageNode.open({
      modules: [],
      config: { 'storage.engine': 'memory', 'storage.api-version': 2 },
    })
    const options = { keyspace: 'DEFAULT', mode: 'raw' } as const
    await expect(backUpCluster(bare, at('snapshot'), options)).rejects.toThrow(/^cannot back up changes: .*cdc/i)
    expect((await backUpCluster(bare, at('scan'), { ...options, consistent: false })).isSnapshot).toBe(false)
    await expect(backUpCluster(bare, at('changes'), { since: at('scan') })).rejects.toThrow(/is not a snapshot/)
  })
})

it.each([
  ['options.flushIntervalMs', () => backUp('b', { flushIntervalMs: 100 })],
  ['options.at', () => backUp('b', { follow: true, since: 'a', at: 2n })],
  ['options.consistent', () => backUp('b', { follow: true, consistent: false })],
  ['options.at', () => backUp('b', { at: 1n })],
  ['options.range', () => backUp('b', { range: { start: Uint8Array.of(1) } })],
  ['options.keyspace', () => backUp('b', { keyspace: 'missing' })],
  ['options.since', () => backUp('b', { since: 'gs://bucket' })],
  ['directory', () => verifyBackup('s3://bucket/prefix?secret-access-key=x')],
  ['directory', () => verifyBackup(['s3://bucket/a?region=x', 's3://bucket/b?region=y'])],
  ['directory', () => verifyBackup([])],
])('rejects an invalid %s', async (argument, call) => {
  await expect(call()).rejects.toMatchObject({ code: 'CORE_INVALID_ARGUMENT', argument })
})
