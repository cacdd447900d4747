import type { ClusterView } from '../cluster-view.ts'
import type { RegionState } from '../regions/region-state.ts'

/** Maximum number of regions returned per flow kind. */
const maxCount = 1000

/** The hottest regions by bytes, without duplicates: write-hot regions first, then read-hot ones. */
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
