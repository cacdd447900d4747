import { type Random, randomBelow } from '@stratakv/core'
import type { ClusterView } from './cluster-view.ts'
import type { RegionList } from './regions/region-list.ts'
import type { RegionState } from './regions/region-state.ts'

/**
 * Yields each region of a list once, from a random position, so that unschedulable regions cannot starve the others.
 * @param maxCount maximum number of regions to visit
 */
export function* sampleRegions(
  list: RegionList,
  view: ClusterView,
  random: Random,
  maxCount = list.count,
): Generator<RegionState> {
  const { count } = list
  const start = count === 0 ? 0 : randomBelow(random, count)
  for (let offset = 0; offset < Math.min(count, maxCount); offset++) {
    const state = view.regions.byId(list.at((start + offset) % count))
    if (state !== undefined) yield state
  }
}
