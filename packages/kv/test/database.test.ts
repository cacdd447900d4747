// @module-tag slow
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { bytesCodec, jsonCodec, type Key, open, type Subspace, type Transaction, textCodec } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { collect, keysOf, openDatabase } from './open-database.ts'

const invalid = (argument: string) => ({ code: 'CORE_INVALID_ARGUMENT', argument })

describe('open', () => {
  it('keeps data in a directory', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-kv-'))
    onTestFinished(() => rm(directory, { recursive: true }))
    const first = await open(directory)
    await first.set(['users', 42], { name: 'Ada' })
    const inFlight = [
      first.set(['set'], 1),
      first.transaction(async (tx) => tx.set(['tx'], await tx.get(['users', 42]))),
    ]
    await Promise.all([first.close(), ...inFlight])
    await expect(first.get(['users', 42])).rejects.toMatchObject({ name: 'ClosedError' })
    await using second = await open(directory)
    expect(await second.getMany([['set'], ['tx']])).toEqual([1, { name: 'Ada' }])
  })

  it.each([1, 2] as const)('connects to a cluster with API V%i by the same URL', async (apiVersion) => {
    const any = '127.0.0.1:0'
    await using node = await StorageNode.open({
      config: {
        'storage.engine': 'memory',
        'storage.api-version': apiVersion,
        'server.addr': any,
        'embedded-pd.addr': any,
      },
    })
    const { pd } = await node.serve()
    await using remote = await open(`tikv://127.0.0.1:1,${pd}`)
    await using embedded = await open(node)
    const changes = remote.watch(['a'])
    await remote.set(['a'], 1, { ttlMs: 3_600_000 })
    expect(await embedded.get(['a'])).toBe(1)
    expect(await collect(changes, 1)).toMatchObject([{ key: ['a'], value: 1 }])
    await expect(open(`tikv://${pd}/other`)).rejects.toThrow(/keyspace/)
  })

  it('rejects mistaken locations and options that would have no effect', async () => {
    const locations = [
      '',
      ':memory',
      'redis://host',
      'tikv:host:1',
      '127.0.0.1:2379',
      'tikv://host',
      'tikv://h:1?tls=1',
      '~/x',
    ]
    for (const location of locations) {
      await expect(open(location), location).rejects.toMatchObject(invalid('location'))
      expect(existsSync(location)).toBe(false)
    }
    await expect(open('tikv://h:1', { config: {} })).rejects.toMatchObject(invalid('options.config'))
    await expect(open(':memory:', { client: {} })).rejects.toMatchObject(invalid('options.client'))
    await expect(open('tikv://h:1', { readOnly: true, sweepIntervalMs: 5 })).rejects.toMatchObject(invalid('options'))
    await expect(open(':memory:', { config: { 'storage.engine': 'rocksdb' } })).rejects.toThrow('a database in memory')
    const configs = [{ 'gc.blocked-threshold': '1h' }, { 'storage.ttl-check-poll-interval': '1h' }]
    for (const config of configs)
      await expect(open(':memory:', { config })).rejects.toThrow('does not apply to an embedded database')
  })
})

