// @module-tag slow
import { join } from 'node:path'
import { backUpCluster, restoreCluster } from '@stratakv/admin'
import { createClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { noTelemetry, systemClock, systemRandom } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { inMemory, temporaryDirectory } from '../../packages/server/test/support/composition.ts'

it('backs up and restores every kind of database, and leaves the other keyspaces alone', async () => {
  await using directory = await temporaryDirectory()
  await using node = await StorageNode.open({ config: inMemory })
  const { pd } = await node.serve()
  for (const [index, name] of ['shop', 'bank'].entries())
    await node.store.pdHttp.callV2('POST', '/keyspaces/id', { name, id: index + 1 })
  await using bank = await open(`tikv://${pd}/bank`)
  await using connected = await connect({ pd: [pd], keyspace: 'shop' })
  const { rpc, placementDriver } = node.store
  const deps = { rpc, placementDriver, clock: systemClock(), random: systemRandom(), telemetry: noTelemetry() }
  await using created = createClient(deps, { keyspace: { id: 0, name: 'DEFAULT' } })
  const locations = [
    ':memory:',
    node,
    await node.keyspace('shop'),
    `tikv://${pd}`,
    `tikv://${pd}/shop`,
    connected,
    created,
  ]
  for (const [index, location] of locations.entries()) {
    await using db = await open(location)
    const backup = join(directory.path, `${index}`)
    await db.set(['plan'], index)
    await backUpCluster(db, backup)
    await Promise.all([db.set(['plan'], 'lost'), bank.set(['balance'], index)])
    await restoreCluster(db, backup, { replace: true })
    expect([await db.get(['plan']), await bank.get(['balance'])]).toEqual([index, index])
  }

  // An application moves from a directory to a keyspace.
  const first = join(directory.path, '0')
  await using shop = await open(`tikv://${pd}/shop`)
  await restoreCluster(shop, first, { replace: true })
  expect([await shop.get(['plan']), await bank.get(['balance'])]).toEqual([0, locations.length - 1])

  // And back.
  await using embedded = await open(':memory:')
  await restoreCluster(embedded, join(directory.path, '2'))
  expect(await embedded.get(['plan'])).toBe(2)

  const reader = await open(node, { readOnly: true })
  await expect(restoreCluster(reader, first, { replace: true })).rejects.toThrow('readOnly')
  await reader.close()
  await expect(backUpCluster(reader, join(directory.path, 'closed'))).rejects.toThrow('closed')
  await expect(backUpCluster(shop.subspace(['a']) as never, first)).rejects.toThrow('subspace')
})
