import { type Logger, sleep, systemClock } from '@stratakv/core'
import type { Dashboard } from '@stratakv/dashboard'
import { type FaultOptions, faultInjection } from '@stratakv/fault-injection'
import {
  type CheckedConfig,
  type Config,
  configSchema,
  PlacementDriverNode,
  StorageNode,
  type StorageNodeOptions,
  StoreRemovedError,
} from '@stratakv/server'
import { embeddedPdOf } from '@stratakv/server/internal'
import { toFaultArguments } from './fault-flags.ts'
import { formatImplementations, type Implementations } from './implementation-lines.ts'
import { standardModules, withStrictMode } from './node-modules.ts'
import type { PlaygroundTidb } from './playground-tidb.ts'
import { ProgressLine } from './progress-line.ts'
import { openLog, printBanner, type RunNodeOptions, waitForStopSignal } from './run-node.ts'
import { closeTimeoutMs } from './supervisor/run-machine.ts'
import { storeName } from './supervisor/store-configs.ts'
import { SupervisedStore } from './supervisor/supervised-store.ts'
import { warnAboutUnknownKeys } from './unused-keys.ts'

export interface RunClusterOptions {
  /**
   * Configuration shared by PD and all stores. `stores` overrides each store's addresses and data directory.
   */
  readonly checkedConfig: CheckedConfig
  readonly stores: readonly ClusterStoreOptions[]
  /** PD's data directory. */
  readonly pdDirectory: string
  /** The data location shown in the startup banner, such as a directory or `in memory`. */
  readonly dataLocation: string
  /** Runs each store in a separate process. */
  readonly useProcesses: boolean
  /** Fault injection settings for all stores (not PD). If undefined, fault injection is disabled. */
  readonly faults: FaultOptions | undefined
  readonly isStrict: boolean
  /** Started after the stores, and stopped before them. */
  readonly tidb: PlaygroundTidb | undefined
  /** See `RunNodeOptions.onServe`. */
  readonly onServe: RunNodeOptions['onServe']
}

export interface ClusterStoreOptions {
  readonly address: string
  readonly statusAddress: string
  /** `storage.data-dir`. */
  readonly dataDir: string
}

/** A running store, in this process or in a child process. */
interface RunningStore {
  readonly implementations: Implementations
  readonly address: string
  readonly statusAddress: string | undefined
  /** Undefined if the store runs in this process. */
  readonly processId: number | undefined
  /** Undefined if the store runs in a child process. */
  readonly node: StorageNode | undefined
  close(): Promise<unknown>
}

/**
 * Runs PD and the stores until SIGINT or SIGTERM. Prints their addresses to standard output once every region is fully
 * replicated.
 *
 * @throws any startup or shutdown error, after closing everything
 */
export async function runCluster(options: RunClusterOptions): Promise<void> {
  const { config, unknownKeys } = options.checkedConfig
  const logger = openLog(config)
  warnAboutUnknownKeys(unknownKeys, logger)
  const { tidb } = options
  const stopReason = waitForStopSignal()
  const progress = new ProgressLine(process.stderr, systemClock())

  // PD needs its own profiler only if the stores run in child processes. An in-process store already profiles this
  // whole process, including PD.
  const modules = withStrictMode(standardModules(), options.isStrict).filter(
    ({ name }) => options.useProcesses || name !== 'profiler',
  )
  const { keys } = configSchema(modules)
  const pdConfig = Object.fromEntries(Object.entries(config).filter(([key]) => keys.has(key)))
  const directory = config['storage.engine'] === 'memory' ? undefined : options.pdDirectory
  await using pd = await PlacementDriverNode.open({ directory, config: pdConfig, logger, modules })
  const { address: pdAddress } = await pd.serve()

  const runningStores: RunningStore[] = []
  let isStopRequested = false
  void stopReason.then(() => {
    isStopRequested = true
  })
  try {
    for (const [index, store] of options.stores.entries()) {
      progress.show(`starting store ${index + 1} of ${options.stores.length}`)
      const storeConfig = {
        ...config,
        'server.addr': store.address,
        'server.status-addr': store.statusAddress,
        'storage.data-dir': store.dataDir,
        'pd.endpoints': [pdAddress],
      }
      runningStores.push(
        await (options.useProcesses
          ? startInChildProcess(storeName(index + 1), storeConfig, logger, options)
          : startInProcess({ config: storeConfig, logger }, runningStores[0]?.node, options)),
      )
    }
    await waitForReplication(pd, options.stores.length, progress, () => isStopRequested)

    const bannerInfo = {
      pdAddress,
      dashboard: pd.module<Dashboard>('dashboard').url!,
      dataLocation: options.dataLocation,
      hasFaults: options.faults !== undefined,
    }
    if (tidb === undefined || (!isStopRequested && (await tidb.start(pdAddress, stopReason)))) {
      const howToConnect = tidb?.banner ?? (await options.onServe?.(pdAddress))
      printBanner(formatBanner(pd, { ...bannerInfo, howToConnect }, runningStores), logger)
    }

    logger.info(`${await Promise.race([stopReason, ...(tidb ? [tidb.failure()] : [])])}: shutting down`)
  } finally {
    progress.end()
    await tidb?.stop()
    // Close the stores in reverse order, because the last one usually has the fewest leaders.
    for (const store of runningStores.reverse()) await store.close()
  }
  logger.info('shut down cleanly')
}

