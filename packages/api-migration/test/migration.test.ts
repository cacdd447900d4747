import type { KeyValue } from '@stratakv/client'
import { decodeStoreApiVersion, storeIdentKey } from '@stratakv/raftstore'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { checkKeys } from '../src/control/key-check.ts'
import { type MigratingNode, startMigratingNode, tidbKey } from './migrating-node.ts'

const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

async function pairs(scan: AsyncIterable<KeyValue>): Promise<string[]> {
  const found: string[] = []
  for await (const { key, value } of scan) {
    found.push(`${text(key)}=${text(value)}`)
  }
  return found
}

let fixture: MigratingNode
beforeEach(async () => {
  fixture = await startMigratingNode(1)
})
afterEach(() => fixture.close())

describe('a cluster with API V1', () => {
  it('rejects API V2 clients before the migration, and serves both versions during it', async () => {
    const { v1, v2, migration, settle } = fixture
    for (const key of ['a', 'region', 'z']) await settle(v1.put(key, `${key} of V1`))
    await expect(settle(v2.get('a'))).rejects.toThrow('Api version in request does not match')
    await settle(migration.begin())
    expect(text(await settle(v2.get('a')))).toBe('a of V1')
    await settle(v2.put('b', 'b of V2'))
    await settle(v2.delete('z'))
    expect(text(await settle(v1.get('b')))).toBe('b of V2')
    const all = ['a=a of V1', 'b=b of V2', 'region=region of V1']
    expect(await settle(pairs(v1.scan({})))).toEqual(all)
    expect(await settle(pairs(v1.reverseScan({})))).toEqual(all.toReversed())
    expect(await settle(pairs(v2.scan({})))).toEqual(all)
    expect(await settle(pairs(v2.reverseScan({})))).toEqual(all.toReversed())
    await settle(migration.awaitCopied())
    expect(await settle(pairs(v1.scan({}, { pageSize: 1 })))).toEqual(all)
    expect((await settle(v1.checksum({}))).pairCount).toBe(3)
    expect((await settle(v2.checksum({}))).pairCount).toBe(3)
    const swap = { previous: 'a of V1', value: 'swapped' }
    expect((await settle(v2.compareAndSwap('a', swap))).swapped).toBe(true)
    expect((await settle(v1.compareAndSwap('a', swap))).swapped).toBe(false)
  })

  it('commits once V1 clients are idle, and keeps every key', async () => {
    const { v1, v2, migration, settle, clock } = fixture
    for (let at = 0; at < 50; at++) await settle(v1.put(`key ${at}`, `value ${at}`))
    await settle(migration.begin())
    await settle(migration.awaitCopied())
    await settle(v2.put('key 7', 'new'))
    await settle(v1.delete('key 8'))
    await expect(settle(migration.commit())).rejects.toThrow('in-process sent an API V1 request to store')
    await clock.advance(11_000)
    await settle(migration.commit())
    expect(text(await settle(v2.get('key 7')))).toBe('new')
    expect(await settle(v2.get('key 8'))).toBeUndefined()
    expect((await settle(pairs(v2.scan({})))).length).toBe(49)
    // The store must know its version even if PD is lost before the next restart.
    const ident = await fixture.node.store.engine.get('default', storeIdentKey)
    expect(decodeStoreApiVersion(storeIdentKey, ident!)).toBe('V2')
    await settle(v2.put('key 9', 'newer'))
    expect(text(await settle(v2.get('key 9')))).toBe('newer')
    await expect(settle(v1.get('key 1'))).rejects.toThrow('Api version in request does not match')
    await expect(settle(migration.rollBack())).rejects.toThrow('it is already committed')
    await settle(migration.awaitFinished())
    expect((await settle(pairs(v2.scan({})))).length).toBe(49)
  })

  it('garbage-collects old raw versions after the migration without a restart, and resurrects no old value', async () => {
    const { v1, v2, migration, settle, clock, storedCount } = fixture
    // If GC ran too early, a key that starts with r would be mistaken for an API V2 version.
    for (const key of ['a', 'b', 'r of V1']) await settle(v1.put(key, 'old'))
    await settle(migration.begin())
    await settle(migration.awaitCopied())
    await settle(v1.delete('a'))
    await clock.advance(11_000)
    await settle(migration.commit())
    await settle(migration.awaitFinished())
    for (let at = 0; at < 20; at++) await settle(v2.put('b', `${at}`))
    await settle(v2.delete('r of V1'))
    // Expected: the copy of `b` and its 20 values, plus a value and a tombstone for each other key. A write may be
    // acknowledged before it reaches the engine.
    await clock.advance(1000)
    expect(await storedCount()).toBe(25)
    // The safe point is 10 minutes old, and advances every 10 minutes.
    await clock.advance(40 * 60_000)
    expect(await storedCount()).toBe(1)
    expect(await settle(pairs(v2.scan({})))).toEqual(['b=19'])
  })

  it('streams raw writes through CDC after the migration, without a restart', async () => {
    const { node, v1, v2, migration, settle, clock } = fixture
    await settle(v1.put('a', 'of V1'))
    await settle(migration.begin())
    await clock.advance(11_000)
    await settle(migration.commit())
    await settle(migration.awaitFinished())
    const { timestamp: from } = await settle(node.snapshot())
    // Raw writes use timestamps that were prefetched up to 3 seconds earlier.
    await clock.advance(5000)
    await settle(v2.put('b', 'of V2'))
    const changes = node.changes({ from })[Symbol.asyncIterator]()
    const { value: change } = await settle(changes.next())
    expect([change?.kind, text(change?.key), text(change?.value)]).toEqual(['raw', 'b', 'of V2'])
    await settle(Promise.resolve(changes.return?.()))
  })

  it('migrates keys and values of every length', async () => {
    const { v1, v2, migration, settle, clock } = fixture
    const longest = 'k'.repeat(8192)
    await settle(v1.put(longest, 'v'.repeat(300_000)))
    await settle(v1.put('empty', ''))
    await settle(migration.begin())
    await clock.advance(11_000)
    await settle(migration.commit())
    const found = await settle(pairs(v2.scan({})))
    expect(found.map((pair) => pair.length)).toEqual([6, longest.length + 1 + 300_000])
  })

  it('returns to the V1 format after a rollback, keeping the writes of V2 clients', async () => {
    const { v1, v2, migration, settle } = fixture
    await settle(v1.put('a', '1'))
    await settle(migration.begin())
    await settle(migration.awaitCopied())
    await settle(v2.put('b', '2'))
    await settle(migration.rollBack())
    expect(await settle(pairs(v1.scan({})))).toEqual(['a=1', 'b=2'])
    await expect(settle(v2.get('a'))).rejects.toThrow('Api version in request does not match')
    await settle(migration.begin())
    await settle(migration.awaitCopied())
    expect(await settle(pairs(v2.scan({})))).toEqual(['a=1', 'b=2'])
  })

  it('rejects unsupported requests during the migration with a clear error', async () => {
    const { v1, v2, migration, settle } = fixture
    await settle(migration.begin())
    await expect(settle(v2.put('a', 'x', { ttlSeconds: 5 }))).rejects.toThrow('ttl is not enabled')
    await expect(settle(v1.put('r\0key', 'x'))).rejects.toThrow('cannot write key')
    await expect(settle(v1.put('a', 'x', { columnFamily: 'write' }))).rejects.toThrow(
      'cannot write column family write',
    )
    expect(await settle(pairs(v1.scan({})))).toEqual([])
  })
})

