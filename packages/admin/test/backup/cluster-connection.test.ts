import { systemClock, systemRandom } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { certificateDirectory, createAuthority } from '../../../grpc/test/certificates.ts'
import { connectCluster } from '../../src/backup/cluster-connection.ts'
import { txnKey } from '../support/memory-cluster.ts'

it('connects to a cluster with mutual TLS', async () => {
  const directory = await certificateDirectory()
  const authority = await createAuthority('backup test')
  const caPath = await directory.write('ca.pem', authority.cert)
  const files = async (name: string) => {
    const { cert, key } = await authority.issue({ name })
    return { certPath: await directory.write(`${name}.pem`, cert), keyPath: await directory.write(`${name}.key`, key) }
  }
  const own = await files('node')
  await using node = await StorageNode.open({
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'server.status-addr': '',
      'embedded-pd.addr': '127.0.0.1:0',
      'security.ca-path': caPath,
      'security.cert-path': own.certPath,
      'security.key-path': own.keyPath,
    },
  })
  const { pd } = await node.serve()
  const deps = { clock: systemClock(), random: systemRandom() }
  const security = { caPath, ...(await files('operator')) }
  await using connection = await connectCluster(deps, { endpoints: [pd], security })
  expect(connection.cluster.clusterId).toBe(node.clusterId)
  await connection.cluster.import([{ key: txnKey(1), value: Uint8Array.of(2) }], 1, async () => {})
  expect(await connection.cluster.keyspaces()).toMatchObject([{ name: 'DEFAULT' }])
  await directory.remove()
})
