import {
  ByteQuota,
  ClosedError,
  checkArgument,
  checkNoExtraArguments,
  is,
  systemClock,
  systemRandom,
} from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, etcdRecords } from '@stratakv/pd-scheduler'
import { ClusterToken } from './access/cluster-token.ts'
import { dashboardUrl } from './access/port-access.ts'
import { completeConfig } from './config/config.ts'
import type { Config } from './config/keys.ts'
import { createUnexpectedErrorLogger, listenerLimits } from './listen.ts'
import { type Logger, silentLogger, validLogger, withComponent } from './log/logger.ts'
import { machineMemoryBytes } from './machine-memory.ts'
import { memoryBudgets } from './memory-budgets.ts'
import { openNodeFileSystem } from './node-file-system.ts'
import { openEmbeddedPd } from './node-pd.ts'
import { type NodeProfiler, openPdProfiler } from './node-profiler.ts'
import { openNodeSecurity } from './node-security.ts'
import { openPdListener, type PortListener } from './pd-listener.ts'
import { type PrometheusTelemetry, prometheusTelemetry } from './prometheus-telemetry.ts'
import { type ShutdownStep, shutDown } from './shutdown.ts'

export interface PlacementDriverNodeOptions {
  /**
   * Directory for PD's metadata, created if missing. Ignored with `storage.engine = "memory"`, which persists nothing.
   */
  readonly directory: string
  /** Omitted keys have their defaults. Store-only keys have no effect. */
  readonly config?: Partial<Config>
  readonly logger?: Logger
  /** See `StorageNodeOptions.processMetrics`. Default: false. */
  readonly processMetrics?: boolean
  /** See `StorageNodeOptions.profiling`. Default: false. */
  readonly profiling?: boolean
}

export const validPdNodeOptions = is.object<PlacementDriverNodeOptions>({
  directory: is.string,
  config: is.optional(is.record),
  logger: is.optional(validLogger),
  processMetrics: is.optional(is.boolean),
  profiling: is.optional(is.boolean),
})

/**
 * A standalone single-member PD, without a store. Stores connect to it through `pd.endpoints`. It is not replicated:
 * while it is down no timestamps are issued, and transactions wait.
 */
export class PlacementDriverNode implements AsyncDisposable {
  readonly placementDriver: EmbeddedPlacementDriver
  readonly #config: Config
  readonly #telemetry: PrometheusTelemetry
  readonly #profiler: NodeProfiler | undefined
  readonly #logger: Logger
  readonly #shutdownSteps: ShutdownStep[]
  readonly #token: ClusterToken
  #listener: PortListener | undefined
  #closing: Promise<void> | undefined

  private constructor(
    placementDriver: EmbeddedPlacementDriver,
    deps: {
      readonly config: Config
      readonly telemetry: PrometheusTelemetry
      readonly profiler: NodeProfiler | undefined
      readonly logger: Logger
    },
    shutdownSteps: ShutdownStep[],
  ) {
    this.placementDriver = placementDriver
    this.#config = deps.config
    this.#telemetry = deps.telemetry
    this.#profiler = deps.profiler
    this.#logger = deps.logger
    this.#shutdownSteps = shutdownSteps
    const records = etcdRecords(placementDriver.etcd)
    this.#token = new ClusterToken(
      { records, clock: systemClock(), random: systemRandom() },
      deps.config['dashboard.token'],
    )
  }

  /**
   * Opens PD's metadata without listening on any port. @throws ConfigValueError, FileLockedError,
   * MetadataCorruptionError, FileIoError
   */
  static async open(options: PlacementDriverNodeOptions, ...extraArgs: []): Promise<PlacementDriverNode> {
    checkArgument('options', options, validPdNodeOptions)
    checkNoExtraArguments(1, extraArgs)
    const config = completeConfig(options.config ?? {})
    const logger = options.logger ?? silentLogger()
    const [clock, random] = [systemClock(), systemRandom()]
    const telemetry = prometheusTelemetry({ clock }, { processMetrics: options.processMetrics ?? false })
    const isMemory = config['storage.engine'] === 'memory'
    if (!isMemory) checkArgument('options.directory', options.directory, is.nonEmptyString)
    const disk = isMemory ? undefined : await openNodeFileSystem(config['storage.io-backend'], { logger })
    const shutdownSteps: ShutdownStep[] = [async () => disk?.close()]
    try {
      const directory = isMemory ? '/pd' : options.directory
      const fs = disk?.fs ?? createMemoryDisk({ random })
      await fs.createDirectory(directory)
      const { placementDriver, close } = await openEmbeddedPd(
        { fs, clock, random, telemetry, logger },
        directory,
        config,
      )
      shutdownSteps.push(close)
      const profiler = options.profiling
        ? openPdProfiler(
            { fs, clock, random, telemetry, logger: withComponent(logger, 'profiler') },
            isMemory ? undefined : directory,
            config,
          )
        : undefined
      if (profiler !== undefined) shutdownSteps.push(() => profiler.close())
      return new PlacementDriverNode(placementDriver, { config, telemetry, profiler, logger }, shutdownSteps)
    } catch (error) {
      await shutDown(shutdownSteps.reverse()).catch(() => {})
      throw error
    }
  }

  /** Listens at `embedded-pd.addr` and returns the address as `host:port`. @throws ListenAddressInUseError, ListenError, SecurityFilesError */
  async serve(...extraArgs: []): Promise<string> {
    checkNoExtraArguments(0, extraArgs)
    if (this.#closing !== undefined) throw new ClosedError('PD')
    if (this.#listener !== undefined) return this.#listener.address
    const security = await openNodeSecurity(this.#config, this.#logger)
    const listener = await openPdListener(
      {
        placementDriver: this.placementDriver,
        clock: systemClock(),
        telemetry: this.#telemetry,
        profiler: () => this.#profiler,
        security,
        token: this.#token,
        onUnexpectedError: createUnexpectedErrorLogger(this.#logger),
        logger: this.#logger,
      },
      this.#config,
      listenerLimits(this.#config, new ByteQuota(memoryBudgets(this.#config, machineMemoryBytes()).maxResponseBytes)),
    )
    this.#listener = listener
    this.#shutdownSteps.push(() => listener.close())
    return listener.address
  }

  /**
   * Returns the dashboard URL, calling `serve` first if necessary. It includes the cluster token if one is required, so
   * show it only to operators.
   */
  async dashboardUrl(): Promise<string> {
    return dashboardUrl(this.#token, this.#config, 'pd', await this.serve())
  }

  /** Terminates in-flight RPCs and releases the directory. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= shutDown([...this.#shutdownSteps].reverse())
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
