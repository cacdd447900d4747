import { below, type Random } from '@stratakv/core'
import type { RegionList } from '../region-list.ts'
import type { RegionState } from '../region-state.ts'
import type { ClusterView } from './cluster-view.ts'

/**
 * Yields each region of a list once, starting at a random position so that immovable regions cannot starve the others.
 * @param maxCount maximum number of regions to visit
 */
export function* drawRegions(
  list: RegionList,
  view: ClusterView,
  random: Random,
  maxCount = list.count,
): Generator<RegionState> {
  const { count } = list
  const start = count === 0 ? 0 : below(random, count)
  for (let look = 0; look < Math.min(count, maxCount); look++) {
    const state = view.regions.byId(list.at((start + look) % count))
    if (state !== undefined) yield state
  }
}
