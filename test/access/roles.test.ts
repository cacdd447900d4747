import {
  emptyBytes,
  type HttpRoute,
  type MethodBinding,
  RpcStatusError,
  rpcStatus,
  streaming,
  textResponse,
  unary,
} from '@stratakv/core'
import { dashboard } from '@stratakv/dashboard'
import { faultInjection } from '@stratakv/fault-injection'
import { commandNames, tikvMethods } from '@stratakv/proto'
import { batchedName } from '@stratakv/proto/internal'
import { defineModule } from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { AccessControl } from '../../packages/access-control/src/index.ts'
import { findMethodRule } from '../../packages/access-control/src/rules/method-rules.ts'
import { findRouteRule } from '../../packages/access-control/src/rules/route-rules.ts'
import { memberMethods } from '../../packages/pd-server/src/member/member-methods.ts'
import { pdRoutes } from '../../packages/pd-server/src/service/http.ts'
import { bytes, modules, rawKey, SharedCluster, txnKey } from './shared-cluster.ts'

/* Tries every role against every RPC and route that a node serves, and compares the result with roles.txt. */

const identities = ['member', 'admin', 'tidb', 'backup', 'write', 'read', 'bank', 'stranger']
const pluginMethod = (name: string) => ({ ...tikvMethods.rawGet, path: `/acme.Plugin/${name}` })
const methods = new Map<string, MethodBinding['method']>()
const routes = new Map<string, Pick<HttpRoute, 'method' | 'path'>>()
const commandPaths = [...commandNames, 'batchCommands' as const].map((name) => tikvMethods[name].path)
let isStubbed = false

/** Records what the ports serve. Once the cluster is set up, no request that passes has an effect. */
const recorder = defineModule({
  name: 'recorder',
  setup(node) {
    node.service(
      ['Unclassified', 'ForBackups'].map((name) =>
        unary(pluginMethod(name), () => tikvMethods.rawGet.response.decode(emptyBytes)),
      ),
    )
    node.route(
      ...['/unclassified', '/for-readers'].map((path) => ({ method: 'GET', path, handle: () => undefined }) as const),
    )
    node.module<AccessControl>('access-control')!.allow('/acme.Plugin/ForBackups', ['backup'])
    node.module<AccessControl>('access-control')!.allow('GET /for-readers', ['read'])
    node.intercept({
      portMethod(next) {
        const { method } = next
        methods.set(method.path, method)
        if (commandPaths.includes(method.path)) return next
        if (next.style === 'unary')
          return unary(method, (request, call) => (isStubbed ? Promise.reject(passed()) : next.handle(request, call)))
        return streaming(method, (stream) =>
          isStubbed ? stream.onMessage(() => stream.fail(passed())) : next.handle(stream),
        )
      },
      portCommand: (next) => (request, call) => (isStubbed ? Promise.reject(passed()) : next(request, call)),
      portRoute(next) {
        routes.set(`${next.method} ${next.path}`, next)
        return { ...next, handle: () => textResponse(200, '') }
      },
    })
  },
})
const passed = () => new RpcStatusError(rpcStatus.aborted, 'passed')

let cluster: SharedCluster
beforeAll(async () => {
  const all = [faultInjection(), ...modules(), statusServer(), profiler(), dashboard(), recorder]
  cluster = await SharedCluster.start({ modules: all, config: { 'server.status-addr': '127.0.0.1:0' } })
  isStubbed = true
})
afterAll(() => cluster[Symbol.asyncDispose]())

/** A request of the method with keys of the keyspace `shop`. */
function requestOf(method: MethodBinding['method']): object {
  const keyOf = method.path.includes('/Raw') ? rawKey : txnKey
  const [key, endKey] = [keyOf('shop', 'a'), keyOf('shop', 'b')]
  const region = cluster.regionOf(key)
  const isEncoded = /pdpb|cdcpb/.test(method.path)
  const range = isEncoded ? { startKey: region.startKey, endKey: region.endKey } : { startKey: key, endKey }
  const ranges = [method === tikvMethods.coprocessor ? { start: key, end: endKey } : range]
  const item = { op: 0, key, value: emptyBytes, assertion: 0, commitTs: 0n }
  const fields: Record<string, unknown> = {
    ...range,
    ...Object.fromEntries(['key', 'regionKey', 'primaryKey', 'primaryLock'].map((name) => [name, key])),
    ...(method.path.startsWith('/etcd') && { key: bytes('/some/key') }),
    context: cluster.contextOf(key),
    keys: method.path.includes('/Lease') ? false : [key],
    splitKeys: [key],
    ranges,
    mutations: [item],
    pairs: [item],
    name: 'shop',
    target: 1n,
    ...(method === tikvMethods.batchCommands && { requests: [{ cmd: undefined }], requestIds: [1] }),
    ...(method.path.endsWith('ByID') && { keyspace: { case: 'id', value: 2 } }),
  }
  const empty = method.request.decode(emptyBytes) as object
  return Object.fromEntries(Object.entries(empty).map(([name, value]) => [name, fields[name] ?? value]))
}

