import {
  type ApiVersionName,
  type ClusterId,
  type LogIndex,
  type RegionId,
  type StoreId,
  StrataError,
  toHex,
} from '@stratakv/core'

/** The cluster ID stored in the data directory differs from the cluster ID that PD reports. */
export class ClusterIdMismatchError extends StrataError {
  readonly code = 'RAFTSTORE_CLUSTER_ID_MISMATCH'
  readonly localClusterId: ClusterId
  readonly remoteClusterId: ClusterId
  constructor(localClusterId: ClusterId, remoteClusterId: ClusterId) {
    super(
      `cluster ID mismatch, local ${localClusterId} != remote ${remoteClusterId}, you are trying to connect to another cluster, please reconnect to the correct PD. If PD has lost its data, see "PD is lost" in docs/guides/recovery.md`,
    )
    this.localClusterId = localClusterId
    this.remoteClusterId = remoteClusterId
  }
}

/** The engine has data but no store ident, so StrataKV did not create it. */
export class StoreNotEmptyError extends StrataError {
  readonly code = 'RAFTSTORE_STORE_NOT_EMPTY'
  constructor() {
    super(
      'kv store is not empty and has already had data: it has no store ident, so StrataKV did not create it; use an empty data directory',
    )
  }
}

/** The configured API version differs from that of the store's data. */
export class ApiVersionSwitchError extends StrataError {
  readonly code = 'RAFTSTORE_API_VERSION_SWITCH'
  readonly from: ApiVersionName
  readonly to: ApiVersionName
  /** A stored key that is valid only under the API version `from`. */
  readonly key: Uint8Array
  constructor(from: ApiVersionName, to: ApiVersionName, key: Uint8Array) {
    super(
      `${switchErrorMessage(from, to)} "${toHex(key)}". Nothing was changed. To keep API ${from}, remove ` +
        `storage.api-version and storage.enable-ttl from the config. To move the data, see docs/guides/api-v2-migration.md`,
    )
    this.from = from
    this.to = to
    this.key = key
  }
}

/** The messages begin like TiKV's, which its tools match on. */
function switchErrorMessage(from: ApiVersionName, to: ApiVersionName): string {
  if (from === 'V1' && to === 'V1ttl')
    return "can't enable ttl on a non-ttl instance (storage.enable-ttl): found data key"
  if (from === 'V1ttl' && to === 'V1') return "can't disable ttl on a ttl instance (storage.enable-ttl): found data key"
  return `unable to switch \`storage.api_version\` from ${from} to ${to} because found data key`
}

/** A state record on disk cannot be decoded. */
export class StateRecordError extends StrataError {
  readonly code = 'RAFTSTORE_STATE_RECORD'
  /** The record's key in the engine. */
  readonly key: Uint8Array
  constructor(key: Uint8Array, detail: string, options?: ErrorOptions) {
    super(`state record ${toHex(key)} is corrupted: ${detail}; restore the data directory from a backup`, options)
    this.key = key
  }
}

/**
 * The Raft log lacks an entry that the apply state in the KV engine records as committed. Either a log file was lost,
 * or the log belongs to another store.
 */
export class RaftLogLostError extends StrataError {
  readonly code = 'RAFTSTORE_LOG_LOST'
  readonly regionId: RegionId
  constructor(regionId: RegionId, committed: LogIndex, lastIndex: LogIndex, firstIndex?: LogIndex) {
    const cause =
      firstIndex === undefined
        ? `entry ${committed} was committed, but the Raft log ends at ${lastIndex} or has a different entry at that index`
        : `the KV engine needs entry ${committed}, but the Raft log starts at ${firstIndex}: the engine has lost writes, or the log has lost files`
    super(
      `region ${regionId}: ${cause}. ` +
        'Starting could lose data: restore the Raft log directory, or remove this store from the cluster and start it empty. ' +
        'If no other store has the region, `stratakv doctor` explains how to continue with the local data',
    )
    this.regionId = regionId
  }
}

/**
 * A replica's data differs from its leader's at the same log index. The cause is a bug, a faulty disk, or a write that
 * bypassed Raft.
 */
