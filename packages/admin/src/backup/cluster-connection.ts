import { createClient, findKeyspace, type TikvClient } from '@stratakv/client'
import { type Check, type Clock, is, noTelemetry, type Random } from '@stratakv/core'
import { type ChannelSecurityOptions, grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import type { Store } from '@stratakv/server'
import { ClientCluster, maxRawBatchBytes } from './client-cluster.ts'
import { ClientHistory } from './client-history.ts'
import type { ClusterHistory } from './cluster.ts'
import { readTtlSetting } from './ttl-setting.ts'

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

/** Options that describe how the cluster stores its data. */
export interface KeyspaceOptions {
  /**
   * Name of an API V2 keyspace. Default: `DEFAULT` for a `StorageNode` with API V2. Otherwise, API V1 requests are sent
   * if it is omitted.
   */
  readonly keyspace?: string | undefined
  /**
   * Whether raw values can expire in this cluster. A backup with `false` is faster, but its values never expire once
   * restored. Default: true with `keyspace`; otherwise `storage.enable-ttl` of the node, or of a remote store that has
   * a status port.
   */
  readonly ttl?: boolean | undefined
}

const nodeCheck = is.having({ store: is.implementing('Store', 'createClient') })
const remoteCheck = is.object<RemoteCluster>({
  endpoints: is.arrayOf(is.nonEmptyString),
  security: is.optional(is.record),
})
export const clusterAccessCheck: Check = is.anyOf(remoteCheck, nodeCheck)

/** The keyspace of a node's own `raw` and `txn`; `undefined` for API V1 and for a remote cluster. */
export function defaultKeyspace(access: ClusterAccess): string | undefined {
  return 'store' in access && access.store.keyFormat.clients === 'V2' ? 'DEFAULT' : undefined
}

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

/** @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError */
export async function connectCluster(
  { clock, random, waitsForPd = () => false }: ConnectionDeps,
  access: ClusterAccess,
  { keyspace: name, ttl }: KeyspaceOptions = {},
): Promise<ClusterConnection> {
  let isConnected = false
  const deps = { clock, random, keepRetrying: () => isConnected && waitsForPd() }
  const connector = 'store' in access ? localConnector(access.store) : remoteConnector(deps, access)
  const { placementDriver, records } = connector
  let client: TikvClient | undefined
  const close = async () => {
    await client?.close()
    await connector.close()
  }
  try {
    const keyspace = name === undefined ? undefined : await findKeyspace(placementDriver, name)
    client = connector.createClient({
      requestSource: 'stratakv-backup',
      raw: { maxBatchBytes: maxRawBatchBytes },
      keyspace,
    })
    const hasTtl = async () => ttl ?? (name !== undefined || (await connector.hasTtl()))
    const cluster = await ClientCluster.open({ client, placementDriver, keyspace: name, hasTtl })
    const history = new ClientHistory({
      client,
      placementDriver,
      records,
      keyspaceId: keyspace?.id,
      withExpiry: ttl !== false,
    })
    isConnected = true
    return { cluster, history, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

interface ClusterConnector extends Pick<Store, 'placementDriver' | 'records' | 'createClient'> {
  hasTtl(): Promise<boolean>
  close(): Promise<void>
}

function localConnector(store: Store): ClusterConnector {
  return {
    placementDriver: store.placementDriver,
    records: store.records,
    createClient: (options) => store.createClient(options),
    hasTtl: async () => store.keyFormat.committed.hasTtl,
    close: async () => {},
  }
}

function remoteConnector(
  { keepRetrying, ...deps }: { clock: Clock; random: Random; keepRetrying: () => boolean },
  { endpoints, security }: RemoteCluster,
): ClusterConnector {
  const rpc = grpcRpc(deps, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ ...deps, rpc, keepRetrying }, { endpoints, failFast: true })
  return {
    placementDriver,
    records: placementDriver.records,
    createClient: (options) => createClient({ ...deps, rpc, placementDriver, telemetry: noTelemetry() }, options),
    hasTtl: () => readTtlSetting(placementDriver),
    async close() {
      placementDriver.close()
      await rpc.close()
    },
  }
}
