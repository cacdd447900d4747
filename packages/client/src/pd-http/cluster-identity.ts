import { StrataError } from '@stratakv/core'
import { PdHttpClient, type PdHttpOptions } from './pd-http.ts'

/** The given endpoints that belong to one cluster. */
export interface ClusterEndpoints {
  /** In decimal. */
  readonly clusterId: string
  readonly endpoints: readonly string[]
}

/** Asks each endpoint for its cluster. The cluster with the most endpoints comes first. Silent endpoints are left out. */
export async function groupByCluster(
  { endpoints, security }: PdHttpOptions,
  timeoutMs: number,
): Promise<ClusterEndpoints[]> {
  const signal = AbortSignal.timeout(timeoutMs)
  const ask = async (endpoint: string) => {
    try {
      const { text } = await new PdHttpClient({ endpoints: [endpoint], security }).getRaw('/pd/api/v1/members', signal)
      // The ID is a JSON number that parsing would round.
      return /"cluster_id":\s*([1-9]\d*)/.exec(text)?.[1]
    } catch (error) {
      if (!(error instanceof StrataError) && !signal.aborted) throw error
      return undefined
    }
  }
  const ids = await Promise.all(endpoints.map(ask))
  return [...new Set(ids)]
    .filter((clusterId) => clusterId !== undefined)
    .map((clusterId) => ({ clusterId, endpoints: endpoints.filter((_, index) => ids[index] === clusterId) }))
    .sort((left, right) => right.endpoints.length - left.endpoints.length)
}

/** Such as `a:2379, b:2379 belong to cluster 7; c:2379 belongs to cluster 9`. */
export function describeClusters(clusters: readonly ClusterEndpoints[]): string {
  return clusters
    .map(
      ({ clusterId, endpoints }) =>
        `${endpoints.join(', ')} belong${endpoints.length > 1 ? '' : 's'} to cluster ${clusterId}`,
    )
    .join('; ')
}
