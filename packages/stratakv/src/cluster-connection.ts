import { createClient, findKeyspace, type TikvClient } from '@stratakv/client'
import { type Clock, noTelemetry, type Random } from '@stratakv/core'
import { type ChannelSecurityOptions, grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { ClientCluster, maxRawBatchBytes } from './backup/client-cluster.ts'
import { ttlSetting } from './backup/ttl-setting.ts'

export interface ClusterConnection extends AsyncDisposable {
  readonly cluster: ClientCluster
}

/** TLS flags of the commands that connect to a cluster. TiKV's tools have the same names. */
export interface SecurityFlags {
  readonly caPath?: string
  readonly certPath?: string
  readonly keyPath?: string
}

/** Flags of `backup` and `restore` that say how the cluster stores data. */
export interface KeyspaceFlags {
  /** Name of a keyspace of API V2. Absent: API V1. */
  readonly keyspace?: string
  /** Whether raw values can expire. Absent: the stores are asked. */
  readonly ttl?: boolean
}

/** The TLS options that the flags ask for. `undefined` for connections without TLS. */
export function securityOf({ caPath, certPath, keyPath }: SecurityFlags): ChannelSecurityOptions | undefined {
  if (caPath === undefined && certPath === undefined && keyPath === undefined) return undefined
  return {
    ...(caPath === undefined ? {} : { caPath }),
    ...(certPath === undefined ? {} : { certPath }),
    ...(keyPath === undefined ? {} : { keyPath }),
  }
}

/**
 * Connects to a cluster. `endpoints` are the addresses of its placement driver.
 *
 * @throws PdUnavailableError when none of them answers, KeyspaceNotFoundError, KeyspaceNotEnabledError
 */
export async function connectCluster(
  deps: { readonly clock: Clock; readonly random: Random },
  endpoints: readonly string[],
  security?: ChannelSecurityOptions,
  { keyspace: name, ttl }: KeyspaceFlags = {},
): Promise<ClusterConnection> {
  const rpc = grpcRpc(deps, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ ...deps, rpc }, { endpoints })
  let client: TikvClient | undefined
  const close = async () => {
    await client?.close()
    placementDriver.close()
    await rpc.close()
  }
  try {
    const keyspace = name === undefined ? undefined : await findKeyspace(placementDriver, name)
    client = createClient(
      { ...deps, rpc, placementDriver, telemetry: noTelemetry() },
      { requestSource: 'stratakv-backup', raw: { maxBatchBytes: maxRawBatchBytes }, keyspace },
    )
    const hasTtl = async () => ttl ?? (name !== undefined || (await ttlSetting(placementDriver)))
    const cluster = await ClientCluster.open({ client, placementDriver, keyspace: name, hasTtl })
    return { cluster, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}
