import {
  compareBytes,
  equalBytes,
  MiB,
  type Region,
  type RegionHeartbeat,
  type RegionId,
  type StoreId,
} from '@stratakv/core'
import { StaleRegionError } from '../errors.ts'
import { countQueries } from '../flow/region-flows.ts'
import { SchedulingError } from '../scheduling-error.ts'
import { FallbackRegionRoutes, type RegionRoutes } from './fallback-region-routes.ts'
import { type RegionList, RegionSet } from './region-list.ts'
import type { RegionBuckets, RegionState } from './region-state.ts'
import { RegionTree } from './region-tree.ts'

/** A store's regions and leaders, according to the latest heartbeats. */
export interface StoreLoad {
  readonly regionCount: number
  readonly regionSizeMiB: number
  readonly leaderCount: number
  readonly leaderSizeMiB: number
  readonly pendingPeerCount: number
}

export interface RegionHeartbeatResult {
  readonly state: RegionState
  /** Other regions that were removed because the reported one overlaps them. */
  readonly removed: readonly RegionState[]
  /** True if the region is new, or its epoch or peer count has changed. Leader and statistics are not persisted. */
  readonly needsPersist: boolean
}

/** Flow counters at or above this value are treated as invalid: they are negative numbers that have wrapped around. */
const maxFlow = 2 ** 50

/** Read access to the region cache, by key and by id. */
export interface RegionLookup {
  readonly count: number
  byId(id: RegionId): RegionState | undefined
  /** The region that holds `key`. */
  byKey(key: Uint8Array): RegionState | undefined
  /** The region before the one that holds `key`; `undefined` also when there is a gap between the two. */
  previousByKey(key: Uint8Array): RegionState | undefined
  /** Regions that overlap `[start, end)`. An empty `end` is unbounded, and a `limit` of 0 means no limit. */
  scan(start: Uint8Array, end: Uint8Array, limit: number): RegionState[]
  /** All regions that have a peer on the store, in key order. Scans every region. */
  regionsOnStore(id: StoreId): RegionState[]
  storeLoad(id: StoreId): StoreLoad
  /** Regions whose leader is on the store. */
  leadersOn(id: StoreId): RegionList
  /** Regions that have a non-leader peer on the store. */
  followersOn(id: StoreId): RegionList
}

/** The in-memory region cache: a mutable {@link RegionLookup}. */
export class RegionsInfo implements RegionLookup {
  readonly #tree = new RegionTree<RegionState>()
  readonly #byId = new Map<RegionId, RegionState>()
  readonly #fallbackRoutes = new FallbackRegionRoutes(this.#tree, this.#byId)
  readonly #loads = new Map<StoreId, Mutable<StoreLoad>>()
  readonly #leaders = new Map<StoreId, RegionSet>()
  readonly #followers = new Map<StoreId, RegionSet>()

  get count(): number {
    return this.#tree.count
  }

  /** True if the regions cover all keys, and each comes from a heartbeat and not from disk. Scans every region. */
  get isFullyReported(): boolean {
    let next: Uint8Array = emptyKey
    for (const { region, leader } of this.scan(emptyKey, emptyKey, 0)) {
      if (leader === undefined || !equalBytes(region.startKey, next)) return false
      next = region.endKey
    }
    return this.count > 0 && next.length === 0
  }

  /** The regions used for client routing. Keys in a region hole fall back to the region that last covered them. */
  get routes(): RegionRoutes {
    return this.#fallbackRoutes
  }

  byId(id: RegionId): RegionState | undefined {
    return this.#byId.get(id)
  }

  byKey(key: Uint8Array): RegionState | undefined {
    return this.#tree.find(key)
  }

  previousByKey(key: Uint8Array): RegionState | undefined {
    return this.#tree.findPrevious(key)
  }

  scan(start: Uint8Array, end: Uint8Array, limit: number): RegionState[] {
    return this.#tree.scan(start, end, limit)
  }

  regionsOnStore(id: StoreId): RegionState[] {
    return this.scan(emptyKey, emptyKey, 0).filter(({ region }) => region.peers.some(({ storeId }) => storeId === id))
  }

  storeLoad(id: StoreId): StoreLoad {
    return this.#loads.get(id) ?? emptyLoad
  }

  leadersOn(id: StoreId): RegionList {
    return this.#leaders.get(id) ?? emptyRegionSet
  }

