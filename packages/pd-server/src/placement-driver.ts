import { parseStoreDrain } from '@stratakv/cluster-records'
import {
  type BootstrapOutcome,
  type Clock,
  ClosedError,
  type ClusterId,
  type ClusterRecords,
  type Counter,
  type FileSystem,
  type KeyspaceInfo,
  type PlacementDriver,
  physicalMs,
  type Random,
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
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { checkArgument, is, scatterRetryLimit } from '@stratakv/core/internal'
import type {
  PdConfig,
  RegionBuckets,
  RegionLookup,
  RegionState,
  Scheduler,
  StoreStateName,
  StoreWeights,
} from '@stratakv/pd-scheduler'
import {
  type RegionHeartbeatResult,
  type RegionRoutes,
  RegionsInfo,
  SlowStoreDetector,
  StaleRegionError,
  type StoreLimitType,
  slowScores,
  storeNotFoundError,
  validateRegionHeartbeat,
} from '@stratakv/pd-scheduler/internal'
import { isExactObject, isId, isIds, isNonNegative, isStoreLimitType, isStoreStats } from './argument-checks.ts'
import { ClusterRegistry } from './cluster-registry.ts'
import { ClusterResolvedTs } from './cluster-resolved-ts.ts'
import { compareVersions, defaultVersion, parseVersion } from './cluster-version.ts'
import {
  invalidCountError,
  invalidStoreError,
  invalidTimestampError,
  invalidVersionError,
  unknownRegionError,
} from './errors.ts'
import { EtcdKv } from './etcd-kv.ts'
import { etcdRecords } from './etcd-records.ts'
import { GcSafePoints, neverExpires } from './gc-safe-points.ts'
import { HealthHistory } from './health/health-history.ts'
import { ProgressTracker, type SchedulingTask } from './health/progress-tracker.ts'
import { IdAllocator } from './id-allocator.ts'
import {
  defaultKeyVisualizerOptions,
  KeyVisualizer,
  type KeyVisualizerOptions,
} from './key-visualizer/key-visualizer.ts'
import { Keyspaces } from './keyspaces.ts'
import { addressOfMember, type MemberHealth } from './member/member-info.ts'
import type { Metadata } from './metadata.ts'
import { PdRequestError } from './pd-request-error.ts'
import { decodeRegion, encodeDecimal, metadataKeys, PersistedValues } from './persisted-values.ts'
import { RegionSaver } from './region-saver.ts'
import { Coordinator } from './schedule/coordinator.ts'
import { openLocalHeartbeats } from './schedule/heartbeat-streams.ts'
import { PersistOptions } from './schedule/persist-options.ts'
import { RegionLabeler } from './schedule/region-labeler.ts'
import { type ReplicationProgress, replicationProgress } from './schedule/replication.ts'
import { RuleManager } from './schedule/rule-manager.ts'
import { SerialQueue } from './serial-queue.ts'
import { scatterWithRetries, splitRegionsAt } from './service/region-splits.ts'
import { ServingTime } from './serving-time.ts'
import { isStoreReachable, type StoreHeartbeatStats, type StoreRecord, storeLimit, storeStateName } from './stores.ts'
import { testedTidbVersion, watchTidbServers } from './tidb-servers.ts'
import { openTso, savedClockReading, type TsoService } from './tso-service.ts'
import { UnsafeRecoveryController } from './unsafe-recovery/recovery-controller.ts'

export interface PlacementDriverDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  /** Called when the status of a custom scheduler becomes `failed`, with the status summary. Must not throw. */
  readonly onSchedulerFailed?: (name: string, summary: string) => void
  /**
   * Called with {@link EmbeddedPlacementDriver.clockOffsetMs} when that exceeds 5 seconds, and again when it is back at
   * 0. Must not throw.
   */
  readonly onClockOffset?: (offsetMs: number) => void
  /**
   * Called when the wall clock moves PD's time forward by more than 5 seconds at once, which includes the time during
   * which PD was stopped. Must not throw.
   */
  readonly onTimeJump?: ((jumpMs: number) => void) | undefined
  /** Called when a TiDB server of a version other than `testedVersion` registers. Must not throw. */
  readonly onUntestedTidb?: (server: { address: string; version: string; testedVersion: string }) => void
  /** Called when a standalone PD has failed to write. It then has to be opened again to issue more timestamps. */
  readonly onStorageFailed?: ((error: Error) => void) | undefined
}

