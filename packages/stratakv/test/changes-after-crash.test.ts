// @module-tag long
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { expect, it, onTestFinished } from 'vitest'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

const text = new TextDecoder()

it('the change feed continues after a client crashes between prewrite and commit', async () => {
  const command = await bundleCli()
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-changes-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--data-dir', join(directory, 'data')] })
  await using client = await connect({ pd: [node.pd] })
  const { timestamp: from } = await client.snapshot()
  const changes = client.changes({ from })[Symbol.asyncIterator]()

  using pd = new RpcClient(node.pd)
  const { context } = await findRoute(pd)
  const { timestamp: startVersion } = await client.snapshot()
  {
    // The prewrite is all that the store sees of the crashing client.
    using crashing = new RpcClient(node.store)
    const mutations = [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('lost'), value: bytes('v') })]
    const fields = { mutations, primaryLock: bytes('lost'), startVersion, lockTtl: 3000 }
    const response = await crashing.call(tikvMethods.kvPrewrite, kvrpcpb.PrewriteRequest.create({ context, ...fields }))
    expect([response.regionError, response.errors]).toEqual([undefined, []])
  }
  await client.txn((txn) => txn.put('kept', 'v'))
  // The lock holds this change back, because its transaction could still commit before it.
  const first = await changes.next()
  expect(text.decode(first.value?.key)).toBe('kept')
  await changes.return?.()
  const after = await client.snapshot()
  expect(await after.get('lost')).toBeUndefined()
})