describe('a cluster with TTL enabled', () => {
  it('preserves expiry times during and after the migration', async () => {
    const ttl = await startMigratingNode(2, { 'storage.enable-ttl': true })
    const { v1, v2, migration, settle, clock } = ttl
    await settle(v1.put('stays', 'for ever'))
    await settle(v1.put('goes soon', 'x', { ttlSeconds: 5 }))
    await settle(v1.put('goes later', 'y', { ttlSeconds: 100 }))
    await settle(migration.begin())
    await settle(v2.put('of V2', 'z', { ttlSeconds: 2000 }))
    await clock.advance(11_000)
    await settle(migration.commit())
    expect(await settle(pairs(v2.scan({})))).toEqual(['goes later=y', 'of V2=z', 'stays=for ever'])
    const left = await settle(v2.getKeyTtl('goes later'))
    expect(left! > 50 && left! < 100).toBe(true)
    expect(await settle(v2.getKeyTtl('stays'))).toBe(0)
    await clock.advance(100_000)
    expect(await settle(pairs(v2.scan({})))).toEqual(['of V2=z', 'stays=for ever'])
    await ttl.close()
  })
})

describe('the key check', () => {
  it('counts the migratable keys and lists the blocking ones', async () => {
    const { v1, node, settle } = fixture
    await settle(v1.put('a', '1'))
    await settle(v1.put('r\0\0\0a', '1'))
    await settle(node.txn((txn) => txn.put(tidbKey, '1')))
    await settle(node.txn((txn) => txn.put('an account', '1')))
    const { rawKeyCount, tidbKeyCount, blockingKeys } = await settle(checkKeys(v1, () => {}))
    expect([rawKeyCount, tidbKeyCount]).toEqual([1, 1])
    expect(blockingKeys.map(({ key, columnFamily }) => [Buffer.from(key, 'hex')[0], columnFamily])).toEqual([
      ['r'.charCodeAt(0), 'default'],
      ['a'.charCodeAt(0), 'write'],
    ])
  })
})