  followersOn(id: StoreId): RegionList {
    return this.#followers.get(id) ?? emptyRegionSet
  }

  /**
   * Adds a persisted region, which has no leader or statistics. It is ignored if it overlaps a region with a newer
   * version.
   */
  restore(region: Region): void {
    if (
      this.#tree.scan(region.startKey, region.endKey, 0).some((old) => old.region.epoch.version > region.epoch.version)
    )
      return
    this.#put({ ...initialRegionState, region })
  }

  /**
   * Applies a heartbeat that has passed {@link validateRegionHeartbeat}.
   * @throws StaleRegionError, in which case nothing is changed
   */
  report(report: RegionHeartbeat): RegionHeartbeatResult {
    const { region } = report
    const cached = this.#byId.get(region.id)
    this.#checkNotStale(report, cached)

    const state: RegionState = {
      region,
      leader: report.leader,
      term: report.term,
      downPeers: report.downPeers ?? [],
      pendingPeers: report.pendingPeers ?? [],
      flowSeconds: Math.max(0, (report.intervalEnd ?? 0) - (report.intervalStart ?? 0)),
      bytesWritten: sanitizeFlow(report.bytesWritten),
      keysWritten: sanitizeFlow(report.keysWritten),
      bytesRead: sanitizeFlow(report.bytesRead),
      keysRead: sanitizeFlow(report.keysRead),
      readQueries: sanitizeFlow(countQueries(report.queries, 'read')),
      writeQueries: sanitizeFlow(countQueries(report.queries, 'write')),
      ...resolveApproximateSize(report, cached),
      buckets: cached?.buckets,
    }

    return {
      state,
      removed: this.#put(state),
      needsPersist: cached === undefined || regionChanged(cached.region, region),
    }
  }

  /**
   * Removes a region from the cache until its next heartbeat. Clients are still routed to it.
   * @returns false if the region is unknown
   */
  remove(id: RegionId): boolean {
    const cached = this.#byId.get(id)
    if (cached === undefined) return false
    this.#tree.remove(cached)
    this.#byId.delete(id)
    this.#updateStoreLoads(cached, -1)
    this.#fallbackRoutes.onRegionsReplaced(cached.region, [cached])
    return true
  }

  /**
   * Updates a region's buckets if they are newer than the cached buckets.
   * @returns false if the region is unknown or the buckets are stale
   */
  reportBuckets(id: RegionId, buckets: RegionBuckets): boolean {
    const cached = this.#byId.get(id)
    if (cached === undefined || (cached.buckets !== undefined && cached.buckets.version >= buckets.version))
      return false
    this.#put({ ...cached, buckets })
    return true
  }

  #checkNotStale(report: RegionHeartbeat, cached: RegionState | undefined): void {
    const { region, term } = report
    // Unsafe recovery creates regions whose epoch restarts at version 1 and conf_ver 1, so skip the staleness checks
    // for that epoch. The bootstrap region has the same epoch but must still be checked; it is the one that covers
    // the whole key space.
    const isWholeKeySpace = region.startKey.length === 0 && region.endKey.length === 0
    if (region.epoch.version === 1 && region.epoch.confVer === 1 && !isWholeKeySpace) return
    const staleError = (newer: RegionState, reason: string) =>
      new StaleRegionError(region.id, region.epoch, newer.region.id, newer.region.epoch, reason)
    for (const other of this.#tree.scan(region.startKey, region.endKey, 0)) {
      if (other.region.epoch.version > region.epoch.version)
        throw staleError(other, 'an overlapping region has a newer version')
    }
    if (cached === undefined) return
    if (cached.region.epoch.version > region.epoch.version) throw staleError(cached, 'its version decreased')
    if (cached.region.epoch.confVer > region.epoch.confVer) throw staleError(cached, 'its conf_ver decreased')
    if (term > 0 && term < cached.term) throw staleError(cached, `its term decreased from ${cached.term} to ${term}`)
  }

  #put(state: RegionState): RegionState[] {
    const cached = this.#byId.get(state.region.id)
    if (cached !== undefined) {
      this.#tree.remove(cached)
      this.#updateStoreLoads(cached, -1)
    }
    const removed = this.#tree.replace(state)
    for (const old of removed) {
      this.#byId.delete(old.region.id)
      this.#updateStoreLoads(old, -1)
    }
    this.#byId.set(state.region.id, state)
    this.#updateStoreLoads(state, 1)
    const hasRangeChanged = cached !== undefined && !isSameRange(cached.region, state.region)
    this.#fallbackRoutes.onRegionsReplaced(state.region, hasRangeChanged ? [cached, ...removed] : removed)
    return removed
  }

  #updateStoreLoads(state: RegionState, sign: 1 | -1): void {
    for (const { storeId } of state.region.peers) {
      const load = this.#mutableLoad(storeId)
      load.regionCount += sign
      load.regionSizeMiB += sign * state.approximateSizeMiB
      const lists = state.leader?.storeId === storeId ? this.#leaders : this.#followers
      let list = lists.get(storeId)
      if (list === undefined) {
        list = new RegionSet()
        lists.set(storeId, list)
      }
      if (sign > 0) list.add(state.region.id)
      else list.delete(state.region.id)
    }
    if (state.leader !== undefined) {
      const load = this.#mutableLoad(state.leader.storeId)
      load.leaderCount += sign
      load.leaderSizeMiB += sign * state.approximateSizeMiB
    }
    for (const { storeId } of state.pendingPeers) this.#mutableLoad(storeId).pendingPeerCount += sign
  }

  #mutableLoad(id: StoreId): Mutable<StoreLoad> {
    let load = this.#loads.get(id)
    if (load === undefined) {
      load = { ...emptyLoad }
      this.#loads.set(id, load)
    }
    return load
  }
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] }

