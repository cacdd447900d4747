import { InvalidArgumentError, textCodec, VersionMismatchError } from '@stratakv/kv'
import { structuredCodec } from '@stratakv/kv/structured'
import { describe, expect, it } from 'vitest'
import { encodeKey } from '../src/key.ts'
import { collect, openDatabase } from './open-database.ts'

describe('versions', () => {
  it('are the same for the writer, readers and watchers, and grow with each write', async () => {
    const { db } = await openDatabase()
    const changes = db.watch()
    const first = await db.set(['a'], 1)
    expect(await db.getEntry(['a'])).toEqual({ key: ['a'], value: 1, version: first })
    const second = await db.transaction((tx) => {
      tx.set(['a'], 1)
      return tx.version
    })
    await db.increment(['a'])
    const third = (await collect(db.list()))[0]!.version
    expect(first < second && second < third).toBe(true)
    expect((await collect(changes, 3)).map(({ version }) => version)).toEqual([first, second, third])
  })

  it('let exactly one of several conditional writes succeed', async () => {
    const { db } = await openDatabase()
    const ifVersion = await db.set(['a'], 0, { ifVersion: null })
    const results = await Promise.allSettled([1, 2, 3].map((value) => db.set(['a'], value, { ifVersion })))
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected'])
    const { version } = (await db.getEntry(['a']))!
    await expect(db.delete(['a'], { ifVersion })).rejects.toMatchObject({ code: 'KV_VERSION_MISMATCH', version })
    await expect(db.set(['a'], 4, { ifVersion: null })).rejects.toThrow(VersionMismatchError)
    await db.delete(['a'], { ifVersion: version })
    await expect(db.set(['a'], 5, { ifVersion: version })).rejects.toMatchObject({ version: null })
  })

  it('treat an expired key as missing, and a value of another client as version 0', async () => {
    const { db, node, advance } = await openDatabase()
    await db.set(['lease'], 'ada', { ttlMs: 10_000 })
    await advance(10_000)
    await db.set(['lease'], 'bob', { ifVersion: null })
    await node.txn((txn) => txn.put(encodeKey(['other']), '7'))
    expect(await db.getEntry(['other'])).toMatchObject({ value: 7, version: '0000000000000000' })
  })

  it('reject a condition that would have no effect', async () => {
    const { db } = await openDatabase()
    await expect(db.set(['a'], 1, { ifVersion: '"1"' })).rejects.toThrow(InvalidArgumentError)
    const options = { ifVersion: null } as never
    await expect(db.transaction((tx) => tx.set(['a'], 1, options))).rejects.toThrow(InvalidArgumentError)
    await expect(db.transaction((tx) => Reflect.apply(tx.delete, tx, [['a'], options]))).rejects.toThrow('ifVersion')
  })
})

describe('increment', () => {
  it('gives each concurrent caller its own sum, in few commits', async () => {
    const { db, node } = await openDatabase()
    const sums = await Promise.all(Array.from({ length: 100 }, () => db.increment(['hits'])))
    expect(sums).toEqual(sums.map((_, index) => index + 1))
    expect((await node.store.client.versions(encodeKey(['hits']))).versions).toHaveLength(1)
  })

  it('keeps its place among other writes and snapshots', async () => {
    const { db } = await openDatabase()
    const key = ['n']
    const results = await Promise.all([
      db.increment(key),
      db.set(key, 10).then(() => {}),
      db.increment(key),
      db.transaction((tx) => tx.set(key, 20)),
      db.increment(key, -1),
      db.clear([]),
      db.increment(key, 5, { signal: new AbortController().signal }),
      db.increment(key),
    ])
    expect(results.filter((result) => result !== undefined)).toEqual([1, 11, 19, 5, 6])
  })

  it('starts the TTL at the first increment', async () => {
    const { db, advance } = await openDatabase()
    const hit = () => db.increment(['rate'], 1, { ttlMs: 60_000 })
    await hit()
    await advance(40_000)
    expect(await hit()).toBe(2)
    await advance(20_000)
    expect([await db.get(['rate']), await hit()]).toEqual([undefined, 1])
  })

  it('fails only the call that has no integer result', async () => {
    const { db } = await openDatabase()
    await db.set(['text'], '1')
    await expect(db.increment(['text'])).rejects.toThrow('not a safe integer')
    await expect(db.increment(['n'], 0.5)).rejects.toThrow(InvalidArgumentError)
    const results = await Promise.allSettled(
      [1, Number.MAX_SAFE_INTEGER, 1].map((amount) => db.increment(['n'], amount)),
    )
    expect(results).toMatchObject([{ value: 1 }, { status: 'rejected' }, { value: 2 }])
  })
})

it('lists and counts keys without decoding their values, and without those that have expired', async () => {
  const { db, advance } = await openDatabase()
  const texts = db.subspace(['t'], { codec: textCodec })
  for (const id of [1, 2, 3]) await texts.set([id], 'no JSON', id === 2 ? { ttlMs: 5000 } : {})
  await advance(5000)
  expect(await collect(db.keys(['t'], { reverse: true }))).toEqual([
    ['t', 3],
    ['t', 1],
  ])
  expect([await db.count(), await db.count([], { limit: 1 }), await db.count(['u'])]).toEqual([2, 1, 0])
})

describe('structuredCodec', () => {
  const copy = (value: unknown) => structuredCodec.decode(structuredCodec.encode(value))

  it('keeps the types that JSON loses', () => {
    const value = {
      at: new Date(1),
      map: new Map([[1n, new Set([undefined, Number.NaN, -0])]]),
      bytes: Uint8Array.of(0, 255),
      text: 'a\ud800😀',
    }
    expect(copy(value)).toStrictEqual(value)
  })

  it('stores only the bytes of a view', () => {
    expect(structuredCodec.encode(Buffer.from('pooled')).length).toBeLessThan(50)
  })

  it('rejects what it cannot restore', () => {
    expect(() => copy({ run() {} })).toThrow('value.run')
    expect(() => copy(new (class User {})())).toThrow(InvalidArgumentError)
  })
})
