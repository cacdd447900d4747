import { status } from '@grpc/grpc-js'
import { MiB } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import * as pdpb from '@stratakv/proto/pdpb'
import { BatchCommandsRequest } from '@stratakv/proto/tikvpb'
import { internalsOf } from '@stratakv/server/internal'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { allowHandPickedTimestamps } from '../../storage/test/hand-picked-timestamps.ts'
import { malformed, pdMethods, tikvMethods } from './support/rpc-client.ts'
import { bytes, rawGet, rawPut, type ServedTestNode, serveTestNode } from './support/test-node.ts'

let served: ServedTestNode
let writeCount = 0

beforeAll(async () => {
  served = await serveTestNode({ 'server.grpc-receive-size-max': MiB(16) })
  allowHandPickedTimestamps(internalsOf(served.node.store).storage)
  await rawPut(served.store, served.route, 'kept', 'safe')
})
afterAll(async () => served[Symbol.asyncDispose]())

// After every bad request, the data is intact and the node serves the next request on the same connection.
afterEach(async () => {
  const { store, route } = served
  expect(await rawGet(store, route, 'kept')).toBe('safe')
  await rawPut(store, route, 'counter', String(++writeCount))
  expect(await rawGet(store, route, 'counter')).toBe(String(writeCount))
  const scan = kvrpcpb.RawScanRequest.create({ context: route.context, limit: 100 })
  const { kvs } = await store.call(tikvMethods.rawScan, scan)
  expect(kvs.map(({ key }) => new TextDecoder().decode(key))).toEqual(['counter', 'kept'])
})

/** A valid raw put, with `fields` overridden. */
function put(fields: Partial<kvrpcpb.RawPutRequest>) {
  const { context } = served.route
  const request = kvrpcpb.RawPutRequest.create({ context, key: bytes('bad'), value: bytes('v'), ...fields })
  return served.store.call(tikvMethods.rawPut, request)
}

const putWith = (fields: Partial<kvrpcpb.Context>) => put({ context: { ...served.route.context, ...fields } })

function prewrite(mutation: Partial<kvrpcpb.Mutation>, fields: Partial<kvrpcpb.PrewriteRequest> = {}) {
  const key = mutation.key ?? bytes('bad')
  const request = kvrpcpb.PrewriteRequest.create({
    context: served.route.context,
    mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value: bytes('v'), ...mutation })],
    primaryLock: key,
    startVersion: 10n,
    lockTtl: 3000,
    ...fields,
  })
  return served.store.call(tikvMethods.kvPrewrite, request)
}

