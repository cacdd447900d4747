import { builtInGcServiceId, emptyBytes, physicalMs, type StoreId } from '@stratakv/core'
import { backupFollowersPrefix, formsQuorum, parseBackupFollower } from '@stratakv/core/internal'
import { formatGoDuration } from '@stratakv/pd-scheduler/internal'
import { encodeText } from './persisted-values.ts'
import type { EmbeddedPlacementDriver } from './placement-driver.ts'
import { tidbServers } from './tidb-servers.ts'
import { maxQuietOffsetMs } from './tso-clock.ts'

export const problemTypes = [
  'quorum-lost',
  'disk-full',
  'resolved-ts-stalled',
  'gc-blocked',
  'gc-abandoned',
  'clock-offset',
  'backup-behind',
] as const

/** A condition that the cluster cannot resolve by itself. */
interface ClusterProblem {
  readonly type: (typeof problemTypes)[number]
  /** `critical` if requests fail now. */
  readonly severity: 'critical' | 'warning'
  readonly message: string
  /** The section of the documentation that says what to do. */
  readonly runbook: string
  /** The stores that hold the affected regions, or that have reported the problem. */
  readonly storeIds: readonly StoreId[]
}

/** Two of TiKV's default region heartbeat intervals. */
const firstReportTimeoutMs = 120_000

const runbook = (anchor: string) => `docs/guides/recovery.md#${anchor}`

/** Finds the problems of the cluster, most severe first. Scans all regions if a store with replicas is unreachable. */
export function findClusterProblems(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  return [
    ...lostQuorum(pd),
    ...fullDisks(pd),
    ...stalledResolvedTs(pd),
    ...blockedGc(pd),
    ...abandonedGc(pd),
    ...clockOffset(pd),
    ...backupsBehind(pd),
  ]
}

function lostQuorum(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const ids = pd.storeRecords({ includeTombstones: true }).map(({ meta }) => meta.id)
  const reachable = new Set(ids.filter((id) => pd.isStoreReachable(id)))
  const leaderCount = ids.reduce((sum, id) => sum + pd.regions.storeLoad(id).leaderCount, 0)
  const isOverdue = leaderCount < pd.regions.count && pd.servingTime.elapsedMs() > firstReportTimeoutMs
  if (!isOverdue && ids.every((id) => reachable.has(id) || pd.regions.storeLoad(id).regionCount === 0)) return []
  const regions = pd.regions.scan(emptyBytes, emptyBytes, 0)
  // A region without a quorum sends no heartbeats, so its last one still lists all its peers as healthy. If it has sent
  // none since PD started, the saved record may also lack a voter.
  const lost = regions
    .filter(
      ({ region, leader }) => (isOverdue && !leader) || !formsQuorum(region, ({ storeId }) => reachable.has(storeId)),
    )
    .map(({ region }) => region)
  if (lost.length === 0) return []
  const storeIds = [...new Set(lost.flatMap(({ peers }) => peers.map(({ storeId }) => storeId)))].sort((a, b) => a - b)
  const unreachable = storeIds.filter((id) => !reachable.has(id)).join(', ') || 'none that PD has on record'
  const message = `${lost.length} of ${regions.length} regions have lost their quorum and are unavailable. Unreachable stores: ${unreachable}.`
  const link = runbook('a-majority-of-stores-is-lost')
  return [{ type: 'quorum-lost', severity: 'critical', message, runbook: link, storeIds }]
}

/** A store reports no available space once it is below its reserve. */
function fullDisks(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const storeIds = pd
    .storeRecords({ includeTombstones: false })
    .filter(({ meta, stats }) => stats?.availableBytes === 0 && stats.capacityBytes > 0 && pd.isStoreReachable(meta.id))
    .map(({ meta }) => meta.id)
  if (storeIds.length === 0) return []
  const message = `Free disk space is below storage.reserve-space, so new data is rejected. Stores: ${storeIds.join(', ')}.`
  return [{ type: 'disk-full', severity: 'critical', message, runbook: runbook('a-disk-is-full'), storeIds }]
}

