import type { HttpAccess } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { type Credential, checkHttpAccess, type PortAccessPolicy } from '../../src/http-auth/http-authorization.ts'

/** A loopback port. */
const privatePort: PortAccessPolicy = {
  allowsAnonymous: true,
  certificates: undefined,
  hostNames: new Set(['pd.example']),
}
const openPort: PortAccessPolicy = { ...privatePort, allowsAnonymous: false }
const host = '127.0.0.1:2379'

/** The levels of the routes used here. test/node/http-access.test.ts checks the level of every real route. */
const levels: Readonly<Record<string, HttpAccess>> = {
  'GET /metrics': 'scrapers',
  'GET /status': 'scrapers',
  'GET /config': 'scrapers',
  'GET /debug/pprof/profile': 'scrapers',
  'GET /dashboard/': 'anyone',
  'GET /dashboard/sign-in': 'anyone',
  'POST /dashboard/sign-in': 'anyone',
}

const send = (
  request: string,
  {
    headers = {},
    port = privatePort,
    credential = 'nothing' as Credential,
  }: { headers?: object; port?: PortAccessPolicy; credential?: Credential } = {},
) => {
  const [method, path] = request.split(' ') as [string, string]
  const access = levels[request] ?? (path.startsWith('/pd/') ? 'pd-clients' : 'admin')
  const rejection = checkHttpAccess({ method, access, headers: { host, ...headers }, credential }, port)
  return rejection && `${rejection.status} ${rejection.reason}`
}
const changes = ['POST /pd/api/v1/operators', 'POST /config', 'DELETE /faults']
const reads = ['GET /pd/api/v1/regions', 'GET /locks', 'GET /dashboard/api/pd/regions']

describe.each([...changes, ...reads])('%s', (request) => {
  it.each([
    ['curl', { 'content-type': 'application/x-www-form-urlencoded' }],
    ['pd-ctl', { 'content-type': 'application/json' }],
    ['a non-browser client using an advertised name', { host: 'pd.example:2379' }],
    ['a non-browser client in the same container network', { host: 'pd:2379' }],
    ['a program in Kubernetes', { host: 'pd.tikv.svc:2379' }],
    ['a non-browser client on the same machine', { host: 'localhost:2379' }],
    ['a same-origin page', { origin: `http://${host}`, 'content-type': 'application/json' }],
    [
      'a same-origin page behind a proxy',
      { origin: 'https://tikv.example', 'sec-fetch-site': 'same-origin', 'content-type': 'application/json' },
    ],
  ])('is accepted from %s', (_who, headers) => {
    expect(send(request, { headers })).toBeUndefined()
  })

  it.each([
    ['a cross-site page', { origin: 'http://evil.example' }, /^403 cross-origin requests from http:\/\/evil\.example/],
    ['a page without an origin', { origin: 'null' }, /^403 cross-origin requests from null/],
    ['another port of the same machine', { origin: 'http://127.0.0.1:8080' }, /^403 .*are not allowed/],
    ['an image or script in a cross-site page', { 'sec-fetch-site': 'cross-site' }, /^403 cross-site requests/],
    ['a rebound DNS name', { host: 'evil.example' }, /^403 evil\.example is not a known host name/],
    ['a client without a host name', { host: '' }, /^403 an empty host/],
  ])('is rejected from %s', (_who, headers, message) => {
    expect(send(request, { headers })).toMatch(message)
  })
})

it('rejects a form submission, which a cross-site page could send', () => {
  for (const request of changes) {
    const headers = { origin: `http://${host}`, 'content-type': 'text/plain' }
    expect(send(request, { headers })).toMatch(/^403 .*application\/json/)
  }
})

it('allows a cross-site link, because the linking page cannot read the response', () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }
  expect(send('GET /locks', { headers })).toBeUndefined()
  expect(send('POST /config', { headers })).toMatch(/^403/)
})

