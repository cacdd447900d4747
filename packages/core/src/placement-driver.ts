import type { ClusterId, Peer, PeerId, Region, RegionId, StoreId, Term } from './region.ts'
import type { RegionOperator } from './region-operator.ts'
import type { Timestamp } from './timestamp.ts'
import type { RecoveryPlan, StoreReport } from './unsafe-recovery.ts'

/** A property of a store that PD can place replicas by, such as its zone. */
export interface StoreLabel {
  readonly key: string
  readonly value: string
}

/** A store's metadata in PD. */
export interface StoreMeta {
  readonly id: StoreId
  /** Address for clients: `host:port`. */
  readonly address: string
  /** Address for other stores. If empty, `address` is used. */
  readonly peerAddress: string
  /** Address of the HTTP status server: `host:port`. */
  readonly statusAddress: string
  /** Semantic version, e.g. `6.1.0`. */
  readonly version: string
  readonly gitHash: string
  readonly state: 'up' | 'offline' | 'tombstone'
  readonly labels: readonly StoreLabel[]
  /** Unix seconds. */
  readonly startTimestamp: number
  readonly deployPath: string
}

/** A kind of client request, as PD counts it (pdpb.QueryStats). */
export type QueryKind =
  'get' | 'scan' | 'put' | 'delete' | 'deleteRange' | 'prewrite' | 'acquirePessimisticLock' | 'commit' | 'rollback'

/** Numbers of client requests by kind. A missing kind counts as 0. */
export type QueryCounts = { readonly [Kind in QueryKind]?: number }

/** Read statistics of one region on one store. */
export interface RegionReadStats {
  readonly regionId: RegionId
  /** Total size of the keys and values that were found. */
  readonly bytesRead: number
  readonly keysRead: number
  /** Omitted if requests are not counted. */
  readonly queries?: QueryCounts
}

/** The disk usage and load that a store reports to PD. */
export interface StoreStats {
  readonly storeId: StoreId
  readonly capacityBytes: number
  readonly availableBytes: number
  readonly usedBytes: number
  readonly regionCount: number
  readonly isBusy: boolean
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  /** Omitted if requests are not counted. */
  readonly queries?: QueryCounts
  /** Start of the interval that the read and write counters above cover, in Unix seconds. */
  readonly intervalStart: number
  readonly intervalEnd: number
  /**
   * The most heavily read regions in this interval, whether or not the store leads them. Omitted if there are no hot
   * regions.
   */
  readonly hotReads?: readonly RegionReadStats[]
  /** TiKV's slow score for the store's disk, from 1 (healthy) to 100. Omitted if unknown. */
  readonly slowScore?: number
  /** The latency that writes to the Raft log have had throughout the last few seconds, in ms. Omitted if not measured. */
  readonly logLatencyMs?: number
  /** Likewise, for writes to the KV engine. */
  readonly engineLatencyMs?: number
  /** How long committed entries have had to wait throughout the last few seconds, in ms. Omitted if not measured. */
  readonly applyDelayMs?: number
  /** How long a write waits for the event loop, in ms. This estimate has been deducted from the three values above. */
  readonly loopWaitMs?: number
  /** For how many ms of the last 20 s the engine has had memtables to flush or files to compact. Omitted if not measured. */
  readonly compactionMs?: number
  /**
   * P99 latency from proposal to commit since the last heartbeat, in ms. Omitted if there were no writes or it is not
   * measured.
   */
  readonly commitLatencyMs?: number
  /** P99 event loop delay since the last heartbeat, in ms. Omitted if not measured. */
  readonly loopDelayMs?: number
  /** The longest planned time until the next heartbeat, in ms. Default: 10 s. */
  readonly heartbeatIntervalMs?: number
  /** The lag of the store's oldest resolved timestamp, in ms. Omitted unless the store considers it stalled. */
  readonly resolvedTsStalledMs?: number
  /** How far the GC safe point is behind its target, in ms. Omitted unless this store runs GC and considers it blocked. */
  readonly gcBlockedMs?: number
  /** The store rejects new data when it has less free space than this. Default: 0. */
  readonly reserveBytes?: number
  /** How often the store has restarted within the last hour, and how often after a crash or failure. Default: 0. */
  readonly restartCount?: number
  readonly crashCount?: number
  /** True in the last heartbeat of a store that a failure has stopped. */
  readonly hasFailed?: boolean
  /** With `hasFailed`, the code of the error at the root of the failure, such as `ENGINE_CORRUPTION`, if it has one. */
  readonly failureCode?: string
  /** The OS error, such as `EROFS`, that keeps the store from writing new files. Omitted if it can. */
  readonly diskErrno?: string
  /** The part of the data directory, such as `raft-engine`, whose files were deleted while the store was running. */
  readonly lostDirectory?: string
  /** True while flow control limits the rate of writes. */
  readonly isThrottled?: boolean
  /** The store's wall clock when it sent the heartbeat, in Unix ms. */
  readonly unixMs?: number
  /** The version of StrataKV that the store runs. */
  readonly release?: string
  /** The ID of the PD member that starts and stops together with the store. Omitted if there is none. */
  readonly pdMemberId?: number
  /** Whether this store has recently reached each of the others, by ID, at its advertised address. */
  readonly probes?: Readonly<Record<number, boolean>>
  /** The stores that respond to this store's probes, but mostly as late as after a lost packet. Default: none. */
  readonly slowProbes?: readonly StoreId[]
  /** Numbers of Raft snapshots currently being sent, received and applied. Default: 0. */
  readonly sendingSnapshotCount?: number
  readonly receivingSnapshotCount?: number
  readonly applyingSnapshotCount?: number
  /** The store's start time in Unix seconds. Omitted if unknown. */
  readonly startTimestamp?: number
}

