import {
  type ClientKeyspace,
  type ClientOptions,
  createClient,
  KeyRejectedError,
  ProtocolViolationError,
  type TikvClient,
} from '@stratakv/client'
import { findKeyspace, originOf, withOrigin } from '@stratakv/client/internal'
import {
  type ApiVersion,
  type Clock,
  InvalidArgumentError,
  type MethodBinding,
  type PlacementDriver,
  type Random,
  type Rpc,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { assert, checkArgument, errorMessage, inBackground, is } from '@stratakv/core/internal'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { retryLaterError } from '@stratakv/storage'
import type { DecideTxn } from '@stratakv/tikv-service'
import { CompositionError } from '../config/composition-error.ts'
import { ConfigError } from '../config/config-error.ts'
import type { Store } from '../contracts/store.ts'

export interface EmbeddedClientDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  readonly apiVersion: ApiVersion
  /** The RPC client for other stores. */
  readonly remoteRpc: Rpc
}

/** The store that the clients call in-process. */
interface LocalStore {
  readonly store: Store
  /** Creates the store's gRPC methods for in-process calls. */
  methods(): readonly MethodBinding[]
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
  /** This store's address as registered in PD. Calls to it stay in the process. */
  ownAddress: string
  readonly #deps: EmbeddedClientDeps
  /** Clients by keyspace id. The API V1 client is stored under `undefined`. */
  readonly #clients = new Map<number | undefined, TikvClient>()
  readonly #localRpcs: Rpc[] = []
  #local: LocalStore | undefined
  #isEnabled = false
  #closing: Promise<void> | undefined

  constructor(deps: EmbeddedClientDeps, ownAddress: string) {
    this.#deps = deps
    this.ownAddress = ownAddress
  }

  /** Allows `create`. The store itself needs clients, so it is opened after this object. */
  attach(local: LocalStore): void {
    this.#local = local
  }

  /** Allows `get` and `keyspace`. Call it once the modules have added their services. */
  enable(): void {
    this.#isEnabled = true
  }

  /** Returns the client for the node's API version. With API V2, it uses the `DEFAULT` keyspace. */
  get(): TikvClient {
    return this.#getClient(this.#deps.apiVersion.hasKeyspaces ? defaultKeyspace : undefined)
  }

  /** @throws SERVER_KEYSPACES_DISABLED, KeyspaceNotFoundError, KeyspaceNotEnabledError, or an error of the PD client */
  async keyspace(name: string): Promise<TikvClient> {
    checkArgument('name', name, is.nonEmptyString)
    const { apiVersion } = this.#deps
    if (!apiVersion.hasKeyspaces)
      throw new ConfigError(
        'SERVER_KEYSPACES_DISABLED',
        `API ${apiVersion.name} has no keyspaces: set storage.api-version to 2 in a new cluster, and restore a backup into it (docs/guides/api-v2-migration.md)`,
      )
    return this.#getClient(await findKeyspace(this.#deps.placementDriver, name))
  }

  /** See `InternalStore.keyspaceById`. */
  async keyspaceById({ id, name }: ClientKeyspace): Promise<TikvClient> {
    const client = id === defaultKeyspace.id ? this.get() : (this.#clients.get(id) ?? (await this.keyspace(name)))
    if (client === this.#clients.get(id)) return client
    throw new InvalidArgumentError('keyspace_name', `is not the name of keyspace ${id}`)
  }

  /** See `DecideTxn`. It reaches the keys of all keyspaces. */
  async decideTxn(...[lock, signal]: Parameters<DecideTxn>): Promise<Timestamp> {
    try {
      return await this.#getClient(undefined).decideTxn(lock, { signal })
    } catch (error) {
      if (error instanceof KeyRejectedError || error instanceof ProtocolViolationError) throw error
      throw retryLaterError(0, `cannot check the primary of transaction ${lock.lockVersion}: ${errorMessage(error)}`)
    }
  }

  /** Creates a client that the caller closes. */
  create(options: ClientOptions = {}): TikvClient {
    checkArgument('options', options, is.record)
    const local = this.#local
    assert(local !== undefined, 'a client is created before its store has opened')

    const { placementDriver, clock, random, telemetry } = this.#deps
    const deps = { rpc: this.#createRpc(local), placementDriver, clock, random, telemetry }
    const client = createClient(deps, { requestSource: 'embedded', ...options })
    const origin = originOf(client)
    return withOrigin(client, () => ({ ...origin, cluster: { store: local.store } }))
  }

  /** Aborts in-flight calls, and waits for commits whose second phase has begun. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()))
    await Promise.all(this.#localRpcs.map((rpc) => rpc.close()))
  }

  #getClient(keyspace: ClientKeyspace | undefined): TikvClient {
    if (!this.#isEnabled)
      throw new CompositionError('store.client', 'it cannot be used in a beforeStart hook: use it in onStart')
    let client = this.#clients.get(keyspace?.id)
    if (client === undefined) {
      client = this.create({ keyspace })
      this.#clients.set(keyspace?.id, client)
    }
    // A client created after `close` is closed immediately, so that its calls fail with ClosedError.
    if (this.#closing !== undefined) void client.close()
    return client
  }

  /** Routes calls for this store's address to its methods, which are created on the first call. */
  #createRpc({ methods }: LocalStore): Rpc {
    const { clock, remoteRpc } = this.#deps
    const servers = new InProcessServers()
    const localRpc = inProcessRpc({ clock }, servers)
    this.#localRpcs.push(localRpc)

    let isServing = false
    const local = () => {
      if (!isServing)
        servers.serve(
          inProcessAddress,
          inBackground(() => methods()),
        )
      isServing = true
      return localRpc
    }

    return {
      supports: localRpc.supports,
      unary: (address, method, request, options) =>
        address === this.ownAddress
          ? local().unary(inProcessAddress, method, request, options)
          : remoteRpc.unary(address, method, request, options),
      stream: (address, method, options) =>
        address === this.ownAddress
          ? local().stream(inProcessAddress, method, options)
          : remoteRpc.stream(address, method, options),
      close: () => localRpc.close(),
    }
  }
}
