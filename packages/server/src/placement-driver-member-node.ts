import { type ClusterId, checkArgument, checkNoExtraArguments, is, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { createMemoryDisk } from '@stratakv/memory'
import { resolveNodeConfig } from './config/join-list.ts'
import type { Config } from './config/keys.ts'
import { silentLogger } from './log/logger.ts'
import { openNodeFileSystem } from './node-file-system.ts'
import { openPdProfiler } from './node-profiler.ts'
import { clientTlsOptions } from './node-security.ts'
import { awaitPlacementDriver } from './pd-connection.ts'
import { openPdMember, type PdMemberHandle } from './pd-member.ts'
import { type PlacementDriverNodeOptions, validPdNodeOptions } from './placement-driver-node.ts'
import { prometheusTelemetry } from './prometheus-telemetry.ts'
import { type ShutdownStep, shutDown } from './shutdown.ts'

/**
 * A standalone member of a multi-member PD, without a store. `embedded-pd.join` lists all members. PD is available
 * while a majority of the members is up.
 */
export class PlacementDriverMemberNode implements AsyncDisposable {
  /** Where this member serves, as `host:port`. */
  readonly address: string
  /** Resolves with the cause when this member stops: its disk has failed, or it was removed from the PD cluster. */
  readonly failed: Promise<Error>
  readonly #config: Config
  readonly #dashboardUrl: (signal?: AbortSignal) => Promise<string>
  readonly #awaitLeader: (signal?: AbortSignal) => Promise<ClusterId>
  readonly #shutdownSteps: readonly ShutdownStep[]
  #closing: Promise<void> | undefined

  private constructor(
    config: Config,
    handle: PdMemberHandle,
    awaitLeader: (signal?: AbortSignal) => Promise<ClusterId>,
    shutdownSteps: readonly ShutdownStep[],
  ) {
    this.address = handle.address
    this.failed = handle.member.failed
    this.#config = config
    this.#dashboardUrl = handle.dashboardUrl
    this.#awaitLeader = awaitLeader
    this.#shutdownSteps = shutdownSteps
  }

  /**
   * Opens the metadata and the port, and does not wait for the other members.
   *
   * @throws ConfigValueError, JoinAddressError, ListenAddressInUseError, ListenError, SecurityFilesError, FileLockedError, MetadataCorruptionError,
   * FileIoError
   */
  static async open(options: PlacementDriverNodeOptions, ...extraArgs: []): Promise<PlacementDriverMemberNode> {
    checkArgument('options', options, validPdNodeOptions)
    checkNoExtraArguments(1, extraArgs)
    const config = await resolveNodeConfig(options.config ?? {})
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
      const rpc = grpcRpc({ clock, random }, { ...clientTlsOptions(config) })
      shutdownSteps.push(() => rpc.close())
      const deps = { fs, clock, random, telemetry, logger, rpc }
      const profiler = options.profiling ? openPdProfiler(deps, isMemory ? undefined : directory, config) : undefined
      if (profiler !== undefined) shutdownSteps.push(() => profiler.close())
      const handle = await openPdMember({ ...deps, profiler: () => profiler }, directory, config)
      shutdownSteps.push(handle.close, handle.transferLeadership)
      const awaitLeader = async (signal?: AbortSignal) => {
        const clusterId = await handle.waitUntilJoined(signal)
        return awaitPlacementDriver(deps, config['embedded-pd.join'], signal, clusterId)
      }
      return new PlacementDriverMemberNode(config, handle, awaitLeader, shutdownSteps)
    } catch (error) {
      await shutDown(shutdownSteps.reverse()).catch(() => {})
      throw error
    }
  }

  /** The configured addresses of all members. */
  get join(): readonly string[] {
    return this.#config['embedded-pd.join']
  }

  /**
   * Waits indefinitely for a PD leader, and resolves to the cluster id.
   * @param signal aborts the wait, which then rejects with RpcStatusError CANCELLED
   */
  ready(signal?: AbortSignal): Promise<ClusterId> {
    return this.#awaitLeader(signal)
  }

  /**
   * Returns the dashboard URL. It includes the cluster token if one is required, so show it only to operators. Waits
   * for a leader until `signal` is aborted.
   */
  dashboardUrl(signal?: AbortSignal): Promise<string> {
    return this.#dashboardUrl(signal)
  }

  /** Transfers leadership, terminates in-flight RPCs and releases the directory. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= shutDown([...this.#shutdownSteps].reverse())
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
