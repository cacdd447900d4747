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
  ['logLatencyMs', 'stratakv-log-latency-us'],
  ['applyDelayMs', 'stratakv-apply-delay-us'],
  ['compactionMs', 'stratakv-compaction-us'],
  ['engineLatencyMs', 'stratakv-engine-latency-us'],
  ['loopWaitMs', 'stratakv-loop-wait-us'],
  ['heartbeatIntervalMs', 'stratakv-heartbeat-interval-us'],
  ['resolvedTsStalledMs', 'stratakv-resolved-ts-stalled-us'],
  ['gcBlockedMs', 'stratakv-gc-blocked-us'],
  ['unixMs', 'stratakv-unix-us'],
] as const
/** The other extensions use the same list. A flag is present only if it is true. */
const flagKeys = [
  ['hasFailed', 'stratakv-failed'],
  ['isThrottled', 'stratakv-throttled'],
] as const
const integerKeys = [
  ['pdMemberId', 'stratakv-pd-member'],
  ['reserveBytes', 'stratakv-reserve-bytes'],
  ['restartCount', 'stratakv-restarts'],
  ['crashCount', 'stratakv-crashes'],
] as const
/** The text follows the prefix. */
const textPrefixes = [
  ['release', 'stratakv-release-'],
  ['failureCode', 'stratakv-failure-code-'],
  ['diskErrno', 'stratakv-disk-errno-'],
  ['lostDirectory', 'stratakv-lost-directory-'],
] as const
/** A store's ID follows it. The value is 1 if the probe has succeeded. */
const probePrefix = 'stratakv-probe-'
/** A store's ID follows it. */
const slowProbePrefix = 'stratakv-slow-probe-'

type Extension = StoreStatsMessage['opLatencies'][number]

function encodeExtensions(stats: StoreStats): Extension[] {
  const { probes = {} } = stats
  const latencies = latencyKeys.map(([field, key]) => [key, stats[field]] as const)
  return [
    ...latencies.flatMap(([key, ms]) => (ms === undefined ? [] : [{ key, value: Math.round(ms * 1000) }])),
    ...flagKeys.filter(([field]) => stats[field]).map(([, key]) => ({ key, value: 1 })),
    ...integerKeys.flatMap(([field, key]) =>
      stats[field] === undefined ? [] : [{ key, value: Math.ceil(stats[field]) }],
    ),
    ...textPrefixes.flatMap(([field, prefix]) =>
      stats[field] === undefined ? [] : [{ key: `${prefix}${stats[field]}`, value: 1 }],
    ),
    ...Object.entries(probes).map(([id, isReached]) => ({ key: `${probePrefix}${id}`, value: Number(isReached) })),
    ...(stats.slowProbes ?? []).map((id) => ({ key: `${slowProbePrefix}${id}`, value: 1 })),
  ]
}

function decodeExtensions(extensions: readonly Extension[]): Partial<StoreStats> {
  const named = (name: string) => extensions.filter(({ key }) => key === name)
  const prefixed = (prefix: string) =>
    extensions.filter(({ key }) => key.startsWith(prefix)).map(({ key, value }) => [key.slice(prefix.length), value])
  const probes = prefixed(probePrefix).map(([id, value]) => [id, value === 1])
  const slowProbes = prefixed(slowProbePrefix).map(([id]) => Number(id))
  return Object.fromEntries([
    ...latencyKeys.flatMap(([field, key]) => named(key).map(({ value }) => [field, value / 1000])),
    ...flagKeys.flatMap(([field, key]) => named(key).map(() => [field, true])),
    ...integerKeys.flatMap(([field, key]) => named(key).map(({ value }) => [field, value])),
    ...textPrefixes.flatMap(([field, prefix]) => prefixed(prefix).map(([text]) => [field, text])),
    ...(probes.length === 0 ? [] : [['probes', Object.fromEntries(probes)]]),
    ...(slowProbes.length === 0 ? [] : [['slowProbes', slowProbes]]),
  ])
}

export function storeStatsToMessage(stats: StoreStats): StoreStatsMessage {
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
    opLatencies: encodeExtensions(stats),
  })
}

export function storeStatsFromMessage(message: StoreStatsMessage): StoreStats {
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
    ...decodeExtensions(message.opLatencies),
  }
}

function toRegionReadStats({ regionId, readBytes, readKeys, queryStats }: PeerStat): RegionReadStats {
  return { regionId, bytesRead: readBytes, keysRead: readKeys, ...(queryStats && { queries: queryStats }) }
}
