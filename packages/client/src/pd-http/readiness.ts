import { ClusterSnapshot } from './cluster-snapshot.ts'
import type { PdRegion, PdRegions } from './pd-responses.ts'
import { isReported, regionsAtRisk } from './quorum-check.ts'
import type { PdRequests } from './store-drain-client.ts'

/**
 * Returns why the cluster cannot do without some node other than that of `storeId`, by the test of `stratakv drain`.
 *
 * What no waiting can change does not count, or no node would become ready: stores and PD members that are down count as
 * healthy, and a region with too few voters to lose one is skipped. Replicas of a removed store count once they are rebuilt.
 *
 * @throws PdHttpUnreachableError, PdHttpStatusError
 */
export async function findReadinessObstacle(pd: PdRequests, storeId: number): Promise<string | undefined> {
  const cluster = await ClusterSnapshot.fetch(pd, { pingsMembers: false })
  const ownNode = cluster.nodeOf(storeId)
  const own = cluster.membersOf(ownNode)
  const member = cluster.members.find((each) =>
    own.includes(each) ? each.state !== 'up' || !each.is_voter : each.state !== 'up' && each.state !== 'down',
  )
  if (member !== undefined) return `PD member ${member.name} has not caught up`

  const excused = new Set(cluster.lostStores.filter((each) => !ownNode.includes(each)).map(({ store }) => store.id))
  const regions = ((await pd.get<PdRegions>('/regions')).regions ?? []).map((region) =>
    withoutFaultsOf(region, excused),
  )
  const allIds = new Set(cluster.stores.map(({ store }) => store.id))
  const hasQuorum = ({ peers }: PdRegion) =>
    2 * peers.filter(({ store_id }) => !excused.has(store_id)).length > peers.length
  if (regions.some((region) => !isReported(region) && hasQuorum(region)))
    return 'some regions have not reported to PD yet'

  for (const other of cluster.stores.filter((each) => !ownNode.includes(each) && !excused.has(each.store.id))) {
    const { id } = other.store
    const stopping = cluster.nodeOf(id)
    const staying = new Set([...cluster.stayingWithout(stopping).map(({ store }) => store.id), ...excused])
    const atBest = new Set([...allIds].filter((each) => stopping.every(({ store }) => store.id !== each)))
    const region = regionsAtRisk(regions, id, staying).find(
      (each) => regionsAtRisk([withoutFaultsOf(each, allIds)], id, atBest).length === 0,
    )
    if (region !== undefined)
      return `region ${region.id} would lose its quorum without store ${id}${cluster.describeFaults(region, stopping)}`
  }
  return undefined
}

function withoutFaultsOf(region: PdRegion, storeIds: ReadonlySet<number>): PdRegion {
  const [pending_peers, down_peers] = [region.pending_peers ?? [], region.down_peers ?? []]
  if (pending_peers.length + down_peers.length === 0) return region
  return {
    ...region,
    pending_peers: pending_peers.filter(({ store_id }) => !storeIds.has(store_id)),
    down_peers: down_peers.filter(({ peer }) => !storeIds.has(peer.store_id)),
  }
}
