// @module-tag slow

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WriteTooLargeError } from '@stratakv/client'
import { composeTimestamp, KiB, MiB, physicalMs, systemClock } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { isStrict } from '../../../../test/strict/environment.ts'
import { anyPorts } from '../../../server/test/support/test-node.ts'
import {
  type BackupProgress,
  backUpCluster,
  inspectCluster,
  type RestorePlan,
  restoreCluster,
} from '../../src/index.ts'
import { contentOf, follow, openNode, restored } from '../support/live-backup.ts'
import { pdOf } from '../support/stopped-node.ts'

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-whole-cluster-'))
})
afterEach(() => rm(root, { recursive: true }))

const at = (name: string) => join(root, name)
const remote = async (node: StorageNode) => ({ endpoints: [(await node.serve()).pd] })
const tidbPrefixes = ['m', 't']
/** TiKV has no consistent backup of raw keys, and no backup of changes. */
const consistent = !isStrict
const itWithChanges = it.skipIf(isStrict)

/** Writes `key` as a raw and as a transactional key of a keyspace, which is created if necessary. */
async function write(node: StorageNode, name: string, key: string, value = 'v'): Promise<void> {
  if (pdOf(node).keyspaces.byName(name) === undefined) await pdOf(node).keyspaces.create({ name })
  const keyspace = await node.keyspace(name)
  await keyspace.raw.put(key, `raw ${value}`)
  await keyspace.txn((txn) => txn.put(key, `txn ${value}`))
}

async function writeTidb(node: StorageNode, suffix: string): Promise<void> {
  await using client = node.store.createClient()
  await client.txn((txn) => tidbPrefixes.map((prefix) => txn.put(prefix + suffix, 'row')))
}

/** All keyspaces, keys and values, one per line. */
async function dump(node: StorageNode): Promise<string[]> {
  const lines: string[] = []
  const add = async (owner: string, pairs: AsyncIterable<{ key: Uint8Array; value: Uint8Array }>) => {
    for await (const { key, value } of pairs) lines.push(`${owner} ${Buffer.from(key)} = ${Buffer.from(value)}`)
  }
  await using tidb = node.store.createClient()
  for (const start of tidbPrefixes) await add('TiDB', (await tidb.snapshot()).scan({ start, end: `${start}~` }))
  for (const { id, name, state, config } of pdOf(node).keyspaces.all()) {
    lines.push(`${name}: ${state} ${JSON.stringify(config)}`)
    await using client = node.store.createClient({ keyspace: { id, name } })
    await add(name, client.raw.scan({}))
    await add(name, (await client.snapshot()).scan({}))
  }
  return lines.sort()
}

