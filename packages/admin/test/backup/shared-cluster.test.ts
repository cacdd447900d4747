// @module-tag slow
import { existsSync, statSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyspaceKey } from '@stratakv/api-v2'
import { appendTs, encodeKey } from '@stratakv/mvcc'
import type { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { prewriteCommand } from '@stratakv/storage'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  type BackupOptions,
  backUpCluster,
  collectGarbage,
  deleteKeyspace,
  describeBackup,
  forgetBackup,
  inspectCluster,
  pruneBackups,
  restoreCluster,
  verifyBackup,
} from '../../src/index.ts'
import { contentOf, follow, now, openNode, restored } from '../support/live-backup.ts'

let root: string
let source: StorageNode
let shop: Awaited<ReturnType<StorageNode['keyspace']>>
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-shared-'))
  source = await openNode({ 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' })
  await source.store.pdHttp.callV2('POST', '/keyspaces', { name: 'shop' })
  shop = await source.keyspace('shop')
  await expect.poll(() => source.store.regions.length).toBe(7)
})
afterEach(async () => {
  vi.useRealTimers()
  await source.close()
  await rm(root, { recursive: true })
})

const at = (name: string) => join(root, name)
const backUp = (name: string, options: BackupOptions = {}) => backUpCluster(source, at(name), options)
const put = (key: string, value: string) => source.txn((txn) => txn.put(key, value))
const serve = async () => ({ endpoints: [(await source.serve()).pd] })
const incomplete = (text: string) => ({ code: 'BACKUP_INCOMPLETE', message: expect.stringContaining(text) })
const shopAsOf = (name: string, to?: bigint) => restored(at(name), { keyspace: 'shop', into: 'DEFAULT', to })

/** Locks a key of shop for as long as the test runs. */
async function holdLock(): Promise<void> {
  const key = keyspaceKey('txn', 1, Buffer.from('locked'))
  const { id: regionId } = (await source.store.placementDriver.regionByKey(encodeKey(key)))!.region
  const mutations = [{ kind: 'put', key, value: Buffer.from('v') }] as const
  const request = {
    context: { kv: { regionId } },
    mutations,
    primary: key,
    startTs: await now(source),
    lockTtlMs: 3_600_000,
  }
  await internalsOf(source.store).storage.execute(prewriteCommand(request))
}

describe('a keyspace that cannot be backed up', () => {
  it('is left out if it is damaged, and a restore leaves its keys in the target alone', async () => {
    await put('own', '1')
    await shop.txn((txn) => txn.put('a', 'v'))
    const writeKey = appendTs(encodeKey(keyspaceKey('txn', 1, Buffer.from('damaged'))), await now(source))
    const key = Buffer.concat([Buffer.from('z'), writeKey])
    await source.store.engine.write([{ type: 'put', cf: 'write', key, value: Buffer.from('garbage') }], { sync: true })
    await source.store.pdHttp.callV2('POST', '/keyspaces', { name: 'later' })
    await (await source.keyspace('later')).txn((txn) => txn.put('key', '2'))
    await expect(backUp('full')).rejects.toMatchObject(incomplete('keyspace shop, because a key could not be read'))
    await put('own', '3')
    await expect(backUp('changes', { since: at('full') })).rejects.toMatchObject(incomplete('keyspace shop'))
    expect((await verifyBackup(at('changes'))).missing).toHaveLength(1)
    // 0.1.0 must not take it for a complete backup.
    expect(await readFile(at('full/backup.json'), 'utf8')).toContain('"format":2')

    await using target = await openNode()
    await target.store.pdHttp.callV2('POST', '/keyspaces', { name: 'shop' })
    await (await target.keyspace('shop')).raw.put('kept', 'v')
    await expect(restoreCluster(target, at('changes'), { keyspace: 'shop' })).rejects.toMatchObject(
      incomplete('Nothing was written'),
    )
    await expect(restoreCluster(target, at('changes'), { replace: true })).rejects.toMatchObject(
      incomplete('keyspace shop'),
    )
    expect(await contentOf(target, 'txn')).toEqual({ own: '3' })
    expect(await (await (await target.keyspace('later')).snapshot()).get('key')).toHaveLength(1)
    expect(await (await target.keyspace('shop')).raw.get('kept')).toHaveLength(1)
    expect(await restored(at('full'), { keyspace: 'DEFAULT' })).toEqual({ own: '1' })
  })

  it('is given up if its lock stalls a follower, which the health checks report', async () => {
    const cluster = await serve()
    await shop.txn((txn) => txn.put('a', 'v'))
    const follower = follow(source, at('live'), { lockTimeoutSeconds: 1 })
    const before = await follower.catchUp()
    await holdLock()
    await put('own', '1')
    await follower.catchUp()
    await expect(follower.stop()).rejects.toMatchObject(incomplete('keyspace shop after'))
    expect(await restored(at('live'), { keyspace: 'DEFAULT' })).toEqual({ own: '1' })
    expect(await shopAsOf('live', before)).toEqual({ a: 'v' })
    await expect(shopAsOf('live')).rejects.toMatchObject(incomplete('held its locks for too long'))
    expect(await inspectCluster(cluster)).toMatchObject([
      { code: 'BACKUP_BEHIND', detail: expect.stringContaining('lacks keyspace shop') },
    ])
  })
})

