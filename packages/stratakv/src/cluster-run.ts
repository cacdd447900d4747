import { sleep, systemClock } from '@stratakv/core'
import {
  type CheckedConfig,
  type Config,
  PlacementDriverNode,
  StorageNode,
  type StorageNodeOptions,
} from '@stratakv/server'
import { type FaultSettings, faultArguments } from './fault-flags.ts'
import { openLog, printBanner, stopSignal, warnAboutUnknownKeys } from './node-run.ts'
import { ProgressLine } from './progress-line.ts'
import { StoreProcess } from './store-process.ts'

export interface RunClusterOptions {
  /** Configuration shared by PD and all stores. Addresses and directories come from `stores`. */
  readonly checked: CheckedConfig
  readonly stores: readonly ClusterStoreOptions[]
  /** PD's data directory. */
  readonly pdDirectory: string
  /** The data location shown in the startup banner, such as a directory or `in memory`. */
  readonly data: string
  /** Runs each store in a separate process. */
  readonly processes: boolean
  /** Fault injection for all stores (not PD). If omitted, it is disabled. */
  readonly faults: FaultSettings | undefined
}

export interface ClusterStoreOptions {
  readonly address: string
  readonly statusAddress: string
  /** `storage.data-dir`. */
  readonly dataDir: string
}

/** A running store, in this process or in a child process. */
interface RunningStore {
  readonly address: string
  readonly status: string | undefined
  /** Undefined if the store runs in this process. */
  readonly processId: number | undefined
  /** Undefined if the store runs in a child process. */
  readonly node: StorageNode | undefined
  close(): Promise<void>
}

/**
 * Runs PD and the stores until SIGINT or SIGTERM. Prints their addresses to standard output once every region is fully
 * replicated.
 *
 * @throws any startup or shutdown error, after closing everything
 */
export async function runCluster(run: RunClusterOptions): Promise<void> {
  const { config, unknownKeys } = run.checked
  const logger = openLog(config)
  warnAboutUnknownKeys(unknownKeys, logger)
  const stop = stopSignal()
  const progress = new ProgressLine(process.stderr, systemClock())
  // An in-process store already profiles the whole process.
  const profiling = run.processes
  await using pd = await PlacementDriverNode.open({ directory: run.pdDirectory, config, logger, profiling })
  const pdAddress = await pd.serve()
  const running: RunningStore[] = []
  let isStopped = false
  void stop.then(() => {
    isStopped = true
  })
  try {
    for (const [at, store] of run.stores.entries()) {
      progress.show(`starting store ${at + 1} of ${run.stores.length}`)
      const storeConfig = {
        ...config,
        'server.addr': store.address,
        'server.status-addr': store.statusAddress,
        'storage.data-dir': store.dataDir,
        'pd.endpoints': [pdAddress],
      }
      running.push(
        await (run.processes
          ? startProcess(storeConfig, run.faults)
          : startInProcess({ config: storeConfig, logger, profiling: running[0]?.node ?? true }, run.faults)),
      )
    }
    await waitForReplication(pd, run.stores.length, progress, () => isStopped)
    const about = { pdAddress, dashboard: await pd.dashboardUrl(), data: run.data, hasFaults: run.faults !== undefined }
    printBanner(formatBanner(pd, about, running), logger)
    logger.info(`${await stop}: shutting down`)
  } finally {
    progress.end()
    // Close the stores in reverse order, because the last one usually has the fewest leaders.
    for (const store of running.reverse()) await store.close()
  }
  logger.info('shut down cleanly')
}

async function startInProcess(options: StorageNodeOptions, faults: FaultSettings | undefined): Promise<RunningStore> {
  const node = await StorageNode.open({ ...options, ...(faults && { faults: faults.options }) })
  try {
    if (faults !== undefined) node.faults.addAll(faults.rules)
    const { store, status } = await node.serve()
    return { address: store, status, processId: undefined, node, close: () => node.close() }
  } catch (error) {
    await node.close()
    throw error
  }
}

async function startProcess(config: Config, faults: FaultSettings | undefined): Promise<RunningStore> {
  const child = await StoreProcess.start(config, faultArguments(faults))
  return {
    address: child.address,
    status: child.status,
    processId: child.id,
    node: undefined,
    close: () => child.stop(),
  }
}

/** How often the replication status is polled. */
const pollIntervalMs = 50

/** Resolves when every region is fully replicated or shutdown is requested. */
async function waitForReplication(
  { placementDriver }: PlacementDriverNode,
  storeCount: number,
  progress: ProgressLine,
  isStopped: () => boolean,
): Promise<void> {
  const clock = systemClock()
  for (;;) {
    const { regionCount, replicatedCount, voterCount } = placementDriver.replication()
    const isReplicated = regionCount > 0 && replicatedCount === regionCount
    const text = `replicating to ${storeCount} stores: ${replicatedCount} of ${regionCount} regions have ${voterCount} replicas`
    progress.show(text, isReplicated)
    if (isReplicated || isStopped()) return
    await sleep(clock, pollIntervalMs)
  }
}

function formatBanner(
  pd: PlacementDriverNode,
  {
    pdAddress,
    dashboard,
    data,
    hasFaults,
  }: { readonly pdAddress: string; readonly dashboard: string; readonly data: string; readonly hasFaults: boolean },
  stores: readonly RunningStore[],
): string {
  const ids = new Map(
    pd.placementDriver.storeRecords({ includeTombstones: false }).map(({ meta }) => [meta.address, meta.id]),
  )
  const lines = stores.map(({ address, status, processId }) => {
    const where = `  ${`store ${ids.get(address)}`.padEnd(18)} ${address}`
    const more = [status && `http://${status}/metrics`, processId && `process ${processId}`].filter(Boolean)
    return more.length === 0 ? where : `${where}      ${more.join(', ')}`
  })
  return `
StrataKV is ready (cluster ${pd.placementDriver.id}, ${stores.length} stores)

  placement driver   ${pdAddress}      connect TiKV clients here
${lines.join('\n')}
  dashboard          ${dashboard}${hasFaults ? '\n  faults             /faults on the status port of each store' : ''}
  data               ${data}

Press Ctrl-C to stop.
`
}
