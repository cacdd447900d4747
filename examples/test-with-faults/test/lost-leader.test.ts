import { connect } from '@stratakv/client/grpc'
import { faultInjection } from '@stratakv/fault-injection'
import { StorageNode } from '@stratakv/server'
import { afterAll, expect, test } from 'vitest'

const at = '127.0.0.1:0' // any free port
const faults = faultInjection({ seed: 7 })
const node = await StorageNode.open({
  config: { 'storage.engine': 'memory', 'server.addr': at, 'embedded-pd.addr': at },
  modules: [faults],
  defaultApiVersion: 1, // what TiKV clients expect by default
})
const { pd } = await node.serve()
const client = await connect({ pd: [pd] })
afterAll(() => client.close().then(() => node.close()))

test('the client finds a lost leader again', async () => {
  node.module(faults).add('RawPut: NotLeader times 2')
  await client.raw.put('city', 'Ulm')
  expect(node.module(faults).list()).toMatchObject([{ matchedCount: 3, firedCount: 2 }])
})
