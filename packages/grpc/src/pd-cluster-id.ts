import type { ClusterId } from '@stratakv/core'
import { NoPdLeaderError, PdClusterMismatchError } from './pd-errors.ts'

/** What one endpoint reports about its cluster. */
export interface EndpointClusterInfo {
  readonly clusterId: ClusterId
  /**
   * Addresses of the cluster's members. Empty if the endpoint knows no leader, because its member list may then be very
   * stale.
   */
  readonly members: readonly string[]
}

/**
 * Determines the cluster ID for a list of endpoints, some of which may now belong to another cluster. Resolves as soon
 * as a majority of the endpoints belong to one cluster. Otherwise all endpoints that respond must agree.
 *
 * @param endpoints distinct addresses
 * @param query resolves to `undefined` for an endpoint that does not know its cluster ID yet
 * @throws NoPdLeaderError if no endpoint reports a cluster ID
 * @throws PdClusterMismatchError if the endpoints disagree and no cluster has a majority
 */
export function identifyCluster(
  endpoints: readonly string[],
  query: (address: string) => Promise<EndpointClusterInfo | undefined>,
): Promise<ClusterId> {
  return new Promise((resolve, reject) => {
    const addressesByClusterId = new Map<ClusterId, string[]>()
    const queries = endpoints.map(async (address) => {
      const info = await query(address)
      if (info === undefined) return
      const addresses = [address, ...info.members, ...(addressesByClusterId.get(info.clusterId) ?? [])]
      addressesByClusterId.set(info.clusterId, addresses)
      if (2 * endpoints.filter((each) => addresses.includes(each)).length > endpoints.length) resolve(info.clusterId)
    })
    void Promise.allSettled(queries).then((outcomes) => {
      const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []))
      const [first, second] = addressesByClusterId.keys()
      if (first === undefined) reject(new NoPdLeaderError(endpoints, errors))
      else if (second === undefined) resolve(first)
      else reject(new PdClusterMismatchError(addressesByClusterId.get(second)![0]!, first, second))
    })
  })
}
