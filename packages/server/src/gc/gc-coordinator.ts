import {
  builtInGcCaller,
  type Clock,
  type ClusterRecords,
  type Counter,
  composeTimestamp,
  externalGcRecord,
  type Histogram,
  type PlacementDriver,
  physicalMs,
  type Telemetry,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import type { Logger } from '../log/logger.ts'

/** Result of resolving the locks up to a timestamp. */
export interface ResolvedLocks {
  readonly removedCount: number
  /** Start timestamp of the oldest transaction that its client still keeps alive. */
  readonly oldestAliveStartTs: Timestamp | undefined
}

export interface GcCoordinatorDeps {
  readonly clock: Clock
  readonly placementDriver: PlacementDriver
  /** Where PD records that an application manages the safe point. Absent: only an application that raises it is noticed. */
  readonly records?: ClusterRecords | undefined
  readonly logger: Logger
  readonly telemetry: Telemetry
  /**
   * True when this store is the one that moves the safe point for its cluster. All stores could, but each run asks every region for its locks.
   * Two stores that both do it for a moment cause no harm.
   */
  readonly isInCharge: () => boolean
  /**
   * Resolves all locks of transactions that began at or before `safePoint`: commits or rolls back each. Transactions that their clients
   * keep alive are left alone.
   */
  resolveLocksBefore(safePoint: Timestamp, options: { readonly signal: AbortSignal }): Promise<ResolvedLocks>
}

export interface GcCoordinatorOptions {
  /** `gc.life-time`. A version can be dropped when a newer one replaced it longer ago than this. */
  readonly lifeTimeMs: number
  /** `gc.run-interval` */
  readonly runIntervalMs: number
}

/** Result of one run. `safePoint` is the safe point after it. */
export type GcRun =
  | { readonly type: 'moved'; readonly safePoint: Timestamp; readonly resolvedLockCount: number }
  /** The safe point cannot move yet. `heldBy` names the setting, transaction or service that keeps it back. */
  | { readonly type: 'held'; readonly safePoint: Timestamp; readonly heldBy: string }
  /** Another process, such as TiDB, manages the safe point. This run left it alone. */
  | { readonly type: 'elsewhere'; readonly safePoint: Timestamp }

/**
 * Time between telling clients the new safe point and telling stores. Clients may use the safe point that they know for this long
 * (client-go `GcSafePointCacheInterval`).
 */
export const clientCacheMs = 100_000
/** Longest time to the first run after the start, to the next run after a failure, and between two questions who is in charge. */
const soonMs = 60_000

/**
 * Moves the safe point, so that stores can drop old versions. One store of a cluster does it for all. In a TiDB cluster, TiDB does it. Two
 * processes that do it cause no harm, but this one leaves the safe point alone once an application has set it.
 *
 * The order of the steps keeps data safe. First all old locks are resolved, because the fate of a lock may be recorded in a version that is
 * about to be dropped. Then clients learn the new safe point, and refuse to read before it. Stores learn it last, when all clients know it.
 */
export class GcCoordinator {
  readonly #deps: GcCoordinatorDeps
  readonly #options: GcCoordinatorOptions
  readonly #runs: Counter
  readonly #stages: Histogram
  readonly #stop = new AbortController()
  /** The stores' safe point, as this coordinator saw or set it last. */
  #known: Timestamp | undefined
  #timer: Timer | undefined

  constructor(deps: GcCoordinatorDeps, options: GcCoordinatorOptions) {
    this.#deps = deps
    this.#options = options
    this.#runs = deps.telemetry.counter({
      name: 'tidb_tikvclient_gc_worker_actions_total',
      help: 'Runs of the collection of garbage by what they came to',
      labels: ['type'],
    })
    this.#stages = deps.telemetry.histogram({
      name: 'tidb_tikvclient_gc_seconds',
      help: 'How long the stages of a run take',
      labels: ['stage'],
    })
  }

  /** The first run is due in a minute, or in an interval if that is shorter. */
  start(): void {
    this.#runIn(Math.min(soonMs, this.#options.runIntervalMs))
  }

  /**
   * Aborts a run that is under way, which does no harm. Does not wait for the run: its calls to the placement driver can take many seconds to
   * fail. Idempotent.
   */
  close(): void {
    this.#stop.abort()
    this.#timer?.cancel()
  }

  /** Does one run now. Runs must not overlap. @throws what the placement driver and `resolveLocksBefore` throw */
  async run(): Promise<GcRun> {
    const { placementDriver } = this.#deps
    const present = await placementDriver.gcSafePoint()
    // The real PD keeps no record of applications, so a safe point that has grown is the only sign there.
    const isElsewhere = this.#known !== undefined && present > this.#known
    this.#known = present
    if (isElsewhere || (await this.#isExternal())) return { type: 'elsewhere', safePoint: present }
    const target = safePointAt(await placementDriver.timestamps(1), this.#options.lifeTimeMs)
    if (target <= present) return { type: 'held', safePoint: present, heldBy: 'gc.life-time' }
    const { removedCount, oldestAliveStartTs } = await this.#resolve(target)
    const isKept = oldestAliveStartTs !== undefined && oldestAliveStartTs <= target
    const wanted = isKept ? oldestAliveStartTs - 1n : target
    if (wanted <= present) return { type: 'held', safePoint: present, heldBy: `transaction ${oldestAliveStartTs}` }
    // Resolving locks can take long, and the next steps cannot be undone.
    if (await this.#isExternal()) return { type: 'elsewhere', safePoint: present }
    // `gc_worker` is the name that TiDB uses. From now on the placement driver ignores services that ask to keep older versions.
    const lowest = await placementDriver.updateServiceSafePoint('gc_worker', wanted, Number.POSITIVE_INFINITY)
    const safePoint = lowest.safePoint < wanted ? lowest.safePoint : wanted
    if (safePoint <= present) return { type: 'held', safePoint: present, heldBy: `service ${lowest.serviceId}` }
    await placementDriver.advanceTxnSafePoint(safePoint)
    await this.#pause(clientCacheMs)
    this.#known = await placementDriver.updateGcSafePoint(safePoint, builtInGcCaller)
    if (this.#known < safePoint) return { type: 'elsewhere', safePoint: this.#known }
    return { type: 'moved', safePoint, resolvedLockCount: removedCount }
  }

  async #isExternal(): Promise<boolean> {
    return ((await this.#deps.records?.read(externalGcRecord)) ?? []).length > 0
  }

  #runIn(delayMs: number): void {
    if (this.#stop.signal.aborted) return
    this.#timer = this.#deps.clock.after(delayMs, () => {
      void this.#attempt().then((nextMs) => this.#runIn(nextMs))
    })
  }

  /** Does a run, if this store is in charge, and logs its result. Returns the time until the next run, in milliseconds. */
  async #attempt(): Promise<number> {
    const { logger, isInCharge } = this.#deps
    const { runIntervalMs } = this.#options
    if (!isInCharge()) {
      // Whoever is in charge moves the safe point, and is not a stranger when this store takes over.
      this.#known = undefined
      return Math.min(soonMs, runIntervalMs)
    }
    try {
      const outcome = await this.run()
      this.#runs.add(1, outcome.type)
      this.#tell(outcome)
      return runIntervalMs
    } catch (error) {
      if (this.#stop.signal.aborted) return runIntervalMs
      const nextMs = Math.min(soonMs, runIntervalMs)
      this.#runs.add(1, 'failed')
      logger.warn('garbage collection could not move the safe point', { error: String(error), nextTryMs: nextMs })
      return nextMs
    }
  }

  #tell(outcome: GcRun): void {
    const { logger } = this.#deps
    const safePointTime = new Date(physicalMs(outcome.safePoint)).toISOString()
    const safePoint = { safePoint: outcome.safePoint, safePointTime }
    if (outcome.type === 'moved') {
      logger.info('garbage collection moved the safe point', {
        ...safePoint,
        resolvedLocks: outcome.resolvedLockCount,
      })
    } else if (outcome.type === 'elsewhere') {
      logger.info(
        'an application manages the GC safe point: DELETE /pd/api/v1/gc/external resumes built-in GC',
        safePoint,
      )
    } else if (outcome.heldBy !== 'gc.life-time') {
      logger.warn('garbage collection is held back', { ...safePoint, by: outcome.heldBy })
    }
  }

  async #resolve(target: Timestamp): Promise<ResolvedLocks> {
    const { clock, resolveLocksBefore } = this.#deps
    const startedAt = clock.now()
    const resolved = await resolveLocksBefore(target, { signal: this.#stop.signal })
    this.#stages.observe((clock.now() - startedAt) / 1000, 'resolve_locks')
    return resolved
  }

  /** Waits. @throws the reason of the abort when the coordinator is closed meanwhile */
  async #pause(delayMs: number): Promise<void> {
    const { signal } = this.#stop
    signal.throwIfAborted()
    await new Promise<void>((resolve) => {
      const timer = this.#deps.clock.after(delayMs, done)
      function done() {
        timer.cancel()
        signal.removeEventListener('abort', done)
        resolve()
      }
      signal.addEventListener('abort', done)
    })
    signal.throwIfAborted()
  }
}

/** The smallest timestamp of the millisecond `lifeTimeMs` before `now`, and never less than 0. */
function safePointAt(now: Timestamp, lifeTimeMs: number): Timestamp {
  return composeTimestamp(Math.max(0, physicalMs(now) - lifeTimeMs), 0)
}
