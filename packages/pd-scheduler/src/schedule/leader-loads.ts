import type { StoreId } from '@stratakv/core'
import type { RegionState } from '../region-state.ts'
import type { ClusterView, StoreView } from './cluster-view.ts'

/** A weight is never taken for less than this (pd v6.1.0, server/core/store.go). */
export const minWeight = 1e-6

/**
 * The leaders of each store while moves are planned: their number, or with `leader-schedule-policy = "size"` the MiB in their regions.
 * Transfers that are under way count as made, and so do those that the caller has planned and added.
 */
export class LeaderLoads {
  readonly #view: ClusterView
  readonly #isBySize: boolean
  readonly #planned = new Map<StoreId, number>()

  constructor(view: ClusterView) {
    this.#view = view
    this.#isBySize = view.config.leaderSchedulePolicy === 'size'
  }

  of({ id, load }: StoreView): number {
    const influence = this.#view.influence(id)
    const now = this.#isBySize ? load.leaderSizeMiB + influence.leaderSizeMiB : load.leaderCount + influence.leaderCount
    return now + (this.#planned.get(id) ?? 0)
  }

  /** What balance makes even: the load for each unit of the store's weight. */
  score(store: StoreView): number {
    return this.of(store) / weightOf(store)
  }

  /** What one leader adds to the load of its store. */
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
   * True when the source still has at least the target's score after the move. Each such move makes the loads more even, so moves come to an
   * end, and no move is the reverse of an earlier one.
   */
  evens(source: StoreView, target: StoreView, cost: number): boolean {
    return (this.of(source) - cost) / weightOf(source) >= (this.of(target) + cost) / weightOf(target)
  }

  /** Counts a planned move as made. */
  move(source: StoreId, target: StoreId, cost: number): void {
    this.#planned.set(source, (this.#planned.get(source) ?? 0) - cost)
    this.#planned.set(target, (this.#planned.get(target) ?? 0) + cost)
  }
}

export function weightOf({ weights }: StoreView): number {
  return Math.max(minWeight, weights.leader)
}
