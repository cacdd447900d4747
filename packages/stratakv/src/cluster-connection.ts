import { createClient, findKeyspace, type TikvClient } from '@stratakv/client'
import { type Clock, noTelemetry, type Random } from '@stratakv/core'
import { type ChannelSecurityOptions, grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { ClientCluster, maxRawBatchBytes } from './backup/client-cluster.ts'
import { readTtlSetting } from './backup/ttl-setting.ts'

export interface ClusterConnection extends AsyncDisposable {
  readonly cluster: ClientCluster
}

/** TLS flags of the commands that connect to a cluster, named as in TiKV's tools. */
export interface SecurityFlags {
  readonly caPath?: string
  readonly certPath?: string
  readonly keyPath?: string
}

/** Flags of `backup` and `restore` that describe how the cluster stores data. */
export interface KeyspaceFlags {
  /** Name of an API V2 keyspace. If omitted, API V1 is used. */
  readonly keyspace?: string
  /** Whether the cluster has TTL enabled. Default: detected from the stores. */
  readonly ttl?: boolean
}

/** Converts the flags to TLS options. Returns `undefined` for plaintext connections. */
export function toSecurityOptions({ caPath, certPath, keyPath }: SecurityFlags): ChannelSecurityOptions | undefined {
  if (caPath === undefined && certPath === undefined && keyPath === undefined) return undefined
  return {
    ...(caPath === undefined ? {} : { caPath }),
    ...(certPath === undefined ? {} : { certPath }),
    ...(keyPath === undefined ? {} : { keyPath }),
  }
}

/**
 * Connects to a cluster through its PD `endpoints`.
 *
 * @throws PdUnavailableError if no endpoint responds, KeyspaceNotFoundError, KeyspaceNotEnabledError
 */
export async function connectCluster(
  deps: { readonly clock: Clock; readonly random: Random },
  endpoints: readonly string[],
  security?: ChannelSecurityOptions,
  { keyspace: keyspaceName, ttl }: KeyspaceFlags = {},
): Promise<ClusterConnection> {
  const rpc = grpcRpc(deps, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ ...deps, rpc }, { endpoints, failFast: true })
  let client: TikvClient | undefined
  const close = async () => {
    await client?.close()
    placementDriver.close()
    await rpc.close()
  }
  try {
    const keyspace = keyspaceName === undefined ? undefined : await findKeyspace(placementDriver, keyspaceName)
    client = createClient(
      { ...deps, rpc, placementDriver, telemetry: noTelemetry() },
      { requestSource: 'stratakv-backup', raw: { maxBatchBytes: maxRawBatchBytes }, keyspace },
    )
    const hasTtl = async () => ttl ?? (keyspaceName !== undefined || (await readTtlSetting(placementDriver)))
    const cluster = await ClientCluster.open({ client, placementDriver, keyspace: keyspaceName, hasTtl })
    return { cluster, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}
