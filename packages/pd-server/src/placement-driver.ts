import {
  type BootstrapOutcome,
  type Clock,
  ClosedError,
  type ClusterId,
  type ClusterRecords,
  type KeyspaceInfo,
  type PlacementDriver,
  physicalMs,
  type RecoveryPlan,
  type Region,
  type RegionHeartbeat,
  type RegionHeartbeats,
  type RegionId,
  type RegionOperator,
  type RegionWithLeader,
  type ServiceSafePoint,
  type SplitIds,
  type StoreId,
  type StoreLabel,
  type StoreMeta,
  type StoreReport,
  type StoreStats,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { scatterRetryLimit } from '@stratakv/grpc/pd-client'
import type {
  PdConfig,
  RegionBuckets,
  RegionLookup,
  RegionState,
  StoreStateName,
  StoreWeights,
} from '@stratakv/pd-scheduler'
import {
  type RegionHeartbeatResult,
  type RegionRoutes,
  type SlowStoreDetector,
  type StoreLimitType,
  slowScores,
  storeNotFoundError,
} from '@stratakv/pd-scheduler/internal'
import { isExactObject, isId, isIds, isNonNegative, isStoreLimitType, isStoreStats } from './argument-checks.ts'
import { ClusterResolvedTs } from './cluster-resolved-ts.ts'
import { defaultVersion, parseVersion } from './cluster-version.ts'
import { invalidStoreError, invalidTimestampError, invalidVersionError } from './errors.ts'
import type { EtcdKv } from './etcd-kv.ts'
import { etcdRecords } from './etcd-records.ts'
import { type GcSafePoints, neverExpires } from './gc-safe-points.ts'
import type { HealthHistory } from './health/health-history.ts'
import { ProgressTracker, type SchedulingTask } from './health/progress-tracker.ts'
import type { KeyVisualizer } from './key-visualizer/key-visualizer.ts'
import type { Keyspaces } from './keyspaces.ts'
import { addressOfMember, type MemberHealth } from './member/member-info.ts'
import type { Metadata } from './metadata.ts'
import { createPdComponents, type PdComponents } from './pd-components.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver-options.ts'
import type { Coordinator } from './schedule/coordinator.ts'
import { openLocalHeartbeats } from './schedule/heartbeat-streams.ts'
import type { PersistOptions } from './schedule/persist-options.ts'
import type { RegionLabeler } from './schedule/region-labeler.ts'
import { type ReplicationProgress, replicationProgress } from './schedule/replication.ts'
import type { RuleManager } from './schedule/rule-manager.ts'
import { scatterWithRetries, splitRegionsAt } from './service/region-splits.ts'
import type { ServingTime } from './serving-time.ts'
import { allocateSplitIds } from './split-ids.ts'
import { type StoreHeartbeatStats, type StoreRecord, storeLimit } from './stores.ts'
import type { UnsafeRecoveryController } from './unsafe-recovery/recovery-controller.ts'

export const defaultRewriteAfterBytes = 256 * 1024

/** The health checks that PD runs by itself. They are passed in, because they read all of its state. @internal */
export interface DriverChecks {
  measureWork(pd: EmbeddedPlacementDriver): Record<SchedulingTask, number>
  forcedRemovalObstacle(pd: EmbeddedPlacementDriver, id: StoreId): string | undefined
}

/**
 * An in-process PD. Stores and clients in the same process use it as a {@link PlacementDriver}; its other properties
 * and methods are for the gRPC and HTTP services.
 *
 * Every change is durable before it is acknowledged, except region and store heartbeats, which are resent periodically.
 */
export class EmbeddedPlacementDriver implements PlacementDriver {
  readonly name: string
  /** The advertised version, without a leading `v`. */
  readonly version: string
  /** The id that {@link PlacementDriver.clusterId} resolves to. */
  readonly id: ClusterId
  /** Never 0. */
  readonly memberId: bigint
  readonly clock: Clock
  /** Unix ms. */
  readonly startedAtMs: number
  /** The time that the previous PD in this directory had reached, if it ran with `ignoresWallClock`. */
  readonly previousStaleTimeMs: number | undefined
  /** @internal */
  readonly servingTime: ServingTime
  /** @internal */
  readonly health: HealthHistory
  /** @internal */
  readonly progress = new ProgressTracker()
  /** Takes serving times. */
  readonly slowStores: SlowStoreDetector
  /** The members of PD, including this one. @internal */
  readonly memberHealth: () => readonly MemberHealth[]
  /** Scheduling options, which can change at run time. */
  readonly settings: PersistOptions
  readonly regions: RegionLookup
  /** Placement rules. */
  readonly rules: RuleManager
  readonly regionLabels: RegionLabeler
  /** Runs the checkers and schedulers, and dispatches operators to the stores. */
  readonly coordinator: Coordinator
  readonly etcd: EtcdKv
  /** Access to {@link EmbeddedPlacementDriver.etcd} for in-process stores. Remote stores use `PdClient.records`. */
  readonly records: ClusterRecords
  readonly gc: GcSafePoints
  readonly keyspaces: Keyspaces
  /** Traffic history by key range. */
  readonly keyVisualizer: KeyVisualizer
  readonly unsafeRecovery: UnsafeRecoveryController
  readonly #checks: DriverChecks
  readonly #releaseStorage: (() => Promise<void>) | undefined
  readonly #parts: PdComponents
  readonly #resolvedTs = new ClusterResolvedTs()
  #clientUrls: readonly string[]
  #closing: Promise<void> | undefined

  /**
   * Use {@link openPlacementDriver} instead of calling this constructor.
   * `releaseStorage` closes the storage behind `metadata`; called once, at the end of `close`. A member of a PD cluster
   * omits it, because its storage outlives its term as the leader. It sets `isFailover` if it has seen an earlier leader,
   * and reports the state of its leader lease through `holdsLease`, and that of the members through `memberHealth`.
   */
  constructor(
    deps: PlacementDriverDeps,
    options: PlacementDriverOptions,
    metadata: Metadata,
    {
      checks,
      releaseStorage,
      isFailover = false,
      holdsLease,
      memberHealth,
    }: {
      checks: DriverChecks
      releaseStorage?: () => Promise<void>
      isFailover?: boolean
      holdsLease?: () => boolean
      memberHealth?: () => readonly MemberHealth[]
    },
  ) {
    const checkOpen = () => this.#checkOpen()
    const parts = createPdComponents({ ...deps, metadata, isFailover, holdsLease, checkOpen }, options)
    this.#parts = parts
    this.#checks = checks
    this.#releaseStorage = releaseStorage
    this.#clientUrls = [...options.clientUrls]

    this.name = options.name ?? 'pd'
    this.version = options.version ?? defaultVersion
    this.id = parts.clusterId
    this.memberId = parts.memberId
    this.startedAtMs = parts.startedAtMs
    this.previousStaleTimeMs = parts.previousClock?.isStale && parts.previousClock.timeMs
    this.memberHealth =
      memberHealth ??
      (() => [
        { id: Number(this.memberId), name: this.name, address: addressOfMember(this), isVoter: true, state: 'up' },
      ])

    this.clock = parts.clock
    this.servingTime = parts.servingTime
    this.settings = parts.settings
    this.etcd = parts.etcd
    this.records = etcdRecords(parts.etcd)
    this.gc = parts.gc
    this.health = parts.health
    this.regions = parts.regions
    this.slowStores = parts.stores.slowStores
    this.unsafeRecovery = parts.unsafeRecovery
    this.rules = parts.rules
    this.regionLabels = parts.regionLabels
    this.coordinator = parts.coordinator
    this.keyspaces = parts.keyspaces
    this.keyVisualizer = parts.keyVisualizer
  }

  /** Counts the fully replicated regions. Scans every region. */
  replication(): ReplicationProgress {
    return replicationProgress(
      this.regions,
      this.storeRecords({ includeTombstones: false }),
      this.rules.index,
      this.placement,
    )
  }

  /** The current scheduling options. */
  get placement(): PdConfig {
    return this.settings.current
  }

  get clientUrls(): readonly string[] {
    return this.#clientUrls
  }

  /**
   * Replaces the URLs in the member list. Needed by a server that learns its port only after it has started listening.
   */
  setClientUrls(clientUrls: readonly string[]): void {
    this.#clientUrls = [...clientUrls]
  }

  /**
   * The cluster version. It tracks the lowest store version, and decreases only through `setClusterVersion`. `0.0.0`
   * before the first store has joined.
   */
  get clusterVersion(): string {
    return this.#parts.cluster.version ?? '0.0.0'
  }

  /**
   * Sets the cluster version, which gates store features. The new version may be lower than the current one, but the
   * next store that registers can raise it again. Resolves when the change is durable.
   * @throws PD_INVALID_VERSION
   */
  async setClusterVersion(text: string): Promise<void> {
    const version = parseVersion(text)
    if (version === undefined) throw invalidVersionError(text)
    await this.#parts.runSerialized(() => this.#parts.cluster.setVersion(version))
  }

  /** Unix ms; `undefined` until the cluster is bootstrapped. */
  get bootstrapTimeMs(): number | undefined {
    return this.#parts.cluster.bootstrapTimeMs
  }

  get bootstrapped(): boolean {
    return this.#parts.cluster.bootstrapTimeMs !== undefined
  }

  async clusterId(): Promise<ClusterId> {
    this.#checkOpen()
    return this.id
  }

  async isBootstrapped(): Promise<boolean> {
    this.#checkOpen()
    return this.bootstrapped
  }

  /** @throws PD_INVALID_BOOTSTRAP, PD_INVALID_STORE */
  async bootstrap(store: StoreMeta, region: Region): Promise<BootstrapOutcome> {
    return this.#parts.runSerialized(() => this.#parts.cluster.bootstrap(store, region))
  }

  /** @throws PD_INVALID_COUNT */
  async allocateIds(count: number): Promise<number> {
    this.#checkOpen()
    return this.#parts.ids.allocate(count)
  }

  /** @throws PD_NOT_BOOTSTRAPPED, PD_INVALID_STORE, PD_DUPLICATE_STORE_ADDRESS, PD_STORE_TOMBSTONE */
  async putStore(store: StoreMeta): Promise<void> {
    return this.#parts.runSerialized(async () => {
      const count = this.storeRecords({ includeTombstones: true }).length
      await this.#parts.cluster.putStore(store)
      if (this.storeRecords({ includeTombstones: true }).length > count)
        this.health.onJoin(this.servingTime.elapsedMs())
    })
  }

  /**
   * Sets a store offline. It becomes a tombstone once every region has reported that it has no peer there, and the
   * store, if it is reachable, reports none either. Resolves when the change is durable. Idempotent for an offline store.
   * @param options.force marks the store as physically destroyed: it is removed even if fewer than `max-replicas`
   * stores remain, it cannot return to the `up` state, and a new store may reuse its address. That is refused for
   * a running store while another is down, because it is then most likely the wrong ID.
   * @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, PD_STORE_DESTROYED, PD_INVALID_STORE
   */
  async removeStore(id: StoreId, options: { readonly force: boolean }): Promise<void> {
    return this.#parts.runSerialized(() => {
      const obstacle = options.force ? this.#checks.forcedRemovalObstacle(this, id) : undefined
      if (obstacle !== undefined) throw invalidStoreError(id, obstacle)
      return this.#parts.cluster.removeStore(id, options)
    })
  }

  /** Why `removeStore` without `force` would refuse the store; `undefined` if it would not. @internal */
  removalObstacle(id: StoreId): string | undefined {
    return this.#parts.cluster.removalObstacle(id)
  }

  /**
   * Changes the state of an offline store back to `up`. It keeps the replicas that have not been moved yet. Resolves
   * when the change is durable. No-op for a store that is up.
   * @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, PD_STORE_DESTROYED
   */
  async cancelStoreRemoval(id: StoreId): Promise<void> {
    return this.#parts.runSerialized(() => this.#parts.cluster.cancelStoreRemoval(id))
  }

  /**
   * Changes the labels of a store. A label with an empty value is removed. Resolves when the change is durable.
   * @param options.replace also removes all labels that are not in `labels`
   * @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, PD_INVALID_STORE
   */
  async setStoreLabels(
    id: StoreId,
    labels: readonly StoreLabel[],
    options: { readonly replace: boolean },
  ): Promise<void> {
    return this.#parts.runSerialized(() => this.#parts.cluster.setStoreLabels(id, labels, options))
  }

  /** Sets a store's leader and region weights. @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async setStoreWeights(id: StoreId, weights: StoreWeights): Promise<void> {
    checkArgument('id', id, isId)
    checkArgument('weights', weights, isExactObject({ leader: isNonNegative, region: isNonNegative }))
    return this.#parts.runSerialized(() => this.#parts.cluster.configureStores([id], (old) => ({ ...old, weights })))
  }

  /**
   * Sets the store limit: how many replicas may be added to or removed from a store per minute. Small regions count as
   * a fraction of a replica.
   * @param stores the store ids, or `all`, which also sets the limit for stores that join later
   * @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, InvalidPdConfigError
   */
  async setStoreLimit(stores: readonly StoreId[] | 'all', limitType: StoreLimitType, perMinute: number): Promise<void> {
    if (stores !== 'all') checkArgument('stores', stores, isIds)
    checkArgument('limitType', limitType, isStoreLimitType)
    checkArgument('perMinute', perMinute, isNonNegative)
    if (stores === 'all')
      await this.settings.change(
        limitType === 'add-peer' ? { addPeerPerMinute: perMinute } : { removePeerPerMinute: perMinute },
      )
    await this.#parts.runSerialized(() => {
      const ids = stores === 'all' ? this.storeRecords({ includeTombstones: false }).map(({ meta }) => meta.id) : stores
      return this.#parts.cluster.configureStores(ids, (old) => ({
        ...old,
        limits: { ...old.limits, [limitType]: perMinute },
      }))
    })
  }

  /** Returns the store limit, in replicas per minute. @throws PD_STORE_NOT_FOUND */
  storeLimit(id: StoreId, limitType: StoreLimitType): number {
    const record = this.storeRecord(id)
    if (record === undefined) throw storeNotFoundError(id)
    return storeLimit(record, limitType, this.placement)
  }

  /** Deletes the records of tombstone stores. Resolves when the change is durable. @throws PD_NOT_BOOTSTRAPPED */
  removeTombstones(): Promise<void> {
    return this.#parts.runSerialized(() => this.#parts.cluster.removeTombstones())
  }

  async store(id: StoreId): Promise<StoreMeta | undefined> {
    this.#checkOpen()
    return this.#parts.cluster.stores.get(id)?.meta
  }

  async stores(options: { readonly includeTombstones: boolean }): Promise<readonly StoreMeta[]> {
    this.#checkOpen()
    return this.storeRecords(options).map(({ meta }) => meta)
  }

  storeRecord(id: StoreId): StoreRecord | undefined {
    return this.#parts.cluster.stores.get(id)
  }

  /** Returns the store records, sorted by id. */
  storeRecords(options: { readonly includeTombstones: boolean }): readonly StoreRecord[] {
    return this.#parts.cluster.stores.all(options)
  }

  storeStateName(record: StoreRecord): StoreStateName {
    return this.#parts.stores.stateName(record)
  }

  /** True if the store's heartbeats are on time. Unlike the state `Disconnected`, this depends on their interval. */
  isStoreReachable(id: StoreId): boolean {
    return this.#parts.stores.isReachable(id)
  }

  async storeHeartbeat(stats: StoreStats, report?: StoreReport): Promise<RecoveryPlan | undefined> {
    await this.reportStore(stats)
    return this.unsafeRecovery.onHeartbeat(stats.storeId, report)
  }

  /** Handles a store heartbeat. @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async reportStore(report: StoreHeartbeatStats): Promise<void> {
    checkArgument('report', report, isStoreStats)
    this.#checkOpen()
    this.checkBootstrapped()
    this.#parts.heartbeats.onStore(report)
    const servingMs = this.servingTime.elapsedMs()
    if (this.progress.isDue(servingMs)) this.progress.sample(this.#checks.measureWork(this), servingMs)
    return this.#parts.heartbeats.finishRemovals()
  }

  /** From 1 to 100, for a store whose disk is clearly slower than those of its peers. */
  slowScore(record: StoreRecord): number {
    return this.#parts.stores.slowScore(record)
  }

  /** True if a slow store has lost all its leaders. @internal */
  hasEvictedSlowStore(): boolean {
    return this.storeRecords({ includeTombstones: false })
      .filter((record) => this.isStoreReachable(record.meta.id) && this.slowScore(record) >= slowScores.slow)
      .some(
        ({ meta: { id } }) =>
          this.coordinator.schedulers.isEvictedAsSlow(id) && this.regions.storeLoad(id).leaderCount === 0,
      )
  }

  /** @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async reportResolvedTs(storeId: StoreId, timestamp: Timestamp): Promise<void> {
    checkArgument('timestamp', timestamp, is.uint64)
    this.#checkOpen()
    this.checkBootstrapped()
    this.#parts.cluster.liveStore(storeId)
    this.#resolvedTs.report(storeId, timestamp)
  }

  /** The cluster's minimum resolved timestamp; 0 if unknown. */
  get resolvedTs(): Timestamp {
    const ids = this.storeRecords({ includeTombstones: false }).map(({ meta }) => meta.id)
    const loads = ids.map((id) => ({ id, ...this.regions.storeLoad(id) }))
    // After a restart, any store with a replica may lead a region that has not reported yet.
    const areLeadersKnown = loads.reduce((sum, { leaderCount }) => sum + leaderCount, 0) >= this.regions.count
    const leaders = loads.filter((load) => (areLeadersKnown ? load.leaderCount : load.regionCount) > 0)
    return this.#resolvedTs.minResolvedTs(leaders.map(({ id }) => id))
  }

  async regionHeartbeat(heartbeat: RegionHeartbeat): Promise<void> {
    this.reportRegion(heartbeat)
  }

  openRegionHeartbeats(storeId: StoreId, onOperator: (operator: RegionOperator) => void): RegionHeartbeats {
    this.#checkOpen()
    return openLocalHeartbeats(this.coordinator.streams, storeId, onOperator, (heartbeat) =>
      this.regionHeartbeat(heartbeat),
    )
  }

  /**
   * Handles a region heartbeat. The region is persisted asynchronously, within a few seconds.
   * @throws PD_NOT_BOOTSTRAPPED, PD_INVALID_REGION, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, StaleRegionError
   */
  reportRegion(report: RegionHeartbeat): RegionHeartbeatResult {
    this.#checkOpen()
    this.checkBootstrapped()
    return this.#parts.heartbeats.onRegion(report)
  }

  /**
   * Drops a region from the cache until its next heartbeat, to recover from an incorrect cache entry.
   * @returns false if the region is unknown
   */
  dropCachedRegion(id: RegionId): boolean {
    return this.#parts.regionCache.drop(id)
  }

  /** @returns false when the region is unknown or has newer buckets */
  reportBuckets(regionId: RegionId, buckets: RegionBuckets): boolean {
    return this.#parts.regions.reportBuckets(regionId, buckets)
  }

  /**
   * The region lookup used for client routing. Unlike {@link EmbeddedPlacementDriver.regions}, it maps a key in a
   * region hole (a range without a reported region) to the region that last covered that key.
   */
  get routes(): RegionRoutes {
    return this.#parts.regions.routes
  }

  async splitAndScatterRegions(keys: readonly Uint8Array[]): Promise<void> {
    const { ids } = await splitRegionsAt(this, this.clock, keys)
    await scatterWithRetries(this, this.clock, ids, { group: '', retryLimit: scatterRetryLimit })
  }

  async regionByKey(key: Uint8Array): Promise<RegionWithLeader | undefined> {
    this.#checkOpen()
    return withLeader(this.routes.byKey(key))
  }

  async regionBefore(key: Uint8Array): Promise<RegionWithLeader | undefined> {
    this.#checkOpen()
    return withLeader(this.routes.previousByKey(key))
  }

  async regionById(id: RegionId): Promise<RegionWithLeader | undefined> {
    this.#checkOpen()
    return withLeader(this.routes.byId(id))
  }

  async regionsInRange(start: Uint8Array, end: Uint8Array, limit: number): Promise<readonly RegionWithLeader[]> {
    this.#checkOpen()
    return this.routes.scan(start, end, limit).map(({ region, leader }) => ({ region, leader }))
  }

  /**
   * Allocates ids for `count` new regions split from `region`, each with as many peers as `region`.
   * @throws PD_NOT_BOOTSTRAPPED, PD_INVALID_COUNT
   * @throws PD_UNKNOWN_REGION, StaleRegionError if the region is unknown or the caller's epoch is stale
   */
  async askSplit(region: Region, count: number): Promise<SplitIds[]> {
    this.#checkOpen()
    this.checkBootstrapped()
    return allocateSplitIds(this.#parts, region, count)
  }

  /**
   * How far PD's time, which is the physical part of timestamps, is ahead of the wall clock, in ms. The offset arises
   * when the wall clock is set back, and shrinks by 1% of the elapsed time.
   */
  get clockOffsetMs(): number {
    return this.#parts.tso.clockOffsetMs
  }

  /** PD's time in Unix ms. Unlike a timestamp, reading it never writes to the disk. @internal */
  unixMs(): number {
    return this.#parts.tso.unixMs()
  }

  timestamps(count: number): Promise<Timestamp> {
    return this.#parts.tso.allocate(count)
  }

  /**
   * Synchronous fast path that allocates `count` timestamps and returns the last. It nearly always succeeds. Returns
   * `undefined` if it would have to wait for the disk or the clock; call {@link EmbeddedPlacementDriver.timestamps}
   * then.
   * @throws PD_INVALID_COUNT, ClosedError
   */
  tryTimestamps(count: number): Timestamp | undefined {
    return this.#parts.tso.tryAllocate(count)
  }

  /**
   * Advances the TSO past `timestamp` (PD's reset-ts). Tools call it after restoring data from another cluster, whose
   * timestamps may be ahead. Resolves when the change is durable.
   * @throws PD_INVALID_TIMESTAMP if the TSO is already past `timestamp`, or if `timestamp` is more than
   * `pd-server.max-gap-reset-ts` ahead
   */
  async advanceTimestamps(timestamp: Timestamp): Promise<void> {
    this.#checkOpen()
    const aheadMs = physicalMs(timestamp) - this.#parts.tso.unixMs()
    if (aheadMs < 0) throw invalidTimestampError(timestamp, 'the current TSO is already greater')
    if (aheadMs >= this.placement.maxResetTsGapMs) {
      throw invalidTimestampError(timestamp, 'it is further ahead than pd-server.max-gap-reset-ts allows')
    }
    await this.#parts.tso.skipTo(physicalMs(timestamp) + 1)
  }

  async advanceTxnSafePoint(target: Timestamp): Promise<Timestamp> {
    checkArgument('target', target, is.uint64)
    this.#checkOpen()
    if (target > this.gc.txnSafePoint) await this.gc.advanceTxnSafePoint(target)
    return this.gc.txnSafePoint
  }

  async gcSafePoint(): Promise<Timestamp> {
    this.#checkOpen()
    return this.gc.gcSafePoint
  }

  async updateGcSafePoint(safePoint: Timestamp, caller?: string): Promise<Timestamp> {
    checkArgument('safePoint', safePoint, is.uint64)
    this.#checkOpen()
    return this.gc.updateGcSafePoint(safePoint, caller)
  }

  /** @throws PD_INVALID_SERVICE, PD_LIMIT */
  async updateServiceSafePoint(
    serviceId: string,
    safePoint: Timestamp,
    ttlSeconds: number,
    caller?: string,
  ): Promise<ServiceSafePoint> {
    checkArgument('serviceId', serviceId, is.string)
    checkArgument('safePoint', safePoint, is.uint64)
    checkArgument('ttlSeconds', ttlSeconds, is.anyNumber)
    this.#checkOpen()
    const { lowest, ttlSeconds: remainingTtl } = await this.gc.updateServiceSafePoint(
      serviceId,
      safePoint,
      ttlSeconds === Number.POSITIVE_INFINITY ? neverExpires : BigInt(Math.ceil(ttlSeconds)),
      caller,
    )
    const remainingSeconds = remainingTtl === neverExpires ? Number.POSITIVE_INFINITY : Number(remainingTtl)
    return { serviceId: lowest.serviceId, safePoint: lowest.safePoint, ttlSeconds: remainingSeconds }
  }

  async keyspace(name: string): Promise<KeyspaceInfo | undefined> {
    this.#checkOpen()
    const found = await this.keyspaces.open(name)
    return found && { id: found.id, name: found.name, state: found.state }
  }

  /** @throws PD_NOT_BOOTSTRAPPED */
  checkBootstrapped(): void {
    this.#parts.cluster.checkBootstrapped()
  }

  /**
   * Saves pending changes, closes the file and releases the directory. Calls in flight complete first. Later calls
   * throw ClosedError.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.coordinator.close()
    this.etcd.leases.close()
    await this.#parts.tso.close()
    await this.#parts.queue.idle()
    try {
      await this.#parts.regionCache.flush()
      await this.keyVisualizer.close()
      if (this.#releaseStorage !== undefined) await this.#parts.tso.releaseWindow()
    } finally {
      await this.#releaseStorage?.()
    }
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('PD')
  }
}

function withLeader(state: RegionState | undefined): RegionWithLeader | undefined {
  return state && { region: state.region, leader: state.leader }
}