describe('malformed protobuf', () => {
  it('fails the unary call, reporting the message type and position', async () => {
    const failure = await served.store.failure(tikvMethods.rawPut, malformed)
    expect(failure.code).toBe(status.INTERNAL)
    expect(failure.details).toContain('kvrpcpb.RawPutRequest')
    expect(failure.details).toMatch(/at byte \d/)
  })

  it('fails a unary call that is truncated inside a field', async () => {
    const { context } = served.route
    const whole = kvrpcpb.RawPutRequest.encode(
      kvrpcpb.RawPutRequest.create({ context, key: bytes('bad'), value: bytes('v') }),
    )
    const failure = await served.store.failure(tikvMethods.rawPut, whole.subarray(0, whole.length - 1))
    expect(failure.details).toContain('truncated')
  })

  it('terminates the BatchCommands stream that carries it', async () => {
    const { responses, status: ended } = await served.store.exchange(tikvMethods.batchCommands, [malformed])
    expect(responses).toEqual([])
    expect(ended.code).not.toBe(status.OK)
    expect(ended.details).toContain('tikvpb.BatchCommandsRequest')
  })

  it('fails a PD call, unary and in a Tso stream', async () => {
    const failure = await served.pd.failure(pdMethods.getRegion, malformed)
    expect(failure.details).toContain('pdpb.GetRegionRequest')
    const { status: ended } = await served.pd.exchange(pdMethods.tso, [malformed])
    expect(ended.code).not.toBe(status.OK)
    expect(ended.details).toContain('pdpb.TsoRequest')
  })

  it('is rejected before decoding if it exceeds the size limit', async () => {
    const failure = await served.store.failure(tikvMethods.rawPut, new Uint8Array(MiB(16) + 1))
    expect(failure.code).toBe(status.RESOURCE_EXHAUSTED)
  })

  it('fails only the command that has an oversized number', async () => {
    const { context } = served.route
    const most = Number.MAX_SAFE_INTEGER
    const key = bytes('locked')
    const mutations = [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value: bytes('v') })]
    const request = BatchCommandsRequest.create({
      requests: [
        { cmd: { case: 'rawGet', value: kvrpcpb.RawGetRequest.create({ context, key: bytes('kept') }) } },
        {
          cmd: {
            case: 'rawGet',
            value: kvrpcpb.RawGetRequest.create({ context: { ...context, regionId: most }, key: bytes('kept') }),
          },
        },
        {
          cmd: {
            case: 'prewrite',
            value: kvrpcpb.PrewriteRequest.create({
              context: { ...context, maxExecutionDurationMs: most },
              mutations,
              primaryLock: key,
              startVersion: 10n,
              lockTtl: most,
            }),
          },
        },
        {
          cmd: {
            case: 'batchRollback',
            value: kvrpcpb.BatchRollbackRequest.create({ context, keys: [key], startVersion: 10n }),
          },
        },
      ],
      requestIds: [1, 2, 3, 4],
    })
    const message = BatchCommandsRequest.encode(request)
    // 2^53 - 1, the largest number that can be encoded here, becomes 2^56 - 1.
    const largest = Buffer.from('ffffffffffffff0f', 'hex')
    for (let at = message.indexOf(0xff); at >= 0; at = message.indexOf(0xff, at + 1)) {
      if (largest.equals(message.subarray(at, at + 8))) message[at + 7] = 0x7f
    }
    const { responses, status: ended } = await served.store.exchange(tikvMethods.batchCommands, [message])
    expect(ended.code).toBe(status.OK)
    const responded = responses.flatMap(({ requestIds, responses }) =>
      requestIds.map((id, at) => [id, responses[at]!.cmd]),
    )
    const byId = Object.fromEntries(responded)
    const [get, getInOversizedRegion, prewriteWithOversizedTtl, rollback] = [1, 2, 3, 4].map((id) => byId[id].value)
    expect(get).toMatchObject({ value: bytes('safe'), regionError: undefined })
    expect(getInOversizedRegion.regionError.regionNotFound).toBeDefined()
    expect(prewriteWithOversizedTtl).toMatchObject({ errors: [], regionError: undefined })
    expect(rollback).toMatchObject({ error: undefined, regionError: undefined })
  })

  it('terminates a BatchCommands stream with a request id that is too large', async () => {
    const requests = [{ cmd: undefined }]
    const message = BatchCommandsRequest.create({ requests, requestIds: [Number.MAX_SAFE_INTEGER] })
    const { status: ended } = await served.store.exchange(tikvMethods.batchCommands, [
      BatchCommandsRequest.encode(message),
    ])
    expect(ended.code).toBe(status.INVALID_ARGUMENT)
  })

  it('terminates a BatchCommands stream when ids and requests do not match', async () => {
    const message = BatchCommandsRequest.create({ requests: [{ cmd: undefined }], requestIds: [1, 2] })
    const { responses, status: ended } = await served.store.exchange(tikvMethods.batchCommands, [
      BatchCommandsRequest.encode(message),
    ])
    expect(responses).toEqual([])
    expect(ended).toEqual({ code: status.INVALID_ARGUMENT, details: 'the message has 1 requests but 2 request ids' })
  })
})

describe('limits', () => {
  it('report the key size and the limit, raw and transactional', async () => {
    const key = new Uint8Array(8193)
    expect((await put({ key })).error).toBe('max key size exceeded, size: 8193, limit: 8192')
    const { errors } = await prewrite({ key })
    expect(errors[0]!.abort).toMatch(/KeyTooLarge \{ size: \d+, limit: 8192 \}/)
  })

  it('reject a value over the entry limit with raft_entry_too_large, raw and transactional', async () => {
    const value = new Uint8Array(MiB(8) + 1)
    const raw = await put({ value })
    expect(raw.regionError?.raftEntryTooLarge?.regionId).toBe(served.route.context.regionId)
    expect(raw.regionError?.raftEntryTooLarge?.entrySize).toBeGreaterThan(MiB(8))
    expect(raw.regionError?.message).toContain('raftstore.raft-entry-max-size')
    expect((await prewrite({ value })).regionError?.raftEntryTooLarge).toBeDefined()
  })

  it('allow the empty key in a transaction, as TiKV does', async () => {
    const { context } = served.route
    const key = bytes('')
    expect(await prewrite({ key })).toMatchObject({ errors: [], regionError: undefined })
    const commit = kvrpcpb.CommitRequest.create({ context, keys: [key], startVersion: 10n, commitVersion: 11n })
    expect((await served.store.call(tikvMethods.kvCommit, commit)).error).toBeUndefined()
    const get = kvrpcpb.GetRequest.create({ context, key, version: 12n })
    expect((await served.store.call(tikvMethods.kvGet, get)).value).toEqual(bytes('v'))
  })

  it('reject an unknown column family, naming it', async () => {
    expect((await put({ cf: 'lost' })).error).toContain('lost')
  })

  it('reject an unsupported mutation in a prewrite', async () => {
    const { errors } = await prewrite({ op: kvrpcpb.Op.Rollback })
    expect(errors[0]?.abort).toContain('a prewrite cannot carry')
  })

  it('reject a prewrite that could never be committed or resolved, and write nothing', async () => {
    const key = bytes('unresolvable')
    const max = 2n ** 64n - 1n
    for (const fields of [
      { startVersion: 0n },
      { startVersion: max, useAsyncCommit: true },
      { startVersion: max, tryOnePc: true },
      { forUpdateTs: max, tryOnePc: true },
    ]) {
      const { errors } = await prewrite({ key }, fields)
      expect(errors[0]?.abort).toMatch(/requires a start version|is in the future/)
    }
    const request = kvrpcpb.MvccGetByKeyRequest.create({ context: served.route.context, key })
    const { info } = await served.store.call(tikvMethods.mvccGetByKey, request)
    expect(info?.lock).toBeUndefined()
    expect(info?.writes).toEqual([])
  })

  it('reject a commit timestamp that is not above the start timestamp', async () => {
    const request = kvrpcpb.CommitRequest.create({
      context: served.route.context,
      keys: [bytes('bad')],
      startVersion: 10n,
      commitVersion: 10n,
    })
    const { error } = await served.store.call(tikvMethods.kvCommit, request)
    expect(error?.abort).toContain('InvalidTxnTso')
  })

  it('reject a raw request of another API version, naming it', async () => {
    const { error, regionError } = await putWith({ apiVersion: kvrpcpb.APIVersion.V2 })
    expect(regionError).toBeUndefined()
    expect(error).toMatch(/api.?version/i)
  })
})

