import type { RegionState } from '../../region-state.ts'
import type { ClusterView } from '../cluster-view.ts'

/** Most regions that are returned for each kind of traffic. */
const maxCount = 1000

/** The regions with the most traffic, by bytes: those that are written to, then those that are read. Each is there once. */
export function hottestRegions(view: ClusterView): RegionState[] {
  const { hotRegionCacheHitsThreshold } = view.config
  const hot = (['write', 'read'] as const).flatMap((kind) =>
    view.flows
      .hot(kind, hotRegionCacheHitsThreshold)
      .sort((left, right) => right.flow.bytes - left.flow.bytes)
      .slice(0, maxCount),
  )
  return [...new Set(hot.map(({ regionId }) => regionId))]
    .map((id) => view.regions.byId(id))
    .filter((state) => state !== undefined)
}
