import { type ClusterId, type ClusterRecords, type PlacementDriver, type Rpc, StrataError } from '@stratakv/core'
import {
  type EmbeddedPlacementDriver,
  etcdRecords,
  GroupDirectoryError,
  openPlacementDriver,
  type PlacementDriverDeps,
} from '@stratakv/pd-scheduler'
import type { Config } from './config/keys.ts'
import type { DataDirectory } from './data-directory/data-directory.ts'
import type { Logger } from './log/logger.ts'
import { isSecured } from './node-security.ts'
import { awaitPlacementDriver, PdConnection } from './pd-connection.ts'
import { type OpenPdMember, openPdMember } from './pd-member.ts'
import { logPlacementSettings } from './placement-settings-news.ts'
import type { PprofHttpDeps } from './pprof/pprof-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { placementConfigOf } from './raft-options.ts'
import { ReplicationReporter } from './replication-news.ts'

/** The placement driver that a node uses: its own, or one in another process. */
export interface NodePlacementDriver {
  readonly face: PlacementDriver
  readonly records: ClusterRecords
  /** Absent when the placement driver runs in another process, or in several. */
  readonly embedded: EmbeddedPlacementDriver | undefined
  /** This node's member of a placement driver that several nodes form. */
  readonly member?: OpenPdMember
  /** See {@link PdConnection.duringStartup}. The signal of `openNodePd` cancels it too. */
  duringStartup<T>(phase: () => Promise<T>, isCancelled?: () => boolean): Promise<T>
  close(): Promise<void>
}

export interface EmbeddedPdDeps extends PlacementDriverDeps {
  /** Logs the progress of new replicas and of stores that are leaving. */
  readonly logger: Logger
}

export interface NodePdDeps extends EmbeddedPdDeps {
  readonly telemetry: PrometheusTelemetry
  /** Reaches a placement driver in another process. */
  readonly rpc: Rpc
  /** As in {@link PprofHttpDeps}. */
  readonly profiler: PprofHttpDeps['profiler']
}

/** A placement driver in this process. */
export interface OpenEmbeddedPd {
  readonly placementDriver: EmbeddedPlacementDriver
  close(): Promise<void>
}

/**
 * Opens the embedded placement driver. If `pd.endpoints` is set, connects to those instead, and waits until one of them answers. If
 * `embedded-pd.join` is set, opens this node's member, and waits until one of the members leads.
 *
 * @param signal ends the wait for an answer, which then rejects with RpcStatusError CANCELLED
 */
export async function openNodePd(
  { rpc, profiler, ...deps }: NodePdDeps,
  directory: DataDirectory | undefined,
  config: Config,
  signal?: AbortSignal,
): Promise<NodePlacementDriver> {
  const connect = async (
    endpoints: readonly string[],
    expectedId: ClusterId | undefined,
  ): Promise<NodePlacementDriver> => {
    const clusterId = await awaitPlacementDriver({ rpc, ...deps }, endpoints, signal, expectedId)
    const connection = new PdConnection({ rpc, ...deps }, { endpoints, clusterId })
    const { client } = connection
    return {
      face: client,
      records: client.records,
      embedded: undefined,
      duringStartup: (phase, isCancelled) =>
        connection.duringStartup(phase, () => Boolean(signal?.aborted || isCancelled?.())),
      close: async () => client.close(),
    }
  }
  if (config['pd.endpoints'].length > 0) return connect(config['pd.endpoints'], directory?.clusterId)
  const place = directory?.placementDriverPath ?? '/pd'
  const join = config['embedded-pd.join']
  if (join.length > 0) {
    const member = await openPdMember({ rpc, profiler, ...deps }, place, config)
    try {
      // The store talks to whichever member leads, in the same way wherever that is.
      const remote = await connect(join, await member.joined(signal))
      return { ...remote, member, close: () => remote.close().then(member.close) }
    } catch (error) {
      await member.close()
      throw error
    }
  }
  const { placementDriver, close } = await openEmbeddedPd(deps, place, config)
  return {
    face: placementDriver,
    records: etcdRecords(placementDriver.etcd),
    embedded: placementDriver,
    duringStartup: (phase) => phase(),
    close,
  }
}

/** The directory belongs to one of several placement drivers, and the configuration names no others. */
export class JoinMissingError extends StrataError {
  readonly code = 'SERVER_JOIN_MISSING'
  readonly directory: string
  constructor(directory: string, options?: ErrorOptions) {
    super(
      `${directory} belongs to one of several placement drivers: start this node with the same --join (embedded-pd.join) as before`,
      options,
    )
    this.directory = directory
  }
}

/** Opens a placement driver in this process, with its metadata in `directory`. */
export async function openEmbeddedPd(
  { logger, ...deps }: EmbeddedPdDeps,
  directory: string,
  config: Config,
): Promise<OpenEmbeddedPd> {
  const address = config['embedded-pd.advertise-addr'] || config['embedded-pd.addr']
  const clientUrls = [`${isSecured(config) ? 'https' : 'http'}://${address}`]
  const placement = placementConfigOf(config)
  const keyHeat = { columnMs: config['embedded-pd.key-heat-interval'] }
  const placementDriver = await openPlacementDriver(deps, { directory, clientUrls, placement, keyHeat }).catch(
    (error) => {
      throw error instanceof GroupDirectoryError ? new JoinMissingError(directory, { cause: error }) : error
    },
  )
  logPlacementSettings(placementDriver, logger)
  const reporter = new ReplicationReporter({ placementDriver, clock: deps.clock, logger })
  return {
    placementDriver,
    async close() {
      reporter.close()
      await placementDriver.close()
    },
  }
}
