import type { Instant, StoreId, StoreLabel, StoreStats } from '@stratakv/core'
import { labelValue } from './placement/placement-rule.ts'

/** A store that is up, with its latest heartbeat. */
export interface ReportingStore {
  readonly labels: readonly StoreLabel[]
  readonly stats: StoreStats
  /** True if its leaders are evicted because it is slow, which an earlier PD leader may have decided. */
  readonly isEvicted: boolean
}

const diskMetrics = ['logLatencyMs', 'engineLatencyMs', 'applyDelayMs', 'compactionMs'] as const
type DiskMetric = (typeof diskMetrics)[number]

/** How a store was last seen to be worse than its peers. */
export interface Slowness {
  readonly metric: DiskMetric
  readonly ms: number
  readonly peerMs: number
}

/** Clients hardly notice less than this, however fast the other stores are. */
const minSlowMs: Readonly<Record<DiskMetric, number>> = {
  logLatencyMs: 20,
  engineLatencyMs: 100,
  applyDelayMs: 250,
  compactionMs: 8000,
}
const slowRatio = 5
/** A slow store has to get this much below both limits to recover. */
const recoveryFactor = 2
/** Stores report a change at once. So if all disks have slowed down, the other reports arrive within this time. */
const confirmMs = 2000
const recoveryMs = 10_000
/** A busy region slows down all three of its stores, which is not the fault of their disks. */
const maxSlowHosts = 2

/** The range of PD's slow score. Between the two, a store is neither evicted nor released. */
export const slowScores = { healthy: 1, suspect: 50, slow: 100 } as const

export function isClearlySlower({ metric, ms, peerMs }: Slowness): boolean {
  return ms >= Math.max(minSlowMs[metric], slowRatio * peerMs)
}

interface Suspect {
  readonly since: Instant
  readonly slowness: Slowness
  /** Set while the store is no longer worse than its peers. */
  recoveringSince: Instant | undefined
}

/**
 * Finds the stores whose disks are clearly slower than those of their peers. Stores on one host may share a disk, so they
 * count as one. Only a minority can be slow, because leaders need somewhere better to go.
 *
 * TiKV 6.1 has each store compare its log latency with 500 ms instead, which misses a disk that is merely a hundred
 * times slower than the others.
 */
export class SlowStoreDetector {
  /** A store stays here while it is down, because a restart does not repair a disk. */
  readonly #suspects = new Map<StoreId, Suspect>()
  readonly #firstComparedAt = new Map<StoreId, Instant>()
  /** The stores that may be slow: they have no peer to be compared with, or an earlier PD leader has evicted them. */
  #undecided: readonly StoreId[] = []

  /** Must be called after each store heartbeat. */
  observe(stores: readonly ReportingStore[], now: Instant): void {
    const measured = stores.filter(({ stats }) => stats.logLatencyMs !== undefined)
    const metrics = diskMetrics.map((metric) => ({
      metric,
      minPeerMs: referenceMs(measured, (stats) => stats[metric] ?? 0),
      maxPeerMs: referenceMs(measured, (stats) => (stats[metric] ?? 0) + (stats.loopWaitMs ?? 0)),
    }))
    const throttled = measured.filter(({ stats }) => stats.isThrottled)
    const hasPeers = metrics[0]!.minPeerMs !== undefined

    const undecided: StoreId[] = []
    for (const { stats, isEvicted } of measured) {
      const firstComparedAt = this.#firstComparedAt.get(stats.storeId) ?? now
      if (hasPeers) this.#firstComparedAt.set(stats.storeId, firstComparedAt)
      // Later, an eviction only means that the store has flapped, and is not trusted yet.
      const isInherited = isEvicted && now - firstComparedAt < recoveryMs

      const isSlow = isInherited || this.slowness(stats.storeId, now) !== undefined
      const isPeerThrottled = throttled.some((peer) => peer.stats !== stats)
      const slowness = isSlow ? reasonToStaySlow(stats, metrics) : reasonToBecomeSlow(stats, metrics, isPeerThrottled)

      if (isInherited) undecided.push(stats.storeId)
      if (slowness !== undefined && !hasPeers) undecided.push(stats.storeId)
      else this.#record(stats.storeId, slowness, now)
    }
    this.#undecided = undecided
  }