/** The reachable stores whose last heartbeat has this field, and its highest value as text. */
function reportsOf(pd: EmbeddedPlacementDriver, field: 'resolvedTsStalledMs' | 'gcBlockedMs') {
  const records = pd
    .storeRecords({ includeTombstones: false })
    .filter(({ meta, stats }) => stats?.[field] !== undefined && pd.isStoreReachable(meta.id))
  const seconds = Math.round(Math.max(0, ...records.map(({ stats }) => stats![field]!)) / 1000)
  return { storeIds: records.map(({ meta }) => meta.id), duration: formatGoDuration(seconds * 1000) }
}

function stalledResolvedTs(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const { storeIds, duration } = reportsOf(pd, 'resolvedTsStalledMs')
  if (storeIds.length === 0) return []
  const message = `The resolved timestamp is ${duration} behind, which delays stale reads, change feeds and followed backups. Stores: ${storeIds.join(', ')}.`
  const link = runbook('the-resolved-timestamp-is-stalled')
  return [{ type: 'resolved-ts-stalled', severity: 'warning', message, runbook: link, storeIds }]
}

function blockedGc(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const { storeIds, duration } = reportsOf(pd, 'gcBlockedMs')
  if (storeIds.length === 0) return []
  const [lowest] = pd.gc.serviceSafePoints().toSorted((left, right) => Number(left.safePoint - right.safePoint))
  const cause =
    lowest === undefined || ['gc_worker', builtInGcServiceId].includes(lowest.serviceId)
      ? `a long transaction or a failure, which the log of store ${storeIds[0]} names`
      : `the service safe point of "${lowest.serviceId}"`
  const message = `GC is ${duration} behind gc.life-time, so old versions accumulate. It is blocked by ${cause}.`
  return [{ type: 'gc-blocked', severity: 'warning', message, runbook: runbook('gc-is-blocked'), storeIds }]
}

function abandonedGc({ gc, etcd }: EmbeddedPlacementDriver): ClusterProblem[] {
  if (!gc.isManagedByTidb || tidbServers(etcd).length > 0) return []
  const safePoint = gc.gcSafePoint === 0n ? '0' : new Date(physicalMs(gc.gcSafePoint)).toISOString()
  const message = `TiDB manages GC, but no TiDB server is running, so the safe point stays at ${safePoint} and old versions accumulate. Start TiDB, or resume built-in GC with \`stratakv pd resume-gc\`.`
  return [
    { type: 'gc-abandoned', severity: 'warning', message, runbook: runbook('tidb-has-left-gc-behind'), storeIds: [] },
  ]
}

function clockOffset({ clockOffsetMs, name }: EmbeddedPlacementDriver): ClusterProblem[] {
  if (clockOffsetMs <= maxQuietOffsetMs) return []
  const offset = formatGoDuration(1000 * Math.round(clockOffsetMs / 1000))
  const message = `Timestamps are ${offset} ahead of the wall clock of the PD leader ${name}. Either that clock is behind, or a clock was ahead earlier.`
  const link = runbook('timestamps-are-ahead-of-the-clock')
  return [{ type: 'clock-offset', severity: 'warning', message, runbook: link, storeIds: [] }]
}

/** The keys that start with the prefix, whose last character `/` precedes `0`. */
const followerKeys = {
  key: encodeText(backupFollowersPrefix),
  rangeEnd: encodeText(`${backupFollowersPrefix.slice(0, -1)}0`),
}

function backupsBehind(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const decoder = new TextDecoder()
  return pd.etcd.range(followerKeys, 0).entries.flatMap(({ key, value }) => {
    const follower = parseBackupFollower(decoder.decode(value))
    if (follower === undefined) return []
    const lagMs = Math.max(0, pd.unixMs() - physicalMs(BigInt(follower.checkpoint)))
    const age = formatGoDuration(1000 * Math.round(lagMs / 1000))
    const isStopped = follower.state === 'stopped'
    const faults = [
      ...(isStopped || lagMs > follower.maxLagMs
        ? [`${isStopped ? 'has stopped' : 'lags or has crashed'}, with a checkpoint that is ${age} old`]
        : []),
      ...follower.missing.map((each) => `lacks ${each}`),
    ]
    if (faults.length === 0) return []
    const message = `The followed backup ${follower.id} of ${decoder.decode(key).slice(backupFollowersPrefix.length)} ${faults.join(', and ')}.`
    const link = runbook('a-followed-backup-is-behind')
    return [{ type: 'backup-behind', severity: 'warning', message, runbook: link, storeIds: [] } as const]
  })
}
