import type { PdHttpClient } from '@stratakv/client/pd-http'
import type {
  ChannelSecurityOptions,
  Clock,
  ClusterRecords,
  ColumnFamily,
  CustomCommand,
  FileSystem,
  HttpHandler,
  HttpRoute,
  KeyRange,
  Kv,
  LogFileOptions,
  Logger,
  LogIndex,
  MaybePromise,
  MemoryTracker,
  MethodBinding,
  PlacementDriver,
  PrometheusTelemetry,
  Random,
  RegionId,
  StoreId,
  StoreStats,
  Timestamp,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { ConfigKeys, ConfigValues } from '../config/key-types.ts'
import type { Config } from '../config/keys.ts'
import type { LiveConfig } from '../config/live-config.ts'
import type { HttpPort } from '../http/port-access.ts'
import type { CommandInterceptor, CommandInterceptors, CustomCommandHandler, OptionalCommands } from './commands.ts'
import type { Store } from './store.ts'

/**
 * An optional feature of a node. A module keeps its state inside `setup`, so one module object can be used by several
 * nodes.
 *
 * @typeParam Api what `setup` returns, and `node.module(name)` gives to the application and to other modules
 */
export interface Module<Api = unknown, Keys extends ConfigKeys = ConfigKeys> {
  /** Unique within a node. It is also the `component` of the module's log messages. */
  readonly name: string
  /** Names of the modules that must come before this one in the list. */
  readonly requires?: readonly string[]
  /** The module's config keys, built with `keyTypes`. They appear in the config file and in `/config`. */
  readonly config?: Keys
  /** Registers the module's routes, interceptors and hooks. Runs before PD and the store open. */
  setup(context: ModuleContext<Keys>): MaybePromise<Api>
}

/**
 * Defines a module, and infers the types of its config values and its API. It returns its argument.
 *
 * @example
 * ```ts
 * import { defaultModules, defineModule, StorageNode } from '@stratakv/server'
 *
 * const uptime = defineModule({
 *   name: 'uptime',
 *   setup({ clock }) {
 *     const startedAt = clock.now()
 *     return { ms: () => clock.now() - startedAt }
 *   },
 * })
 * const modules = [...defaultModules(), uptime]
 * const node = await StorageNode.open({ dataDir: './data', modules })
 * console.log(node.module(uptime).ms())
 * await node.close()
 * ```
 */
export function defineModule<Api, Keys extends ConfigKeys = Record<never, never>>(
  module: Module<Api, Keys>,
): Module<Api, Keys> {
  checkArgument('module', module, is.having({ name: is.nonEmptyString, setup: is.function }))
  return module
}

/** An HTTP route of a module. */
export interface ModuleRoute extends HttpRoute {
  /**
   * The port that serves the route. Default: `status`, which is `server.status-addr`. A node with an external PD has
   * no PD port, and a standalone PD has no status port.
   */
  readonly port?: HttpPort | 'all'
}

/**
 * Wrappers around the steps of a request. Each receives the next handler and returns the handler to use. A wrapper is
 * called when handlers are created and not for each request, but possibly more than once. The interceptor of the first
 * module in the list is the outermost.
 */
export interface Interceptors extends CommandInterceptors {
  /**
   * Wraps each gRPC method of each port, including those that only stores and PD members call. It runs before all other
   * interceptors and before forwarding, and does not see calls from the same process.
   */
  readonly portMethod?: (next: MethodBinding) => MethodBinding
  /** Wraps each HTTP route of each port. It sees the requests that have passed the route's `access`. */
  readonly portRoute?: (next: HttpRoute) => HttpRoute
  /**
   * Wraps each TiKV command that arrives at the store's port. It runs before the other interceptors of commands and before
   * forwarding, so this is where to check the caller's identity. It does not see calls from the same process.
   */
  readonly portCommand?: CommandInterceptor
  /**
   * Wraps each TiKV command that this store executes, whether it arrives as a unary call, in BatchCommands or from the
   * same process. The interceptors of single commands run right after it.
   */
  readonly command?: CommandInterceptor
  /** Wraps each gRPC method that clients call on the store, including streams. It runs before `portCommand`. */
  readonly storeMethod?: (next: MethodBinding) => MethodBinding
  /** Wraps each gRPC method of the embedded PD. */
  readonly pdMethod?: (next: MethodBinding) => MethodBinding
  /** Wraps the HTTP API of the embedded PD. */
  readonly pdHttp?: (next: HttpHandler) => HttpHandler
  /** Wraps the `Kv` through which all commands take snapshots and write. */
  readonly kv?: (next: Kv, storeId: StoreId) => Kv
  /** Wraps the lookup of the highest timestamp at which a replica can serve stale reads. By default it returns 0. */
  readonly safeTs?: (next: SafeTsLookup) => SafeTsLookup
  /** Wraps UnsafeDestroyRange where it bypasses Raft, so that region observers are not notified of it. */
  readonly destroyRange?: (next: DestroyRange) => DestroyRange
  /**
   * Wraps the check whether someone must learn of each key that is deleted in a range. If so, DeleteRange and, with API V2,
   * RawDeleteRange delete the keys one by one. By default it returns false.
   */
  readonly isWatched?: (next: WatchLookup) => WatchLookup
  /** Wraps the source of the optional fields of store heartbeats. The store's own values take precedence. */
  readonly storeStats?: (next: StoreStatsSource) => StoreStatsSource
}

/** Returns fields for the next store heartbeat. Must not throw. */
export type StoreStatsSource = () => Partial<StoreStats>

/** Returns the safe timestamp of a replica that has applied its log up to `appliedIndex`. */
export type SafeTsLookup = (regionId: RegionId, appliedIndex: LogIndex) => Timestamp
/** Takes a range of keys as clients send them. An empty end is unbounded. */
export type WatchLookup = (range: KeyRange) => boolean
/** Deletes the encoded keys in `[start, end)` from one column family of this store. */
export type DestroyRange = (cf: ColumnFamily, start: Uint8Array, end: Uint8Array) => Promise<void>

/** What a node gives to both part factories and modules. */
export interface NodeContext<Values extends Config = Config> {
  readonly config: LiveConfig<Values>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Creates metrics, which the status server exports at `/metrics`. */
  readonly telemetry: PrometheusTelemetry
  /** Collects memory usage by owner, for the status server's `/memory` and the dashboard. */
  readonly memory: MemoryTracker
  /** The node's file system. It is in memory if `storage.engine = "memory"`. */
  readonly fileSystem: FileSystem
  /**
   * Registers a function that releases a resource when the node closes or fails to open. The cleanup functions of the
   * node, its parts and its modules run one at a time, newest first, and `close` waits for each. If the node
   * has already closed, the function runs at once.
   */
  defer(dispose: () => unknown): void
}

/** Authentication between the nodes of a cluster and its administrators. */
export interface ClusterAuth {
  /** Returns the cluster token, for the header `Authorization: Bearer TOKEN`. @throws if PD is unreachable */
  token(): Promise<string>
  /**
   * Returns a `set-cookie` value that authenticates a browser, or `undefined` if `token` is wrong.
   * @throws if PD is unreachable
   */
  createSession(token: string): Promise<string | undefined>
  /** True if this port's routes with `access: 'admin'` require a token or a client certificate. */
  isRequired(port: HttpPort): boolean
  /** TLS options for requests to other nodes. `undefined` without TLS. */
  readonly tls: ChannelSecurityOptions | undefined
}

/**
 * A module's view of its node. The node runs `setup` and then each kind of hook for all modules in list order. If one
 * throws, `open` or `serve` fails. A standalone PD has no store, and so runs only `setup` and `onServe`.
 * Once the node closes or `NodeOptions.signal` aborts, a running hook has `server.graceful-shutdown-timeout` to finish.
 * Each deferred function has 2 s more than that. If it throws or times out, `close` rejects with a `CompositionError`.
 */
export interface ModuleContext<Keys extends ConfigKeys = ConfigKeys> extends NodeContext<Config & ConfigValues<Keys>> {
  /** The node's data directory on `fileSystem`, where a module may keep files. `undefined` for an in-memory node. */
  readonly dataDir: string | undefined
  /** False for a standalone PD. */
  readonly hasStore: boolean
  /** True for a database of `@stratakv/kv`. It opens no ports, so `route` and `command` throw, and `onServe` does not run. */
  readonly isEmbedded: boolean
  /** Aborted as soon as the node starts to close, before any deferred function runs. */
  readonly closing: AbortSignal
  /** PD's HTTP API, whether PD is embedded or external. Usable after `setup`. */
  readonly pdHttp: PdHttpClient
  /** Returns the embedded PD, or `undefined` if PD is external or this PD member is not the leader. */
  pdLeader(): PlacementDriver | undefined
  /** Returns the records that the nodes share through PD. `undefined` until PD is open, or if a custom PD has none. */
  pdRecords(): ClusterRecords | undefined
  readonly auth: ClusterAuth
  /** Returns the API of another module. `undefined` if the node lacks it, or its `setup` has not run yet. */
  module<Api>(name: string): Api | undefined
  /** Adds HTTP routes. @throws CompositionError if the port already has a route with the same method and path */
  route(...routes: readonly ModuleRoute[]): void
  /** Adds gRPC methods to the store's port, in `setup` or `beforeStart`. @throws CompositionError */
  service(methods: readonly MethodBinding[]): void
  /**
   * Implements TiKV commands that the store lacks, such as `coprocessor` or `rawCoprocessor`, in `setup`. They are served as
   * unary calls and in BatchCommands, with the `command` interceptors, the gRPC metrics and the slow log. An error that a
   * handler throws is returned in the response. @throws CompositionError if a command already has a handler
   */
  commands(handlers: OptionalCommands): void
  /** Implements a command that `TikvClient.call` can run, in `setup`. @throws CompositionError if its name is taken */
  command<Input, Output>(
    command: CustomCommand<Input, Output>,
    handle: NoInfer<CustomCommandHandler<Input, Output>>,
  ): void
  /**
   * Declares that this module checks what clients may do, in `setup`. A cluster whose record `accessModeRecord` enforces
   * access control admits only nodes with such a module. @throws CompositionError
   */
  enforceAccess(): void
  /**
   * Turns off what the store does by itself and TiKV leaves to its clients, in `setup`: built-in GC, the check of the safe
   * point, the resolution of abandoned and expired locks, a read's wait for commits in flight, the check of a region-wide
   * KvResolveLock at the primary, and the protection of history from range deletions.
   * @internal
   */
  disableExtensions(): void
  /**
   * Opens a log file with rotation on the operating system's file system. The node closes it.
   * @returns a function that appends text without blocking. What it cannot write is dropped, and counted in the node's log
   * @throws SERVER_LOG_FILE, whose message starts with `configKey`
   */
  openLogFile(options: LogFileOptions & { readonly configKey: string }): (text: string) => void
  /** Adds interceptors, in `setup`. @throws CompositionError */
  intercept(interceptors: Interceptors): void
  /** Runs when the store is open, before it serves any request. Register region observers and services here. */
  beforeStart(hook: (store: Store) => unknown): void
  /** Runs once the store can serve in-process requests. Start background work here. */
  onStart(hook: (store: Store) => unknown): void
  /** Runs when the ports are open. It receives the base URL of each HTTP port, such as `http://127.0.0.1:20180`. */
  onServe(hook: (urls: PortUrls) => unknown): void
}

/** The base URLs of a node's HTTP ports, as clients reach them. */
export type PortUrls = Readonly<Partial<Record<HttpPort, string>>>
