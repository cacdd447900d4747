// @module-tag slow
import { keyspaceKey, keyspacePrefix, maxKeyspaceId } from '@stratakv/api-v2'
import { type KeyspaceInfo, noTelemetry, type PlacementDriver } from '@stratakv/core'
import { APIVersion, KvPair } from '@stratakv/proto/kvrpcpb'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { rawClientCases } from '../compliance/index.ts'
import { createClient, InvalidArgumentError, ProtocolViolationError } from '../src/index.ts'
import { findKeyspace } from '../src/keyspace/find-keyspace.ts'
import { KeyspaceCodec } from '../src/keyspace/keyspace-codec.ts'
import { stripPair } from '../src/keyspace/response-keys.ts'
import { ScriptedCluster } from './support/scripted-cluster.ts'

const utf8 = new TextEncoder()
const text = new TextDecoder()
const shop = { id: 5, name: 'shop' }

function start(keyspaces = [shop], cluster = new ScriptedCluster(1, encodeBytes)) {
  const clock = simulatedClock()
  const { rpc, placementDriver } = cluster
  const deps = { rpc, placementDriver, clock, random: seededRandom(1), telemetry: noTelemetry() }
  return { cluster, clock, clients: keyspaces.map((keyspace) => createClient(deps, { keyspace })) }
}

async function keysOf(pairs: AsyncIterable<{ key: Uint8Array }>): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of pairs) keys.push(text.decode(key))
  return keys
}

for (const [name, id, cuts] of [
  ['one region', 5, []],
  ['regions split within the test ranges', 5, ['', 'a', 'k', 'k0', 'k00005', 'k1', 'k10', 'k12', 'k4', 'k49', 'l']],
  ['the highest keyspace ID', maxKeyspaceId, ['k10']],
] as const) {
  describe(`raw client of a keyspace, with ${name}`, () => {
    rawClientCases(
      { describe, it, expect },
      {
        supports: { ttl: true, checksum: false, columnFamilies: false },
        async create() {
          const { cluster, clients } = start([{ id, name: 'some' }])
          for (const cut of cuts) cluster.split(encodeBytes(keyspaceKey('raw', id, utf8.encode(cut))))
          return { client: clients[0]!, dispose: () => clients[0]!.close() }
        },
      },
    )
  })
}