describe('a backup of a whole cluster', () => {
  it('has all keyspaces with their settings, and TiDB’s keys, and restores them under other IDs', async () => {
    await using source = await openNode(anyPorts)
    const { keyspaces } = pdOf(source)
    for (const name of ['DEFAULT', 'shop', 'closed', 'gone']) await write(source, name, name)
    await writeTidb(source, '1')
    await (await source.keyspace('shop')).raw.put('session', 'v', { ttlSeconds: 600 })
    for (const id of [0, 1, 3]) await keyspaces.changeConfig(id, new Map([['team', `${id}`]]))
    await keyspaces.setState(2, 'disabled')
    for (const state of ['disabled', 'archived', 'tombstone'] as const) await keyspaces.setState(3, state)
    const summary = await backUpCluster(await remote(source), at('full'), { consistent })
    expect(summary).toMatchObject({
      keyspaces: ['DEFAULT', 'shop', 'closed', 'gone'],
      omissions: [],
      isSnapshot: consistent,
    })

    await using target = await openNode(anyPorts)
    await pdOf(target).keyspaces.create({ name: 'other' })
    await restoreCluster(await remote(target), at('full'))
    expect(await dump(target)).toEqual([...(await dump(source)), 'other: enabled {}'].sort())
    expect(await (await target.keyspace('shop')).raw.getKeyTtl('session')).toBeCloseTo(560, -2)
  })

  itWithChanges('is continued with the keyspaces that are created later', async () => {
    await using source = await openNode()
    await backUpCluster(source, at('full'))
    const follower = follow(source, at('live'))
    const [earlier, earlierTs] = [await dump(source), await follower.catchUp()]
    // PD has the creation time of a keyspace in whole seconds.
    await expect.poll(() => Date.now() - (Date.now() % 1000)).toBeGreaterThan(physicalMs(earlierTs))
    await write(source, 'later', 'key')
    await writeTidb(source, '1')
    await pdOf(source).keyspaces.changeConfig(1, new Map([['team', 'a']]))
    await follower.catchUp()
    await follower.stop()
    await backUpCluster(source, at('changes'), { since: at('full') })
    for (const name of ['live', 'changes']) {
      for (const to of [undefined, earlierTs]) {
        await using target = await openNode()
        await restoreCluster(target, at(name), { to })
        expect(await dump(target)).toEqual(to === undefined ? await dump(source) : earlier)
      }
    }
  })

  it('does not replace the keys of a running TiDB', async () => {
    await using node = await openNode()
    await write(node, 'shop', 'kept')
    await backUpCluster(node, at('full'), { consistent })
    const good = await dump(node)
    await writeTidb(node, '1')
    const [records, heartbeat] = [node.store.records!, '/topology/tidb/10.0.0.1:4000/ttl']
    for (const name of ['/tidb/server/info/1', heartbeat]) await records.replace(name, 0, '{}')
    const before = await dump(node)
    const restore = (options = {}) => restoreCluster(node, at('full'), { replace: true, ...options })

    await expect(restore()).rejects.toThrow(/TiDB is running at 10.0.0.1:4000/)
    await restore({ confirm: () => false })
    await restore({ keyspace: 'shop' })
    expect(await dump(node)).toEqual(before)
    await records.replace(heartbeat, (await records.read(heartbeat))[0]!.revision, undefined)
    await restore()
    expect(await dump(node)).toEqual(good)
  })

  itWithChanges('undoes a bad deployment in place, while its follower keeps running', async () => {
    await using node = await openNode()
    for (const key of ['changed', 'deleted', 'kept']) await write(node, 'shop', key)
    await writeTidb(node, '1')
    const follower = follow(node, at('live'))
    const [good, goodTs] = [await dump(node), await follower.catchUp()]
    const shop = await node.keyspace('shop')
    await write(node, 'shop', 'changed', 'bad')
    await write(node, 'shop', 'created')
    await write(node, 'new', 'created')
    await shop.txn((txn) => txn.delete('deleted'))
    await shop.raw.put('kept', 'raw v', { ttlSeconds: 600 })
    await writeTidb(node, '2')
    await pdOf(node).keyspaces.changeConfig(1, new Map([['flag', 'bad']]))
    // The settings of a keyspace count from the checkpoint at which the backup sees them.
    await follower.catchUp()
    const [bad, badTs] = [await dump(node), await follower.catchUp()]

    const plans: RestorePlan[] = []
    await restoreCluster(node, at('live'), { to: goodTs, replace: true, confirm: (plan) => plans.push(plan) > 0 })
    expect(plans[0]!.changedKeyspaces).toEqual(['shop'])
    expect(plans[0]!.keys.map((counts) => Object.values(counts).join(' ')).sort()).toEqual([
      'keys of TiDB 0 0 2',
      'raw keys of keyspace new 0 0 1',
      'raw keys of keyspace shop 0 2 1',
      'transactional keys of keyspace new 0 0 1',
      'transactional keys of keyspace shop 1 1 1',
    ])
    expect(await dump(node)).toEqual([...good, 'new: enabled {}'].sort())
    expect(await shop.raw.getKeyTtl('kept')).toBe(0)
    await follower.catchUp()
    await restoreCluster(node, at('live'), { to: badTs, replace: true })
    expect(await dump(node)).toEqual(bad)
    await follower.stop()
  })

  it('keeps expiry times and rejects a time of day while PD’s clock is ahead', { tags: 'long' }, async () => {
    const dataDir = at('data')
    {
      await using node = await StorageNode.open({ dataDir })
      await node.store.pdHttp.change('POST', '/admin/reset-ts', {
        tso: `${composeTimestamp(Date.now() + 3_600_000, 0)}`,
      })
    }
    await using source = await StorageNode.open({ dataDir, config: { 'cdc.min-ts-interval': 10 } })
    await source.raw.put('scanned', 'v', { ttlSeconds: 600 })
    await backUpCluster(source, at('full'))
    await source.raw.put('logged', 'v', { ttlSeconds: 600 })
    const { ts, clockOffsetMs } = await backUpCluster(source, at('changes'), { since: at('full') })
    expect(clockOffsetMs / 60_000).toBeCloseTo(60, -1)
    await using target = await openNode()
    await expect(restoreCluster(target, at('changes'), { to: new Date(physicalMs(ts)) })).rejects.toThrow('s ahead')
    await restoreCluster(target, at('changes'), { to: ts })
    await restoreCluster(source, at('changes'), { into: 'copy' })
    for (const { raw } of [target, await source.keyspace('copy')])
      for (const key of ['scanned', 'logged']) expect(await raw.getKeyTtl(key)).toBeCloseTo(560, -2)
  })

  itWithChanges('rejects a time of day also after PD’s offset has shrunk', async () => {
    await using node = await openNode()
    const offset = vi.spyOn(pdOf(node), 'clockOffsetMs', 'get').mockReturnValue(60_000)
    const follower = follow(node, at('live'))
    const ts = await follower.catchUp()
    offset.mockReturnValue(0)
    await follower.catchUp()
    expect(await follower.stop()).toMatchObject({ clockOffsetMs: 0 })
    await expect(restored(at('live'), { to: new Date(physicalMs(ts)) })).rejects.toThrow('up to 60 s ahead')
  })

  it('keeps expiry times although the machine that backs up or restores has a wrong clock', async () => {
    const clock = { ...systemClock(), unixMs: () => Date.now() + 3_600_000 }
    const config = { 'storage.engine': 'memory', 'cdc.min-ts-interval': 10 } as const
    await using source = await StorageNode.open({ config, parts: { clock: () => clock } })
    await using target = await StorageNode.open({ config, parts: { clock: () => clock } })
    await source.raw.put('session', 'v', { ttlSeconds: 600 })
    expect(await backUpCluster(source, at('full'))).toMatchObject({ clockOffsetMs: 0 })
    await restoreCluster(target, at('full'))
    expect(await target.raw.getKeyTtl('session')).toBeCloseTo(560, -2)
  })

  itWithChanges('does not return to the time of an interrupted restore that another one has superseded', async () => {
    await using node = await openNode({ ...anyPorts })
    await write(node, 'shop', 'key', 'old')
    await backUpCluster(node, at('other'))
    const follower = follow(node, at('live'))
    await follower.catchUp()
    const options = { keyspace: 'shop', into: 'copy', replace: true }
    const interrupt = ({ phase }: BackupProgress) => phase === 'comparing' && expect.fail('interrupted')
    await expect(restoreCluster(node, at('live'), { ...options, onProgress: interrupt })).rejects.toThrow('interrupted')
    const pd = await remote(node)
    expect(await inspectCluster(pd)).toMatchObject([{ code: 'RESTORE_UNFINISHED' }])
    await write(node, 'shop', 'key', 'new')
    await follower.catchUp()
    // A restore of other keys does not supersede it.
    await restoreCluster(node, at('other'), { ...options, into: 'elsewhere' })
    expect(await inspectCluster(pd)).toHaveLength(1)
    await restoreCluster(node, at('other'), options)
    expect(await inspectCluster(pd)).toEqual([])
    const changed = { addedCount: 0, changedCount: 1, deletedCount: 0 }
    expect(await restoreCluster(node, at('live'), options)).toMatchObject({
      isResumed: false,
      keys: [changed, changed],
    })
    expect(await dump(node)).toContain('copy key = txn new')
    await follower.stop()
  })

  it('restores one keyspace beside the original', async () => {
    await using node = await openNode()
    for (const name of ['DEFAULT', 'shop']) await write(node, name, name)
    await backUpCluster(node, at('full'), { consistent })
    const before = await dump(node)
    const summary = await restoreCluster(node, at('full'), { keyspace: 'shop', into: 'copy' })
    expect(summary!.omissions).toEqual(['all keyspaces other than shop', "TiDB's keys"])
    const copy = ['copy shop = raw v', 'copy shop = txn v', 'copy: enabled {}']
    expect(await dump(node)).toEqual([...before, ...copy].sort())
  })

  it('with API V1 keeps raw keys and the long values of transactions apart', async () => {
    const config = { 'storage.api-version': 1 } as const
    await using source = await openNode(config)
    await source.txn((txn) => txn.put('profile', 'p'.repeat(300)))
    await source.raw.put('cache', 'c')
    expect(await backUpCluster(source, at('full'))).toMatchObject({ count: 2 })
    await using target = await openNode(config)
    await restoreCluster(target, at('full'))
    for (const mode of ['raw', 'txn'] as const)
      expect(await contentOf(target, mode)).toEqual(await contentOf(source, mode))
  })
})

