import { emptyBytes } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'
import { bytes } from './support/test-node.ts'

it("on API V2, an open V1 scan from one of TiDB's prefixes stays in that prefix", async () => {
  await using world = await simulatedNode({ 'storage.api-version': 2, 'storage.enable-ttl': true })
  const { node, pd, settle } = world
  const store = internalsOf(node.store)
  const { storage } = store
  const tidb = store.createClient()
  for (const key of ['m1', 'm2', 'm3', 't1', 't2']) await settle(tidb.txn((txn) => txn.put(key, 'value')))
  await settle(node.txn((txn) => txn.put('other', 'value')))
  await settle(tidb.close())
  const scan = async (start: string, { reverse = false, apiVersion = 0 } = {}) => {
    const region = (await pd.regionByKey(encodeKey(bytes(start))))!.region
    const context = { kv: { regionId: region.id }, apiVersion }
    const version = await pd.timestamps(1)
    const pairs = await storage.scan({
      context,
      startKey: bytes(start),
      endKey: emptyBytes,
      reverse,
      limit: 10,
      version,
    })
    return pairs.map(({ key }) => new TextDecoder().decode(key))
  }
  expect(await scan('m3', { reverse: true })).toEqual(['m2', 'm1'])
  expect(await scan('m2')).toEqual(['m2', 'm3'])
  expect(await scan('t3', { reverse: true })).toEqual(['t2', 't1'])
  expect(await scan('t')).toEqual(['t1', 't2'])
  await expect(scan('x')).rejects.toThrow(/range/i)
  await expect(scan('m', { apiVersion: 2 })).rejects.toThrow(/range/i)

  // The edge of the prefix now lies outside the region.
  await settle(store.split((await pd.regionByKey(encodeKey(bytes('m2'))))!.region, [encodeKey(bytes('m2'))]))
  await world.clock.advance(5000)
  expect(await scan('m4', { reverse: true })).toEqual(['m3', 'm2'])
  expect(await scan('m1')).toEqual(['m1'])
})
