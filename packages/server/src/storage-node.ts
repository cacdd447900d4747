import type {
  Changes,
  ChangesOptions,
  RawClient,
  RunOptions,
  Snapshot,
  SnapshotAtOptions,
  TransactionByMode,
  TransactionMode,
} from '@stratakv/client'
import {
  type Check,
  ClosedError,
  checkArgument,
  checkNoExtraArguments,
  InvalidArgumentError,
  is,
  type KvEngine,
  type MethodBinding,
  MiB,
  type PlacementDriver,
  type RaftLogEngine,
  type Random,
  type Rpc,
  randomBelow,
  type StoreId,
  systemClock,
  systemRandom,
  type Telemetry,
} from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import type { Storage } from '@stratakv/storage'
import { composeNode } from './compose-node.ts'
import type { ComposedNode, EmbeddedClientApi } from './composed-node.ts'
import { isLoopback } from './config/addresses.ts'
import { createConfigFileLoader, createConfigFileSaver } from './config/config-file.ts'
import { resolveNodeConfig } from './config/join-list.ts'
import type { Config } from './config/keys.ts'
import {
  type DataDirectory,
  engineDirectory,
  openDataDirectory,
  placementDriverDirectory,
  raftLogDirectory,
} from './data-directory/data-directory.ts'
import { type DiskWatchdog, watchDisks } from './disk-watchdog.ts'
import { FaultsDisabledError, FaultsExposedError } from './faults/errors.ts'
import { type FaultOptions, type Faults, NodeFaults } from './faults/node-faults.ts'
import { type Logger, silentLogger, validLogger, withComponent } from './log/logger.ts'
import { createLoopDelayMonitor } from './loop-delay.ts'
import { type NodeFileSystem, openNodeFileSystem } from './node-file-system.ts'
import type { NodeIdentity } from './node-parts.ts'
import { type NodePlacementDriver, openNodePd } from './node-pd.ts'
import { formatActivity, type NodeProfiler, openNodeProfiler } from './node-profiler.ts'
import { clientTlsOptions } from './node-security.ts'
import { type Endpoints, type ServedNode, serveNode } from './node-server.ts'
import type { RaftLogDeps } from './open-raft-log.ts'
import { type PrometheusTelemetry, prometheusTelemetry } from './prometheus-telemetry.ts'
import { faultableMethods } from './service/rpc-fault-injector.ts'
import { type ShutdownStep, shutDown } from './shutdown.ts'
import { createStoreTransport } from './store-transport.ts'
import { productVersion } from './version.ts'

export interface StorageNodeOptions {
  /** The data directory. Overrides `storage.data-dir`. Not allowed with `storage.engine = "memory"`. */
  readonly dataDir?: string
  /**
   * Omitted keys have their defaults. Sizes are in bytes, durations in milliseconds. Use `checkConfig` to parse a
   * file's values.
   */
  readonly config?: Partial<Config>
  /**
   * The TOML file that `config` was read from. Changes made with `POST /config` are saved to it. If omitted, they are
   * lost at restart.
   */
  readonly configFile?: string
  readonly logger?: Logger
  /** Aborts `open` while it waits for PD at `pd.endpoints`. Without a signal, `open` waits indefinitely. */
  readonly signal?: AbortSignal
  /**
   * Adds process metrics (CPU, memory, event loop, garbage collection) to the node's metrics. Default: false. Set it
   * only if the process is dedicated to this node: an embedding application usually exports its own process metrics,
   * and collection continues until the process exits.
   */
  readonly processMetrics?: boolean
  /**
   * Enables continuous CPU and heap profiling, as configured by `continuous-profiling.*`. Default: false. Profiles
   * cover the whole process, so enable it on at most one node. Other nodes in the process can pass the profiling node
   * here, so that their profile endpoints direct users to it.
   */
  readonly profiling?: boolean | StorageNode
  /**
   * Enables fault injection for tests: see {@link StorageNode.faults}. If omitted, there is no overhead. There is
   * deliberately no config key for it, so a config file cannot enable it by mistake.
   */
  readonly faults?: FaultOptions
}

