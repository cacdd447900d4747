import { builtInGcCaller, builtInGcServiceId, externalGcRecord, isTidbRegistered } from '@stratakv/cluster-records'
import {
  type Clock,
  type ClusterRecords,
  type Counter,
  composeTimestamp,
  type Histogram,
  type Instant,
  type Logger,
  type PlacementDriver,
  physicalMs,
  type ServiceSafePoint,
  type Telemetry,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'
import type { SnapshotTracker } from './gc/snapshot-tracker.ts'

/** Result of resolving the locks up to a timestamp. */
export interface ResolvedLocks {
  readonly resolvedCount: number
  /** Start timestamp of the oldest transaction that is still alive (its locks have not expired). */
  readonly oldestAliveStartTs: Timestamp | undefined
}

/** The dependencies of a {@link GcCoordinator}. The caller owns them. */
export interface GcCoordinatorDeps {
  readonly clock: Clock
  readonly placementDriver: PlacementDriver
  /**
   * Cluster metadata in PD, which shows whether an application manages the safe point (external GC). If omitted,
   * external GC is detected only when the application advances the safe point.
   */
  readonly records?: ClusterRecords | undefined
  readonly logger: Logger
  readonly telemetry: Telemetry
  /**
   * True if this store coordinates GC for the cluster. Only one store does so, because each run scans every region for
   * locks. It is harmless if two stores briefly coordinate at the same time.
   */
  readonly isGcLeader: () => boolean
  /** The snapshots that must stay readable, unless TiDB or an application manages GC. */
  readonly snapshots?: Pick<SnapshotTracker, 'oldestInUse' | 'usualAgeMs'> | undefined
  /**
   * Commits or rolls back the locks of all transactions that started at or before `safePoint`. Locks of live
   * transactions are skipped.
   */
  resolveLocksBefore(safePoint: Timestamp, options: { readonly signal: AbortSignal }): Promise<ResolvedLocks>
}

/** The schedule of a {@link GcCoordinator}, in milliseconds. */
export interface GcCoordinatorOptions {
  /** `gc.enable`: if false, scheduled runs do nothing. Default: true. */
  readonly isEnabled?: boolean
  /** `gc.life-time`: how long an overwritten version is retained. */
  readonly lifeTimeMs: number
  /** `gc.run-interval`: the time between two runs. */
  readonly runIntervalMs: number
  /** How long clients get to learn of a new safe point before stores do. Default: 100 s, as in TiDB. */
  readonly noticeMs?: number
}

/** Result of one GC run. `safePoint` is the safe point after the run. */
export type GcRunResult =
  | { readonly type: 'advanced'; readonly safePoint: Timestamp; readonly resolvedLockCount: number }
  /** The safe point cannot advance yet. `blockedBy` names the setting, transaction or service that blocks it. */
  | { readonly type: 'blocked'; readonly safePoint: Timestamp; readonly blockedBy: string }
  /** TiDB manages the safe point. This run has allowed it to advance up to `limit`. */
  | {
      readonly type: 'limited'
      readonly safePoint: Timestamp
      readonly limit: Timestamp
      readonly resolvedLockCount: number
    }
  /** Another process manages the safe point. This run did not change it. */
  | { readonly type: 'external'; readonly safePoint: Timestamp }

/**
 * How long clients cache the safe point (client-go's `GcSafePointCacheInterval`). A new safe point is published to
 * stores this long after it is published to clients.
 */
export const safePointCacheIntervalMs = 100_000
/** Maximum delay before the first run, before a retry, and between checks of whether this store is the GC leader. */
const recheckIntervalMs = 60_000
/** A pause between runs delays GC if it is longer than this, which is the default of `gc.run-interval`. */
const usualIntervalMs = 600_000
/** Minimum TTL of the service safe point that limits TiDB's GC. */
const minLimitTtlMs = 3_600_000

/**
 * Advances the GC safe point, so that stores can delete old versions. One store does this for the whole cluster, like
 * TiDB's GC worker. Two concurrent coordinators are harmless, but this built-in coordinator stops advancing the safe
 * point once an application has set it, or a TiDB server has registered.
 *
 * Safety depends on the order of the steps. Old locks are resolved first, because a transaction's status may be
 * recorded in a version that is about to be deleted. Then the safe point is published to clients, which reject older
 * reads. Stores receive the safe point last, after all client caches have expired.
 */
export class GcCoordinator {
  readonly #deps: GcCoordinatorDeps
  #options: GcCoordinatorOptions
  readonly #runCounter: Counter
  readonly #stageDuration: Histogram
  readonly #abort = new AbortController()
  /** The GC safe point that this coordinator last read or set. */
  #lastSafePoint: Timestamp | undefined
  /** By how much the last run stayed behind its target, in ms. */
  #heldBackMs = 0
  /** From when GC counts as delayed: the first of the consecutive failed or skipped runs, or the end of a usual pause or run. */
  #delayedSince: Instant | undefined
  /** Set between scheduled runs. */
  #timer: Timer | undefined

  constructor(deps: GcCoordinatorDeps, options: GcCoordinatorOptions) {
    this.#deps = deps
    this.#options = options
    this.#runCounter = deps.telemetry.counter({
      name: 'tidb_tikvclient_gc_worker_actions_total',
      help: 'GC runs by outcome',
      labels: ['type'],
    })
    this.#stageDuration = deps.telemetry.histogram({
      name: 'tidb_tikvclient_gc_seconds',
      help: 'Duration of the stages of a GC run',
      labels: ['stage'],
    })
  }

  /**
   * How far a transaction, a long-lived reader, a service safe point, or failed, slow or rare runs hold the safe point back, in ms. 0
   * unless this store is the GC leader, and while an application other than TiDB manages the safe point.
   */
  get lagMs(): number {
    const { clock, isGcLeader } = this.#deps
    const delayMs = this.#delayedSince === undefined ? 0 : Math.max(0, clock.now() - this.#delayedSince)
    const lagMs = this.#heldBackMs + delayMs
    return lagMs > 0 && isGcLeader() ? lagMs : 0
  }

  /** Schedules the first run after one minute or `gc.run-interval`, whichever is shorter. */
  start(): void {
    this.#scheduleRun(Math.min(recheckIntervalMs, this.#options.runIntervalMs))
  }

  /**
   * Changes the settings. The next run is scheduled as by `start`. A run in progress is abandoned if it would delete
   * history that the new settings keep.
   */
  update(options: GcCoordinatorOptions): void {
    const { isEnabled, lifeTimeMs, runIntervalMs } = this.#options
    this.#options = options
    const isSame =
      options.isEnabled === isEnabled && options.lifeTimeMs === lifeTimeMs && options.runIntervalMs === runIntervalMs
    if (isSame || this.#timer === undefined) return
    this.#timer.cancel()
    this.start()
  }

  /**
   * Aborts a run in progress, which is safe. Does not wait for it, because PD calls can take many seconds to fail.
   * Idempotent.
   */
  close(): void {
    this.#abort.abort()
    this.#timer?.cancel()
  }

  /** Runs GC once. Runs must not overlap. @throws errors of the PD client and of `resolveLocksBefore` */
  async run(lifeTimeMs = this.#options.lifeTimeMs): Promise<GcRunResult> {
    const { placementDriver, snapshots } = this.#deps
    const began = this.#options
    const keepsMore = () =>
      this.#options.lifeTimeMs > began.lifeTimeMs || (this.#options.isEnabled === false && began.isEnabled !== false)

    const current = await placementDriver.gcSafePoint()
    // Upstream PD does not record that an application manages the safe point. The only sign of external GC is then
    // that the safe point has advanced since this coordinator last saw it.
    const isAdvancedExternally = this.#lastSafePoint !== undefined && current > this.#lastSafePoint
    this.#lastSafePoint = current
    const manager = await this.#manager()
    if (manager === 'tidb') return this.#limitTidb(current)
    if (isAdvancedExternally || manager === 'application') return { type: 'external', safePoint: current }

    const expired = safePointAt(await placementDriver.timestamps(1), lifeTimeMs)
    if (expired <= current) return { type: 'blocked', safePoint: current, blockedBy: 'gc.life-time' }

    const { resolvedCount, oldestAliveStartTs } = await this.#resolveLocks(expired)
    const target = belowTransaction(expired, await snapshots?.oldestInUse())
    // Snapshots count as a delay only beyond their usual age.
    const dueMs = Math.max(physicalMs(target), physicalMs(expired) - (snapshots?.usualAgeMs ?? 0))
    const candidate: bigint = belowTransaction(target, oldestAliveStartTs)
    if (candidate <= current) {
      this.#heldBackMs = dueMs - physicalMs(current)
      const blockedBy = target <= current ? 'gc.snapshot-idle-timeout' : `transaction ${oldestAliveStartTs}`
      return { type: 'blocked', safePoint: current, blockedBy }
    }

    // Check again: an application may have taken over GC while the locks were being resolved, and the next steps
    // cannot be undone. A TiDB that registers after this check has written nothing at or before `target`.
    if ((await this.#manager()) !== 'built-in') return { type: 'external', safePoint: current }
    if (keepsMore()) return { type: 'blocked', safePoint: current, blockedBy: 'gc.life-time' }

    const minServiceSafePoint = await this.#advanceGcWorker(candidate)
    const safePoint = minServiceSafePoint.safePoint < candidate ? minServiceSafePoint.safePoint : candidate
    this.#heldBackMs = dueMs - physicalMs(safePoint)
    if (safePoint <= current)
      return { type: 'blocked', safePoint: current, blockedBy: `service ${minServiceSafePoint.serviceId}` }

    await placementDriver.advanceTxnSafePoint(safePoint)
    await abortableSleep(this.#deps.clock, this.#options.noticeMs ?? safePointCacheIntervalMs, this.#abort.signal)
    if (keepsMore()) return { type: 'blocked', safePoint: current, blockedBy: 'gc.life-time' }
    this.#lastSafePoint = await placementDriver.updateGcSafePoint(safePoint, builtInGcCaller)
    if (this.#lastSafePoint < safePoint) return { type: 'external', safePoint: this.#lastSafePoint }
    return { type: 'advanced', safePoint, resolvedLockCount: resolvedCount }
  }

  /** Who advances the safe point. */
  async #manager(): Promise<'built-in' | 'tidb' | 'application'> {
    const { records } = this.#deps
    if (records === undefined) return 'built-in'
    // The registrations come first, because PD writes the marker after a registration. Upstream PD writes none.
    if (await isTidbRegistered(records)) return 'tidb'
    return (await externalGcRecord.read(records)) ?? 'built-in'
  }

  /**
   * Sets the safe point of `gc_worker`, the service id that TiDB also uses. From then on, PD ignores attempts to set a
   * service safe point below the minimum, which this resolves to.
   */
  async #advanceGcWorker(safePoint: Timestamp): Promise<ServiceSafePoint> {
    const { placementDriver } = this.#deps
    const lowest = await placementDriver.updateServiceSafePoint(
      'gc_worker',
      safePoint,
      Number.POSITIVE_INFINITY,
      builtInGcCaller,
    )
    // This safe point is left over from the time when TiDB managed GC.
    if (lowest.serviceId === builtInGcServiceId)
      return placementDriver.updateServiceSafePoint(builtInGcServiceId, 0n, 0)
    return lowest
  }

  /**
   * A run while TiDB advances the safe point, which all keyspaces share. TiDB knows neither `gc.life-time` nor the
   * transactions of other applications, and rolls back every lock below its safe point, even a live one. So this resolves
   * locks as usual, and publishes the result as a service safe point, which TiDB does not pass.
   */
  async #limitTidb(current: Timestamp): Promise<GcRunResult> {
    const { placementDriver } = this.#deps
    const { lifeTimeMs, runIntervalMs } = this.#options
    const target = safePointAt(await placementDriver.timestamps(1), lifeTimeMs)
    const { resolvedCount, oldestAliveStartTs } = await this.#resolveLocks(target)
    const limit = belowTransaction(target, oldestAliveStartTs)
    this.#heldBackMs = physicalMs(target) - physicalMs(limit)
    // It expires so that it does not block TiDB forever after `gc.enable` has been turned off.
    const ttlSeconds = Math.max(lifeTimeMs, 3 * runIntervalMs, minLimitTtlMs) / 1000
    const lowest = await placementDriver.updateServiceSafePoint(builtInGcServiceId, limit, ttlSeconds)
    // PD has ignored a limit below the minimum. Keep the history that is left.
    if (lowest.safePoint > limit)
      await placementDriver.updateServiceSafePoint(builtInGcServiceId, lowest.safePoint, ttlSeconds)
    return { type: 'limited', safePoint: current, limit, resolvedLockCount: resolvedCount }
  }

  #scheduleRun(delayMs: number): void {
    if (this.#abort.signal.aborted) return
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.#timer = undefined
      const { runIntervalMs } = this.#options
      void this.#tick().then((nextMs) =>
        runIntervalMs === this.#options.runIntervalMs ? this.#scheduleRun(nextMs) : this.start(),
      )
    })
  }

  #markDelayed(since = this.#deps.clock.now()): void {
    this.#delayedSince = Math.min(this.#delayedSince ?? Infinity, since)
  }

  /**
   * Runs GC if this store is the GC leader, and logs the result. Returns the delay until the next run in milliseconds.
   */
  async #tick(): Promise<number> {
    const { clock, logger, isGcLeader } = this.#deps
    const { runIntervalMs, isEnabled = true, noticeMs = safePointCacheIntervalMs } = this.#options
    if (!isEnabled || !isGcLeader()) {
      // Another store may be advancing the safe point. Forget the last value, so that this store does not mistake that
      // progress for external GC if it later becomes the GC leader.
      this.#lastSafePoint = undefined
      this.#heldBackMs = 0
      // Turning GC off holds it back like a failure, unless another program has taken over.
      const isNeglected = isGcLeader() && (await this.#manager().catch(() => undefined)) === 'built-in'
      if (isNeglected && this.lagMs === 0) logger.info('GC does not run, because gc.enable is false')
      if (isNeglected) this.#markDelayed()
      else this.#delayedSince = undefined
      return Math.min(recheckIntervalMs, runIntervalMs)
    }

    // A run that waits for an unreachable store delays GC from when it should have ended.
    const dueAt = clock.now() + noticeMs
    this.#markDelayed(dueAt)
    try {
      const outcome = await this.run()
      const isBuiltIn = outcome.type === 'advanced' || outcome.type === 'blocked'
      this.#delayedSince = isBuiltIn ? clock.now() + usualIntervalMs : undefined
      // The run chose its safe point at its start.
      if (outcome.type === 'advanced') this.#heldBackMs += Math.max(0, clock.now() - dueAt)
      if (outcome.type === 'external') this.#heldBackMs = 0
      this.#runCounter.add(1, outcome.type)
      this.#logOutcome(outcome)
      return runIntervalMs
    } catch (error) {
      if (this.#abort.signal.aborted) return runIntervalMs
      const nextMs = Math.min(recheckIntervalMs, runIntervalMs)
      this.#markDelayed()
      this.#runCounter.add(1, 'failed')
      logger.warn('failed to advance the GC safe point', { error: String(error), retryInMs: nextMs })
      return nextMs
    }
  }

  #logOutcome(outcome: GcRunResult): void {
    const { logger } = this.#deps
    const safePointTime = new Date(physicalMs(outcome.safePoint)).toISOString()
    const safePointFields = { safePoint: outcome.safePoint, safePointTime }

    if (outcome.type === 'advanced') {
      logger.info('advanced the GC safe point', {
        ...safePointFields,
        resolvedLocks: outcome.resolvedLockCount,
      })
    } else if (outcome.type === 'limited') {
      logger.info('TiDB manages the GC safe point', {
        ...safePointFields,
        limitTime: new Date(physicalMs(outcome.limit)).toISOString(),
        resolvedLocks: outcome.resolvedLockCount,
      })
    } else if (outcome.type === 'external') {
      logger.info(
        'an application manages the GC safe point: `stratakv pd resume-gc` resumes built-in GC',
        safePointFields,
      )
    } else if (outcome.blockedBy === 'gc.snapshot-idle-timeout') {
      logger.info('GC keeps the snapshots of TiKV clients: see gc.snapshot-idle-timeout', safePointFields)
    } else if (outcome.blockedBy !== 'gc.life-time') {
      logger.warn('GC safe point is blocked', { ...safePointFields, blockedBy: outcome.blockedBy })
    }
  }

  async #resolveLocks(target: Timestamp): Promise<ResolvedLocks> {
    const { clock, resolveLocksBefore } = this.#deps
    const startedAt = clock.now()
    const resolved = await resolveLocksBefore(target, { signal: this.#abort.signal })
    this.#stageDuration.observe((clock.now() - startedAt) / 1000, 'resolve_locks')
    return resolved
  }
}

/** Returns the timestamp `lifeTimeMs` before `now`, with a logical part of 0. The physical part is clamped to 0. */
function safePointAt(now: Timestamp, lifeTimeMs: number): Timestamp {
  return composeTimestamp(Math.max(0, physicalMs(now) - lifeTimeMs), 0)
}

/** Returns the highest safe point up to `target` that preserves the snapshot of a live transaction. */
function belowTransaction(target: Timestamp, startTs: Timestamp | undefined): Timestamp {
  return startTs !== undefined && startTs <= target ? startTs - 1n : target
}
