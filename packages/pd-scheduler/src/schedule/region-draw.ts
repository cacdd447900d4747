import { below, type Random } from '@stratakv/core'
import type { RegionList } from '../region-list.ts'
import type { RegionState } from '../region-state.ts'
import type { ClusterView } from './cluster-view.ts'

/**
 * The regions of a list, each once. The first one is drawn by lot, so that regions that cannot move do not hide the others for ever.
 * @param maxCount most regions to look at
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