describe('values', () => {
  it('are rejected if JSON would change them', async () => {
    const { db } = await openDatabase()
    for (const value of [new Date(), new Map(), Buffer.of(1), Number.NaN, () => {}, undefined]) {
      await expect(db.set(['k'], { list: [value] })).rejects.toMatchObject(invalid('value.list[0]'))
    }
    for (const value of [undefined, 1n]) await expect(db.set(['k'], value)).rejects.toMatchObject(invalid('value'))
    await db.set(['k'.repeat(7166)], 1, { ttlMs: 1 })
    for (const key of [[], ['k'.repeat(7167)]]) await expect(db.set(key, 1)).rejects.toMatchObject(invalid('key'))
    await expect(db.set(['k'], 1, { ttl: 5 } as never)).rejects.toMatchObject(invalid('options.ttl'))
    await db.set(['k'], { a: null, b: undefined })
    expect(await db.getMany([['k'], ['missing']])).toStrictEqual([{ a: null }, undefined])
  })

  it('can use any codec, and are copied by the call', async () => {
    const { db } = await openDatabase()
    const cloned = db.subspace(['v8'], { codec: { encode: serialize, decode: deserialize } })
    await cloned.set([1], new Map([[1, new Date(5)]]))
    expect(await cloned.get([1])).toEqual(new Map([[1, new Date(5)]]))
    const blobs = db.subspace(['blob'], { codec: bytesCodec })
    const buffer = Uint8Array.of(1)
    const writing = blobs.set([buffer], buffer)
    buffer[0] = 2
    await writing
    await blobs.set([0], new Uint8Array(0))
    expect((await collect(blobs.list())).map(({ key, value }) => [key, [...value]])).toEqual([
      [[Uint8Array.of(1)], [1]],
      [[0], []],
    ])
    await db.subspace(['text'], { codec: textCodec }).set([], 'not JSON')
    await expect(db.get(['text'])).rejects.toMatchObject({
      code: 'KV_DECODE',
      message: expect.stringContaining("'text'"),
    })
  })

  it('are validated by the schema when written and read', async () => {
    const { db } = await openDatabase()
    const users = db.subspace(['users'], {
      schema: z.object({ name: z.string().trim(), visits: z.number().default(0) }),
    })
    expectTypeOf(users).toEqualTypeOf<Subspace<{ name: string; visits: number }>>()
    await users.set([1], { name: ' Ada ', visits: 1 })
    expect(await db.get(['users', 1])).toEqual({ name: 'Ada', visits: 1 })
    await expect(users.set([1], { name: 5 } as never)).rejects.toMatchObject({ issues: [{ path: ['name'] }] })
    await db.set(['users', 2], { name: 'Old' })
    expect(await users.get([2])).toEqual({ name: 'Old', visits: 0 })
    await db.set(['users', 3], 'wrong')
    await expect(users.get([3])).rejects.toMatchObject({ code: 'KV_SCHEMA_VALIDATION' })

    const lengths = db.subspace(['n'], { schema: z.string().transform((text) => text.length) })
    await expect(lengths.set([1], 'abc' as never)).rejects.toThrow(/own output/)
    const cents = db.subspace(['n'], { schema: z.number().transform((amount) => amount * 100) })
    await expect(cents.set([1], 1)).rejects.toMatchObject(invalid('schema'))
    const slow = db.subspace(['n'], { schema: z.string().refine(async () => true) })
    await expect(slow.set([1], 'abc')).rejects.toMatchObject(invalid('schema'))
  })
})

it('infers the types of a subspace', async () => {
  const { db } = await openDatabase()
  const codec = { encode: serialize, decode: deserialize }
  expectTypeOf(db.subspace([], { codec, schema: z.date() })).toEqualTypeOf<Subspace<Date>>()
  expectTypeOf(db.subspace([], { codec: textCodec }).subspace([])).toEqualTypeOf<Subspace<string>>()
  const orders = db.subspace<number, [user: string, id: number]>([], { codec: jsonCodec })
  orders.list(['ada'])
  // @ts-expect-error A prefix starts with the user.
  orders.list([1])
  // @ts-expect-error This codec does not store numbers.
  db.subspace<number>([], { codec: textCodec })
})

