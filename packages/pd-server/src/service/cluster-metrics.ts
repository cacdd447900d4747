import { emptyBytes, sleep, type Telemetry } from '@stratakv/core'
import type { StoreStateName } from '@stratakv/pd-scheduler'
import { regionScore } from '@stratakv/pd-scheduler/internal'
import { findClusterProblems } from '../cluster-problems.ts'
import { problemTypes } from '../health/problem.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'
import { hotRegions, hotRegionsOnStore } from './hot-spot-routes.ts'
import { regionChecks } from './region-routes.ts'

/** Minimum slow score at which a store counts as slow, as in PD. */
const minSlowScore = 80

const metricTypeByState: Readonly<Record<StoreStateName, string>> = {
  Up: 'store_up_count',
  Disconnected: 'store_disconnected_count',
  Down: 'store_down_count',
  Offline: 'store_offline_count',
  Tombstone: 'store_tombstone_count',
}

/**
 * Updates the cluster-wide gauges, which have PD's names (pd v6.1.0, server/statistics/metrics.go). It scans every
 * region, so call it only when metrics are scraped. It yields to the event loop, so TSO requests and heartbeats are not
 * blocked.
 */
export async function updateClusterMetrics(pd: EmbeddedPlacementDriver, telemetry: Telemetry): Promise<void> {
  const gauge = (name: string, help: string, ...labels: string[]) => telemetry.gauge({ name, help, labels })
  const cluster = gauge(
    'pd_cluster_status',
    'Store counts by state, region and leader counts, and storage size',
    'type',
  )
  const regions = gauge('pd_regions_status', 'Number of regions with abnormal peers or size', 'type')
  const stores = gauge(
    'pd_scheduler_store_status',
    'Region counts, capacity and traffic of each store',
    'address',
    'store',
    'type',
  )
  const hotSpots = gauge('pd_hotspot_status', 'Number of hot regions on each store', 'address', 'store', 'type')
  const problems = gauge(
    'stratakv_cluster_problem',
    '1 while the cluster has this problem, otherwise 0',
    'type',
    'severity',
  )

  const found = findClusterProblems(pd)
  for (const [type, [severity]] of Object.entries(problemTypes))
    problems.set(Number(found.some((problem) => problem.type === type)), type, severity)
  gauge('stratakv_pd_clock_offset_seconds', "How far PD's time is ahead of its wall clock").set(pd.clockOffsetMs / 1000)

  const records = pd.storeRecords({ includeTombstones: true })
  for (const [type, value] of Object.entries(clusterStatus(pd, records))) cluster.set(value, type)
  for (const [type, value] of Object.entries(await regionsStatus(pd))) regions.set(value, type)

  const hot = (['read', 'write'] as const).map((kind) => [kind, hotRegions(pd, kind)] as const)
  for (const record of records) {
    const { id, address } = record.meta
    for (const [type, value] of Object.entries(storeStatus(pd, record))) stores.set(value, address, String(id), type)
    for (const [kind, regions] of hot) {
      const hotOnStore = hotRegionsOnStore(pd, regions, 'leader', id)
      hotSpots.set(hotOnStore.length, address, String(id), `hot_${kind}_region_as_leader`)
    }
  }
}

/** Regions scanned between two yields to the event loop. A batch takes about a millisecond. */
const scanBatchSize = 1000

async function regionsStatus(pd: EmbeddedPlacementDriver): Promise<Record<string, number>> {
  const checks = Object.entries(regionChecks(pd)).map(([name, isCounted]) => {
    return { type: `${name.replace(/-region$/, '')}-region-count`, isCounted, count: 0 }
  })
  let startKey = emptyBytes
  for (;;) {
    const states = pd.regions.scan(startKey, emptyBytes, scanBatchSize)
    for (const check of checks) check.count += states.filter(check.isCounted).length
    startKey = states.at(-1)?.region.endKey ?? emptyBytes
    if (startKey.length === 0) return Object.fromEntries(checks.map(({ type, count }) => [type, count]))
    await sleep(pd.clock, 0)
  }
}

function clusterStatus(pd: EmbeddedPlacementDriver, records: readonly StoreRecord[]): Record<string, number> {
  const status: Record<string, number> = Object.fromEntries(Object.values(metricTypeByState).map((type) => [type, 0]))
  const live = records.filter(({ meta }) => meta.state !== 'tombstone')
  for (const record of records) status[metricTypeByState[pd.storeStateName(record)]]! += 1
  const sum = (getValue: (record: StoreRecord) => number) => live.reduce((total, record) => total + getValue(record), 0)
  const isLowOnSpace = ({ stats }: StoreRecord) =>
    stats !== undefined && stats.availableBytes < stats.capacityBytes * (1 - pd.placement.lowSpaceRatio)
  return {
    ...status,
    store_low_space_count: live.filter(isLowOnSpace).length,
    store_slow_count: live.filter((record) => pd.slowScore(record) >= minSlowScore).length,
    region_count: sum(({ meta }) => pd.regions.storeLoad(meta.id).regionCount),
    leader_count: sum(({ meta }) => pd.regions.storeLoad(meta.id).leaderCount),
    storage_size: sum(({ stats }) => stats?.usedBytes ?? 0),
    storage_capacity: sum(({ stats }) => stats?.capacityBytes ?? 0),
  }
}

function storeStatus(pd: EmbeddedPlacementDriver, { meta, stats }: StoreRecord): Record<string, number> {
  const load = pd.regions.storeLoad(meta.id)
  const [capacityBytes, availableBytes] = [stats?.capacityBytes ?? 0, stats?.availableBytes ?? 0]
  const seconds = stats === undefined ? 0 : stats.intervalEnd - stats.intervalStart
  const rate = (count = 0) => (seconds > 0 ? count / seconds : 0)
  return {
    region_count: load.regionCount,
    region_size: load.regionSizeMiB,
    region_score: regionScore({ capacityBytes, availableBytes, regionSizeMiB: load.regionSizeMiB }, pd.placement),
    leader_count: load.leaderCount,
    leader_size: load.leaderSizeMiB,
    store_capacity: capacityBytes,
    store_available: availableBytes,
    store_used: stats?.usedBytes ?? 0,
    store_write_rate_bytes: rate(stats?.bytesWritten),
    store_write_rate_keys: rate(stats?.keysWritten),
    store_read_rate_bytes: rate(stats?.bytesRead),
    store_read_rate_keys: rate(stats?.keysRead),
  }
}
