// @module-tag slow

import { connect } from '@stratakv/client/grpc'
import { KiB, MiB, silentLogger } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { defineModule } from '@stratakv/server'
import { expect, it } from 'vitest'
import { tikvMethods } from './support/rpc-client.ts'
import { bytes, serveTestNode } from './support/test-node.ts'

it('built-in GC keeps the snapshot of a client other than ours, until that is turned off', {
  tags: 'long',
}, async () => {
  const lines: string[] = []
  const logger = { ...silentLogger(), info: (message: string) => void lines.push(message) }
  await using served = await serveTestNode(
    { 'gc.enable': false, 'gc.life-time': 1000, 'gc.run-interval': 1000 },
    { logger },
  )
  const { node, store, route, endpoints } = served
  await using client = await connect({ pd: [endpoints.pd] })
  await (await client.snapshot()).get('k')
  const version = await client.timestamp()
  await node.placementDriver.updateGcSafePoint(version - 1n, 'stratakv-gc')
  await store.call(tikvMethods.kvGet, kvrpcpb.GetRequest.create({ context: route.context, key: bytes('k'), version }))
  const recorded = () => node.store.records!.read('/stratakv/gc/snapshots/')
  await expect.poll(recorded).toMatchObject([{ text: expect.stringMatching(` ${version}$`) }])

  await node.changeConfig({ 'gc.enable': true })
  await expect.poll(() => lines.join()).toContain('GC keeps the snapshots')
  const published = () => node.placementDriver.advanceTxnSafePoint(0n)
  expect(await published()).toBeLessThan(version)

  await node.changeConfig({ 'gc.snapshot-idle-timeout': '0s' })
  await expect.poll(published).toBeGreaterThan(version)
})

it('a reader that keeps its snapshot is reported, and GC passes it at its maximum age', { tags: 'long' }, async () => {
  const config = { 'gc.enable': false, 'gc.life-time': 1000, 'gc.run-interval': 1000, 'gc.blocked-threshold': 1000 }
  await using served = await serveTestNode({
    ...config,
    'gc.snapshot-idle-timeout': 4000,
    'raftstore.pd-store-heartbeat-tick-interval': 1000,
  })
  const { node, store, route, endpoints } = served
  const version = await node.placementDriver.timestamps(1)
  await node.placementDriver.updateServiceSafePoint('gc_worker', version - 1n, Infinity, 'stratakv-gc')
  await node.placementDriver.updateGcSafePoint(version - 1n, 'stratakv-gc')
  const read = () =>
    store.call(tikvMethods.kvGet, kvrpcpb.GetRequest.create({ context: route.context, key: bytes('k'), version }))
  await read()
  await expect.poll(() => node.store.records!.read('/stratakv/gc/snapshots/')).toHaveLength(1)

  await node.changeConfig({ 'gc.enable': true })
  const problems = async () => (await fetch(`http://${endpoints.pd}/pd/api/v1/cluster/problems`)).text()
  await expect.poll(() => read().then(problems)).toContain('a client that has kept reading the snapshot')

  await node.changeConfig({ 'gc.snapshot-max-age': '2s' })
  await expect.poll(() => read().then(() => node.placementDriver.advanceTxnSafePoint(0n))).toBeGreaterThan(version)
})

it('a request over a limit that TiKV lacks is logged and counted, and an ordinary error is not', async () => {
  const probe = defineModule({ name: 'probe', setup: ({ telemetry }) => telemetry })
  const warnings: string[] = []
  const logger = { ...silentLogger(), warn: (message: string) => void warnings.push(message) }
  await using served = await serveTestNode(
    { 'memory-usage-limit': MiB(512), 'server.grpc-receive-size-max': MiB(16) },
    { logger, modules: [probe] },
  )
  const {
    node,
    store,
    route: { context },
  } = served
  const key = bytes('k')
  await node.raw.put(key, new Uint8Array(MiB(1)))
  const put = (fields: object) =>
    store.call(tikvMethods.rawPut, kvrpcpb.RawPutRequest.create({ context, key, ...fields }))

  // Three requests exceed the limits on the response size, the request size and the timestamp. TiKV limits keys too.
  const request = kvrpcpb.RawBatchGetRequest.create({ context, keys: Array(110).fill(key) })
  // client-go would take an error in a pair for data.
  expect(await store.call(tikvMethods.rawBatchGet, request)).toMatchObject({
    pairs: [],
    regionError: { raftEntryTooLarge: {} },
  })
  await expect(put({ value: new Uint8Array(MiB(17)) })).rejects.toThrow('exceeds the limit')
  await store.call(
    tikvMethods.kvBatchRollback,
    kvrpcpb.BatchRollbackRequest.create({ context, keys: [key], startVersion: 2n ** 63n }),
  )
  expect((await put({ key: new Uint8Array(KiB(9)) })).error).toContain('max key size')

  const limits = ['response-size', 'request-size', 'timestamp']
  expect(warnings.flatMap((line) => /over the (\S+) limit/.exec(line)?.[1] ?? [])).toEqual(limits)
  const metrics = await node.module(probe).exposition()
  for (const limit of limits) expect(metrics).toContain(`stratakv_requests_over_limit_total{limit="${limit}"} 1`)
})
