import { open } from '@stratakv/kv'
import { KeyvStore } from '@stratakv/kv/keyv'
import { KvLevel } from '@stratakv/kv/level'
import { kvDriver } from '@stratakv/kv/unstorage'
import Keyv from 'keyv'
import { createStorage } from 'unstorage'
import { expect, it } from 'vitest'
import { keysOf, openDatabase } from './open-database.ts'

const hour = 3_600_000

it('Level iterates from a snapshot, and clears more keys than one transaction holds', async () => {
  await using db = await open(':memory:')
  const level = new KvLevel<string, number>(db.subspace(['level']), { valueEncoding: 'json' })
  await level.batch(Array.from({ length: 600 }, (_, value) => ({ type: 'put', key: `k${1000 + value}`, value })))
  const iterator = level.values({ gt: 'k1597' })
  await level.clear({ limit: 599 })
  expect(await iterator.all()).toEqual([598, 599])
  expect(await level.keys().all()).toEqual(['k1599'])
})

it('Keyv passes its TTL to the database', async () => {
  const { db, advance } = await openDatabase()
  const cache = new Keyv({ store: new KeyvStore(db.subspace(['cache'])), throwOnErrors: true })
  await cache.setMany([
    { key: 'short', value: 1, ttl: hour + 0.5 },
    { key: 'long', value: 2 },
    { key: 'past', value: 3, ttl: -1 },
  ])
  expect(await cache.hasMany(['short', 'long', 'past'])).toEqual([true, true, false])
  await advance(2 * hour)
  expect(await keysOf(db.list())).toEqual([['cache', null, 'long']])
})

it('unstorage reads, lists, expires, watches and clears items', async () => {
  const { db, advance } = await openDatabase()
  await db.set(['other'], 1)
  const storage = createStorage().mount('app', kvDriver(db.subspace(['storage']), { ttl: 3600, onWatchError() {} }))
  const events: string[] = []
  await storage.watch((event, key) => events.push(`${event} ${key}`))
  await storage.watch(() => {
    throw new Error('a failing listener must not end the watch')
  })
  await storage.setItem('app:a:1', { n: 1 })
  await storage.setItems([{ key: 'app/a/2', value: 'two', options: { ttl: 0 } }])
  await storage.setItemRaw('app:ab', Buffer.of(0, 255), { ttl: 9000 })
  expect(await storage.getItems(['app:a:1', 'app:none'])).toEqual([
    { key: 'app:a:1', value: { n: 1 } },
    { key: 'app:none', value: null },
  ])
  expect([...(await storage.getItemRaw('app:ab'))]).toEqual([0, 255])
  expect(await storage.getKeys('app:a')).toEqual(['app:a:1', 'app:a:2'])
  expect(await storage.getKeys('', { maxDepth: 1 })).toEqual(['app:ab'])
  await expect(storage.setItem('app:x', 1, { ttl: '5' })).rejects.toMatchObject({ argument: 'options.ttl' })
  await advance(hour)
  expect([await storage.hasItem('app:a:1'), await storage.getItem('app:a:2')]).toEqual([false, 'two'])
  expect((await storage.getMeta('app:ab')).ttl).toBeLessThanOrEqual(5400)
  await storage.removeItem('app:ab')
  await expect.poll(() => events).toEqual(['update app:a:1', 'update app:a:2', 'update app:ab', 'remove app:ab'])
  await storage.clear()
  await storage.dispose()
  expect(await keysOf(db.list())).toEqual([['other']])
})
