import type { Region, RegionId, StoreId, StoreMeta, StoreStats } from '@stratakv/core'
import type { PlacementRule } from '@stratakv/pd-scheduler'
import {
  countLocations,
  formatGoDuration,
  isLowOnSpace,
  matchesLabelConstraints,
  slowScores,
} from '@stratakv/pd-scheduler/internal'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'

/** A condition that also arises in normal operation is a problem only after this long. */
export const lastingMs = 30_000

/** The state of the stores at one instant, which all checks share. */
export class ClusterSurvey {
  readonly pd: EmbeddedPlacementDriver
  /** Serving time. */
  readonly nowMs: number
  /** Without tombstones. */
  readonly stores: readonly StoreRecord[]
  readonly down: readonly StoreRecord[]
  readonly up: readonly StoreRecord[]
  /** The stores that are up, and whose disk is slower than their peers', or has long been slow by any standard. */
  readonly slow: readonly StoreRecord[]
  /** For each store that is up, the regions whose peer on it has been pending or down for long. */
  readonly lagging: ReadonlyMap<StoreId, ReadonlySet<RegionId>>
  readonly #upIds: ReadonlySet<StoreId>

  constructor(pd: EmbeddedPlacementDriver) {
    this.pd = pd
    this.nowMs = pd.servingTime.elapsedMs()
    this.stores = pd.storeRecords({ includeTombstones: false })

    // A process that exits closes its stream, which shows long before its heartbeats are overdue.
    const isDown = ({ meta, stats, lastHeartbeatServingMs }: StoreRecord) =>
      !pd.isStoreReachable(meta.id) ||
      stats?.hasFailed === true ||
      pd.coordinator.streams.wasClosedAfter(meta.id, lastHeartbeatServingMs)
    this.down = this.stores.filter(isDown)
    this.up = this.stores.filter((store) => !this.down.includes(store))
    this.#upIds = new Set(idsOf(this.up))

    const isStillEvicted = (store: StoreRecord) =>
      pd.coordinator.schedulers.isEvictedAsSlow(store.meta.id) &&
      (store.stats === undefined || pd.slowScore(store) > slowScores.healthy)
    this.slow = this.up.filter(
      (store) =>
        pd.slowScore(store) >= slowScores.slow ||
        isStillEvicted(store) ||
        pd.health.durationMs(store.meta.id, 'slow') >= lastingMs,
    )
    this.lagging = new Map([...pd.health.laggingRegions(this.nowMs - lastingMs)].filter(([id]) => this.isUp(id)))
  }

  isUp(id: StoreId): boolean {
    return this.#upIds.has(id)
  }

  isSlow(id: StoreId): boolean {
    return this.slow.some(({ meta }) => meta.id === id)
  }

  /** The stores that are up, and whose latest heartbeat satisfies `isMatch`. */
  reporting(isMatch: (stats: StoreStats) => boolean): StoreId[] {
    return idsOf(this.up.filter(({ stats }) => stats !== undefined && isMatch(stats)))
  }

  /** True if other stores have reached this one since it stopped sending heartbeats. */
  isCutOffFromPd(id: StoreId): boolean {
    const store = this.down.find(({ meta }) => meta.id === id)
    if (store === undefined || store.stats?.hasFailed) return false
    const missedAtMs = (store.lastHeartbeatServingMs ?? 0) + (store.stats?.heartbeatIntervalMs ?? 0)
    return this.up.some((other) => other.stats?.probes?.[id] === true && hasProbedSince(other, missedAtMs))
  }

  /** True if PD places no more replicas on the store. */
  isLowOnSpace({ storeId, capacityBytes, availableBytes }: StoreStats): boolean {
    const load = this.pd.regions.storeLoad(storeId)
    return isLowOnSpace({ capacityBytes, availableBytes, load }, this.pd.placement.lowSpaceRatio)
  }

  /** The stores with a peer of the region that satisfy the constraints of the rule. */
  holders({ peers }: Region, rule: PlacementRule): StoreMeta[] {
    return peers
      .flatMap(({ storeId }) => this.pd.storeRecord(storeId)?.meta ?? [])
      .filter(({ state, labels }) => state !== 'tombstone' && matchesLabelConstraints(rule, labels))
  }

  /** True if some store can take a replica of the region under the rule, in addition to the `kept` ones. */
  hasTarget(region: Region, rule: PlacementRule, kept: readonly StoreMeta[]): boolean {
    return this.up.some(
      ({ meta, stats }) =>
        meta.state === 'up' &&
        region.peers.every(({ storeId }) => storeId !== meta.id) &&
        matchesLabelConstraints(rule, meta.labels) &&
        !(stats !== undefined && this.isLowOnSpace(stats)) &&
        countLocations([...kept, meta], rule) > countLocations(kept, rule),
    )
  }

  /** The number of the store's replicas that no other store can take over. */
  countImmovable(id: StoreId): number {
    const canMove = (region: Region, rule: PlacementRule) => {
      const holders = this.holders(region, rule)
      const kept = holders.filter((store) => store.id !== id)
      if (kept.length === holders.length || kept.length >= rule.count) return true
      const isColocated = countLocations(kept, rule) === countLocations(holders, rule)
      return isColocated || this.hasTarget(region, rule, kept)
    }
    return this.pd.regions
      .regionsOnStore(id)
      .filter(({ region }) => !(this.pd.rules.index.forRegion(region) ?? []).every((rule) => canMove(region, rule)))
      .length
  }

  /** Such as `store 4 (10.0.0.2:20160), store 5 (10.0.0.3:20160)`. */
  describe(ids: readonly StoreId[]): string {
    return ids.map((id) => `store ${id} (${this.pd.storeRecord(id)?.meta.address || 'unknown address'})`).join(', ')
  }
}

/** A store probes twice per heartbeat interval. This allows for the timeouts of one round. */
const probeRoundMs = 10_000

/** True if the probes in the store's latest heartbeat began after the serving time `sinceMs`. */
export function hasProbedSince({ stats, lastHeartbeatServingMs = 0 }: StoreRecord, sinceMs: number): boolean {
  return lastHeartbeatServingMs - sinceMs > (stats?.heartbeatIntervalMs ?? 0) / 2 + probeRoundMs
}

export const idsOf = (stores: readonly StoreRecord[]): StoreId[] => stores.map(({ meta }) => meta.id)

export const formatSeconds = (ms: number): string => formatGoDuration(1000 * Math.round(ms / 1000))

export const pluralize = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
