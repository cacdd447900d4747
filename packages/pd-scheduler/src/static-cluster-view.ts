import type { RegionHeartbeat } from '@stratakv/core'
import { checkArgument, is, withDefaults } from '@stratakv/core/internal'
import { type ClusterView, noInfluence, type StoreView } from './cluster-view.ts'
import { RegionFlows } from './flow/region-flows.ts'
import { hasOnlyKnownOptions, type PdConfig, resolvePdConfig } from './pd-config.ts'
import { defaultRule } from './placement/placement-rule.ts'
import { noRegionLabels } from './placement/region-label.ts'
import { RuleIndex, ruleKey } from './placement/rule-set.ts'
import { RegionsInfo, validateRegionHeartbeat } from './regions/regions-info.ts'

/** The input of {@link createClusterView}. */
export interface ClusterDescription {
  /** Omitted fields are those of a healthy store with 512 GiB free. The load is computed from `regions`. */
  readonly stores: readonly (Pick<StoreView, 'id'> & Partial<Omit<StoreView, 'load'>>)[]
  /** The last heartbeat of each region. Omitted statistics are 0. */
  readonly regions: readonly (Pick<RegionHeartbeat, 'region' | 'leader'> & Partial<RegionHeartbeat>)[]
  readonly config?: Partial<PdConfig>
}

export const healthyStore: Omit<StoreView, 'id' | 'load'> = {
  labels: [],
  state: 'Up',
  hasReported: true,
  isBusy: false,
  capacityBytes: 2 ** 40,
  availableBytes: 2 ** 39,
  snapshotCount: 0,
  weights: { leader: 1, region: 1 },
  isStable: true,
  isLeaderRejected: false,
  isLeaderTransferPaused: false,
  isLeaderAvoided: false,
  reportedAtMs: 0,
  slowScore: 1,
  commitLatencyMs: undefined,
  loopDelayMs: undefined,
}

const idleRegion = {
  term: 0,
  bytesWritten: 0,
  keysWritten: 0,
  bytesRead: 0,
  keysRead: 0,
  approximateSizeBytes: 0,
  approximateKeyCount: 0,
}

const storeFields = Object.fromEntries(Object.keys(healthyStore).map((field) => [field, () => undefined]))
const isClusterDescription = is.object<ClusterDescription>({
  stores: is.arrayOf(is.object<Record<string, unknown>>({ id: is.integer(1), ...storeFields })),
  regions: is.arrayOf(
    is.having({
      region: is.having({ startKey: is.bytes, endKey: is.bytes, epoch: is.anyObject, peers: is.array }),
      leader: is.anyObject,
    }),
  ),
  config: is.optional(hasOnlyKnownOptions),
})

/**
 * Creates a fixed view, to run a scheduler without a PD. It has only the default placement rule, and no running
 * operators, store limits, region labels or hot regions.
 * @throws InvalidArgumentError, InvalidPdConfigError, PD_INVALID_REGION, StaleRegionError
 */
export function createClusterView(cluster: ClusterDescription): ClusterView {
  checkArgument('cluster', cluster, isClusterDescription)
  const config = resolvePdConfig(cluster.config)
  const regions = new RegionsInfo()
  for (const region of cluster.regions) {
    const heartbeat = { ...idleRegion, ...region }
    validateRegionHeartbeat(heartbeat)
    regions.report(heartbeat)
  }
  const stores = cluster.stores
    .map(({ id, ...fields }) => ({ ...withDefaults(healthyStore, fields), id, load: regions.storeLoad(id) }))
    .sort((left, right) => left.id - right.id)
  return {
    config,
    stores,
    regions,
    rules: new RuleIndex({ rules: new Map([[ruleKey('pd', 'default'), defaultRule(config)]]), groups: new Map() }),
    labels: noRegionLabels,
    flows: new RegionFlows(() => regions.count),
    store: (id) => stores.find((store) => store.id === id),
    influence: () => noInfluence,
    hasOperator: () => false,
    hasLeaderStream: () => true,
    isWithinStoreLimit: () => true,
    isRecentlySplit: () => false,
  }
}
