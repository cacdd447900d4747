// @module-tag slow
import { dashboard } from '@stratakv/dashboard'
import { statusServer } from '@stratakv/status-server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createAuthority } from '../../grpc/test/certificates.ts'
import { serveTlsNode, type TlsNode } from '../../server/test/support/tls-node.ts'

let tls: TlsNode
beforeAll(async () => {
  tls = await serveTlsNode({ 'server.status-addr': '127.0.0.1:0' }, [statusServer(), dashboard()])
})
afterAll(() => tls.close())

it('serves the status port over TLS', async () => {
  const { client, endpoints, get } = tls
  const { cert, key } = client
  expect(await get(endpoints.status!, '/status', { cert, key })).toEqual({ status: 200, text: '' })
  // The protocols that curl and browsers offer.
  const both = { ALPNProtocols: ['h2', 'http/1.1'] }
  expect((await get(endpoints.status!, '/metrics', { cert, key, ...both })).text).toContain('tikv_')
  await expect(fetch(`http://${endpoints.status}/status`)).rejects.toThrow()
})

it('serves metrics on the status port to any certificate, but keys only to allowed names, as TiKV does', async () => {
  const { authority, client, endpoints, get, node } = tls
  const { cert, key } = client
  const other = await authority.issue({ name: 'other' })
  const foreign = await (await createAuthority('another authority')).issue({ name: 'app' })
  const statusOf = async (path: string, own: object) => (await get(endpoints.status!, path, own)).status
  const responses = {
    '/metrics': [200, 200, 401, 401],
    '/locks': [200, 403, 401, 401],
    '/dashboard/sign-in': [200, 200, 200, 200],
  }
  for (const [path, expected] of Object.entries(responses)) {
    const got = [{ cert, key }, other, foreign, {}].map((own) => statusOf(path, own))
    expect(await Promise.all(got), path).toEqual(expected)
  }
  // The token works without a certificate, so browsers need none.
  const token = new URL(node.module(dashboard()).url!).searchParams.get('token')
  expect(await statusOf('/locks', { headers: { authorization: `Bearer ${token}` } })).toBe(200)
})
