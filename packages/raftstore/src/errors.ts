import {
  type ApiVersionName,
  type ClusterId,
  type LogIndex,
  type RegionId,
  type StoreId,
  StrataError,
  toHex,
} from '@stratakv/core'

/** The data directory belongs to another cluster than the placement driver speaks for. */
export class ClusterIdMismatchError extends StrataError {
  readonly code = 'RAFTSTORE_CLUSTER_ID_MISMATCH'
  readonly localClusterId: ClusterId
  readonly remoteClusterId: ClusterId
  constructor(localClusterId: ClusterId, remoteClusterId: ClusterId) {
    super(
      `cluster ID mismatch, local ${localClusterId} != remote ${remoteClusterId}, you are trying to connect to another cluster, please reconnect to the correct PD`,
    )
    this.localClusterId = localClusterId
    this.remoteClusterId = remoteClusterId
  }
}

/** The engine has data but no store ident, so it was not made by a store of StrataKV. */
export class StoreNotEmptyError extends StrataError {
  readonly code = 'RAFTSTORE_STORE_NOT_EMPTY'
  constructor() {
    super('kv store is not empty and has already had data: it has no store ident, so it was not made by this program')
  }
}

/** The configuration asks for another API version than that of the store's data. */
export class ApiVersionSwitchError extends StrataError {
  readonly code = 'RAFTSTORE_API_VERSION_SWITCH'
  readonly from: ApiVersionName
  readonly to: ApiVersionName
  /** A key that only `from` can read. */
  readonly key: Uint8Array
  constructor(from: ApiVersionName, to: ApiVersionName, key: Uint8Array) {
    super(`${switchText(from, to)} "${toHex(key)}"`)
    this.from = from
    this.to = to
    this.key = key
  }
}

/** TiKV's words, for which its tools look. */
function switchText(from: ApiVersionName, to: ApiVersionName): string {
  if (from === 'V1' && to === 'V1ttl')
    return "can't enable ttl on a non-ttl instance (storage.enable-ttl): found data key"
  if (from === 'V1ttl' && to === 'V1') return "can't disable ttl on a ttl instance (storage.enable-ttl): found data key"
  return `unable to switch \`storage.api_version\` from ${from} to ${to} because found data key that is not written by TiDB:`
}

/** A state record on disk cannot be understood. */
export class StateRecordError extends StrataError {
  readonly code = 'RAFTSTORE_STATE_RECORD'
  /** The record's physical key. */
  readonly key: Uint8Array
  constructor(key: Uint8Array, detail: string, options?: ErrorOptions) {
    super(`state record ${toHex(key)} is corrupted: ${detail}; restore the data directory from a backup`, options)
    this.key = key
  }
}

/** The Raft log lacks an entry that was committed, as the engine shows. A file of the log was lost, or the log is another store's. */
export class RaftLogLostError extends StrataError {
  readonly code = 'RAFTSTORE_LOG_LOST'
  readonly regionId: RegionId
  constructor(regionId: RegionId, committed: LogIndex, lastIndex: LogIndex) {
    super(
      `region ${regionId}: entry ${committed} was committed, and the Raft log ends at ${lastIndex} or holds another one there. ` +
        'To start could lose data: restore the directory of the Raft log, or remove this store from the cluster and start it empty. ' +
        'Where no other store has the region, `stratakv doctor` says how to go on with the data that is here',
    )
    this.regionId = regionId
  }
}

/** A replica's data differs from what its leader had at the same log entry. The cause is a bug, a broken disk, or a write from outside. */
export class InconsistentReplicaError extends StrataError {
  readonly code = 'RAFTSTORE_INCONSISTENT_REPLICA'
  readonly regionId: RegionId
  /** The last entry that both replicas had applied when they were compared. */
  readonly index: LogIndex
  constructor(regionId: RegionId, index: LogIndex, expected: Uint8Array, found: Uint8Array) {
    super(
      `region ${regionId}: the data of this replica is not that of its leader at entry ${index} (hash ${toHex(found)}, expected ${toHex(expected)}). ` +
        'The store stops: find out which replica is right before this one is removed and made anew',
    )
    this.regionId = regionId
    this.index = index
  }
}

/** This store cannot take a Raft snapshot now. The leader tries again later. */
export class SnapshotRefusedError extends StrataError {
  readonly code = 'RAFTSTORE_SNAPSHOT_REFUSED'
  readonly regionId: RegionId
  constructor(regionId: RegionId, why: string) {
    super(`region ${regionId}: a snapshot is refused: ${why}`)
    this.regionId = regionId
  }
}

/** A store sent a message that names another store as its sender. */
export class ForeignSenderError extends StrataError {
  readonly code = 'RAFTSTORE_FOREIGN_SENDER'
  readonly storeId: StoreId
  readonly claimedStoreId: StoreId
  constructor(storeId: StoreId, claimedStoreId: StoreId) {
    super(`store ${storeId} sent a message that says it is from store ${claimedStoreId}`)
    this.storeId = storeId
    this.claimedStoreId = claimedStoreId
  }
}

/** The Raft log and the data belong to two different stores, because directories were swapped. Nothing was changed. */
export class ForeignRaftLogError extends StrataError {
  readonly code = 'RAFTSTORE_FOREIGN_LOG'
  readonly storeId: StoreId
  /** The store that the Raft log belongs to. */
  readonly ownerStoreId: StoreId
  constructor(
    data: { readonly clusterId: ClusterId; readonly storeId: StoreId },
    owner: { readonly clusterId: ClusterId; readonly storeId: StoreId },
  ) {
    super(
      `the data is that of store ${data.storeId} of cluster ${data.clusterId}, the Raft log that of store ${owner.storeId} of cluster ${owner.clusterId}: put back the folders that belong together`,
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
