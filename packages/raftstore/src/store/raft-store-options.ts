import {
  type Checksum,
  type Clock,
  type FileSystem,
  GiB,
  KiB,
  type KvEngine,
  MiB,
  type RaftLogEngine,
  type Random,
  type Region,
  type RegionId,
  type StoreId,
  type Telemetry,
} from '@stratakv/core'
import type { ApplyRatePolicy, WriteRateLimiter } from '@stratakv/flow-control/internal'
import type { DiskSpaceGuard } from '../disk-space-guard.ts'
import type { Liveness } from '../health/failure-detector.ts'
import type { PeerTransport } from '../peer-message.ts'
import type { MergeLimits } from '../replica/merge-readiness.ts'
import type { ReplicaOptions } from '../replica/replica-options.ts'
import type { StoreLogGcOptions } from './log-gc-driver.ts'
import type { CompactionOptions } from './space-reclaimer.ts'

export interface RaftStoreDeps {
  readonly engine: KvEngine
  /** Paces the writes to an engine that has `flowControlFactors`, so that it does not stall. Default: no limit. */
  readonly applyRate?: { readonly policy: ApplyRatePolicy; readonly limiter: WriteRateLimiter } | undefined
  readonly logEngine: RaftLogEngine
  readonly transport: PeerTransport
  readonly clock: Clock
  readonly random: Random
  readonly checksum: Checksum
  /** The file system that holds `snapshotDirectory`. */
  readonly fileSystem: FileSystem
  /** Default: no metrics. */
  readonly telemetry?: Telemetry
  /** Decides what the store writes on a nearly full disk. Default: it assumes unlimited space. */
  readonly diskSpace?: DiskSpaceGuard
  /**
   * Called when a received snapshot cannot be read back. Its replica serves no requests until the leader has sent a new
   * snapshot. Must not throw.
   */
  readonly onSnapshotCorrupted?: (regionId: RegionId, error: Error) => void
  /**
   * Called when the engine finds a corrupt file, or a manual compaction fails. Must not throw. After corruption the store
   * stops, unless none of its regions has a voter elsewhere.
   */
  readonly onEngineError?: (error: Error) => void
  /** Called when an async callback of a region observer rejects. Must not throw. Default: the store stops. */
  readonly onObserverRejected?: (error: unknown) => void
  /** Called when a store, which may be this one, becomes suspected of having failed, or stops being so. Must not throw. */
  readonly onSuspicionChange?: (storeId: StoreId, liveness: Liveness) => void
  /** Schedules the store's next poll round. Must not run it synchronously. Default: `queueMicrotask`. */
  readonly schedule?: (run: () => void) => void
}

/** A point-in-time copy of a region that has a replica on a store. */
export interface RegionView {
  readonly region: Region
  readonly isLeader: boolean
}

export interface RaftStoreOptions extends ReplicaOptions {
  /** Can be changed later with `RaftStore.setLogGc`. */
  readonly logGc: StoreLogGcOptions
  readonly merge: MergeLimits & {
    /** `raftstore.merge-check-tick-interval`: how often the store tries to finish prepared merges. */
    readonly checkIntervalMs: number
  }
  readonly compaction: CompactionOptions
  readonly storeId: StoreId
  /** `raftstore.store-failure-timeout`: a store that is silent or stalled for this long loses its leaders. */
  readonly failureTimeoutMs: number
  /**
   * False only if no other store of the cluster can still be running version 0.2.0. The replicas then vote 1.65 s after the
   * start, and otherwise after 10 s or more.
   */
  readonly hasLegacyStores: boolean
  /**
   * `raftstore.store-io-pool-size`: maximum number of log writes in flight. With 0, poll rounds are suspended during a
   * write.
   */
  readonly storeIoPoolSize: number
  /** Approximate size limit of one batch that the apply loop writes to the engine. */
  readonly maxApplyBatchBytes: number
  /**
   * How long acknowledged writes are batched before they are written to the engine, unless a read is waiting for them.
   */
  readonly applyDelayMs: number
  /**
   * `raftstore.consistency-check-interval`: how often one of the regions that this store leads is checked. 0 disables
   * checks.
   */
  readonly consistencyCheckIntervalMs: number
  /** `raftstore.raft-log-compact-sync-interval`: how often compacted entries are removed from the log engine. */
  readonly logCompactSyncIntervalMs: number
  /** `raftstore.raft-engine-purge-interval`: how often the log engine frees disk space. */
  readonly logPurgeIntervalMs: number
  /** Directory for received snapshots. It must not be shared with other stores, and is created if it is missing. */
  readonly snapshotDirectory: string
  /** Approximate size limit of a chunk of a Raft snapshot. */
  readonly snapshotChunkBytes: number
}

/**
 * The defaults match TiKV 6.1, except that `storeIoPoolSize` is 1, so the log is written asynchronously, and that the lease is short. Some options
 * have no TiKV config key.
 */
export const defaultRaftStoreOptions: Omit<RaftStoreOptions, 'storeId' | 'snapshotDirectory'> = {
  baseTickMs: 1000,
  electionTicks: 10,
  heartbeatTicks: 2,
  leaseMs: 1500,
  failureTimeoutMs: 2000,
  hasLegacyStores: true,
  maxMessageBytes: MiB(1),
  maxInflightCount: 256,
  maxApplyingBytes: MiB(16),
  hibernation: { isEnabled: true, staleCheckTicks: 300 },
  storeIoPoolSize: 1,
  maxApplyBatchBytes: MiB(1),
  // This limits the engine to a few hundred batches per second, instead of one per log write.
  applyDelayMs: 5,
  consistencyCheckIntervalMs: 0,
  logCompactSyncIntervalMs: 2000,
  logPurgeIntervalMs: 10_000,
  logGc: {
    intervalMs: 3000,
    threshold: 50,
    maxCount: 73_728,
    maxBytes: MiB(72),
    maxStoreBytes: GiB(5),
    maxReserveRounds: 6,
  },
  merge: { checkIntervalMs: 2000, maxLogGap: 10, maxEntryBytes: MiB(8) },
  // TiKV checks every five minutes, because it reads the properties of SST files to do so.
  compaction: { checkIntervalMs: 10_000, minTombstones: 10_000, tombstonesPercent: 30, fullIntervalMs: 600_000 },
  snapshotChunkBytes: KiB(512),
}
