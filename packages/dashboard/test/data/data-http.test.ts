// @module-tag slow
import { toHex } from '@stratakv/core/internal'
import { decodeRecord, encodeKey } from '@stratakv/kv/internal/format'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ServedTestNode } from '../../../server/test/support/test-node.ts'
import { serveDashboardNode } from '../dashboard-node.ts'

const hex = (text: string) => Buffer.from(text).toString('hex').toUpperCase()
/** A key that must not be rendered as HTML, and a binary key. */
const odd = ['<img src=x onerror=alert(1)>', Uint8Array.of(0xff, 0, 0x5c)] as const

let served: ServedTestNode
beforeAll(async () => {
  served = await serveDashboardNode()
  const { raw } = served.node
  for (const key of ['users/1', 'users/2', 'users/3', 'v', ...odd]) await raw.put(key, 'value')
})
afterAll(async () => served[Symbol.asyncDispose]())

async function send(path: string, init?: RequestInit) {
  const response = await fetch(`http://${served.endpoints.status}/dashboard/api/data/${path}`, init)
  const text = await response.text()
  return { status: response.status, headers: response.headers, text, body: response.ok ? JSON.parse(text) : undefined }
}

describe('a list of keys', () => {
  it('returns one page and the start of the next', async () => {
    const { body } = await send(`keys?mode=raw&start=${hex('users/')}&end=${hex('users0')}&limit=2`)
    expect(body).toEqual({
      api_version: 'V1',
      can_change: false,
      keys: [hex('users/1'), hex('users/2')].map((key) => ({ key, value: { prefix: hex('value'), byte_count: 5 } })),
      next: hex('users/3'),
    })
    const rest = await send(`keys?mode=raw&start=${body.next}&end=${hex('users0')}&limit=2`)
    expect(rest.body).toMatchObject({ keys: [{ key: hex('users/3') }], next: null })
  })

  it('includes HTML-like and binary keys', async () => {
    const { body } = await send('keys?mode=raw')
    const keys = body.keys.map(({ key }: { key: string }) => key)
    expect(keys).toContain(hex(odd[0]))
    expect(keys.at(-1)).toBe('FF005C')
  })

  it.each(['keys?limit=0', 'keys?limit=1e9', 'keys?start=xyz', 'keys?mode=other', 'key?key='])(
    'rejects %s',
    async (path) => {
      expect((await send(path)).status).toBe(400)
    },
  )

  it('reports that API V1 has no keyspaces', async () => {
    const { status, text } = await send('keys?keyspace=orders')
    expect([status, text]).toEqual([502, expect.stringContaining('keyspaces')])
  })
})

describe('a key', () => {
  it('shows a preview of a large value, which can be downloaded in full', async () => {
    const large = new Uint8Array(3_000_000).fill(0x61)
    await served.node.raw.put('zz-large', large)
    const { body } = await send(`key?mode=raw&key=${hex('zz-large')}`)
    expect(body.value.byte_count).toBe(large.length)
    expect(body.value.prefix.length).toBe(2 * 64 * 1024)
    const file = await fetch(
      `http://${served.endpoints.status}/dashboard/api/data/value?mode=raw&key=${hex('zz-large')}`,
    )
    expect(file.headers.get('content-disposition')).toContain('attachment')
    expect((await file.arrayBuffer()).byteLength).toBe(large.length)
  })

  it('shows its versions and lock if it is transactional', async () => {
    const { node } = served
    await node.txn((txn) => txn.put('txn-key', 'one'))
    await node.txn((txn) => txn.delete('txn-key'))
    await node.txn((txn) => txn.put('txn-key', 'two'))
    const txn = await node.begin({ mode: 'pessimistic' })
    await txn.lock(['txn-key'])
    const { body } = await send(`key?key=${hex('txn-key')}`)
    await txn.rollback()
    expect(body.versions.map(({ kind }: { kind: string }) => kind)).toEqual(['put', 'delete', 'put'])
    expect(body).toMatchObject({
      value: { prefix: hex('two') },
      lock: { kind: 'lock', start_ts: String(txn.startTs), primary: hex('txn-key') },
      version_count: 3,
    })
  })
})

describe('changes', () => {
  const path = `key?mode=raw&key=${hex('changed')}`
  const put = { method: 'PUT', body: JSON.stringify({ value: hex('new') }) }

  it('are rejected unless enabled in the config', async () => {
    for (const init of [put, { method: 'DELETE' }]) {
      const { status, text } = await send(path, init)
      expect([status, text]).toEqual([403, expect.stringContaining('dashboard.data-changes')])
    }
    expect((await fetch(`http://${served.endpoints.pd}/dashboard/api/data/${path}`, put)).status).toBe(403)
    expect(await served.node.raw.get('changed')).toBeUndefined()
  })

  it.each(['status', 'pd'] as const)('put and delete a key on the %s port when enabled', async (port) => {
    await using open = await serveDashboardNode({ 'dashboard.data-changes': true })
    const change = (init: RequestInit) => fetch(`http://${open.endpoints[port]}/dashboard/api/data/${path}`, init)
    expect((await change(put)).status).toBe(200)
    expect(Buffer.from((await open.node.raw.get('changed'))!).toString()).toBe('new')
    expect((await change({ method: 'PUT', body: 'new' })).status).toBe(400)
    expect((await change({ method: 'DELETE' })).status).toBe(200)
    expect(await open.node.raw.get('changed')).toBeUndefined()
  })

  it('read and write the expiry time of a tuple key apart from its value', async () => {
    await using open = await serveDashboardNode({ 'dashboard.data-changes': true })
    const key = encodeKey(['sessions', 1])
    const url = (name: string, hexKey = toHex(key)) =>
      `http://${open.endpoints.status}/dashboard/api/data/${name}?key=${hexKey}`
    const expiring = { method: 'PUT', body: JSON.stringify({ value: hex('{}'), expires_at_ms: 4e12 }) }
    expect((await fetch(url('key'), expiring)).status).toBe(200)
    const { payload, version, expiresAtMs } = decodeRecord((await open.node.txn((txn) => txn.get(key)))!)
    expect([toHex(payload), version > 0n, expiresAtMs]).toEqual([hex('{}').toUpperCase(), true, 4e12])
    const value = { prefix: hex('{}'), byte_count: 2, expires_at_ms: 4e12 }
    expect(await (await fetch(url('keys'))).json()).toMatchObject({
      keys: [{ value }, { key: expect.stringMatching(/^FF01/) }],
    })
    expect(await (await fetch(url('key'))).json()).toMatchObject({ value, versions: [{ value }] })
    expect(await (await fetch(url('value'))).text()).toBe('{}')
    expect((await fetch(url('key', hex('plain')), expiring)).status).toBe(400)
  })

  it('are rejected for cross-site requests', async () => {
    await using open = await serveDashboardNode({ 'dashboard.data-changes': true })
    const headers = { origin: 'http://evil.example', 'sec-fetch-site': 'cross-site' }
    const response = await fetch(`http://${open.endpoints.status}/dashboard/api/data/${path}`, { ...put, headers })
    expect(response.status).toBe(403)
    expect(await open.node.raw.get('changed')).toBeUndefined()
  })
})