describe('clients of a keyspace', () => {
  it('see only their own keys, up to both boundaries', async () => {
    const keyspaces = [4, 5, 6].map((id) => ({ id, name: `number ${id}` }))
    const { cluster, clients } = start(keyspaces)
    for (const [index, { raw }] of clients.entries()) {
      await raw.put('', `empty of ${index}`)
      await raw.put(Uint8Array.of(0xff, 0xff), `last of ${index}`)
      await raw.put('k', `middle of ${index}`)
    }
    const middle = clients[1]!.raw
    const values: string[] = []
    for await (const { value } of middle.scan({})) values.push(text.decode(value))
    expect(values).toEqual(['empty of 1', 'middle of 1', 'last of 1'])
    expect((await keysOf(middle.reverseScan({}))).length).toBe(3)
    expect((await keysOf(middle.scan({ prefix: Uint8Array.of(0xff) }))).length).toBe(1)
    await middle.deleteRange({}, { allowAll: true })
    expect(cluster.contents().length).toBe(6)
    expect(cluster.contents().some(({ key }) => key[3] === 5)).toBe(false)
  })

  it('find their keys across region splits and merges', async () => {
    const { cluster, clock, clients } = start()
    const { raw } = clients[0]!
    const boundary = (key: string) => encodeBytes(keyspaceKey('raw', shop.id, utf8.encode(key)))
    const keys = Array.from({ length: 100 }, (_, index) => `k${String(index).padStart(2, '0')}`)
    await raw.batchPut(keys.map((key) => ({ key, value: key })))
    const scan = async () => {
      const seen: string[] = []
      for await (const { key } of raw.scan({}, { pageSize: 3 })) {
        seen.push(text.decode(key))
        if (seen.length % 7 === 0) cluster.split(boundary(`k${String(seen.length + 2).padStart(2, '0')}`))
        if (seen.length % 20 === 0) cluster.merge(boundary(`k${seen.length - 10}`))
      }
      return seen
    }
    // The client backs off before it retries a region that has changed.
    expect(await clock.settle(scan(), 60_000)).toEqual(keys)
    const values = await clock.settle(raw.batchGet(keys), 60_000)
    expect(values.map((value) => value && text.decode(value))).toEqual(keys)
    const backwards = keysOf(raw.reverseScan({ start: 'k5', end: 'k7' }, { pageSize: 4 }))
    expect(await clock.settle(backwards, 60_000)).toEqual(keys.slice(50, 70).reverse())
  })

  it('specify API V2 and the keyspace in every request', async () => {
    const { cluster, clients } = start()
    await clients[0]!.raw.put('k', 'v')
    const { context, request } = cluster.calls.at(-1)!
    expect(context).toMatchObject({
      apiVersion: APIVersion.V2,
      keyspaceName: 'shop',
      keyspace: { case: 'keyspaceId', value: 5 },
    })
    expect(request).toMatchObject({ key: Uint8Array.of(0x72, 0, 0, 5, 0x6b) })
  })

  it('have no column families', async () => {
    const { clients } = start()
    const rejected = await clients[0]!.raw.put('k', 'v', { columnFamily: 'default' }).catch((error: unknown) => error)
    expect(rejected).toBeInstanceOf(InvalidArgumentError)
    expect((rejected as Error).message).toContain('API V2')
  })
})

describe('the keys of a keyspace', () => {
  const keys = new KeyspaceCodec('txn', 5)
  const boundary = (id: number) => encodeBytes(keyspacePrefix('txn', id))

  it('are unbounded where a region extends beyond the keyspace', () => {
    const region = { id: 1, epoch: { confVer: 1, version: 1 }, peers: [] }
    const empty = new Uint8Array(0)
    const inner = encodeBytes(utf8.encode('key of user'))
    const cut = encodeBytes(keyspaceKey('txn', 5, utf8.encode('key of user')))
    for (const [startKey, endKey, expected] of [
      [empty, empty, [empty, empty]],
      [boundary(5), boundary(6), [empty, empty]],
      [boundary(4), boundary(9), [empty, empty]],
      [cut, boundary(6), [inner, empty]],
      [boundary(5), cut, [empty, inner]],
    ] as const) {
      const part = keys.clipRegion({ ...region, startKey, endKey })
      expect([part.startKey, part.endKey]).toEqual(expected)
    }
  })

  it('are rejected in a response if they belong to another keyspace', () => {
    const pair = KvPair.create({ key: keyspaceKey('txn', 6, utf8.encode('k')) })
    expect(() => stripPair(pair, keys)).toThrow(ProtocolViolationError)
  })
})

describe('findKeyspace', () => {
  const known: KeyspaceInfo[] = [
    { id: 0, name: 'DEFAULT', state: 'enabled' },
    { id: 1, name: 'old', state: 'disabled' },
  ]
  const placementDriver: Pick<PlacementDriver, 'keyspace'> = {
    keyspace: async (name) => known.find((keyspace) => keyspace.name === name),
  }

  it('rejects a missing or disabled keyspace', async () => {
    expect(await findKeyspace(placementDriver, 'DEFAULT')).toEqual(known[0])
    await expect(findKeyspace(placementDriver, 'shop')).rejects.toMatchObject({ code: 'CLIENT_KEYSPACE_NOT_FOUND' })
    await expect(findKeyspace(placementDriver, 'old')).rejects.toMatchObject({
      code: 'CLIENT_KEYSPACE_NOT_ENABLED',
      state: 'disabled',
    })
  })
})
