import type { StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { RegionState } from './regions/region-state.ts'

/** Lower bound for store weights (pd v6.1.0, server/core/store.go). */
export const minWeight = 1e-6

/**
 * Each store's leader load during planning: the leader count, or the leader size in MiB if
 * `leader-schedule-policy = "size"`. It includes transfers in flight and the planned transfers that the caller has
 * added.
 */
export class LeaderLoads {
  readonly #view: ClusterView
  readonly #isBySize: boolean
  readonly #planned = new Map<StoreId, number>()

  constructor(view: ClusterView) {
    this.#view = view
    this.#isBySize = view.config.leaderSchedulePolicy === 'size'
  }

  loadOf({ id, load }: StoreView): number {
    const influence = this.#view.influence(id)
    const current = this.#isBySize
      ? load.leaderSizeMiB + influence.leaderSizeMiB
      : load.leaderCount + influence.leaderCount
    return current + (this.#planned.get(id) ?? 0)
  }

  /** The leader score: load divided by the store's weight. */
  score(store: StoreView): number {
    return this.loadOf(store) / leaderWeight(store)
  }

  /** The load that one leader contributes to its store. */
  costOf(state: RegionState): number {
    return this.#isBySize ? state.approximateSizeMiB : 1
  }

  /** The mean cost of one leader. */
  meanCost(stores: readonly StoreView[]): number {
    if (!this.#isBySize) return 1
    const count = stores.reduce((sum, { load }) => sum + load.leaderCount, 0)
    return count === 0 ? 1 : stores.reduce((sum, { load }) => sum + load.leaderSizeMiB, 0) / count
  }

  /**
   * True if, after transferring a leader with load `cost`, the source's score is still at least the target's score.
   * Each such transfer improves the balance, so balancing converges and never reverses an earlier transfer.
   */
  improvesBalance(source: StoreView, target: StoreView, cost: number): boolean {
    return (this.loadOf(source) - cost) / leaderWeight(source) >= (this.loadOf(target) + cost) / leaderWeight(target)
  }

  /** Adds a planned transfer to the loads. */
  addTransfer(source: StoreId, target: StoreId, cost: number): void {
    this.#planned.set(source, (this.#planned.get(source) ?? 0) - cost)
    this.#planned.set(target, (this.#planned.get(target) ?? 0) + cost)
  }
}

export function leaderWeight({ weights }: StoreView): number {
  return Math.max(minWeight, weights.leader)
}
