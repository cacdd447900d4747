import { type ApiVersionName, type ClusterRecords, type KvEngine, StrataError } from '@stratakv/core'
import { storeIdentKey } from '@stratakv/raftstore'

/** PD record that holds the cluster's API version, written by the most recently reconfigured store. */
const recordName = 'stratakv/api-version'

/** A new store's API version differs from that of the cluster it is joining. */
export class ClusterApiVersionError extends StrataError {
  readonly code = 'SERVER_CLUSTER_API_VERSION'
  readonly localVersion: ApiVersionName
  readonly clusterVersion: string
  constructor(localVersion: ApiVersionName, clusterVersion: string) {
    super(
      `the cluster uses API version ${clusterVersion}, but this store is configured for ${localVersion}: change storage.api-version and storage.enable-ttl`,
    )
    this.localVersion = localVersion
    this.clusterVersion = clusterVersion
  }
}

/**
 * Prevents a new store from joining a cluster with a different API version, because the store would misread the
 * cluster's data. If the cluster has no recorded version yet, records `localVersion`. Call this before joining. It does
 * nothing for a store that has already joined, because that store's existing data determines which versions are
 * allowed.
 *
 * @throws ClusterApiVersionError
 */
export async function claimClusterApiVersion(
  engine: KvEngine,
  records: ClusterRecords,
  localVersion: ApiVersionName,
): Promise<void> {
  if ((await engine.get('default', storeIdentKey)) !== undefined) return
  for (;;) {
    const [record] = await records.read(recordName)
    if (record?.text === localVersion) return
    if (record !== undefined) throw new ClusterApiVersionError(localVersion, record.text)
    // If another new store records its version first, the next iteration compares that version with ours.
    if (await records.replace(recordName, 0, localVersion)) return
  }
}

/**
 * Publishes the API version that new stores must use. Every store calls this on startup, after joining, and overwrites
 * the recorded version. This lets an operator change the API version one store at a time.
 */
export async function publishClusterApiVersion(records: ClusterRecords, localVersion: ApiVersionName): Promise<void> {
  const [record] = await records.read(recordName)
  // If two stores write concurrently, either value is acceptable.
  if (record?.text !== localVersion) await records.replace(recordName, record?.revision ?? 0, localVersion)
}