describe('lists', () => {
  it('compare whole elements, and honour bounds', async () => {
    const { db } = await openDatabase()
    const inside: Key[] = [['a'], ['a', 2], ['a', 2, 'x'], ['a', 10], ['a', true]]
    await db.transaction((tx) => {
      for (const key of [...inside, ['a\0'], ['ab'], ['']]) tx.set(key, 0)
    })
    expect(await keysOf(db.list(['a']))).toEqual(inside)
    expect(await keysOf(db.list(['a'], { start: ['a', 2], end: ['a', 10], reverse: true }))).toEqual([
      inside[2],
      inside[1],
    ])
    expect(await keysOf(db.subspace(['a']).list([2], { limit: 1 }))).toEqual([[2]])
    expect(await keysOf(db.list(['a'], { start: ['a', 10], end: ['a', 2] }))).toEqual([])
    expect(() => db.list(['a'], { start: [2] })).toThrow(/whole key/)
    await db.clear(['a'])
    expect(await keysOf(db.list())).toEqual([[''], ['a\0'], ['ab']])
  })

  it.each([false, true])('are paginated without gaps or repeats, reverse: %s', async (reverse) => {
    const { db } = await openDatabase()
    const keys = [['n'], ...Array.from({ length: 599 }, (_, index) => ['n', index])]
    await db.transaction((tx) => {
      for (const key of [['m'], ...keys, ['o']]) tx.set(key, 0)
    })
    const pages = [await db.page(['n'], { reverse })]
    for (let cursor = pages[0]!.cursor; cursor !== undefined; cursor = pages.at(-1)!.cursor) {
      pages.push(await db.page(['n'], { reverse, cursor }))
    }
    expect(pages).toHaveLength(6)
    expect(pages.flatMap(({ entries }) => entries.map(({ key }) => key))).toEqual(reverse ? keys.toReversed() : keys)
    for (const cursor of [pages[0]!.cursor, '', 'a=!']) {
      await expect(db.page(['n'], { reverse: !reverse, cursor })).rejects.toMatchObject(invalid('options.cursor'))
    }
    const forged = await db.page(['n'], { reverse, cursor: `${reverse ? 'd' : 'a'}_w`, limit: 1 })
    expect(forged.entries.map(({ key }) => key)).toEqual(reverse ? [['n', 598]] : [])
    await db.clear(['n'])
    expect(await keysOf(db.list())).toEqual([['m'], ['o']])
  })
})

