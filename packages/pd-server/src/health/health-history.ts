import type { RegionId, StoreId, StoreStats } from '@stratakv/core'
import type { RegionState } from '@stratakv/pd-scheduler'
import { slowScores } from '@stratakv/pd-scheduler/internal'
import { isStoreReachable, type StoreRecord } from '../stores.ts'

/** Clients notice an event loop that is blocked for this long at a time. */
const maxLoopDelayMs = 100
/** An event loop with less delay than this does not explain a slow probe. */
const maxResponsiveDelayMs = 50
/** Includes the time that a heartbeat is in flight. */
const maxClockSkewMs = 1000

/** Conditions that are normal for a moment, and significant only if one heartbeat after another reports them. */
const symptoms = {
  busy: ({ isBusy, loopDelayMs = 0 }: StoreStats) => isBusy || loopDelayMs > maxLoopDelayMs,
  responsive: ({ isBusy, loopDelayMs = 0 }: StoreStats) => !isBusy && loopDelayMs <= maxResponsiveDelayMs,
  slow: ({ slowScore = slowScores.healthy }: StoreStats) => slowScore >= slowScores.slow,
  throttled: ({ isThrottled = false }: StoreStats) => isThrottled,
  skewed: (stats: StoreStats, unixMs: number) => Math.abs((stats.unixMs ?? unixMs) - unixMs) > maxClockSkewMs,
}

/** Older history does not count, so that a store is not reported long after it has recovered. */
const maxBusyMs = 60_000

/** Only the GC leader reports blocked GC. When another store takes that role, it needs a minute to start its first run. */
const gcHandoverMs = 120_000

export const outageWindowMs = 600_000

type Symptom = keyof typeof symptoms

interface StoreHistory {
  /** The first heartbeat after the store's latest restart or silence. */
  readonly upSinceMs: number
  readonly lastSeenMs: number
  /** When its heartbeats have resumed after a silence without a restart, within `outageWindowMs`. */
  readonly resumedAtMs: readonly number[]
  readonly symptomSinceMs: ReadonlyMap<string, number>
  /** The time that the store has been busy, less the time that it has not, from 0 to `maxBusyMs`. */
  readonly busyMs: number
}

/**
 * Remembers since when heartbeats have reported each condition. All times are serving times of this PD instance, so a
 * new leader starts afresh.
 */
export class HealthHistory {
  readonly #stores = new Map<StoreId, StoreHistory>()
  /** Only regions with a pending or down peer have an entry. */
  readonly #laggingSinceMs = new Map<RegionId, ReadonlyMap<StoreId, number>>()
  #gcBlock: { readonly storeId: StoreId; readonly lagMs: number; readonly reportedAtMs: number } | undefined
  #lastJoinMs = Number.NEGATIVE_INFINITY

  /** @param before the store's record without this heartbeat */
  onStoreHeartbeat(before: StoreRecord, stats: StoreStats, unixMs: number, nowMs: number): void {
    const known = this.#stores.get(stats.storeId)
    const isSameRun = before.stats?.startTimestamp === stats.startTimestamp
    const hasStayedUp = isSameRun && isStoreReachable(before, nowMs)
    const resumedAtMs = this.#outages(stats.storeId, nowMs)
    if (isSameRun && !hasStayedUp) resumedAtMs.push(nowMs)
    const continued = hasStayedUp ? known : undefined
    const present = Object.entries(symptoms).filter(([, isPresent]) => isPresent(stats, unixMs))
    const elapsedMs = nowMs - (continued?.lastSeenMs ?? nowMs)
    const busyMs = (continued?.busyMs ?? 0) + (continued?.symptomSinceMs.has('busy') ? elapsedMs : -elapsedMs)

    if (stats.gcBlockedMs !== undefined)
      this.#gcBlock = { storeId: stats.storeId, lagMs: stats.gcBlockedMs, reportedAtMs: nowMs }
    this.#stores.set(stats.storeId, {
      upSinceMs: continued?.upSinceMs ?? nowMs,
      lastSeenMs: nowMs,
      resumedAtMs,
      busyMs: Math.min(Math.max(0, busyMs), maxBusyMs),
      symptomSinceMs: new Map(present.map(([name]) => [name, continued?.symptomSinceMs.get(name) ?? nowMs])),
    })
  }

  onRegionHeartbeat({ region, pendingPeers, downPeers }: RegionState, nowMs: () => number): void {
    if (pendingPeers.length + downPeers.length === 0) {
      this.#laggingSinceMs.delete(region.id)
      return
    }
    const known = this.#laggingSinceMs.get(region.id)
    const storeIds = [...pendingPeers, ...downPeers.map(({ peer }) => peer)].map(({ storeId }) => storeId)
    this.#laggingSinceMs.set(region.id, new Map(storeIds.map((id) => [id, known?.get(id) ?? nowMs()])))
  }

  onRegionRemoved(id: RegionId): void {
    this.#laggingSinceMs.delete(id)
  }

  /** How often the store has been disconnected within `outageWindowMs`, without a restart. */
  outageCount(id: StoreId, nowMs: number): number {
    return this.#outages(id, nowMs).length
  }

  #outages(id: StoreId, nowMs: number): number[] {
    return (this.#stores.get(id)?.resumedAtMs ?? []).filter((atMs) => nowMs - atMs < outageWindowMs)
  }

  /** The latest report of blocked GC, unless it is out of date. */
  gcBlock(nowMs: number): { readonly storeId: StoreId; readonly lagMs: number } | undefined {
    return this.#gcBlock !== undefined && nowMs - this.#gcBlock.reportedAtMs < gcHandoverMs ? this.#gcBlock : undefined
  }

  /** Must be called when a new store has registered. */
  onJoin(nowMs: number): void {
    this.#lastJoinMs = nowMs
  }

  /** `-Infinity` if no store has joined under this PD instance. */
  get lastJoinMs(): number {
    return this.#lastJoinMs
  }

  /** `Infinity` before the store's first heartbeat. */
  upSinceMs(id: StoreId): number {
    return this.#stores.get(id)?.upSinceMs ?? Number.POSITIVE_INFINITY
  }

  /** The time between the first and the latest of the consecutive heartbeats with the symptom; 0 without it. */
  durationMs(id: StoreId, symptom: Symptom): number {
    const store = this.#stores.get(id)
    return store === undefined ? 0 : store.lastSeenMs - (store.symptomSinceMs.get(symptom) ?? store.lastSeenMs)
  }

  /** For a store that is busy now, how much longer it has recently been busy than not. A backlog can come and go. */
  busyMs(id: StoreId): number {
    const store = this.#stores.get(id)
    return store?.symptomSinceMs.has('busy') ? store.busyMs : 0
  }

  /** The regions whose peer has been pending or down since `sinceMs` although its store was up, by that store. */
  laggingRegions(sinceMs: number): Map<StoreId, Set<RegionId>> {
    const lagging = new Map<StoreId, Set<RegionId>>()
    for (const [regionId, peers] of this.#laggingSinceMs) {
      for (const [storeId, peerSinceMs] of peers) {
        if (Math.max(peerSinceMs, this.upSinceMs(storeId)) > sinceMs) continue
        lagging.set(storeId, (lagging.get(storeId) ?? new Set()).add(regionId))
      }
    }
    return lagging
  }
}
