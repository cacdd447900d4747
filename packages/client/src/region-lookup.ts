import { compareBytes, type MaybePromise, type Region } from '@stratakv/core'
import { keyAfter } from './bytes.ts'
import type { CallScope } from './call-scope.ts'
import type { RegionCache } from './region-cache.ts'
import type { RegionGroup } from './region-requests.ts'
import type { RegionRoute } from './region-route.ts'

/** Finds the regions of keys. Unknown regions are loaded into the cache. */
export class RegionLookup {
  readonly #cache: RegionCache

  constructor(cache: RegionCache) {
    this.#cache = cache
  }

  locate(scope: CallScope, key: Uint8Array): MaybePromise<RegionRoute> {
    return this.#cache.peek(key) ?? this.#cache.load(scope, key)
  }

  /** Like `locate`, but on a cache miss also prefetches the following regions up to `end`. */
  locateWithPrefetch(scope: CallScope, key: Uint8Array, end: Uint8Array): MaybePromise<RegionRoute> {
    return (
      this.#cache.peek(key) ?? this.#cache.loadRange(scope, key, end).then(async () => await this.locate(scope, key))
    )
  }

  async locateBefore(scope: CallScope, end: Uint8Array): Promise<RegionRoute> {
    // In general, `end` has no immediate predecessor, so start from a key slightly less than `end`. In the rare case
    // that a region ends between that key and `end`, the loop advances to the following regions.
    let region = await this.locate(scope, keyJustBefore(end))
    while (region.endKey.length > 0 && (end.length === 0 || compareBytes(region.endKey, end) < 0)) {
      region = await this.locate(scope, region.endKey)
    }
    return region
  }

  groupByRegion(scope: CallScope, keys: readonly Uint8Array[]): MaybePromise<readonly RegionGroup[]> {
    const routes = this.#peekAll(keys)
    return routes === undefined ? this.#locateAll(scope, keys).then(groupRoutesByRegion) : groupRoutesByRegion(routes)
  }

  #peekAll(keys: readonly Uint8Array[]): readonly RegionRoute[] | undefined {
    const routes: RegionRoute[] = []
    for (const key of keys) {
      const route = this.#cache.peek(key)
      if (route === undefined) return undefined
      routes.push(route)
    }
    return routes
  }

  async #locateAll(scope: CallScope, keys: readonly Uint8Array[]): Promise<readonly RegionRoute[]> {
    const stillMissing = () => keys.filter((key) => this.#cache.peek(key) === undefined).sort(compareBytes)
    let missing = stillMissing()
    while (missing.length > 1) {
      await this.#cache.loadRange(scope, missing[0]!, keyAfter(missing[missing.length - 1]!))
      const previousMissingCount = missing.length
      missing = stillMissing()
      // The request loaded nothing, so fall back to loading the regions individually, with backoff.
      if (missing.length === previousMissingCount) break
    }
    const routes: RegionRoute[] = []
    for (const key of keys) routes.push(await this.locate(scope, key))
    return routes
  }
}

function groupRoutesByRegion(routes: readonly RegionRoute[]): readonly RegionGroup[] {
  const groups = new Map<Region, number[]>()
  for (const [index, region] of routes.entries()) {
    const indexes = groups.get(region)
    if (indexes === undefined) groups.set(region, [index])
    else indexes.push(index)
  }
  return [...groups].map(([region, indexes]) => ({ region, indexes }))
}

/** Number of 0xff bytes that {@link keyJustBefore} appends, roughly the length of a typical key. */
const paddingBytes = 16

/** Returns a key slightly less than `end`. If `end` ends with a zero byte, the result is its immediate predecessor. */
function keyJustBefore(end: Uint8Array): Uint8Array {
  if (end.length === 0) return new Uint8Array(paddingBytes).fill(0xff)
  const lastByte = end[end.length - 1]!
  if (lastByte === 0) return end.subarray(0, end.length - 1)
  const before = new Uint8Array(end.length + paddingBytes).fill(0xff)
  before.set(end)
  before[end.length - 1] = lastByte - 1
  return before
}
