import { isTidbKey, rangeModeOf } from '@stratakv/api-v2'
import { ApiVersionMismatchError } from '@stratakv/client'
import type { RestoreCluster } from './cluster.ts'
import { RestoreApiVersionError } from './errors.ts'
import type { Manifest } from './manifest.ts'

/**
 * Checks that the backup is compatible with the cluster. As with TiKV's tools, raw API V1 data can be restored into V2,
 * but not the reverse. A backup has transactional keys without their keyspace, so they fit either version.
 *
 * @throws RestoreApiVersionError
 */
export async function checkRestoreTarget(manifest: Manifest, cluster: RestoreCluster): Promise<void> {
  const { mode, apiVersion, keyspace, range, files } = manifest
  // API V2 accepts backups of every API version.
  if (cluster.keyspace !== undefined) return
  if (mode === 'raw' && apiVersion === 'v2') {
    throw new RestoreApiVersionError(
      apiVersion,
      `it contains raw keys of API V2 keyspace "${keyspace}", which cannot be restored into API V1. Pass --keyspace with the target keyspace`,
    )
  }
  // API V2 rejects other ranges, but would store a key such as `todo/1` among TiDB's, where no keyspace sees it.
  const isTidbData = files.every(({ firstKey, lastKey }) => isTidbKey(firstKey) && isTidbKey(lastKey))
  if (mode === 'txn' && rangeModeOf(range) === 'tidb' && !isTidbData && (await usesApiV2(cluster))) {
    throw new RestoreApiVersionError(
      apiVersion,
      "its keys are not TiDB's, and the cluster uses API V2. Pass --keyspace with the target keyspace",
    )
  }
  if (mode === 'raw' && apiVersion === 'v1ttl' && !(await cluster.hasTtl())) {
    throw new RestoreApiVersionError(
      apiVersion,
      'it contains values with TTLs, but the cluster has TTL disabled. Restore into a cluster with storage.enable-ttl, or with API V2 and --keyspace',
    )
  }
}

/** API V2 rejects an API V1 read of a key outside TiDB's ranges. */
async function usesApiV2(cluster: RestoreCluster): Promise<boolean> {
  try {
    await cluster.get('txn', [Uint8Array.of(0)])
    return false
  } catch (error) {
    if (error instanceof ApiVersionMismatchError && error.storageVersion === 'V2') return true
    throw error
  }
}
