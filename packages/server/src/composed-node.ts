import type { TikvClient } from '@stratakv/client'
import {
  type ByteQuota,
  type Clock,
  type ClusterId,
  type DiskSpace,
  is,
  type Region,
  type RegionId,
  type StoreId,
  type Telemetry,
} from '@stratakv/core'
import type { ReplicaStatus } from '@stratakv/raftstore'
import type { Storage } from '@stratakv/storage'
import type { OpenApiMove } from './api-move/open-api-move.ts'
import type { ChangeData } from './change-data.ts'
import type { Config } from './config/keys.ts'
import type { LiveConfig } from './config/live-config.ts'
import type { ReadIndex } from './edge/read-index.ts'
import type { SplitRegion } from './edge/split-region.ts'
import type { FlowManager } from './flow-manager.ts'
import type { LockManager } from './lock-manager.ts'
import type { Logger } from './log/logger.ts'
import type { ResolvedTsManager } from './resolved-ts-manager.ts'
import type { SlowCommands } from './slow/slow-commands.ts'
import type { StoredLocks } from './stored-locks.ts'

/** Raw calls and transactions in this process, without a socket. After `close` they fail with ClosedError. */
export type EmbeddedCalls = Pick<TikvClient, 'raw' | 'txn' | 'begin' | 'snapshot' | 'changes' | 'versions'>

/** A running store without sockets. It has joined its cluster and sends heartbeats to the placement driver. */
export interface ComposedNode {
  readonly raw: EmbeddedCalls['raw']
  readonly txn: EmbeddedCalls['txn']
  readonly begin: EmbeddedCalls['begin']
  readonly snapshot: EmbeddedCalls['snapshot']
  readonly changes: EmbeddedCalls['changes']
  readonly versions: EmbeddedCalls['versions']
  /** The same calls for the keys of another keyspace than `DEFAULT`. @throws as `StorageNode.keyspace` does */
  readonly keyspace: (name: string) => Promise<EmbeddedCalls>
  readonly clusterId: ClusterId
  readonly storeId: StoreId
  /** When this store was started, Unix seconds, as the placement driver is told. */
  readonly startTimestamp: number
  readonly storage: Storage
  /** Regions with a replica on this store. A new replica counts as soon as it has received its first snapshot. */
  readonly regions: readonly Region[]
  /** What the replica of a region on this store is doing. `undefined`: there is none, or it has no data yet. */
  readonly replicaStatus: (regionId: RegionId) => ReplicaStatus | undefined
  /** Number of regions that the store leads. */
  readonly leaderCount: number
  /** Space on the disk, at most a second old. Of 0 bytes when it is not known. */
  readonly diskSpace: DiskSpace
  /** Resolves with the cause when the store has stopped working, mostly because its disk failed. Close the node then. */
  readonly failed: Promise<Error>
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  /** The present configuration. */
  readonly config: Config
  /** Changes the configuration while the node runs. */
  readonly liveConfig: LiveConfig
  /** The pessimistic locks of the store. */
  readonly lockManager: LockManager
  /** @internal The locks on disk. */
  readonly storedLocks: StoredLocks
  /** @internal The resolved timestamps of the regions that the store leads. */
  readonly resolvedTs: ResolvedTsManager
  /** Tells subscribers what is written to the store. */
  readonly changeData: ChangeData
  /** Slows clients down when compaction is behind. Absent: the engine says nothing about its debt, or NodeParts.admission was given. */
  readonly flowControl: FlowManager | undefined
  /** The last commands that took long. */
  readonly slowCommands: SlowCommands
  /**
   * Moves the cluster to API V2 and back. Absent: the store has API V2 by its configuration, or NodeParts.records was not given.
   * @internal
   */
  readonly apiMove: OpenApiMove | undefined
  /** Memory budget for answers, from building them until their clients have read them. Code that sends answers takes from this quota. */
  readonly answers: ByteQuota
  /** Splits a region that this store leads. */
  readonly splitRegion: SplitRegion
  /** For reads from a replica on this store, whether it leads the region or not. */
  readonly readIndex: ReadIndex
  /**
   * Tells the placement driver the addresses at which clients reach this store, and then the other stores that this one is back. Call it once
   * the sockets are open.
   */
  announce(addresses: StoreAddresses): Promise<void>
  /**
   * Hands leaders over to other stores and lets running commands finish, for at most `server.graceful-shutdown-timeout`. Writes that still
   * wait for other stores after that time fail, and their outcome is unknown. Close the ports only after this call: the other stores must
   * be able to reach this one meanwhile. Idempotent.
   */
  drain(): Promise<void>
  /** Drains, then closes the transport and both engines. Idempotent. */
  close(): Promise<void>
}

/** Addresses at which others reach a store, each as `host:port`. */
export interface StoreAddresses {
  readonly address: string
  /** Empty when the store has no status server. */
  readonly statusAddress: string
}

export const validComposedNode = is.implementing('ComposedNode', 'announce', 'splitRegion')
export const validStoreAddresses = is.object<StoreAddresses>({ address: is.nonEmptyString, statusAddress: is.string })
