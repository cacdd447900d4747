import { type ApiVersion, type Counter, emptyBytes, type Instant, type Timer } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { defaultGarbageCollectorOptions, GarbageCollector, type GarbageCollectorDeps } from './garbage-collector.ts'
import { ScannedRanges } from './scanned-ranges.ts'
import { ttlGcStrategy } from './ttl-gc-strategy.ts'

export interface TtlCheckerDeps extends GarbageCollectorDeps {
  /** Must be an API version that supports TTLs and whose raw keys are not versioned. */
  readonly apiVersion: ApiVersion
  /** Event callback for logging. Called synchronously; must not throw. */
  onEvent(event: TtlCheckEvent): void
}

export type TtlCheckEvent =
  | { readonly type: 'finished'; readonly deletedCount: number; readonly durationMs: number }
  /** The TTL check stopped because of an error. It continues at the next poll. */
  | { readonly type: 'interrupted'; readonly error: unknown }

/**
 * Maximum delay before the first TTL check. Without this cap, a store that restarts more often than the check interval
 * would never run a check.
 */
const maxInitialDelayMs = 10 * 60 * 1000

/** Interval at which the checker looks for keys that the last check has missed. */
const pollIntervalMs = 10_000

/**
 * Deletes expired raw values from the regions that this store leads. If raw keys are versioned, {@link GcWorker} does
 * this instead. (TiKV's `src/server/ttl/ttl_checker.rs` compacts the files that contain expired values.)
 *
 * Between two checks, it catches up on the keys that the last one has missed because of an error, a split or a merge,
 * and on regions whose leader has moved here: their previous leader may not have checked them.
 */
export class TtlChecker {
  readonly #deps: TtlCheckerDeps
  readonly #abortController = new AbortController()
  readonly #collector: GarbageCollector
  readonly #expiredCounter: Counter
  #intervalMs: number
  /** The progress of the last check in each column family. */
  #progress: { readonly cf: 'default' | 'lock' | 'write'; readonly scanned: ScannedRanges }[] = []
  /** When the wait for the next check began, and how long it is. */
  #waitStartedAt: Instant = 0
  #waitMs = 0
  #timer: Timer | undefined
  #runningCheck: Promise<void> | undefined

  /** @param intervalMs `storage.ttl-check-poll-interval`: time from the end of one check to the start of the next */
  constructor(deps: TtlCheckerDeps, intervalMs: number) {
    assert(
      deps.apiVersion.hasTtl && deps.apiVersion.rawVersions === undefined,
      'the API version must support TTLs and not version raw keys',
    )
    this.#deps = deps
    this.#intervalMs = intervalMs
    this.#expiredCounter = deps.telemetry.counter({
      name: 'tikv_ttl_expire_kv_count_total',
      help: 'Number of expired values deleted',
    })
    this.#collector = new GarbageCollector(deps, defaultGarbageCollectorOptions, this.#abortController.signal)
  }

  start(): void {
    this.#waitStartedAt = this.#deps.clock.now()
    this.#waitMs = Math.min(maxInitialDelayMs, this.#intervalMs)
    this.#schedulePoll()
  }

  /** Changes the interval, including for the check that is already scheduled. */
  changeInterval(intervalMs: number): void {
    if (intervalMs === this.#intervalMs) return
    this.#intervalMs = intervalMs
    this.#waitMs = intervalMs
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#schedulePoll()
  }

  /** Stops checking. Resolves when a running check has completed its last write. Idempotent. */
  async close(): Promise<void> {
    this.#abortController.abort()
    this.#timer?.cancel()
    this.#timer = undefined
    await this.#runningCheck
  }

  #schedulePoll(): void {
    const { clock } = this.#deps
    const remainingMs = Math.max(0, this.#waitStartedAt + this.#waitMs - clock.now())
    this.#timer = clock.after(Math.min(remainingMs, pollIntervalMs), () => {
      this.#timer = undefined
      this.#runningCheck = this.#poll(remainingMs <= pollIntervalMs)
    })
  }

  async #poll(isCheckDue: boolean): Promise<void> {
    if (isCheckDue) {
      this.#progress = (['default', 'lock', 'write'] as const).map((cf) => ({ cf, scanned: new ScannedRanges() }))
      await this.#check()
      this.#waitStartedAt = this.#deps.clock.now()
      this.#waitMs = this.#intervalMs
    } else if (this.#progress.some(({ scanned }) => this.#collector.hasUnscannedKeys(scanned))) await this.#check()
    if (!this.#abortController.signal.aborted) this.#schedulePoll()
  }

  async #check(): Promise<void> {
    const { apiVersion, clock, onEvent } = this.#deps
    const startedAt = clock.now()
    let deletedCount = 0
    try {
      for (const { cf, scanned } of this.#progress) {
        const strategy = ttlGcStrategy(apiVersion, clock, cf)
        for (let from: Uint8Array | undefined = emptyBytes; from !== undefined;) {
          const batch = await this.#collector.collect(strategy, { start: from, end: emptyBytes }, scanned)
          deletedCount += batch.deletedCount
          this.#expiredCounter.add(batch.deletedCount)
          from = batch.next
        }
      }
      onEvent({ type: 'finished', deletedCount, durationMs: clock.now() - startedAt })
    } catch (error) {
      if (!this.#abortController.signal.aborted) onEvent({ type: 'interrupted', error })
    }
  }
}