const optionsCheck: Check = is.options<StorageNodeOptions>({
  dataDir: is.satisfying('a path', (value) => typeof value === 'string' && value !== '' && !value.includes('\0')),
  config: is.record,
  configFile: is.nonEmptyString,
  logger: validLogger,
  signal: is.abortSignal,
  processMetrics: is.boolean,
  profiling: is.satisfying(
    'a boolean or a StorageNode',
    (value) => typeof value === 'boolean' || value instanceof StorageNode,
  ),
  faults: is.options<FaultOptions>({ seed: is.integer(0), exposed: is.boolean }),
})

const optionsObjectCheck = is.satisfying(
  "an object such as { dataDir: './data' }",
  (value) => typeof value === 'object',
)

interface NodeResources {
  readonly node: ComposedNode
  readonly placementDriver: NodePlacementDriver
  readonly rpc: Rpc
  /** Methods that other stores call on this one. */
  readonly storeMethods: readonly MethodBinding[]
  readonly directory: DataDirectory | undefined
  readonly disk: NodeFileSystem
  readonly watchdog: DiskWatchdog | undefined
  readonly telemetry: PrometheusTelemetry
  readonly faults: NodeFaults | undefined
  readonly profiler: NodeProfiler | undefined
  /** The store that records this process's profiles, if it is not this one. */
  readonly profilingStoreId: StoreId | undefined
}

/**
 * A complete node in this process: a store and, unless `pd.endpoints` is set, an embedded PD. It opens no ports before `serve`,
 * except with `embedded-pd.join`, where the PD members must find each other first.
 *
 * @example
 * await using node = await StorageNode.open({ dataDir: './data' })
 * const { pd } = await node.serve()
 */
export class StorageNode implements AsyncDisposable {
  readonly #resources: NodeResources
  #served: Promise<ServedNode> | undefined
  #closing: Promise<void> | undefined

  private constructor(resources: NodeResources) {
    this.#resources = resources
  }

