// @module-tag slow
import type { AccessControl } from '@stratakv/access-control'
import { jsonMessage } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { RawCoprocessorResponse, RawGetRequest } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest } from '@stratakv/proto/tikvpb'
import { defineModule } from '@stratakv/server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { modules, rawKey, SharedCluster, txnKey } from './shared-cluster.ts'

const named = (name: string) => ({ name, input: jsonMessage<void>(), output: jsonMessage<string | undefined>() })
const commands = { forReaders: named('forReaders'), forWriters: named('forWriters'), closed: named('closed') }
const plugin = defineModule({
  name: 'plugin',
  setup(node) {
    for (const command of Object.values(commands)) node.command(command, (_, { identity }) => identity)
    node.commands({ rawCoprocessor: () => RawCoprocessorResponse.create() })
  },
})

let cluster: SharedCluster
let access: AccessControl
beforeAll(async () => {
  cluster = await SharedCluster.start({ modules: [plugin, ...modules()] })
  access = cluster.node.module('access-control')
  access.allow(commands.forReaders, ['read'])
  access.allow(commands.forWriters, ['write', 'backup'])
})
afterAll(() => cluster[Symbol.asyncDispose]())

/** The identities that may run a command on a key of the keyspace `shop`. */
async function allowedFor(coprName: string): Promise<string> {
  const startKey = txnKey('shop', 'a')
  const request = {
    coprName,
    context: { ...cluster.contextOf(startKey), keyspaceName: 'shop' },
    ranges: [{ startKey, endKey: txnKey('shop', 'a\0') }],
  }
  const allowed: string[] = []
  for (const identity of ['admin', 'backup', 'tidb', 'write', 'read', 'bank', 'stranger']) {
    const { error, regionError } = await cluster.call(identity, tikvMethods.rawCoprocessor, request)
    expect([error, regionError]).toEqual([expect.stringMatching(/^$|^permission denied/), undefined])
    if (error === '') allowed.push(identity)
  }
  return allowed.join(' ')
}

it('allows a custom command to the roles on the keyspace of its key', async () => {
  expect(await allowedFor('forReaders')).toBe('admin write read')
  expect(await allowedFor('forWriters')).toBe('admin backup write')
  expect(await allowedFor('closed')).toBe('admin')
  await using reader = await cluster.connect('read', 'shop')
  expect(await reader.call(commands.forReaders, 'a', undefined)).toBe('read')
  await expect(reader.call(commands.forWriters, 'a', undefined)).rejects.toMatchObject({
    name: 'RequestRejectedError',
    module: 'access-control',
  })
})

it('allows the TiKV commands of modules, and no built-in method', async () => {
  expect(await allowedFor('unnamed')).toBe('admin')
  access.allow(tikvMethods.rawCoprocessor.path, ['write'])
  expect(await allowedFor('unnamed')).toBe('admin write')
  expect(() => access.allow(tikvMethods.rawPut.path, 'anyone')).toThrow('built in')
  expect(() => access.allow(commands.closed, ['root'] as never)).toThrow('roles')
})

it('checks the commands of a batch before it forwards them', async () => {
  const key = rawKey('bank', 'a')
  const value = RawGetRequest.create({ context: cluster.contextOf(key), key })
  const { store } = cluster.endpoints
  const stream = cluster
    .rpc('write')
    .stream(store, tikvMethods.batchCommands, { metadata: { 'tikv-forwarded-host': store } })
  const response = new Promise((resolve, reject) => {
    stream.onMessage(resolve)
    stream.onEnd(reject)
  })
  stream.write(BatchCommandsRequest.create({ requests: [{ cmd: { case: 'rawGet', value } }], requestIds: [1] }))
  expect(await response).toMatchObject({
    responses: [{ cmd: { value: { error: expect.stringContaining('permission denied') } } }],
  })
})