export interface PlacementDriverOptions {
  /** PD's data directory, created if missing. Only one process can use it at a time. */
  readonly directory: string
  /**
   * The advertised client URLs, with scheme: `http://127.0.0.1:2379`. Clients and stores read them from the member list
   * and use them for further connections.
   */
  readonly clientUrls: readonly string[]
  /** Name in the member list. Default `pd`. */
  readonly name?: string
  /** The version that the HTTP API reports, without a leading `v`. It changes no behavior. Default: `6.1.0`. */
  readonly version?: string
  /**
   * Log size that triggers a rewrite of the metadata file, provided that the log is also more than twice the size of
   * the snapshot. Default: 256 KiB.
   */
  readonly rewriteAfterBytes?: number
  /** Scheduling and replication options. Omitted options have PD's defaults. */
  readonly placement?: Partial<PdConfig>
  /**
   * Custom schedulers, which run next to the built-in ones. A user can remove them at run time. Pass the same list to
   * every member, because only the leader's schedulers run.
   */
  readonly schedulers?: readonly Scheduler[]
  /**
   * Makes PD's time continue from where it was last saved, so that a wrong clock cannot move it. It then lags by the time
   * during which PD was stopped, so nothing may be written with a TTL. Only for a standalone PD. Default: false.
   */
  readonly ignoresWallClock?: boolean | undefined
  /** Key Visualizer options. */
  readonly keyVisualizer?: KeyVisualizerOptions
}

