import { systemClock, systemRandom } from '@stratakv/core'
import { SecurityFilesError } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { pdMethods, peerToMessage, regionToMessage, tikvMethods } from '@stratakv/proto'
import { Context, RawGetRequest, RawPutRequest } from '@stratakv/proto/kvrpcpb'
import { ConfigValueError, StorageNode } from '@stratakv/server'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { anyPorts } from './support/test-node.ts'
import { serveTlsNode, type TlsNode } from './support/tls-node.ts'

const clock = systemClock()
const random = systemRandom()

let tls: TlsNode
beforeAll(async () => {
  tls = await serveTlsNode()
})
afterAll(() => tls.close())

describe('a node with security.*', () => {
  it('serves the store and PD over mutual TLS, and advertises https URLs', async () => {
    const { client, endpoints } = tls
    const { caPath, certPath, keyPath } = client
    const rpc = grpcRpc({ clock, random }, { security: { caPath, certPath, keyPath } })
    const pd = new PdClient({ rpc, clock, random }, { endpoints: [`https://${endpoints.pd}`] })
    expect(await pd.timestamps(1)).toBeGreaterThan(0n)
    expect((await pd.members())[0]?.clientUrls).toEqual([`https://${endpoints.pd}`])
    const route = (await pd.regionByKey(new Uint8Array(0)))!
    const store = (await pd.store(route.leader!.storeId))!
    const { id, regionEpoch } = regionToMessage(route.region)
    const context = Context.create({ regionId: id, regionEpoch, peer: peerToMessage(route.leader!) })
    const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]
    const put = RawPutRequest.create({ context, key, value })
    expect(await rpc.unary(store.address, tikvMethods.rawPut, put)).toMatchObject({ error: '', regionError: undefined })
    const found = await rpc.unary(store.address, tikvMethods.rawGet, RawGetRequest.create({ context, key }))
    expect([...found.value]).toEqual([2])
    pd.close()
    await rpc.close()
  })

  it("serves PD's HTTP API over TLS too", async () => {
    const { client, endpoints, get } = tls
    const { cert, key } = client
    const members = await get(endpoints.pd, '/pd/api/v1/members', { cert, key })
    expect(JSON.parse(members.text).leader.client_urls).toEqual([`https://${endpoints.pd}`])
    await expect(get(endpoints.pd, '/', {})).rejects.toThrow()
  })

  it('rejects clients whose common name is not allowed', async () => {
    const { authority, client, directory, endpoints, get } = tls
    const other = await authority.issue({ name: 'other' })
    await expect(get(endpoints.pd, '/pd/api/v1/members', other)).rejects.toThrow()
    const security = {
      caPath: client.caPath,
      certPath: await directory.write('other.pem', other.cert),
      keyPath: await directory.write('other.key', other.key),
    }
    const rpc = grpcRpc({ clock, random }, { security })
    await expect(rpc.unary(endpoints.pd, pdMethods.getMembers, { header: undefined })).rejects.toThrow()
    await rpc.close()
  })

  it('does not serve with an incomplete configuration or missing files', async () => {
    const { directory, server } = tls
    const rejected = [
      { config: { 'security.cert-path': server['security.cert-path'] }, error: ConfigValueError },
      { config: { 'security.ca-path': server['security.ca-path'] }, error: ConfigValueError },
      { config: { 'security.cert-allowed-cn': ['app'] }, error: ConfigValueError },
      { config: { ...server, 'security.key-path': directory.path('missing.key') }, error: SecurityFilesError },
    ]
    for (const { config, error } of rejected) {
      const start = async () => {
        await using broken = await StorageNode.open({ config: { ...anyPorts, 'storage.engine': 'memory', ...config } })
        await broken.serve()
      }
      await expect(start()).rejects.toThrow(error)
    }
  })
})
