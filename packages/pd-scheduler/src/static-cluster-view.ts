import { compareBytes, InvalidArgumentError, type RegionId, type StoreId } from '@stratakv/core'
import { checkArgument, withDefaults } from '@stratakv/core/internal'
import { type ClusterDescription, clusterDescriptionCheck } from './cluster-description.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'
import { steadyFlows } from './flow/region-flows.ts'
import { OperatorInfluence, type PendingChanges } from './operator-influence.ts'
import { type OperatorPlan, storesNeedingPeers } from './operator-plan.ts'
import { peerOn } from './operator-step.ts'
import { checkRelatedOptions, type PdConfig, resolvePdConfig } from './pd-config.ts'
import { defaultRule, labelValue, type PlacementRule } from './placement/placement-rule.ts'
import { noRegionLabels } from './placement/region-label.ts'
import { RuleIndex, ruleKey } from './placement/rule-set.ts'
import { storeIds } from './region-health.ts'
import { RegionsInfo, validateRegionHeartbeat } from './regions/regions-info.ts'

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

/**
 * Creates a fixed view of a cluster, to run schedulers and checkers without a PD.
 *
 * The view has no store limits and no region labels. It and its plans refer to the objects of the description, so do not
 * modify those: create a new view when the cluster has changed.
 * @throws InvalidArgumentError, InvalidPdConfigError, PD_INVALID_REGION, PD_RULE_COVERAGE
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { emptyBytes, type Peer } from '@stratakv/core'
 * import { createClusterView } from '@stratakv/pd-scheduler'
 *
 * const stores = [{ id: 1 }, { id: 2 }, { id: 3 }]
 * const peers = stores.map(({ id }): Peer => ({ id, storeId: id, role: 'voter' }))
 * const epoch = { version: 1, confVer: 1 }
 * const region = { id: 10, startKey: emptyBytes, endKey: emptyBytes, epoch, peers }
 * const view = createClusterView({ stores, regions: [{ region, leader: peers[0]! }] })
 * assert.deepEqual(view.stores.map(({ load }) => load.leaderCount), [1, 0, 0])
 * ```
 */
export function createClusterView(cluster: ClusterDescription): ClusterView {
  checkArgument('cluster', cluster, clusterDescriptionCheck)
  const config = resolvePdConfig(cluster.config)
  checkRelatedOptions(config)
  const regions = indexRegions(cluster)
  const stores = indexStores(cluster, config, regions)

  const influence = new OperatorInfluence()
  const runningIds = new Set<RegionId>()
  for (const [index, plan] of (cluster.running ?? []).entries()) {
    const { id } = plan.state.region
    const state = regions.byId(id)
    if (state === undefined) throw invalid(`running[${index}]`, `is for region ${id}, which is not in the cluster`)
    if (runningIds.has(id)) throw invalid(`running[${index}]`, `is the second plan for region ${id}`)
    runningIds.add(id)
    influence.put(pendingChangesOf({ ...plan, state }))
  }

  return {
    config,
    stores: [...stores.values()].sort((left, right) => left.id - right.id),
    regions,
    rules: indexRules(cluster, config),
    labels: noRegionLabels,
    flows: steadyFlows(cluster.regions.map(({ region }) => regions.byId(region.id)!)),
    store: (id) => stores.get(id),
    influence: (id) => influence.forStore(id),
    hasOperator: (id) => runningIds.has(id),
    hasLeaderStream: () => true,
    isWithinStoreLimit: () => true,
    isRecentlySplit: () => false,
  }
}

function invalid(path: string, reason: string): InvalidArgumentError {
  return new InvalidArgumentError(`cluster.${path}`, reason)
}

function indexRegions(cluster: ClusterDescription): RegionsInfo {
  const regions = new RegionsInfo()
  for (const [index, { region, leader, ...stats }] of cluster.regions.entries()) {
    const path = `regions[${index}]`
    const heartbeat = { ...withDefaults(idleRegion, stats), region, leader }
    validateRegionHeartbeat(heartbeat)
    const { peers } = region
    if (new Set(storeIds(peers)).size < peers.length) throw invalid(path, 'has two peers on one store')
    if (new Set(peers.map(({ id }) => id)).size < peers.length) throw invalid(path, 'has two peers with one ID')
    if (peerOn(region, leader.storeId)?.id !== leader.id)
      throw invalid(path, 'has a leader that is not among its peers')
    // The cache would take either of these for a newer heartbeat, and drop the other region.
    if (regions.byId(region.id) !== undefined) throw invalid(path, `repeats the ID ${region.id}`)
    const [other] = regions.scan(region.startKey, region.endKey, 1)
    if (other !== undefined) throw invalid(path, `overlaps the key range of region ${other.region.id}`)
    regions.report(heartbeat)
  }
  return regions
}

/** Returns all stores except tombstones. */
function indexStores(cluster: ClusterDescription, config: PdConfig, regions: RegionsInfo): Map<StoreId, StoreView> {
  const stores = new Map<StoreId, StoreView>()
  for (const [index, { id, ...fields }] of cluster.stores.entries()) {
    if (stores.has(id)) throw invalid(`stores[${index}]`, `repeats the ID ${id}`)
    const store = { ...withDefaults(healthyStore, fields), id, load: regions.storeLoad(id) }
    store.isLeaderRejected ||= config.rejectLeaderLabels.some(
      ({ key, value }) => labelValue(store.labels, key) === value,
    )
    store.isLeaderTransferPaused ||= store.isLeaderRejected
    stores.set(id, store)
  }
  return new Map([...stores].filter(([, { state }]) => state !== 'Tombstone'))
}

function indexRules(cluster: ClusterDescription, config: PdConfig): RuleIndex {
  if (cluster.rules !== undefined && !config.enablePlacementRules) throw invalid('rules', 'needs enablePlacementRules')
  const defaults = defaultRule(config)
  const rules = new Map<string, PlacementRule>()
  for (const [index, fields] of (cluster.rules ?? [defaults]).entries()) {
    const rule = withDefaults(defaults, fields)
    const key = ruleKey(rule.groupId, rule.id)
    if (rules.has(key)) throw invalid(`rules[${index}]`, `repeats the ID ${rule.id}`)
    if (rule.endKey.length > 0 && compareBytes(rule.startKey, rule.endKey) >= 0)
      throw invalid(`rules[${index}]`, 'has an empty key range')
    rules.set(key, rule)
  }
  return new RuleIndex({ rules, groups: new Map() })
}

/** The difference between a plan's region and its target placement. */
function pendingChangesOf(plan: OperatorPlan): PendingChanges {
  const { state, voters, learners = [], leader, leaderCandidateIds } = plan
  const lost = storeIds(state.region.peers).filter((id) => !voters.includes(id) && !learners.includes(id))
  const candidates = [state.leader!.storeId, ...leaderCandidateIds]
  return {
    state,
    sizeMiB: state.approximateSizeMiB,
    pendingPeerChanges: () => ({ gained: storesNeedingPeers(plan), lost }),
    finalLeaderStore: () => leader ?? candidates.find((id) => voters.includes(id)),
  }
}
