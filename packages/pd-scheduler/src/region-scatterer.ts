import type { StoreId } from '@stratakv/core'
import type { ClusterView, StoreView } from './cluster-view.ts'
import type { OperatorPlan } from './operator-plan.ts'
import { canBecomeLeader, canMovePeer } from './placement/permitted-moves.ts'
import { isHealthyAndReplicated, placementOf, storeIds } from './region-health.ts'
import { type RegionState, withMovedPeer } from './regions/region-state.ts'
import { filterTargetStore, leaderCandidates } from './store-filters.ts'

/** Maximum number of groups tracked. The least recently used is evicted. */
const maxGroups = 1000

interface GroupCounts {
  readonly peers: Map<StoreId, number>
  readonly leaders: Map<StoreId, number>
}

export type ScatterResult = OperatorPlan | 'ineligible' | 'in-place'

/**
 * Spreads a group of regions (such as those of one table) evenly over the stores, ignoring all other regions. The
 * scatterer tracks how many peers and leaders of each group it has assigned to each store.
 */
export class RegionScatterer {
  readonly #groups = new Map<string, GroupCounts>()

  /**
   * Plans to scatter one region. Returns `ineligible` if the region is unhealthy, has an operator, or its leader has no
   * heartbeat stream, and `in-place` if nothing needs to move.
   */
  plan(state: RegionState, group: string, view: ClusterView): ScatterResult {
    if (!isHealthyAndReplicated(state, view) || view.hasOperator(state.region.id)) return 'ineligible'
    if (!view.hasLeaderStream(state)) return 'ineligible'

    const counts = this.#getOrCreateGroup(group)
    const currentStores = storeIds(state.region.peers)
    const stateAfterMove = currentStores.reduce(
      (before, id) => withMovedPeer(before, id, pickTargetStore(id, before, counts, view)),
      state,
    )

    const placement = placementOf(stateAfterMove)
    const leaderCandidateIds = leaderCandidates(view, placement.voters, state.region)
    const allowed = leaderCandidateIds.filter((id) => canBecomeLeader(stateAfterMove, id, view))
    const leader = storeWithLowestCount(allowed, counts.leaders, state.leader?.storeId)

    const targetStores = storeIds(stateAfterMove.region.peers)
    for (const storeId of targetStores) increment(counts.peers, storeId)
    if (leader !== undefined) increment(counts.leaders, leader)

    const isInPlace = targetStores.every((id) => currentStores.includes(id))
    if (isInPlace && (leader === undefined || leader === state.leader?.storeId)) return 'in-place'
    return {
      desc: 'scatter-region',
      kind: 'admin',
      state,
      ...placement,
      leaderCandidateIds,
      ...(leader !== undefined && { leader }),
    }
  }

  #getOrCreateGroup(name: string): GroupCounts {
    const counts = this.#groups.get(name) ?? { peers: new Map(), leaders: new Map() }
    this.#groups.delete(name)
    this.#groups.set(name, counts)
    const oldest = this.#groups.size > maxGroups ? this.#groups.keys().next().value : undefined
    if (oldest !== undefined) this.#groups.delete(oldest)
    return counts
  }
}

/**
 * The target for the peer on `storeId`: the store with the fewest peers of the group, which may be `storeId` itself.
 */
function pickTargetStore(storeId: StoreId, state: RegionState, counts: GroupCounts, view: ClusterView): StoreId {
  const currentStores = storeIds(state.region.peers)
  const isEligible = (store: StoreView) =>
    !currentStores.includes(store.id) &&
    filterTargetStore(store, state.approximateSizeMiB, view) === undefined &&
    canMovePeer(state, storeId, store.id, view)
  const candidates = [storeId, ...view.stores.filter(isEligible).map(({ id }) => id)]
  return storeWithLowestCount(candidates, counts.peers, storeId)!
}

function storeWithLowestCount(
  ids: readonly StoreId[],
  counts: ReadonlyMap<StoreId, number>,
  preferred: StoreId | undefined,
): StoreId | undefined {
  let best: StoreId | undefined
  const countOf = (id: StoreId) => counts.get(id) ?? 0
  for (const id of ids) {
    if (best === undefined || countOf(id) < countOf(best) || (countOf(id) === countOf(best) && id === preferred))
      best = id
  }
  return best
}

function increment(counts: Map<StoreId, number>, id: StoreId): void {
  counts.set(id, (counts.get(id) ?? 0) + 1)
}