const emptyKey = new Uint8Array(0)
const emptyRegionSet = new RegionSet()
const emptyLoad: StoreLoad = { regionCount: 0, regionSizeMiB: 0, leaderCount: 0, leaderSizeMiB: 0, pendingPeerCount: 0 }
const initialRegionState: Omit<RegionState, 'region'> = {
  leader: undefined,
  term: 0,
  downPeers: [],
  pendingPeers: [],
  flowSeconds: 0,
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  approximateSizeMiB: 0,
  approximateKeyCount: 0,
  buckets: undefined,
}

/** @throws PD_INVALID_REGION if the heartbeat is malformed */
export function validateRegionHeartbeat({ region, leader }: RegionHeartbeat): void {
  const check = (condition: boolean, reason: string) => {
    if (!condition) throw new SchedulingError('PD_INVALID_REGION', `invalid region ${region.id}: ${reason}`)
  }
  check(region.id > 0, 'the region id is zero')
  check(region.peers.length > 0, 'the region has no peers')
  check(leader.id > 0, 'the region has no leader')
  check(
    region.endKey.length === 0 || compareBytes(region.startKey, region.endKey) < 0,
    'the key range of the region is empty',
  )
}

function sanitizeFlow(flow: number): number {
  return flow >= maxFlow ? 0 : flow
}

/**
 * Determines the approximate size and key count from a heartbeat. A store that has scanned the region reports both
 * values. A new leader only estimates the size from disk usage, and reports zero keys. Such an estimate replaces cached
 * values from a scan only if the region has split or merged since that scan. A missing size (0) never replaces the
 * cached values. An empty region counts as 1 MiB.
 */
function resolveApproximateSize(
  { region, approximateSizeBytes, approximateKeyCount }: RegionHeartbeat,
  cached: RegionState | undefined,
): Pick<RegionState, 'approximateSizeMiB' | 'approximateKeyCount'> {
  const isEstimate = approximateKeyCount === 0 && approximateSizeBytes >= MiB(1)
  const wasScanned = cached !== undefined && cached.approximateKeyCount > 0
  const isSameVersion = cached?.region.epoch.version === region.epoch.version
  if (cached !== undefined && (approximateSizeBytes === 0 || (isEstimate && wasScanned && isSameVersion))) {
    const { approximateSizeMiB, approximateKeyCount } = cached
    return { approximateSizeMiB: Math.max(1, approximateSizeMiB), approximateKeyCount }
  }
  return { approximateSizeMiB: Math.max(1, Math.floor(approximateSizeBytes / MiB(1))), approximateKeyCount }
}

function isSameRange(left: Region, right: Region): boolean {
  return equalBytes(left.startKey, right.startKey) && equalBytes(left.endKey, right.endKey)
}

function regionChanged(cached: Region, region: Region): boolean {
  return (
    region.epoch.version !== cached.epoch.version ||
    region.epoch.confVer !== cached.epoch.confVer ||
    region.peers.length !== cached.peers.length
  )
}
