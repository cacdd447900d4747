import type { PdRegion } from './pd-responses.ts'

/** A PD that has just started or become the leader lists no leaders or lagging peers. */
export const isReported = ({ leader }: PdRegion) => Boolean(leader?.store_id)

/**
 * Returns the regions that would lose quorum if `storeId` stopped now, because too many of their other voters are down
 * or pending. A region in a joint configuration is always treated as at risk if it has a voter on the store, because
 * such a region needs a majority of both its old and its new voters.
 *
 * @param regions the regions with a peer on the store
 * @param upStores the stores that are running
 */
export function regionsAtRisk(
  regions: readonly PdRegion[],
  storeId: number,
  upStores: ReadonlySet<number>,
): readonly PdRegion[] {
  return regions.filter(({ peers, pending_peers, down_peers }) => {
    const voters = peers.filter(({ is_learner, role_name }) => !is_learner && role_name !== 'Learner')
    if (voters.every(({ store_id }) => store_id !== storeId)) return false
    if (voters.some(({ role_name = 'Voter' }) => role_name !== 'Voter')) return true
    const unhealthy = new Set(
      [...(pending_peers ?? []), ...(down_peers ?? []).map(({ peer }) => peer)].map(({ id }) => id),
    )
    const healthyVoters = voters.filter(
      ({ id, store_id }) => store_id !== storeId && upStores.has(store_id) && !unhealthy.has(id),
    )
    return healthyVoters.length * 2 <= voters.length
  })
}

/** Returns the regions whose peer on `storeId` is down or pending. */
export function regionsWithLaggingPeer(regions: readonly PdRegion[], storeId: number): readonly PdRegion[] {
  const isOnStore = ({ store_id }: { readonly store_id: number }) => store_id === storeId
  return regions.filter(
    ({ pending_peers, down_peers }) =>
      pending_peers?.some(isOnStore) || down_peers?.some(({ peer }) => isOnStore(peer)),
  )
}
