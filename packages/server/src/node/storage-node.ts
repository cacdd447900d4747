import type {
  Bytes,
  Changes,
  ChangesOptions,
  ImportOptions,
  RawClient,
  RunOptions,
  Snapshot,
  SnapshotAtOptions,
  TransactionByMode,
  TransactionMode,
  TxnCallOptions,
} from '@stratakv/client'
import { originOf, withOrigin } from '@stratakv/client/internal'
import type { CustomCommand } from '@stratakv/core'
import { ClosedError, InvalidArgumentError, type PlacementDriver } from '@stratakv/core'
import { checkArgument, inBackground, is } from '@stratakv/core/internal'
import { kernelVariant } from '@stratakv/wasm/internal'
import { withConfigFile } from '../config/config-file.ts'
import type { Config } from '../config/keys.ts'
import type { Module } from '../contracts/module.ts'
import type { EmbeddedClientApi, Store } from '../contracts/store.ts'
import { configSchema } from '../modules/default-modules.ts'
import type { Implementation } from '../parts/implementations.ts'
import { type Parts, partsCheck } from '../parts/parts.ts'
import { type NodeOptions, type NodeRuntime, nodeOptionChecks, withRuntime } from '../runtime/runtime.ts'
import { type AssembledNode, assembleNode, type Endpoints } from './assemble-node.ts'

/** Options of a storage node. */
export interface StorageNodeOptions extends NodeOptions {
  /** The data directory. Overrides `storage.data-dir`. Not allowed with `storage.engine = "memory"`. */
  readonly dataDir?: string
  /**
   * A TOML file to read the configuration from, and to save online changes to. It must exist and have no unknown keys.
   * `config` and `dataDir` override its values, so it is not read at startup if `config` has every key. If omitted, online
   * changes are lost at restart.
   */
  readonly configFile?: string
  /**
   * The API version of a new cluster, if `storage.api-version` is not set. An existing data directory or cluster keeps
   * its version. Default: 2, which separates raw from transactional data, and has TTL and keyspaces. Pass 1 to `serve`
   * TiKV clients with their default settings.
   */
  readonly defaultApiVersion?: 1 | 2
  /** Replaces or wraps parts of the node. All other parts keep their defaults. */
  readonly parts?: Parts
}

const optionsCheck = is.options<StorageNodeOptions>({
  ...nodeOptionChecks,
  dataDir: is.satisfying('a path', (value) => typeof value === 'string' && value !== '' && !value.includes('\0')),
  configFile: is.nonEmptyString,
  defaultApiVersion: is.oneOf(1, 2),
  parts: partsCheck,
})
const optionsObjectCheck = is.satisfying(
  "an object such as { dataDir: './data' }",
  (value) => typeof value === 'object',
)

/**
 * A complete node in this process: a store and, unless `pd.endpoints` is set, an embedded PD. It opens no ports before
 * `serve`, except with `embedded-pd.join`, where the PD members must find each other first.
 *
 * @example
 * ```ts
 * import { StorageNode } from '@stratakv/server'
 *
 * const node = await StorageNode.open({ dataDir: './data' })
 * await node.raw.put('city', 'Ulm')
 * // `await node.serve()` would open the ports for TiKV's clients.
 * await node.close()
 * ```
 */
export class StorageNode implements AsyncDisposable {
  readonly #runtime: NodeRuntime
  readonly #node: AssembledNode
  /** The node's store, with its regions and components. */
  readonly store: Store
  /**
   * Resolves with the cause if the store or its PD member fails, usually because of a disk error. Close the node and
   * check the disk. After a `DiskHangError`, exit the process instead: the node remains the leader of its regions, and
   * `close` would hang.
   */
  readonly failed: Promise<Error>

  private constructor(runtime: NodeRuntime, node: AssembledNode) {
    this.#runtime = runtime
    this.#node = node
    this.store = node.store
    this.failed = node.failed
    withOrigin(this, () => originOf(this.store.client))
  }

  /**
   * Opens the node, creating its data directory if necessary. With `embedded-pd.join`, it also opens the PD port and
   * waits for a PD leader.
   *
   * On failure, everything is closed and the directory is unlocked.
   *
   * @throws {@link InvalidArgumentError} when an option is unknown or invalid
   * @throws {@link ConfigValueError} when a config key is unknown or its value is invalid
   * @throws {@link ConfigError} when `configFile` cannot be read or parsed (SERVER_CONFIG_FILE)
   * @throws {@link CompositionError} when a part, module or scheduler does not fit
   * @throws {@link DataDirectoryInUseError} when another node has the directory open
   * @throws SERVER_JOIN_ADDRESS, SERVER_JOIN_MISSING, SERVER_IO_BACKEND_UNAVAILABLE, SERVER_DATA_DIRECTORY_TOO_NEW,
   * SERVER_FOREIGN_DATA_DIRECTORY, SERVER_MARKER_CORRUPTION, SERVER_ENGINE_MISMATCH, SERVER_DATA_DIRECTORY_INCOMPLETE,
   * SERVER_DATA_DIRECTORY_CLUSTER, SERVER_ENGINE_UNAVAILABLE, SERVER_CLUSTER_API_VERSION, RAFTSTORE_API_VERSION_SWITCH, a
   * typed error of PD, a part or a module, or the reason of `options.signal`
   */
  static async open(options: StorageNodeOptions = {}): Promise<StorageNode> {
    checkArgument('options', options, optionsObjectCheck)
    checkArgument('options', options, optionsCheck)
    const { dataDir, configFile, modules } = options
    const given = { ...options.config, ...(dataDir !== undefined && { 'storage.data-dir': dataDir }) }
    const config = configFile === undefined ? given : await withConfigFile(configFile, configSchema(modules), given)
    if (dataDir !== undefined && config['storage.engine'] === 'memory') {
      const reason = 'cannot be used with the memory engine, which writes nothing to disk'
      throw new InvalidArgumentError('options.dataDir', reason)
    }
    return withRuntime({ ...options, config }, async (runtime) => new StorageNode(runtime, await assembleNode(runtime)))
  }

