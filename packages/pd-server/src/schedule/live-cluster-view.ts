import type { Clock, Instant, RegionId, StoreId } from '@stratakv/core'
import {
  type ClusterView,
  type FlowStats,
  labelValue,
  type OperatorKind,
  type PdConfig,
  type RegionLabels,
  type RegionLookup,
  type RegionState,
  type StoreInfluence,
  type StoreStateName,
  type StoreView,
} from '@stratakv/pd-scheduler'
import type {
  OperatorController,
  RuleIndex,
  StoreLimits,
  StoreLimitType,
  StoreStability,
} from '@stratakv/pd-scheduler/internal'
import type { StoreRecord } from '../stores.ts'
import type { HeartbeatStreams } from './heartbeat-streams.ts'
import type { PersistOptions } from './persist-options.ts'
import type { RuleManager } from './rule-manager.ts'

/** The store lookups that {@link LiveClusterView} needs. */
export interface StoreLookup {
  /** All stores except tombstones, sorted by id. */
  all(): readonly StoreRecord[]
  get(id: StoreId): StoreRecord | undefined
  stateName(record: StoreRecord): StoreStateName
  slowScore(record: StoreRecord): number
}

export interface LiveClusterViewDeps {
  readonly clock: Clock
  readonly stores: StoreLookup
  readonly regions: RegionLookup
  readonly rules: RuleManager
  readonly labels: RegionLabels
  readonly operators: OperatorController
  readonly limits: StoreLimits
  readonly streams: HeartbeatStreams
  readonly flows: FlowStats
  readonly stability: StoreStability
  /**
   * True if one scheduler has exclusive control of leader transfers to and from the store. The owner of the view must
   * call {@link LiveClusterView.refresh} when the result changes.
   */
  isLeaderTransferPaused(id: StoreId): boolean
  /**
   * True if a scheduler keeps leaders off the store. The owner of the view must call
   * {@link LiveClusterView.refresh} when the result changes.
   */
  isLeaderAvoided(id: StoreId): boolean
  leaderWeightFactor(id: StoreId): number
}

/** Maximum number of recent splits tracked. The oldest is evicted first. */
const maxRecentSplits = 100_000

/** The {@link ClusterView} of the real cluster. Store views are cached until {@link LiveClusterView.refresh}. */
export class LiveClusterView implements ClusterView {
  readonly #deps: LiveClusterViewDeps
  readonly #settings: PersistOptions
  /**
   * Regions for which an operator has been chosen but not started, because ids for new peers are still being allocated.
   * The value is the operator's kind.
   */
  readonly #reserved = new Map<RegionId, OperatorKind>()
  readonly #splitAt = new Map<RegionId, Instant>()
  #stores: readonly StoreView[] | undefined
  /** Store views cached since the last {@link LiveClusterView.refresh}. */
  readonly #views = new Map<StoreId, StoreView>()

  constructor(deps: LiveClusterViewDeps, settings: PersistOptions) {
    this.#deps = deps
    this.#settings = settings
  }

  get config(): PdConfig {
    return this.#settings.current
  }

  get flows(): FlowStats {
    return this.#deps.flows
  }

  get regions(): RegionLookup {
    return this.#deps.regions
  }

  get rules(): RuleIndex {
    return this.#deps.rules.index
  }

  get labels(): RegionLabels {
    return this.#deps.labels
  }

  get stores(): readonly StoreView[] {
    this.#stores ??= this.#deps.stores.all().map((record) => this.#buildStoreView(record))
    return this.#stores
  }

  /** Invalidates the cached store views. Call it after any change. */
  refresh(): void {
    this.#stores = undefined
    this.#views.clear()
  }

  store(id: StoreId): StoreView | undefined {
    const cached = this.#views.get(id)
    if (cached !== undefined) return cached
    const record = this.#deps.stores.get(id)
    return record === undefined || record.meta.state === 'tombstone' ? undefined : this.#buildStoreView(record)
  }

  influence(id: StoreId): StoreInfluence {
    return this.#deps.operators.influence.forStore(id)
  }

  hasOperator(id: RegionId): boolean {
    return this.#deps.operators.running(id) !== undefined || this.#reserved.has(id)
  }

  hasLeaderStream({ leader }: RegionState): boolean {
    return leader !== undefined && this.#deps.streams.hasStream(leader.storeId)
  }

  isWithinStoreLimit(id: StoreId, limitType: StoreLimitType, sizeMiB: number): boolean {
    return this.#deps.limits.isAvailable(id, limitType, sizeMiB, this.#deps.clock.now())
  }

  isRecentlySplit(id: RegionId): boolean {
    const splitAt = this.#splitAt.get(id)
    if (splitAt === undefined) return false
    if (this.#deps.clock.now() - splitAt < this.config.splitMergeIntervalMs) return true
    this.#splitAt.delete(id)
    return false
  }

  recordSplit(ids: readonly RegionId[]): void {
    for (const id of ids) {
      this.#splitAt.delete(id)
      this.#splitAt.set(id, this.#deps.clock.now())
      const oldest = this.#splitAt.size > maxRecentSplits ? this.#splitAt.keys().next().value : undefined
      if (oldest !== undefined) this.#splitAt.delete(oldest)
    }
  }

  reserve(id: RegionId, kind: OperatorKind): void {
    this.#reserved.set(id, kind)
  }

  /** Number of operators of this kind that are running or waiting for peer ids. */
  countOf(kind: OperatorKind): number {
    let count = this.#deps.operators.countOf(kind)
    for (const reserved of this.#reserved.values()) if (reserved === kind) count++
    return count
  }

  get reservedCount(): number {
    return this.#reserved.size
  }

  release(id: RegionId): void {
    this.#reserved.delete(id)
  }

  #buildStoreView(record: StoreRecord): StoreView {
    const { meta, weights, stats, lastHeartbeatMs } = record
    const state = this.#deps.stores.stateName(record)
    // The store has closed its heartbeat stream, but has not yet reached the disconnect timeout. Treat it as
    // disconnected until its next heartbeat.
    const isDisconnected = state === 'Up' && this.#deps.streams.wasClosedAfter(meta.id, record.lastHeartbeatServingMs)
    const isLeaderRejected = this.config.rejectLeaderLabels.some(
      ({ key, value }) => labelValue(meta.labels, key) === value,
    )

    const view: StoreView = {
      id: meta.id,
      labels: meta.labels,
      state: isDisconnected ? 'Disconnected' : state,
      hasReported: stats !== undefined,
      isBusy: stats?.isBusy ?? false,
      capacityBytes: stats?.capacityBytes ?? 0,
      availableBytes: stats?.availableBytes ?? 0,
      snapshotCount: Math.max(
        stats?.sendingSnapshotCount ?? 0,
        stats?.receivingSnapshotCount ?? 0,
        stats?.applyingSnapshotCount ?? 0,
      ),
      weights: { leader: weights.leader * this.#deps.leaderWeightFactor(meta.id), region: weights.region },
      isStable: this.#deps.stability.isStable(meta.id, this.#deps.clock.now()),
      isLeaderRejected,
      isLeaderTransferPaused: this.#deps.isLeaderTransferPaused(meta.id) || isLeaderRejected,
      isLeaderAvoided: this.#deps.isLeaderAvoided(meta.id),
      reportedAtMs: lastHeartbeatMs,
      slowScore: this.#deps.stores.slowScore(record),
      commitLatencyMs: stats?.commitLatencyMs,
      loopDelayMs: stats?.loopDelayMs,
      load: this.#deps.regions.storeLoad(meta.id),
    }
    this.#views.set(meta.id, view)
    return view
  }
}
