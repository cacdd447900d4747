import {
  type ApiVersion,
  assert,
  checkArgument,
  compareBytes,
  emptyBytes,
  type Gauge,
  is,
  type PlacementDriver,
  type Timer,
  type Timestamp,
} from '@stratakv/core'
import {
  defaultGarbageCollectorOptions,
  GarbageCollector,
  type GarbageCollectorDeps,
  type GarbageCollectorOptions,
  isBefore,
} from './garbage-collector.ts'
import type { GarbageKind } from './garbage-kind.ts'
import { GcSweep } from './gc-sweep.ts'
import { rawGarbage } from './raw-garbage.ts'
import { txnGarbage } from './txn-garbage.ts'

export interface GcWorkerDeps extends GarbageCollectorDeps {
  readonly placementDriver: Pick<PlacementDriver, 'gcSafePoint'>
  /** Default: only the records of transactions have versions. */
  readonly apiVersion?: ApiVersion
  /** For the log. Called synchronously; must not throw. */
  onEvent(event: GcEvent): void
}

export type GcEvent =
  | { readonly type: 'begun'; readonly safePoint: Timestamp }
  | { readonly type: 'finished'; readonly safePoint: Timestamp; readonly deletedCount: number; readonly tookMs: number }
  /** The collection stopped at an error. It goes on at the next poll. */
  | { readonly type: 'interrupted'; readonly safePoint: Timestamp; readonly error: unknown }
  | { readonly type: 'safe-point-unknown'; readonly error: unknown }

export interface GcWorkerOptions extends GarbageCollectorOptions {
  /**
   * Time between two requests for the placement driver's safe point, at least {@link maxSafePointAgeMs}. The worker uses
   * a safe point one interval after it first saw it, because clients may still rely on the older one for that long.
   */
  readonly pollIntervalMs: number
}

/** For how long clients may rely on a safe point that they have asked for (TiKV clients' refresh interval). */
export const maxSafePointAgeMs = 10_000

export const defaultGcWorkerOptions: GcWorkerOptions = {
  ...defaultGarbageCollectorOptions,
  pollIntervalMs: 10_000,
}

const gcWorkerDepsCheck = is.object<GcWorkerDeps>({
  placementDriver: is.implementing('PlacementDriver', 'gcSafePoint'),
  apiVersion: is.optional(is.implementing('ApiVersion', 'checkKeys', 'checkRanges')),
  onEvent: is.function,
  storage: is.implementing('Storage', 'execute'),
  kv: is.implementing('Kv', 'snapshot', 'write'),
  clock: is.clock,
  telemetry: is.telemetry,
  ledRegions: is.function,
})
const gcWorkerOptionsCheck = is.object<GcWorkerOptions>({
  pollIntervalMs: is.nonNegative,
  batchKeyCount: is.number(1),
  maxWriteBytes: is.nonNegative,
  sliceMs: is.nonNegative,
})

/**
 * Removes old versions that nobody can read any more from the regions that this store leads. The placement
 * driver's safe point tells which versions these are; whoever moves it has to resolve all locks below it
 * first (TiKV `src/server/gc_worker/gc_manager.rs`, the scan of leaders).
 *
 * The safe point that is found at the start begins no collection; each growth does. After a crash, the next
 * collection starts from the first key. No harm is done, because a version that was garbage once stays garbage.
 */
export class GcWorker {
  readonly #deps: GcWorkerDeps
  readonly #options: GcWorkerOptions
  readonly #safePoint: Gauge
  readonly #state: Gauge
  readonly #stop = new AbortController()
  readonly #collector: GarbageCollector
  /** Greatest safe point that the placement driver has returned. */
  #seen: Timestamp | undefined
  /** Safe point to collect up to. It has been known for one interval. */
  #target: Timestamp | undefined
  #sweep: GcSweep | undefined
  #timer: Timer | undefined
  #isStarted = false
  #sweeping: Promise<void> | undefined