  /**
   * Opens the node, creating its data directory if necessary. With `embedded-pd.join`, it also opens the PD port and
   * waits for a PD leader.
   *
   * @throws InvalidArgumentError, ConfigValueError, JoinAddressError, MissingJoinConfigError, IoBackendUnavailableError,
   * DataDirectoryInUseError, DataDirectoryTooNewError, ForeignDataDirectoryError, MarkerCorruptionError,
   * EngineMismatchError, DataDirectoryIncompleteError, DataDirectoryClusterMismatchError, FaultsExposedError, or an error of
   * the engine, PD or composeNode. On failure, everything is closed and the directory is unlocked.
   */
  static async open(options: StorageNodeOptions = {}, ...extraArgs: []): Promise<StorageNode> {
    checkArgument('options', options, optionsObjectCheck)
    checkArgument('options', options, optionsCheck)
    checkNoExtraArguments(1, extraArgs)
    const overrides = options.dataDir === undefined ? {} : { 'storage.data-dir': options.dataDir }
    const config = await resolveNodeConfig({ ...options.config, ...overrides })
    if (options.dataDir !== undefined && config['storage.engine'] === 'memory') {
      throw new InvalidArgumentError(
        'options.dataDir',
        'cannot be used with the memory engine, which writes nothing to disk',
      )
    }
    const logger = options.logger ?? silentLogger()
    const clock = systemClock()
    const random = systemRandom()
    const telemetry = prometheusTelemetry({ clock }, { processMetrics: options.processMetrics ?? false })
    const faults = openFaults(options.faults, { random, telemetry, logger: withComponent(logger, 'faults') }, config)
    const isMemory = config['storage.engine'] === 'memory'
    const disk = isMemory
      ? createMemoryFileSystem(random)
      : await openNodeFileSystem(config['storage.io-backend'], { logger })
    const { fs } = disk
    const cleanupSteps: ShutdownStep[] = [() => disk.close()]
    try {
      const directory = isMemory
        ? undefined
        : await openDataDirectory(
            { fs, logger },
            {
              path: config['storage.data-dir'],
              engine: config['storage.engine'],
              version: productVersion,
              raftEnginePath: config['raft-engine.dir'],
              usesExternalPd: config['pd.endpoints'].length > 0,
              isMultiMemberPd: config['embedded-pd.join'].length > 0,
            },
          )
      if (directory !== undefined) cleanupSteps.push(() => directory.release())
      const rpc = grpcRpc({ clock, random }, { ...clientTlsOptions(config) })
      cleanupSteps.push(() => rpc.close())
      let profiler: NodeProfiler | undefined
      const placementDriver = await openNodePd(
        { fs, clock, random, telemetry, rpc, logger, profiler: () => profiler },
        directory,
        config,
        options.signal,
      )
      cleanupSteps.push(() => placementDriver.close())
      let storeMethods: readonly MethodBinding[] = []
      const createTransport = (self: NodeIdentity) => {
        const created = createStoreTransport(
          { rpc, clock, random, logger: withComponent(logger, 'transport'), placementDriver: placementDriver.api },
          self,
          config,
        )
        storeMethods = created.methods
        return created
      }
      const { engine, logEngine } = await openEngines(
        { fs, clock, telemetry, logger: withComponent(logger, 'engine') },
        directory,
        config,
      )
      const node = await placementDriver.withStartupRetries(() =>
        composeNode(
          {
            engine,
            ...(logEngine === undefined ? {} : { logEngine }),
            ...(directory === undefined ? {} : { snapshots: { fileSystem: fs, directory: directory.snapshotPath } }),
            faults,
            placementDriver: placementDriver.api,
            records: placementDriver.records,
            transport: createTransport,
            rpc,
            clock,
            random,
            // All requests of one event-loop iteration share one log write and one message per follower.
            schedule: (poll) => void setImmediate(poll),
            telemetry,
            logger,
            openLoopDelay: createLoopDelayMonitor,
            ...(options.configFile === undefined
              ? {}
              : {
                  saveConfig: createConfigFileSaver(options.configFile),
                  loadConfig: createConfigFileLoader(options.configFile),
                }),
            ...(directory === undefined ? {} : { diskSpace: () => fs.diskSpace(directory.path) }),
            logAvailableBytes: directory && logAvailableBytes(fs, config),
          },
          config,
        ),
      )
      cleanupSteps.push(() => node.close())
      const pdDirectory = config['pd.endpoints'].length > 0 ? [] : [placementDriverDirectory]
      await directory?.bindToCluster(node.clusterId, [engineDirectory, ...pdDirectory, raftLogDirectory(config)])
      const { profiling } = options
      const profilingStoreId = profiling instanceof StorageNode ? profiling.#resources.node.storeId : undefined
      profiler =
        profiling === true
          ? openNodeProfiler(
              {
                fs,
                clock,
                random,
                telemetry,
                logger: withComponent(logger, 'profiler'),
                config: node.liveConfig,
                describeActivity: () => formatActivity(node),
              },
              directory?.profilesPath,
            )
          : undefined
      const logDirectories =
        config['raft-engine.enable'] && config['raft-engine.dir'] ? [config['raft-engine.dir']] : []
      const watchdog =
        directory &&
        watchDisks({ fs, clock }, [directory.snapshotPath, ...logDirectories], config['raftstore.disk-hang-timeout'])
      return new StorageNode({
        node,
        placementDriver,
        rpc,
        storeMethods,
        directory,
        disk,
        watchdog,
        telemetry,
        faults,
        profiler,
        profilingStoreId,
      })
    } catch (error) {
      // Cleanup errors are only logged, so that they do not mask the original error.
      await shutDown(cleanupSteps.reverse()).catch((failure) => {
        logger.error('cleanup after a failed start also failed', { error: String(failure) })
      })
      throw error
    }
  }

