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
