import { PdHttpClient } from '@stratakv/client/pd-http'
import { type Logger, systemClock } from '@stratakv/core'
import type { Dashboard } from '@stratakv/dashboard'
import { createNodeFileSystem } from '@stratakv/file-io'
import {
  type CheckedConfig,
  type Config,
  ConfigValueError,
  configSchema,
  PlacementDriverNode,
  productVersion,
} from '@stratakv/server'
import { applyJoinList, clientTlsOptions, memberEndpoints, openDataDirectory } from '@stratakv/server/internal'
import type { Plugin } from '../node-modules.ts'
import { openLog, printBanner, waitForStopSignal } from '../run-node.ts'
import { warnAboutUnknownKeys } from '../unused-keys.ts'
import {
  deleteStore,
  listExtraStores,
  type MachineState,
  newHostLabel,
  readMachineState,
  writeMachineState,
} from './machine-directory.ts'
import { MachinePd } from './machine-pd.ts'
import { advertisedPort, checkPortChange, storeConfigs, storeDirectory, storeName } from './store-configs.ts'
import { type StoreReady, SupervisedStore } from './supervised-store.ts'

export interface RunMachineOptions {
  readonly checkedConfig: CheckedConfig
  readonly composition: Required<Plugin>
  readonly storeCount: number
  /** Flags to pass on to each store process. */
  readonly storeFlags: readonly string[]
}

/** Time for a store to close its engine, beyond `server.graceful-shutdown-timeout`. */
export const closeTimeoutMs = 60_000

/**
 * `stratakv server --stores`: runs PD in this process and each store in a child process, until SIGINT or SIGTERM.
 * @throws any startup or shutdown error, after stopping everything
 */
export async function runMachine(options: RunMachineOptions): Promise<void> {
  const { config: given, unknownKeys } = options.checkedConfig
  const config = given['embedded-pd.join'].length === 0 ? given : await applyJoinList(given)
  checkIsolationConfig(config)
  const logger = openLog(config)
  warnAboutUnknownKeys(unknownKeys, logger)
  const stopping = new AbortController()
  const stopReason = waitForStopSignal().finally(() => stopping.abort())
  const supervisor = new Supervisor(options, config, logger, stopping.signal)
  const running = supervisor.run()
  try {
    await Promise.race([running, stopReason])
    logger.info(`${await stopReason}: shutting down`)
  } catch (error) {
    if (!stopping.signal.aborted) throw error
  } finally {
    stopping.abort()
    await supervisor.close(running)
  }
  logger.info('shut down cleanly')
}

/** PD applies these keys at every start, so they would undo what the supervisor sets. @throws ConfigValueError */
function checkIsolationConfig({ 'replication.location-labels': labels, 'replication.isolation-level': level }: Config) {
  if (labels.length > 0 && !labels.includes('host'))
    throw new ConfigValueError('replication.location-labels', labels, 'a list that includes "host", with --stores')
  if (labels.indexOf(level) > labels.indexOf('host'))
    throw new ConfigValueError('replication.isolation-level', level, '"host" or a higher level, with --stores')
}

class Supervisor {
  readonly #options: RunMachineOptions
  readonly #config: Config
  readonly #deps
  /** `undefined` in memory. */
  readonly #directory: string | undefined
  readonly #stores = new Map<number, SupervisedStore>()
  #pd: PlacementDriverNode | undefined
  #state!: MachineState
  readonly #releases: (() => Promise<void>)[] = []

  constructor(options: RunMachineOptions, config: Config, logger: Logger, signal: AbortSignal) {
    this.#options = options
    this.#config = config
    this.#deps = { clock: systemClock(), logger, signal }
    this.#directory = config['storage.engine'] === 'memory' ? undefined : config['storage.data-dir']
  }

