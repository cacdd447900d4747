import { fetchClusterProblems, sendHttpRequest } from '@stratakv/client/internal/pd-http'
import type { PdHttpClient, PdStores } from '@stratakv/client/pd-http'
import type { ChannelSecurityOptions, Clock, Instant } from '@stratakv/core'
import { parseMetrics, type Sample } from './metrics-text.ts'

/** One sample of the cluster's state and counters. Rates are computed from the difference between two samples. */
export interface ClusterSample {
  readonly takenAt: Instant
  readonly stores: readonly StoreSample[]
  readonly regions: readonly RegionSample[]
}

export interface StoreSample {
  readonly id: number
  readonly address: string
  /** `Up`, `Disconnected`, `Down` or `Offline`. For a store that is `Up`, the type of its worst problem, if any. */
  readonly state: string
  readonly leaderCount: number
  readonly regionCount: number
  /** Free space with its unit, such as `1.8TiB`. */
  readonly available: string
  /** The store's metrics, or an error message if they could not be fetched. */
  readonly metrics: readonly Sample[] | string
}

/** A region's traffic as reported in its leader's last heartbeat. A heartbeat covers a period of up to one minute. */
export interface RegionSample {
  readonly id: number
  readonly storeId: number
  /** Encoded start key, in hex. */
  readonly startKey: string
  readonly writtenBytes: number
  readonly readBytes: number
}

interface PdFlowRegions {
  readonly regions:
    | readonly {
        readonly id: number
        readonly start_key?: string
        readonly leader?: { readonly store_id?: number } | null
        readonly written_bytes?: number
        readonly read_bytes?: number
      }[]
    | null
}

export interface SampleDeps {
  readonly clock: Clock
  readonly pd: PdHttpClient
  readonly security: ChannelSecurityOptions | undefined
}

/** Per-store request timeout. A store that times out is shown without metrics. */
const requestTimeoutMs = 3000
const maxHotRegionCount = 50

/** Queries PD and all stores. @throws PdHttpUnreachableError, PdHttpStatusError */
export async function sampleCluster({ clock, pd, security }: SampleDeps, signal?: AbortSignal): Promise<ClusterSample> {
  const [report, stores, writeFlow, readFlow] = await Promise.all([
    fetchClusterProblems(pd, signal),
    pd.get<PdStores>('/stores', signal),
    pd.get<PdFlowRegions>(`/regions/writeflow?limit=${maxHotRegionCount}`, signal),
    pd.get<PdFlowRegions>(`/regions/readflow?limit=${maxHotRegionCount}`, signal),
  ])

  const storeSamples = await Promise.all(
    (stores.stores ?? []).map(async ({ store, status }): Promise<StoreSample> => {
      // A lost quorum also names the stores that have survived.
      const problem = report?.problems.find(
        ({ type, store_ids }) => type !== 'quorum-lost' && store_ids.includes(store.id),
      )
      return {
        id: store.id,
        address: store.address,
        state: store.state_name === 'Up' ? (problem?.type ?? 'Up') : store.state_name,
        leaderCount: status.leader_count ?? 0,
        regionCount: status.region_count ?? 0,
        available: status.available ?? '',
        metrics: await fetchMetrics(store.status_address ?? '', security, signal),
      }
    }),
  )

  const byId = new Map([...(writeFlow.regions ?? []), ...(readFlow.regions ?? [])].map((region) => [region.id, region]))
  const regions = [...byId.values()].map((region) => ({
    id: region.id,
    storeId: region.leader?.store_id ?? 0,
    startKey: region.start_key ?? '',
    writtenBytes: region.written_bytes ?? 0,
    readBytes: region.read_bytes ?? 0,
  }))
  return { takenAt: clock.now(), stores: storeSamples, regions }
}

/** Returns an error message if it fails. */
export async function fetchMetrics(
  address: string,
  security: ChannelSecurityOptions | undefined,
  signal: AbortSignal | undefined,
): Promise<Sample[] | string> {
  if (address === '') return 'it has no status port (server.status-addr)'
  try {
    const { status, text } = await sendHttpRequest({
      method: 'GET',
      address,
      path: '/metrics',
      security,
      signal,
      timeoutMs: requestTimeoutMs,
    })
    return status === 200 ? parseMetrics(text) : `its status port returned HTTP ${status}`
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}
