import type { Change } from '@stratakv/client'
import type { ClusterId, KeyRange, Timestamp } from '@stratakv/core'
import type { BackupMode } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'

/** Arguments of {@link Cluster.scan}. */
export interface ScanRequest {
  readonly mode: BackupMode
  readonly range: KeyRange
  /** Snapshot timestamp of a transactional scan. Ignored for raw keys. */
  readonly ts: Timestamp
  /** If false, the scan does not fetch the expiry times of raw values. Fetching them costs one request per key. */
  readonly withExpiry?: boolean
}

/**
 * The cluster operations that backup and restore need. The client retries failed requests and throws once its retries
 * are exhausted.
 */
export interface Cluster {
  readonly clusterId: ClusterId
  /** Name of the keyspace to back up or restore. Omitted for API V1. */
  readonly keyspace?: string | undefined
  /** Whether the cluster has TTL enabled for raw values. */
  hasTtl(): Promise<boolean>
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
  /** Durably writes all pairs that have not expired. Must be idempotent. */
  write(mode: BackupMode, pairs: readonly Pair[]): Promise<void>
}

/** A put or, if `value` is `undefined`, a deletion. */
export type LoggedChange = Pick<Change, 'key' | 'value' | 'timestamp' | 'expiresAtUnixSeconds'>

/** A cluster that changes can be replayed into. */
export interface RestoreCluster extends Cluster {
  /** Durably applies changes of distinct keys. A put that has expired deletes its key. Must be idempotent. */
  apply(mode: BackupMode, changes: readonly LoggedChange[]): Promise<void>
  /** Returns the current values in the order of `keys`. */
  get(mode: BackupMode, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]>
}

/** The keys of a backup. */
export type HistoryScope = Pick<ScanRequest, 'mode' | 'range'>

/** The next changes in timestamp order. With them, all changes up to `checkpoint` have been delivered. */
export interface HistoryBatch {
  readonly changes: readonly LoggedChange[]
  readonly checkpoint: Timestamp
}

/** What has happened to the keys of a running cluster. */
export interface ClusterHistory {
  /**
   * The changes after `from`. It ends only with an error, such as after `signal` is aborted.
   * @throws SnapshotBelowSafePointError, ChangesNotCapturedError
   */
  changes(scope: HistoryScope, from: Timestamp, signal: AbortSignal): AsyncIterable<HistoryBatch>
  /** @throws RangeDeletedError if a range deletion is known to have altered the snapshot at `ts` */
  checkSnapshot(scope: HistoryScope, ts: Timestamp): Promise<void>
  /** @throws RangeDeletedError, ChangesNotCapturedError unless `changes` shows all that happened after `since` */
  checkChanges(scope: HistoryScope, since: Timestamp): Promise<void>
}
