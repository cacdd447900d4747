import { createClient, type TikvClient } from '@stratakv/client'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { backupSource } from '@stratakv/cluster-records'
import { type Clock, noTelemetry, type Rpc } from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import type { RemoteCluster } from '../backup/cluster-connection.ts'
import { systemDeps } from '../system-deps.ts'

/** The connections of an operator's command. */
export interface AdminConnection extends AsyncDisposable {
  readonly clock: Clock
  readonly rpc: Rpc
  readonly placementDriver: PdClient
  readonly pdHttp: PdHttpClient
  /** It sends API V1 requests, which can resolve the locks of all keyspaces. */
  readonly client: TikvClient
}

export function connectAdmin({ endpoints, security }: RemoteCluster): AdminConnection {
  const { clock, random } = systemDeps()
  const pdHttp = new PdHttpClient({ endpoints, security })
  const rpc = grpcRpc({ clock, random }, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ clock, random, rpc }, { endpoints, failFast: true })
  const client = createClient(
    { clock, random, rpc, placementDriver, telemetry: noTelemetry() },
    { requestSource: backupSource },
  )
  return {
    clock,
    rpc,
    placementDriver,
    pdHttp,
    client,
    [Symbol.asyncDispose]: () => releaseAll([client, placementDriver, rpc]),
  }
}