/** A peer from which the region's leader has received no message for `downSeconds`. */
export interface DownPeer {
  readonly peer: Peer
  readonly downSeconds: number
}

/** The state and load of a region, which its leader reports to PD. */
export interface RegionHeartbeat {
  readonly region: Region
  readonly leader: Peer
  readonly term: Term
  /** The four read and write counters cover the interval from `intervalStart` to `intervalEnd`. */
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  /** Requests in the same interval. Omitted if they are not counted. */
  readonly queries?: QueryCounts
  /** Unix seconds. If omitted, the interval is unknown and no rates can be derived from the counters. */
  readonly intervalStart?: number
  readonly intervalEnd?: number
  /** 0 until the region's size has been estimated. */
  readonly approximateSizeBytes: number
  /** Versions of transactional keys. 0 until they have been counted; after that, at least 1 unless the region is empty. */
  readonly approximateKeyCount: number
  /** Default: none. */
  readonly downPeers?: readonly DownPeer[]
  /**
   * Peers that need a Raft snapshot because the entries they lack have been compacted from the leader's log. Default:
   * none.
   */
  readonly pendingPeers?: readonly Peer[]
}

/** A store's region heartbeat stream: heartbeats go to PD, and operators come back. */
export interface RegionHeartbeats {
  /** Reports the state of a region that the store leads. Rejects after `close`. */
  report(heartbeat: RegionHeartbeat): Promise<void>
  /** Closes the stream. No more operators are delivered. Idempotent. */
  close(): void
}

/** IDs for one new region created by a split. */
export interface SplitIds {
  readonly regionId: RegionId
  /** One ID for each peer of the original region, in the same order. */
  readonly peerIds: readonly PeerId[]
}

/** A region and its leader, as known to PD. */
export interface RegionWithLeader {
  readonly region: Region
  /** Undefined until a leader has sent a heartbeat. */
  readonly leader: Peer | undefined
}

/** A request by a service, e.g. a backup, to retain all versions needed by reads at `safePoint` or later. */
export interface ServiceSafePoint {
  readonly serviceId: string
  readonly safePoint: Timestamp
  /** Seconds until the request expires, or `Infinity` if it never does. */
  readonly ttlSeconds: number
}

/** An API V2 keyspace: a named partition of the raw and transactional keys, typically one per application. */
export interface KeyspaceInfo {
  /** Less than 2^24. Encoded in the prefix of every key. */
  readonly id: number
  readonly name: string
  /** Clients can use only enabled keyspaces. The data of a tombstone keyspace has been deleted. */
  readonly state: 'enabled' | 'disabled' | 'archived' | 'tombstone'
}

/** Whether this call bootstrapped the cluster, or an earlier one did. */
export type BootstrapOutcome = 'bootstrapped' | 'already-bootstrapped'

/**
 * The PD (Placement Driver) API used by stores and clients. If PD is unreachable, calls reject with an
 * implementation-specific error. State that must survive a crash (cluster ID, IDs, timestamps, stores, safe points) is
 * durable before a call resolves.
 */