  /** Never resolves. Rejects on a failure, and soon after the signal aborts. */
  async run(): Promise<never> {
    const { storeCount } = this.#options
    const wanted = Array.from({ length: storeCount }, (_, index) => index + 1)
    // Report a wrong configuration before anything is written.
    storeConfigs(this.#config, { host: 'host', storeNumbers: wanted })
    await this.#openDirectory()
    checkPortChange(this.#config, Math.max(storeCount, this.#state.storeCount), this.#state)
    const endpoints = await this.#openPd()
    const http = new PdHttpClient({ endpoints, ...clientTlsOptions(this.#config) })
    const pd = new MachinePd({ ...this.#deps, http })
    const missing = await this.#findMissing()
    const existing = await this.#reconcile(pd)
    const surplus = existing.filter((number) => number > storeCount).sort((left, right) => right - left)
    const kept = wanted.filter((number) => !missing.includes(number))
    const storeNumbers = [...kept, ...surplus]
    const configs = storeConfigs(this.#config, { host: this.#state.host, storeNumbers })
    const start = (index: number) =>
      this.#start(storeNumbers[index]!, { ...configs[index]!, 'pd.endpoints': endpoints })
    // PD must know about hosts before it sees a second store on this one.
    const first = await start(0)
    await pd.isolateHosts()
    const ready = [first, ...(await Promise.all(storeNumbers.slice(1).map((_, index) => start(index + 1))))]
    await this.#save({ storeCount, port: advertisedPort(this.#config) })
    printBanner(this.#formatBanner(endpoints, kept, ready), this.#deps.logger)
    const failed = [...this.#stores.values()].map(({ lost }) => lost).concat(this.#pd?.failed ?? [])
    const removeSurplus = async () => {
      for (const [index, number] of surplus.entries()) await this.#remove(pd, number, ready[kept.length + index]!)
      return this.#aborted()
    }
    throw await Promise.race([...failed, removeSurplus()])
  }

  /** Stops all stores together, so that each transfers its leaders while PD is still up. */
  async close(running: Promise<never>): Promise<void> {
    const stopped = Promise.all([...this.#stores.values()].map((store) => store.stop()))
    await running.catch(() => {})
    const errors = await stopped
    await this.#pd?.close()
    for (const release of this.#releases) await release()
    const error = errors.find((each) => each !== undefined)
    if (error !== undefined) throw error
  }

  #aborted(): Promise<never> {
    const { signal } = this.#deps
    return new Promise((_, reject) => {
      if (signal.aborted) reject(signal.reason)
      else signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    })
  }

  /** Validates or creates the data directory as a single node would, before PD writes to it. */
  async #openDirectory(): Promise<void> {
    const [path, config] = [this.#directory, this.#config]
    if (path !== undefined) {
      const fs = createNodeFileSystem()
      const directory = await openDataDirectory(
        { fs, logger: this.#deps.logger },
        {
          ...{
            path,
            version: productVersion,
            engine: config['storage.engine'],
            raftEnginePath: config['raft-engine.dir'],
          },
          hasCustomEngine: this.#options.composition.parts.engine !== undefined,
          usesExternalPd: config['pd.endpoints'].length > 0,
          isMultiMemberPd: config['embedded-pd.join'].length > 0,
        },
      )
      try {
        const lock = await fs.lock(`${path}/SUPERVISOR-LOCK`)
        this.#releases.push(() => lock.release())
      } finally {
        // The first store takes this lock.
        await directory.release()
      }
    }
    const state = path === undefined ? undefined : await readMachineState(path)
    this.#state = state ?? { host: newHostLabel(), storeCount: 1, removing: {} }
    await this.#save({})
  }

  /** Returns PD's endpoints. */
  async #openPd(): Promise<readonly string[]> {
    const config = this.#config
    if (config['pd.endpoints'].length > 0) return config['pd.endpoints']
    const { modules, schedulers } = this.#options.composition
    const { logger, signal } = this.#deps
    const directory = this.#directory && `${this.#directory}/pd`
    this.#pd = await PlacementDriverNode.open({
      directory,
      config,
      modules,
      schedulers,
      logger,
      signal,
      processMetrics: true,
    })
    const { address } = await this.#pd.serve()
    if (config['embedded-pd.join'].length > 0) return memberEndpoints(config)
    return [config['embedded-pd.advertise-addr'] || address.replace(/^(0\.0\.0\.0|\[::\]):/, 'localhost:')]
  }

  /**
   * Returns the stores whose directories are gone. They are left out, and the rest of the machine still starts: its
   * data stays available, and PD must be up to remove a lost store.
   */
  async #findMissing(): Promise<number[]> {
    if (this.#directory === undefined) return []
    const existing = await listExtraStores(this.#directory)
    const missing = Array.from({ length: this.#state.storeCount - 1 }, (_, index) => index + 2).filter(
      (number) => !existing.includes(number) && !(number in this.#state.removing),
    )
    const advice = 'restore it, or first remove its store from PD and then create an empty directory in its place'
    for (const number of missing)
      this.#deps.logger.error(`${storeDirectory(this.#directory, number)} is missing, so its store is down: ${advice}`)
    return missing
  }

  /** Finishes or cancels the removals of the last run. Returns the numbers of the extra stores that have data. */
  async #reconcile(pd: MachinePd): Promise<number[]> {
    if (this.#directory === undefined) return []
    for (const [key, store] of Object.entries(this.#state.removing)) {
      const number = Number(key)
      const isWanted = number <= this.#options.storeCount
      if (isWanted) await pd.cancelRemoval(store)
      if (await pd.isRemoved(store)) await this.#delete(number)
      else if (isWanted) await this.#forgetRemoval(number)
    }
    return listExtraStores(this.#directory)
  }

  #start(number: number, config: Config): Promise<StoreReady> {
    this.#deps.signal.throwIfAborted()
    const store = new SupervisedStore(this.#deps, {
      name: storeName(number),
      config: configSchema(this.#options.composition.modules).toToml(config),
      flags: this.#options.storeFlags,
      isRestartable: this.#directory !== undefined,
      maxStopMs: config['server.graceful-shutdown-timeout'] + closeTimeoutMs,
    })
    this.#stores.set(number, store)
    return Promise.race([store.ready, this.#aborted()])
  }

  async #remove(pd: MachinePd, number: number, { storeId, clusterId }: StoreReady): Promise<void> {
    const { logger } = this.#deps
    logger.info('moving the replicas off a store that --stores no longer includes', {
      store: storeName(number),
      storeId,
    })
    await this.#save({ removing: { ...this.#state.removing, [number]: { storeId, clusterId } } })
    await pd.remove({ storeId, clusterId })
    await this.#stores.get(number)!.stop()
    this.#stores.delete(number)
    await this.#delete(number)
    logger.info('removed a store', { store: storeName(number), storeId })
  }

  async #delete(number: number): Promise<void> {
    await deleteStore([this.#directory!, this.#config['raft-engine.dir']], number)
    await this.#forgetRemoval(number)
  }

  #forgetRemoval(number: number): Promise<void> {
    const { [number]: _, ...removing } = this.#state.removing
    return this.#save({ removing })
  }

  async #save(changes: Partial<MachineState>): Promise<void> {
    this.#state = { ...this.#state, ...changes }
    if (this.#directory !== undefined) await writeMachineState(this.#directory, this.#state)
  }

  #formatBanner(endpoints: readonly string[], numbers: readonly number[], ready: readonly StoreReady[]): string {
    const stores = ready.slice(0, numbers.length)
    const scheme = this.#config['security.cert-path'] === '' ? 'http' : 'https'
    const lines = stores.map(({ storeId, address, statusAddress }, index) => {
      const metrics = statusAddress === undefined ? '' : `${scheme}://${statusAddress}/metrics, `
      return `  ${`store ${storeId}`.padEnd(18)} ${address}      ${metrics}process ${this.#stores.get(numbers[index]!)!.pid}`
    })
    return `
StrataKV is ready (cluster ${stores[0]!.clusterId}, ${stores.length} store${stores.length === 1 ? '' : 's'})

  placement driver   ${endpoints.join(',')}      connect TiKV clients here
${lines.join('\n')}
  dashboard          ${this.#pd?.module<Dashboard | undefined>('dashboard')?.url ?? 'off'}
  data               ${this.#directory ?? 'in memory'}

Press Ctrl-C to stop.
`
  }
}