/** Maximum number of new regions in one AskBatchSplit request. */
const maxSplitCount = 10_000
/** Maximum number of queued metadata changes (bootstrap, stores, safe points, etcd writes). */
const maxPendingChanges = 10_000
/** The first version that supports joint consensus. */
const minJointConsensusVersion = '5.0.0'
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
  readonly health = new HealthHistory()
  /** @internal */
  readonly progress = new ProgressTracker()
  /** Takes serving times. */
  readonly slowStores = new SlowStoreDetector()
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
  readonly #tso: TsoService
  readonly #ids: IdAllocator
  readonly #cluster: ClusterRegistry
  readonly #regions = new RegionsInfo()
  readonly #resolvedTs = new ClusterResolvedTs()
  readonly #regionSaver: RegionSaver
  readonly #queue = new SerialQueue('PD metadata changes', maxPendingChanges)
  readonly #heartbeatCounter: Counter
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
    const { clock, telemetry } = deps
    this.#checks = checks
    this.clock = clock
    this.#releaseStorage = releaseStorage
    this.#clientUrls = [...options.clientUrls]
    this.name = options.name ?? 'pd'
    this.version = options.version ?? defaultVersion
    this.regions = this.#regions
    this.startedAtMs = clock.unixMs()
    const servingTime = new ServingTime(clock, holdsLease)
    this.servingTime = servingTime

    const values = new PersistedValues(metadata)
    this.settings = new PersistOptions({ metadata, values, queue: this.#queue, clock }, options.placement ?? {})
    this.id = values.required(metadataKeys.clusterId, values.decimal(metadataKeys.clusterId))
    this.memberId = values.required(metadataKeys.memberId, values.decimal(metadataKeys.memberId))
    this.memberHealth =
      memberHealth ??
      (() => [
        { id: Number(this.memberId), name: this.name, address: addressOfMember(this), isVoter: true, state: 'up' },
      ])

    const savedIdEnd = values.required(metadataKeys.idWindowEnd, values.safeInteger(metadataKeys.idWindowEnd))
    this.#ids = new IdAllocator(savedIdEnd, (end) =>
      metadata.commit([{ key: metadataKeys.idWindowEnd, value: encodeDecimal(end) }]),
    )
    const { ignoresWallClock = false } = options
    const reading = savedClockReading(values)
    this.previousStaleTimeMs = reading?.isStale && reading.timeMs
    this.#tso = openTso(deps, metadata, { isFailover, ignoresWallClock })

    this.#regionSaver = new RegionSaver(metadata, clock)
    this.etcd = new EtcdKv({ servingTime, random: deps.random, metadata, values, queue: this.#queue })
    this.records = etcdRecords(this.etcd)
    this.gc = new GcSafePoints({
      metadata,
      values,
      etcd: this.etcd,
      queue: this.#queue,
      unixMs: () => this.#tso.unixMs(),
      isTimeStale: ignoresWallClock,
    })

    this.#cluster = new ClusterRegistry({
      metadata,
      values,
      clock,
      servingTime,
      etcd: this.etcd,
      timestamp: () => this.#tso.allocate(1),
      regions: this.#regions,
      flushRegions: () => this.#regionSaver.flush(),
      mayHaveUnlistedPeers: (id) => this.#mayHaveUnlistedPeers(id),
      pdConfig: () => this.placement,
    })

    this.rules = new RuleManager({
      clock,
      metadata,
      values,
      queue: this.#queue,
      settings: this.settings,
      stores: () => this.storeRecords({ includeTombstones: false }),
      onChange: (startKey) => this.coordinator.patrol.seek(startKey),
    })
    this.regionLabels = new RegionLabeler({ clock, metadata, values, queue: this.#queue })

    this.unsafeRecovery = new UnsafeRecoveryController({
      clock,
      regions: this.#regions,
      stores: () =>
        this.storeRecords({ includeTombstones: true }).map(({ meta: { id, state } }) => ({
          id,
          state: state === 'tombstone' ? state : this.isStoreReachable(id) ? 'reachable' : 'unreachable',
        })),
      buryStores: (ids) => this.#runSerialized(() => this.#cluster.buryFailedStores(ids)),
      allocateIds: (count) => this.#ids.allocate(count),
      replaceRegions: (regions) => this.#replaceRegions(regions),
      cancelOperators: () => this.coordinator.cancelAll('unsafe recovery has started'),
    })

    this.coordinator = new Coordinator(
      {
        ...deps,
        servingTime,
        regions: this.#regions,
        stores: {
          all: () => this.storeRecords({ includeTombstones: false }),
          get: (id) => this.storeRecord(id),
          stateName: (record) => this.storeStateName(record),
          slowScore: (record) => this.slowScore(record),
        },
        customSchedulers: options.schedulers ?? [],
        rules: this.rules,
        labels: this.regionLabels,
        ids: this.#ids,
        metadata,
        values,
        queue: this.#queue,
        supportsJointConsensus: () => compareVersions(this.clusterVersion, minJointConsensusVersion) >= 0,
        isHalted: () => this.unsafeRecovery.isRunning,
      },
      this.settings,
    )

    this.keyspaces = new Keyspaces({
      clock,
      values,
      queue: this.#queue,
      labeler: this.regionLabels,
      clusterCreatedAtMs: () => this.bootstrapTimeMs ?? this.startedAtMs,
      onBoundariesAdded: (startKey) => this.coordinator.patrol.seek(startKey),
    })
    this.keyVisualizer = new KeyVisualizer({ clock, metadata }, options.keyVisualizer ?? defaultKeyVisualizerOptions)

    for (const region of values.decodeAll(metadataKeys.regionPrefix, decodeRegion)) this.#regions.restore(region)
    this.#heartbeatCounter = telemetry.counter({
      name: 'pd_scheduler_region_heartbeat',
      help: 'Region heartbeats by leader store and outcome.',
      labels: ['store', 'type', 'status'],
    })

    this.etcd.leases.start()
    watchTidbServers(this.etcd, ({ address, version }) => {
      // If this fails, the registration itself keeps built-in GC away, and the next leader tries again.
      this.gc.handOverToTidb().catch(() => {})
      if (version !== testedTidbVersion) deps.onUntestedTidb?.({ address, version, testedVersion: testedTidbVersion })
    })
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
    return this.#cluster.version ?? '0.0.0'
  }

  /**
   * Sets the cluster version, which gates store features. The new version may be lower than the current one, but the
   * next store that registers can raise it again. Resolves when the change is durable.
   * @throws PD_INVALID_VERSION
   */
  async setClusterVersion(text: string): Promise<void> {
    const version = parseVersion(text)
    if (version === undefined) throw invalidVersionError(text)
    await this.#runSerialized(() => this.#cluster.setVersion(version))
  }

  /** Unix ms; `undefined` until the cluster is bootstrapped. */
  get bootstrapTimeMs(): number | undefined {
    return this.#cluster.bootstrapTimeMs
  }

  get bootstrapped(): boolean {
    return this.#cluster.bootstrapTimeMs !== undefined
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
    return this.#runSerialized(() => this.#cluster.bootstrap(store, region))
  }

  /** @throws PD_INVALID_COUNT */
  async allocateIds(count: number): Promise<number> {
    this.#checkOpen()
    return this.#ids.allocate(count)
  }

  /** @throws PD_NOT_BOOTSTRAPPED, PD_INVALID_STORE, PD_DUPLICATE_STORE_ADDRESS, PD_STORE_TOMBSTONE */
  async putStore(store: StoreMeta): Promise<void> {
    return this.#runSerialized(async () => {
      const count = this.storeRecords({ includeTombstones: true }).length
      await this.#cluster.putStore(store)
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
    return this.#runSerialized(() => {
      const obstacle = options.force ? this.#checks.forcedRemovalObstacle(this, id) : undefined
      if (obstacle !== undefined) throw invalidStoreError(id, obstacle)
      return this.#cluster.removeStore(id, options)
    })
  }

  /** Why `removeStore` without `force` would refuse the store; `undefined` if it would not. @internal */
  removalObstacle(id: StoreId): string | undefined {
    return this.#cluster.removalObstacle(id)
  }

  /**
   * Changes the state of an offline store back to `up`. It keeps the replicas that have not been moved yet. Resolves
   * when the change is durable. No-op for a store that is up.
   * @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, PD_STORE_DESTROYED
   */
  async cancelStoreRemoval(id: StoreId): Promise<void> {
    return this.#runSerialized(() => this.#cluster.cancelStoreRemoval(id))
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
    return this.#runSerialized(() => this.#cluster.setStoreLabels(id, labels, options))
  }

  /** Sets a store's leader and region weights. @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async setStoreWeights(id: StoreId, weights: StoreWeights): Promise<void> {
    checkArgument('id', id, isId)
    checkArgument('weights', weights, isExactObject({ leader: isNonNegative, region: isNonNegative }))
    return this.#runSerialized(() => this.#cluster.configureStores([id], (old) => ({ ...old, weights })))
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
    await this.#runSerialized(() => {
      const ids = stores === 'all' ? this.storeRecords({ includeTombstones: false }).map(({ meta }) => meta.id) : stores
      return this.#cluster.configureStores(ids, (old) => ({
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
    return this.#runSerialized(() => this.#cluster.removeTombstones())
  }

  async store(id: StoreId): Promise<StoreMeta | undefined> {
    this.#checkOpen()
    return this.#cluster.stores.get(id)?.meta
  }

  async stores(options: { readonly includeTombstones: boolean }): Promise<readonly StoreMeta[]> {
    this.#checkOpen()
    return this.storeRecords(options).map(({ meta }) => meta)
  }

  storeRecord(id: StoreId): StoreRecord | undefined {
    return this.#cluster.stores.get(id)
  }

  /** Returns the store records, sorted by id. */
  storeRecords(options: { readonly includeTombstones: boolean }): readonly StoreRecord[] {
    return this.#cluster.stores.all(options)
  }

  storeStateName(record: StoreRecord): StoreStateName {
    return storeStateName(record, this.servingTime.elapsedMs(), this.placement.maxStoreDownTimeMs)
  }

  /** True if the store's heartbeats are on time. Unlike the state `Disconnected`, this depends on their interval. */
  isStoreReachable(id: StoreId): boolean {
    const record = this.storeRecord(id)
    if (record === undefined) return false
    return isStoreReachable(record, this.servingTime.elapsedMs())
  }

  async storeHeartbeat(stats: StoreStats, report?: StoreReport): Promise<RecoveryPlan | undefined> {
    await this.reportStore(stats)
    return this.unsafeRecovery.onHeartbeat(stats.storeId, report)
  }

  async #replaceRegions(regions: readonly Region[]): Promise<void> {
    for (const region of regions) {
      const overlapping = this.#regions.scan(region.startKey, region.endKey, 0).map((state) => state.region.id)
      for (const id of [region.id, ...overlapping]) if (this.dropCachedRegion(id)) this.#regionSaver.remove(id)
      this.#regions.restore(region)
      this.#regionSaver.save(region)
    }
    await this.#regionSaver.flush()
  }

  /** Handles a store heartbeat. @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async reportStore(report: StoreHeartbeatStats): Promise<void> {
    checkArgument('report', report, isStoreStats)
    this.#checkOpen()
    this.checkBootstrapped()
    const unixMs = this.clock.unixMs()
    const servingMs = this.servingTime.elapsedMs()
    this.health.onStoreHeartbeat(this.#cluster.liveStore(report.storeId), report, unixMs, servingMs)
    this.#cluster.stores.recordHeartbeat(report, unixMs, servingMs)
    const reporting = this.storeRecords({ includeTombstones: false }).flatMap(({ meta: { id, labels }, stats }) =>
      stats !== undefined && this.isStoreReachable(id)
        ? { labels, stats, isEvicted: this.coordinator.schedulers.isEvictedAsSlow(id) }
        : [],
    )
    this.slowStores.observe(reporting, servingMs)
    if (this.progress.isDue(servingMs)) this.progress.sample(this.#checks.measureWork(this), servingMs)

    // Check all offline stores on any store's heartbeat, because a dead store sends no heartbeats itself.
    if (this.#cluster.emptyOfflineStores().length + this.#cluster.unrecordedTombstones().length > 0)
      await this.#runSerialized(() => this.#cluster.tombstoneEmptyStores())
    // A store ends its own drain, which a tombstone cannot do. After a failure, the next heartbeat tries again.
    for (const id of this.#drainedTombstones())
      await this.coordinator.schedulers.removeStore('evict-leader-scheduler', id).catch(() => {})
  }

  /** From 1 to 100, for a store whose disk is clearly slower than those of its peers. */
  slowScore({ stats }: StoreRecord): number {
    return stats === undefined ? slowScores.healthy : this.slowStores.scoreOf(stats, this.servingTime.elapsedMs())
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

  #drainedTombstones(): StoreId[] {
    return this.storeRecords({ includeTombstones: true })
      .map(({ meta }) => meta)
      .filter(({ id, state }) => state === 'tombstone' && this.coordinator.schedulers.isLeaderTransferPaused(id))
      .filter(({ labels }) => parseStoreDrain(labels) !== undefined)
      .map(({ id }) => id)
  }

  /**
   * A tombstone is final, and tells the operator that the store's data can be deleted. The region cache alone does not
   * justify that: it is saved late, so after a restart it can lack the latest peers until their leaders report.
   */
  #mayHaveUnlistedPeers(id: StoreId): boolean {
    const { stats, isDestroyed } = this.storeRecord(id)!
    if (!isDestroyed && this.isStoreReachable(id) && (stats?.regionCount ?? 0) > 0) return true
    return this.coordinator.operators.addsPeerTo(id) || !this.#regions.isFullyReported
  }

  /** @throws PD_NOT_BOOTSTRAPPED, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  async reportResolvedTs(storeId: StoreId, timestamp: Timestamp): Promise<void> {
    checkArgument('timestamp', timestamp, is.uint64)
    this.#checkOpen()
    this.checkBootstrapped()
    this.#cluster.liveStore(storeId)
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
    const storeId = report.leader.storeId.toString()
    try {
      validateRegionHeartbeat(report)
      this.#cluster.liveStore(report.leader.storeId)
      const result = this.#regions.report(report)
      if (result.needsPersist) this.#regionSaver.save(report.region)
      for (const { region } of result.removed) {
        this.#regionSaver.remove(region.id)
        this.health.onRegionRemoved(region.id)
      }
      this.health.onRegionHeartbeat(result.state, () => this.servingTime.elapsedMs())
      this.coordinator.onRegionHeartbeat(result)
      this.keyVisualizer.record(report.region, result.state, result.state.flowSeconds)
      this.#heartbeatCounter.add(1, storeId, 'report', 'ok')
      return result
    } catch (error) {
      this.#heartbeatCounter.add(1, storeId, 'report', error instanceof StaleRegionError ? 'stale' : 'err')
      throw error
    }
  }

  /**
   * Drops a region from the cache until its next heartbeat, to recover from an incorrect cache entry.
   * @returns false if the region is unknown
   */
  dropCachedRegion(id: RegionId): boolean {
    this.health.onRegionRemoved(id)
    return this.#regions.remove(id)
  }

  /** @returns false when the region is unknown or has newer buckets */
  reportBuckets(regionId: RegionId, buckets: RegionBuckets): boolean {
    return this.#regions.reportBuckets(regionId, buckets)
  }

  /**
   * The region lookup used for client routing. Unlike {@link EmbeddedPlacementDriver.regions}, it maps a key in a
   * region hole (a range without a reported region) to the region that last covered that key.
   */
  get routes(): RegionRoutes {
    return this.#regions.routes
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
    if (this.unsafeRecovery.isRunning) throw new PdRequestError('PD_UNSAFE_RECOVERY', 'unsafe recovery is running')
    if (!Number.isInteger(count) || count < 1 || count > maxSplitCount) {
      throw invalidCountError('split', count, maxSplitCount)
    }

    const cached = this.regions.byKey(region.startKey)?.region
    if (cached === undefined) throw unknownRegionError(region.id)
    if (region.epoch.version < cached.epoch.version || region.epoch.confVer < cached.epoch.confVer) {
      throw new StaleRegionError(
        region.id,
        region.epoch,
        cached.id,
        cached.epoch,
        'the split request has an older epoch',
      )
    }

    const idsPerRegion = 1 + region.peers.length
    const firstId = await this.#ids.allocate(count * idsPerRegion)
    const splitIds = Array.from({ length: count }, (_, index): SplitIds => {
      const regionId = firstId + index * idsPerRegion
      return { regionId, peerIds: region.peers.map((_, peerIndex) => regionId + 1 + peerIndex) }
    })
    this.coordinator.onSplitRequested([region.id, ...splitIds.map(({ regionId }) => regionId)])
    return splitIds
  }

  /**
   * How far PD's time, which is the physical part of timestamps, is ahead of the wall clock, in ms. The offset arises
   * when the wall clock is set back, and shrinks by 1% of the elapsed time.
   */
  get clockOffsetMs(): number {
    return this.#tso.clockOffsetMs
  }

  /** PD's time in Unix ms. Unlike a timestamp, reading it never writes to the disk. @internal */
  unixMs(): number {
    return this.#tso.unixMs()
  }

  timestamps(count: number): Promise<Timestamp> {
    return this.#tso.allocate(count)
  }

  /**
   * Synchronous fast path that allocates `count` timestamps and returns the last. It nearly always succeeds. Returns
   * `undefined` if it would have to wait for the disk or the clock; call {@link EmbeddedPlacementDriver.timestamps}
   * then.
   * @throws PD_INVALID_COUNT, ClosedError
   */
  tryTimestamps(count: number): Timestamp | undefined {
    return this.#tso.tryAllocate(count)
  }

  /**
   * Advances the TSO past `timestamp` (PD's reset-ts). Tools call it after restoring data from another cluster, whose
   * timestamps may be ahead. Resolves when the change is durable.
   * @throws PD_INVALID_TIMESTAMP if the TSO is already past `timestamp`, or if `timestamp` is more than
   * `pd-server.max-gap-reset-ts` ahead
   */
  async advanceTimestamps(timestamp: Timestamp): Promise<void> {
    this.#checkOpen()
    const aheadMs = physicalMs(timestamp) - this.#tso.unixMs()
    if (aheadMs < 0) throw invalidTimestampError(timestamp, 'the current TSO is already greater')
    if (aheadMs >= this.placement.maxResetTsGapMs) {
      throw invalidTimestampError(timestamp, 'it is further ahead than pd-server.max-gap-reset-ts allows')
    }
    await this.#tso.skipTo(physicalMs(timestamp) + 1)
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
    this.#cluster.checkBootstrapped()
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
    await this.#tso.close()
    await this.#queue.idle()
    try {
      await this.#regionSaver.flush()
      await this.keyVisualizer.close()
      if (this.#releaseStorage !== undefined) await this.#tso.releaseWindow()
    } finally {
      await this.#releaseStorage?.()
    }
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError('PD')
  }

  /**
   * Runs a metadata change on the serial queue, so that no other change can run between its validation and its durable
   * commit.
   */
  async #runSerialized<T>(job: () => Promise<T>): Promise<T> {
    this.#checkOpen()
    return this.#queue.run(job)
  }
}

function withLeader(state: RegionState | undefined): RegionWithLeader | undefined {
  return state && { region: state.region, leader: state.leader }
}
