import { is } from './arguments.ts'
import type { ClusterId, Peer, PeerId, Region, RegionId, StoreId, Term } from './region.ts'
import type { RegionOperator } from './region-operator.ts'
import type { Timestamp } from './timestamp.ts'

export interface StoreLabel {
  readonly key: string
  readonly value: string
}

/** What the placement driver knows about a store. */
export interface StoreMeta {
  readonly id: StoreId
  /** Address for clients: `host:port`. */
  readonly address: string
  /** Address for other stores; empty = the same as `address`. */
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

/** What was read from one region on one store. */
export interface RegionReads {
  readonly regionId: RegionId
  /** Size of the keys that were found, and of their values. */
  readonly bytesRead: number
  readonly keysRead: number
}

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
  /** The four counters above cover the time from here to `intervalEnd`. Unix seconds. */
  readonly intervalStart: number
  readonly intervalEnd: number
  /** The regions that were read most in this time, whether the store leads them or not. Absent: none was read much. */
  readonly hotReads?: readonly RegionReads[]
  /** 1 (fast) to 100: how slow the store's disk has become, as TiKV computes it. Absent: not known. */
  readonly slowScore?: number
  /**
   * How long writes waited from being proposed until they were committed, in ms: the 99th percentile since the last heartbeat. Absent: there
   * were none, or the store does not measure it.
   */
  readonly proposeWaitMs?: number
  /** How late the store's event loop ran its timers, in ms: the 99th percentile since the last heartbeat. Absent: not measured. */
  readonly loopDelayMs?: number
  /** Raft snapshots that the store is sending, receiving and applying now. Absent: 0. */
  readonly sendingSnapshotCount?: number
  readonly receivingSnapshotCount?: number
  readonly applyingSnapshotCount?: number
  /** When the store was started, Unix seconds. Absent: not known. */
  readonly startTimestamp?: number
}

/** A peer that the leader of its region has not heard from for `downSeconds`. */
export interface DownPeer {
  readonly peer: Peer
  readonly downSeconds: number
}

export interface RegionHeartbeat {
  readonly region: Region
  readonly leader: Peer
  readonly term: Term
  /** The four counters cover the time from `intervalStart` to `intervalEnd`. */
  readonly bytesWritten: number
  readonly keysWritten: number
  readonly bytesRead: number
  readonly keysRead: number
  /** Unix seconds. Absent: the interval is unknown, so the counters do not tell how busy the region is. */
  readonly intervalStart?: number
  readonly intervalEnd?: number
  /** 0 until the region has been measured. */
  readonly approximateSizeBytes: number
  readonly approximateKeyCount: number
  /** Absent: none. */
  readonly downPeers?: readonly DownPeer[]
  /** Peers that need a Raft snapshot, because the leader's log no longer has the entries that they lack. Absent: none. */
  readonly pendingPeers?: readonly Peer[]
}

/** One store's connection for region heartbeats: reports go to the placement driver, and its orders come back. */
export interface RegionHeartbeats {
  /** Reports the state of a region that the store leads. Rejects after `close`. */
  report(heartbeat: RegionHeartbeat): Promise<void>
  /** Ends the connection. No more orders come. Idempotent. */
  close(): void
}

/** Ids for one new region of a split. */
export interface SplitIds {
  readonly regionId: RegionId
  /** One id for each peer of the region that is split, in the order of those peers. */
  readonly peerIds: readonly PeerId[]
}

/** A region, and the peer that leads it as far as the placement driver knows. */
export interface RegionWithLeader {
  readonly region: Region
  /** Absent until a leader has sent a heartbeat. */
  readonly leader: Peer | undefined
}

/** How the stores' own GC coordinator identifies itself to PD, in `RequestHeader.caller_component`. */
export const builtInGcCaller = 'stratakv-gc'
/** Name of the cluster record that exists while an application manages the GC safe point. */
export const externalGcRecord = '/stratakv/gc/external'

/** A service, e.g. a backup, has asked to keep all versions that reads at `safePoint` or later need. */
export interface ServiceSafePoint {
  readonly serviceId: string
  readonly safePoint: Timestamp
  /** Seconds until the request expires; Infinity = never. */
  readonly ttlSeconds: number
}

/** A named part of the key space of API V2. Each application has its own, for raw and for transactional keys. */
export interface KeyspaceInfo {
  /** Below 2^24. Part of every key. */
  readonly id: number
  readonly name: string
  /** Clients use only enabled keyspaces. The data of a tombstone is gone. */
  readonly state: 'enabled' | 'disabled' | 'archived' | 'tombstone'
}

export type BootstrapOutcome = 'bootstrapped' | 'already-bootstrapped'

/**
 * The placement driver, as stores and clients call it. When it cannot be reached, a call rejects with an error of the implementation.
 * What must survive a crash (cluster id, ids, timestamps, stores, safe points) is durable before the call resolves.
 */
