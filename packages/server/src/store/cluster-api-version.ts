import { apiVersionRecord } from '@stratakv/cluster-records'
import type { ApiVersionName, ClusterRecords, KvEngine, PlacementDriver } from '@stratakv/core'
import { decodeStoreApiVersion, decodeStoreIdent, storeIdentKey } from '@stratakv/raftstore'
import { ConfigError } from '../config/config-error.ts'
import { ConfigValueError } from '../config/errors.ts'

function clusterApiVersionError(localVersion: ApiVersionName, clusterVersion: string): ConfigError {
  return new ConfigError(
    'SERVER_CLUSTER_API_VERSION',
    `the cluster uses API version ${clusterVersion}, but this store is configured for ${localVersion}: remove storage.api-version and storage.enable-ttl from its config. To change the version of a cluster, see docs/guides/api-v2-migration.md`,
  )
}

export interface ClusterVersionDeps {
  readonly engine: KvEngine
  readonly placementDriver: Pick<PlacementDriver, 'isBootstrapped' | 'stores'>
  readonly records: ClusterRecords | undefined
}

/**
 * Returns the API version of the store or, for a new store, that of its cluster. Returns `undefined` for a new cluster.
 * @throws ConfigValueError if the cluster exists but has not recorded its version: a wrong guess would misread its data
 */
export async function existingApiVersion(deps: ClusterVersionDeps): Promise<string | undefined> {
  const ident = await deps.engine.get('default', storeIdentKey)
  if (ident !== undefined) return decodeStoreApiVersion(storeIdentKey, ident)
  // The first store records its version before it bootstraps the cluster, so these are read in the opposite order.
  const isBootstrapped = await deps.placementDriver.isBootstrapped()
  const recorded = deps.records && (await apiVersionRecord.read(deps.records))
  if (recorded !== undefined || !isBootstrapped) return recorded
  throw new ConfigValueError('storage.api-version', 'auto', "1 or 2, because PD has no record of the cluster's version")
}

/**
 * Prevents a store from leaving the API version of the other stores. Even an empty store must not: it would receive
 * their regions later, and misread them.
 *
 * @throws SERVER_CLUSTER_API_VERSION
 */
export async function checkClusterAllowsSwitch(deps: ClusterVersionDeps, localVersion: ApiVersionName): Promise<void> {
  const ident = await deps.engine.get('default', storeIdentKey)
  if (ident === undefined) return
  const storedVersion = decodeStoreApiVersion(storeIdentKey, ident)
  if (storedVersion === localVersion || (deps.records && (await apiVersionRecord.read(deps.records))) === localVersion)
    return
  const { storeId } = decodeStoreIdent(storeIdentKey, ident)
  const stores = await deps.placementDriver.stores({ includeTombstones: false })
  if (stores.some(({ id }) => id !== storeId)) throw clusterApiVersionError(localVersion, storedVersion)
}

/**
 * Prevents a new store from joining a cluster with a different API version, because the store would misread the
 * cluster's data. If the cluster has no recorded version yet, records `localVersion`. Call this before joining. It does
 * nothing for a store that has already joined, because that store's existing data determines which versions are
 * allowed.
 *
 * @throws SERVER_CLUSTER_API_VERSION
 */
export async function claimClusterApiVersion(
  engine: KvEngine,
  records: ClusterRecords,
  localVersion: ApiVersionName,
): Promise<void> {
  if ((await engine.get('default', storeIdentKey)) !== undefined) return
  for (;;) {
    const recorded = await apiVersionRecord.read(records)
    if (recorded === localVersion) return
    if (recorded !== undefined) throw clusterApiVersionError(localVersion, recorded)
    // If another new store records its version first, the next iteration compares that version with ours.
    if (await apiVersionRecord.replace(records, 0, localVersion)) return
  }
}

/**
 * Publishes the API version that new stores must use. Every store calls this on startup, after joining, and overwrites
 * the recorded version, which is outdated after a switch, and missing after a rebuild of PD.
 */
export async function publishClusterApiVersion(records: ClusterRecords, localVersion: ApiVersionName): Promise<void> {
  await apiVersionRecord.write(records, localVersion)
}