it('a follower that has stopped is reported until it runs again, is replaced or is forgotten', async () => {
  const cluster = await serve()
  const findings = async () => (await inspectCluster(cluster)).map(({ detail }) => detail)
  for (const name of ['first', 'first', 'second']) {
    const follower = follow(source, at(name))
    await follower.catchUp()
    await expect.poll(findings).toEqual([])
    const { id } = await follower.stop()
    expect(await findings()).toEqual([expect.stringContaining(`${id} of all keys has stopped`)])
  }
  const { id } = await describeBackup(at('second'))
  await forgetBackup(cluster, id)
  expect(await findings()).toEqual([])
  expect(JSON.stringify(await source.store.pdHttp.get('/gc/safepoint'))).not.toContain(id)
  await expect(forgetBackup(cluster, id)).rejects.toMatchObject({ code: 'BACKUP_MISSING' })
})

it('a keyspace is deleted with its locks, under a follower that can still restore it', async () => {
  const cluster = await serve()
  await shop.txn((txn) => txn.put('a', 'v'))
  await shop.raw.put('b', 'v')
  await put('own', '1')
  const follower = follow(source, at('live'))
  const before = await follower.catchUp()
  await holdLock()
  await deleteKeyspace(cluster, 'shop')
  await deleteKeyspace(cluster, 'shop')
  await follower.catchUp()
  expect(await source.store.pdHttp.callV2('GET', '/keyspaces/shop')).toMatchObject({ state: 'TOMBSTONE' })
  expect([await shopAsOf('live', before), await shopAsOf('live')]).toEqual([{ a: 'v', b: 'v' }, {}])
  expect(await backUp('new')).toMatchObject({ count: 1 })
  await expect(deleteKeyspace(cluster, 'DEFAULT')).rejects.toMatchObject({ argument: 'name' })
})

it('the last keyspace is deleted, although TiKV rejects a range that ends where it does', async () => {
  const cluster = await serve()
  await source.store.pdHttp.callV2('POST', '/keyspaces/id', { name: 'last', id: 0xff_ffff })
  await using last = source.store.createClient({ keyspace: { id: 0xff_ffff, name: 'last' } })
  await last.txn((txn) => txn.put('a', 'v'))
  await last.raw.put('b', 'v')
  await deleteKeyspace(cluster, 'last')
  expect(await last.txn((txn) => txn.get('a'))).toBeUndefined()
  expect(await last.raw.get('b')).toBeUndefined()
})

it('collectGarbage removes old versions now, but not those that a backup retains', async () => {
  const cluster = await serve()
  for (const value of ['1', '2', '3']) await put('key', value)
  const { ts, id } = await backUp('full', { retainSeconds: 600 })
  await put('key', '4')
  expect(await collectGarbage(cluster, { confirm: () => false })).toBeUndefined()
  expect(await source.store.gcSafePoint()).toBe(0n)
  expect(await collectGarbage(cluster)).toMatchObject({ safePoint: ts, heldBackBy: expect.stringContaining(id) })
  expect((await source.store.client.versions('key')).versions).toHaveLength(2)
  expect(await collectGarbage(cluster, { confirm: (plan) => plan.manager !== 'built-in' })).toBeUndefined()
  await backUp('changes', { since: at('full') })
})

