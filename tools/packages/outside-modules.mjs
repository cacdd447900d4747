// Shows that the module interface is complete: three of our own modules are built as an outsider would have to build them.
import { cp, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isOurs, publicEntryPoints, root } from '../release/workspace.mjs'

export const outsideModules = ['coprocessor', 'access-control', 'keyspace-control']

const program = `
  import assert from 'node:assert/strict'
  import { connect } from '@stratakv/client/grpc'
  import { tikvMethods } from '@stratakv/proto'
  import { Request } from '@stratakv/proto/coprocessor'
  import { Context } from '@stratakv/proto/kvrpcpb'
  import { Peer } from '@stratakv/proto/metapb'
  import { ChecksumRequest, ChecksumResponse } from '@stratakv/proto/tipb'
  import { defaultModules, StorageNode } from '@stratakv/server'
  import { accessControl } from './access-control/index.ts'
  import { coprocessor } from './coprocessor/index.ts'
  import { keyspaceControl } from './keyspace-control/index.ts'

  const tls = (name: string) => ({ caPath: 'tls/ca.pem', certPath: \`tls/\${name}.pem\`, keyPath: \`tls/\${name}.key\` })
  await using node = await StorageNode.open({
    defaultApiVersion: 1,
    modules: [...defaultModules(), accessControl(), coprocessor()],
    config: {
      'storage.engine': 'memory', 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0',
      'security.ca-path': tls('node').caPath, 'security.cert-path': tls('node').certPath, 'security.key-path': tls('node').keyPath,
      'security.access-control.enable': true,
    },
  })
  const { pd, store } = await node.serve()
  await using member = await connect({ pd: [pd], grpc: { security: tls('node') } })
  await member.txn((txn) => txn.put('t1', 'row'))
  await assert.rejects(async () => {
    await using stranger = await connect({ pd: [pd], grpc: { security: tls('stranger') } })
    await stranger.raw.get('a')
  }, /permission denied/)

  const { id: regionId, epoch, peers: [peer] } = node.store.regions[0]!
  const checksumRequestType = 105
  const response = await node.store.rpc.unary(store, tikvMethods.coprocessor, Request.create({
    context: Context.create({ regionId, regionEpoch: epoch, peer: Peer.create({ id: peer!.id, storeId: peer!.storeId }) }),
    tp: checksumRequestType,
    data: ChecksumRequest.encode(ChecksumRequest.create()),
    startTs: await member.timestamp(),
    ranges: [{ start: Buffer.from('t'), end: Buffer.from('u') }],
  }))
  assert.equal(response.otherError, '')
  assert.equal(Number(ChecksumResponse.decode(response.data).totalKvs), 1)

  await using shared = await StorageNode.open({
    modules: [...defaultModules(), keyspaceControl()],
    config: { 'storage.engine': 'memory' },
  })
  await shared.store.pdHttp.callV2('POST', '/keyspaces', { name: 'shop', config: { 'stratakv.size-quota': '1000' } })
  const shop = await shared.keyspace('shop')
  await shop.raw.put('a', 'x'.repeat(1000))
  await assert.rejects(shop.raw.put('b', 'x'), /keyspace shop has reached its size quota/)
  await shared.raw.put('b', 'another keyspace')
`

/** Copies the sources of the modules to `directory`, where `consumer` is, compiles them and runs them. @returns the failures */
export async function checkOutsideModules(consumer, directory, archives) {
  const entryPoints = archives.flatMap(({ manifest }) => publicEntryPoints(manifest))
  const failures = []
  for (const name of outsideModules) {
    const sources = join(directory, 'outside', name)
    await cp(join(root, 'packages', name, 'src'), sources, { recursive: true })
    for (const file of (await readdir(sources, { recursive: true })).filter((each) => each.endsWith('.ts'))) {
      for (const [, specifier] of (await readFile(join(sources, file), 'utf8')).matchAll(
        /(?:from |import ?\(?)'([^']+)'/g,
      ))
        if (isOurs(specifier) && !entryPoints.includes(specifier))
          failures.push(`${name}/src/${file} imports ${specifier}, which is not public`)
    }
  }
  for (const args of [['ca'], ['node', 'node', '--host', '127.0.0.1'], ['client', 'stranger']])
    await consumer.runCommand('stratakv', ['cert', ...args])
  await consumer.runProject('outside', program)
  return failures
}
