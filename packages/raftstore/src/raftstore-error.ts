import { CodedError } from '@stratakv/core'

/** A store cannot start, or has rejected a command, a message or a snapshot. Unlike a `RegionError`, a retry does not help. */
export class RaftstoreError extends CodedError<
  /** A conf change is invalid for the region and has no effect. */
  | 'RAFTSTORE_PEER_CHANGE'
  /** A merge is invalid for the region and has no effect. */
  | 'RAFTSTORE_MERGE'
  /**
   * A merge cannot be applied because the local source replica is missing or lacks entries. Continuing would lose data.
   */
  | 'RAFTSTORE_MERGE_SOURCE_LOST'
  /** A split is invalid for the region and has no effect. */
  | 'RAFTSTORE_SPLIT'
  /** The cluster ID stored in the data directory differs from the cluster ID that PD reports. */
  | 'RAFTSTORE_CLUSTER_ID_MISMATCH'
  /** The engine has data but no store ident, so StrataKV did not create it. */
  | 'RAFTSTORE_STORE_NOT_EMPTY'
  /** The configured API version differs from that of the store's data. */
  | 'RAFTSTORE_API_VERSION_SWITCH'
  /** A state record on disk cannot be decoded. */
  | 'RAFTSTORE_STATE_RECORD'
  /**
   * The Raft log lacks an entry that the apply state in the KV engine records as committed. Either a log file was lost,
   * or the log belongs to another store.
   */
  | 'RAFTSTORE_LOG_LOST'
  /**
   * A replica's data differs from its leader's at the same log index. The cause is a bug, a faulty disk, or a write that
   * bypassed Raft.
   */
  | 'RAFTSTORE_INCONSISTENT_REPLICA'
  /** This store cannot accept a Raft snapshot now. The leader retries later. */
  | 'RAFTSTORE_SNAPSHOT_REJECTED'
  /** A store sent a message that names another store as its sender. */
  | 'RAFTSTORE_SENDER_MISMATCH'
  /**
   * The Raft log and the data belong to two different stores, for example because directories were swapped. Neither was
   * modified.
   */
  | 'RAFTSTORE_LOG_MISMATCH'
  /** A write is malformed. It was not proposed, and has no effect. */
  | 'RAFTSTORE_INVALID_WRITE'
  /** A callback of a `RegionObserver` threw, which stops the store. `cause` is what it threw. */
  | 'RAFTSTORE_REGION_OBSERVER'
  /** A plan for unsafe recovery is invalid or could not be completed. The completed part of it stays in effect. */
  | 'RAFTSTORE_RECOVERY_PLAN'
  /** The data directory of this store, or that of PD, has gone back in time while the rest of the cluster has not. */
  | 'RAFTSTORE_OUTDATED_DIRECTORY'
  /** A chunk of a snapshot is corrupt, missing, or out of order. The whole snapshot is discarded. */
  | 'RAFTSTORE_SNAPSHOT_CORRUPTION'
  /** The command in a Raft log entry, or the metadata of a Raft snapshot, is invalid. */
  | 'RAFTSTORE_COMMAND_RECORD'
  /** A message from another store cannot be decoded. It is dropped, and Raft retransmits. */
  | 'RAFTSTORE_PEER_MESSAGE'
> {}
