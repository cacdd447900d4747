import type { Cluster } from './cluster.ts'
import { RestoreApiVersionError } from './errors.ts'
import type { Manifest } from './manifest.ts'

/**
 * Checks that the backup is compatible with the cluster. As with TiKV's tools, API V1 data can be restored into V2, but
 * not the reverse.
 *
 * @throws RestoreApiVersionError
 */
export async function checkRestoreTarget({ mode, apiVersion, keyspace }: Manifest, cluster: Cluster): Promise<void> {
  // API V2 accepts backups of every API version.
  if (cluster.keyspace !== undefined) return
  if (apiVersion === 'v2') {
    throw new RestoreApiVersionError(
      apiVersion,
      `it contains API V2 keyspace "${keyspace}", which cannot be restored into API V1. Pass --keyspace with the target keyspace`,
    )
  }
  if (mode === 'raw' && apiVersion === 'v1ttl' && !(await cluster.hasTtl())) {
    throw new RestoreApiVersionError(
      apiVersion,
      'it contains values with TTLs, but the cluster has TTL disabled. Restore into a cluster with storage.enable-ttl, or with API V2 and --keyspace',
    )
  }
}
