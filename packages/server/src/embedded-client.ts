import {
  type ClientKeyspace,
  type ClientOptions,
  createClient,
  findKeyspace,
  firstKeyFrom,
  type ResolveLocksOptions,
  type ResolveLocksResult,
  type TikvClient,
} from '@stratakv/client'
import {
  type ApiVersionName,
  checkArgument,
  checkNoExtraArguments,
  InProcessServers,
  inProcessRpc,
  is,
  type MethodBinding,
  type PlacementDriver,
  type Random,
  type Region,
  type Rpc,
  StrataError,
  type Timestamp,
} from '@stratakv/core'
import type { RpcFaultInjector } from './service/rpc-fault-injector.ts'
import { type TikvServiceNode, tikvService } from './service/tikv-service.ts'

export interface EmbeddedClientDeps {
  readonly store: TikvServiceNode
  /** Returns the store's current API version. */
  readonly apiVersion: () => ApiVersionName
  /** The store's CDC methods. */
  readonly changeDataMethods: readonly MethodBinding[]
  /** If `undefined`, no faults are injected. */
  readonly rpcFaultInjector: RpcFaultInjector | undefined
  readonly placementDriver: PlacementDriver
  readonly random: Random
  /** Default: `requestSource` is `embedded`. */
  readonly options?: Omit<ClientOptions, 'keyspace'>
  /** The RPC client for other stores. If `undefined`, every address refers to this store. */
  readonly remoteRpc: Rpc | undefined
  /** This store's address as registered in PD. */
  readonly ownAddress: () => string
}

/** The address of this store for the in-process transport. No socket listens there. */
const inProcessAddress = 'in-this-process:0'

/** The keyspace that `node.raw`, `node.txn` and `node.snapshot` use with API V2. It exists in every cluster. */
const defaultKeyspace: ClientKeyspace = { id: 0, name: 'DEFAULT' }

/**
 * The clients behind a node's `raw`, `txn`, `snapshot`, `changes` and `keyspace`. They call the local store in-process,
 * without a socket. Each is created lazily, so a node that only serves remote clients pays nothing for them.
 */
export class EmbeddedClient {
  readonly #deps: EmbeddedClientDeps
  /** Clients by keyspace id. The API V1 client is stored under `undefined`. */
  readonly #clients = new Map<number | undefined, TikvClient>()
  #rpc: Rpc | undefined
  #closing: Promise<void> | undefined

  constructor(deps: EmbeddedClientDeps) {
    this.#deps = deps
  }

  /** Returns the client for the node's current API version. With API V2, it uses the `DEFAULT` keyspace. */
  get(): TikvClient {
    return this.#getClient(this.#deps.apiVersion() === 'V2' ? defaultKeyspace : undefined)
  }

  /** Resolves locks in all keyspaces for GC. It uses the API V1 client, the only one not bound to a keyspace. */
  resolveLocksBefore(safePoint: Timestamp, options: ResolveLocksOptions): Promise<ResolveLocksResult> {
    return this.#getClient(undefined).resolveLocksBefore(safePoint, {}, options)
  }

  /** Like `resolveLocksBefore`, for the key range of one region. */
  resolveRegionLocks({ startKey, endKey }: Region, maxTs: Timestamp, signal: AbortSignal): Promise<ResolveLocksResult> {
    const range = { start: firstKeyFrom(startKey), end: firstKeyFrom(endKey) }
    return this.#getClient(undefined).resolveLocksBefore(maxTs, range, { signal })
  }

  /** @throws KeyspacesDisabledError, KeyspaceNotFoundError, KeyspaceNotEnabledError, or an error of the PD client */
  async keyspace(name: string, ...extraArgs: []): Promise<TikvClient> {
    checkArgument('name', name, is.nonEmptyString)
    checkNoExtraArguments(1, extraArgs)
    const apiVersion = this.#deps.apiVersion()
    if (apiVersion !== 'V2') throw new KeyspacesDisabledError(apiVersion)
    return this.#getClient(await findKeyspace(this.#deps.placementDriver, name))
  }

  /** Aborts in-flight calls, and waits for commits whose second phase has begun. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()))
    await this.#rpc?.close()
  }

  #getClient(keyspace: ClientKeyspace | undefined): TikvClient {
    let client = this.#clients.get(keyspace?.id)
    if (client === undefined) {
      client = this.#create(keyspace)
      this.#clients.set(keyspace?.id, client)
    }
    // A client created after `close` is closed immediately, so that its calls fail with ClosedError.
    if (this.#closing !== undefined) void client.close()
    return client
  }

  #create(keyspace: ClientKeyspace | undefined): TikvClient {
    const { store, placementDriver, random, options } = this.#deps
    const { clock, telemetry } = store
    this.#rpc ??= this.#connect()
    return createClient(
      { rpc: this.#rpc, placementDriver, clock, random, telemetry },
      { requestSource: 'embedded', ...options, keyspace },
    )
  }

  #connect(): Rpc {
    const { store, rpcFaultInjector, changeDataMethods } = this.#deps
    const onUnexpectedError = (path: string, error: unknown) => {
      store.logger.error(`${path} failed unexpectedly`, { error: String(error) })
    }
    const servers = new InProcessServers()
    const methods = [
      ...tikvService({ node: store, transport: 'call', rpcFaultInjector, onUnexpectedError }),
      ...changeDataMethods,
    ]
    servers.serve(inProcessAddress, rpcFaultInjector?.wrapStoreMethods(methods) ?? methods)
    return routeByAddress(inProcessRpc({ clock: store.clock }, servers), this.#deps)
  }
}

/** `node.keyspace` was called, but the node does not use API V2. */
export class KeyspacesDisabledError extends StrataError {
  readonly code = 'SERVER_KEYSPACES_DISABLED'
  readonly apiVersion: ApiVersionName
  constructor(apiVersion: ApiVersionName) {
    super(
      `API ${apiVersion} has no keyspaces: set storage.api-version to 2 in a new cluster, or migrate this one with \`stratakv migrate api-v2\``,
    )
    this.apiVersion = apiVersion
  }
}

/** Routes calls for this store's address to `localRpc`, and all other calls to `remoteRpc`. */
function routeByAddress(localRpc: Rpc, { remoteRpc, ownAddress }: EmbeddedClientDeps): Rpc {
  const isLocal = (address: string) => remoteRpc === undefined || address === ownAddress()
  return {
    supports: localRpc.supports,
    unary: (address, method, request, options) =>
      isLocal(address)
        ? localRpc.unary(inProcessAddress, method, request, options)
        : remoteRpc!.unary(address, method, request, options),
    stream: (address, method, options) =>
      isLocal(address)
        ? localRpc.stream(inProcessAddress, method, options)
        : remoteRpc!.stream(address, method, options),
    close: () => localRpc.close(),
  }
}
