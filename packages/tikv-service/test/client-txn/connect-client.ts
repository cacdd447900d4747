import { createClient, type TikvClient } from '@stratakv/client'
import { type Clock, noTelemetry, type Random } from '@stratakv/core'
import type { UnreliableLink } from './injected-faults.ts'
import type { TestCluster } from './test-cluster.ts'

/** A client and the link that carries its calls. */
export interface TestClient {
  readonly client: TikvClient
  readonly link: UnreliableLink
}

export function connectClient(
  cluster: TestCluster,
  link: UnreliableLink,
  deps: { readonly clock: Clock; readonly random: Random },
): TestClient {
  const { placementDriver } = cluster
  const client = createClient(
    { ...deps, rpc: link.rpc, placementDriver, telemetry: noTelemetry() },
    // The retry budget is small enough to run out occasionally, so that those errors are tested too.
    { txn: { maxBackoffMs: 20_000 }, regionCache: { maxRegions: 8 } },
  )
  return { client, link }
}