describe('transactions', () => {
  /** Runs two transactions whose first attempts both read before either commits. Returns the number of attempts. */
  async function race(
    db: Subspace,
    read: (tx: Transaction) => Promise<boolean>,
    write: (tx: Transaction, side: number) => void,
  ) {
    let attemptCount = 0
    let release = () => {}
    const bothHaveRead = new Promise<void>((resolve) => {
      release = resolve
    })
    const run = (side: number) =>
      db.transaction(async (tx) => {
        const mayWrite = await read(tx)
        if (++attemptCount === 2) release()
        await bothHaveRead
        if (mayWrite) write(tx, side)
      })
    await Promise.all([run(0), run(1)])
    return attemptCount
  }

  const doctors = [0, 1].map((side) => ['on-call', side])
  it.each<[string, (tx: Transaction) => Promise<unknown[]>, number]>([
    ['get', (tx) => Promise.all(doctors.map((key) => tx.get(key))), 1],
    ['getMany', (tx) => tx.getMany(doctors), 1],
    ['list', (tx) => collect(tx.list(['on-call'])), 1],
    ['page', async (tx) => (await tx.page(['on-call'])).entries, 1],
    ['an unchecked read', (tx) => tx.getMany(doctors, { checkConflicts: false }), 0],
  ])('with %s leave the expected number of doctors on call', async (_, read, expected) => {
    const { db } = await openDatabase()
    for (const key of doctors) await db.set(key, true)
    const bothOnCall = async (tx: Transaction) => (await read(tx)).filter(Boolean).length === 2
    await race(db, bothOnCall, (tx, side) => tx.delete(doctors[side]!))
    expect(await keysOf(db.list())).toHaveLength(expected)
  })

  it('check keys that were missing, but not phantoms unless both write a guard key', async () => {
    const { db } = await openDatabase()
    const isEmpty = (name: string) => async (tx: Transaction) => (await collect(tx.list([name]))).length === 0
    const bothMissing = async (tx: Transaction) => !(await tx.getMany([0, 1].map((side) => ['a', side]))).some(Boolean)
    await race(db, bothMissing, (tx, side) => tx.set(['a', side], true))
    await race(db, isEmpty('b'), (tx, side) => tx.set(['b', side], true))
    await race(db, isEmpty('c'), (tx, side) => {
      tx.set(['c', side], true)
      tx.set(['guard'], side)
    })
    const counts = await Promise.all(['a', 'b', 'c'].map(async (name) => (await keysOf(db.list([name]))).length))
    expect(counts).toEqual([1, 2, 1])
  })

  it('do not conflict if they only read', async () => {
    const { db } = await openDatabase()
    let attemptCount = 0
    await db.transaction(async (tx) => {
      attemptCount++
      await tx.get(['a'])
      await db.set(['a'], 1)
      expect(await tx.get(['a'])).toBeUndefined()
    })
    expect(attemptCount).toBe(1)
  })

  it('on one key retry one at a time', async () => {
    const { db } = await openDatabase()
    let attemptCount = 0
    const increment = () =>
      db.subspace<number>([]).transaction(async (tx) => {
        attemptCount++
        tx.set(['n'], ((await tx.get(['n'])) ?? 0) + 1)
      })
    await Promise.all(Array.from({ length: 100 }, increment))
    expect(await db.get(['n'])).toBe(100)
    expect(attemptCount).toBeLessThan(300)
  })

  it('span subspaces, see their own writes, and write nothing if they throw', async () => {
    const { db } = await openDatabase()
    const other = await openDatabase()
    const counts = db.subspace<number, [string]>(['counts'])
    let leaked: Transaction | undefined
    const failing = db.transaction(async (tx) => {
      leaked = tx
      tx.in(counts).set(['a'], 1, { ttlMs: 1 })
      expect(await keysOf(tx.list())).toEqual([['counts', 'a']])
      tx.in(other.db)
    })
    await expect(failing).rejects.toMatchObject(invalid('subspace'))
    expect(() => leaked!.set(['late'], 1)).toThrow(expect.objectContaining({ name: 'TransactionFinishedError' }))
    expect(await keysOf(db.list())).toEqual([])
    const increment = () => counts.transaction(async (tx) => tx.set(['a'], ((await tx.get(['a'])) ?? 0) + 1))
    await Promise.all(Array.from({ length: 16 }, increment))
    expect(await counts.get(['a'])).toBe(16)
    await expect(counts.get(['a'], { checkConflicts: true })).rejects.toMatchObject(invalid('options.checkConflicts'))
  })
})

