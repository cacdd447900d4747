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
import type { ApiMigrationHandle } from './api-migration/open-api-migration.ts'
import type { CdcService } from './cdc-service.ts'
import type { Config } from './config/keys.ts'
import type { LiveConfig } from './config/live-config.ts'
import type { FlowManager } from './flow-manager.ts'
import type { LockCfScanner } from './lock-cf-scanner.ts'
import type { LockManager } from './lock-manager.ts'
import type { Logger } from './log/logger.ts'
import type { ResolvedTsManager } from './resolved-ts-manager.ts'
import type { ReadIndex } from './service/read-index.ts'
import type { SplitRegion } from './service/split-region.ts'
import type { SlowCommandLog } from './slow/slow-command-log.ts'

/** The in-process RawKV and transaction API. After `close`, calls fail with ClosedError. */
export type EmbeddedClientApi = Pick<TikvClient, 'raw' | 'txn' | 'begin' | 'snapshot' | 'changes' | 'versions'>

/** A running store with no network listeners. It has joined its cluster and sends heartbeats to PD. */
export interface ComposedNode {
  readonly raw: EmbeddedClientApi['raw']
  readonly txn: EmbeddedClientApi['txn']
  readonly begin: EmbeddedClientApi['begin']
  readonly snapshot: EmbeddedClientApi['snapshot']
  readonly changes: EmbeddedClientApi['changes']
  readonly versions: EmbeddedClientApi['versions']
  /** Returns the client API for a keyspace other than `DEFAULT`. @throws the same errors as `StorageNode.keyspace` */
  readonly keyspace: (name: string) => Promise<EmbeddedClientApi>
  readonly clusterId: ClusterId
  readonly storeId: StoreId
  /** The store's start time in Unix seconds, as reported to PD. */
  readonly startTimestamp: number
  readonly storage: Storage
  /** Regions with a replica on this store. A new replica is included as soon as it has received its first snapshot. */
  readonly regions: readonly Region[]
  /** Returns the status of this store's replica of a region; `undefined` if there is none or it is uninitialized. */
  readonly replicaStatus: (regionId: RegionId) => ReplicaStatus | undefined
  /** Number of regions that the store leads. */
  readonly leaderCount: number
  /** Disk capacity and free space, refreshed at least once per second. Zero if unknown. */
  readonly diskSpace: DiskSpace
  /**
   * Resolves with the cause if the store fails, usually because of a disk error. The caller should then close the node.
   */
  readonly failed: Promise<Error>
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly logger: Logger
  /** The current configuration. */
  readonly config: Config
  /** Changes the configuration while the node runs. */
  readonly liveConfig: LiveConfig
  /** Manages the store's pessimistic locks and lock waits. */
  readonly lockManager: LockManager
  /** @internal Reads the locks persisted in the lock CF. */
  readonly lockScanner: LockCfScanner
  /** @internal The resolved timestamps of the regions that the store leads. */
  readonly resolvedTs: ResolvedTsManager
  /** The change data capture (CDC) service. */
  readonly changeData: CdcService
  /**
   * Throttles writes when compaction falls behind. `undefined` if the engine reports no compaction backlog or
   * NodeParts.admission was provided.
   */
  readonly flowControl: FlowManager | undefined
  /** The slow log: the most recent slow commands. */
  readonly slowCommands: SlowCommandLog
  /**
   * Runs the API V2 migration and its rollback. `undefined` if the store is configured for API V2 or NodeParts.records
   * was not provided.
   * @internal
   */
  readonly apiMigration: ApiMigrationHandle | undefined
  /**
   * Memory quota for responses. A response counts against the quota from when it is built until the client has read it.
   */
  readonly responseQuota: ByteQuota
  /** Splits a region that this store leads. */
  readonly splitRegion: SplitRegion
  /** Performs a ReadIndex for a replica on this store, whether leader or follower. */
  readonly readIndex: ReadIndex
  /**
   * Registers the store's addresses with PD, then wakes up the hibernated regions on the other stores. Call it once the
   * ports are listening.
   */
  registerStore(addresses: StoreAddresses): Promise<void>
  /**
   * Transfers leaders to other stores and lets in-flight commands finish, for at most
   * `server.graceful-shutdown-timeout`. Writes still waiting for replication after that fail with an undetermined
   * outcome. Keep the ports open until this resolves, because other stores must be able to reach this one. Idempotent.
   */
  drain(): Promise<void>
  /** Drains, then closes the transport and both engines. Idempotent. */
  close(): Promise<void>
}

/** A store's advertised addresses, each as `host:port`. */
export interface StoreAddresses {
  readonly address: string
  /** Empty when the store has no status server. */
  readonly statusAddress: string
}

export const validComposedNode = is.implementing('ComposedNode', 'registerStore', 'splitRegion')
export const validStoreAddresses = is.object<StoreAddresses>({ address: is.nonEmptyString, statusAddress: is.string })