  /** The in-process raw (non-transactional) client. */
  get raw(): RawClient {
    return this.#resources.node.raw
  }

  /**
   * Runs `work` in a transaction in this process, commits it, and returns the result of `work`. After a conflict with
   * another transaction `work` runs again, so it must have no effects outside the transaction. @throws the same errors
   * as `TikvClient.txn`
   */
  txn<T, Mode extends TransactionMode = 'optimistic'>(
    work: (txn: TransactionByMode[Mode]) => Promise<T> | T,
    options?: RunOptions<Mode>,
    ...extraArgs: []
  ): Promise<T> {
    return this.#resources.node.txn(work, options, ...extraArgs)
  }

  /** Begins a transaction that the caller commits or rolls back. */
  begin<Mode extends TransactionMode = 'optimistic'>(
    options?: RunOptions<Mode>,
    ...extraArgs: []
  ): Promise<TransactionByMode[Mode]> {
    return this.#resources.node.begin(options, ...extraArgs)
  }

  /** Returns a read-only snapshot at the current or an earlier timestamp. */
  snapshot(options?: SnapshotAtOptions, ...extraArgs: []): Promise<Snapshot> {
    return this.#resources.node.snapshot(options, ...extraArgs)
  }

  /**
   * Returns a change feed of the writes and deletes on all stores, in commit order. It starts at `options.from`, or at
   * the current time by default. Raw keys are included only with API V2.
   * @throws the same errors as `TikvClient.changes`
   */
  changes(options?: ChangesOptions, ...extraArgs: []): Changes {
    return this.#resources.node.changes(options, ...extraArgs)
  }

  /**
   * Returns a client (`raw`, `txn`, `begin`, `snapshot` and `changes`) that is scoped to the keyspace `name`. With API
   * V2, the node's own methods use the keyspace `DEFAULT`. Repeated calls with the same name return the same object,
   * which is closed with the node.
   *
   * @throws KeyspacesDisabledError with API V1, KeyspaceNotFoundError, KeyspaceNotEnabledError, or an error of the PD
   * client
   */
  keyspace(name: string, ...extraArgs: []): Promise<EmbeddedClientApi> {
    return this.#resources.node.keyspace(name, ...extraArgs)
  }

  /**
   * Resolves with the cause if the store or its PD member fails, usually because of a disk error. Close the node and
   * check the disk. After a `DiskHangError`, exit the process instead: the node remains the leader of its regions, and
   * `close` would hang.
   */
  get failed(): Promise<Error> {
    const { node, placementDriver, watchdog } = this.#resources
    return Promise.race(
      [node.failed, placementDriver.member?.diskFailed, watchdog?.hung].filter((cause) => cause !== undefined),
    )
  }

  /** The low-level storage API beneath `txn` and `raw`. It does not retry, and the caller specifies the region. */
  get storage(): Storage {
    return this.#resources.node.storage
  }

  /** The cluster's PD: the embedded one, or a client for `pd.endpoints`. */
  get placementDriver(): PlacementDriver {
    return this.#resources.placementDriver.api
  }

  get clusterId(): bigint {
    return this.#resources.node.clusterId
  }

  get config(): Config {
    return this.#resources.node.config
  }

  /** Injects faults for tests. @throws FaultsDisabledError when the node was opened without `faults` */
  get faults(): Faults {
    const { faults } = this.#resources
    if (faults === undefined) throw new FaultsDisabledError()
    return faults
  }

