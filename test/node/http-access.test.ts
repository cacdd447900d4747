import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { type HttpAccess, textResponse } from '@stratakv/core'
import { dashboard } from '@stratakv/dashboard'
import { faultInjection } from '@stratakv/fault-injection'
import { HttpRouter } from '@stratakv/grpc/http-router'
import {
  defaultModules,
  type Endpoints,
  type HttpPort,
  type Module,
  type ModuleRoute,
  StorageNode,
} from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { anyPorts } from '../../packages/server/test/support/test-node.ts'
import { tableRows } from '../markdown-table.ts'

/**
 * The most open access that a request may have, stated independently of the routes. The first match applies, and all
 * other requests are for administrators. TiKV's unauthenticated paths are in src/server/status_server/mod.rs of v6.1.0.
 */
const policy: readonly (readonly [request: RegExp, access: HttpAccess])[] = [
  [/^(GET|HEAD) (\/pd\/api\/v1)?\/debug\/pprof\/cmdline$/, 'admin'],
  [/^(GET|HEAD) \/(status|ready|metrics|config)$/, 'scrapers'],
  [/^(GET|HEAD) \/debug\/pprof(\/|$)/, 'scrapers'],
  [/^(GET|HEAD) \/continuous_profiling\//, 'scrapers'],
  [/^POST \/dashboard\/sign-in$/, 'anyone'],
  [/^(GET|HEAD) \/dashboard(\/[\w.-]*)?$/, 'anyone'],
  [/^\w+ \/pd(\/|$)/, 'pd-clients'],
]
const methods = ['GET', 'HEAD', 'OPTIONS', 'POST', 'PUT', 'PATCH', 'DELETE']
const ports = ['status', 'pd'] as const

function policyOf(method: string, path: string): HttpAccess {
  return policy.find(([pattern]) => pattern.test(`${method} ${path}`))?.[1] ?? 'admin'
}

/** The access levels as the guide names them, from the most open one. `scrapers` differs from `anyone` only with TLS. */
const levels = ['anyone', 'clients', 'admin'] as const
type Level = (typeof levels)[number]
const levelNames = { anyone: 'anyone', scrapers: 'anyone', 'pd-clients': 'clients', admin: 'admin' } as const

const routes: ModuleRoute[] = [
  { method: 'ALL', path: '/pd/*', port: 'pd', access: 'pd-clients', handle: () => undefined },
]

/** Records a module's routes, and replaces their handlers so that no request has an effect or fails for another reason. */
function recorded(module: Module): Module {
  const handle = () => textResponse(200, '')
  return {
    ...module,
    setup: (node) =>
      module.setup({
        ...node,
        route(...added) {
          routes.push(...added)
          node.route(...added.map((route) => ({ ...route, handle })))
        },
      }),
  }
}

const agent = new Agent({ keepAlive: true })
let node: StorageNode
let endpoints: Endpoints
beforeAll(async () => {
  const modules = [faultInjection(), ...defaultModules(), statusServer(), profiler(), dashboard()]
  node = await StorageNode.open({
    defaultApiVersion: 1,
    config: {
      ...anyPorts,
      'server.status-addr': '127.0.0.1:0',
      'storage.engine': 'memory',
      'dashboard.access': 'token',
      'continuous-profiling.enable': false,
    },
    modules: modules.map(recorded),
  })
  endpoints = await node.serve()
})
afterAll(async () => {
  agent.destroy()
  await node.close()
})

/**
 * Sends `path` verbatim, as Prometheus, without a token and with an unknown host name. A path for administrators then asks for the token
 * (401), and PD's API, which needs no token, rejects the host name (403).
 */
function observedLevel(port: HttpPort, method: string, path: string): Promise<Level> {
  const [host, number] = endpoints[port]!.split(':')
  return new Promise((resolve, reject) => {
    request(
      { agent, host, port: number, method, path, headers: { host: 'evil.example', 'user-agent': 'Prometheus/2.53.0' } },
      (response) => {
        const { statusCode } = response.resume()
        response.on('end', () => resolve(statusCode === 401 ? 'admin' : statusCode === 403 ? 'clients' : 'anyone'))
      },
    )
      .once('error', reject)
      .end()
  })
}

const routesOf = (port: HttpPort) => routes.filter((route) => [port, 'all'].includes(route.port ?? 'status'))
const examplePath = ({ path }: ModuleRoute) => path.replace(/:\w+(\{.*?\})?|\*/g, '1')
const page = (name: string) => readFileSync(join(import.meta.dirname, '../../docs', name), 'utf8')

it('every route has exactly the access level of the policy', async () => {
  const listed: string[] = []
  for (const port of ports) {
    for (const route of routesOf(port)) {
      const [method, path] = [route.method === 'ALL' ? 'POST' : route.method, examplePath(route)]
      const name = `${port} ${route.method} ${route.path}`
      const level = await observedLevel(port, method, path)
      expect([route.access ?? 'admin', level], name).toEqual([
        policyOf(method, path),
        levelNames[policyOf(method, path)],
      ])
      listed.push(`${name}: ${level}\n`)
    }
  }
  await expect(listed.sort().join('')).toMatchFileSnapshot('http-access.txt')
})

function spellings(path: string): string[] {
  const encoded = (letter: string) => `%${letter.charCodeAt(0).toString(16)}`
  return [
    ...['', '/', '//', '/x', '/.', '/..', '%2f', '%00', ';x', '?/metrics', '#/metrics'].map((suffix) => path + suffix),
    ...['/metrics', '/dashboard', '/debug/pprof', '/pd'].flatMap((open) =>
      ['/..', '/%2e%2e', '/..%2f..', '\\..', ''].map((up) => open + up + path),
    ),
    `/dashboard/${encodeURIComponent(`..${path}`)}`,
    `//node${path}`,
    `http://node${path}`,
    path.toUpperCase(),
    path.replace(/\w/, encoded),
    path.replace(/\w(?=[^/]*$)/, encoded),
    path.replace(/(?<!^)\//g, '//'),
    path.replace(/(?<!^)\//g, '%2F'),
  ]
}

it.each(ports)(
  'on the %s port, no method or spelling of a path is more open than the policy',
  { tags: 'long' },
  async (port) => {
    const tooOpen: string[] = []
    for (const path of new Set(routes.map(examplePath))) {
      const requests = [
        ...methods.flatMap((method) => [path, `${path}/`].map((target) => [method, target] as const)),
        ...['GET', 'POST'].flatMap((method) => spellings(path).map((target) => [method, target] as const)),
      ]
      for (const [method, target] of requests) {
        const level = await observedLevel(port, method, target)
        const { pathname } = new URL(target, 'http://node')
        const allowed = policyOf(method, pathname)
        if (levels.indexOf(level) < levels.indexOf(levelNames[allowed])) tooOpen.push(`${method} ${target}: ${level}`)
      }
    }
    expect(tooOpen).toEqual([])
  },
)

it('every documented path has a route, and an unknown path is for administrators', async () => {
  const rows = tableRows(page('compat.md'), '## HTTP paths') as [string, HttpPort][]
  expect(rows.length).toBeGreaterThan(50)
  const isRouted = (path: string, port: HttpPort) =>
    methods.some((method) => new HttpRouter(routesOf(port)).find(method, path.replace(/\{\w+\}/g, '1')))
  expect(rows.filter(([path, port]) => !isRouted(path, port))).toEqual([])
  for (const port of ports) expect(await observedLevel(port, 'GET', '/a-new-path')).toBe('admin')
})

it('the guide documents the access level of each kind of path', async () => {
  const rows = tableRows(page('guides/access.md'), '## Access rules')
  expect(rows.length).toBeGreaterThan(5)
  for (const [path, reading, changing] of rows) {
    const port = path!.startsWith('/pd/') ? 'pd' : 'status'
    const observed = [await observedLevel(port, 'GET', path!), await observedLevel(port, 'POST', path!)]
    expect([path, ...observed]).toEqual([path, reading, changing])
  }
})
