import { StrataError } from '@stratakv/core'
import { type HttpTransport, PdHttpClient, type PdHttpOptions } from './pd-http.ts'

/** The given endpoints that belong to one cluster. */
export interface ClusterEndpoints {
  /** In decimal. */
  readonly clusterId: string
  readonly endpoints: readonly string[]
}

/**
 * Asks each endpoint for its cluster. The cluster with the most endpoints comes first. Silent endpoints are left out. A copy
 * of a cluster has the same ID, but no member at the same address.
 */
export async function groupByCluster(
  { endpoints, security }: PdHttpOptions,
  timeoutMs: number,
  send?: HttpTransport,
): Promise<ClusterEndpoints[]> {
  const signal = AbortSignal.timeout(timeoutMs)
  const ask = async (endpoint: string) => {
    try {
      const { text } = await new PdHttpClient({ endpoints: [endpoint], security }, send).getRaw(
        '/pd/api/v1/members',
        signal,
      )
      // The ID is a JSON number that parsing would round.
      const clusterId = /"cluster_id":\s*([1-9]\d*)/.exec(text)?.[1]
      const memberUrls: readonly string[] = text.match(/"https?:[^"]+"/g) ?? []
      return clusterId === undefined ? undefined : { clusterId, memberUrls, endpoints: [endpoint] }
    } catch (error) {
      if (!(error instanceof StrataError) && !signal.aborted) throw error
      return undefined
    }
  }
  const clusters: NonNullable<Awaited<ReturnType<typeof ask>>>[] = []
  for (const response of await Promise.all(endpoints.map(ask))) {
    if (response === undefined) continue
    const same = clusters.find(
      ({ clusterId, memberUrls }) =>
        clusterId === response.clusterId &&
        (memberUrls.length * response.memberUrls.length === 0 ||
          memberUrls.some((url) => response.memberUrls.includes(url))),
    )
    if (same === undefined) clusters.push(response)
    else same.endpoints.push(...response.endpoints)
  }
  return clusters.sort((left, right) => right.endpoints.length - left.endpoints.length)
}

/** Such as `a:2379, b:2379 belong to cluster 7; c:2379 belongs to cluster 9`. */
export function describeClusters(clusters: readonly ClusterEndpoints[]): string {
  return clusters
    .map(({ clusterId, endpoints }, index) => {
      const isCopy = clusters.findIndex((other) => other.clusterId === clusterId) < index
      return `${endpoints.join(', ')} belong${endpoints.length > 1 ? '' : 's'} to ${isCopy ? 'a copy of ' : ''}cluster ${clusterId}`
    })
    .join('; ')
}
