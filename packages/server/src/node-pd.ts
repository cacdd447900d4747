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
import { type Logger, withComponent } from './log/logger.ts'
import { isTlsEnabled } from './node-security.ts'
import { awaitPlacementDriver, PdConnection } from './pd-connection.ts'
import { openPdMember, type PdMemberHandle } from './pd-member.ts'
import { logPlacementSettings } from './placement-settings-log.ts'
import type { PprofHttpDeps } from './pprof/pprof-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { placementConfigOverrides } from './raft-options.ts'
import { ReplicationReporter } from './replication-log.ts'

/** The PD that a node uses, embedded or external. */
export interface NodePlacementDriver {
  readonly api: PlacementDriver
  readonly records: ClusterRecords
  /** `undefined` if PD is external or has several members. */
  readonly embedded: EmbeddedPlacementDriver | undefined
  /** This node's PD member, if the embedded PD has several members. */
  readonly member?: PdMemberHandle
  /**
   * See {@link PdConnection.withStartupRetries}. The retries also stop when the signal passed to `openNodePd` is
   * aborted.
   */
  withStartupRetries<T>(phase: () => Promise<T>, isCancelled?: () => boolean): Promise<T>
  close(): Promise<void>
}

export interface EmbeddedPdDeps extends PlacementDriverDeps {
  /** Logs the progress of replication and store removal. */
  readonly logger: Logger
}

export interface NodePdDeps extends EmbeddedPdDeps {
  readonly telemetry: PrometheusTelemetry
  /** Used to reach an external PD. */
  readonly rpc: Rpc
  /** As in {@link PprofHttpDeps}. */
  readonly profiler: PprofHttpDeps['profiler']
}

/** A PD running in this process. */
export interface EmbeddedPdHandle {
  readonly placementDriver: EmbeddedPlacementDriver
  close(): Promise<void>
}

/**
 * Opens the embedded PD. If `pd.endpoints` is set, connects to that PD instead and waits until it responds. If
 * `embedded-pd.join` is set, opens this node's member and waits for a leader.
 *
 * @param signal aborts the wait, which then rejects with RpcStatusError CANCELLED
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
      api: client,
      records: client.records,
      embedded: undefined,
      withStartupRetries: (phase, isCancelled) =>
        connection.withStartupRetries(phase, () => Boolean(signal?.aborted || isCancelled?.())),
      close: async () => client.close(),
    }
  }
  if (config['pd.endpoints'].length > 0) return connect(config['pd.endpoints'], directory?.clusterId)
  const pdDirectory = directory?.placementDriverPath ?? '/pd'
  const join = config['embedded-pd.join']
  if (join.length > 0) {
    const member = await openPdMember({ rpc, profiler, ...deps }, pdDirectory, config)
    try {
      // The store always reaches the PD leader through the PD client, even if the leader is in this process.
      const remote = await connect(join, await member.waitUntilJoined(signal))
      return { ...remote, member, close: () => remote.close().then(member.close) }
    } catch (error) {
      await member.close()
      throw error
    }
  }
  const { placementDriver, close } = await openEmbeddedPd(deps, pdDirectory, config)
  return {
    api: placementDriver,
    records: etcdRecords(placementDriver.etcd),
    embedded: placementDriver,
    withStartupRetries: (phase) => phase(),
    close,
  }
}

/** The directory belongs to a multi-member PD, but `embedded-pd.join` is not set. */
export class MissingJoinConfigError extends StrataError {
  readonly code = 'SERVER_JOIN_MISSING'
  readonly directory: string
  constructor(directory: string, options?: ErrorOptions) {
    super(
      `${directory} belongs to a member of a multi-member PD: start this node with the same --join (embedded-pd.join) as before`,
      options,
    )
    this.directory = directory
  }
}

/** Opens a PD in this process, with its metadata in `directory`. */
export async function openEmbeddedPd(
  { logger, ...deps }: EmbeddedPdDeps,
  directory: string,
  config: Config,
): Promise<EmbeddedPdHandle> {
  const address = config['embedded-pd.advertise-addr'] || config['embedded-pd.addr']
  const clientUrls = [`${isTlsEnabled(config) ? 'https' : 'http'}://${address}`]
  const placement = placementConfigOverrides(config)
  const keyVisualizer = { columnMs: config['embedded-pd.key-visualizer-interval'] }
  const placementDriver = await openPlacementDriver(deps, { directory, clientUrls, placement, keyVisualizer }).catch(
    (error) => {
      throw error instanceof GroupDirectoryError ? new MissingJoinConfigError(directory, { cause: error }) : error
    },
  )
  logPlacementSettings(placementDriver, withComponent(logger, 'pd'))
  const reporter = new ReplicationReporter({ placementDriver, clock: deps.clock, logger: withComponent(logger, 'pd') })
  return {
    placementDriver,
    async close() {
      reporter.close()
      await placementDriver.close()
    },
  }
}
