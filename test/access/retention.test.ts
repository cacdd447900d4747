// @module-tag slow
import { composeTimestamp } from '@stratakv/core'
import { changeDataMethods, pdMethods, tikvMethods } from '@stratakv/proto'
import { ChangeDataRequest, ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import { encodeBytes } from '@stratakv/wasm'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { bytes, rawKey, SharedCluster } from './shared-cluster.ts'

let cluster: SharedCluster
beforeAll(async () => {
  cluster = await SharedCluster.start()
})
afterAll(() => cluster[Symbol.asyncDispose]())

const hold = async (identity: string, id: string, ttl: bigint, safePoint?: bigint) =>
  cluster.call(identity, pdMethods.updateServiceGCSafePoint, {
    serviceId: bytes(id),
    ttl,
    safePoint: safePoint ?? (await cluster.timestamp()),
  })
const serviceIds = async () => JSON.stringify(await cluster.node.store.pdHttp.get('/gc/safepoint'))

it('a reader can watch with a retention up to the limit, under a name that no other tenant can touch', async () => {
  await using reader = await cluster.connect('read', 'shop')
  await using writer = await cluster.connect('write', 'shop')
  const from = await reader.timestamp()
  await writer.txn((txn) => txn.put('key', 'value'))
  const watch = (ttlSeconds: number) =>
    reader
      .changes({ from, retention: { name: 'audit', ttlSeconds } })
      [Symbol.asyncIterator]()
      .next()
  await watch(3600)
  await expect(watch(7200)).rejects.toThrow('max-retention, which is 3600 s')
  expect(await hold('bank', 'changes/audit', 0n)).toMatchObject({ serviceId: new Uint8Array() })
  expect(await serviceIds()).toContain('"tenants/read/changes/audit"')
})

it('a tenant cannot hold back GC in another way', async () => {
  await expect(hold('write', 'gc_worker', 60n)).rejects.toThrow('only for a change feed')
  await expect(hold('write', 'changes/old', 60n, composeTimestamp(Date.now() - 7_200_000, 0))).rejects.toThrow(
    'max-retention',
  )
  for (let count = 0; count < 33; count++) await hold('write', `changes/${count}`, 60n).catch(() => {})
  expect((await serviceIds()).match(/tenants\/write\//g)).toHaveLength(32)
})

it('a tenant cannot pass for a backup, to which its limits do not apply', async () => {
  const key = rawKey('shop', 'key')
  const context = { ...cluster.contextOf(key), requestSource: 'stratakv-backup' }
  const response = await cluster
    .call('write', tikvMethods.rawGet, { context, key })
    .catch((error) => ({ error: error.message }))
  expect(response.error).toContain('its request source is reserved')
})

it('a tenant cannot subscribe to its disabled keyspace by leaving out the header of a tenant', async () => {
  const { pdHttp } = cluster.node.store
  await pdHttp.callV2('PUT', '/keyspaces/shop/state', { state: 'DISABLED' })
  const { eventFeed } = changeDataMethods
  const { id: regionId, epoch: regionEpoch } = cluster.regionOf(rawKey('shop', 'a'))
  const [startKey, endKey] = [encodeBytes(rawKey('shop', 'a')), encodeBytes(rawKey('shop', 'b'))]
  const stream = cluster.rpc('write').stream(cluster.addressOf(eventFeed), eventFeed)
  stream.onMessage(() => {})
  const ended = new Promise((resolve) => stream.onEnd(resolve))
  stream.write(ChangeDataRequest.create({ regionId, regionEpoch, startKey, endKey, requestId: 1, kvApi: KvApi.RawKV }))
  expect(await ended).toMatchObject({ message: 'keyspace shop is disabled' })
  await pdHttp.callV2('PUT', '/keyspaces/shop/state', { state: 'ENABLED' })
})
