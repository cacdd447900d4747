import {
  type ApiVersionName,
  type ClusterId,
  type LogIndex,
  type RegionId,
  type StoreId,
  StrataError,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { RaftstoreError } from './raftstore-error.ts'

export function apiVersionSwitchError(from: ApiVersionName, to: ApiVersionName, key: Uint8Array): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_API_VERSION_SWITCH',
    `${switchErrorMessage(from, to)} "${toHex(key)}". Nothing was changed. To keep API ${from}, remove ` +
      `storage.api-version and storage.enable-ttl from the config. To move the data, see docs/guides/api-v2-migration.md`,
  )
}

/** The messages begin like TiKV's, which its tools match on. */
function switchErrorMessage(from: ApiVersionName, to: ApiVersionName): string {
  if (from === 'V1' && to === 'V1ttl')
    return "can't enable ttl on a non-ttl instance (storage.enable-ttl): found data key"
  if (from === 'V1ttl' && to === 'V1') return "can't disable ttl on a ttl instance (storage.enable-ttl): found data key"
  return `unable to switch \`storage.api_version\` from ${from} to ${to} because found data key`
}

export function stateRecordError(key: Uint8Array, detail: string, options?: ErrorOptions): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_STATE_RECORD',
    `state record ${toHex(key)} is corrupted: ${detail}; restore the data directory from a backup`,
    options,
  )
}

export function raftLogLostError(
  regionId: RegionId,
  committed: LogIndex,
  lastIndex: LogIndex,
  firstIndex?: LogIndex,
): RaftstoreError {
  const cause =
    firstIndex === undefined
      ? `entry ${committed} was committed, but the Raft log ends at ${lastIndex} or has a different entry at that index`
      : `the KV engine needs entry ${committed}, but the Raft log starts at ${firstIndex}: the engine has lost writes, or the log has lost files`
  return new RaftstoreError(
    'RAFTSTORE_LOG_LOST',
    `region ${regionId}: ${cause}. ` +
      'Starting could lose data: restore the Raft log directory, or remove this store from the cluster and start it empty. ' +
      'If no other store has the region, `stratakv doctor` explains how to continue with the local data',
  )
}

export function inconsistentReplicaError(
  regionId: RegionId,
  index: LogIndex,
  expected: Uint8Array,
  found: Uint8Array,
): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_INCONSISTENT_REPLICA',
    `region ${regionId}: consistency check failed: this replica differs from its leader at index ${index} (hash ${toHex(found)}, expected ${toHex(expected)}). ` +
      'The store is stopping: determine which replica is correct before you remove and recreate this one',
  )
}

export function snapshotRejectedError(regionId: RegionId, reason: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_SNAPSHOT_REJECTED', `region ${regionId}: snapshot rejected: ${reason}`)
}

export function raftLogMismatchError(
  data: { readonly clusterId: ClusterId; readonly storeId: StoreId },
  owner: { readonly clusterId: ClusterId; readonly storeId: StoreId },
): RaftstoreError {
  return new RaftstoreError(
    'RAFTSTORE_LOG_MISMATCH',
    `the data belongs to store ${data.storeId} of cluster ${data.clusterId}, but the Raft log belongs to store ${owner.storeId} of cluster ${owner.clusterId}: use the data and Raft log directories of the same store`,
  )
}

export function invalidWriteError(regionId: RegionId, detail: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_INVALID_WRITE', `region ${regionId}: invalid write: ${detail}`)
}

export function regionObserverError(cause: unknown): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_REGION_OBSERVER', `a region observer threw: ${String(cause)}`, { cause })
}

export function recoveryPlanError(reason: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_RECOVERY_PLAN', `cannot execute the unsafe recovery plan: ${reason}`)
}

export function outdatedDirectoryError(owner: 'this store' | 'PD', evidence: string): RaftstoreError {
  const advice =
    owner === 'PD'
      ? 'Put the current directory back, or rebuild PD: see "PD is lost" in docs/guides/recovery.md'
      : 'It cannot run again, because it could undo committed writes. Remove the store from PD and start it with an empty directory: see "Replace a machine" in docs/guides/three-machines.md'
  return new RaftstoreError(
    'RAFTSTORE_OUTDATED_DIRECTORY',
    `${owner} was started from an old copy of its data directory, or has lost synced writes (${evidence}). ${advice}`,
  )
}

/** PD has removed this store for good. Any replicas that it still has are stale, or their data may have diverged. */
export class StoreRemovedError extends StrataError {
  readonly code = 'RAFTSTORE_STORE_REMOVED'
  readonly storeId: StoreId
  /** The number of replicas whose data is still on the store. */
  readonly replicaCount: number
  constructor(storeId: StoreId, replicaCount: number) {
    const advice =
      replicaCount === 0
        ? 'It has no replicas left'
        : `It still has ${replicaCount} replicas, so keep its files until \`stratakv doctor --pd\` finds no problem`
    super(
      `store ${storeId} is tombstone: it was removed from the cluster. ${advice}. Start it with an empty data directory`,
    )
    this.replicaCount = replicaCount
    this.storeId = storeId
  }
}