  /** Returns why the store counts as slow, or `undefined` if it does not. */
  slowness(id: StoreId, now: Instant): Slowness | undefined {
    const suspect = this.#suspects.get(id)
    if (suspect === undefined || now - suspect.since < confirmMs) return undefined
    return now - (suspect.recoveringSince ?? now) < recoveryMs ? suspect.slowness : undefined
  }

  /** One of {@link slowScores}. A store that reports no latencies keeps the score that it reports. */
  scoreOf({ storeId, logLatencyMs, slowScore = slowScores.healthy }: StoreStats, now: Instant): number {
    if (logLatencyMs === undefined) return slowScore
    if (this.slowness(storeId, now) !== undefined) return slowScores.slow
    const suspect = this.#suspects.get(storeId)
    const isSuspect =
      (suspect !== undefined && suspect.recoveringSince === undefined) || this.#undecided.includes(storeId)
    return isSuspect ? slowScores.suspect : slowScores.healthy
  }

  #record(id: StoreId, slowness: Slowness | undefined, now: Instant): void {
    const suspect = this.#suspects.get(id)
    const isSlow = this.slowness(id, now) !== undefined
    if (slowness !== undefined) {
      const isContinued = suspect !== undefined && (isSlow || suspect.recoveringSince === undefined)
      this.#suspects.set(id, { since: isContinued ? suspect.since : now, slowness, recoveringSince: undefined })
    } else if (isSlow) suspect!.recoveringSince ??= now
    else this.#suspects.delete(id)
  }
}

/** A metric of the other stores, without and with their wait for the event loop. `undefined` if there are none. */
interface PeerMetric {
  readonly metric: DiskMetric
  readonly minPeerMs: number | undefined
  readonly maxPeerMs: number | undefined
}

/** A store becomes slow at five times its peers' latency, including their wait, which hides how fast their disks are. */
function reasonToBecomeSlow(stats: StoreStats, peers: readonly PeerMetric[], isPeerThrottled: boolean) {
  return peers
    .filter(({ metric }) => showsSlowDisk(metric, stats, isPeerThrottled))
    .map(({ metric, maxPeerMs = 0 }): Slowness => ({ metric, ms: stats[metric] ?? 0, peerMs: maxPeerMs }))
    .find(isClearlySlower)
}

/** A store stays slow until every metric is below half of its limit. Only a fifth of the peers' wait counts for that. */
function reasonToStaySlow(stats: StoreStats, peers: readonly PeerMetric[]): Slowness | undefined {
  const measures = peers.map(({ metric, minPeerMs = 0, maxPeerMs = 0 }) => ({
    metric,
    ms: stats[metric] ?? 0,
    peerMs: Math.max(minPeerMs, maxPeerMs / slowRatio),
  }))
  return (
    measures.find(isClearlySlower) ??
    measures.find((each) => isClearlySlower({ ...each, ms: recoveryFactor * each.ms }))
  )
}

/** True if a high value of the metric is enough to make a store slow. Any metric can keep it so. */
function showsSlowDisk(metric: DiskMetric, stats: StoreStats, isPeerThrottled: boolean): boolean {
  switch (metric) {
    case 'logLatencyMs':
      return true
    case 'engineLatencyMs':
      // A peer that throttles its clients has fast writes, although its disk is at its limit too.
      return (stats.applyDelayMs ?? 0) >= minSlowMs.applyDelayMs && !isPeerThrottled
    case 'applyDelayMs':
      // When equal stores run out of CPU, the quorum leaves one of them behind as well.
      return false
    case 'compactionMs':
      return stats.isThrottled === true
  }
}

/** The value of the worst host beyond those that may be slow; `undefined` if there is only one host. */
function referenceMs(stores: readonly ReportingStore[], measure: (stats: StoreStats) => number): number | undefined {
  const worstByHost = new Map<string | StoreId, number>()
  for (const { labels, stats } of stores) {
    const host = labelValue(labels, 'host') || stats.storeId
    worstByHost.set(host, Math.max(worstByHost.get(host) ?? 0, measure(stats)))
  }
  const minorityCount = Math.max(1, Math.floor((worstByHost.size - 1) / 2))
  return [...worstByHost.values()].sort((left, right) => right - left)[Math.min(maxSlowHosts, minorityCount)]
}
