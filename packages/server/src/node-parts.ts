import {
  type ApiVersion,
  type Checksum,
  type Clock,
  type ClusterId,
  type ClusterRecords,
  type DiskSpace,
  type FileSystem,
  is,
  type KvEngine,
  type LockWaits,
  type MemoryLockTable,
  type PlacementDriver,
  type RaftLogEngine,
  type Random,
  type Rpc,
  type StoreId,
  type Telemetry,
  type Transport,
  type WriteAdmission,
} from '@stratakv/core'
import type { LoadConfig, SaveConfig } from './config/live-config.ts'
import type { NodeFaults } from './faults/node-faults.ts'
import { type Logger, validLogger } from './log/logger.ts'
import type { LoopDelayMonitor } from './loop-delay.ts'

/** Ids of a store and of its cluster. They are fixed at the store's first start. */
export interface NodeIdentity {
  readonly clusterId: ClusterId
  readonly storeId: StoreId
}

/** The directory for Raft snapshots received from other stores. */
export interface SnapshotLocation {
  readonly fileSystem: FileSystem
  /** Must be exclusive to this node. The node creates it; its parent must exist. */
  readonly directory: string
}

/**
 * The components of a node. `engine`, `placementDriver` and, for a durable engine, `logEngine` are required. All others
 * have defaults.
 */
export interface NodeParts {
  /** Holds the data. The node closes it. */
  readonly engine: KvEngine
  /**
   * Holds the Raft log, for example `openRaftEngine` of `@stratakv/raft-engine`. It must be durable if the engine is.
   * The node closes it. Default: an in-memory log, which is allowed only with an in-memory engine.
   */
  readonly logEngine?: RaftLogEngine
  /**
   * Creates the transport to other stores, once the ids of this store are known. The node closes it. Default: no
   * transport, in which case each region has a single replica, on this store.
   */
  readonly transport?: (self: NodeIdentity) => Transport
  /**
   * The RPC client that the embedded client uses for other stores. The caller closes it. Default: none; all calls go to
   * this store.
   */
  readonly rpc?: Rpc
  /** Default: an in-memory file system. */
  readonly snapshots?: SnapshotLocation
  /** The PD client or embedded PD. The caller closes it. */
  readonly placementDriver: PlacementDriver
  /** Cluster records in PD. If omitted, online migration from API V1 to API V2 is unavailable. */
  readonly records?: ClusterRecords
  /** Default: the system's clock. */
  readonly clock?: Clock
  /**
   * Schedules the store's next poll round asynchronously. Default: in a microtask. A server can defer it to the end of
   * the event-loop iteration, so that more requests are batched into one round.
   */
  readonly schedule?: (poll: () => void) => void
  /** Default: the system RNG. */
  readonly random?: Random
  /** @internal Created by StorageNode. If omitted, no faults are injected. */
  readonly faults?: NodeFaults | undefined
  /** Receives metrics. Default: they are discarded. */
  readonly telemetry?: Telemetry
  /** Default: logs nothing. */
  readonly logger?: Logger
  /** Default: determined by `storage.api-version` and `storage.enable-ttl`. */
  readonly apiVersion?: ApiVersion
  /**
   * Default: flow control, if the engine reports its compaction backlog (`KvEngine.flowSignals`). Otherwise every write
   * is admitted.
   */
  readonly admission?: WriteAdmission
  /** Default: the lock table of `@stratakv/pessimistic-lock`. */
  readonly memoryLocks?: MemoryLockTable
  /**
   * Default: transactions wait for each other's locks as in TiKV. With `noLockWaits()`, a request for a locked key
   * fails immediately.
   */
  readonly lockWaits?: LockWaits
  /** Default: WebAssembly, and the native library `@node-rs/crc32` where it is installed and faster. */
  readonly checksum?: Checksum
  /**
   * Returns the capacity and available space of the engine's disk. With `storage.engine = "memory"`, it defaults to the
   * engine's budget within `memory-usage-limit`. Otherwise there is no default: the store reports no disk space, and
   * `storage.reserve-space` has no effect.
   */
  readonly diskSpace?: () => Promise<DiskSpace>
  /**
   * Returns the available bytes on the Raft log's disk, for a log that may be on a different disk than the engine.
   * `storage.reserve-space` applies to that disk too. Requires `diskSpace`.
   */
  readonly logAvailableBytes?: (() => Promise<number>) | undefined
  /**
   * Creates the event loop delay monitor for store heartbeats. The node closes it. Default: the delay is not measured.
   */
  readonly openLoopDelay?: () => LoopDelayMonitor
  /** Persists online config changes. Default: they are lost at restart. */
  readonly saveConfig?: SaveConfig
  /** Reloads the config on an operator's request. Default: reloading is not supported. */
  readonly loadConfig?: LoadConfig
}

export const validNodeParts = is.object<NodeParts>({
  engine: is.implementing('KvEngine', 'write', 'snapshot', 'close'),
  placementDriver: is.placementDriver,
  logEngine: is.optional(is.implementing('RaftLogEngine', 'write', 'entries', 'close')),
  transport: is.optional(is.function),
  rpc: is.optional(is.rpc),
  snapshots: is.optional(
    is.object<SnapshotLocation>({
      fileSystem: is.implementing('FileSystem', 'open', 'list'),
      directory: is.nonEmptyString,
    }),
  ),
  records: is.optional(is.implementing('ClusterRecords', 'read', 'replace')),
  clock: is.optional(is.clock),
  schedule: is.optional(is.function),
  random: is.optional(is.random),
  faults: is.optional(is.implementing('NodeFaults', 'wrapKv')),
  telemetry: is.optional(is.telemetry),
  logger: is.optional(validLogger),
  apiVersion: is.optional(is.implementing('ApiVersion', 'checkKeys', 'encodeRawKey')),
  admission: is.optional(is.implementing('WriteAdmission', 'admit', 'charge', 'refund')),
  memoryLocks: is.optional(is.implementing('MemoryLockTable', 'forRegion', 'removeRange')),
  lockWaits: is.optional(is.implementing('LockWaits', 'wait', 'release')),
  checksum: is.optional(is.implementing('Checksum', 'crc32', 'crc32c', 'crc64')),
  diskSpace: is.optional(is.function),
  logAvailableBytes: is.optional(is.function),
  openLoopDelay: is.optional(is.function),
  saveConfig: is.optional(is.function),
  loadConfig: is.optional(is.function),
})
