import { emptyBytes, type Region, type RegionId, type StoreId, type StoreMeta, type StoreStats } from '@stratakv/core'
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
  /** The stores that fail together, because they have the same `host` label or run with the same PD member. */
  readonly nodes: readonly (readonly StoreId[])[]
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
    this.nodes = groupByNode(this.stores)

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

  /**
   * One machine is a valid setup, although it cannot have `max-replicas` replicas. Equal labels alone do not make stores one
   * machine, because they may have been copied.
   */
  get isSingleMachine(): boolean {
    const metas = this.stores.map(({ meta }) => meta)
    return this.nodes.length <= 1 && countMachines(this.stores) <= 1 && countLocations(metas, this.pd.placement) <= 1
  }

  /** False just after a store has joined, because PD needs a moment to give it replicas. */
  get isSettled(): boolean {
    return this.nowMs - this.pd.health.lastJoinMs >= lastingMs
  }

  /** Spares a healthy cluster the scan of all regions, which each `/ready` probe would otherwise cause. */
  get hasOnlyHealthyReplicas(): boolean {
    const { pd, up, down, lagging } = this
    const [rule, ...otherRules] = pd.rules.index.forRegion({ startKey: emptyBytes, endKey: emptyBytes }) ?? []
    if (rule === undefined || otherRules.length + rule.constraints.length + down.length + lagging.size > 0) return false

    const loads = up.map(({ meta }) => pd.regions.storeLoad(meta.id))
    const sum = (field: 'regionCount' | 'leaderCount' | 'pendingPeerCount') =>
      loads.reduce((total, load) => total + load[field], 0)
    const metas = up.map(({ meta }) => meta)
    const wantedCount = this.isSingleMachine ? 1 : rule.count
    return (
      sum('leaderCount') === pd.regions.count &&
      sum('regionCount') === wantedCount * pd.regions.count &&
      sum('pendingPeerCount') === 0 &&
      countLocations(metas, rule) >= wantedCount &&
      pd
        .storeRecords({ includeTombstones: true })
        .every(({ meta }) => this.isUp(meta.id) || pd.regions.storeLoad(meta.id).regionCount === 0)
    )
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

function groupByNode(stores: readonly StoreRecord[]): StoreId[][] {
  const hostOf = ({ meta }: StoreRecord) => meta.labels.find(({ key }) => key === 'host')?.value
  const sharesNode = (left: StoreRecord, right: StoreRecord) =>
    (hostOf(left) !== undefined && hostOf(left) === hostOf(right)) ||
    (left.stats?.pdMemberId !== undefined && left.stats.pdMemberId === right.stats?.pdMemberId)
  let nodes: StoreRecord[][] = []
  for (const store of stores) {
    const joined = nodes.filter((node) => node.some((other) => sharesNode(store, other)))
    nodes = [...nodes.filter((node) => !joined.includes(node)), [...joined.flat(), store]]
  }
  return nodes.map(idsOf)
}

/** The fewest machines that these stores can be on, whatever their labels say: each has its own address and PD member. */
export function countMachines(stores: readonly StoreRecord[]): number {
  const memberIds = stores.flatMap(({ stats }) => stats?.pdMemberId ?? [])
  return Math.max(countHosts(stores), new Set(memberIds).size)
}

/** The number of different hosts in the stores' addresses. */
export function countHosts(stores: readonly StoreRecord[]): number {
  return new Set(stores.flatMap(({ meta }) => /^(.+):[1-9]\d*$/.exec(meta.address)?.[1] ?? [])).size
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
