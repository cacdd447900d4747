// @module-tag slow
import { readFile, writeFile } from 'node:fs/promises'
import {
  ClosedError,
  type HttpAccess,
  type MethodBinding,
  type PlacementDriver,
  rpcStatus,
  ServerIsBusyError,
  silentLogger,
  textResponse,
  unary,
} from '@stratakv/core'
import { healthMethods } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import {
  ConfigValueError,
  cdc,
  configSchema,
  defaultModules,
  defineModule,
  type Interceptors,
  keyTypes,
  type Module,
  type ModuleContext,
  type ModuleRoute,
  PlacementDriverNode,
  resolvedTs,
  StorageNode,
  type StorageNodeOptions,
} from '@stratakv/server'
import { flushPromises, seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { pdRoutes } from '../../pd-server/src/service/http.ts'
import { readToml } from '../src/config/config-schema.ts'
import { shadowsPdApi } from '../src/http/reserved-paths.ts'
import {
  blames,
  failedOpen,
  failedRestart,
  freeAddress,
  inMemory,
  recording,
  temporaryDirectory,
  text,
} from './support/composition.ts'
import { RpcClient, tikvMethods } from './support/rpc-client.ts'
import { simulatedNode, simulatedParts } from './support/simulated-node.ts'
import { bytes, rawPut, serveTestNode } from './support/test-node.ts'

const named = (name: string, setup: Module['setup'] = () => {}): Module => ({ name, setup })
const intercepting = (name: string, interceptors: Interceptors) => named(name, (node) => node.intercept(interceptors))
const routing = (name: string, ...routes: ModuleRoute[]) => named(name, (node) => node.route(...routes))
const route = (path: string, fields: Partial<ModuleRoute> = {}): ModuleRoute => ({
  method: 'GET',
  path,
  handle: () => textResponse(200, path),
  ...fields,
})
const open = (...modules: Module[]) => StorageNode.open({ config: inMemory, modules })
const withStatusPort = { 'server.status-addr': '127.0.0.1:0' }
const customMethod = { ...healthMethods.check, path: '/custom.Service/Check' }
const customService = [unary(customMethod, ({ service }) => ({ status: service.length }))]
const never = () => new Promise<never>(() => {})
const fail = () => {
  throw new Error('broken')
}

function errorLog() {
  const errors: unknown[] = []
  return { errors, logger: { ...silentLogger(), error: (_: string, fields?: object) => void errors.push(fields) } }
}

/** A module that logs each of its hooks, and each function that a hook has deferred. */
function tracing(name: string, events: string[]): Module {
  return named(name, (node) => {
    const trace = (hook: string) => async () => {
      await flushPromises()
      events.push(`${hook} ${name}`)
      node.defer(async () => {
        await flushPromises()
        events.push(`undo ${hook} ${name}`)
      })
    }
    for (const hook of ['beforeStart', 'onStart', 'onServe'] as const) node[hook](trace(hook))
    return trace('setup')()
  })
}
/** The events of a start, followed by their undoing in reverse. */
const startAndStop = (started: string[]) => [...started, ...started.toReversed().map((event) => `undo ${event}`)]
const hooks = ['setup', 'beforeStart', 'onStart', 'onServe'] as const
const allEvents = startAndStop(hooks.flatMap((hook) => [`${hook} a`, `${hook} b`]))
/** A module that runs `work` in one hook. */
const running = (name: string, hook: (typeof hooks)[number], work: () => unknown) =>
  named(name, (node) => (hook === 'setup' ? work() : node[hook](work)))

describe('the lifecycle of modules', () => {
  it('starts them in order and stops them in reverse, once', async () => {
    const events: string[] = []
    const node = await open(tracing('a', events), tracing('b', events))
    await Promise.all([node.serve(), node.serve()])
    await Promise.all([node.close(), node.close()])
    await node.close()
    expect(events).toEqual(allEvents)
  })

  it('keeps that order when the node closes during serve', async () => {
    const events: string[] = []
    const node = await open(tracing('a', events), tracing('b', events))
    const [endpoints] = await Promise.all([node.serve(), node.close()])
    expect(events).toEqual(allEvents)
    // Both ports can be bound again.
    await freeAddress(endpoints.store)
    await freeAddress(endpoints.pd)
  })

  it('runs only setup and onServe in a standalone PD', async () => {
    const events: string[] = []
    const modules = [tracing('a', events), named('context', (node) => node)]
    const pd = await PlacementDriverNode.open({ config: inMemory, modules })
    expect(pd.module('context')).toMatchObject({ hasStore: false, dataDir: undefined })
    await Promise.all([pd.serve(), pd.close()])
    expect(events).toEqual(startAndStop(['setup a', 'onServe a']))
  })

  it('gives them the store, the URLs, PD and the APIs of earlier modules', async () => {
    await using directory = await temporaryDirectory()
    const seen: Record<string, unknown> = {}
    const first = defineModule({ name: 'first', setup: async () => ({ answer: 42 }) })
    const second = named('second', (node) => {
      Object.assign(seen, { dataDir: node.dataDir, first: node.module('first'), third: node.module('third') })
      node.route(route('/a'))
      node.beforeStart((store) => store.observe({ onBecomeLeader: ({ id }) => Object.assign(seen, { regionId: id }) }))
      node.onStart(async (store) => {
        await store.client.raw.put('started', 'yes')
        seen.stores = await node.pdHttp.get('/stores')
        seen.pd = node.pdLeader()
      })
      node.onServe((urls) => Object.assign(seen, { urls }))
    })
    const modules = [first, { ...second, requires: ['first'] }, named('third', () => 3)]
    await using served = await serveTestNode(withStatusPort, { dataDir: directory.path, modules })
    const { node, endpoints } = served
    expect(seen.pd).toBe(node.placementDriver)
    expect(seen).toMatchObject({
      dataDir: directory.path,
      first: { answer: 42 },
      third: undefined,
      stores: { count: 1 },
      urls: { status: `http://${endpoints.status}`, pd: `http://${endpoints.pd}` },
    })
    expect(seen.regionId).toBe(node.store.regions[0]!.id)
    expect(node.module(first).answer).toBe(42)
    expect(text(await node.raw.get('started'))).toBe('yes')
    const store = await node.placementDriver.store(node.store.storeId)
    expect(store).toMatchObject({ address: endpoints.store, statusAddress: endpoints.status })
    expect(() => node.module('absent')).toThrow(blames('module absent', 'without it'))
    expect(() => node.changes()).toThrow(blames('module cdc', 'without it'))
  })

  it('lets a module that started in onStart write while it stops', async () => {
    await using directory = await temporaryDirectory()
    const writer = named('writer', (node) =>
      node.onStart((store) => node.defer(() => store.client.raw.put('closing', `${node.closing.aborted}`))),
    )
    await (await StorageNode.open({ dataDir: directory.path, modules: [writer] })).close()
    await using node = await StorageNode.open({ dataDir: directory.path })
    expect(text(await node.raw.get('closing'))).toBe('true')
  })

  it.each(hooks.slice(0, 3))('releases everything when %s throws', async (hook) => {
    const events: string[] = []
    const modules = [...defaultModules(), tracing('a', events), running('b', hook, fail)]
    expect(await failedRestart({ modules })).toEqual(blames('module b', 'broken'))
    expect(events).toEqual(startAndStop(hooks.slice(0, hooks.indexOf(hook) + 1).map((each) => `${each} a`)))
  })

  it('closes the port of a PD member when a hook throws', async () => {
    const address = await freeAddress()
    const config = { ...inMemory, 'embedded-pd.addr': address, 'embedded-pd.join': [address] }
    expect(await failedOpen({ config, modules: [running('b', 'onStart', fail)] })).toEqual(blames('module b', 'broken'))
    await freeAddress(address)
  })

  it.each(Object.entries({ StorageNode, PlacementDriverNode }))(
    'closes the ports of a %s when onServe throws',
    async (_, Node) => {
      const urls: string[] = []
      const broken = named('broken', (node) => {
        node.route(route('/a'))
        node.onServe((given) => urls.push(...Object.values(given)) && fail())
      })
      await using node = await Node.open({ config: { ...inMemory, ...withStatusPort }, modules: [broken] })
      await expect(node.serve()).rejects.toEqual(blames('module broken', 'broken'))
      for (const url of urls) await freeAddress(new URL(url).host)
    },
  )

  it('runs all deferred functions if some throw, and reports each error', async () => {
    await using directory = await temporaryDirectory()
    const { errors, logger } = errorLog()
    const failing = (name: string) => named(name, (node) => node.defer(() => Promise.reject(new Error(name))))
    const node = await StorageNode.open({ dataDir: directory.path, logger, modules: [failing('a'), failing('b')] })
    await expect(node.close()).rejects.toEqual(blames('module b', 'failed: b'))
    expect(errors).toEqual([{ error: 'CompositionError: module a: a deferred function failed: a' }])
    await (await StorageNode.open({ dataDir: directory.path })).close()
    const modules = [failing('a'), named('b', fail)]
    expect(await failedRestart({ modules })).toEqual(blames('module b', 'broken'))
  })

  it('runs a function that is deferred after close at once', async () => {
    const node = await open(named('late', (context) => context))
    await node.close()
    let hasRun = false
    node.module<ModuleContext>('late').defer(() => {
      hasRun = true
    })
    expect(hasRun).toBe(true)
  })

  it('rejects contributions that come too late to have an effect', async () => {
    await using node = await open(named('late', (context) => context))
    const late = node.module<ModuleContext>('late')
    expect(() => late.intercept({})).toThrow(blames('module late', 'in setup'))
    expect(() => late.service(customService)).toThrow(blames('module late', 'beforeStart'))
    expect(() => late.onStart(() => {})).toThrow(blames('module late', 'onStart'))
    const early = named('early', (context) => context.beforeStart((store) => store.client))
    expect(await failedRestart({ modules: [early] })).toEqual(blames('store.client', 'onStart'))
  })
})

describe('a wait that never ends', () => {
  function simulated(modules: Module[]) {
    const clock = simulatedClock()
    const parts = { ...simulatedParts(clock, seededRandom(1)), listener: () => ({ address: 'store:1' }) }
    const options: StorageNodeOptions = { config: inMemory, parts, modules }
    return { clock, options }
  }

  it.each(hooks.slice(0, 3))('in %s does not outlast the abort signal', async (hook) => {
    const startup = new AbortController()
    const hang = () => {
      startup.abort()
      return never()
    }
    const { clock, options } = simulated([running('hung', hook, hang)])
    const opening = clock.settle(StorageNode.open({ ...options, signal: startup.signal }), 60_000)
    await expect(opening).rejects.toEqual(blames('module hung', `${hook} hook did not finish`))
    clock.assertIdle()
  })

  it('in onServe does not keep the node from closing', async () => {
    let isHung = false
    const hang = () => {
      isHung = true
      return never()
    }
    const { clock, options } = simulated([running('hung', 'onServe', hang)])
    const node = await StorageNode.open({ ...options, config: { ...inMemory, 'embedded-pd.addr': '127.0.0.1:0' } })
    const serving = node.serve().catch((error: unknown) => error)
    await expect.poll(() => isHung).toBe(true)
    const closing = node.close()
    await clock.advance(node.config['server.graceful-shutdown-timeout'])
    expect(await serving).toEqual(blames('module hung', 'onServe hook did not finish'))
    await closing
    clock.assertIdle()
  })

  it.each([
    ['hangs', never, 'did not finish'],
    ['throws', () => Promise.reject(new ClosedError('file')), 'file'],
  ])('is not caused by a deferred function that %s', async (_, dispose, reason) => {
    const events: string[] = []
    const first = named('first', ({ defer }) => defer(() => events.push('released')))
    const { clock, options } = simulated([first, named('bad', ({ defer }) => defer(dispose))])
    const node = await clock.settle(StorageNode.open(options), 60_000)
    await expect(clock.settle(node.close(), 60_000)).rejects.toEqual(blames('module bad', reason))
    expect(events).toEqual(['released'])
    clock.assertIdle()
  })

  it('is not assumed of a deferred function that ends just after the shutdown timeout', async () => {
    const slow = named('slow', ({ clock, config, defer, onStart }) => {
      const afterMs = config.current['server.graceful-shutdown-timeout'] + 100
      onStart(() => defer(() => new Promise<void>((resolve) => clock.after(afterMs, resolve))))
    })
    const { clock, options } = simulated([slow])
    const node = await clock.settle(StorageNode.open(options), 60_000)
    await clock.settle(node.close(), 60_000)
    clock.assertIdle()
  })

  it('for the other PD members ends with the reason of the abort signal', async () => {
    const startup = new AbortController()
    const join = [await freeAddress(), '127.0.0.1:1', '127.0.0.1:2']
    const config = { ...inMemory, 'embedded-pd.addr': join[0]!, 'embedded-pd.join': join }
    await using pd = await PlacementDriverNode.open({ config, signal: startup.signal })
    const serving = pd.serve()
    startup.abort(new Error('stop'))
    await expect(serving).rejects.toBe(startup.signal.reason)
  })

  it('for PD does not keep the node from closing', async () => {
    await using world = await simulatedNode()
    const methods = ['timestamps', 'storeHeartbeat', 'gcSafePoint', 'putStore', 'store', 'regionByKey'] as const
    for (const name of methods) (world.pd as Record<(typeof methods)[number], unknown> & PlacementDriver)[name] = never
    await world.clock.advance(11 * 60_000)
    await world.settle(world.node.close())
  })

  it('for an external PD ends with the abort signal, and releases the modules', async () => {
    const startup = new AbortController()
    const events: string[] = []
    const modules = [tracing('a', events), named('b', () => startup.abort())]
    const config = { 'pd.endpoints': ['127.0.0.1:1'] }
    expect(await failedRestart({ config, modules, signal: startup.signal })).toBe(startup.signal.reason)
    expect(events).toEqual(startAndStop(['setup a']))
  })
})

describe('interceptors', () => {
  it('wrap commands from every source, with the first module outermost', async () => {
    const events: string[] = []
    const logging = (name: string) =>
      intercepting(name, {
        command:
          (next, { path }) =>
          (request, call) => {
            if (path.endsWith('/RawPut')) events.push(name)
            return next(request, call)
          },
      })
    await using served = await serveTestNode({}, { modules: [logging('outer'), logging('inner')] })
    await served.node.raw.put('embedded', 'v')
    await rawPut(served.store, served.route, 'unary', 'v')
    const value = kvrpcpb.RawPutRequest.create({
      context: served.route.context,
      key: bytes('batch'),
      value: bytes('v'),
    })
    await served.store.batch([{ cmd: { case: 'rawPut', value } }])
    expect(events).toEqual(['outer', 'inner', 'outer', 'inner', 'outer', 'inner'])
  })

  it('wrap the gRPC methods of the store, of modules and of PD, and the HTTP API of PD', async () => {
    const paths = new Set<string>()
    const logging =
      (prefix: string) =>
      (next: MethodBinding): MethodBinding =>
        next.style === 'stream'
          ? next
          : unary(next.method, (request, call) => {
              paths.add(`${prefix} ${next.method.path}`)
              return next.handle(request, call)
            })
    const interceptors = intercepting('interceptors', {
      storeMethod: logging('store'),
      pdMethod: logging('pd'),
      pdHttp: (next) => (request) => (request.path.endsWith('/version') ? textResponse(418, '') : next(request)),
    })
    const service = named('service', (node) => node.service(customService))
    await using served = await serveTestNode({}, { modules: [interceptors, service] })
    await rawPut(served.store, served.route, 'key', 'v')
    expect(await served.store.call(customMethod, { service: 'ab' })).toEqual({ status: 2 })
    expect([...paths]).toEqual(
      expect.arrayContaining(['pd /pdpb.PD/GetMembers', 'store /tikvpb.Tikv/RawPut', `store ${customMethod.path}`]),
    )
    expect((await fetch(`http://${served.endpoints.pd}/pd/api/v1/version`)).status).toBe(418)
    expect((await fetch(`http://${served.endpoints.pd}/pd/api/v1/stores`)).status).toBe(200)
  })

  it('wrap the replicated writes and range destruction', async () => {
    const calls = new Set<PropertyKey>()
    const destroyed: string[] = []
    const interceptors = intercepting('interceptors', {
      kv: (next) => recording(next, calls),
      destroyRange: (next) => (cf, start, end) => {
        destroyed.push(cf)
        return next(cf, start, end)
      },
    })
    await using served = await serveTestNode({}, { modules: [interceptors] })
    await served.node.raw.put('b', 'v')
    expect(calls).toContain('write')
    const range = { context: served.route.context, startKey: bytes('a'), endKey: bytes('c') }
    await served.store.call(tikvMethods.unsafeDestroyRange, kvrpcpb.UnsafeDestroyRangeRequest.create(range))
    expect(destroyed.sort()).toEqual(['default', 'lock', 'write'])
    expect(await served.node.raw.get('b')).toBeUndefined()
  })

  it('keep `this` if they are a class instance', async () => {
    class Counter {
      #count = 0
      kv<T>(next: T): T {
        this.#count++
        return next
      }
      get count() {
        return this.#count
      }
    }
    const counter = new Counter()
    await using node = await open(intercepting('counter', counter))
    await node.raw.put('k', 'v')
    expect(counter.count).toBeGreaterThan(0)
  })

  it('decide up to which timestamp stale reads are served', async () => {
    const safeTs = intercepting('safe-ts', { safeTs: () => () => 100n })
    await using served = await serveTestNode({}, { modules: [safeTs] })
    const context = { ...served.route.context, staleRead: true }
    const read = (version: bigint) =>
      served.store.call(tikvMethods.kvGet, kvrpcpb.GetRequest.create({ context, key: bytes('a'), version }))
    expect(await read(100n)).toMatchObject({ regionError: undefined, notFound: true })
    expect((await read(101n)).regionError?.dataIsNotReady?.safeTs).toBe(100n)
  })
})

describe('services and routes', () => {
  it('serves a service that is added in beforeStart', async () => {
    const service = named('service', (node) => node.beforeStart(() => node.service(customService)))
    await using node = await open(service)
    using client = new RpcClient((await node.serve()).store)
    expect(await client.call(customMethod, { service: 'a' })).toEqual({ status: 1 })
  })

  it('serves each route on its ports, also if it is added later', async () => {
    const routes = routing(
      'routes',
      route('/status'),
      route('/pd-only', { port: 'pd' }),
      route('/all', { port: 'all' }),
    )
    await using served = await serveTestNode(withStatusPort, { modules: [routes, named('late', (node) => node)] })
    const statuses = async (address: string | undefined) => {
      const get = async (path: string) => (await fetch(`http://${address}/${path}`)).status
      return {
        status: await get('status'),
        pdOnly: await get('pd-only'),
        all: await get('all'),
        late: await get('late'),
      }
    }
    expect(await statuses(served.endpoints.status)).toEqual({ status: 200, pdOnly: 404, all: 200, late: 404 })
    expect(await statuses(served.endpoints.pd)).toEqual({ status: 404, pdOnly: 200, all: 200, late: 404 })
    served.node.module<ModuleContext>('late').route(route('/late'))
    expect(await statuses(served.endpoints.status)).toEqual({ status: 200, pdOnly: 404, all: 200, late: 200 })
  })

  it('opens no status port without a route on it', async () => {
    await using node = await open(routing('routes', route('/a', { port: 'pd' })))
    expect((await node.serve()).status).toBeUndefined()
  })

  it.each(['status', 'pd'] as const)(
    'requires the token or a session only for admin routes on the %s port',
    async (port) => {
      const levels: (HttpAccess | undefined)[] = ['anyone', 'scrapers', 'pd-clients', 'admin', undefined]
      const routes = levels.map((access) => route(`/${access}`, { port: 'all', ...(access && { access }) }))
      const modules = [routing('routes', ...routes), named('auth', (node) => node.auth)]
      await using served = await serveTestNode({ ...withStatusPort, 'dashboard.access': 'token' }, { modules })
      const auth = served.node.module<ModuleContext['auth']>('auth')
      const refusals = async (headers: Record<string, string>) => {
        const refused: Record<string, number> = {}
        for (const { path } of routes) {
          const { status } = await fetch(`http://${served.endpoints[port]}${path}`, { headers })
          if (status !== 200) refused[path] = status
        }
        return refused
      }
      expect(auth.isRequired(port)).toBe(true)
      // A route without an access level is for administrators.
      expect(await refusals({}), 'without credentials').toEqual({ '/admin': 401, '/undefined': 401 })
      expect(await refusals({ authorization: `Bearer ${await auth.token()}` }), 'with the token').toEqual({})
      const cookie = (await auth.createSession(await auth.token()))!.split(';')[0]!
      expect(await refusals({ cookie }), 'with a session').toEqual({})
      expect(await auth.createSession('wrong'), 'a wrong token gets no session').toBeUndefined()
    },
  )

  it.each(['first', 'last'])('prefers the more specific route when it comes %s', async (position) => {
    const expected = {
      '/a/b': '/a/b',
      '/a/1/x': '/a/:id/x',
      '/a/1/y': '/a/:id/:name',
      '/a/1': '/a/:id',
      '/a/1/2/3': '/a/*',
      '/z': '/*',
    }
    const modules = Object.values(expected).map((path) => routing(path, route(path, { port: 'pd' })))
    await using node = await open(...(position === 'first' ? modules : modules.reverse()))
    const { pd } = await node.serve()
    for (const [path, pattern] of Object.entries(expected))
      expect(await (await fetch(`http://${pd}${path}`)).text(), path).toBe(pattern)
    expect(await (await fetch(`http://${pd}/pd/api/v1/stores`)).json()).toMatchObject({ count: 1 })
  })

  it('responds with 500 for a route that throws or returns no response', async () => {
    const routes = [
      route('/a', { port: 'pd', handle: fail }),
      route('/b', { port: 'pd', handle: () => 'text' as never }),
    ]
    await using node = await open(routing('routes', ...routes))
    const { pd } = await node.serve()
    for (const { path } of routes) expect((await fetch(`http://${pd}${path}`)).status).toBe(500)
  })
})

describe('config keys of a module', () => {
  const limits = defineModule({
    name: 'limits',
    config: {
      'limits.rate': keyTypes.online(keyTypes.size('1KiB', { min: '1B' }, 'Bytes per second.')),
      'limits.window': keyTypes.duration('1s', '1ms', 'The window of the rate.'),
    },
    setup({ config }) {
      const rates = [config.current['limits.rate']]
      config.onChange((values) => rates.push(values['limits.rate']))
      return rates
    },
  })

  it('are read from the file, changed online and saved, even if another listener throws', async () => {
    await using directory = await temporaryDirectory()
    const configFile = `${directory.path}/config.toml`
    await writeFile(configFile, '[storage]\nengine = "memory"\n[limits]\nrate = "2KiB"\n')
    const modules = [named('broken', (node) => node.config.onChange(fail)), limits]
    const { config } = configSchema(modules).check(readToml(configFile, await readFile(configFile, 'utf8')))
    const { errors, logger } = errorLog()
    await using node = await StorageNode.open({ config, configFile, modules, logger })
    expect(node.config['limits.window']).toBe(1000)
    await node.changeConfig({ 'limits.rate': '4KiB' })
    await expect(node.changeConfig({ 'limits.rate': '0B' })).rejects.toHaveProperty('code', 'SERVER_CONFIG_CHANGE')
    await expect(node.changeConfig({ 'limits.window': '2s' })).rejects.toHaveProperty('code', 'SERVER_CONFIG_CHANGE')
    expect(node.module(limits), 'the rates that the module has seen').toEqual([2048, 4096])
    expect(await readFile(configFile, 'utf8')).toContain('rate = "4KiB"')
    expect(errors).toEqual([{ error: 'Error: broken' }])
    await node.close()
    await expect(node.changeConfig({ 'limits.rate': '8KiB' })).rejects.toBeInstanceOf(ClosedError)
  })

  it('are validated, and unknown without the module', async () => {
    for (const modules of [[limits], []]) {
      const error = await failedRestart({ config: { 'limits.rate': 0 }, modules })
      expect(error).toBeInstanceOf(ConfigValueError)
      expect(error.message).toContain('limits.rate')
    }
  })
})

describe('an invalid composition fails at open, names the module and releases everything', () => {
  const flag = keyTypes.flag(true, 'A flag.')
  const declaring = (name: string, key: string): Module => ({ ...named(name), config: { [key]: flag } })
  const serving = (name: string, methods: MethodBinding[]) => named(name, (node) => node.service(methods))
  const badDefault = { ...named('b'), config: { 'b.count': keyTypes.integer(0, { min: 1, max: 2 }, 'A count.') } }

  it.each<[string, Module[], string, string]>([
    ['a missing dependency', [cdc()], 'cdc', 'resolved-ts, which the node does not have'],
    ['a misordered dependency', [cdc(), resolvedTs()], 'cdc', 'resolved-ts, which must come before it'],
    ['a duplicate module', [named('b'), named('b')], 'b', 'twice'],
    ['a duplicate route', [routing('a', route('/x/:id')), routing('b', route('/x/:name'))], 'b', 'by module a'],
    [
      'a route that overlaps another',
      [routing('a', route('/x', { port: 'pd' })), routing('b', route('/x', { method: 'ALL', port: 'all' }))],
      'b',
      'by module a',
    ],
    ['the route of PD', [routing('b', route('/pd/*', { port: 'pd' }))], 'b', 'by the embedded PD'],
    ['a route of the PD API', [routing('b', route('/pd/api/v1/stores', { port: 'pd' }))], 'b', 'by the embedded PD'],
    [
      'a route with a pattern',
      [routing('a', route('/x/:id{[0-9]{1,9}}')), routing('b', route('/x/:x'))],
      'b',
      'by module a',
    ],
    ['a duplicate gRPC method', [serving('a', customService), serving('b', customService)], 'b', 'by module a'],
    ['a gRPC method of the store', [serving('b', [unary(tikvMethods.rawGet, fail)])], 'b', 'by the store'],
    ['a duplicate config key', [declaring('a', 'x.y'), declaring('b', 'x.y')], 'b', 'x.y'],
    ['a config key of the kernel', [declaring('b', 'server.addr')], 'b', 'server.addr'],
    ['a config key that is a table', [declaring('b', 'storage')], 'b', 'conflicts'],
    ['a config key with an invalid default', [badDefault], 'b', 'b.count'],
    ['an interceptor that returns nothing', [intercepting('b', { kv: (() => {}) as never })], 'b', 'kv interceptor'],
    ['an interceptor that throws', [intercepting('b', { command: fail })], 'b', 'command interceptor'],
  ])('%s', async (_, modules, name, reason) => {
    expect(await failedRestart({ modules })).toEqual(blames(`module ${name}`, reason))
  })

  it('config for an absent module', async () => {
    const failure = await failedRestart({ config: { 'gc.enable': false }, modules: [] })
    expect(failure.message).toMatch(/gc\.enable.*add the module that declares it/)
    expect(await failedRestart({ config: withStatusPort, modules: [] })).toEqual(
      blames('modules', 'server.status-addr'),
    )
  })
})

describe('mistakes in an extension', () => {
  function capturedLog() {
    const lines: string[] = []
    const write = (message: string, fields?: object) => void lines.push(`${message} ${JSON.stringify(fields)}`)
    return { lines, logger: { ...silentLogger(), warn: write, error: write } }
  }

  it.each([
    ['throws', fail, 'broken'],
    ['rejects', async () => fail(), 'broken'],
    ['returns nothing', () => {}, 'no response'],
    ['resolves to nothing', async () => {}, 'no response'],
  ])('logs the module whose command interceptor %s', async (_, mistake, reason) => {
    const { lines, logger } = capturedLog()
    let isBroken = false
    const outer = intercepting('outer', { command: (next) => async (request, call) => next(request, call) })
    const mine = intercepting('mine', {
      command: (next) => (request, call) => {
        if (!isBroken) return next(request, call)
        isBroken = false
        return mistake() as never
      },
    })
    await using served = await serveTestNode({}, { modules: [outer, mine], logger })
    isBroken = true
    await served.node.raw.get('k')
    isBroken = true
    const request = kvrpcpb.RawGetRequest.create({ context: served.route.context, key: bytes('k') })
    const failure = await served.store.failure(tikvMethods.rawGet, tikvMethods.rawGet.request.encode(request))
    expect(failure.code).toBe(rpcStatus.internal)
    const line = expect.stringMatching(new RegExp(`^module mine: .*/RawGet failed .*${reason}`))
    expect(
      lines.filter((each) => each.includes('interceptor')),
      'for the embedded and the gRPC call',
    ).toEqual([line, line])
  })

  it('reserves the paths of PD, and no others', async () => {
    await using pd = await StorageNode.open({ config: inMemory, modules: [named('context', (node) => node)] })
    const paths = pdRoutes(pd.module<ModuleContext>('context').pdLeader() as never).map(({ path }) => path)
    const more = ['/pd/api/v1/admin/log', '/pd/api/v1/leader/resign', '/pd/api/*', '/pd/api/v1/:name']
    expect([...paths, ...more].filter((path) => !shadowsPdApi(path))).toEqual([])
    expect(['/pd/api/v1/debug/pprof/*', '/pd/api/v1/mine/:id', '/*'].filter(shadowsPdApi)).toEqual([])
  })

  it('blames a region observer that throws for stopping the store', async () => {
    const { lines, logger } = capturedLog()
    await using node = await StorageNode.open({ config: inMemory, logger })
    node.store.observe({ onWrite: fail })
    node.raw.put('k', 'v').catch(() => {})
    expect(await node.failed).toMatchObject({ code: 'RAFTSTORE_REGION_OBSERVER', cause: { message: 'broken' } })
    expect(lines).toContainEqual(expect.stringMatching(/has stopped.*a region observer threw: Error: broken/))
    expect(lines.join()).not.toContain('disk')
  })

  it('logs a region observer that rejects, and refuses a misspelt one', async () => {
    const { lines, logger } = capturedLog()
    await using node = await StorageNode.open({ config: inMemory, logger })
    expect(() => node.store.observe({ onwrite: fail } as never)).toThrow(/onwrite.*not a known callback/)
    node.store.observe({ onWrite: async () => fail() })
    await node.raw.put('k', 'v')
    await expect.poll(() => lines).toContainEqual(expect.stringMatching(/region observer rejected.*broken/))
  })

  it.each(['single', 'multi'])('warns once about a failing scheduler in a %s-member PD', async (kind) => {
    const { lines, logger } = capturedLog()
    const address = await freeAddress()
    const config = {
      ...inMemory,
      ...(kind === 'multi' && { 'embedded-pd.addr': address, 'embedded-pd.join': [address] }),
    }
    let runCount = 0
    const plan = () => {
      runCount++
      return fail()
    }
    await using _node = await StorageNode.open({ config, logger, schedulers: [{ name: 'mine', kind: 'leader', plan }] })
    await expect.poll(() => runCount, { timeout: 15_000 }).toBeGreaterThan(1)
    expect(lines.filter((line) => line.startsWith('scheduler failed'))).toEqual([expect.stringMatching(/mine.*broken/)])
  })

  it('names the cdc module when a change feed reaches a store without it', async () => {
    await using node = await open()
    const feed = node.store.client.changes()
    await expect(feed[Symbol.asyncIterator]().next()).rejects.toThrow('does not serve CDC: it needs the `cdc` module')
  })
})

describe('a command of a module', () => {
  const request = kvrpcpb.RawCoprocessorRequest.create({ data: bytes('in') })
  const implementing = (name: string, handlers: Parameters<ModuleContext['commands']>[0]) =>
    named(name, (node) => node.commands(handlers))

  it('is served as a unary call and in BatchCommands, behind the interceptors, with errors in its response', async () => {
    const paths: string[] = []
    const modules = [
      intercepting('watch', {
        command:
          (next, { path }) =>
          (each, call) => {
            paths.push(path)
            return next(each, call)
          },
      }),
      implementing('echo', {
        rawCoprocessor({ data }) {
          if (data.length === 0) throw new ServerIsBusyError('later')
          return kvrpcpb.RawCoprocessorResponse.create({ data })
        },
      }),
    ]
    await using served = await serveTestNode({}, { modules })
    expect((await served.store.call(tikvMethods.rawCoprocessor, request)).data).toEqual(bytes('in'))
    const requests = [request, kvrpcpb.RawCoprocessorRequest.create()]
    const responses = await served.store.batch(requests.map((value) => ({ cmd: { case: 'rawCoprocessor', value } })))
    expect(responses.map(({ cmd }) => cmd?.value)).toMatchObject([
      { data: bytes('in') },
      { error: '', regionError: { serverIsBusy: { reason: 'later' } } },
    ])
    expect(paths).toEqual(new Array(3).fill(tikvMethods.rawCoprocessor.path))
  })

  it('cannot replace a command of the store or of another module, or be added late', async () => {
    const handlers = { rawCoprocessor: () => kvrpcpb.RawCoprocessorResponse.create() }
    await expect(open(implementing('a', { kvGet: fail } as never))).rejects.toThrow(/kvGet/)
    await expect(open(implementing('a', handlers), implementing('b', handlers))).rejects.toThrow(
      /also defined by module a/,
    )
    const late = named('late', (node) => node.onStart(() => node.commands(handlers)))
    await expect(open(late)).rejects.toThrow(/in setup/)
  })
})
