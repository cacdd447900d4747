import {
  type Clock,
  type ClusterId,
  type ClusterRecords,
  type PlacementDriver,
  type Random,
  type Rpc,
  StrataError,
} from '@stratakv/core'
import { PdClient, PdUnavailableError } from '@stratakv/grpc/pd-client'
import {
  type EmbeddedPlacementDriver,
  etcdRecords,
  GroupFolderError,
  openPlacementDriver,
  type PlacementDriverDeps,
} from '@stratakv/pd-scheduler'
import type { Config } from './config/keys.ts'
import type { DataDirectory } from './data-directory/data-directory.ts'
import type { Logger } from './log/logger.ts'
import { isSecured } from './node-security.ts'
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
  const endpoints = config['pd.endpoints']
  if (endpoints.length > 0) {
    await awaitPlacementDriver({ rpc, ...deps }, endpoints, signal)
    const client = new PdClient({ rpc, ...deps }, { endpoints })
    return { face: client, records: client.records, embedded: undefined, close: async () => client.close() }
  }
  const place = directory?.placementDriverPath ?? '/pd'
  const join = config['embedded-pd.join']
  if (join.length > 0) {
    const member = await openPdMember({ rpc, profiler, ...deps }, place, config)
    try {
      await member.joined(signal)
      await awaitPlacementDriver({ rpc, ...deps }, join, signal)
    } catch (error) {
      await member.close()
      throw error
    }
    // The store talks to whichever member leads, in the same way wherever that is.
    const client = new PdClient({ rpc, ...deps }, { endpoints: join })
    return {
      face: client,
      records: client.records,
      embedded: undefined,
      member,
      async close() {
        client.close()
        await member.close()
      },
    }
  }
  const { placementDriver, close } = await openEmbeddedPd(deps, place, config)
  return { face: placementDriver, records: etcdRecords(placementDriver.etcd), embedded: placementDriver, close }
}

/** The folder belongs to one of several placement drivers, and the configuration names no others. */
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

/** After this time without an answer the log says that the store is waiting. */
const silenceMsMax = 2000

export interface AwaitPlacementDriverDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Waits until a placement driver answers, however long that takes. After a power cut at a whole site all machines start together: a store
 * that gave up early would stay down. Resolves to the id of the cluster.
 *
 * @param endpoints `host:port` each
 * @param signal ends the wait, which then rejects with RpcStatusError CANCELLED
 */
export async function awaitPlacementDriver(
  { rpc, clock, random, logger }: AwaitPlacementDriverDeps,
  endpoints: readonly string[],
  signal?: AbortSignal,
): Promise<ClusterId> {
  const client = new PdClient({ rpc, clock, random }, { endpoints, budgetMs: silenceMsMax })
  let isWaiting = false
  try {
    for (;;) {
      try {
        const clusterId = await client.clusterId(signal === undefined ? {} : { signal })
        if (isWaiting) logger.info('the placement driver answers')
        return clusterId
      } catch (error) {
        if (!(error instanceof PdUnavailableError)) throw error
        if (!isWaiting)
          logger.warn('no placement driver answers: the store waits for one', { endpoints, error: error.message })
        isWaiting = true
      }
    }
  } finally {
    client.close()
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
      throw error instanceof GroupFolderError ? new JoinMissingError(directory, { cause: error }) : error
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
