import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { jsonCodec, open } from '@stratakv/kv'
import { KeyvStore } from '@stratakv/kv/keyv'
import { KvLevel } from '@stratakv/kv/level'
import { type Job, Queue } from '@stratakv/kv/queue'
import openingDriver from '@stratakv/kv/unstorage'
import { afterAll, describe, expect, it } from 'vitest'
import { collect, openDatabase } from './open-database.ts'
import { temporaryDirectory } from './support/opener.ts'

const storage = new AsyncLocalStorage<unknown>()
afterAll(() => storage.disable())

describe("a function runs in its caller's context", () => {
  it('in a transaction that has waited for a slot, and in its retries', async () => {
    const { db } = await openDatabase()
    const attempts: { user: number; context: unknown }[] = []
    const request = (user: number) =>
      db.transaction(async (tx) => {
        attempts.push({ user, context: storage.getStore() })
        tx.set([user % 50 < 3 ? 'hot' : user], 0)
      })
    await Promise.all(Array.from({ length: 200 }, (_, user) => storage.run(user, request, user)))

    expect(attempts.length).toBeGreaterThan(200)
    expect(attempts.filter(({ user, context }) => user !== context)).toEqual([])
  })

  it('in the codec of increments that share a commit', async () => {
    const { db } = await openDatabase()
    const contexts: unknown[] = []
    const encode = (value: unknown) => {
      contexts.push(storage.getStore())
      return jsonCodec.encode(value)
    }
    const counters = db.subspace([], { codec: { ...jsonCodec, encode } })
    await Promise.all(['ada', 'bob'].map((user) => storage.run(user, () => counters.increment(['n']))))
    expect(contexts).toEqual(['ada', 'bob'])
  })

  it("in a queue's handler, abort listener and onError, whatever an earlier job has entered", async () => {
    const queue = new Queue((await openDatabase()).db)
    const contexts: unknown[] = []
    const note = () => void contexts.push(storage.getStore())
    const handle = ({ payload, signal }: Job) => {
      note()
      storage.enterWith('job')
      if (payload === 'fails') throw new Error('faulty')
      signal.addEventListener('abort', note)
      return once(signal, 'abort')
    }
    const onError = () => {
      note()
      storage.enterWith('onError')
    }
    const consumer = storage.run('listen', () => queue.listen(handle, { maxAttempts: 1, onError }))
    for (const payload of ['fails', 'fails', 'hangs']) await storage.run('enqueue', () => queue.enqueue(payload))
    await expect.poll(() => contexts.length).toBe(5)

    await storage.run('close', () => consumer.close({ timeoutMs: 0 }))
    expect(contexts).toEqual(Array(6).fill('listen'))
  })
})

it("keeps no request's context alive in background work", async () => {
  setFlagsFromString('--expose-gc')
  const gc: () => void = runInNewContext('gc')
  const contexts: WeakRef<{ name: string }>[] = []
  const request = async <T>(name: string, work: () => T) => {
    const context = { name }
    contexts.push(new WeakRef(context))
    return await storage.run(context, work)
  }

  await using db = await request('open', () => open(temporaryDirectory()))
  const queue = new Queue(db.subspace(['jobs']))
  await request('enqueue', () => queue.enqueue(0))
  // The consumer's watch joins the feed of this one, and keeps it open.
  await Promise.all([request('watch', () => collect(db.watch(), 1)), queue.listen(() => {})])
  await request('burst', () => Promise.all(Array.from({ length: 100 }, (_, key) => db.set([key], 0, { ttlMs: 1e6 }))))
  await request('increment', () => db.increment([0]))
  await request('transaction', () => db.transaction(async (tx) => tx.set([0], await tx.count())))
  await request('import', () => db.import([{ key: [0], value: 0 }]))

  // The target of a WeakRef stays alive until the end of the task that has used it.
  await setImmediate()
  gc()
  expect(contexts.flatMap((context) => context.deref()?.name ?? [])).toEqual([])
})

describe('an argument takes effect as it was at the call', () => {
  it('of open', async () => {
    const options = { readOnly: false, config: { gc: { 'life-time': '1h' } } }
    const opening = open(':memory:', options)
    options.readOnly = true
    options.config.gc['life-time'] = 'invalid'
    await using db = await opening
    expect(await db.increment([0])).toBe(1)
  })

  it('of enqueue and of Keyv', async () => {
    const { db } = await openDatabase()
    const queue = new Queue(db.subspace(['jobs']))
    const store = new KeyvStore(db.subspace(['keyv']))
    const value = { text: 'at the call' }
    const calls = [queue.enqueue(value), queue.enqueue(value, { id: 'a' }), store.set('k', value)]
    value.text = 'later'
    await Promise.all(calls)

    expect(await collect(queue.list())).toMatchObject(Array(2).fill({ payload: { text: 'at the call' } }))
    expect(await store.get('k')).toEqual({ text: 'at the call' })
  })

  it('of import, if it is an array', async () => {
    const { db } = await openDatabase()
    const entries = [1, 2].map((value) => ({ key: [value], value: { value } }))
    const imported = db.import(entries)
    entries[1]!.value.value = 0
    entries.length = 0
    await imported
    expect(await db.getMany([[1], [2]])).toEqual([{ value: 1 }, { value: 2 }])
  })

  it("of Level's chained batches and ranges", async () => {
    const level = new KvLevel<Uint8Array, string>((await openDatabase()).db, { keyEncoding: 'view' })
    await level.open()
    const key = new Uint8Array(1)
    await level.batch().put(key.fill(1), '1').put(key.fill(2), '2').write()

    const gte = Uint8Array.of(2)
    const values = level.values({ gte })
    const cleared = level.clear({ gte })
    gte[0] = 0
    await cleared

    expect(await values.all()).toEqual(['2'])
    expect(await level.values().all()).toEqual(['1'])
  })

  it('of an unstorage driver that has yet to open its database', async () => {
    const driver = openingDriver({ location: ':memory:' })
    const item = { key: 'k', value: 'at the call' }
    const written = driver.setItems!([item])
    item.value = 'later'
    await written
    expect(await driver.getItem('k')).toBe('at the call')
    await driver.dispose!()
  })
})
