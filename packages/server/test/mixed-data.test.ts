import { MixedDataError, type RawClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { concatBytes } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { appendTs, encodeKey } from '@stratakv/mvcc'
import { defineModule, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { prewriteCommand } from '@stratakv/storage'
import { describe, expect, it, onTestFinished } from 'vitest'
import { inMemory, text } from './support/composition.ts'
import { bytes } from './support/test-node.ts'

/** Too long for a write record, so it is stored in the `default` column family. */
const longValue = 'p'.repeat(300)
const unguarded = { protectTxnData: false }

async function keysOf(pairs: AsyncIterable<{ key: Uint8Array }>): Promise<Uint8Array[]> {
  const keys = []
  for await (const { key } of pairs) keys.push(key)
  return keys
}

describe.each(['embedded', 'remote'])('the %s client of an API V1 store with both kinds of data', (kind) => {
  /** A store with two raw keys and two versions of one transactional key. `storedKey` is how one of these is stored. */
  async function open() {
    const calls: string[] = []
    const recorder = defineModule({
      name: 'recorder',
      setup: (node) =>
        node.intercept({
          command:
            (next, { path }) =>
            (request, call) => {
              calls.push(path.split('/').at(-1)!)
              return next(request, call)
            },
        }),
    })
    const node = await StorageNode.open({ config: inMemory, defaultApiVersion: 1, modules: [recorder] })
    const client = kind === 'remote' ? await connect({ pd: [(await node.serve()).pd] }) : node.store.createClient()
    onTestFinished(() => client.close().then(() => node.close()))
    await client.raw.batchPut(['user/1/cache', 'user/1/session'].map((key) => ({ key, value: 'c' })))
    for (let version = 0; version < 2; version++) await client.txn((txn) => txn.put('user/1/profile', longValue))
    const isIntact = async () => text(await client.txn((txn) => txn.get('user/1/profile'))) === longValue
    const storedKey = (await keysOf(client.raw.scan({}, unguarded)))[1]!
    return { node, raw: client.raw, calls, isIntact, storedKey }
  }

  it('scans only the raw keys', async () => {
    const { raw } = await open()
    const expected = [bytes('user/1/cache'), bytes('user/1/session')]
    expect(await keysOf(raw.scan({ prefix: 'user/1/' }))).toEqual(expected)
    expect(await keysOf(raw.scan({}, { pageSize: 1, limit: 2 }))).toEqual(expected)
    expect(await keysOf(raw.reverseScan({}, { limit: 2 }))).toEqual(expected.toReversed())
    expect((await raw.batchScan([{}], 2))[0]!.map(({ key }) => key)).toEqual(expected)
    expect(await keysOf(raw.scan({}, unguarded)), 'with the two transactional versions').toHaveLength(4)
  })

  it('rejects every call that would include transactional data', async () => {
    const { raw, isIntact, storedKey } = await open()
    const [record] = await keysOf(raw.scan({}, { columnFamily: 'write' }))
    const attempts: ((raw: RawClient) => Promise<unknown>)[] = [
      (raw) => raw.deleteRange({ prefix: 'user/1/' }),
      (raw) => raw.deleteRange({}, { allowAll: true, columnFamily: 'write' }),
      (raw) => raw.deleteRange({ start: storedKey, end: concatBytes(storedKey, Uint8Array.of(0)) }),
      (raw) => raw.checksum({}),
      (raw) => raw.put(storedKey, 'x'),
      (raw) => raw.put(encodeKey(bytes('user/1/profile')), 'x', { columnFamily: 'lock' }),
      (raw) => raw.delete(storedKey),
      (raw) => raw.delete(record!, { columnFamily: 'write' }),
      (raw) => raw.batchPut(['a', storedKey].map((key) => ({ key, value: 'x' }))),
      (raw) => raw.batchDelete(['user/1/cache', storedKey]),
      (raw) => raw.compareAndSwap(storedKey, { previous: longValue, value: 'x' }),
    ]
    for (const attempt of attempts) await expect(attempt(raw), String(attempt)).rejects.toThrow(MixedDataError)
    expect(await isIntact()).toBe(true)
    expect(await keysOf(raw.scan({}))).toHaveLength(2)
    await raw.deleteRange({ prefix: 'user/1/c' })
    expect(await keysOf(raw.scan({}))).toHaveLength(1)
  })

  it('protects a transaction that has not committed yet', async () => {
    const { node, raw } = await open()
    const key = bytes('job/1')
    const context = { kv: { regionId: node.store.regions[0]!.id } }
    const mutations = [{ kind: 'put' as const, key, value: bytes(longValue) }]
    const startTs = await node.placementDriver.timestamps(1)
    await internalsOf(node.store).storage.execute(
      prewriteCommand({ context, mutations, primary: key, startTs, lockTtlMs: 3000 }),
    )
    expect(await keysOf(raw.scan({ prefix: 'job/' }))).toEqual([])
    await expect(raw.deleteRange({ prefix: 'job/' })).rejects.toThrow(toHex(encodeKey(key)))
  })

  it('accepts raw keys that merely have the layout of transactional ones', async () => {
    const { raw } = await open()
    const lookalikes = ['a', 'z'].map((key) => appendTs(encodeKey(bytes(key)), 7n))
    await raw.batchPut(lookalikes.map((key) => ({ key, value: 'raw' })))
    expect(await keysOf(raw.scan({}))).toEqual([lookalikes[0], expect.anything(), expect.anything(), lookalikes[1]])
  })

  it('sends no extra request for ordinary keys, or after an opt-out', async () => {
    const { raw, calls, storedKey } = await open()
    calls.length = 0
    await raw.put('user/2', 'x')
    await raw.batchDelete(['user/2'])
    await keysOf(raw.scan({ prefix: 'user/1/c' }))
    await raw.delete(storedKey, unguarded)
    await raw.deleteRange({ prefix: 'user/' }, unguarded)
    const expected = ['RawPut', 'RawBatchDelete', 'RawScan', 'RawDelete', 'RawDeleteRange']
    expect(calls.filter((name) => name.startsWith('Raw'))).toEqual(expected)
  })
})
