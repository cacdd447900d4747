// @module-tag slow
import { type EngineReader, maxTimestamp } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { appendTs, batchGet, createWrite, encodeWrite, MvccReader, openScanner } from '../src/index.ts'
import { asyncEngine, bytes, key, text } from './support/percolator-store.ts'

const names = Array.from({ length: 2000 }, (_, index) => `k${String(index).padStart(4, '0')}`)
const view = { readTs: 1000n, isolation: 'si' } as const

/** Every key has `versionCount` puts with long values. The reader counts its calls, and can fail one seek. */
async function setUp({ versionCount = 2, isAsync = false, failingSeek = -1 } = {}) {
  const engine = createMemoryEngine()
  for (let ts = 10n; ts <= 10 * versionCount; ts += 10n) {
    const changes = names.flatMap((name) => [
      {
        type: 'put',
        cf: 'write',
        key: appendTs(key(name), ts + 1n),
        value: encodeWrite(createWrite('put', ts)),
      } as const,
      { type: 'put', cf: 'default', key: appendTs(key(name), ts), value: bytes(`${name}@${ts}`) } as const,
    ])
    await engine.write(changes, { sync: false })
  }
  const inner = isAsync ? asyncEngine(engine) : engine
  const calls = { get: 0, getMany: 0, seek: 0, next: 0, open: 0, maxOpen: 0 }
  const counted = <T>(name: keyof typeof calls, result: T) => {
    calls[name]++
    return result
  }
  const source: EngineReader = {
    get: (cf, key) => counted('get', inner.get(cf, key)),
    getMany: (cf, keys) => counted('getMany', inner.getMany(cf, keys)),
    iterate(cf, options) {
      const cursor = inner.iterate(cf, options)
      const [seek, seekToFirst] = [cursor.seek.bind(cursor), cursor.seekToFirst.bind(cursor)]
      const [next, close] = [cursor.next.bind(cursor), cursor.close.bind(cursor)]
      calls.maxOpen = Math.max(calls.maxOpen, ++calls.open)
      cursor.seek = (key) => counted('seek', calls.seek === failingSeek ? Promise.reject(new Error('EIO')) : seek(key))
      cursor.seekToFirst = () => counted('seek', seekToFirst())
      cursor.next = () => counted('next', next())
      cursor.close = () => {
        calls.open--
        close()
      }
      return cursor
    },
  }
  return { source, calls }
}

const adjacent = names.slice(500, 600)
const scattered = names.filter((_, index) => index % 20 === 0)

it('reads adjacent keys with one seek and two batched lookups', async () => {
  const { source, calls } = await setUp()
  const values = (await batchGet(source, adjacent.map(key), view)) as Uint8Array[]
  expect(values.map(text)).toEqual(adjacent.map((name) => `${name}@20`))
  expect(calls).toMatchObject({ get: 0, getMany: 2, seek: 1, open: 0 })
})

it('checks the keys of a command with one seek and one batched lookup', async () => {
  const { source, calls } = await setUp()
  const [reader, keys] = [new MvccReader(source), adjacent.map(key)]
  reader.expectKeys(keys)
  for (const each of keys) {
    expect(await reader.loadLock(each)).toBeUndefined()
    expect(await reader.seekWrite(each, maxTimestamp)).toMatchObject({ commitTs: 21n })
  }
  expect(calls).toMatchObject({ get: 0, getMany: 1, seek: 1, open: 0 })
})

it('does not step over the gaps between scattered keys, and waits for several of their seeks at once', async () => {
  const { source, calls } = await setUp({ isAsync: true })
  const values = (await batchGet(source, scattered.map(key), view)) as Uint8Array[]
  expect(values.map(text)).toEqual(scattered.map((name) => `${name}@20`))
  expect(calls).toMatchObject({ next: 8, maxOpen: 4, open: 0 })
})

it('stops and closes all cursors before it reports a failed seek', async () => {
  const { source, calls } = await setUp({ isAsync: true, failingSeek: 10 })
  await expect(batchGet(source, scattered.map(key), view)).rejects.toThrow('EIO')
  expect(calls.open).toBe(0)
  expect(calls.seek).toBeLessThan(20)
})

it.each([
  ['ascending', 2, 0],
  ['descending', 2, 0],
  ['ascending', 20, 99],
] as const)('scans %s over keys with %d versions with %d lookups of values', async (order, versionCount, get) => {
  const { source, calls } = await setUp({ versionCount })
  const scanner = openScanner(source, { ...view, order })
  const entries = await scanner.scan({ limit: 100 })
  const expected = order === 'ascending' ? names.slice(0, 100) : names.slice(-100).reverse()
  expect(entries.map(({ value }) => text(value))).toEqual(expected.map((name) => `${name}@${10 * versionCount}`))
  scanner.close()
  expect(calls).toMatchObject({ get, open: 0 })
})
