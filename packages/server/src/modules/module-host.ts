import type { HttpRoute, MethodBinding, Timer } from '@stratakv/core'
import { isPromise } from '@stratakv/core'
import type { Check } from '@stratakv/core/internal'
import { checkArgument, customCommandCheck, errorMessage, is, withComponent } from '@stratakv/core/internal'
import { HttpRouter } from '@stratakv/grpc/http-router'
import { type CommandName, commandNames, tikvMethods } from '@stratakv/proto'
import { createRotatingOutput } from '@stratakv/telemetry'
import { type AnyCommand, optionalCommandNames } from '@stratakv/tikv-service'
import { CompositionError, runComponent } from '../config/composition-error.ts'
import type { ConfigKey } from '../config/key-types.ts'
import type { OptionalCommands } from '../contracts/commands.ts'
import type { Interceptors, Module, ModuleContext, ModuleRoute, NodeContext, PortUrls } from '../contracts/module.ts'
import type { Store } from '../contracts/store.ts'
import type { HttpPort } from '../http/port-access.ts'
import { shadowsPdApi } from '../http/reserved-paths.ts'
import { guardCommand } from './command-guard.ts'
import { type BoundCommand, CustomCommandSet } from './custom-command-set.ts'

const keyCheck = is.having<Pick<ConfigKey, 'doc' | 'parse' | 'format'>>({
  doc: is.string,
  parse: is.function,
  format: is.function,
})
const moduleCheck = is.object<Module>({
  name: is.nonEmptyString,
  requires: is.optional(is.arrayOf(is.nonEmptyString)),
  config: is.optional(is.record),
  setup: is.function,
})
const routeCheck = is.object<ModuleRoute>({
  method: is.oneOf('GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'ALL'),
  path: is.satisfying('a path that starts with /', (path) => typeof path === 'string' && path.startsWith('/')),
  access: is.optional(is.oneOf('anyone', 'scrapers', 'pd-clients', 'admin')),
  port: is.optional(is.oneOf('status', 'pd', 'all')),
  handle: is.function,
})
const methodsCheck = is.arrayOf(
  is.having({
    style: is.oneOf('unary', 'stream'),
    method: is.having({ path: is.nonEmptyString }),
    handle: is.function,
  }),
)
const commandsCheck = is.options<Record<string, unknown>>(
  Object.fromEntries(optionalCommandNames.map((name) => [name, is.function])),
)
const interceptorsCheck = is.options<Interceptors>({
  ...(Object.fromEntries(commandNames.map((name) => [name, is.function])) as Record<CommandName, Check>),
  portCommand: is.function,
  portMethod: is.function,
  portRoute: is.function,
  command: is.function,
  storeMethod: is.function,
  pdMethod: is.function,
  pdHttp: is.function,
  kv: is.function,
  safeTs: is.function,
  destroyRange: is.function,
  isWatched: is.function,
  storeStats: is.function,
})
const logFileCheck = is.object<Parameters<ModuleContext['openLogFile']>[0]>({
  path: is.nonEmptyString,
  configKey: is.nonEmptyString,
  maxSizeBytes: is.integer(0),
  maxDays: is.integer(0),
  maxBackupCount: is.integer(0),
})

/** Validates a list of modules and their dependencies. @throws InvalidArgumentError, CompositionError */
export function checkModules(modules: readonly Module[]): void {
  checkArgument('modules', modules, is.arrayOf(moduleCheck))
  const names = modules.map(({ name }) => name)
  for (const [index, { name, requires = [], config = {} }] of modules.entries()) {
    const component = `module ${name}`
    if (names.indexOf(name) !== index) throw new CompositionError(component, 'it is listed twice')
    for (const [key, definition] of Object.entries(config)) {
      checkArgument(`${component}: config key ${key}`, definition, keyCheck)
      try {
        definition.parse(key, definition.format(definition.default))
      } catch (cause) {
        throw new CompositionError(component, `its config key ${key} rejects its own default`, { cause })
      }
    }
    for (const required of requires) {
      if (names.slice(0, index).includes(required)) continue
      const problem = names.includes(required) ? 'must come before it in `modules`' : 'the node does not have'
      throw new CompositionError(component, `it requires the module ${required}, which ${problem}`)
    }
  }
}

interface HookArguments {
  readonly beforeStart: Store
  readonly onStart: Store
  readonly onServe: PortUrls
}
type HookName = keyof HookArguments
type Contributions =
  | 'module'
  | 'route'
  | 'service'
  | 'commands'
  | 'command'
  | 'enforceAccess'
  | 'disableExtensions'
  | 'openLogFile'
  | 'intercept'
  | HookName
type CommandInterceptorName = 'portCommand' | 'command' | CommandName
type Intercepted<Name extends keyof Interceptors> = Parameters<NonNullable<Interceptors[Name]>>
type HostDeps = Pick<NodeContext, 'clock' | 'config' | 'logger'> & { readonly startupSignal: AbortSignal }

/** A deferred function may wait for a write that fails only at the shutdown timeout, so it needs time beyond that. */
const cleanupGraceMs = 2000

/** Runs the modules of a node, and collects what they contribute. */
export class ModuleHost {
  readonly #modules: readonly Module[]
  readonly #deps: HostDeps
  readonly #apis = new Map<string, unknown>()
  readonly #interceptors: { readonly module: string; readonly interceptors: Interceptors }[] = []
  /** The hooks that have not run yet. An entry is deleted when its hooks have run. */
  readonly #hooks = new Map<HookName, { readonly owner: string; readonly hook: (argument: never) => unknown }[]>([
    ['beforeStart', []],
    ['onStart', []],
    ['onServe', []],
  ])
  /** The owner of each HTTP route and gRPC method. */
  readonly #owners = new Map<string, string>()
  readonly #routes: Record<HttpPort, HttpRoute[]> = { status: [], pd: [] }
  readonly #routers = new Map<HttpPort, HttpRouter>()
  readonly #methods: MethodBinding[] = []
  /** The TiKV commands of the modules. */
  readonly commands: OptionalCommands = {}
  readonly customCommands = new CustomCommandSet()
  /** True if a module has called `enforceAccess`. */
  enforcesAccess = false
  /** False if a module has called `disableExtensions`. */
  hasExtensions = true
  #isSetUp = false

  constructor(modules: readonly Module[], deps: HostDeps) {
    this.#modules = [...modules]
    this.#deps = deps
  }

  /** The gRPC methods of the modules. */
  get methods(): readonly MethodBinding[] {
    return this.#methods
  }

  has(name: string): boolean {
    return this.#modules.some((module) => module.name === name)
  }

  /** @throws CompositionError if the node does not have the module */
  api<Api>(module: Module<Api> | string): Api {
    checkArgument('module', module, is.anyOf(is.string, moduleCheck))
    const name = typeof module === 'string' ? module : module.name
    if (!this.has(name)) throw new CompositionError(`module ${name}`, 'the node was opened without it')
    return this.#apis.get(name) as Api
  }

  async setUp(shared: Omit<ModuleContext, Contributions>): Promise<void> {
    for (const module of this.#modules) {
      const owner = `module ${module.name}`
      const defer: ModuleContext['defer'] = (dispose) => {
        checkArgument(`${owner}: dispose`, dispose, is.function)
        shared.defer(() => this.#release(owner, dispose))
      }
      const logger = withComponent(shared.logger, module.name)
      const context = { ...shared, logger, defer, ...this.#contributions(module.name, defer, shared.isEmbedded) }
      this.#apis.set(module.name, await this.#runHook(owner, 'setup', () => module.setup(context)))
    }
    this.#isSetUp = true
  }

  async run<Name extends HookName>(name: Name, argument: HookArguments[Name]): Promise<void> {
    for (const { owner, hook } of this.#hooks.get(name) ?? [])
      await this.#runHook(owner, name, () => hook(argument as never))
    this.#hooks.delete(name)
  }

  /** Runs a hook. Once startup is aborted, the hook gets a timeout, so that it cannot keep the node from closing. */
  #runHook<T>(owner: string, name: string, hook: () => T | Promise<T>): Promise<T> {
    const { clock, config, startupSignal } = this.#deps
    let timer: Timer | undefined
    let startTimer = () => {}
    const timeout = new Promise<never>((_, reject) => {
      const reason = `its ${name} hook did not finish within server.graceful-shutdown-timeout after startup was aborted`
      startTimer = () => {
        timer = clock.after(config.current['server.graceful-shutdown-timeout'], () =>
          reject(new CompositionError(owner, reason)),
        )
      }
    })
    if (startupSignal.aborted) startTimer()
    else startupSignal.addEventListener('abort', startTimer)
    return Promise.race([runComponent(owner, hook), timeout]).finally(() => {
      timer?.cancel()
      startupSignal.removeEventListener('abort', startTimer)
    })
  }

  async #release(owner: string, dispose: () => unknown): Promise<void> {
    const { clock, config } = this.#deps
    let timer: Timer | undefined
    const timeout = new Promise<never>((_, reject) => {
      const afterMs = config.current['server.graceful-shutdown-timeout'] + cleanupGraceMs
      timer = clock.after(afterMs, () => reject(new Error('it did not finish within server.graceful-shutdown-timeout')))
    })
    try {
      await Promise.race([dispose(), timeout])
    } catch (cause) {
      const reason = errorMessage(cause)
      throw new CompositionError(owner, `a deferred function failed: ${reason}`, { cause })
    } finally {
      timer?.cancel()
    }
  }

  /** Wraps `base` in all interceptors of one kind. @throws CompositionError */
  intercept<Name extends Exclude<keyof Interceptors, CommandInterceptorName>, Base extends Intercepted<Name>[0]>(
    name: Name,
    base: Base,
    detail?: Intercepted<Name>[1],
  ): Base {
    return this.#wrappers([name], detail).reduceRight((next, { wrap }) => wrap(next), base)
  }

  /** Wraps the handler of the command `name` in the interceptors of these kinds. @throws CompositionError */
  interceptCommand(kinds: readonly CommandInterceptorName[], base: AnyCommand, name: CommandName): AnyCommand {
    const { logger } = this.#deps
    return this.#wrappers(kinds, tikvMethods[name]).reduceRight(
      (next, { module, wrap }) => guardCommand({ logger, module, name }, next, wrap),
      base,
    )
  }

  hasInterceptors(...kinds: readonly (keyof Interceptors)[]): boolean {
    return this.#wrappers(kinds, undefined).length > 0
  }

  /** The interceptors of these kinds, outermost first. */
  #wrappers(kinds: readonly (keyof Interceptors)[], detail: unknown) {
    return this.#interceptors.flatMap(({ module, interceptors }) =>
      kinds
        .filter((kind) => interceptors[kind] !== undefined)
        .map((kind) => {
          const owner = `module ${module}`
          const wrap = <T>(inner: T): T => {
            let wrapped: unknown
            try {
              wrapped = Reflect.apply(interceptors[kind]!, interceptors, [inner, detail])
            } catch (cause) {
              throw new CompositionError(owner, `its ${kind} interceptor failed: ${String(cause)}`, { cause })
            }
            if (typeof wrapped === typeof inner && wrapped !== null && !isPromise(wrapped)) return wrapped as T
            throw new CompositionError(owner, `its ${kind} interceptor must return \`next\` or a replacement for it`)
          }
          return { module, wrap }
        }),
    )
  }

  /** Records the owner of gRPC methods. @throws CompositionError if one of them already has an owner */
  claimMethods(owner: string, methods: readonly MethodBinding[]): void {
    for (const { method } of methods) this.#claim(owner, `gRPC method ${method.path}`)
  }

  addRoute(owner: string, route: ModuleRoute): void {
    checkArgument(`${owner}: route`, route, routeCheck)
    const { port = 'status', method, path } = route
    if (port !== 'status' && owner.startsWith('module ') && shadowsPdApi(path))
      throw new CompositionError(owner, `the route ${path} overlaps paths that are defined by the embedded PD`)
    for (const each of port === 'all' ? (['status', 'pd'] as const) : [port]) {
      // Routes that differ only in the names or patterns of their parameters compete for the same requests.
      for (const claimed of method === 'ALL' ? ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] : [method])
        this.#claim(
          owner,
          `route ${claimed} ${path.replace(/:\w+(\{.*?\}(?=\??(\/|$)))?/g, ':name')} on the ${each} port`,
        )
      this.#routes[each].push({ ...route, handle: route.handle.bind(route) })
      this.#routers.delete(each)
    }
  }

  hasRoutes(port: HttpPort): boolean {
    return this.#routes[port].length > 0
  }

  /** Returns a port's router, in which a more specific route takes precedence regardless of the order of modules. */
  router(port: HttpPort): HttpRouter {
    let router = this.#routers.get(port)
    if (router === undefined) {
      const fixedPrefixLength = ({ path }: HttpRoute) =>
        /[:*]/.test(path) ? path.search(/[:*]/) : Number.MAX_SAFE_INTEGER
      // After the same fixed prefix, a literal segment precedes a parameter, and a parameter precedes a wildcard.
      const rank = ({ path }: HttpRoute) =>
        path.replace(/[^/]+/g, (name) => (name.includes('*') ? '2' : name[0] === ':' ? '1' : '0'))
      const compare = (left: HttpRoute, right: HttpRoute) =>
        fixedPrefixLength(right) - fixedPrefixLength(left) || rank(left).localeCompare(rank(right), 'en')
      router = new HttpRouter(this.#routes[port].toSorted(compare).map((route) => this.intercept('portRoute', route)))
      this.#routers.set(port, router)
    }
    return router
  }

  #claim(owner: string, resource: string): void {
    const previous = this.#owners.get(resource)
    if (previous !== undefined) {
      // The runtime claims its routes and methods after the modules, but a conflict with it is the module's fault.
      const [atFault, other] = /^(module|part) /.test(owner) ? [owner, previous] : [previous, owner]
      throw new CompositionError(atFault, `the ${resource} is also defined by ${other}`)
    }
    this.#owners.set(resource, owner)
  }

  #contributions(
    module: string,
    defer: ModuleContext['defer'],
    isEmbedded: boolean,
  ): Pick<ModuleContext, Contributions> {
    const owner = `module ${module}`
    const checkInSetup = (name: string) => {
      if (this.#isSetUp) throw new CompositionError(owner, `it must call ${name}() in setup()`)
    }
    const checkCallable = (name: string) => {
      if (isEmbedded)
        throw new CompositionError(
          owner,
          `nobody can call a ${name} of an embedded database. Skip ${name}() if isEmbedded is true, or pass a StorageNode to open`,
        )
    }
    const addHook = (name: HookName) => (hook: (argument: never) => unknown) => {
      checkArgument(`${owner}: ${name} hook`, hook, is.function)
      const hooks = this.#hooks.get(name)
      if (hooks === undefined)
        throw new CompositionError(owner, `it called ${name} too late: the hooks of that kind have already run`)
      hooks.push({ owner, hook })
    }

    return {
      module: <Api>(name: string) => {
        checkArgument(`${owner}: name`, name, is.string)
        return this.#apis.get(name) as Api | undefined
      },
      route: (...routes) => {
        checkCallable('route')
        for (const route of routes) this.addRoute(owner, route)
      },
      service: (methods) => {
        checkArgument(`${owner}: methods`, methods, methodsCheck)
        if (!this.#hooks.has('beforeStart'))
          throw new CompositionError(owner, 'it must call service() in setup() or in a beforeStart hook')
        // As a plain method, a command would bypass its interceptors, and with them access control.
        const command = optionalCommandNames.find((name) =>
          methods.some(({ method }) => method.path === tikvMethods[name].path),
        )
        if (command !== undefined) throw new CompositionError(owner, `it must implement ${command} with commands()`)
        this.claimMethods(owner, methods)
        this.#methods.push(...methods)
      },
      commands: (handlers) => {
        checkArgument(`${owner}: commands`, handlers, is.plainObject)
        checkArgument(`${owner}: commands`, handlers, commandsCheck)
        checkInSetup('commands')
        for (const [name, handle] of Object.entries(handlers)) {
          if (handle === undefined) continue
          this.#claim(owner, `command ${name}`)
          Object.assign(this.commands, { [name]: handle })
        }
      },
      command: (command, handle) => {
        checkArgument(`${owner}: command`, command, customCommandCheck)
        checkArgument(`${owner}: handle`, handle, is.function)
        checkInSetup('command')
        checkCallable('command')
        this.#claim(owner, `custom command ${command.name}`)
        this.customCommands.set(command.name, { command, handle } as BoundCommand)
      },
      enforceAccess: () => {
        checkInSetup('enforceAccess')
        this.enforcesAccess = true
      },
      disableExtensions: () => {
        checkInSetup('disableExtensions')
        this.hasExtensions = false
      },
      openLogFile: (options) => {
        checkArgument(`${owner}: options`, options, logFileCheck)
        const { clock, logger } = this.#deps
        const onDropped = (count: number) => logger.error('log lines were dropped', { path: options.path, count })
        const output = createRotatingOutput({ clock, onDropped }, options)
        defer(() => output.close())
        return (text) => output.write(text)
      },
      intercept: (interceptors) => {
        checkArgument(`${owner}: interceptors`, interceptors, is.record)
        checkArgument(`${owner}: interceptors`, interceptors, interceptorsCheck)
        checkInSetup('intercept')
        this.#interceptors.push({ module, interceptors })
      },
      beforeStart: addHook('beforeStart'),
      onStart: addHook('onStart'),
      onServe: addHook('onServe'),
    }
  }
}