describe('TTL', () => {
  const hour = 3_600_000

  it('hides the values of a transaction at the same moment, from every kind of read', async () => {
    const { db, advance } = await openDatabase()
    const expiresAtMs = await db.transaction((tx) => {
      for (let index = 0; index < 20; index++) tx.set(['s', index], index, { ttlMs: hour })
      tx.set(['s', 20], 20)
      return tx.startedAtMs + hour
    })
    const before = await db.snapshot()
    await advance(hour)
    expect(await db.get(['s', 0])).toBeUndefined()
    expect(await db.transaction((tx) => tx.getMany([['s', 1]]))).toEqual([undefined])
    expect(await db.page(['s'], { limit: 1 })).toMatchObject({
      entries: [{ key: ['s', 20], value: 20 }],
      cursor: undefined,
    })
    expect(await before.getEntries([['s', 0]])).toMatchObject([{ key: ['s', 0], value: 0, expiresAtMs }])
  })

  it('keeps one index entry for a key whose TTL is renewed', async () => {
    const { db, advance, storedKeyCount } = await openDatabase()
    for (let round = 0; round < 3; round++) {
      await db.transaction((tx) => {
        tx.set(['s'], 0, { ttlMs: 5 })
        tx.set(['s'], round, { ttlMs: hour })
      })
      await advance(hour / 2)
    }
    expect([await db.get(['s']), await storedKeyCount()]).toEqual([2, 2])
  })

  it('deletes expired keys, with several sweepers, but not the keys that were overwritten', async () => {
    const errors: Error[] = []
    const options = { sweepIntervalMs: 5, onSweepError: (error: Error) => errors.push(error) }
    const { db, node, advance, storedKeyCount } = await openDatabase(options)
    await using _second = await open(node, options)
    await db.transaction((tx) => {
      for (let index = 0; index < 400; index++) tx.set(['s', index], index, { ttlMs: hour })
    })
    await db.set(['s', 0], 'forever')
    await db.set(['s', 1], 'later', { ttlMs: 3 * hour })
    await db.delete(['s', 2])
    const changes = db.watch(['s', 399])
    await advance(hour)
    expect(await collect(changes, 1)).toMatchObject([{ key: ['s', 399], value: undefined }])
    await expect.poll(storedKeyCount).toBe(3)
    expect(await db.getMany([0, 1].map((index) => ['s', index]))).toEqual(['forever', 'later'])
    expect(errors).toEqual([])
  })

  it('deletes a key whose transaction commits after the sweeper has passed its expiry', async () => {
    const { db, advance, storedKeyCount } = await openDatabase({ sweepIntervalMs: 1 })
    await db.set(['marker'], 0, { ttlMs: 2 * hour })
    await db.transaction(async (tx) => {
      tx.set(['late'], 0, { ttlMs: hour })
      await advance(2 * hour)
      await expect.poll(storedKeyCount).toBe(0)
    })
    await expect.poll(storedKeyCount).toBe(0)
  })

  it('reports a failing sweeper once, and retries', async () => {
    const { node } = await openDatabase()
    let failureCount = 0
    const errors: Error[] = []
    const txn = () => Promise.reject(new Error(`failure ${++failureCount}`))
    const backend = { txn, snapshot: () => node.snapshot(), changes: () => node.changes(), import: txn }
    await using _db = await open(backend, { sweepIntervalMs: 1, onSweepError: (error) => errors.push(error) })
    await expect.poll(() => failureCount).toBeGreaterThan(2)
    expect(errors).toEqual([new Error('failure 1')])
  })
})

describe('watch', () => {
  it('delivers what is written after the call, and resumes from a checkpoint', async () => {
    const { db } = await openDatabase()
    const users = db.subspace<string>(['users'])
    await users.set([0], 'before')
    const watch = users.watch()
    await users.set([1], 'Ada')
    await db.set(['users2'], 'outside')
    await users.delete([1])
    expect(await collect(watch, 2)).toMatchObject([
      { key: [1], value: 'Ada' },
      { key: [1], value: undefined },
    ])
    let from = 0n
    for await (const { changes, checkpoint } of watch.batches()) {
      from = checkpoint
      if (changes.some(({ value }) => value === undefined)) break
    }
    await expect(collect(users.watch([], { from: from * 2n }))).rejects.toMatchObject(invalid('options.from'))
    await users.set([2], 'Grace')
    expect(await collect(users.watch([], { from }), 1)).toMatchObject([{ key: [2], value: 'Grace' }])
  })

  it('ends when it is returned or the database is closed, and fails when it is aborted', async () => {
    const { db } = await openDatabase()
    const abort = new AbortController()
    const watches = [db.watch(), db.watch(), db.watch([], { signal: abort.signal })]
    const iterators = watches.map((watch) => watch[Symbol.asyncIterator]())
    await db.set(['a'], 1)
    for (const iterator of iterators) await iterator.next()
    const outcomes = Promise.all(
      iterators.map((iterator) =>
        iterator.next().then(
          ({ done }) => done,
          ({ name }) => name,
        ),
      ),
    )
    await iterators[0]!.return!()
    abort.abort()
    await iterators[2]!.next()
    await db.close()
    expect(await outcomes).toEqual([true, true, 'CallAbortedError'])
  })
})
