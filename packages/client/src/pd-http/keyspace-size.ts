import { type TenantId, tenantBoundaries } from '@stratakv/api-v2'
import { MiB } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { PdHttpClient } from './pd-http.ts'

/**
 * The approximate size of one replica of the tenant's regions, in bytes, including the versions that GC has not removed.
 * PD counts whole MiB, as of each region's last heartbeat.
 * @throws PdHttpUnreachableError, PdHttpStatusError
 */
export async function fetchKeyspaceSize(pd: PdHttpClient, tenant: TenantId): Promise<number> {
  const parameter = (key: Uint8Array) => toHex(key).replace(/../g, '%$&')
  let sizeMiB = 0
  for (const { startKey, endKey } of tenantBoundaries(tenant)) {
    const path = `/stats/region?start_key=${parameter(startKey)}&end_key=${parameter(endKey)}`
    const stats = await pd.get<{ storage_size: number; empty_count: number }>(path)
    // PD gives an empty region the size of 1 MiB.
    sizeMiB += Math.max(0, stats.storage_size - stats.empty_count)
  }
  return MiB(sizeMiB)
}
