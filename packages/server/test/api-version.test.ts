import { keyspaceKey } from '@stratakv/api-v2'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { Config } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { afterEach, expect, it } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, type ServedTestNode, serveTestNode } from './support/test-node.ts'

let served: ServedTestNode | undefined

afterEach(async () => {
  await served?.[Symbol.asyncDispose]()
  served = undefined
})

async function serve(config: Partial<Config>): Promise<ServedTestNode & { readonly context: kvrpcpb.Context }> {
  served = await serveTestNode(config)
  const { context } = served.route
  return {
    ...served,
    context: { ...context, apiVersion: kvrpcpb.APIVersion[config['storage.api-version'] === 2 ? 'V2' : 'V1'] },
  }
}

const v2 = { 'storage.api-version': 2 } as const
const key = (name: string) => keyspaceKey('raw', 0, bytes(name))

it('V2 serves the raw commands to its clients', async () => {
  const { store, context } = await serve(v2)
  const put = { context, key: key('a'), value: bytes('1'), ttl: 100 }
  expect(await store.call(tikvMethods.rawPut, kvrpcpb.RawPutRequest.create(put))).toEqual(
    kvrpcpb.RawPutResponse.create(),
  )
  const get = kvrpcpb.RawGetRequest.create({ context, key: key('a') })
  expect((await store.call(tikvMethods.rawGet, get)).value).toEqual(bytes('1'))
  const { ttl } = await store.call(tikvMethods.rawGetKeyTTL, kvrpcpb.RawGetKeyTTLRequest.create(get))
  expect(ttl).toBeGreaterThan(90)
  const scan = kvrpcpb.RawScanRequest.create({ context, startKey: key(''), endKey: bytes('s'), limit: 9 })
  expect((await store.call(tikvMethods.rawScan, scan)).kvs.map((pair) => pair.key)).toEqual([key('a')])
})

it("V2 rejects invalid requests with TiKV's messages, in the fields that clients check", async () => {
  const { store, context } = await serve(v2)
  const old = { ...context, apiVersion: kvrpcpb.APIVersion.V1 }
  const put = (fields: Partial<kvrpcpb.RawPutRequest>) =>
    store.call(tikvMethods.rawPut, kvrpcpb.RawPutRequest.create({ context, key: key('a'), ...fields }))
  expect((await put({ context: old })).error).toBe(
    'Api version in request does not match with TiKV storage, cmd: raw_put, storage: V2, request: V1',
  )
  expect((await put({ key: bytes('ta_') })).error).toBe(
    'Key mode mismatched with the request mode, cmd: raw_put, storage: V2, key: 74615F',
  )
  expect((await put({ cf: 'default' })).error).toBe('cf is deprecated in API V2, cf name: default')
  const scan = kvrpcpb.RawScanRequest.create({ context, startKey: bytes('r'), limit: 9 })
  const [rejected] = (await store.call(tikvMethods.rawScan, scan)).kvs
  expect(rejected?.error?.abort).toContain('range: (Some("72"), None)')
  const get = kvrpcpb.GetRequest.create({ context, key: bytes('ta'), version: 9n })
  expect((await store.call(tikvMethods.kvGet, get)).error?.abort).toMatch(/^Error\(InvalidKeyMode/)
  const ofTidb = kvrpcpb.GetRequest.create({ context: old, key: bytes('ta'), version: 9n })
  expect((await store.call(tikvMethods.kvGet, ofTidb)).notFound).toBe(true)
})

it('V2 splits at raw keys in their encoded form', async () => {
  const { store, context } = await serve(v2)
  const request = kvrpcpb.SplitRegionRequest.create({ context, splitKeys: [key('m')], isRawKv: true })
  const { regions } = await store.call(tikvMethods.splitRegion, request)
  expect(regions.map(({ endKey }) => endKey)).toEqual([encodeBytes(key('m')), bytes('')])
})

it('V1 with TTL rejects transactions', async () => {
  const { store, context } = await serve({ 'storage.enable-ttl': true })
  const put = kvrpcpb.RawPutRequest.create({ context, key: bytes('a'), value: bytes('1'), ttl: 100 })
  expect((await store.call(tikvMethods.rawPut, put)).error).toBe('')
  const get = kvrpcpb.GetRequest.create({ context, key: bytes('a'), version: 9n })
  expect((await store.call(tikvMethods.kvGet, get)).error?.abort).toMatch(/^Error\(ApiVersionNotMatched/)
})
