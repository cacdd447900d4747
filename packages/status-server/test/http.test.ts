// @module-tag slow
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { rawPut, type ServedTestNode } from '../../server/test/support/test-node.ts'
import { serveStatusNode } from './status-node.ts'

let served: ServedTestNode
beforeAll(async () => {
  served = await serveStatusNode()
  await rawPut(served.store, served.route, 'k', 'v')
})
afterAll(async () => served[Symbol.asyncDispose]())

const status = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.status}${path}`, init)
const pd = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.pd}${path}`, init)

/** Sends a raw request and returns everything received until the connection closes. */
function exchange(address: string, request: string): Promise<string> {
  const [host, port] = address.split(':')
  return new Promise((resolve, reject) => {
    const socket = connect(Number(port), host, () => socket.write(request))
    let got = ''
    socket.on('data', (chunk) => {
      got += chunk
    })
    socket.on('close', () => resolve(got))
    socket.on('error', reject)
  })
}

describe('the status server', () => {
  it('serves /status with 200 and an empty body', async () => {
    const response = await status('/status')
    expect([response.status, await response.text()]).toEqual([200, ''])
  })

  it("serves /config as JSON with TiKV's keys, where clients read storage.api-version", async () => {
    for (const path of ['/config', '/config?full=true', '/config?full=false']) {
      const response = await status(path)
      expect(response.headers.get('content-type')).toBe('application/json')
      expect(await response.json()).toMatchObject({
        storage: { 'api-version': 1, engine: 'memory', 'block-cache': { capacity: '0B' } },
        raftstore: { 'raft-entry-max-size': '8MiB' },
        server: { addr: '127.0.0.1:0' },
      })
    }
    expect((await status('/config?full=maybe')).status).toBe(400)
  })

  it("serves /metrics in Prometheus format with TiKV's names", async () => {
    const response = await status('/metrics')
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8')
    const text = await response.text()
    expect(text).toContain('tikv_grpc_msg_duration_seconds_count{type="raw_put"} 1\n')
    for (const name of ['tikv_grpc_msg_fail_total', 'tikv_server_grpc_req_batch_size', 'pd_tso_events']) {
      expect(text).toContain(`# TYPE ${name} `)
    }
    // Process metrics are disabled by default.
    expect(text).not.toContain('process_cpu')
    // Each name is declared once, and there are no stray lines.
    const declared = [...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name)
    expect(new Set(declared).size).toBe(declared.length)
    for (const line of text.split('\n')) expect(line).toMatch(/^$|^# (HELP|TYPE) |^\w+(\{.*\})? \S+$/)
  })

  it('compresses large responses for clients that accept gzip', async () => {
    const send = (accepted: string) =>
      exchange(
        served.endpoints.status!,
        `GET /metrics HTTP/1.1\r\nhost: ${served.endpoints.status}\r\naccept-encoding: ${accepted}\r\nconnection: close\r\n\r\n`,
      )
    const [plain, rejected, zipped] = await Promise.all([
      send('identity'),
      send('gzip;q=0'),
      send('deflate, gzip;q=0.8'),
    ])
    for (const response of [plain, rejected]) {
      expect(response).toContain('# TYPE tikv_grpc_msg_duration_seconds')
      expect(response).not.toContain('content-encoding')
    }
    expect(zipped).toContain('content-encoding: gzip')
    expect(zipped.length).toBeLessThan(plain.length / 4)
    // These clients get an uncompressed response.
    const response = await status('/metrics')
    expect(response.headers.get('content-encoding')).toBe('gzip')
    expect(await response.text()).toContain('# TYPE tikv_grpc_msg_duration_seconds')
    expect((await status('/status')).headers.has('content-encoding')).toBe(false)
  })

  it('rejects other paths and methods with the matching status', async () => {
    expect((await status('/nowhere')).status).toBe(404)
    for (const method of ['PUT', 'DELETE']) expect((await status('/config', { method })).status).toBe(405)
    expect((await status('/metrics', { method: 'POST' })).status).toBe(405)
    const head = await status('/metrics', { method: 'HEAD' })
    expect([head.status, await head.text()]).toEqual([200, ''])
  })
})

describe('the PD port', () => {
  it('serves HTTP alongside gRPC', async () => {
    expect(await (await pd('/pd/api/v1/version')).json()).toMatchObject({ version: expect.stringMatching(/^v?\d+\./) })
    const members = await (await pd('/pd/api/v1/members')).json()
    expect(members).toMatchObject({ members: [{ client_urls: [`http://${served.endpoints.pd}`] }] })
    // The cluster id exceeds 2^53 and must not be rounded.
    expect(await (await pd('/pd/api/v1/cluster')).text()).toContain(String(served.route.clusterId))
  })

  it('serves cluster metrics at /metrics for a standalone PD', async () => {
    const response = await pd('/metrics')
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8')
    expect(await response.text()).toContain('pd_cluster_status{type="store_up_count"} 1\n')
  })

  it("lists the store's address and the initial region", async () => {
    const { count, stores } = (await (await pd('/pd/api/v1/stores')).json()) as {
      count: number
      stores: { store: { address: string; status_address: string; version: string; state_name: string } }[]
    }
    expect(count).toBe(1)
    expect(stores[0]!.store).toMatchObject({
      address: served.endpoints.store,
      status_address: served.endpoints.status,
      version: '6.1.0',
      state_name: 'Up',
    })
    expect(await (await pd('/pd/api/v1/regions')).json()).toMatchObject({ count: 1 })
  })

  it('responds to unknown paths with 404', async () => {
    expect((await pd('/pd/api/v1/nowhere')).status).toBe(404)
    expect((await pd('/')).status).toBe(404)
  })

  it('rejects an oversized body, and still delivers the response', async () => {
    const body = 'x'.repeat(2 * 1024 * 1024)
    const response = await pd('/pd/api/v1/members', { method: 'POST', body })
    expect(response.status).toBe(413)
  })
})

describe('a malformed HTTP request', () => {
  it('with an invalid target gets 400, and does not crash the process', async () => {
    for (const address of [served.endpoints.status!, served.endpoints.pd]) {
      const response = await exchange(address, 'GET // HTTP/1.1\r\nhost: h\r\nconnection: close\r\n\r\n')
      expect(response).toMatch(/^HTTP\/1\.1 400 /)
    }
    expect((await status('/status')).status).toBe(200)
  })

  it('is rejected on every port, and does not crash the process', async () => {
    for (const address of [served.endpoints.status!, served.endpoints.pd, served.endpoints.store]) {
      const response = await exchange(address, 'nonsense\r\n\r\n').catch(() => '')
      expect(response).toMatch(/^$|^HTTP\/1\.1 400 /)
    }
    expect((await status('/status')).status).toBe(200)
    expect((await pd('/pd/api/v1/version')).status).toBe(200)
    await rawPut(served.store, served.route, 'k', 'v')
  })
})
