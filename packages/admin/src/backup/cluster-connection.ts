import { createClient } from '@stratakv/client'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { type Clock, noTelemetry, type Random, type Rpc, rpcStatus, type StoreMeta } from '@stratakv/core'
import { type Check, is } from '@stratakv/core/internal'
import { type ChannelSecurityOptions, grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import type { Store } from '@stratakv/server'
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
 * A remote cluster, or a `StorageNode` of this process. A node gives access to its whole cluster, and is not closed
 * afterwards.
 */
export type ClusterAccess = RemoteCluster | { readonly store: Store }

const nodeCheck = is.having({ store: is.implementing('Store', 'createClient') })
const remoteCheck = is.object<RemoteCluster>({
  endpoints: is.arrayOf(is.nonEmptyString),
  security: is.optional(is.record),
})
export const clusterAccessCheck: Check = is.anyOf(remoteCheck, nodeCheck)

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
}

/** @throws PdUnavailableError if no endpoint responds, or an error of the client */
export async function connectCluster(
  { clock, random, waitsForPd = () => false }: ConnectionDeps,
  access: ClusterAccess,
): Promise<ClusterConnection> {
  let isConnected = false
  const deps = { clock, random, keepRetrying: () => isConnected && waitsForPd() }
  const connector = 'store' in access ? localConnector(access.store) : remoteConnector(deps, access)
  const options = { requestSource: 'stratakv-backup', raw: { maxBatchBytes: maxRawBatchBytes } }
  const clients = { v1: connector.createClient(options), v2: connector.createClient({ ...options, keyspace: '*' }) }
  const close = async () => {
    await Promise.all([clients.v1.close(), clients.v2.close()])
    await connector.close()
  }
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

function localConnector(store: Store): ClusterConnector {
  return {
    placementDriver: store.placementDriver,
    records: store.records,
    pdHttp: store.records && store.pdHttp,
    createClient: (options) => store.createClient(options),
    advanceGeneration: async (meta) =>
      meta.id === store.storeId ? store.generation?.advance() : advanceGeneration(store.rpc, meta),
    // The whole cluster cannot be rolled back while this node runs, and other stores report their own rollbacks.
    disconnectCount: () => 0,
    close: async () => {},
  }
}

function remoteConnector(
  { keepRetrying, ...deps }: { clock: Clock; random: Random; keepRetrying: () => boolean },
  { endpoints, security }: RemoteCluster,
): ClusterConnector {
  const rpc = grpcRpc(deps, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ ...deps, rpc, keepRetrying }, { endpoints, failFast: true })
  let disconnectCount = 0
  const clientDeps = {
    ...deps,
    placementDriver,
    telemetry: noTelemetry(),
    rpc: onDisconnect(rpc, () => disconnectCount++),
  }
  return {
    placementDriver,
    records: placementDriver.records,
    pdHttp: new PdHttpClient({ endpoints, security }),
    createClient: (options) => createClient(clientDeps, options),
    advanceGeneration: (meta) => advanceGeneration(rpc, meta),
    disconnectCount: () => disconnectCount,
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