  /** The engine, file I/O backend and kernels in use, with the reason for any fallback. */
  get implementations(): {
    /** Only the start that creates the data directory can fall back. Later ones use the directory's engine. */
    readonly engine: Implementation<'rocksdb' | 'sqlite' | 'memory' | 'custom'>
    /** A value of `storage.io-backend`, or `memory`. */
    readonly fileIo: Implementation
    /** The build of the WebAssembly kernels for checksums, compression and key encoding. */
    readonly kernels: Implementation<'simd' | 'scalar'>
  } {
    return { engine: this.#node.engineImplementation, fileIo: this.#runtime.fileIo, kernels: kernelVariant() }
  }

  /** The in-process raw (non-transactional) client. */
  get raw(): RawClient {
    return this.store.client.raw
  }

  /**
   * Runs `work` in a transaction in this process, commits it, and returns the result of `work`. After a conflict with
   * another transaction `work` runs again, so it must have no effects outside the transaction.
   * @throws the same errors as `TikvClient.txn`
   */
  txn<T, Mode extends TransactionMode = 'optimistic'>(
    work: (txn: TransactionByMode[Mode]) => Promise<T> | T,
    options?: RunOptions<Mode>,
  ): Promise<T> {
    return this.store.client.txn(work, options)
  }

  /** Writes any number of transactional keys, not atomically. See `TikvClient.import`. */
  import(pairs: Parameters<EmbeddedClientApi['import']>[0], options?: ImportOptions): Promise<number> {
    return this.store.client.import(pairs, options)
  }

  /** Runs a custom command of a module. See `TikvClient.call`. */
  call<Input, Output>(
    command: CustomCommand<Input, Output>,
    key: Bytes,
    input: NoInfer<Input>,
    options?: TxnCallOptions,
  ): Promise<Output> {
    return this.store.client.call(command, key, input, options)
  }

  /** Begins a transaction that the caller commits or rolls back. */
  begin<Mode extends TransactionMode = 'optimistic'>(options?: RunOptions<Mode>): Promise<TransactionByMode[Mode]> {
    return this.store.client.begin(options)
  }

  /** Returns a read-only snapshot at the current or an earlier timestamp. */
  snapshot(options?: SnapshotAtOptions): Promise<Snapshot> {
    return this.store.client.snapshot(options)
  }

  /**
   * Returns a change feed of the writes and deletes on all stores, in commit order. It starts at `options.from`, or at
   * the current time by default. Raw keys are included only with API V2.
   * @throws CompositionError without the `cdc` module, and the same errors as `TikvClient.changes`
   */
  changes(options?: ChangesOptions): Changes {
    this.module('cdc')
    return this.store.client.changes(options)
  }

  /**
   * Returns a client (`raw`, `txn`, `begin`, `snapshot`, `import`, `call` and `changes`) that is scoped to the keyspace `name`. With API
   * V2, the node's own methods use the keyspace `DEFAULT`. Repeated calls with the same name return the same object,
   * which is closed with the node.
   *
   * @throws SERVER_KEYSPACES_DISABLED with API V1, KeyspaceNotFoundError, KeyspaceNotEnabledError, or an error of the PD
   * client
   */
  async keyspace(name: string): Promise<EmbeddedClientApi> {
    return this.store.keyspace(name)
  }

  /**
   * Returns what a module's `setup` returned.
   * @param module the module or its name
   * @throws CompositionError if the node does not have the module
   */
  module<Api>(module: Module<Api> | string): Api {
    return this.#runtime.modules.api(module)
  }

  /** The cluster's PD: the embedded one, or a client for `pd.endpoints`. */
  get placementDriver(): PlacementDriver {
    return this.store.placementDriver
  }

  get clusterId(): bigint {
    return this.store.clusterId
  }

  /** The current configuration, including the keys of the modules. */
  get config(): Config & Readonly<Record<string, unknown>> {
    return this.#runtime.context.config.current
  }

  /**
   * Changes config keys online and saves them to `configFile`. The values have the same format as in the config file.
   * @throws SERVER_CONFIG_CHANGE, in which case nothing has changed, SERVER_CONFIG_NOT_SAVED, ClosedError
   */
  async changeConfig(values: Readonly<Record<string, unknown>>): Promise<void> {
    if (this.#runtime.closing.aborted) throw new ClosedError('storage node')
    return inBackground(() => this.#runtime.context.config.change(values))
  }

  /**
   * Opens the configured ports (store, PD, status) and registers their addresses with PD. Repeated calls return the
   * same addresses. With API V2, clients must name a keyspace, such as `DEFAULT`: see `defaultApiVersion`.
   *
   * @throws SERVER_ADDRESS_IN_USE with the config key, GRPC_LISTEN, SecurityFilesError, ConfigValueError,
   * ClosedError. On failure, the ports are closed again.
   */
  async serve(): Promise<Endpoints> {
    if (this.#runtime.closing.aborted) throw new ClosedError('storage node')
    return inBackground(() => this.#node.serve())
  }

  /**
   * Transfers leaders, stops the modules, lets in-flight calls finish, closes the ports and releases the data
   * directory. Writes that still wait for replication fail with an undetermined outcome after
   * `server.graceful-shutdown-timeout`, or as soon as all of them have lost their quorum. Idempotent.
   * @throws CompositionError if a module's deferred function throws or times out. Everything else is still released.
   */
  close(): Promise<void> {
    return this.#runtime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
