// @module-tag low-risk
// @module-tag long
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { dashboard } from '@stratakv/dashboard'
import { type Config, defaultModules, StorageNode } from '@stratakv/server'
import { statusServer } from '@stratakv/status-server'
import { expect, it } from 'vitest'
import { certificateDirectory, createAuthority } from '../../grpc/test/certificates.ts'

/** Returns a currently unused local address, because the nodes must know each other's addresses before they listen. */
async function freeAddress(): Promise<string> {
  const server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  await once(server, 'close')
  return `127.0.0.1:${port}`
}

it('three nodes with the same join list form a cluster over TLS, which survives the loss of the PD leader', async () => {
  const directory = await certificateDirectory()
  const authority = await createAuthority('joined nodes')
  const own = await authority.issue({ name: 'node' })
  const security = {
    caPath: await directory.write('ca.pem', authority.cert),
    certPath: await directory.write('node.pem', own.cert),
    keyPath: await directory.write('node.key', own.key),
  }
  const join = await Promise.all([freeAddress(), freeAddress(), freeAddress()])
  const start = async (address: string) => {
    const config: Partial<Config> = {
      'storage.engine': 'memory',
      'server.addr': await freeAddress(),
      'server.status-addr': '127.0.0.1:0',
      'embedded-pd.addr': address,
      'embedded-pd.join': join,
      'raftstore.pd-heartbeat-tick-interval': 1000,
      'security.ca-path': security.caPath,
      'security.cert-path': security.certPath,
      'security.key-path': security.keyPath,
    }
    const node = await StorageNode.open({ config, modules: [...defaultModules(), statusServer(), dashboard()] })
    const { status } = await node.serve()
    return { address, node, status: status! }
  }
  const nodes = await Promise.all(join.map(start))
  const send = async (address: string, path: string) => {
    const call = { method: 'GET', address, path, security, timeoutMs: 5000 }
    const { status, text } = await sendHttpRequest(call)
    expect(status, text).toBe(200)
    return JSON.parse(text)
  }
  try {
    expect(new Set(nodes.map(({ node }) => node.clusterId)).size).toBe(1)
    // Every node returns the leader's response.
    for (const address of join) expect((await send(address, '/pd/api/v1/stores')).count).toBe(3)
    // So does the dashboard on each node's port.
    for (const address of join) expect((await send(address, '/dashboard/api/pd/stores')).count).toBe(3)
    for (const { status } of nodes) expect((await send(status, '/dashboard/api/pd/stores')).count).toBe(3)
    const leaderUrl: string = (await send(join[0]!, '/pd/api/v1/leader')).client_urls[0]
    const leader = nodes.find(({ address }) => leaderUrl === `https://${address}`)!
    const others = nodes.filter((each) => each !== leader)
    const before = await leader.node.placementDriver.timestamps(1)
    await leader.node.close()
    for (const { node } of others) expect(await node.placementDriver.timestamps(1)).toBeGreaterThan(before)
  } finally {
    await Promise.all(nodes.map(({ node }) => node.close()))
    await directory.remove()
  }
})
