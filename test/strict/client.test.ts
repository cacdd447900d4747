// @module-tag slow
import { GcNotAllowedError, SnapshotTooOldError } from '@stratakv/client'
import { rawClientCases, txnClientCases } from '@stratakv/client/compliance'
import { connect } from '@stratakv/client/grpc'
import { describe, expect, it } from 'vitest'
import { pdOf } from '../../packages/admin/test/support/stopped-node.ts'
import { collect } from '../../packages/kv/test/open-database.ts'
import { bytes, serveTestNode } from '../../packages/server/test/support/test-node.ts'
import { serveStrictNode } from './strict-node.ts'

describe.each([1, 2] as const)('the client in strict mode with API V%i', (apiVersion) => {
  const create = async () => {
    const served = await serveStrictNode(apiVersion)
    const other = await served.connectTo()
    const dispose = async () => {
      await other.close()
      await served.dispose()
      expect(served.triggeredRules()).toEqual([])
    }
    return { client: served.client, other, dispose }
  }
  const hasKeyspace = apiVersion === 2
  rawClientCases(
    { describe, it, expect },
    { supports: { ttl: hasKeyspace, checksum: true, columnFamilies: !hasKeyspace }, create },
  )
  txnClientCases({ describe, it, expect }, { create })

  it('follows the changes of its range only', async () => {
    await using served = await serveStrictNode(apiVersion)
    const { client } = served
    const from = await client.timestamp()
    for (const key of ['a', 'b1', 'c', 'b2']) await client.txn((txn) => txn.put(key, 'v'))
    const changes = await collect(client.changes({ prefix: 'b', from }), 2)
    expect(changes.map(({ key }) => Buffer.from(key).toString())).toEqual(['b1', 'b2'])
  })
})

it('asks for a TTL only if the store has TTLs', async () => {
  await using plain = await serveStrictNode(1)
  await expect(plain.client.raw.getKeyTtl('k')).rejects.toThrow('ttl is not enabled')
  expect(plain.triggeredRules()).toEqual([])

  await using withTtl = await serveStrictNode(1, { 'storage.enable-ttl': true })
  await withTtl.client.raw.put('k', 'v')
  expect(await withTtl.client.raw.getKeyTtl('k')).toBe(0)
})

it('scans the last keyspace to its end', async () => {
  await using served = await serveStrictNode(2)
  await using client = served.node.store.createClient({ keyspace: { id: 2 ** 24 - 1, name: 'last' } })
  const key = new Uint8Array(7000).fill(0xff)
  await client.raw.put(key, 'v')
  await client.txn((txn) => txn.put(key, 'v'))
  for (const reader of [client.raw, await client.snapshot()])
    expect([...(await collect(reader.scan({}))), ...(await collect(reader.reverseScan({})))]).toHaveLength(2)
})

it.each([
  ['one-phase', {}],
  ['async', { onePhaseCommit: false }],
  ['two-phase', { onePhaseCommit: false, asyncCommit: false }],
])('rejects a %s commit whose conflicts may have been collected', async (_, options) => {
  await using served = await serveStrictNode(1)
  await using paused = await served.connectTo()
  const old = await paused.begin(options)
  await served.client.txn((txn) => txn.delete('k'))
  await served.node.placementDriver.updateGcSafePoint(await served.client.timestamp())

  await old.put('k', 'lost update')
  await expect(old.commit()).rejects.toThrow(SnapshotTooOldError)
  expect(await (await served.client.snapshot()).get('k')).toBeUndefined()
})

describe('gc', () => {
  it.concurrent('frees old versions, but not those of a live transaction in another keyspace', {
    tags: 'long',
  }, async ({ expect }) => {
    await using served = await serveStrictNode(2)
    const { client, node } = served
    for (const value of ['1', '2']) await client.txn((txn) => txn.put('k', value))
    const old = await client.snapshot()
    await client.txn((txn) => txn.put('k', '3'))
    await client.timestamp()
    await pdOf(node).keyspaces.create({ name: 'other' })
    await using other = await served.connectTo('other')
    const live = await other.begin({ mode: 'pessimistic' })
    await live.getForUpdate('locked')

    expect(await client.gc({ keepSeconds: 0 })).toEqual({
      safePoint: live.startTs - 1n,
      heldBackBy: `transaction ${live.startTs}`,
    })
    await expect(old.get('k')).rejects.toThrow(SnapshotTooOldError)
    await expect.poll(async () => (await client.versions('k')).versions).toHaveLength(1)
    expect(new Uint8Array((await (await client.snapshot()).get('k'))!)).toEqual(bytes('3'))
    await live.commit()
  })

  it.concurrent('stops at a service safe point, and leaves built-in GC on', { tags: 'long' }, async ({ expect }) => {
    await using served = await serveTestNode()
    await using client = await connect({ pd: [served.endpoints.pd] })
    const safePoint = await client.timestamp()
    await served.node.placementDriver.updateServiceSafePoint('audit', safePoint, 3600)
    expect(await client.gc({ keepSeconds: 0 })).toEqual({ safePoint, heldBackBy: 'service audit' })
    expect(pdOf(served.node).gc.isExternal).toBe(false)
  })

  it('changes nothing in the cluster of a stopped TiDB', async () => {
    await using served = await serveStrictNode(1)
    await served.node.store.records!.replace('/tidb/ddl/global_schema_version', 0, '31')
    await expect(served.client.gc()).rejects.toThrow(GcNotAllowedError)
    expect(pdOf(served.node).gc.state()).toMatchObject({ txnSafePoint: 0n, gcSafePoint: 0n })
  })
})
