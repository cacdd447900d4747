import { CallAbortedError } from '@stratakv/client'
import type { Subspace } from '@stratakv/kv'
import { KeyvStore } from '@stratakv/kv/keyv'
import { KvLevel } from '@stratakv/kv/level'
import { kvDriver } from '@stratakv/kv/unstorage'
import { expect, it } from 'vitest'
import { openDatabase } from './open-database.ts'

const ttlMs = 3_600_000
/** Writes `value` and returns it, or deletes the key and returns `undefined`. */
type Writes = Record<string, (value: string) => readonly [done: unknown, expected: string | undefined]>

/** Issues each pair of writes without awaiting the first. */
async function expectCallOrder(writes: Writes, read: () => unknown, laterOnly: Writes = {}): Promise<void> {
  for (const [firstName, first] of Object.entries(writes)) {
    for (const [secondName, second] of Object.entries({ ...writes, ...laterOnly })) {
      await Object.values(writes)[0]!('initial')[0]
      const [[firstDone], [secondDone, expected]] = [first('first'), second('second')]
      await Promise.all([firstDone, secondDone])
      expect((await read()) ?? undefined, `${firstName}, then ${secondName}`).toBe(expected)
    }
  }
}

it('applies the writes of a database and its subspaces in call order', async () => {
  const { db } = await openDatabase()
  const sub = db.subspace(['a'])
  const writes: Writes = {
    set: (value) => [db.set(['a', 'k'], value), value],
    'set with a TTL': (value) => [sub.set(['k'], value, { ttlMs }), value],
    batch: (value) => [sub.transaction((tx) => tx.set(['k'], value)), value],
    'batch with a TTL': (value) => [sub.transaction((tx) => tx.set(['k'], value, { ttlMs })), value],
    delete: () => [sub.delete(['k']), undefined],
    clear: () => [db.clear(['a']), undefined],
  }
  await expectCallOrder(writes, () => sub.get(['k']), {
    transaction: (value) => [sub.transaction(async (tx) => tx.set(['k'], value)), value],
  })
})

it('Keyv applies writes in call order', async () => {
  const store = new KeyvStore((await openDatabase()).db)
  const writes: Writes = {
    set: (value) => [store.set('k', value), value],
    setMany: (value) => [store.setMany([{ key: 'k', value, ttl: ttlMs }]), value],
    delete: () => [store.delete('k'), undefined],
    clear: () => [store.clear(), undefined],
  }
  await expectCallOrder(writes, () => store.get('k'))
})

it('Level applies writes in call order', async () => {
  const level = new KvLevel((await openDatabase()).db)
  await level.open()
  const writes: Writes = {
    put: (value) => [level.put('k', value), value],
    batch: (value) => [level.batch([{ type: 'put', key: 'k', value }]), value],
    del: () => [level.del('k'), undefined],
    clear: () => [level.clear({ gte: 'k', lte: 'k' }), undefined],
  }
  await expectCallOrder(writes, () => level.get('k'))
})

it('unstorage applies writes in call order', async () => {
  const driver = kvDriver((await openDatabase()).db)
  const writes: Writes = {
    setItem: (value) => [driver.setItem!('k', value, {}), value],
    setItems: (value) => [driver.setItems!([{ key: 'k', value }], { ttl: 3600 }), value],
    removeItem: () => [driver.removeItem!('k', {}), undefined],
    clear: () => [driver.clear!('', {}), undefined],
  }
  await expectCallOrder(writes, () => driver.getItem('k'))
})

it('does not make writes wait for a transaction that may be waiting for them', async () => {
  const db: Subspace = (await openDatabase()).db
  let attemptCount = 0
  await db.transaction(async (tx) => {
    tx.set(['k'], 'transaction')
    if (attemptCount++ === 0) await db.set(['k'], 'inner')
  })
  expect([attemptCount, await db.get(['k'])]).toEqual([2, 'transaction'])
})

it('keeps the order when a call in between fails or is aborted', async () => {
  const { db } = await openDatabase()
  const aborter = new AbortController()
  const calls = [
    db.set(['k'], 'first', { ttlMs }),
    db.transaction(() => {
      throw new RangeError()
    }),
    db.delete(['k'], { signal: aborter.signal }),
    db.set(['k'], 'last'),
  ]
  aborter.abort()
  const reasons = (await Promise.allSettled(calls)).map((call) => call.status === 'rejected' && call.reason.constructor)
  expect(reasons).toEqual([false, RangeError, CallAbortedError, false])
  expect(await db.get(['k'])).toBe('last')
})
