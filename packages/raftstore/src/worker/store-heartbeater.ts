import {
  type Clock,
  type DiskSpace,
  type LoopDelayMonitor,
  type PlacementDriver,
  type RecoveryPlan,
  type StoreReport,
  type StoreStats,
  StrataError,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import type { KvFlow, RaftKv } from '../raft-kv.ts'
import { DiskMonitor, type DiskMonitorDeps } from './disk-monitor.ts'
import { queriesSince } from './query-counter.ts'
import { createStoreMetrics, type StoreMetrics } from './store-metrics.ts'

/** The dependencies of a {@link StoreHeartbeater}. The caller owns all of them. */
export interface StoreHeartbeaterDeps extends DiskMonitorDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly placementDriver: PlacementDriver
  readonly kv: RaftKv
  /** If `undefined`, event loop delay is not measured. */
  readonly openLoopDelay: (() => LoopDelayMonitor) | undefined
  /** Returns additional fields for each heartbeat. */
  readonly extraStats?: (() => Partial<StoreStats>) | undefined
  /** Sends a heartbeat for every region that the store leads. Called after each step of an unsafe recovery. */
  readonly reportRegions?: (() => Promise<void>) | undefined
  /** Called before each step of an unsafe recovery that may lose data. If it rejects, the step is not executed. */
  readonly beforeDataLoss?: (() => Promise<void> | undefined) | undefined
  /** Receives the outcome of each heartbeat. */
  readonly pdLog: { recordFailure(message: string, error: unknown): void; recordSuccess(): void }
}

/** The options of a {@link StoreHeartbeater}. */
export interface StoreHeartbeaterOptions {
  /** Interval between store heartbeats. */
  readonly heartbeatIntervalMs: number
  /** The store reports itself as busy if its event loop or its Raft log stalls for this long. */
  readonly electionTimeoutMs: number
  /** The store's start time in Unix seconds. */
  readonly startTimestamp: number
  /** `raftstore.capacity`: the store treats its disk as no larger than this. Default: 0, which is no limit. */
  readonly capacityBytes?: number
}

/** Interval between checks of the disk space and the apply backlog. */
const checkIntervalMs = 1000
/** Unsafe recovery advances one step per heartbeat, so heartbeats are this frequent until PD has sent no plan for a while. */
const recoveryHeartbeatIntervalMs = 500
const recoveryIdleMs = 30_000

/**
 * Sends store heartbeats to PD, and runs the `DiskMonitor`. A failed store sends one last heartbeat, which says so.
 */
export class StoreHeartbeater {
  readonly #deps: StoreHeartbeaterDeps
  readonly #options: StoreHeartbeaterOptions
  readonly #metrics: StoreMetrics
  #loopDelay: LoopDelayMonitor | undefined
  readonly #timers = new Set<Timer>()
  /** In-flight disk and engine operations, which `close` waits for. */
  readonly #running = new Set<Promise<unknown>>()
  readonly #disk: DiskMonitor
  /** What the last heartbeat said. PD must hear of a change at once, because it decides where leaders may go. */
  #reported = { isDiskLow: false, takesLeaders: true }
  #reportedFlow: KvFlow = { bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0, queries: {} }
  #intervalStart: number
  /** The last recovery plan. Its `report` is set once it has been executed. */
  #recovery: { report?: StoreReport } | undefined
  #lastPlanAt = Number.NEGATIVE_INFINITY
  #lastStats: StoreStats | undefined
  /** The state of `reportNow`. `outdated`: it was called again while its heartbeat was in flight. */
  #extraReport: 'none' | 'in-flight' | 'outdated' = 'none'
  #isClosed = false

  constructor(deps: StoreHeartbeaterDeps, options: StoreHeartbeaterOptions) {
    this.#deps = deps
    this.#options = options
    this.#disk = new DiskMonitor(deps, options.capacityBytes ?? 0)
    this.#metrics = createStoreMetrics(deps.telemetry)
    this.#intervalStart = this.#unixSeconds()
  }

  /** Disk space at the last check. Zero if unknown. */
  get diskSpace(): DiskSpace {
    return this.#disk.space
  }

