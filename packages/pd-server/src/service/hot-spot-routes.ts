import type { StoreId } from '@stratakv/core'
import type { FlowKind, FlowRole, HotRegion } from '@stratakv/pd-scheduler'
import { countQueries } from '@stratakv/pd-scheduler/internal'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreHeartbeatStats, StoreRecord } from '../stores.ts'
import { HttpError, type Route } from './http-routes.ts'
import type { Json } from './json-format.ts'

/**
 * Routes for `pd-ctl hot` (pd v6.1.0, server/api/hot_status.go). Stores do not report query counts (QPS), so the
 * `*_query` fields of the responses are always 0.
 */
export function hotSpotRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    ...(['write', 'read'] as const).map((kind): Route => {
      return {
        method: 'GET',
        path: `/hotspot/regions/${kind}`,
        handle: ({ query }) => {
          const stores = findStores(pd, query.getAll('store_id'))
          return {
            as_peer: hotStatsByStore(pd, kind, 'peer', stores),
            as_leader: hotStatsByStore(pd, kind, 'leader', stores),
          }
        },
      }
    }),
    { method: 'GET', path: '/hotspot/stores', handle: () => storeRates(pd) },
    // No history is kept, so `hot-regions-reserved-days` has no effect.
    { method: 'GET', path: '/hotspot/regions/history', handle: () => ({ history_hot_region: [] }) },
  ]
}

/** Looks up stores by id. Returns all stores if `ids` is empty. @throws HttpError */
function findStores(pd: EmbeddedPlacementDriver, ids: readonly string[]): readonly StoreRecord[] {
  if (ids.length === 0) return pd.storeRecords({ includeTombstones: false })
  return ids.map((id) => {
    if (!/^\d{1,15}$/.test(id)) throw new HttpError(400, `invalid store id: ${id}`)
    const record = pd.storeRecord(Number(id))
    if (record === undefined) throw new HttpError(404, `store ${id} not found`)
    return record
  })
}

/** The traffic and the hot regions of each store. */
function hotStatsByStore(
  pd: EmbeddedPlacementDriver,
  kind: FlowKind,
  role: FlowRole,
  stores: readonly StoreRecord[],
): Json {
  const hot = hotRegions(pd, kind)
  return Object.fromEntries(
    stores.map(({ meta: { id } }) => {
      const load = pd.coordinator.flows.load(kind, role, id)
      const hotOnStore = hotRegionsOnStore(pd, hot, role, id)
      const stats = {
        store_bytes: load.bytes,
        store_keys: load.keys,
        store_query: load.queries,
        total_flow_bytes: hotOnStore.reduce((sum, { flow }) => sum + flow.bytes, 0),
        total_flow_keys: hotOnStore.reduce((sum, { flow }) => sum + flow.keys, 0),
        total_flow_query: hotOnStore.reduce((sum, { flow }) => sum + flow.queries, 0),
        regions_count: hotOnStore.length,
        statistics: hotOnStore.map(({ regionId, flow, hotDegree }) => ({
          store_id: id,
          region_id: regionId,
          hot_degree: hotDegree,
          flow_bytes: flow.bytes,
          flow_keys: flow.keys,
          flow_query: flow.queries,
        })),
      }
      return [id, stats]
    }),
  )
}

/** The regions in `hot` that are on the given store, hottest first. */
export function hotRegionsOnStore(
  pd: EmbeddedPlacementDriver,
  hot: readonly HotRegion[],
  role: FlowRole,
  id: StoreId,
): HotRegion[] {
  return hot.filter((region) => isOnStore(pd, region, role, id)).sort((a, b) => b.flow.bytes - a.flow.bytes)
}

/** Regions that have been hot for at least `hot-region-cache-hits-threshold` measurements. */
export function hotRegions(pd: EmbeddedPlacementDriver, kind: FlowKind): readonly HotRegion[] {
  return pd.coordinator.flows.hot(kind, pd.placement.hotRegionCacheHitsThreshold)
}

function isOnStore(pd: EmbeddedPlacementDriver, { regionId }: HotRegion, role: FlowRole, id: StoreId): boolean {
  const state = pd.regions.byId(regionId)
  if (role === 'leader') return state?.leader?.storeId === id
  return state?.region.peers.some(({ storeId }) => storeId === id) ?? false
}

/** Per-second read and write rates of each store, from its latest heartbeat. */
function storeRates(pd: EmbeddedPlacementDriver): Json {
  const storeStats = pd.storeRecords({ includeTombstones: false }).flatMap(({ stats }) => stats ?? [])
  const rates = (countOf: (report: StoreHeartbeatStats) => number): Json =>
    Object.fromEntries(
      storeStats.map((report) => {
        const seconds = report.intervalEnd - report.intervalStart
        return [report.storeId, seconds > 0 ? countOf(report) / seconds : 0]
      }),
    )
  return {
    'bytes-write-rate': rates(({ bytesWritten }) => bytesWritten),
    'bytes-read-rate': rates(({ bytesRead }) => bytesRead),
    'keys-write-rate': rates(({ keysWritten }) => keysWritten),
    'keys-read-rate': rates(({ keysRead }) => keysRead),
    'query-write-rate': rates(({ queries }) => countQueries(queries, 'write')),
    'query-read-rate': rates(({ queries }) => countQueries(queries, 'read')),
  }
}