  /**
   * Opens the configured ports (store, PD, status). Repeated calls return the same addresses.
   *
   * @throws ListenAddressInUseError with the config key, ListenError, SecurityFilesError, ConfigValueError, ClosedError
   */
  async serve(...extraArgs: []): Promise<Endpoints> {
    checkNoExtraArguments(0, extraArgs)
    if (this.#closing !== undefined) throw new ClosedError('storage node')
    this.#served ??= this.#resources.placementDriver.withStartupRetries(
      () => this.#serve(),
      () => this.#closing !== undefined,
    )
    return (await this.#served).endpoints
  }

  async #serve(): Promise<Awaited<ReturnType<typeof serveNode>>> {
    const { embedded, member, records } = this.#resources.placementDriver
    const { directory, disk } = this.#resources
    const served = await serveNode({
      ...this.#resources,
      historyLocation: directory && { fs: disk.fs, path: directory.historyPath },
      placementDriver: embedded,
      memberAddress: member?.address,
      ...(member === undefined ? {} : { leaderPd: () => member.member.current }),
      records,
    })
    disk.logBackend()
    return served
  }

  /** Transfers leaders, lets in-flight calls finish, closes the ports and releases the data directory. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    const { node, placementDriver, rpc, directory, disk, profiler, watchdog } = this.#resources
    await shutDown([
      async () => placementDriver.member?.transferLeadership(),
      () => node.drain(),
      async () => {
        // A failed `serve` has already closed what it opened and thrown to its caller.
        const served = await this.#served?.catch(() => undefined)
        await served?.close()
      },
      async () => profiler?.close(),
      () => node.close(),
      () => placementDriver.close(),
      () => rpc.close(),
      async () => watchdog?.close(),
      async () => directory?.release(),
      () => disk.close(),
    ])
  }
}

function createMemoryFileSystem(random: Random): NodeFileSystem {
  return { fs: createMemoryDisk({ random }), logBackend() {}, close: async () => {} }
}

/** Exclusive upper bound of generated seeds. It is small so that seeds are easy to type. */
const maxGeneratedSeed = 1_000_000

function openFaults(
  options: FaultOptions | undefined,
  deps: { readonly random: Random; readonly telemetry: Telemetry; readonly logger: Logger },
  config: Config,
): NodeFaults | undefined {
  if (options === undefined) return undefined
  for (const key of ['server.addr', 'embedded-pd.addr', 'server.status-addr'] as const) {
    if (!options.exposed && config[key] !== '' && !isLoopback(config[key]))
      throw new FaultsExposedError(key, config[key])
  }
  const seed = options.seed ?? randomBelow(deps.random, maxGeneratedSeed)
  deps.logger.info('fault injection is enabled', { faultSeed: seed })
  return new NodeFaults(deps, { seed, methods: faultableMethods() })
}

const minMemtableBytes = MiB(4)
const maxMemtableBytes = MiB(32)

/** Opens the KV engine and, for an on-disk node, the Raft log. Closes the engine if the log cannot be opened. */
async function openEngines(
  deps: RaftLogDeps,
  directory: DataDirectory | undefined,
  config: Config,
): Promise<{ readonly engine: KvEngine; readonly logEngine?: RaftLogEngine }> {
  if (directory === undefined) return { engine: createMemoryEngine() }
  // Imported lazily, because an in-memory node starts faster without LevelDB's native module.
  const { openLevelEngine } = await import('@stratakv/level-engine')
  const { openRaftLog } = await import('./open-raft-log.ts')
  const { capacityBytes } = await deps.fs.diskSpace(directory.path)
  const engine = await openLevelEngine({
    path: directory.enginePath,
    blockCacheBytes: config['storage.block-cache.capacity'],
    // During a flush, a memtable's data is on disk twice: in the WAL and in the new SST file. The memtable size is
    // therefore scaled to the disk capacity.
    memtableBytes: Math.min(maxMemtableBytes, Math.max(minMemtableBytes, Math.floor(capacityBytes / 64))),
  })
  try {
    return { engine, logEngine: await openRaftLog(deps, directory, config) }
  } catch (error) {
    await engine.close()
    throw error
  }
}

/** See `NodeParts.logAvailableBytes`. */
function logAvailableBytes(fs: RaftLogDeps['fs'], config: Config): (() => Promise<number>) | undefined {
  if (!config['raft-engine.enable'] || !config['raft-engine.dir']) return undefined
  return async () => (await fs.diskSpace(config['raft-engine.dir'])).availableBytes
}