describe('whatever a cluster accepts', () => {
  const unlimited = { maxEntryBytes: MiB(100) }
  const longKey = (letter: string) => letter.repeat(7000)

  /** Writes the largest value that `put` accepts. */
  async function putLargest(limitBytes: number, put: (value: string) => Promise<unknown>): Promise<void> {
    let bytes = limitBytes - KiB(32)
    for (let step = KiB(16); step >= 1; step /= 2) {
      await put('v'.repeat(bytes + step)).then(
        () => (bytes += step),
        (error: unknown) => expect(error).toBeInstanceOf(WriteTooLargeError),
      )
    }
  }

  async function expectRestorable(limitBytes: number): Promise<void> {
    const config = { 'raftstore.raft-entry-max-size': limitBytes }
    await using source = await openNode(config)
    await backUpCluster(source, at('empty'))
    for (const key of ['k', longKey('k')]) {
      await putLargest(limitBytes, (value) => source.raw.put(key, value))
      for (const isFast of [true, false]) {
        const options = { ...unlimited, onePhaseCommit: isFast, asyncCommit: isFast }
        await putLargest(limitBytes, (value) => source.txn((txn) => txn.put(`${key}${isFast}`, value), options))
      }
    }
    await source.raw.put('', 'empty key')
    await source.txn((txn) => txn.put('', 'empty key'))
    // In one transaction, each of these keys would have a lock with the long key as its primary.
    await source.txn((txn) => txn.put(longKey('a'), ''))
    await source.txn((txn) => Array.from({ length: 999 }, (_, index) => txn.put(`b${index}`, '')))
    await backUpCluster(source, at('full'))
    await backUpCluster(source, at('changes'), { since: at('empty') })
    for (const name of ['full', 'changes']) {
      await using target = await openNode(config)
      await restoreCluster(target, at(name))
      expect(String(await dump(target)) === String(await dump(source))).toBe(true)
    }
  }

  itWithChanges('can be restored, up to the last byte of a Raft entry', { tags: 'long' }, () =>
    expectRestorable(KiB(128)),
  )
  itWithChanges('can be restored with the default limits', { tags: 'long' }, () => expectRestorable(MiB(8)))
})
