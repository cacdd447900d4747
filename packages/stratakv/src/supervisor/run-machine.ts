import { PdHttpClient } from '@stratakv/client/pd-http'
import { type Logger, type StrataError, systemClock } from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import type { Dashboard } from '@stratakv/dashboard'
import { createNodeFileSystem } from '@stratakv/file-io'
import { type CheckedConfig, type Config, ConfigValueError, configSchema, PlacementDriverNode } from '@stratakv/server'
import {
  applyJoinList,
  clientTlsOptions,
  isEmptyOrMissing,
  memberEndpoints,
  recordedEngine,
  selectEngine,
} from '@stratakv/server/internal'
import { formatImplementations } from '../implementation-lines.ts'
import type { Plugin } from '../node-modules.ts'
import { openLog, printBanner, waitForStopSignal } from '../run-node.ts'
import { warnAboutUnknownKeys } from '../unused-keys.ts'
import { listStores, MachineDirectory, newHostLabel } from './machine-directory.ts'
import { MachinePd } from './machine-pd.ts'
import { advertisedPort, checkPortChange, storeConfigs, storeDirectory, storeName } from './store-configs.ts'
import { type StoreReady, type StoreRemoved, SupervisedStore } from './supervised-store.ts'

export interface RunMachineOptions {
  readonly checkedConfig: CheckedConfig
  readonly composition: Required<Plugin>
  readonly configFile: string | undefined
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
  #directory: MachineDirectory | undefined
  readonly #stores = new Map<number, SupervisedStore>()
  #pd: PlacementDriverNode | undefined

  constructor(options: RunMachineOptions, config: Config, logger: Logger, signal: AbortSignal) {
    this.#options = options
    this.#config = config
    this.#deps = { clock: systemClock(), logger, signal }
  }