  /** Resolves after the first disk check and the first heartbeat, then repeats both periodically. */
  async start(): Promise<void> {
    this.#loopDelay = this.#deps.openLoopDelay?.()
    this.#deps.store.health.watchStats(() => this.reportNow())
    await this.#disk.check()
    await this.#sendHeartbeat()
    void this.#deps.store.failed.then((error) => this.#reportFailure(error))
    this.#runPeriodically(
      'disk space check',
      () => checkIntervalMs,
      () => this.#check(),
    )
    this.#runPeriodically(
      'store heartbeat',
      () => this.#heartbeatIntervalMs,
      () => this.#sendHeartbeat(),
    )
  }

  get #heartbeatIntervalMs(): number {
    const { heartbeatIntervalMs } = this.#options
    const isRecovering = this.#deps.clock.now() - this.#lastPlanAt < recoveryIdleMs
    return isRecovering ? Math.min(heartbeatIntervalMs, recoveryHeartbeatIntervalMs) : heartbeatIntervalMs
  }

  /**
   * Reports the store as busy, so that PD schedules no leaders to it while it transfers its leaders away during
   * shutdown. Does not wait for the response, because PD may be unreachable.
   */
  reportShutdown(): void {
    this.#deps.store.markStopping()
    this.#sendHeartbeat().catch(() => {})
  }

  /** Sends an extra heartbeat, one at a time. Does not wait for the response, because PD may be unreachable. */
  reportNow(): void {
    if (this.#isClosed || this.#lastStats === undefined) return
    this.#extraReport = this.#extraReport === 'none' ? 'in-flight' : 'outdated'
    if (this.#extraReport === 'outdated') return

    void this.#sendHeartbeat()
      .catch((error) => this.#isClosed || this.#deps.pdLog.recordFailure('store heartbeat failed', error))
      .then(() => {
        const isOutdated = this.#extraReport === 'outdated'
        this.#extraReport = 'none'
        if (isOutdated) this.reportNow()
      })
  }

  /** Repeats the last stats, because the engine may no longer respond. If this is lost, PD still notices the silence. */
  #reportFailure(error: Error): void {
    if (this.#isClosed || this.#lastStats === undefined) return
    // Only the code is sent, because a message may contain keys.
    const failureCode = rootCodeOf(error)
    const stats = { ...this.#lastStats, isBusy: true, hasFailed: true, ...(failureCode && { failureCode }) }
    this.#deps.placementDriver.storeHeartbeat(stats).catch(() => {})
  }

  /**
   * Stops the timers and waits for in-flight disk and engine operations. Does not wait for PD, which may be
   * unreachable.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const timer of this.#timers) timer.cancel()
    this.#loopDelay?.close()
    await Promise.allSettled([...this.#running, this.#disk.close()])
  }

  #runPeriodically(taskName: string, intervalMs: () => number, work: () => Promise<void>): void {
    if (this.#isClosed) return
    const timer = this.#deps.clock.after(intervalMs(), () => {
      this.#timers.delete(timer)
      // Failures are only logged, because PD tolerates an occasional missed heartbeat.
      void work()
        .catch((error) => this.#isClosed || this.#deps.pdLog.recordFailure(`${taskName} failed`, error))
        .then(() => this.#runPeriodically(taskName, intervalMs, work))
    })
    this.#timers.add(timer)
  }

  async #track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work)
    try {
      return await work
    } finally {
      this.#running.delete(work)
    }
  }

  async #check(): Promise<void> {
    await this.#disk.check()
    const { isDiskLow, takesLeaders } = this.#reported
    if (isDiskLow !== this.#disk.isLow || takesLeaders !== this.#takesLeaders) this.reportNow()
  }

  get #takesLeaders(): boolean {
    return this.#deps.store.health.state === 'normal'
  }

  /** A store is busy if it takes no leaders, or if its log or its event loop has stalled for an election timeout. */
  #takeHealthStats(): Pick<StoreStats, 'isBusy'> {
    const { store } = this.#deps
    const { longestWriteMs, ...diskStats } = store.health.stats.take()
    const delays = this.#loopDelay?.take()
    const commitLatencyMs = store.takeCommitLatencyMs()
    const hasStalled = Math.max(longestWriteMs, delays?.maxMs ?? 0) >= this.#options.electionTimeoutMs
    return {
      ...diskStats,
      isBusy: !this.#reported.takesLeaders || hasStalled,
      ...(commitLatencyMs === undefined ? {} : { commitLatencyMs }),
      ...(delays === undefined ? {} : { loopDelayMs: delays.p99Ms }),
    }
  }

  async #sendHeartbeat(): Promise<void> {
    const { kv, store, placementDriver, pdLog } = this.#deps
    if (store.failure !== undefined) return

    const { flow } = kv
    const reported = this.#reportedFlow
    const { sending, receiving, applying } = store.snapshotCounts
    const intervalEnd = this.#unixSeconds()
    const usedBytes = await this.#track(this.#usedBytes())
    if (this.#isClosed || store.failure !== undefined) return

    const views = store.views()
    const { space, isLow: isDiskLow } = this.#disk
    this.#reported = { isDiskLow, takesLeaders: this.#takesLeaders }
    const stats: StoreStats = {
      ...this.#deps.extraStats?.(),
      storeId: store.storeId,
      capacityBytes: space.capacityBytes,
      // A store that rejects new data reports no free space, so that PD moves its leaders elsewhere.
      availableBytes: isDiskLow ? 0 : space.availableBytes,
      reserveBytes: this.#deps.diskSpaceGuard.thresholdBytes,
      usedBytes,
      regionCount: views.length,
      bytesWritten: flow.bytesWritten - reported.bytesWritten,
      keysWritten: flow.keysWritten - reported.keysWritten,
      bytesRead: flow.bytesRead - reported.bytesRead,
      keysRead: flow.keysRead - reported.keysRead,
      queries: queriesSince(flow.queries, reported.queries),
      intervalStart: this.#intervalStart,
      intervalEnd,
      sendingSnapshotCount: sending,
      receivingSnapshotCount: receiving,
      applyingSnapshotCount: applying,
      startTimestamp: this.#options.startTimestamp,
      heartbeatIntervalMs: this.#options.heartbeatIntervalMs,
      unixMs: this.#deps.clock.unixMs(),
      hotReads: store.takeHotReads(),
      ...this.#takeHealthStats(),
    }

    this.#lastStats = stats
    this.#metrics.recordStats(stats, views.filter(({ isLeader }) => isLeader).length)
    this.#metrics.recordFlow(flow)
    this.#metrics.recordEngine(this.#deps.engine)

    const report = this.#recovery?.report
    const plan = await placementDriver.storeHeartbeat(stats, report).catch((error: unknown) => {
      void this.#stopIfRemoved()
      throw error
    })

    pdLog.recordSuccess()
    this.#reportedFlow = flow
    this.#intervalStart = intervalEnd
    if (report !== undefined && this.#recovery?.report === report) this.#recovery = undefined
    if (plan !== undefined) this.#onPlan(plan)
  }

  /** Executes the plan in the background, unless another one is in progress or has not been reported. PD resends it. */
  #onPlan(plan: RecoveryPlan): void {
    const { clock, store, logger, reportRegions, beforeDataLoss } = this.#deps
    this.#lastPlanAt = clock.now()
    if (this.#recovery !== undefined || this.#isClosed) return
    const recovery: { report?: StoreReport } = {}
    this.#recovery = recovery

    const { forceLeader, demotes, tombstones, creates } = plan
    const counts = {
      forceLeaders: forceLeader?.regionIds.length ?? 0,
      demotes: demotes.length,
      tombstones: tombstones.length,
      creates: creates.length,
    }
    const mayLoseData = Object.values(counts).some((count) => count > 0)
    if (mayLoseData) logger.warn('executing an unsafe recovery plan', counts)

    const execute = async () => {
      if (mayLoseData) await beforeDataLoss?.()
      const report = await store.recover(plan)
      if (forceLeader === undefined) await reportRegions?.()
      recovery.report = report
    }
    execute().catch((error: unknown) => {
      this.#recovery = undefined
      if (!this.#isClosed) logger.error('unsafe recovery step failed', { error: String(error) })
    })
  }

  /**
   * A store that unsafe recovery has removed may have been only partitioned. It must stop serving the clients that still
   * route to it. A store that was removed normally leads no region, and keeps running.
   */
  async #stopIfRemoved(): Promise<void> {
    const { store, placementDriver } = this.#deps
    if (this.#isClosed || !store.views().some(({ isLeader }) => isLeader)) return
    const meta = await placementDriver.store(store.storeId).catch(() => undefined)
    if (meta?.state === 'tombstone' && !this.#isClosed) store.failAsRemoved()
  }

  async #usedBytes(): Promise<number> {
    const { engine } = this.#deps
    const unbounded = new Uint8Array(0)
    const sizes = await Promise.all(
      (['default', 'lock', 'write', 'raft'] as const).map(
        async (cf) => [cf, await engine.approximateSizeBytes(cf, unbounded, unbounded)] as const,
      ),
    )
    this.#metrics.recordSizes(sizes)
    return sizes.reduce((sum, [, size]) => sum + size, 0)
  }

  #unixSeconds(): number {
    return Math.floor(this.#deps.clock.unixMs() / 1000)
  }
}

function rootCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  return rootCodeOf(error.cause) ?? (error instanceof StrataError ? error.code : undefined)
}
