import type {
  ApiVersionName,
  ClusterId,
  ClusterRecords,
  KeyRange,
  KeyspaceInfo,
  StoreId,
  Timestamp,
} from '@stratakv/core'
import type { Pair } from './pair-checksum.ts'

/* All keys and ranges in this file have the layout that scope.ts describes. The keys of a range have one first byte. */

/** A keyspace with its settings. */
export interface Keyspace extends KeyspaceInfo {
  readonly config: Readonly<Record<string, string>>
  /** Unix seconds. */
  readonly createdAt: number
}

/** Arguments of {@link Cluster.scan}. */
export interface ScanRequest {
  readonly range: KeyRange
  /** The snapshot of transactional keys. If omitted, each batch has the latest values, as batches of raw keys always do. */
  readonly ts?: Timestamp
  /** If false, the scan does not fetch the expiry times of raw values. Fetching them costs one request per key. */
  readonly withExpiry?: boolean
}

/** The source of a backup. The client retries failed requests and throws once its retries are exhausted. */
export interface Cluster {
  readonly clusterId: ClusterId
  /** Set if the source is one stopped store. */
  readonly storeId?: StoreId
  readonly apiVersion: ApiVersionName
  /** Absent or `undefined` if there is no PD, or a custom PD has none. */
  readonly records?: ClusterRecords | undefined
  /** Ordered by ID. Empty unless the cluster has API V2. */
  keyspaces(): Promise<readonly Keyspace[]>
  /** Returns a new timestamp, greater than all earlier ones. */
  timestamp(): Promise<Timestamp>
  /**
   * Sets a service safe point for `ttlSeconds`, so that GC keeps the versions that a read at `ts` needs. `serviceId` is
   * unique to the backup, and a TTL of 0 removes the service safe point. Resolves to the cluster's effective safe
   * point. If that is greater than `ts`, the versions may already have been garbage-collected.
   */
  updateServiceSafePoint(serviceId: string, ts: Timestamp, ttlSeconds: number): Promise<Timestamp>
  /** Reads pairs in ascending key order, in batches of any size. The caller may retain the buffers. */
  scan(request: ScanRequest): AsyncIterable<readonly Pair[]>
}

/** A put or, if `value` is `undefined`, a deletion. */
export interface Mutation extends Omit<Pair, 'value'> {
  readonly value: Uint8Array | undefined
}

export interface LoggedChange extends Mutation {
  readonly timestamp: Timestamp
}

/** The target of a restore. */
export interface RestoreCluster extends Cluster {
  /** The time by which raw values expire. */
  unixSeconds(): Promise<number>
  /** How far that time is ahead of PD's wall clock. */
  clockOffsetMs(): Promise<number>
  /**
   * Durably applies sorted mutations of distinct keys of one keyspace and mode, in concurrent batches. A put that has expired
   * deletes its key. No write is in flight when the call ends.
   * @param beforeWrite delays a batch, or fails the call
   */
  import(
    mutations: readonly Mutation[],
    concurrency: number,
    beforeWrite: (batch: readonly Mutation[]) => Promise<void>,
  ): Promise<void>
  /** Creates the keyspace unless its name exists, and gives it this config and state. PD may choose another ID. */
  putKeyspace(keyspace: Keyspace): Promise<void>
}

/** The next changes in timestamp order. With them, all changes up to `checkpoint` have been delivered. */
export interface HistoryBatch {
  readonly changes: readonly LoggedChange[]
  readonly checkpoint: Timestamp
}

/** A backup's last mark in its cluster. */
export interface MarkTime {
  /** 0 if the backup has made no mark. */
  readonly markTs: Timestamp
  /** How far PD's time was ahead of its wall clock. It stays ahead for long after a clock correction. */
  readonly clockOffsetMs: number
  /** The greatest such offset at any mark of the backup. */
  readonly maxClockOffsetMs: number
}

export interface BackupMark extends MarkTime {
  readonly id: string
}

/**
 * What has happened to the keys of a running cluster.
 *
 * A cluster whose directories are replaced with earlier copies keeps its ID, but loses writes that a backup may have. To
 * detect this, a backup leaves a mark in the cluster after it has read data and before it commits that data. A copy without
 * the data lacks the mark too, unless it was put back between the read and the mark. `disconnectCount` shows that case.
 */
export interface ClusterHistory {
  /** Increases when a connection to a store breaks. A backup then reads its uncommitted data again. */
  readonly disconnectCount: number
  /** True if the stores are TiKV's, which record no range deletions and whose change feed skips raw versions. */
  isTikv(): Promise<boolean>
  /**
   * The changes after `from`. It ends only with an error, such as after `signal` is aborted.
   * @throws BACKUP_SNAPSHOT_LOST, BACKUP_CHANGES_NOT_CAPTURED
   */
  changes(ranges: readonly KeyRange[], from: Timestamp, signal: AbortSignal): AsyncIterable<HistoryBatch>
  /** True if a lock up to `ts` remains in these keys after an attempt to resolve it. False if they are unavailable. */
  isLocked(ranges: readonly KeyRange[], ts: Timestamp): Promise<boolean>
  /** Adds a mark after `previous`. @throws BACKUP_HISTORY_FORKED if the mark is missing */
  mark(previous: BackupMark): Promise<MarkTime>
  /** @throws BACKUP_HISTORY_FORKED if the mark is missing */
  checkMark(mark: BackupMark): Promise<void>
  /** @throws BACKUP_RANGE_DELETED, BACKUP_HISTORY_FORKED if the snapshot at `ts` is known to have been altered */
  checkSnapshot(ranges: readonly KeyRange[], ts: Timestamp): Promise<void>
  /** @throws as `checkSnapshot`; BACKUP_CHANGES_NOT_CAPTURED unless `changes` shows all that happened after `since` */
  checkChanges(ranges: readonly KeyRange[], since: Timestamp): Promise<void>
}
