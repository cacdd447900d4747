import { migrationStateName, parseMigrationState, v2 } from '@stratakv/api-v2'
import {
  type ApiVersion,
  type ApiVersionName,
  type ClusterRecords,
  type KvEngine,
  type Logger,
  StrataError,
} from '@stratakv/core'
import { setStoreApiVersion, storeIdentKey } from '@stratakv/raftstore'
import { CompositionError } from '../node/errors.ts'

/** PD record that holds the cluster's API version, written by the most recently started store. */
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
 * the recorded version. This lets an administrator change the API version one store at a time.
 */
export async function publishClusterApiVersion(records: ClusterRecords, localVersion: ApiVersionName): Promise<void> {
  const [record] = await records.read(recordName)
  // If two stores write concurrently, either value is acceptable.
  if (record?.text !== localVersion) await records.replace(recordName, record?.revision ?? 0, localVersion)
}

export interface MigrationCheckDeps {
  readonly engine: KvEngine
  /** If `undefined`, the cluster cannot have migrated. */
  readonly records: ClusterRecords | undefined
  readonly logger: Logger
  /** True if the node has the `api-migration` module. */
  readonly canMigrate: boolean
}

/**
 * Returns API V2 if the cluster has migrated to it, and otherwise `undefined`. Without this override, a store restarted
 * with its old config after the migration would misread its data.
 *
 * @throws CompositionError if a migration is in progress and the node lacks the `api-migration` module
 */
export async function checkMigration(
  { engine, records, logger, canMigrate }: MigrationCheckDeps,
  configured: ApiVersion,
): Promise<ApiVersion | undefined> {
  const [record] = (await records?.read(migrationStateName)) ?? []
  const phase = record === undefined ? 'none' : parseMigrationState(record.text).phase
  if (phase !== 'none' && phase !== 'finished' && !canMigrate) {
    const reason = 'the cluster is migrating to API V2, so the node needs apiMigration() of @stratakv/api-migration'
    throw new CompositionError('module api-migration', reason)
  }
  if (phase !== 'committed' && phase !== 'finished') return undefined
  await setStoreApiVersion(engine, 'V2')
  if (configured.name === 'V2') return configured
  const fields = { component: 'api-migration', configured: configured.name }
  logger.warn(
    'the cluster has migrated to API V2, overriding the configured version: set storage.api-version = 2',
    fields,
  )
  return v2()
}
