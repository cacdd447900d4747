// @module-tag slow
import { request } from 'node:http'
import { dashboard } from '@stratakv/dashboard'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ServedTestNode } from '../../server/test/support/test-node.ts'
import { serveDashboardNode } from './dashboard-node.ts'

const ownToken = 'a-token-from-the-config'
let served: ServedTestNode
let port: number
/** The token of the cluster. */
let token: string

beforeAll(async () => {
  served = await serveDashboardNode({ 'server.status-addr': '0.0.0.0:0', 'dashboard.token': ownToken })
  const url = new URL(served.node.module(dashboard()).url!)
  port = Number(url.port)
  token = url.searchParams.get('token')!
})
afterAll(() => served[Symbol.asyncDispose]())

interface TestResponse {
  readonly status: number | undefined
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly text: string
}

/** Uses node:http, because `fetch` cannot set the Host header. */
function send(path: string, headers: Record<string, string> = {}, method = 'GET', body = ''): Promise<TestResponse> {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, method, headers }, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (part) => {
        text += part
      })
      response.on('end', () => resolve({ status: response.statusCode, headers: response.headers, text }))
    })
      .once('error', reject)
      .end(body)
  })
}

const bearer = (text: string) => ({ authorization: `Bearer ${text}` })

describe('a status port that other machines can reach', () => {
  it('is announced with a working dashboard URL', async () => {
    expect(served.node.module(dashboard()).url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/dashboard\/\?token=[0-9a-f]{32}$/)
    const first = await send(`/dashboard/?token=${token}&page=stores`)
    expect(first).toMatchObject({ status: 303, headers: { location: './?page=stores', 'cache-control': 'no-store' } })
    const cookie = first.headers['set-cookie']![0]!
    expect(cookie).toMatch(/; HttpOnly; SameSite=Strict$/)
    const headers = { cookie: cookie.split(';')[0]! }
    expect(JSON.parse((await send('/dashboard/api/pd/stores', headers)).text)).toMatchObject({ count: 1 })
    // The node fetches this from itself over HTTP, as it would from another node.
    const locks = await send(`/dashboard/api/stores/${served.route.storeId}/locks`, headers)
    expect(JSON.parse(locks.text)).toMatchObject({ locks: [] })
  })

  it('exposes no keys and accepts no changes without the token', async () => {
    for (const path of ['/locks', '/dashboard/api/pd/regions']) {
      expect(await send(path), path).toMatchObject({ status: 401, headers: { 'www-authenticate': /Bearer/ } })
      expect(await send(path, bearer(token)), path).toMatchObject({ status: 200 })
      expect(await send(path, bearer(ownToken)), path).toMatchObject({ status: 200 })
    }
    const change = JSON.stringify({ 'pessimistic-txn.pipelined': false })
    expect(await send('/config', {}, 'POST', change)).toMatchObject({ status: 401 })
    expect(served.node.config['pessimistic-txn.pipelined']).toBe(true)
    expect(await send('/config', bearer(token), 'POST', change)).toMatchObject({ status: 200 })
    expect(served.node.config['pessimistic-txn.pipelined']).toBe(false)
  })

  it('rejects a wrong token in a header, a cookie, the URL and the form', async () => {
    const rejected = await Promise.all([
      send('/locks', bearer('wrong')),
      send('/locks', bearer(token.slice(0, -1))),
      send('/dashboard/api/pd/regions', { cookie: `stratakv-session-00000000=9999999999.${token}` }),
      send('/dashboard/?token=wrong'),
      send('/dashboard/sign-in', {}, 'POST', 'token=wrong'),
      send('/dashboard/sign-in', {}, 'POST', ''),
    ])
    expect(rejected.map(({ status }) => status)).toEqual([401, 401, 401, 401, 401, 401])
    for (const { headers } of rejected) expect(headers['set-cookie']).toBeUndefined()
  })

  it('rejects cross-site requests, even with the token', async () => {
    const foreign = { ...bearer(token), origin: 'http://evil.example' }
    expect(await send('/config', foreign, 'POST', '{}')).toMatchObject({ status: 403 })
    expect(await send('/locks', foreign)).toMatchObject({ status: 403 })
    expect(await send('/dashboard/sign-in', { origin: 'http://evil.example' }, 'POST', `token=${token}`)).toMatchObject(
      {
        status: 403,
      },
    )
  })

  it("serves TiKV's tools without a token, and redacts secrets", async () => {
    for (const path of ['/status', '/metrics', '/config']) expect(await send(path), path).toMatchObject({ status: 200 })
    const { text } = await send('/config?full=true')
    expect(JSON.parse(text).dashboard).toMatchObject({ token: '******', access: 'auto' })
    expect(text).not.toContain(ownToken)
  })
})

it('a loopback port needs no token, but rejects DNS rebinding', async () => {
  await using own = await serveDashboardNode()
  expect(own.node.module(dashboard()).url).toBe(`http://${own.endpoints.status}/dashboard/`)
  const statuses = async (address: string, path: string) => {
    const requested = (host: string) =>
      new Promise<number | undefined>((resolve, reject) => {
        const [hostname, number] = address.split(':')
        request({ hostname, port: number, path, headers: { host } }, (response) => {
          response.resume()
          resolve(response.statusCode)
        })
          .once('error', reject)
          .end()
      })
    return [await requested(address), await requested('evil.example')]
  }
  expect(await statuses(own.endpoints.status!, '/locks')).toEqual([200, 403])
  expect(await statuses(own.endpoints.status!, '/dashboard/api/pd/regions')).toEqual([200, 403])
  expect(await statuses(own.endpoints.pd, '/pd/api/v1/regions')).toEqual([200, 403])
  expect(await statuses(own.endpoints.pd, '/dashboard/api/pd/regions')).toEqual([200, 403])
})
