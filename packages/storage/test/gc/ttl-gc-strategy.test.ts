import { v1Ttl } from '@stratakv/api-v2'
import { flushPromises } from '@stratakv/testkit'
import { expect, it, vi } from 'vitest'
import { ttlGcStrategy } from '../../src/gc/ttl-gc-strategy.ts'
import { bytes, text, wholeRegion } from '../memory-kv.ts'
import { storageOn } from '../storage-fixture.ts'

const context = { kv: { regionId: 1 } }
const names = ['a', 'b', 'c']

it.each(names)('keeps a value whose put is in flight when expired keys are deleted: key %s', async (name) => {
  const apiVersion = v1Ttl()
  const { storage, kv, clock } = storageOn([wholeRegion], {}, { apiVersion })
  const keys = names.map(bytes)
  for (const key of keys) await storage.raw.put({ context, key, value: bytes('old'), ttlSeconds: 1 })
  await clock.advance(3000)
  // As with Raft, the held writes are applied in the order of the calls.
  let replicate = () => {}
  const replicated = new Promise<void>((resolve) => {
    replicate = resolve
  })
  const { write } = kv
  vi.spyOn(kv, 'write').mockImplementation((...args) => replicated.then(() => write(...args)))
  const put = storage.raw.put({ context, key: bytes(name), value: bytes('new') })
  await flushPromises()
  const strategy = ttlGcStrategy(apiVersion, clock, 'default')
  const removal = storage.execute(strategy.remove({ regionId: 1, keys, maxWriteBytes: 1000, sliceMs: 5 }))
  await flushPromises()
  replicate()
  const [, { deletedCount }] = await Promise.all([put, removal])
  expect(text(await storage.raw.get({ context, key: bytes(name) }))).toBe('new')
  expect(deletedCount).toBe(2)
})
