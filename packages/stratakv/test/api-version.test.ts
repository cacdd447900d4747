// @module-tag long
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { StorageNode } from '@stratakv/server'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { RpcClient } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute, rawGet, rawPut } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let directory: string

beforeAll(async () => {
  command = await bundleCli()
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-api-version-'))
})
afterEach(() => rm(directory, { recursive: true }))

/** Returns the flags for a node in the test directory. */
async function flagsWith(storage: string): Promise<string[]> {
  const config = join(directory, 'node.toml')
  await writeFile(config, `[storage]\n${storage}\n`)
  return [...anyPorts, '--data-dir', join(directory, 'data'), '--config', config]
}

async function withNode<T>(storage: string, body: (store: RpcClient, pd: RpcClient) => Promise<T>): Promise<T> {
  await using node = await NodeProcess.start({ command, flags: await flagsWith(storage) })
  using store = new RpcClient(node.store)
  using pd = new RpcClient(node.pd)
  const result = await body(store, pd)
  expect((await node.stop('SIGTERM')).code).toBe(0)
  return result
}

describe('the API version of a store with data', () => {
  it('cannot be changed, and the data is left intact', async () => {
    await withNode('api-version = 1', async (store, pd) => rawPut(store, await findRoute(pd), 'city', 'Ulm'))
    const rejections = [
      ['api-version = 2', /unable to switch `storage.api_version` from V1 to V2 .* "?63697479"?/i],
      ['enable-ttl = true', /can't enable ttl on a non-ttl instance/],
    ] as const
    for (const [storage, reason] of rejections) {
      const { code, stderr } = await NodeProcess.run({ command, flags: await flagsWith(storage) })
      expect([code, stderr]).toEqual([1, expect.stringMatching(reason)])
    }
    const value = await withNode('api-version = 1', async (store, pd) => rawGet(store, await findRoute(pd), 'city'))
    expect(value).toBe('Ulm')
  })
})

describe('without a configured API version', () => {
  it('the server creates API V1 data, which an embedded node then keeps', async () => {
    await withNode('', async (store, pd) => rawPut(store, await findRoute(pd), 'city', 'Ulm'))
    await using node = await StorageNode.open({ dataDir: join(directory, 'data') })
    expect([node.store.apiVersion.name, await node.raw.get('city')]).toEqual(['V1', bytes('Ulm')])
  })

  it('the server serves the API V2 data of an embedded node', async () => {
    {
      await using node = await StorageNode.open({ dataDir: join(directory, 'data') })
      await node.txn((txn) => txn.put('todo/1', 'x'))
    }
    await using server = await NodeProcess.start({ command, flags: await flagsWith('') })
    await using client = await connect({ pd: [server.pd], keyspace: 'DEFAULT' })
    expect(await (await client.snapshot()).get('todo/1')).toEqual(bytes('x'))
  })
})
