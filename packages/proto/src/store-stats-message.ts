import type { RegionReadStats, StoreStats } from '@stratakv/core'
import { PeerStat, QueryStats, StoreStats as StoreStatsMessage } from './gen/pdpb.ts'

/**
 * StrataKV-specific latencies, sent as entries of `op_latencies`. The values must be integers, so the unit is
 * microseconds. Upstream PD stores but ignores unknown keys. "Propose wait" here is the latency from proposal to
 * commit, not TiKV's wait before a proposal.
 */
const latencyKeys = [
  ['commitLatencyMs', 'stratakv-propose-wait-us'],
  ['loopDelayMs', 'stratakv-loop-delay-us'],
  ['heartbeatIntervalMs', 'stratakv-heartbeat-interval-us'],
  ['resolvedTsStalledMs', 'stratakv-resolved-ts-stalled-us'],
  ['gcBlockedMs', 'stratakv-gc-blocked-us'],
] as const

export function storeStatsToMessage(stats: StoreStats): StoreStatsMessage {
  const latencies = latencyKeys.map(([field, key]) => [key, stats[field]] as const)
  return StoreStatsMessage.create({
    storeId: stats.storeId,
    capacity: stats.capacityBytes,
    available: stats.availableBytes,
    usedSize: stats.usedBytes,
    regionCount: stats.regionCount,
    isBusy: stats.isBusy,
    bytesWritten: stats.bytesWritten,
    keysWritten: stats.keysWritten,
    bytesRead: stats.bytesRead,
    keysRead: stats.keysRead,
    queryStats: stats.queries && QueryStats.create(stats.queries),
    interval: { startTimestamp: stats.intervalStart, endTimestamp: stats.intervalEnd },
    sendingSnapCount: stats.sendingSnapshotCount ?? 0,
    receivingSnapCount: stats.receivingSnapshotCount ?? 0,
    applyingSnapCount: stats.applyingSnapshotCount ?? 0,
    startTime: stats.startTimestamp ?? 0,
    slowScore: Math.floor(stats.slowScore ?? 0),
    peerStats: (stats.hotReads ?? []).map(({ regionId, bytesRead, keysRead, queries }) =>
      PeerStat.create({
        regionId,
        readBytes: bytesRead,
        readKeys: keysRead,
        queryStats: queries && QueryStats.create(queries),
      }),
    ),
    opLatencies: latencies.flatMap(([key, ms]) => (ms === undefined ? [] : [{ key, value: Math.round(ms * 1000) }])),
  })
}

export function storeStatsFromMessage(message: StoreStatsMessage): StoreStats {
  const latencies = latencyKeys.flatMap(([field, key]) =>
    message.opLatencies.filter((pair) => pair.key === key).map(({ value }) => [field, value / 1000]),
  )
  return {
    storeId: message.storeId,
    capacityBytes: message.capacity,
    availableBytes: message.available,
    usedBytes: message.usedSize,
    regionCount: message.regionCount,
    isBusy: message.isBusy,
    bytesWritten: message.bytesWritten,
    keysWritten: message.keysWritten,
    bytesRead: message.bytesRead,
    keysRead: message.keysRead,
    ...(message.queryStats && { queries: message.queryStats }),
    intervalStart: message.interval?.startTimestamp ?? 0,
    intervalEnd: message.interval?.endTimestamp ?? 0,
    sendingSnapshotCount: message.sendingSnapCount,
    receivingSnapshotCount: message.receivingSnapCount,
    applyingSnapshotCount: message.applyingSnapCount,
    startTimestamp: message.startTime,
    slowScore: message.slowScore,
    ...(message.peerStats.length === 0 ? {} : { hotReads: message.peerStats.map(toRegionReadStats) }),
    ...Object.fromEntries(latencies),
  }
}

function toRegionReadStats({ regionId, readBytes, readKeys, queryStats }: PeerStat): RegionReadStats {
  return { regionId, bytesRead: readBytes, keysRead: readKeys, ...(queryStats && { queries: queryStats }) }
}