describe('pruning', () => {
  const dayMs = 24 * 3600_000
  /** Prunes as if a day had passed since `start`, and the period began then. */
  async function prune(start: number, options = {}) {
    vi.useFakeTimers({ toFake: ['Date'], now: start + dayMs })
    const decisions = await pruneBackups(root, { keepSeconds: dayMs / 1000, ...options }).finally(() =>
      vi.useRealTimers(),
    )
    return decisions && Object.fromEntries(decisions.map(({ name, keptBecause }) => [name, keptBecause]))
  }
  async function instant(): Promise<number> {
    const tick = async (ms: number) => {
      await expect.poll(async () => Number((await now(source)) >> 18n), { interval: 5 }).toBeGreaterThan(ms)
      return Number((await now(source)) >> 18n)
    }
    const start = await tick(await tick(0))
    await tick(start)
    return start
  }

  it('keeps the period, the last backup before it and their parents, for each selection of keys', async () => {
    await put('key', '1')
    await backUp('a-full')
    await put('key', '2')
    await backUp('a-changes', { since: at('a-full') })
    await writeFile(at('a-changes/notes.txt'), 'not ours')
    await backUp('only-shop', { keyspace: 'shop' })
    await backUp('b-full')
    await backUp('c-full')
    const start = await instant()
    await put('key', '3')
    await backUp('b-changes', { since: at('b-full') })
    const names = await readdir(root)
    expect(await prune(start, { confirm: () => false })).toBeUndefined()
    expect(await readdir(root)).toEqual(names)
    expect(await prune(start)).toEqual({
      'a-full': undefined,
      'a-changes': undefined,
      'only-shop': 'it is the last one before the period',
      'b-full': 'b-changes continues it',
      'c-full': undefined,
      'b-changes': 'it is within the period',
    })
    expect([existsSync(at('a-full')), await readdir(at('a-changes'))]).toEqual([false, ['notes.txt']])
    expect(await restored(at('b-changes'))).toEqual({ key: '3' })
  })

  it('keeps a backup that is being followed, with its parent', async () => {
    await backUp('parent')
    await follow(source, at('live'), { since: at('parent'), flushIntervalMs: 60_000 }).started()
    await backUp('new')
    expect(await prune(await instant())).toMatchObject({ live: 'it is in use', parent: 'live continues it' })
  })

  it('keeps a symbolic link and its target', async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    await symlink('a', at('pinned'))
    await symlink('c', at('latest'))
    expect(await prune(await instant())).toMatchObject({ a: 'it is the same as pinned', b: undefined })
    for (const name of ['pinned', 'latest']) await verifyBackup(at(name))
  })

  it.each(['b/data-000001.skb', 'c/log-000001/data-000001.skb'])(
    'keeps an older backup if the last chain has lost %s',
    async (file) => {
      await put('key', '1')
      for (const name of ['a', 'b']) await backUp(name)
      await put('key', '2')
      await backUp('c', { since: at('b') })
      await rm(at(file))
      await prune(await instant())
      expect(await restored(at(file.startsWith('b') ? 'a' : 'b'))).toEqual({ key: '1' })
    },
  )

  it('keeps the last consistent backup', async () => {
    for (const name of ['a', 'b']) await backUp(name)
    await backUp('c', { consistent: false })
    await prune(await instant())
    expect(await readdir(root)).toEqual(expect.arrayContaining(['b', 'c']))
    expect(existsSync(at('a'))).toBe(false)
  })

  it('deletes nothing if a manifest is damaged, because it may name a parent', async () => {
    for (const name of ['a', 'b', 'c']) await backUp(name)
    await writeFile(at('c/backup.json'), '{}')
    await expect(prune(await instant())).rejects.toMatchObject({ code: 'BACKUP_CORRUPTED' })
    await verifyBackup(at('a'))
  })
})

it.skipIf(process.platform === 'win32')('a new backup is private to its owner', async () => {
  await backUp('full')
  expect([at('full'), at('full/backup.json')].map((path) => statSync(path).mode & 0o77)).toEqual([0, 0])
})
