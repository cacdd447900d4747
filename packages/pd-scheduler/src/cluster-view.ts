import type { RegionId, StoreId, StoreLabel } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import type { FlowStats } from './flow/region-flows.ts'
import type { PdConfig } from './pd-config.ts'
import type { RegionLabels } from './placement/region-label.ts'
import type { RuleIndex } from './placement/rule-set.ts'
import type { RegionState } from './regions/region-state.ts'
import type { RegionLookup, StoreLoad } from './regions/regions-info.ts'

/** A store as seen by checkers and schedulers. */
export interface StoreView {
  readonly id: StoreId
  readonly labels: readonly StoreLabel[]
  readonly state: StoreStateName
  /**
   * False until this PD instance has received a heartbeat from the store. The stats below are meaningless until then.
   */
  readonly hasReported: boolean
  readonly isBusy: boolean
  readonly capacityBytes: number
  readonly availableBytes: number
  /** The maximum of the store's sending, receiving and applying snapshot counts. */
  readonly snapshotCount: number
  /** The leader weight is lower than configured while a store that was slow gets its leaders back. */
  readonly weights: StoreWeights
  /** False if the store has been flapping. Balancers transfer no leaders to it until it has stayed up for a while. */
  readonly isStable: boolean
  /**
   * True if one of the store's labels has the label property `reject-leader`: the store should have no leaders.
   */
  readonly isLeaderRejected: boolean
  /** True if one scheduler, such as evict-leader, has exclusive control of this store's leaders. */
  readonly isLeaderTransferPaused: boolean
  /** True if a custom scheduler, or one for unhealthy stores, keeps leaders off this store. It then gets leaders only as a last resort. */
  readonly isLeaderAvoided: boolean
  /** Time of the last store heartbeat, Unix ms; 0 if there was none since PD started. */
  readonly reportedAtMs: number
  /** From 1 (healthy) to 100, for a store whose disk is clearly slower than those of its peers. */
  readonly slowScore: number
  /** P99 latency from proposal to commit in the last heartbeat interval, in ms; `undefined` if unknown. */
  readonly commitLatencyMs: number | undefined
  /** P99 event loop delay in the last heartbeat interval, in ms; `undefined` if unknown. */
  readonly loopDelayMs: number | undefined
  readonly load: StoreLoad
}

/** The pending effect of running operators on a store (PD's operator influence). */
export interface StoreInfluence {
  readonly regionCount: number
  readonly regionSizeMiB: number
  readonly leaderCount: number
  readonly leaderSizeMiB: number
  /** Leader transfers in flight to or from the store. */
  readonly leaderTransferCount: number
  /** Replicas that running operators will still add to the store. */
  readonly incomingPeerCount: number
}

/** A point-in-time view of the cluster, and the only input of checkers and schedulers. */
export interface ClusterView {
  readonly config: PdConfig
  /** All stores except tombstones, sorted by id. */
  readonly stores: readonly StoreView[]
  readonly regions: RegionLookup
  /** The placement rules for each key. */
  readonly rules: RuleIndex
  /** Region labels, as opposed to store labels. */
  readonly labels: RegionLabels
  /** Read and write flow statistics of regions and stores. */
  readonly flows: FlowStats
  store(id: StoreId): StoreView | undefined
  influence(id: StoreId): StoreInfluence
  /** True if the region has a running operator, in which case no other operator is planned for it. */
  hasOperator(id: RegionId): boolean
  /** True if the store of the region's leader has a heartbeat stream, so that it can receive operator steps. */
  hasLeaderStream(state: RegionState): boolean
  /** True if the store limit currently allows adding or removing a replica of this size. */
  isWithinStoreLimit(id: StoreId, limitType: 'add-peer' | 'remove-peer', sizeMiB: number): boolean
  /** True when the region was split within `split-merge-interval`. */
  isRecentlySplit(id: RegionId): boolean
}

export const clusterViewCheck = is.implementing('ClusterView', 'store', 'influence', 'hasOperator')

export const noInfluence: StoreInfluence = {
  regionCount: 0,
  regionSizeMiB: 0,
  leaderCount: 0,
  leaderSizeMiB: 0,
  leaderTransferCount: 0,
  incomingPeerCount: 0,
}

/** A store's relative share of leaders and replicas: 2 means twice as many. Both default to 1. */
export interface StoreWeights {
  readonly leader: number
  readonly region: number
}

/** A store's state as PD shows it. */
export type StoreStateName = 'Up' | 'Disconnected' | 'Down' | 'Offline' | 'Tombstone'
