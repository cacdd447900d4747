import { type Random, randomBelow } from '@stratakv/core'
import type { RegionList } from '../region-list.ts'
import type { RegionState } from '../region-state.ts'
import type { ClusterView } from './cluster-view.ts'

/**
 * Yields each region of a list once, starting at a random position so that immovable regions cannot starve the others.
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
