import { keyspaceKey } from '@stratakv/api-v2'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { Config } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, type ServedTestNode, serveTestNode } from './support/test-node.ts'

const { V1, V2 } = kvrpcpb.APIVersion
const city = keyspaceKey('raw', 0, bytes('city'))

/** Returns the error of a raw put, or '' on success. */
async function putError(
  { store, route }: ServedTestNode,
  apiVersion: kvrpcpb.APIVersion,
  fields: Partial<kvrpcpb.RawPutRequest>,
): Promise<string> {
  const context = { ...route.context, apiVersion }
  const request = kvrpcpb.RawPutRequest.create({ context, value: bytes('Ulm'), ...fields })
  const { error, regionError } = await store.call(tikvMethods.rawPut, request)
  expect(regionError).toBeUndefined()
  return error
}

/** Returns the value of a raw get, or its error. */
async function rawValue(
  { store, route }: ServedTestNode,
  apiVersion: kvrpcpb.APIVersion,
  key: Uint8Array,
): Promise<string> {
  const context = { ...route.context, apiVersion }
  const { value, error } = await store.call(tikvMethods.rawGet, kvrpcpb.RawGetRequest.create({ context, key }))
  return error || new TextDecoder().decode(value)
}

/** Returns the error of a prewrite, or '' on success. */
async function prewriteError(
  { store, route }: ServedTestNode,
  apiVersion: kvrpcpb.APIVersion,
  key: Uint8Array,
): Promise<string> {
  const request = kvrpcpb.PrewriteRequest.create({
    context: { ...route.context, apiVersion },
    mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value: bytes('Ulm') })],
    primaryLock: key,
    startVersion: 10n,
    lockTtl: 3000,
  })
  const { errors } = await store.call(tikvMethods.kvPrewrite, request)
  return errors.map(({ abort }) => abort).join()
}

const withV1: Partial<Config> = {}
const withTtl: Partial<Config> = { 'storage.enable-ttl': true }
const withV2: Partial<Config> = { 'storage.api-version': 2, 'storage.enable-ttl': true }

describe('a node with API V1', () => {
  it('rejects V2 clients and TTLs, and keeps its data', async () => {
    await using node = await serveTestNode(withV1)
    expect(await putError(node, V1, { key: city })).toBe('')
    expect(await putError(node, V2, { key: city, value: bytes('Bonn') })).toBe(
      'Api version in request does not match with TiKV storage, cmd: raw_put, storage: V1, request: V2',
    )
    expect(await putError(node, V1, { key: city, value: bytes('Bonn'), ttl: 100 })).toBe(
      'ttl is not enabled, but get put request with ttl',
    )
    expect(await prewriteError(node, V2, keyspaceKey('txn', 0, bytes('city')))).toMatch(/^Error\(ApiVersionNotMatched/)
    expect(await rawValue(node, V1, city)).toBe('Ulm')
  })
})

describe('a node with API V1 and TTL', () => {
  it('rejects transactions and V2 clients, and keeps its data', async () => {
    await using node = await serveTestNode(withTtl)
    expect(await putError(node, V1, { key: city, ttl: 100 })).toBe('')
    expect(await putError(node, V2, { key: city, value: bytes('Bonn') })).toBe(
      'Api version in request does not match with TiKV storage, cmd: raw_put, storage: V1ttl, request: V2',
    )
    expect(await prewriteError(node, V1, city)).toMatch(/^Error\(ApiVersionNotMatched/)
    expect(await rawValue(node, V1, city)).toBe('Ulm')
  })
})

describe('a node with API V2', () => {
  it('rejects raw V1 clients and keys of other modes, and keeps its data', async () => {
    await using node = await serveTestNode(withV2)
    expect(await putError(node, V2, { key: city, ttl: 100 })).toBe('')
    expect(await putError(node, V1, { key: city, value: bytes('Bonn') })).toBe(
      'Api version in request does not match with TiKV storage, cmd: raw_put, storage: V2, request: V1',
    )
    const outside = 'Key mode mismatched with the request mode, cmd: raw_put, storage: V2, key: '
    expect(await putError(node, V2, { key: bytes('city') })).toBe(`${outside}63697479`)
    expect(await putError(node, V2, { key: keyspaceKey('txn', 0, bytes('c')) })).toBe(`${outside}7800000063`)
    expect(await putError(node, V2, { key: city, cf: 'default' })).toBe('cf is deprecated in API V2, cf name: default')
    expect(await rawValue(node, V2, city)).toBe('Ulm')
  })

  it('lets V1 transactions write only TiDB’s keys, and V2 transactions only their own', async () => {
    await using node = await serveTestNode(withV2)
    const rejected = /^Error\(InvalidKeyMode/
    expect(await prewriteError(node, V1, bytes('t_orders'))).toBe('')
    expect(await prewriteError(node, V1, bytes('orders'))).toMatch(rejected)
    expect(await prewriteError(node, V1, keyspaceKey('txn', 0, bytes('orders')))).toMatch(rejected)
    expect(await prewriteError(node, V2, keyspaceKey('txn', 0, bytes('orders')))).toBe('')
    expect(await prewriteError(node, V2, bytes('t_orders'))).toMatch(rejected)
    expect(await prewriteError(node, V2, city)).toMatch(rejected)
  })
})
