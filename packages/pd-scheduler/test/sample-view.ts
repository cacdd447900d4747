import type { Peer, RegionId, StoreId } from '@stratakv/core'
import { type ClusterView, noInfluence, type StoreView } from '../src/cluster-view.ts'
import { RegionFlows } from '../src/flow/region-flows.ts'
import { type PdConfig, resolvePdConfig } from '../src/pd-config.ts'
import { defaultRule } from '../src/placement/placement-rule.ts'
import { noRegionLabels, type RegionLabels } from '../src/placement/region-label.ts'
import { RuleIndex } from '../src/placement/rule-set.ts'
import { RegionsInfo } from '../src/regions/regions-info.ts'
import { healthyStore } from '../src/static-cluster-view.ts'
import { region, report } from './sample-regions.ts'

export interface SampleView extends ClusterView {
  influence: ClusterView['influence']
  readonly reported: RegionsInfo
  /** Stores by id, changed in place. */
  readonly table: Map<StoreId, StoreView>
  readonly busyRegions: Set<number>
  rules: RuleIndex
  labels: RegionLabels
  readonly flows: RegionFlows
  /** Makes the peer on the store the leader, as after a transfer. */
  lead(id: RegionId, store: StoreId): void
}

/** A cluster of `storeCount` stores that are up. There are no store limits, and no operator runs. */
export function sampleView(storeCount: number, given: Partial<PdConfig> = {}): SampleView {
  const reported = new RegionsInfo()
  const table = new Map<StoreId, StoreView>()
  const busyRegions = new Set<number>()
  const flows = new RegionFlows(() => reported.count)
  const withLoad = (store: StoreView): StoreView => ({ ...store, load: reported.storeLoad(store.id) })
  for (let id = 1; id <= storeCount; id++) table.set(id, sampleStore(id))
  const config = resolvePdConfig(given)
  const rule = defaultRule(config)
  return {
    config,
    rules: new RuleIndex({ rules: new Map([['default', rule]]), groups: new Map() }),
    labels: noRegionLabels,
    reported,
    table,
    busyRegions,
    regions: reported,
    flows,
    get stores() {
      return [...table.values()].map(withLoad)
    },
    store: (id) => {
      const found = table.get(id)
      return found && withLoad(found)
    },
    influence: () => noInfluence,
    hasOperator: (id) => busyRegions.has(id),
    hasLeaderStream: () => true,
    isWithinStoreLimit: () => true,
    isRecentlySplit: () => false,
    lead(id, store) {
      const { region: of, approximateSizeMiB } = reported.byId(id)!
      const leader = of.peers.find(({ storeId }) => storeId === store)!
      reported.report(report(of, { leader, approximateSizeBytes: approximateSizeMiB * 2 ** 20 }))
    },
  }
}

export function sampleStore(id: StoreId, fields: Partial<StoreView> = {}): StoreView {
  return {
    id,
    ...healthyStore,
    load: { regionCount: 0, regionSizeMiB: 0, leaderCount: 0, leaderSizeMiB: 0, pendingPeerCount: 0 },
    ...fields,
  }
}

/**
 * Peers from text like `1 2 3L 4+ 5-`: the ids of their stores, with L for a learner, + for an incoming and - for a
 * demoting voter. Peer ids are store ids plus 100.
 */
export function peersOf(text: string): Peer[] {
  const roles = { L: 'learner', '+': 'incoming-voter', '-': 'demoting-voter' } as const
  return text.split(' ').map((word) => {
    const storeId = Number.parseInt(word, 10)
    const role = roles[word.at(-1) as keyof typeof roles] ?? 'voter'
    return { id: storeId + 100, storeId, role }
  })
}

/**
 * Adds a region to the view's region cache and returns its state there. The first peer leads unless `leader` says
 * otherwise.
 */
export function placed(
  view: SampleView,
  id: number,
  range: readonly [string, string],
  peers: string,
  fields: {
    down?: readonly number[]
    pending?: readonly number[]
    sizeMiB?: number
    version?: number
    confVer?: number
    leader?: number
  } = {},
) {
  const of = { ...region(id, range, fields), peers: peersOf(peers) }
  const on = (stores: readonly number[] = []) => of.peers.filter(({ storeId }) => stores.includes(storeId))
  return view.reported.report(
    report(of, {
      leader: of.peers.find(({ storeId }) => storeId === fields.leader) ?? of.peers[0]!,
      downPeers: on(fields.down).map((peer) => ({ peer, downSeconds: 3600 })),
      pendingPeers: on(fields.pending),
      approximateSizeBytes: (fields.sizeMiB ?? 1) * 2 ** 20,
    }),
  ).state
}

/** Adds regions 10 and up that cover all keys. */
export function spread(
  view: SampleView,
  count: number,
  of: (index: number) => { readonly peers: string; readonly leader: StoreId; readonly sizeMiB?: number },
): void {
  const boundary = (index: number) => (index === 0 || index === count ? '' : `k${index + 100_000}`)
  for (let index = 0; index < count; index++) {
    const { peers, ...fields } = of(index)
    placed(view, 10 + index, [boundary(index), boundary(index + 1)], peers, fields)
  }
}

export function leadersOf(view: SampleView): number[] {
  return view.stores.map(({ load }) => load.leaderCount)
}
