// @module-tag slow
import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import { rawClientCases } from '@stratakv/client/compliance'
import { connect } from '@stratakv/client/grpc'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { describe, expect, it } from 'vitest'
import { serveTestNode } from './support/test-node.ts'

const v2 = { 'storage.api-version': 2 } as const
const text = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes)

async function keysOf(pairs: AsyncIterable<{ key: Uint8Array }>): Promise<(string | undefined)[]> {
  const keys: (string | undefined)[] = []
  for await (const { key } of pairs) keys.push(text(key))
  return keys
}

for (const [name, config, options] of [
  ['API V1TTL', { 'storage.enable-ttl': true }, {}],
  ['a keyspace of API V2', v2, { keyspace: 'DEFAULT' }],
] as const) {
  describe(`raw client with ${name}, over gRPC`, () => {
    rawClientCases(
      { describe, it, expect },
      {
        supports: { ttl: true, checksum: true, columnFamilies: !('keyspace' in options) },
        async create() {
          const served = await serveTestNode(config)
          const client = await connect({ pd: [served.endpoints.pd], ...options })
          return {
            client,
            async dispose() {
              await client.close()
              await served[Symbol.asyncDispose]()
            },
          }
        },
      },
    )
  })
}

type Served = Awaited<ReturnType<typeof serveTestNode>>

function connectTo(served: Served, keyspace: string | undefined = 'DEFAULT'): Promise<TikvClient> {
  return connect({ pd: [served.endpoints.pd], keyspace })
}

describe('applications sharing a cluster', () => {
  it("do not see each other's keys", async () => {
    await using served = await serveTestNode(v2)
    await using cache = await connectTo(served)
    await using ledger = await connectTo(served)
    // TiDB speaks API V1, and its keys begin with "t" or "m".
    await using tidb = await connect({ pd: [served.endpoints.pd] })

    const names = ['a', 't1', 'z']
    await cache.raw.batchPut(names.map((key) => ({ key, value: 'of the cache' })))
    await ledger.txn((txn) => {
      for (const key of names) txn.put(key, 'of the ledger')
    })
    await tidb.txn((txn) => txn.put('t1', 'of TiDB'))

    expect(await keysOf(cache.raw.scan({}))).toEqual(names)
    expect(text(await cache.raw.get('t1'))).toBe('of the cache')
    const entries = await ledger.snapshot()
    expect(await keysOf(entries.scan())).toEqual(names)
    expect(text(await entries.get('t1'))).toBe('of the ledger')
    const rows = await tidb.snapshot()
    expect(await keysOf(rows.scan({ prefix: 't' }))).toEqual(['t1'])
    expect(text(await rows.get('t1'))).toBe('of TiDB')

    await cache.raw.deleteRange({}, { allowAll: true })
    expect(await keysOf(cache.raw.scan({}))).toEqual([])
    expect(await keysOf((await ledger.snapshot()).scan())).toEqual(names)
    expect(text(await (await tidb.snapshot()).get('t1'))).toBe('of TiDB')
  })

  it('each have a keyspace, also through the embedded client', async () => {
    await using served = await serveTestNode(v2)
    const { node } = served
    await (node.placementDriver as EmbeddedPlacementDriver).keyspaces.create({ name: 'shop' })
    const shop = await node.keyspace('shop')
    await shop.raw.put('k', 'of the shop')
    await node.raw.put('k', 'of DEFAULT')
    await shop.txn((txn) => txn.put('k', 'of the shop, in a transaction'))
    expect(text(await shop.raw.get('k'))).toBe('of the shop')
    expect(text(await node.raw.get('k'))).toBe('of DEFAULT')
    expect(await (await node.snapshot()).get('k')).toBe(undefined)
    await using outside = await connectTo(served, 'shop')
    expect(text(await outside.raw.get('k'))).toBe('of the shop')
    expect(text(await (await outside.snapshot()).get('k'))).toBe('of the shop, in a transaction')
    expect(await node.keyspace('shop')).toBe(shop)
    await expect(node.keyspace('none')).rejects.toMatchObject({ code: 'CLIENT_KEYSPACE_NOT_FOUND' })
    await expect(connectTo(served, 'none')).rejects.toMatchObject({ code: 'CLIENT_KEYSPACE_NOT_FOUND' })
  })
})

describe('a client with the wrong API version', () => {
  it('gets an error that explains the fix', async () => {
    await using served = await serveTestNode(v2)
    await using client = await connect({ pd: [served.endpoints.pd] })
    const calls = [
      () => client.raw.put('k', 'v'),
      () => client.raw.get('k'),
      () => keysOf(client.raw.scan({})),
      () => client.txn((txn) => txn.put('k', 'v')),
    ]
    for (const call of calls) {
      const error = await call().then(
        () => undefined,
        (reason: unknown) => reason,
      )
      expect(error).toBeInstanceOf(ApiVersionMismatchError)
      expect((error as Error).message).toContain("{ keyspace: 'DEFAULT' }")
    }
  })

  it('gets such an error in a cluster without keyspaces too', async () => {
    await using served = await serveTestNode()
    await using client = await connectTo(served)
    await expect(client.raw.put('k', 'v')).rejects.toMatchObject({ storageVersion: 'V1' })
    await expect(client.txn((txn) => txn.put('k', 'v'))).rejects.toMatchObject({ storageVersion: 'V1' })
    await expect(served.node.keyspace('DEFAULT')).rejects.toMatchObject({ code: 'SERVER_KEYSPACES_DISABLED' })
  })
})
