import {
  type Clock,
  ClosedError,
  type Counter,
  compareBytes,
  type PlacementDriver,
  type Random,
  type Region,
  type RegionId,
  randomFraction,
  type Telemetry,
} from '@stratakv/core'
import { assert, toHex } from '@stratakv/core/internal'
import { type CallScope, throwIfFinal } from './call-scope.ts'
import { CallAbortedError, RouteUnknownError } from './errors.ts'
import type { RegionRoute } from './region-route.ts'

export interface RegionCacheDeps {
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  /** Creates the cache entry for a region. */
  readonly createRoute: (region: Region, leader: Region['peers'][number] | undefined) => RegionRoute
}

/** How many region routes a client caches, and for how long. */
export interface RegionCacheOptions {
  /** Maximum number of cached regions. At the limit, the region that was loaded first is evicted. Default: 100,000. */
  readonly maxRegions: number
  /** A region that has not been used for this many milliseconds is reloaded. Default: 600,000. */
  readonly maxIdleMs: number
  /**
   * Maximum random jitter added to `maxIdleMs`, so that regions loaded together do not expire together. Default:
   * 60,000.
   */
  readonly idleJitterMs: number
}

/**
 * `maxIdleMs` and `idleJitterMs` match client-go (`internal/locate/region_cache.go`). 100,000 regions correspond to a
 * large cluster and use about 50 MB.
 */
export const defaultRegionCacheOptions: RegionCacheOptions = {
  maxRegions: 100_000,
  maxIdleMs: 600_000,
  idleJitterMs: 60_000,
}

/** Maximum number of regions fetched per request when many keys are looked up. */
const maxRangeLoadCount = 128

interface InFlightLoad {
  readonly key: Uint8Array
  readonly promise: Promise<RegionRoute | undefined>
}

/**
 * The client's region cache, indexed by key and by ID. Entries never overlap: of two overlapping regions, the one with
 * the newer epoch is kept.
 */
export class RegionCache {
  readonly #deps: RegionCacheDeps
  readonly #options: RegionCacheOptions
  /** Sorted by start key. */
  readonly #sorted: RegionRoute[] = []
  /** In insertion order, so the first entry is the oldest. */
  readonly #byId = new Map<RegionId, RegionRoute>()
  readonly #loads: InFlightLoad[] = []
  readonly #operations: Counter

