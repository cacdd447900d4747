// @module-tag slow
import { readdir } from 'node:fs/promises'
import { backUpCluster, collectGarbage, restoreCluster } from '@stratakv/admin'
import { expect, it } from 'vitest'
import { pdOf } from '../../packages/admin/test/support/stopped-node.ts'
import { testDirectory } from '../../packages/stratakv/test/support/runbook.ts'
import { serveStrictNode } from './strict-node.ts'

const text = (value: Uint8Array | undefined) => value && Buffer.from(value).toString()

it('a whole cluster is copied between strict nodes, under the keyspace IDs that PD chooses', async () => {
  await using source = await serveStrictNode(2)
  await using target = await serveStrictNode(2)
  const ids = { shop: 2, blog: 3, last: 2 ** 24 - 1 }
  for (const [name, id] of Object.entries(ids)) {
    await pdOf(source.node).keyspaces.create({ id, name })
    await using client = await source.connectTo(name)
    await client.raw.put('k', name, { ttlSeconds: 3600 })
    await client.txn((txn) => txn.put('k', name))
  }

  const directory = await testDirectory()
  await backUpCluster(source.cluster, directory, { consistent: false })
  await restoreCluster(target.cluster, directory)
  await restoreCluster(target.cluster, directory, { keyspace: 'last', into: 'copy' })

  expect(
    pdOf(target.node)
      .keyspaces.all()
      .map(({ id }) => id),
  ).toEqual([0, 1, 2, 3, 4])
  for (const [name, value] of Object.entries({ shop: 'shop', blog: 'blog', last: 'last', copy: 'last' })) {
    await using client = await target.connectTo(name)
    expect([await client.raw.get('k'), await (await client.snapshot()).get('k')].map(text)).toEqual([value, value])
    expect(await client.raw.getKeyTtl('k')).toBeGreaterThan(0)
  }
})

it('what needs an extension says so, and changes nothing', async () => {
  await using served = await serveStrictNode(2)
  const { cluster, client, node } = served
  const root = await testDirectory()
  await backUpCluster(cluster, `${root}/full`)
  await client.raw.put('k', 'v')
  const { gc } = pdOf(node)
  const state = async () => [
    gc.state(),
    gc.serviceSafePoints(),
    await node.store.records!.read('/stratakv/backup'),
    await readdir(root),
  ]
  const before = await state()

  await expect(collectGarbage(cluster)).rejects.toThrow('needs StrataKV stores')
  for (const options of [{}, { follow: true }, { since: `${root}/full` }])
    await expect(backUpCluster(cluster, `${root}/next`, options)).rejects.toThrow('needs StrataKV stores')
  expect(await state()).toEqual(before)
})
