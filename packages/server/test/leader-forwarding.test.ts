import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it } from 'vitest'
import { createLeaderForwarder } from '../src/pd/leader-forwarding.ts'

it('forwards a request to the leader verbatim, including binary keys', async () => {
  const received: Pick<IncomingMessage, 'method' | 'url' | 'headers'>[] = []
  const leader = createServer((request, response) => {
    received.push(request)
    response.writeHead(404, { 'content-type': 'application/json' }).end('null')
  })
  leader.listen(0, '127.0.0.1')
  await once(leader, 'listening')
  const { port } = leader.address() as AddressInfo
  const forward = createLeaderForwarder({ name: 'pd-2' })
  const search = '?key=%FF%00&limit=1'
  const response = await forward(
    { method: 'GET', path: '/pd/api/v1/regions/key', query: new URLSearchParams(search), search, body: '' },
    { id: 1, name: 'pd-1', isVoter: true, clientUrls: [`http://127.0.0.1:${port}`] },
  )
  leader.close()
  expect(response).toEqual({ status: 404, contentType: 'application/json', body: 'null' })
  expect(received.map(({ method, url }) => `${method} ${url}`)).toEqual([`GET /pd/api/v1/regions/key${search}`])
  expect(received[0]!.headers['pd-redirector']).toBe('pd-2')
})

it('forwards the body of a GET request, in which TiDB lists the label rules that it wants', async () => {
  const leader = createServer((request, response) => request.pipe(response))
  leader.listen(0, '127.0.0.1')
  await once(leader, 'listening')
  const { port } = leader.address() as AddressInfo
  const body = '["schema/test/ü"]'
  const response = await createLeaderForwarder({ name: 'pd-2' })(
    { method: 'GET', path: '/pd/api/v1/config/region-label/rules/ids', query: new URLSearchParams(), body },
    { id: 1, name: 'pd-1', isVoter: true, clientUrls: [`http://127.0.0.1:${port}`] },
  )
  leader.close()
  expect(response).toMatchObject({ status: 200, body })
})
