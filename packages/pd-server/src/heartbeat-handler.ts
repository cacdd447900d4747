import { parseStoreDrain } from '@stratakv/cluster-records'
import type { Clock, Counter, RegionHeartbeat, StoreId, Telemetry } from '@stratakv/core'
import { type RegionHeartbeatResult, StaleRegionError, validateRegionHeartbeat } from '@stratakv/pd-scheduler/internal'
import type { ClusterRegistry } from './cluster-registry.ts'
import type { HealthHistory } from './health/health-history.ts'
import type { KeyVisualizer } from './key-visualizer/key-visualizer.ts'
import type { RegionCache } from './region-cache.ts'
import type { Coordinator } from './schedule/coordinator.ts'
import type { ServingTime } from './serving-time.ts'
import type { StoreStatus } from './store-status.ts'
import type { StoreHeartbeatStats } from './stores.ts'

export interface HeartbeatHandlerDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly servingTime: ServingTime
  readonly cluster: ClusterRegistry
  readonly stores: StoreStatus
  readonly regionCache: RegionCache
  readonly health: HealthHistory
  readonly coordinator: Coordinator
  readonly keyVisualizer: KeyVisualizer
  readonly runSerialized: (job: () => Promise<void>) => Promise<void>
}

/** Passes the heartbeats of stores and regions to the components that depend on them. */
export class HeartbeatHandler {
  readonly #deps: HeartbeatHandlerDeps
  readonly #regionHeartbeats: Counter

  constructor(deps: HeartbeatHandlerDeps) {
    this.#deps = deps
    this.#regionHeartbeats = deps.telemetry.counter({
      name: 'pd_scheduler_region_heartbeat',
      help: 'Region heartbeats by leader store and outcome.',
      labels: ['store', 'type', 'status'],
    })
  }

  /** @throws PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE */
  onStore(report: StoreHeartbeatStats): void {
    const { clock, servingTime, health, cluster, stores, coordinator } = this.#deps
    const unixMs = clock.unixMs()
    const servingMs = servingTime.elapsedMs()
    health.onStoreHeartbeat(cluster.liveStore(report.storeId), report, unixMs, servingMs)
    cluster.stores.recordHeartbeat(report, unixMs, servingMs)

    const reporting = stores
      .all()
      .flatMap(({ meta: { id, labels }, stats }) =>
        stats !== undefined && stores.isReachable(id)
          ? { labels, stats, isEvicted: coordinator.schedulers.isEvictedAsSlow(id) }
          : [],
      )
    stores.slowStores.observe(reporting, servingMs)
  }

  /**
   * Turns empty offline stores into tombstones, and ends their drains. Call it after any store's heartbeat, because a
   * dead store sends none itself.
   */
  async finishRemovals(): Promise<void> {
    const { cluster, coordinator, runSerialized } = this.#deps
    if (cluster.emptyOfflineStores().length + cluster.unrecordedTombstones().length > 0)
      await runSerialized(() => cluster.tombstoneEmptyStores())
    // A store ends its own drain, which a tombstone cannot do. After a failure, the next heartbeat tries again.
    for (const id of this.#drainedTombstones())
      await coordinator.schedulers.removeStore('evict-leader-scheduler', id).catch(() => {})
  }

  #drainedTombstones(): StoreId[] {
    const { cluster, coordinator } = this.#deps
    return cluster.stores
      .all({ includeTombstones: true })
      .map(({ meta }) => meta)
      .filter(({ id, state }) => state === 'tombstone' && coordinator.schedulers.isLeaderTransferPaused(id))
      .filter(({ labels }) => parseStoreDrain(labels) !== undefined)
      .map(({ id }) => id)
  }

  /** @throws PD_INVALID_REGION, PD_STORE_NOT_FOUND, PD_STORE_TOMBSTONE, StaleRegionError */
  onRegion(report: RegionHeartbeat): RegionHeartbeatResult {
    const { cluster, regionCache, health, servingTime, coordinator, keyVisualizer } = this.#deps
    const storeId = report.leader.storeId.toString()
    try {
      validateRegionHeartbeat(report)
      cluster.liveStore(report.leader.storeId)
      const result = regionCache.report(report)
      health.onRegionHeartbeat(result.state, () => servingTime.elapsedMs())
      coordinator.onRegionHeartbeat(result)
      keyVisualizer.record(report.region, result.state, result.state.flowSeconds)
      this.#regionHeartbeats.add(1, storeId, 'report', 'ok')
      return result
    } catch (error) {
      this.#regionHeartbeats.add(1, storeId, 'report', error instanceof StaleRegionError ? 'stale' : 'err')
      throw error
    }
  }
}
