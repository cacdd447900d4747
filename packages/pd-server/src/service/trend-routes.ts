import type { FlowKind } from '@stratakv/pd-scheduler'
import type { OperatorMove } from '@stratakv/pd-scheduler/internal'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'
import { integerQueryParameter } from './http-parameters.ts'
import type { Route } from './http-routes.ts'
import type { Json } from './json-format.ts'
import { finishedUnixMs } from './operator-routes.ts'

/** Current store load and recent scheduling history, for dashboards (pd v6.1.0, server/api/trend.go). */
export function trendRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/trend',
      handle: ({ query }) => {
        const from = integerQueryParameter(query, 'from') ?? 0
        const stores = pd.storeRecords({ includeTombstones: false })
        return {
          stores: stores.map((record) => storeTrendJson(pd, record)),
          history: { start: from, end: Math.floor(pd.clock.unixMs() / 1000), entries: historyEntriesSince(pd, from) },
        }
      },
    },
  ]
}

function storeTrendJson(pd: EmbeddedPlacementDriver, record: StoreRecord): Json {
  const { meta, stats } = record
  const { regionCount, leaderCount } = pd.regions.storeLoad(meta.id)
  const flows = (kind: FlowKind) =>
    pd.coordinator.flows
      .hot(kind, pd.placement.hotRegionCacheHitsThreshold)
      .filter(({ regionId }) => pd.regions.byId(regionId)?.leader?.storeId === meta.id)
      .map(({ flow }) => flow.bytes)
  const [writeFlows, readFlows] = [flows('write'), flows('read')]
  const sum = (list: readonly number[]) => list.reduce((total, each) => total + each, 0)
  return {
    id: meta.id,
    address: meta.address,
    state_name: pd.storeStateName(record),
    capacity: stats?.capacityBytes ?? 0,
    available: stats?.availableBytes ?? 0,
    region_count: regionCount,
    leader_count: leaderCount,
    hot_write_flow: sum(writeFlows),
    hot_write_region_flows: writeFlows,
    hot_read_flow: sum(readFlows),
    hot_read_region_flows: readFlows,
  }
}

/**
 * Counts the leader and replica moves of operators that succeeded since `fromSeconds`, by kind, source store and target
 * store.
 */
function historyEntriesSince(pd: EmbeddedPlacementDriver, fromSeconds: number): Json {
  const counts = new Map<string, OperatorMove & { count: number }>()
  for (const record of pd.coordinator.records()) {
    if (record.status !== 'success' || (finishedUnixMs(record) ?? 0) < fromSeconds * 1000) continue
    for (const move of record.moves) {
      const key = `${move.kind} ${move.from} ${move.to}`
      const entry = counts.get(key) ?? { ...move, count: 0 }
      counts.set(key, { ...entry, count: entry.count + 1 })
    }
  }
  return [...counts.values()].map(({ kind, from, to, count }) => ({ from, to, kind, count }))
}