  constructor(deps: GcWorkerDeps, options: GcWorkerOptions = defaultGcWorkerOptions) {
    checkArgument('deps', deps, gcWorkerDepsCheck)
    checkArgument('options', options, gcWorkerOptionsCheck)
    assert(options.pollIntervalMs >= maxSafePointAgeMs, 'pollIntervalMs is shorter than maxSafePointAgeMs')
    assert(options.batchKeyCount > 0 && options.maxWriteBytes > 0, 'batchKeyCount and maxWriteBytes have to be above 0')
    this.#deps = deps
    this.#options = options
    const { telemetry } = deps
    this.#safePoint = telemetry.gauge({ name: 'tikv_gcworker_autogc_safe_point', help: 'Safe point of the last pass' })
    this.#state = telemetry.gauge({
      name: 'tikv_gcworker_autogc_status',
      help: '1 for what the collector of garbage is doing',
      labels: ['state'],
    })
    this.#collector = new GarbageCollector(deps, options, this.#stop.signal)
  }

  /** Starts to poll the safe point. Call this once. */
  start(): void {
    assert(!this.#isStarted, 'a GC worker is started twice')
    this.#isStarted = true
    this.#showState('idle')
    this.#poll()
  }

  /**
   * Stops the worker, and resolves when its last write has ended. Does not wait for a placement driver that does not answer: a call to it can
   * take many seconds to fail. Idempotent.
   */
  async close(): Promise<void> {
    this.#stop.abort()
    this.#timer?.cancel()
    await this.#sweeping
  }

  #poll(): void {
    void this.#look().then(() => {
      if (!this.#stop.signal.aborted)
        this.#timer = this.#deps.clock.after(this.#options.pollIntervalMs, () => this.#poll())
    })
  }

  async #look(): Promise<void> {
    const known = this.#seen
    try {
      const safePoint = await this.#deps.placementDriver.gcSafePoint()
      // A safe point that goes back is ignored. (TiKV ends its process.)
      if (known === undefined || safePoint > known) this.#seen = safePoint
    } catch (error) {
      if (!this.#stop.signal.aborted) this.#deps.onEvent({ type: 'safe-point-unknown', error })
    }
    if (this.#stop.signal.aborted || known === undefined) return
    this.#begin(known)
    if (this.#sweep !== undefined) this.#sweeping ??= this.#run(this.#sweep)
  }

  /** @param safePoint a safe point that has been known for one interval */
  #begin(safePoint: Timestamp): void {
    if (this.#target !== undefined && safePoint <= this.#target) return
    // The first safe point starts no collection: its garbage was collected before the store was started, or
    // will be when the safe point grows.
    const isBaseline = this.#target === undefined
    this.#target = safePoint
    if (isBaseline) return
    this.#sweep ??= new GcSweep(safePoint)
  }

  async #run(sweep: GcSweep): Promise<void> {
    const { clock, onEvent } = this.#deps
    const startedAt = clock.now()
    let deletedCount = 0
    this.#showState('working')
    onEvent({ type: 'begun', safePoint: sweep.safePoint })
    try {
      while (!sweep.isDone) {
        // Change the safe point only between two batches: a batch that was collected for the old one is not done for the new one.
        if (this.#target !== undefined && this.#target > sweep.safePoint) sweep.raise(this.#target)
        deletedCount += await this.#step(sweep)
      }
      this.#sweep = undefined
      this.#safePoint.set(Number(sweep.safePoint))
      onEvent({ type: 'finished', safePoint: sweep.safePoint, deletedCount, tookMs: clock.now() - startedAt })
    } catch (error) {
      if (!this.#stop.signal.aborted) onEvent({ type: 'interrupted', safePoint: sweep.safePoint, error })
    } finally {
      this.#sweeping = undefined
      this.#showState('idle')
    }
  }

  /** Collects one batch of keys, or ends the leg if nothing is left in it. Returns the number of versions that were removed. */
  async #step(sweep: GcSweep): Promise<number> {
    const { start, end } = sweep.rest
    const { kind, limit } = this.#garbageAt(start, sweep.safePoint)
    const isLimited = limit.length > 0 && isBefore(limit, end)
    const { next, deletedCount } = await this.#collector.collect(kind, start, isLimited ? limit : end)
    if (next !== undefined) sweep.moveTo(next)
    else if (isLimited) sweep.moveTo(limit)
    else sweep.finishLeg()
    return deletedCount
  }

  /** The kind of garbage that keys from `start` on have, up to `limit`; an empty limit is none. */
  #garbageAt(start: Uint8Array, safePoint: Timestamp): { readonly kind: GarbageKind; readonly limit: Uint8Array } {
    const { apiVersion, clock } = this.#deps
    const range = apiVersion?.rawVersions?.range
    if (apiVersion === undefined || range === undefined || !isBefore(start, range.end)) {
      return { kind: txnGarbage(safePoint), limit: emptyBytes }
    }
    return compareBytes(start, range.start) < 0
      ? { kind: txnGarbage(safePoint), limit: range.start }
      : { kind: rawGarbage(apiVersion, clock, safePoint), limit: range.end }
  }

  #showState(state: 'idle' | 'working'): void {
    for (const each of ['idle', 'working']) this.#state.set(each === state ? 1 : 0, each)
  }
}