  constructor(deps: RegionCacheDeps, options: RegionCacheOptions) {
    this.#deps = deps
    this.#options = options
    this.#operations = deps.telemetry.counter({
      name: 'tikv_client_region_cache_operations_total',
      help: 'Region cache operations: lookups in PD and evictions.',
      labels: ['type', 'result'],
    })
  }

  get count(): number {
    return this.#sorted.length
  }

  /**
   * Returns the cached region that contains `key`, or `undefined` if there is none or it has expired. `key` must be
   * encoded like the region boundaries.
   */
  peek(key: Uint8Array): RegionRoute | undefined {
    const route = this.#sorted[this.#floorIndex(key)]
    if (route === undefined || !endsAfter(route, key)) return undefined
    const now = this.#deps.clock.now()
    if (now > route.expiresAt) {
      this.invalidate(route)
      return undefined
    }
    // Extend the expiry only occasionally, because generating the random jitter costs more than the cache lookup.
    if (route.expiresAt - now < this.#options.maxIdleMs) route.expiresAt = this.#computeExpiry(now)
    return route
  }

  byId(id: RegionId): RegionRoute | undefined {
    return this.#byId.get(id)
  }

  /**
   * Loads the region of `key` from PD. If an in-flight lookup may return the same region, waits for that lookup first.
   *
   * @throws BackoffExhaustedError, CallAbortedError
   */
  async load(scope: CallScope, key: Uint8Array): Promise<RegionRoute> {
    for (;;) {
      scope.throwIfAborted()
      const cached = this.peek(key)
      if (cached !== undefined) return cached
      const inFlight = this.#loads.find((load) => this.#inSameGap(load.key, key))
      try {
        const route = await scope.withinBudget(inFlight?.promise ?? this.#fetch(key))
        // `route` may not have been cached, if its epoch is older than that of an overlapping cached region. It is
        // still safe to use for this call: if it is stale, the store responds with a region error.
        if (route !== undefined && contains(route, key)) return route
        if (inFlight !== undefined) continue
      } catch (error) {
        throwIfFinal(error)
        await scope.backoff('pd-rpc', new RouteUnknownError(`region of key ${toHex(key)}`, { cause: error }))
        continue
      }
      await scope.backoff('region-miss', new RouteUnknownError(`region of key ${toHex(key)}`))
    }
  }

  /**
   * Prefetches the regions in `[start, end)`, or as many as fit in one response. An empty `end` is unbounded. Regions
   * that are still missing are loaded individually on demand.
   */
  async loadRange(scope: CallScope, start: Uint8Array, end: Uint8Array): Promise<void> {
    let routes: Awaited<ReturnType<PlacementDriver['regionsInRange']>>
    try {
      routes = await scope.withinBudget(this.#deps.placementDriver.regionsInRange(start, end, maxRangeLoadCount))
    } catch (error) {
      if (error instanceof ClosedError || error instanceof CallAbortedError) throw error
      // Ignore the error. If it persists, the individual loads hit it again and back off.
      this.#operations.add(1, 'scan_regions', 'err')
      return
    }
    this.#operations.add(1, 'scan_regions', 'ok')
    for (const { region, leader } of routes) this.insert(this.#deps.createRoute(region, leader))
  }

  /** Caches a region unless a newer one is known. Returns the cached entry, or `route` if it was not cached. */
  insert(route: RegionRoute): RegionRoute {
    const cached = this.#byId.get(route.id)
    if (cached !== undefined && hasOlderEpoch(route, cached)) return route
    if (cached !== undefined && hasSameEpoch(route, cached)) {
      // Keep the cached entry: its leader may come from a store's response, which is more current than PD's view.
      cached.expiresAt = this.#computeExpiry(this.#deps.clock.now())
      return cached
    }

    const floorIndex = this.#floorIndex(route.startKey)
    let first = floorIndex >= 0 && endsAfter(this.#sorted[floorIndex]!, route.startKey) ? floorIndex : floorIndex + 1
    let end = first
    while (end < this.#sorted.length && startsBefore(this.#sorted[end]!, route.endKey)) {
      const other = this.#sorted[end]!
      if (other.id !== route.id && other.epoch.version > route.epoch.version) return route
      end++
    }

    for (const overlapped of this.#sorted.splice(first, end - first)) this.#unindex(overlapped)
    if (this.#byId.get(route.id) !== undefined) {
      // The region has moved to a range that does not overlap its old one.
      this.invalidate(this.#byId.get(route.id)!)
      first = this.#floorIndex(route.startKey) + 1
    }

    this.#sorted.splice(first, 0, route)
    this.#byId.set(route.id, route)
    route.expiresAt = this.#computeExpiry(this.#deps.clock.now())
    if (this.#sorted.length > this.#options.maxRegions) this.#evict()
    return route
  }

  /** Drops a region. It is loaded again before its next use. */
  invalidate(route: RegionRoute): void {
    if (this.#byId.get(route.id) !== route) {
      route.isCurrent = false
      return
    }
    const index = this.#floorIndex(route.startKey)
    assert(this.#sorted[index] === route, 'a region indexed by ID must also be indexed by key')
    this.#sorted.splice(index, 1)
    this.#unindex(route)
  }

  #unindex(route: RegionRoute): void {
    route.isCurrent = false
    this.#byId.delete(route.id)
  }

  #evict(): void {
    for (const oldest of this.#byId.values()) {
      this.#operations.add(1, 'evict', 'ok')
      this.invalidate(oldest)
      return
    }
  }

  #computeExpiry(now: number): number {
    return now + this.#options.maxIdleMs + randomFraction(this.#deps.random) * this.#options.idleJitterMs
  }

  /** Index of the last entry that starts at or before `key`; -1 when there is none. */
  #floorIndex(key: Uint8Array): number {
    let low = 0
    let high = this.#sorted.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareBytes(this.#sorted[middle]!.startKey, key) <= 0) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /** For two uncached keys: true if no cached region is between them, so that they may be in the same region. */
  #inSameGap(left: Uint8Array, right: Uint8Array): boolean {
    return this.#floorIndex(left) === this.#floorIndex(right)
  }

  #fetch(key: Uint8Array): Promise<RegionRoute | undefined> {
    const load: InFlightLoad = {
      key,
      promise: this.#deps.placementDriver
        .regionByKey(key)
        .then(
          (found) => {
            this.#operations.add(1, 'get_region_when_miss', 'ok')
            return found && this.insert(this.#deps.createRoute(found.region, found.leader))
          },
          (error) => {
            this.#operations.add(1, 'get_region_when_miss', 'err')
            throw error
          },
        )
        .finally(() => this.#loads.splice(this.#loads.indexOf(load), 1)),
    }
    this.#loads.push(load)
    return load.promise
  }
}

function endsAfter(region: Region, key: Uint8Array): boolean {
  return region.endKey.length === 0 || compareBytes(key, region.endKey) < 0
}

function startsBefore(region: Region, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(region.startKey, end) < 0
}

function contains(region: Region, key: Uint8Array): boolean {
  return compareBytes(region.startKey, key) <= 0 && endsAfter(region, key)
}

function hasSameEpoch(left: Region, right: Region): boolean {
  return left.epoch.version === right.epoch.version && left.epoch.confVer === right.epoch.confVer
}

function hasOlderEpoch(region: Region, other: Region): boolean {
  return region.epoch.version < other.epoch.version || region.epoch.confVer < other.epoch.confVer
}