export interface PlacementDriver {
  /** The id of the cluster: random, not 0, and the same for ever. */
  clusterId(): Promise<ClusterId>
  isBootstrapped(): Promise<boolean>
  /**
   * Creates the cluster from its first store and first region, atomically. The region must cover all keys and have one peer, on that
   * store. Of several calls only the first has an effect.
   */
  bootstrap(store: StoreMeta, region: Region): Promise<BootstrapOutcome>
  /** Reserves `count` consecutive ids and returns the first. No id is ever given out twice. */
  allocateIds(count: number): Promise<number>
  putStore(store: StoreMeta): Promise<void>
  /** Resolves to `undefined` for an unknown store. */
  store(id: StoreId): Promise<StoreMeta | undefined>
  stores(options: { readonly includeTombstones: boolean }): Promise<readonly StoreMeta[]>
  storeHeartbeat(stats: StoreStats): Promise<void>
  /**
   * Reports the timestamp up to which all replicas on a store are complete: no commit at or below it can still come. 0: not known for all of
   * them. From these reports the placement driver tells up to when the whole cluster is complete.
   */
  reportResolvedTs(storeId: StoreId, timestamp: Timestamp): Promise<void>
  /** Reports a region without listening for orders. Stores use {@link PlacementDriver.openRegionHeartbeats} instead. */
  regionHeartbeat(heartbeat: RegionHeartbeat): Promise<void>
  /**
   * Opens a store's connection for region heartbeats. `onOperator` is called with each order for a region that the store leads, never
   * inside a call of this interface. An order may come twice, or get lost when many are waiting; an order that is still needed is sent
   * again. If a store opens two connections, only the newer one receives orders. A lost connection is restored automatically.
   *
   * @param onRenewed called after a lost connection, as soon as a placement driver leads again. It may be another one, which does not know
   * who leads the regions: the store should report them all, a few at a time. Absent: the regular reports have to do.
   */
  openRegionHeartbeats(
    storeId: StoreId,
    onOperator: (operator: RegionOperator) => void,
    onRenewed?: () => void,
  ): RegionHeartbeats
  /**
   * Reserves ids for `count` new regions that a split will cut off `region`, each with as many peers as `region`. Rejects when the
   * placement driver knows a newer epoch of the region. It learns the result of the split from the heartbeats of the resulting regions.
   */
  askSplit(region: Region, count: number): Promise<readonly SplitIds[]>
  /** The region whose range contains `key`, an encoded or raw key. */
  regionByKey(key: Uint8Array): Promise<RegionWithLeader | undefined>
  /** The region directly before the one that `regionByKey` finds. Resolves to `undefined` if there is none or if it is unknown. */
  regionBefore(key: Uint8Array): Promise<RegionWithLeader | undefined>
  regionById(id: RegionId): Promise<RegionWithLeader | undefined>
  /** The first `limit` regions that overlap `[start, end)`, in key order; 0 = all. */
  regionsInRange(start: Uint8Array, end: Uint8Array, limit: number): Promise<readonly RegionWithLeader[]>
  /** Reserves `count` consecutive timestamps and returns the last. All are greater than those given out before, also before a restart. */
  timestamps(count: number): Promise<Timestamp>
  /**
   * Moves the transaction safe point forward; clients refuse to read below it. It never goes back. Resolves to the safe point in force.
   *
   * Garbage collection takes three steps. `updateServiceSafePoint` for the service `gc_worker` tells how far it may go. This call then
   * stops reads below that timestamp. When all clients have had time to notice, `updateGcSafePoint` lets the stores drop versions.
   */
  advanceTxnSafePoint(target: Timestamp): Promise<Timestamp>
  /** The GC safe point: stores may drop the versions that no read at or after this timestamp needs. */
  gcSafePoint(): Promise<Timestamp>
  /**
   * Moves the GC safe point forward. It never goes back. Resolves to the safe point in force, which may be greater than `safePoint`.
   *
   * Any `caller` but {@link builtInGcCaller} is an application. StrataKV's PD records that in {@link externalGcRecord}, unless `safePoint` is 0,
   * and ignores built-in GC from then on.
   */
  updateGcSafePoint(safePoint: Timestamp, caller?: string): Promise<Timestamp>
  /**
   * Asks to keep, for the next `ttlSeconds`, all versions that reads at `safePoint` or later need. 0 seconds or less withdraws the
   * request. A safe point below the lowest one in force is ignored. Resolves to the lowest safe point of all services after the call:
   * garbage collection may go up to there. The service `gc_worker` always exists, never expires (its time to live is Infinity), and has
   * the safe point 0 until it is moved.
   */
  updateServiceSafePoint(serviceId: string, safePoint: Timestamp, ttlSeconds: number): Promise<ServiceSafePoint>
  /** The keyspace with this name. Resolves to `undefined` when there is none. Every cluster has the keyspace `DEFAULT`, with the id 0. */
  keyspace(name: string): Promise<KeyspaceInfo | undefined>
}

/** Run-time check for arguments of type {@link StoreLabel}. */
export const storeLabelCheck = is.having<StoreLabel>({ key: is.string, value: is.string })
/** Run-time check for arguments of type {@link StoreMeta}. */
export const storeMetaCheck = is.having<StoreMeta>({
  id: is.unsigned,
  address: is.string,
  peerAddress: is.string,
  statusAddress: is.string,
  version: is.string,
  gitHash: is.string,
  state: is.oneOf('up', 'offline', 'tombstone'),
  labels: is.arrayOf(storeLabelCheck),
  startTimestamp: is.anyNumber,
  deployPath: is.string,
})