/** Whether the request reaches the handler, or is answered in its place without an error. */
async function isAllowed(identity: string, method: MethodBinding['method'], request: object): Promise<boolean> {
  const [rpc, address] = [cluster.rpc(identity), cluster.addressOf(method)]
  const send = () =>
    new Promise((resolve, reject) => {
      const stream = rpc.stream(address, method)
      stream.onMessage((response) => {
        resolve(response)
        stream.cancel()
      })
      stream.onEnd(reject)
      stream.write(request)
    })
  const outcome = await Promise.resolve(method.kind === 'unary' ? rpc.unary(address, method, request) : send()).then(
    (response) => Buffer.from(method.response.encode(response)).toString('latin1'),
    (error: Error) => {
      expect(error.message, `${identity} ${method.path}`).toMatch(/^(passed|permission denied)/)
      return error.message
    },
  )
  return !outcome.includes('permission denied')
}

const allowedOf = async (test: (identity: string) => Promise<boolean>) => {
  const results = await Promise.all(identities.map(test))
  return identities.filter((_, index) => results[index]).join(' ') || 'nobody'
}

const unusedPd: never = new Proxy({}, { get: () => unusedPd }) as never
async function allRoutes() {
  for (const port of ['pd', 'status'] as const) await cluster.http('admin', port, 'GET', '/metrics')
  return [...[...routes.values()].filter(({ path }) => path !== '/pd/*'), ...pdRoutes(unusedPd)]
}

it('classifies every RPC and route of its own', async () => {
  const paths = [...methods.keys(), ...Object.values(memberMethods).map(({ path }) => path)]
  expect(paths.length).toBeGreaterThan(100)
  expect(paths.filter((path) => !path.startsWith('/acme.') && findMethodRule(path) === undefined)).toEqual([])
  const unclassified = (await allRoutes()).filter(({ method, path }) => findRouteRule(method, path) === undefined)
  expect(unclassified.map(({ path }) => path).sort()).toEqual(['/for-readers', '/unclassified'])
})

const validRequests: Readonly<Record<string, string>> = { Introduce: '1 1 1', CollectGarbage: '\0'.repeat(8) }

it('admits the roles in roles.txt', { tags: ['long'] }, async () => {
  const lines: string[] = []
  for (const method of methods.values()) {
    // These have codecs of their own.
    const request = /Raft$|Snapshot$|^\/stratakv\./.test(method.path) ? emptyBytes : requestOf(method)
    const asBytes = request === emptyBytes && {
      request: { encode: () => bytes(validRequests[method.path.split('/').at(-1)!] ?? ''), decode: () => ({}) },
    }
    lines.push(
      `${method.path}: ${await allowedOf((identity) => isAllowed(identity, { ...method, ...asBytes }, request))}`,
    )
  }
  for (const { method, path } of await allRoutes()) {
    const example = path.replace(/:\w+\{\[0-9\]\+\}/, '1').replace(/:\w+(\{.*\})?|\*/g, 'a.js')
    const reaches = async (identity: string) => {
      const responses = await Promise.all(
        (['pd', 'status'] as const).map((port) => cluster.http(identity, port, method, example)),
      )
      return responses.some(({ status }) => status === 200)
    }
    lines.push(`${method} ${path}: ${await allowedOf(reaches)}`)
  }
  await expect(`${[...new Set(lines)].sort().join('\n')}\n`).toMatchFileSnapshot('roles.txt')
})

it('treats a command in BatchCommands as it treats the unary call', async () => {
  const { batchCommands } = tikvMethods
  let count = 0
  for (const command of commandNames) {
    const method: MethodBinding['method'] = tikvMethods[command]
    const name = batchedName(command)
    const batchOf = (value: object) => ({
      ...batchCommands.request.decode(emptyBytes),
      requests: [{ cmd: { case: name, value } }],
      requestIds: [1],
    })
    const batch = batchOf(requestOf(method))
    const isBatched =
      batchCommands.request.decode(batchCommands.request.encode(batch as never)).requests[0]?.cmd !== undefined
    if (!isBatched) continue
    count++
    // Everyone who may open the stream learns that no module implements a command.
    const expected = methods.has(method.path)
      ? await allowedOf((identity) => isAllowed(identity, method, requestOf(method)))
      : await allowedOf((identity) => isAllowed(identity, batchCommands, requestOf(batchCommands)))
    expect(await allowedOf((identity) => isAllowed(identity, batchCommands as never, batch)), method.path).toBe(
      expected,
    )
  }
  expect(count).toBe(32)
})

it('takes the cluster token for an administrator on the HTTP ports', async () => {
  await cluster
    .http('stranger', 'status', 'GET', '/locks', { authorization: 'Bearer wrong' })
    .then(({ status }) => expect(status).toBe(403))
  const [record] = await cluster.node.store.records!.read('stratakv/dashboard-token')
  const headers = { authorization: `Bearer ${record!.text}` }
  expect((await cluster.http('stranger', 'status', 'PUT', '/log-level', headers)).status).toBe(200)
  expect((await cluster.http('stranger', 'status', 'GET', '/unclassified', headers)).status).toBe(403)
  await expect
    .poll(() => cluster.auditLog())
    .toContainEqual(expect.objectContaining({ operation: 'PUT /log-level', detail: 'with the cluster token' }))
})