describe('a port that other machines can reach', () => {
  it('serves metrics and static dashboard files without authentication', () => {
    for (const path of [
      '/metrics',
      '/status',
      '/config',
      '/debug/pprof/profile',
      '/dashboard/',
      '/dashboard/sign-in',
    ]) {
      expect(send(`GET ${path}`, { port: openPort }), path).toBeUndefined()
    }
    expect(send('POST /dashboard/sign-in', { port: openPort })).toBeUndefined()
    expect(send('POST /dashboard/sign-in', { port: openPort, headers: { origin: 'http://evil.example' } })).toMatch(
      /^403/,
    )
  })

  it('requires the token or a certificate to expose keys or modify state', () => {
    for (const request of ['GET /locks', 'GET /dashboard/api/pd/regions', 'POST /config', 'POST /faults', 'GET /new']) {
      expect(send(request, { port: openPort }), request).toMatch(/^401 .*`stratakv dashboard token`.*dashboard\.access/)
      expect(send(request, { port: openPort, credential: 'token' }), request).toBeUndefined()
    }
  })

  it('accepts any host name with a token, but no cross-site requests', () => {
    const known = { port: openPort, credential: 'token' } as const
    expect(send('GET /locks', { ...known, headers: { host: 'proxy.example' } })).toBeUndefined()
    expect(send('POST /config', { ...known, headers: { origin: 'http://evil.example' } })).toMatch(/^403/)
  })

  it("serves PD's API without authentication, as PD does", () => {
    for (const request of ['GET /pd/api/v1/regions', 'POST /pd/api/v1/operators']) {
      expect(send(request, { port: openPort })).toBeUndefined()
    }
  })
})

describe('with TLS', () => {
  const port = (certificates: PortAccessPolicy['certificates']) => ({ ...openPort, certificates })

  it('an allowed certificate is equivalent to the token', () => {
    expect(send('GET /locks', { port: port('signed') })).toMatch(/^401/)
    expect(send('GET /locks', { port: port('signed'), credential: 'certificate' })).toBeUndefined()
  })

  it('a certificate with another common name has the same access as in TiKV', () => {
    const other = { port: port('selected'), credential: 'other-certificate' } as const
    expect(send('GET /metrics', other)).toBeUndefined()
    expect(send('GET /locks', other)).toMatch(/^403 certificate role error/)
    expect(send('POST /config', other)).toMatch(/^403 certificate role error/)
  })

  it('metrics require a certificate when common names are restricted, as in TiKV', () => {
    expect(send('GET /metrics', { port: port('signed') })).toBeUndefined()
    expect(send('GET /metrics', { port: port('selected') })).toMatch(/^401/)
    expect(send('GET /metrics', { port: port('selected'), credential: 'token' })).toBeUndefined()
    expect(send('GET /dashboard/', { port: port('selected') })).toBeUndefined()
  })

  it('without client certificates, PD mutations require the token', () => {
    expect(send('GET /pd/api/v1/stores', { port: port('none') })).toBeUndefined()
    expect(send('POST /pd/api/v1/operators', { port: port('none') })).toMatch(/^401/)
    expect(send('POST /pd/api/v1/operators', { port: port('none'), credential: 'token' })).toBeUndefined()
  })
})

describe.each(['GET /metrics', 'GET /status', 'GET /config', 'GET /dashboard/', 'POST /dashboard/sign-in'])(
  '%s with a foreign Host',
  (request) => {
    const withHeaders = (headers: object, options = {}) =>
      send(request, { headers: { host: 'rebound.example', ...headers }, ...options })

    it('is refused to a browser, even if the page sets the user agent', () => {
      expect(withHeaders({ 'user-agent': 'Mozilla/5.0' })).toMatch(/^403 rebound.example is not a known host name/)
      expect(withHeaders({ 'user-agent': 'Prometheus/2.53.0', 'accept-language': 'en' })).toMatch(/^403/)
    })

    it('is served to monitors, with the token, and with TLS', () => {
      for (const agent of ['Prometheus/2.53.0', 'kube-probe/1.30', 'ELB-HealthChecker/2.0'])
        expect(withHeaders({ 'user-agent': agent })).toBeUndefined()
      expect(withHeaders({ host: undefined })).toBeUndefined()
      expect(withHeaders({}, { credential: 'token' })).toBeUndefined()
      expect(withHeaders({}, { port: { ...privatePort, certificates: 'none' } })).toBeUndefined()
    })
  },
)