export class InconsistentReplicaError extends StrataError {
  readonly code = 'RAFTSTORE_INCONSISTENT_REPLICA'
  readonly regionId: RegionId
  /** The last entry that both replicas had applied when they were compared. */
  readonly index: LogIndex
  constructor(regionId: RegionId, index: LogIndex, expected: Uint8Array, found: Uint8Array) {
    super(
      `region ${regionId}: consistency check failed: this replica differs from its leader at index ${index} (hash ${toHex(found)}, expected ${toHex(expected)}). ` +
        'The store is stopping: determine which replica is correct before you remove and recreate this one',
    )
    this.regionId = regionId
    this.index = index
  }
}

/** This store cannot accept a Raft snapshot now. The leader retries later. */
export class SnapshotRejectedError extends StrataError {
  readonly code = 'RAFTSTORE_SNAPSHOT_REJECTED'
  readonly regionId: RegionId
  constructor(regionId: RegionId, reason: string) {
    super(`region ${regionId}: snapshot rejected: ${reason}`)
    this.regionId = regionId
  }
}

/** A store sent a message that names another store as its sender. */
export class SenderMismatchError extends StrataError {
  readonly code = 'RAFTSTORE_SENDER_MISMATCH'
  readonly storeId: StoreId
  readonly claimedStoreId: StoreId
  constructor(storeId: StoreId, claimedStoreId: StoreId) {
    super(`store ${storeId} sent a message that claims to be from store ${claimedStoreId}`)
    this.storeId = storeId
    this.claimedStoreId = claimedStoreId
  }
}

/**
 * The Raft log and the data belong to two different stores, for example because directories were swapped. Neither was
 * modified.
 */
export class RaftLogMismatchError extends StrataError {
  readonly code = 'RAFTSTORE_LOG_MISMATCH'
  readonly storeId: StoreId
  /** The store that the Raft log belongs to. */
  readonly ownerStoreId: StoreId
  constructor(
    data: { readonly clusterId: ClusterId; readonly storeId: StoreId },
    owner: { readonly clusterId: ClusterId; readonly storeId: StoreId },
  ) {
    super(
      `the data belongs to store ${data.storeId} of cluster ${data.clusterId}, but the Raft log belongs to store ${owner.storeId} of cluster ${owner.clusterId}: use the data and Raft log directories of the same store`,
    )
    this.storeId = data.storeId
    this.ownerStoreId = owner.storeId
  }
}

/** A write is malformed. It was not proposed, and has no effect. */
export class InvalidWriteError extends StrataError {
  readonly code = 'RAFTSTORE_INVALID_WRITE'
  constructor(regionId: RegionId, detail: string) {
    super(`region ${regionId}: invalid write: ${detail}`)
  }
}

/** A callback of a `RegionObserver` threw, which stops the store. `cause` is what it threw. */
export class RegionObserverError extends StrataError {
  readonly code = 'RAFTSTORE_REGION_OBSERVER'
  constructor(cause: unknown) {
    super(`a region observer threw: ${String(cause)}`, { cause })
  }
}

/** A plan for unsafe recovery is invalid or could not be completed. The completed part of it stays in effect. */
export class RecoveryPlanError extends StrataError {
  readonly code = 'RAFTSTORE_RECOVERY_PLAN'
  constructor(reason: string) {
    super(`cannot execute the unsafe recovery plan: ${reason}`)
  }
}

/** The data directory of this store, or that of PD, has gone back in time while the rest of the cluster has not. */
export class OutdatedDirectoryError extends StrataError {
  readonly code = 'RAFTSTORE_OUTDATED_DIRECTORY'
  constructor(owner: 'this store' | 'PD', evidence: string) {
    const advice =
      owner === 'PD'
        ? 'Put the current directory back, or rebuild PD: see "PD is lost" in docs/guides/recovery.md'
        : 'It cannot run again, because it could undo committed writes. Remove the store from PD and start it with an empty directory: see "Replace a machine" in docs/guides/three-machines.md'
    super(
      `${owner} was started from an old copy of its data directory, or has lost synced writes (${evidence}). ${advice}`,
    )
  }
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