  /** Never resolves. Rejects on a failure, and soon after the signal aborts. */
  async run(): Promise<never> {
    const { storeCount } = this.#options
    const wanted = Array.from({ length: storeCount }, (_, index) => index + 1)
    // Report a wrong configuration before anything is written.
    await this.#checkEngines(storeConfigs(this.#config, { host: 'host', storeNumbers: wanted }))

    if (this.#config['storage.engine'] !== 'memory')
      this.#directory = await MachineDirectory.open(this.#config, this.#options.configFile, this.#deps.logger)
    await this.#directory?.checkSurplusExists(storeCount)
    const last = this.#directory?.state ?? { host: newHostLabel(), storeCount: 0 }
    checkPortChange(this.#config, Math.max(storeCount, last.storeCount), last)

    const endpoints = await this.#openPd()
    const http = new PdHttpClient({ endpoints, ...clientTlsOptions(this.#config) })
    const pd = new MachinePd({ ...this.#deps, http })
    await this.#cancelRemovals(pd)

    const existing = this.#directory === undefined ? [] : await listStores(this.#directory.path)
    const kept = wanted.filter((number) => number > last.storeCount || this.#checkExists(number, existing))
    const surplus = existing.filter((number) => number > storeCount).reverse()
    const storeNumbers = [...kept, ...surplus]
    const configs = storeConfigs(this.#config, { host: last.host, storeNumbers })
    const configOf = (number: number) => ({ ...configs[storeNumbers.indexOf(number)]!, 'pd.endpoints': endpoints })

    const ready = new Map<number, StoreReady>()
    const start = async (number: number) => {
      const store = await this.#startOrDiscard(number, configOf(number))
      if (store !== undefined) ready.set(number, store)
    }
    // PD must know about hosts before it sees a second store on this one.
    for (const number of storeNumbers.slice(0, 1)) await start(number)
    await pd.isolateHosts()
    await Promise.all(storeNumbers.slice(1).map(start))

    await this.#directory?.save({ storeCount, port: advertisedPort(this.#config), hasPd: this.#pd !== undefined })
    printBanner(this.#formatBanner(endpoints, kept, ready), this.#deps.logger)

    const failed = [...this.#stores.values()].map(({ lost }) => lost).concat(this.#pd ? this.#pdFailure(this.#pd) : [])
    const removeSurplus = async () => {
      for (const number of surplus) await this.#remove(pd, number, configOf(number), ready.get(number))
      return this.#aborted()
    }
    throw await Promise.race([...failed, removeSurplus()])
  }

  async #checkEngines(configs: readonly Config[]): Promise<void> {
    if (this.#config['storage.engine'] === 'memory' || this.#options.composition.parts.engine !== undefined) return
    const fs = createNodeFileSystem()
    // A single node becomes the first store.
    const adopted = await recordedEngine(fs, this.#config['storage.data-dir'])
    for (const [index, config] of configs.entries()) {
      const recorded = await recordedEngine(fs, config['storage.data-dir'])
      await selectEngine(config, recorded ?? (index === 0 ? adopted : undefined), true)
    }
  }

  /** Stops all stores together, so that each transfers its leaders while PD is still up. */
  async close(running: Promise<never>): Promise<void> {
    const stopped = Promise.all([...this.#stores.values()].map((store) => store.stop()))
    await running.catch(() => {})
    const errors = await stopped
    await releaseAll([this.#pd, this.#directory])
    const error = errors.find((each) => each !== undefined)
    if (error !== undefined) throw error
  }

  /** A member that was removed from PD is not a failure of the machine, because the stores use the remaining members. */
  async #pdFailure(pd: PlacementDriverNode): Promise<Error> {
    const error = await pd.failed
    if ((error as StrataError).code !== 'PD_MEMBER_REMOVED') return error
    this.#deps.logger.warn(error.message)
    return new Promise(() => {})
  }

  #aborted(): Promise<never> {
    const { signal } = this.#deps
    return new Promise((_, reject) => {
      if (signal.aborted) reject(signal.reason)
      else signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    })
  }

  /** Returns PD's endpoints. */
  async #openPd(): Promise<readonly string[]> {
    const config = this.#config
    if (config['pd.endpoints'].length > 0) return config['pd.endpoints']
    const { modules, schedulers } = this.#options.composition
    const { logger, signal } = this.#deps
    const directory = this.#directory && `${this.#directory.path}/pd`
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
   * A store whose directory is gone is left out, and the rest of the machine still starts: its data stays available,
   * and PD must be up to remove a lost store.
   */
  #checkExists(number: number, existing: readonly number[]): boolean {
    if (existing.includes(number)) return true
    const advice = 'restore it, or first remove its store from PD and then create an empty directory in its place'
    this.#deps.logger.error(
      `${storeDirectory(this.#directory!.path, number)} is missing, so its store is down: ${advice}`,
    )
    return false
  }

  /** Takes back the removals of the last run for the stores that `--stores` includes again. */
  async #cancelRemovals(pd: MachinePd): Promise<void> {
    for (const [key, storeId] of Object.entries(this.#directory?.state.removing ?? {})) {
      if (Number(key) > this.#options.storeCount) continue
      await pd.cancelRemoval(storeId)
      await this.#forgetRemoval(Number(key))
    }
  }

  /**
   * Starts a store. This is the only place that discards a store's files, and only on the word of the process that has
   * just read them: PD's region records can be out of date, and so can anything that was saved about a directory.
   * A discarded store is replaced by an empty one, unless it is surplus: the result is then `undefined`.
   */
  async #startOrDiscard(number: number, config: Config): Promise<StoreReady | undefined> {
    for (;;) {
      const path = config['storage.data-dir']
      if (number > this.#options.storeCount && (await isEmptyOrMissing(createNodeFileSystem(), path))) return undefined
      const store = await this.#start(number, config)
      if ('address' in store) return store
      this.#stores.delete(number)
      await this.#directory!.discard(number, store)
      this.#deps.logger.info('removed a store', { store: storeName(number), storeId: store.storeId })
    }
  }

  #start(number: number, config: Config): Promise<StoreReady | StoreRemoved> {
    this.#deps.signal.throwIfAborted()
    const store = new SupervisedStore(this.#deps, {
      name: storeName(number),
      config: configSchema(this.#options.composition.modules).toToml(config),
      flags: [...this.#options.storeFlags, ...(this.#pd ? ['--pd-member-id', `${this.#pd.memberId}`] : [])],
      isRestartable: this.#directory !== undefined,
      maxStopMs: config['server.graceful-shutdown-timeout'] + closeTimeoutMs,
    })
    this.#stores.set(number, store)
    return Promise.race([store.ready, this.#aborted()])
  }

  async #remove(pd: MachinePd, number: number, config: Config, running: StoreReady | undefined): Promise<void> {
    const directory = this.#directory!
    // A store whose tombstone was deleted from PD registers again, and is then removed again.
    for (let store = running; store !== undefined; store = await this.#startOrDiscard(number, config)) {
      const { storeId } = store
      const fields = { store: storeName(number), storeId }
      this.#deps.logger.info('moving the replicas off a store that --stores no longer includes', fields)
      await directory.save({ removing: { ...directory.state.removing, [number]: storeId } })
      await pd.remove(storeId)
      await this.#stores.get(number)!.stop()
    }
    await this.#forgetRemoval(number)
    await directory.removeEmpty(number)
  }

  #forgetRemoval(number: number): Promise<void> {
    const { [number]: _, ...removing } = this.#directory!.state.removing
    return this.#directory!.save({ removing })
  }

  #formatBanner(
    endpoints: readonly string[],
    numbers: readonly number[],
    ready: ReadonlyMap<number, StoreReady>,
  ): string {
    const stores = numbers.map((number) => ready.get(number)!)
    const scheme = this.#config['security.cert-path'] === '' ? 'http' : 'https'
    const lines = stores.map(({ storeId, address, statusAddress }, index) => {
      const metrics = statusAddress === undefined ? '' : `${scheme}://${statusAddress}/metrics, `
      return `  ${`store ${storeId}`.padEnd(18)} ${address}      ${metrics}process ${this.#stores.get(numbers[index]!)!.pid}`
    })
    return `
StrataKV is ready (${stores[0] === undefined ? '' : `cluster ${stores[0].clusterId}, `}${stores.length} store${stores.length === 1 ? '' : 's'})

  placement driver   ${endpoints.join(',')}      connect TiKV clients here
${lines.join('\n')}
  dashboard          ${this.#pd?.module<Dashboard | undefined>('dashboard')?.url ?? 'off'}
${formatImplementations(stores)}
  data               ${this.#directory?.path ?? 'in memory'}

Press Ctrl-C to stop.
`
  }
}