/**
 * @param firstNode the first node started in this process, whose profiler the new node shares; undefined when starting
 * the first node
 */
async function startInProcess(
  options: StorageNodeOptions,
  firstNode: StorageNode | undefined,
  { faults, isStrict }: RunClusterOptions,
): Promise<RunningStore> {
  const modules = [
    ...(faults ? [faultInjection(faults)] : []),
    ...withStrictMode(standardModules(firstNode && { sharedWith: firstNode }), isStrict),
  ]
  const node = await StorageNode.open({ ...options, modules, defaultApiVersion: 1 })
  try {
    const { store, status: statusAddress } = await node.serve()
    return {
      address: store,
      statusAddress,
      implementations: node.implementations,
      processId: undefined,
      node,
      close: () => node.close(),
    }
  } catch (error) {
    await node.close()
    throw error
  }
}

async function startInChildProcess(
  name: string,
  config: Config,
  logger: Logger,
  { faults, isStrict }: RunClusterOptions,
): Promise<RunningStore> {
  const store = new SupervisedStore(
    { clock: systemClock(), logger },
    {
      name,
      config: configSchema(standardModules()).toToml(config),
      flags: [...toFaultArguments(faults), ...(isStrict ? ['--strict'] : [])],
      isRestartable: config['storage.engine'] !== 'memory',
      maxStopMs: config['server.graceful-shutdown-timeout'] + closeTimeoutMs,
    },
  )
  const started = await store.ready
  if ('replicaCount' in started) throw new StoreRemovedError(started.storeId, started.replicaCount)
  const { address, statusAddress, implementations } = started
  void store.lost.then((error) => logger.warn(error.message))
  return { address, statusAddress, implementations, processId: store.pid, node: undefined, close: () => store.stop() }
}

/** How often the replication status is polled. */
const pollIntervalMs = 50

/** Resolves when every region is fully replicated or shutdown is requested. */
async function waitForReplication(
  pd: PlacementDriverNode,
  storeCount: number,
  progress: ProgressLine,
  isStopRequested: () => boolean,
): Promise<void> {
  const clock = systemClock()
  for (;;) {
    const { regionCount, replicatedCount, voterCount } = embeddedPdOf(pd)!.replication()
    const isReplicated = regionCount > 0 && replicatedCount === regionCount
    const text = `replicating to ${storeCount} stores: ${replicatedCount} of ${regionCount} regions have ${voterCount} replicas`
    progress.show(text, isReplicated)
    if (isReplicated || isStopRequested()) return
    await sleep(clock, pollIntervalMs)
  }
}

function formatBanner(
  pd: PlacementDriverNode,
  {
    pdAddress,
    dashboard,
    dataLocation,
    hasFaults,
    howToConnect,
  }: {
    readonly pdAddress: string
    readonly dashboard: string
    readonly dataLocation: string
    readonly hasFaults: boolean
    readonly howToConnect: string | undefined
  },
  stores: readonly RunningStore[],
): string {
  const storeIdByAddress = new Map(
    embeddedPdOf(pd)!
      .storeRecords({ includeTombstones: false })
      .map(({ meta }) => [meta.address, meta.id]),
  )
  const lines = stores.map(({ address, statusAddress, processId }) => {
    const prefix = `  ${`store ${storeIdByAddress.get(address)}`.padEnd(18)} ${address}`
    const details = [
      statusAddress && `${new URL(dashboard).protocol}//${statusAddress}/metrics`,
      processId && `process ${processId}`,
    ].filter(Boolean)
    return details.length === 0 ? prefix : `${prefix}      ${details.join(', ')}`
  })
  return `
StrataKV is ready (cluster ${embeddedPdOf(pd)!.id}, ${stores.length} stores)

  placement driver   ${pdAddress}      connect TiKV clients here
${lines.join('\n')}
  dashboard          ${dashboard}${hasFaults ? '\n  faults             /faults on the status port of each store' : ''}
${formatImplementations(stores)}
  data               ${dataLocation}${howToConnect ? `\n\n${howToConnect}` : ''}

Press Ctrl-C to stop.
`
}