export interface PlacementDriver {
  /** Returns the cluster ID, which is random, non-zero and never changes. */
  clusterId(): Promise<ClusterId>
  isBootstrapped(): Promise<boolean>
  /**
   * Creates the cluster from its first store and first region, atomically. The region must cover all keys and have one
   * peer, on that store. Only the first call has an effect.
   */
  bootstrap(store: StoreMeta, region: Region): Promise<BootstrapOutcome>
  /** Allocates `count` consecutive IDs and returns the first. IDs are never reused. */
  allocateIds(count: number): Promise<number>
  putStore(store: StoreMeta): Promise<void>
  /** Resolves to `undefined` for an unknown store. */
  store(id: StoreId): Promise<StoreMeta | undefined>
  stores(options: { readonly includeTombstones: boolean }): Promise<readonly StoreMeta[]>
  /**
   * Sends a store heartbeat. During unsafe recovery it resolves to a plan, and the store passes the resulting `report`
   * with a later heartbeat.
   */
  storeHeartbeat(stats: StoreStats, report?: StoreReport): Promise<RecoveryPlan | undefined>
  /**
   * Reports the minimum resolved timestamp of a store's replicas: no further commit can occur at or below that
   * timestamp. A `timestamp` of 0 means that the resolved timestamp of some replica is unknown. PD derives the
   * cluster's minimum resolved timestamp from these reports.
   */
  reportResolvedTs(storeId: StoreId, timestamp: Timestamp): Promise<void>
  /**
   * Sends a region heartbeat without receiving operators. Stores use {@link PlacementDriver.openRegionHeartbeats}
   * instead.
   */
  regionHeartbeat(heartbeat: RegionHeartbeat): Promise<void>
  /**
   * Opens a store's region heartbeat stream. `onOperator` is called with each operator for a region that the store
   * leads, never synchronously from within a `PlacementDriver` method. An operator may be delivered twice, or dropped
   * if many are queued; PD resends it while it is still needed. If a store opens two streams, only the newer one
   * receives operators. A broken stream reconnects automatically.
   *
   * @param onReconnect called after a connection failure, as soon as PD has a leader again. A new PD leader does not
   * know the region leaders, so the store should report all its regions, a few at a time. If omitted, PD learns the
   * region leaders from the periodic heartbeats.
   */
  openRegionHeartbeats(
    storeId: StoreId,
    onOperator: (operator: RegionOperator) => void,
    onReconnect?: () => void,
  ): RegionHeartbeats
  /**
   * Allocates IDs for `count` new regions to be split off `region`, each with as many peers as `region`. Rejects if PD
   * knows a newer epoch of the region. PD learns the result of the split from the heartbeats of the resulting regions.
   */
  askSplit(region: Region, count: number): Promise<readonly SplitIds[]>
  /** The region whose range contains `key`, an encoded or raw key. */
  regionByKey(key: Uint8Array): Promise<RegionWithLeader | undefined>
  /**
   * The region directly before the one that contains `key` (PD's GetPrevRegion). Resolves to `undefined` if there is no
   * such region or PD does not know it.
   */
  regionBefore(key: Uint8Array): Promise<RegionWithLeader | undefined>
  regionById(id: RegionId): Promise<RegionWithLeader | undefined>
  /** The first `limit` regions that overlap `[start, end)`, in key order. A `limit` of 0 means no limit. */
  regionsInRange(start: Uint8Array, end: Uint8Array, limit: number): Promise<readonly RegionWithLeader[]>
  /**
   * Allocates `count` consecutive timestamps and returns the last. They are greater than all previously allocated
   * timestamps, even across restarts.
   */
  timestamps(count: number): Promise<Timestamp>
  /**
   * Advances the transaction safe point, below which clients reject reads. It never decreases. Resolves to the current
   * safe point.
   *
   * GC has three steps. First, `updateServiceSafePoint` for the service `gc_worker` returns how far GC may advance.
   * Next, this call makes clients reject reads below that timestamp. Once all clients have had time to load the new
   * safe point, `updateGcSafePoint` allows the stores to delete versions.
   */
  advanceTxnSafePoint(target: Timestamp): Promise<Timestamp>
  /** The GC safe point: stores may drop the versions that no read at or after this timestamp needs. */
  gcSafePoint(): Promise<Timestamp>
  /**
   * Advances the GC safe point. It never decreases. Resolves to the current safe point, which may be greater than
   * `safePoint`.
   *
   * Any `caller` other than `stratakv-gc` counts as an application that manages GC itself. When such a caller
   * passes a non-zero `safePoint`, StrataKV's PD creates `/stratakv/gc/external` and ignores further updates from the
   * built-in GC.
   */
  updateGcSafePoint(safePoint: Timestamp, caller?: string): Promise<Timestamp>
  /**
   * Sets a service safe point, which retains for `ttlSeconds` all versions needed by reads at `safePoint` or later. A
   * TTL of 0 or less removes the service's safe point. A `safePoint` below the minimum service safe point is ignored.
   * Resolves to that minimum after the call, which is how far GC may advance. The service `gc_worker` always
   * exists, never expires (its TTL is `Infinity`), and starts at 0. For that service, `caller` has the same meaning as
   * in {@link PlacementDriver.updateGcSafePoint}.
   */
  updateServiceSafePoint(
    serviceId: string,
    safePoint: Timestamp,
    ttlSeconds: number,
    caller?: string,
  ): Promise<ServiceSafePoint>
  /**
   * Looks up a keyspace by name, and resolves to `undefined` if there is none. Every cluster has the keyspace
   * `DEFAULT`, with ID 0.
   */
  keyspace(name: string): Promise<KeyspaceInfo | undefined>
  /**
   * Splits regions at these boundaries, and starts to spread the new regions evenly over the stores. Resolves when the
   * splits are done or have timed out. An import works without it.
   *
   * @param keys encoded like the keys of a `Region`: with `encodeBytes` of `@stratakv/wasm`, except for raw keys of API V1
   */
  splitAndScatterRegions?(keys: readonly Uint8Array[]): Promise<void>
}