describe('a misrouted request', () => {
  it('reports the region that was not found', async () => {
    const { regionError } = await putWith({ regionId: 999 })
    expect(regionError?.regionNotFound).toEqual({ regionId: 999 })
    expect((await put({ context: undefined })).regionError).toBeDefined()
  })

  it('returns the current region on an epoch mismatch', async () => {
    for (const version of [0, 2]) {
      const { regionError } = await putWith({ regionEpoch: { confVer: 1, version } })
      const [current] = regionError!.epochNotMatch!.currentRegions
      expect(current!.id).toBe(served.route.context.regionId)
      expect(current!.regionEpoch).toEqual(served.route.context.regionEpoch)
    }
  })

  it('reports both store ids on a store mismatch', async () => {
    const peer = { ...served.route.context.peer!, storeId: 77 }
    const { regionError } = await putWith({ peer })
    expect(regionError?.storeNotMatch).toEqual({ requestStoreId: 77, actualStoreId: served.route.storeId })
  })

  it('a request with the wrong peer ID gets a MismatchPeerId error that contains both IDs', async () => {
    const peer = { ...served.route.context.peer!, id: 88 }
    expect((await putWith({ peer })).regionError?.mismatchPeerId).toEqual({
      requestPeerId: 88,
      storePeerId: served.route.context.peer!.id,
    })
    expect((await putWith({ peer })).regionError?.message).toBe(
      `mismatch peer id 88 != ${served.route.context.peer!.id}`,
    )
  })

  it('a unary request with the wrong cluster ID fails with INVALID_ARGUMENT', async () => {
    const { context } = served.route
    const request = kvrpcpb.RawPutRequest.create({ context: { ...context, clusterId: 42n }, key: bytes('bad') })
    const failure = await served.store.failure(tikvMethods.rawPut, kvrpcpb.RawPutRequest.encode(request))
    expect(failure.code).toBe(status.INVALID_ARGUMENT)
    expect(failure.details).toContain('request 42')
    expect(failure.details).toContain(String(served.route.clusterId))
    // The correct cluster id is accepted.
    const own = { ...context, clusterId: served.route.clusterId }
    expect((await put({ context: own, key: bytes('kept'), value: bytes('safe') })).error).toBe('')
  })

  it('a batched request with the wrong cluster ID terminates the BatchCommands stream', async () => {
    const context = { ...served.route.context, clusterId: 42n }
    const value = kvrpcpb.RawPutRequest.create({ context, key: bytes('bad'), value: bytes('v') })
    const message = BatchCommandsRequest.create({ requests: [{ cmd: { case: 'rawPut', value } }], requestIds: [1] })
    const { responses, status: ended } = await served.store.exchange(tikvMethods.batchCommands, [
      BatchCommandsRequest.encode(message),
    ])
    expect(responses).toEqual([])
    expect(ended.code).toBe(status.INVALID_ARGUMENT)
    expect(ended.details).toContain('request 42')
  })

  it('terminates the Tso stream on a cluster id mismatch', async () => {
    const header = pdpb.RequestHeader.create({ clusterId: 42n })
    const message = pdpb.TsoRequest.encode(pdpb.TsoRequest.create({ header, count: 1 }))
    const { responses, status: ended } = await served.pd.exchange(pdMethods.tso, [message])
    expect(responses).toEqual([])
    expect(ended.code).toBe(status.FAILED_PRECONDITION)
    expect(ended.details).toContain('got 42')
  })

  it('fails a PD call on a cluster id mismatch', async () => {
    const request = pdpb.AllocIDRequest.create({ header: pdpb.RequestHeader.create({ clusterId: 42n }) })
    const failure = await served.pd.failure(pdMethods.allocID, pdpb.AllocIDRequest.encode(request))
    expect(failure).toEqual({
      code: status.FAILED_PRECONDITION,
      details: `mismatch cluster id, need ${served.route.clusterId} but got 42`,
    })
  })

  it('fails an unknown method with UNIMPLEMENTED', async () => {
    const request = kvrpcpb.GCRequest.encode(kvrpcpb.GCRequest.create())
    expect((await served.store.failure(tikvMethods.kvGC, request)).code).toBe(status.UNIMPLEMENTED)
  })
})
