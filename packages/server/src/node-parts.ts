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
import type { LoopDelay } from './loop-delay.ts'

/** Ids of a store and of its cluster. They are fixed at the store's first start. */
export interface NodeIdentity {
  readonly clusterId: ClusterId
  readonly storeId: StoreId
}

/** The directory for Raft snapshots that other stores send. */
export interface SnapshotPlace {
  readonly fileSystem: FileSystem
  /** Used by this node alone. The node creates it; its parent must exist. */
  readonly directory: string
}

/**
 * The parts of a node. Required are `engine`, `placementDriver` and, for a durable engine, `logEngine`. Every other part has a default.
 */
export interface NodeParts {
  /** Holds the data. The node closes it. */
  readonly engine: KvEngine
  /**
   * Holds the Raft log, for example `openRaftEngine` of `@stratakv/raft-engine`. It must be durable if the engine is. The node closes it.
   * Default: a log in memory, which only an engine in memory may have.
   */
  readonly logEngine?: RaftLogEngine
  /**
   * Makes the transport to other stores, once the ids of this store are known. The node closes it. Default: none. Regions then have a
   * single replica, on this store.
   */
  readonly transport?: (self: NodeIdentity) => Transport
  /** Carries calls of the node's embedded client to other stores. The caller closes it. Default: none; all calls go to this store. */
  readonly rpc?: Rpc
  /** Default: a disk in memory. */
  readonly snapshots?: SnapshotPlace
  /** The caller closes it. */
  readonly placementDriver: PlacementDriver
  /** Records of the placement driver. Absent: the cluster cannot move from API V1 to API V2 while it runs. */
  readonly records?: ClusterRecords
  /** Default: the system's clock. */
  readonly clock?: Clock
  /**
   * Runs the store's next turn soon, but not within the call. Default: in a microtask. A server may wait for the end of the event loop's
   * round instead: more requests then share a turn.
   */
  readonly schedule?: (turn: () => void) => void
  /** Default: the system's random numbers. */
  readonly random?: Random
  /** @internal Made by StorageNode. Absent: no faults are injected. */
  readonly faults?: NodeFaults | undefined
  /** Default: none. */
  readonly telemetry?: Telemetry
  /** Default: logs nothing. */
  readonly logger?: Logger
  /** Default: what `storage.api-version` and `storage.enable-ttl` say. */
  readonly apiVersion?: ApiVersion
  /** Default: flow control, if the engine says what it owes (`KvEngine.flowSignals`). Otherwise every write is admitted. */
  readonly admission?: WriteAdmission
  /** Default: the lock table of `@stratakv/pessimistic-lock`. */
  readonly memoryLocks?: MemoryLockTable
  /** Default: transactions wait for each other's locks as in TiKV. `noLockWaits()`: clients learn at once that a key is locked. */
  readonly lockWaits?: LockWaits
  /** Default: WebAssembly, and the native library `@node-rs/crc32` where it is installed and faster. */
  readonly checksum?: Checksum
  /**
   * Asks for the free space of the disk that holds the engine. Default with `storage.engine = "memory"`: what is left of the engine's
   * share of `memory-usage-limit`. Default otherwise: none; the store then reports no disk space, and `storage.reserve-space` is without
   * effect.
   */
  readonly diskSpace?: () => Promise<DiskSpace>
  /** Free bytes for the Raft log, if it may be on another disk. `storage.reserve-space` applies to it too. Needs `diskSpace`. */
  readonly logAvailableBytes?: (() => Promise<number>) | undefined
  /** Measures the event loop, for the store's heartbeats. The node closes it. Default: the event loop is not measured. */
  readonly openLoopDelay?: () => LoopDelay
  /** Keeps changes that are made while the node runs. Default: they are lost at a restart. */
  readonly saveConfig?: SaveConfig
  /** Reads the configuration anew when an operator asks for it. Default: it cannot be read again. */
  readonly loadConfig?: LoadConfig
}

export const validNodeParts = is.object<NodeParts>({
  engine: is.implementing('KvEngine', 'write', 'snapshot', 'close'),
  placementDriver: is.placementDriver,
  logEngine: is.optional(is.implementing('RaftLogEngine', 'write', 'entries', 'close')),
  transport: is.optional(is.function),
  rpc: is.optional(is.rpc),
  snapshots: is.optional(
    is.object<SnapshotPlace>({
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
  memoryLocks: is.optional(is.implementing('MemoryLockTable', 'ofRegion', 'forgetRange')),
  lockWaits: is.optional(is.implementing('LockWaits', 'wait', 'release')),
  checksum: is.optional(is.implementing('Checksum', 'crc32', 'crc32c', 'crc64')),
  diskSpace: is.optional(is.function),
  logAvailableBytes: is.optional(is.function),
  openLoopDelay: is.optional(is.function),
  saveConfig: is.optional(is.function),
  loadConfig: is.optional(is.function),
})
