import { type ClientDeps, createClient } from '@stratakv/client'
import { type Origin, originOf } from '@stratakv/client/internal'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { backupSource } from '@stratakv/cluster-records'
import {
  type ChannelSecurityOptions,
  type Clock,
  InvalidArgumentError,
  noTelemetry,
  type Random,
  type Rpc,
  rpcStatus,
  type StoreMeta,
} from '@stratakv/core'
import { type Check, embeddedClock, is, releaseAll } from '@stratakv/core/internal'
import { type GrpcRpcDeps, grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import type { Store } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { EmbeddedDatabase, ownerAddress } from '@stratakv/server/internal/embedded'
import { advanceGenerationMethod } from '@stratakv/storage'
import { ClientCluster, maxRawBatchBytes } from './client-cluster.ts'
import { ClientHistory, type ClientHistoryDeps } from './client-history.ts'
import type { ClusterHistory } from './cluster.ts'
import { detectApiVersion } from './key-router.ts'
import { KeyspaceCatalog } from './keyspace-catalog.ts'
import { fetchClockOffsetMs } from './pd-http-calls.ts'

/** A StrataKV or TiKV cluster that is reached over the network. */
export interface RemoteCluster {
  /** PD addresses, each as `host:port`. */
  readonly endpoints: readonly string[]
  /** TLS options. If omitted, connections are not encrypted. */
  readonly security?: ChannelSecurityOptions | undefined
}

/**
 * The cluster to back up or to restore into.
 *
 * One of:
 * - a remote cluster;
 * - a `StorageNode` of this process, which gives access to its whole cluster;
 * - a `Database` of `@stratakv/kv`. On a node or a cluster with API V2, its keyspace is the default of a backup's `keyspace`
 *   and of a restore's `into`, so that other tenants are left alone;
 * - `{ dataDir }`, the directory of a database, which an application may have open. A restore creates it.
 *
 * A node or database is not closed afterwards.
 */
export type ClusterAccess =
  | RemoteCluster
  | { readonly store: Store }
  | { readonly transaction: unknown; readonly subspace: unknown; close(): Promise<void> }
  | { readonly dataDir: string }

type EmbeddedAccess = { readonly embedded: EmbeddedDatabase } | { readonly dataDir: string }
type ResolvedAccess = RemoteCluster | { readonly store: Store } | { readonly clientDeps: ClientDeps } | EmbeddedAccess

/** Finds the cluster behind a database. @throws ClosedError, InvalidArgumentError */
export function resolveAccess(access: ClusterAccess): Origin & { readonly cluster: ResolvedAccess } {
  if (!('subspace' in access)) return { cluster: access }
  const origin = originOf(access)
  if (origin === undefined)
    throw new InvalidArgumentError(
      'cluster',
      'must be a database and not a subspace, opened on a location, a node or an unwrapped client',
    )
  return { ...origin, cluster: origin.cluster as ResolvedAccess }
}

const nodeCheck = is.having({ store: is.implementing('Store', 'createClient') })
export const remoteClusterCheck = is.object<RemoteCluster>({
  endpoints: is.arrayOf(is.nonEmptyString),
  security: is.optional(is.record),
})
export const clusterAccessCheck: Check = is.anyOf(
  remoteClusterCheck,
  nodeCheck,
  is.implementing('Database', 'transaction', 'subspace'),
  is.object({ dataDir: is.nonEmptyString }),
)

/** A store that does not respond delays each checkpoint by this long. */
const generationTimeoutMs = 2000

export interface ClusterConnection extends AsyncDisposable {
  readonly cluster: ClientCluster
  readonly history: ClusterHistory
}

interface ConnectionDeps {
  readonly clock: Clock
  readonly random: Random
  /** While it returns true, calls wait for an unavailable PD instead of failing. It does not apply to connecting. */
  readonly waitsForPd?: () => boolean
  /** Whether `dataDir` is opened for writing, and created if it is missing. Default: false. */
  readonly mayWrite?: boolean
}

/** @throws PdUnavailableError if no endpoint responds, or an error of the client */
export async function connectCluster(
  { clock, random, waitsForPd = () => false, mayWrite = false }: ConnectionDeps,
  access: ResolvedAccess,
): Promise<ClusterConnection> {
  let isConnected = false
  const deps = { clock, random, keepRetrying: () => isConnected && waitsForPd() }
  const connector = await openConnector(deps, access, mayWrite)
  const options = { requestSource: backupSource, raw: { maxBatchBytes: maxRawBatchBytes } }
  const clients = { v1: connector.createClient(options), v2: connector.createClient({ ...options, keyspace: '*' }) }
  const close = () => releaseAll([clients.v1, clients.v2, connector])

  try {
    const clusterId = await connector.placementDriver.clusterId()
    const pdHttpDeps = { ...deps, pdHttp: connector.pdHttp }
    const clockOffsetMs = () => fetchClockOffsetMs(pdHttpDeps)
    const shared = { ...connector, clients, clockOffsetMs, apiVersion: await detectApiVersion(clients) }
    const catalog = new KeyspaceCatalog(pdHttpDeps)
    const cluster = new ClientCluster({ ...shared, clusterId, catalog })
    isConnected = true
    return { cluster, history: new ClientHistory(shared), [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

interface ClusterConnector
  extends Pick<Store, 'placementDriver' | 'records' | 'createClient'>,
    Pick<ClientHistoryDeps, 'advanceGeneration' | 'disconnectCount'> {
  readonly pdHttp: PdHttpClient | undefined
  close(): Promise<void>
}

function openConnector(deps: Parameters<typeof remoteConnector>[0], access: ResolvedAccess, mayWrite: boolean) {
  if ('store' in access) return localConnector(access.store)
  if ('endpoints' in access) return remoteConnector(deps, access)
  if ('clientDeps' in access) return clientConnector(access.clientDeps)
  return embeddedConnector(deps, access, mayWrite)
}

/** Uses the connections of a client, and leaves them open. */
function clientConnector(
  deps: ClientDeps & { readonly placementDriver: Partial<Pick<Store, 'records'>> },
): ClusterConnector {
  const { placementDriver, rpc } = deps
  let disconnectCount = 0
  const clientDeps = { ...deps, rpc: onDisconnect(rpc, () => disconnectCount++) }
  return {
    placementDriver,
    records: placementDriver.records,
    pdHttp: undefined,
    createClient: (options) => createClient(clientDeps, options),
    advanceGeneration: (meta) => advanceGeneration(rpc, meta),
    disconnectCount: () => disconnectCount,
    close: async () => {},
  }
}

function localConnector(store: Store): ClusterConnector {
  return {
    placementDriver: store.placementDriver,
    records: store.records,
    pdHttp: store.records && store.pdHttp,
    createClient: (options) => store.createClient(options),
    advanceGeneration: async (meta) =>
      meta.id === store.storeId ? internalsOf(store).generation?.advance() : advanceGeneration(store.rpc, meta),
    // The whole cluster cannot be rolled back while this node runs, and other stores report their own rollbacks.
    disconnectCount: () => 0,
    close: async () => {},
  }
}

async function embeddedConnector(
  deps: Parameters<typeof remoteConnector>[0],
  access: EmbeddedAccess,
  mayWrite: boolean,
): Promise<ClusterConnector> {
  const clock = embeddedClock()
  // A handle of its own keeps the node open, even if the application closes its database meanwhile.
  const opening =
    'dataDir' in access
      ? EmbeddedDatabase.open(access.dataDir, { clock, isTool: true, readOnly: !mayWrite })
      : access.embedded.reopen()
  const database = await opening.finally(clock.keepAlive())
  const { local, openSocket } = database
  const connector = local
    ? localConnector(local.store)
    : remoteConnector({ ...deps, openSocket }, { endpoints: [ownerAddress] })
  const release = clock.keepAlive()
  return { ...connector, close: () => connector.close().finally(() => database.close().finally(release)) }
}

function remoteConnector(
  { keepRetrying, ...deps }: GrpcRpcDeps & { keepRetrying: () => boolean },
  { endpoints, security }: RemoteCluster,
): ClusterConnector {
  const rpc = grpcRpc(deps, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ ...deps, rpc, keepRetrying }, { endpoints, failFast: true })
  const { openSocket } = deps
  return {
    ...clientConnector({ ...deps, placementDriver, rpc, telemetry: noTelemetry() }),
    pdHttp: new PdHttpClient({ endpoints, security }, async (call) =>
      sendHttpRequest({ ...call, socket: await openSocket?.() }),
    ),
    async close() {
      placementDriver.close()
      await rpc.close()
    },
  }
}

async function advanceGeneration(rpc: Rpc, { address }: StoreMeta): Promise<void> {
  await rpc.unary(address, advanceGenerationMethod, {}, { timeoutMs: generationTimeoutMs, skipBackoff: true })
}

/** Wraps `rpc` so that it calls `notify` when a stream ends that has delivered data. Scans and feeds both use streams. */
function onDisconnect(rpc: Rpc, notify: () => void): Rpc {
  return {
    supports: rpc.supports,
    unary: (...args) => rpc.unary(...args),
    close: () => rpc.close(),
    stream(...args) {
      const stream = rpc.stream(...args)
      let isDelivering = false
      return {
        write: (message) => stream.write(message),
        onDrain: (listener) => stream.onDrain(listener),
        pause: () => stream.pause(),
        resume: () => stream.resume(),
        halfClose: () => stream.halfClose(),
        cancel() {
          isDelivering = false
          stream.cancel()
        },
        onMessage: (receive) =>
          stream.onMessage((message) => {
            isDelivering = true
            receive(message)
          }),
        onEnd: (listener) =>
          stream.onEnd((error) => {
            // A store aborts a feed that was paused for long, which proves that it is still running.
            if (isDelivering && error?.status !== rpcStatus.aborted) notify()
            listener(error)
          }),
      }
    },
  }
}
