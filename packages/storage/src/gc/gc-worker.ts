import {
  type ApiVersion,
  compareBytes,
  emptyBytes,
  type Gauge,
  type KeyRange,
  type PlacementDriver,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import {
  defaultGarbageCollectorOptions,
  GarbageCollector,
  type GarbageCollectorDeps,
  type GarbageCollectorOptions,
  type GcBatchResult,
} from './garbage-collector.ts'
import { GcRound } from './gc-round.ts'
import type { GcStrategy } from './gc-strategy.ts'
import { rawGcStrategy } from './raw-gc-strategy.ts'
import { isBefore, ScannedRanges } from './scanned-ranges.ts'
import { txnGcStrategy } from './txn-gc-strategy.ts'

export interface GcWorkerDeps extends GarbageCollectorDeps {
  readonly placementDriver: Pick<PlacementDriver, 'gcSafePoint'>
  /** If omitted, only transactional data is treated as multi-versioned. */
  readonly apiVersion?: ApiVersion
  /** Event callback for logging. Called synchronously; must not throw. */
  onEvent(event: GcEvent): void
}

export type GcEvent =
  | { readonly type: 'begun'; readonly safePoint: Timestamp }
  | {
      readonly type: 'finished'
      readonly safePoint: Timestamp
      readonly deletedCount: number
      readonly durationMs: number
    }
  /** GC stopped because of an error. It resumes at the next poll. */
  | { readonly type: 'interrupted'; readonly safePoint: Timestamp; readonly error: unknown }
  /** Polling the safe point from PD failed. */
  | { readonly type: 'safe-point-unknown'; readonly error: unknown }

export interface GcWorkerOptions extends GarbageCollectorOptions {
  /**
   * Interval at which the safe point is polled from PD. Must be at least {@link maxSafePointAgeMs}. The worker starts
   * using a new safe point only one interval after first seeing it, because clients may rely on the previous safe point
   * for that long.
   */
  readonly pollIntervalMs: number
}

/** How long clients may rely on a cached safe point (the refresh interval of TiKV's clients). */
export const maxSafePointAgeMs = 10_000

export const defaultGcWorkerOptions: GcWorkerOptions = {
  ...defaultGarbageCollectorOptions,
  pollIntervalMs: 10_000,
}

/**
 * Removes obsolete versions, as determined by PD's safe point, from the regions that this store leads (TiKV
 * `src/server/gc_worker/gc_manager.rs`). The component that advances the safe point must first resolve all locks below
 * it.
 *
 * The safe point found at startup does not trigger GC; every later advance does. After a crash, the next round restarts
 * from the first key. That is safe because a version that is obsolete at one safe point is also obsolete at every later
 * safe point. Keys that a round has missed because of a split, a merge or a leader change are collected at the next poll.
 */
export class GcWorker {
  readonly #deps: GcWorkerDeps
  readonly #options: GcWorkerOptions
  readonly #safePointGauge: Gauge
  readonly #stateGauge: Gauge
  readonly #abortController = new AbortController()
  readonly #collector: GarbageCollector
  /** Highest safe point that PD has returned. */
  #latestSafePoint: Timestamp | undefined
  /** The safe point that GC runs with. It was first seen at least one poll interval ago. */
  #targetSafePoint: Timestamp | undefined
  #round: GcRound | undefined
  /** The keys that have been collected at the target safe point; `undefined` before the first round. */
  #scanned: ScannedRanges | undefined
  #timer: Timer | undefined
  #isStarted = false
  /** The calls of `collectNow` in progress. Meanwhile polls do not raise the safe point, or the round might never end. */
  #waiterCount = 0
  /** Resolves to the failure that has interrupted it, if any. */
  #runningRound: Promise<{ readonly error: unknown } | undefined> | undefined

  constructor(deps: GcWorkerDeps, options: GcWorkerOptions = defaultGcWorkerOptions) {
    assert(options.pollIntervalMs >= maxSafePointAgeMs, 'pollIntervalMs is shorter than maxSafePointAgeMs')
    assert(options.batchKeyCount > 0 && options.maxWriteBytes > 0, 'batchKeyCount and maxWriteBytes must be positive')
    this.#deps = deps
    this.#options = options
    const { telemetry } = deps
    this.#safePointGauge = telemetry.gauge({
      name: 'tikv_gcworker_autogc_safe_point',
      help: 'Safe point of the last GC round',
    })
    this.#stateGauge = telemetry.gauge({
      name: 'tikv_gcworker_autogc_status',
      help: '1 for the current state of the GC worker',
      labels: ['state'],
    })
    this.#collector = new GarbageCollector(deps, options, this.#abortController.signal)
  }

  /** Starts to poll the safe point. Call this once. */
  start(): void {
    assert(!this.#isStarted, 'GC worker started twice')
    this.#isStarted = true
    this.#reportState('idle')
    this.#poll()
  }

  /**
   * Runs one round at PD's current safe point, from the encoded key `start` on. It replaces polling where this store is the
   * only one, so that no other store can still serve reads below that safe point.
   *
   * @param onProgress is awaited after each batch, with the key at which the round continues
   * @throws errors of PD and of the store, and the reason of an abort
   */
  async runRound(
    start: Uint8Array,
    onProgress: (position: Uint8Array) => Promise<void>,
  ): Promise<{ readonly safePoint: Timestamp; readonly deletedCount: number }> {
    assert(!this.#isStarted, 'a polling GC worker schedules its own rounds')
    const round = new GcRound(await this.#deps.placementDriver.gcSafePoint())
    round.moveTo(start)
    this.#scanned = new ScannedRanges()
    return { deletedCount: await this.#complete(round, onProgress), safePoint: round.safePoint }
  }

  /**
   * Makes a polling worker collect now, and resolves when it has.
   *
   * @param maxSafePoint a safe point that is at least {@link maxSafePointAgeMs} old. If PD's is lower, that is used.
   * @throws errors of PD and of the store, and the reason of an abort
   */
  async collectNow(maxSafePoint: Timestamp): Promise<void> {
    const current = await this.#deps.placementDriver.gcSafePoint()
    const safePoint = current < maxSafePoint ? current : maxSafePoint
    // The safe point found at startup has not been collected.
    if (this.#scanned === undefined) this.#targetSafePoint = 0n
    this.#waiterCount++
    try {
      this.#scheduleRound(safePoint)
      await this.#runningRound

      // A round that was running may have ended without the new safe point.
      this.#abortController.signal.throwIfAborted()
      this.#scheduleRound(safePoint)
      if (this.#round !== undefined) this.#runningRound ??= this.#run(this.#round)
      const failure = await this.#runningRound
      if (failure !== undefined) throw failure.error
    } finally {
      this.#waiterCount--
    }
  }

  /**
   * Stops the worker and resolves when its last write has finished. Does not wait for a pending PD request,
   * which can take many seconds to fail. Idempotent.
   */
  async close(): Promise<void> {
    this.#abortController.abort()
    this.#timer?.cancel()
    await this.#runningRound
  }

  #poll(): void {
    void this.#checkSafePoint().then(() => {
      if (!this.#abortController.signal.aborted)
        this.#timer = this.#deps.clock.after(this.#options.pollIntervalMs, () => this.#poll())
    })
  }

  async #checkSafePoint(): Promise<void> {
    const previous = this.#latestSafePoint
    try {
      const safePoint = await this.#deps.placementDriver.gcSafePoint()
      // Ignore a safe point that moves backwards. (TiKV panics.)
      if (previous === undefined || safePoint > previous) this.#latestSafePoint = safePoint
    } catch (error) {
      if (!this.#abortController.signal.aborted) this.#deps.onEvent({ type: 'safe-point-unknown', error })
    }
    if (this.#abortController.signal.aborted || previous === undefined || this.#waiterCount > 0) return
    this.#scheduleRound(previous)
    if (this.#round !== undefined) this.#runningRound ??= this.#run(this.#round)
  }

  /** @param safePoint a safe point that was first seen at least one poll interval ago */
  #scheduleRound(safePoint: Timestamp): void {
    if (this.#targetSafePoint !== undefined && safePoint <= this.#targetSafePoint) {
      if (this.#scanned !== undefined && this.#collector.hasUnscannedKeys(this.#scanned))
        this.#round ??= new GcRound(this.#targetSafePoint)
      return
    }
    // The first safe point does not trigger GC: its garbage was collected before the store started, or will be when
    // the safe point advances.
    const isBaseline = this.#targetSafePoint === undefined
    this.#targetSafePoint = safePoint
    if (isBaseline) return
    this.#scanned = new ScannedRanges()
    this.#round ??= new GcRound(safePoint)
  }

  async #run(round: GcRound): Promise<{ readonly error: unknown } | undefined> {
    const { clock, onEvent } = this.#deps
    const startedAt = clock.now()
    this.#reportState('working')
    onEvent({ type: 'begun', safePoint: round.safePoint })
    try {
      const deletedCount = await this.#complete(round)
      this.#round = undefined
      onEvent({ type: 'finished', safePoint: round.safePoint, deletedCount, durationMs: clock.now() - startedAt })
      return undefined
    } catch (error) {
      if (!this.#abortController.signal.aborted) onEvent({ type: 'interrupted', safePoint: round.safePoint, error })
      return { error }
    } finally {
      this.#runningRound = undefined
      this.#reportState('idle')
    }
  }

  /** Returns the number of versions that were removed. */
  async #complete(round: GcRound, onProgress?: (position: Uint8Array) => Promise<void>): Promise<number> {
    let deletedCount = 0
    while (!round.isDone) {
      // Switch the safe point only between batches. Otherwise a batch that ran with the old safe point would be
      // treated as having run with the new safe point.
      if (this.#targetSafePoint !== undefined && this.#targetSafePoint > round.safePoint)
        round.advanceSafePoint(this.#targetSafePoint)
      deletedCount += await this.#step(round)
      if (onProgress !== undefined && !round.isDone) await onProgress(round.remaining.start)
    }
    this.#safePointGauge.set(Number(round.safePoint))
    return deletedCount
  }

  /**
   * Collects one batch of keys, or ends the pass if nothing is left in it. Returns the number of versions that were
   * removed.
   */
  async #step(round: GcRound): Promise<number> {
    const { next, deletedCount } = await collectBatch(
      this.#collector,
      this.#deps,
      round.safePoint,
      round.remaining,
      this.#scanned!,
    )
    if (next !== undefined) round.moveTo(next)
    else round.finishPass()
    return deletedCount
  }

  #reportState(state: 'idle' | 'working'): void {
    for (const label of ['idle', 'working']) this.#stateGauge.set(label === state ? 1 : 0, label)
  }
}

/** Collects the first batch of the keys in `range` that are not in `scanned`, be they raw or transactional. */
export async function collectBatch(
  collector: GarbageCollector,
  deps: Pick<GcWorkerDeps, 'apiVersion' | 'clock'>,
  safePoint: Timestamp,
  { start, end }: KeyRange,
  scanned = new ScannedRanges(),
): Promise<GcBatchResult> {
  const { strategy, limit } = strategyAt(deps, start, safePoint)
  const strategyEndsFirst = limit.length > 0 && isBefore(limit, end)
  const { next, deletedCount } = await collector.collect(
    strategy,
    { start, end: strategyEndsFirst ? limit : end },
    scanned,
  )
  return { next: next ?? (strategyEndsFirst ? limit : undefined), deletedCount }
}

/** Returns the GC strategy that applies from `start` on, and the key at which it stops applying (empty if unbounded). */
function strategyAt(
  { apiVersion, clock }: Pick<GcWorkerDeps, 'apiVersion' | 'clock'>,
  start: Uint8Array,
  safePoint: Timestamp,
): { readonly strategy: GcStrategy; readonly limit: Uint8Array } {
  const range = apiVersion?.rawVersions?.range
  if (apiVersion === undefined || range === undefined || !isBefore(start, range.end)) {
    return { strategy: txnGcStrategy(safePoint), limit: emptyBytes }
  }
  return compareBytes(start, range.start) < 0
    ? { strategy: txnGcStrategy(safePoint), limit: range.start }
    : { strategy: rawGcStrategy(apiVersion, clock, safePoint), limit: range.end }
}
