import {
  type ApiVersion,
  assert,
  type Counter,
  checkArgument,
  emptyBytes,
  type Instant,
  is,
  type Timer,
} from '@stratakv/core'
import { expiredValues } from './expired-values.ts'
import { defaultGarbageCollectorOptions, GarbageCollector, type GarbageCollectorDeps } from './garbage-collector.ts'

export interface TtlSweeperDeps extends GarbageCollectorDeps {
  /** Has a time to live, and no versions. */
  readonly apiVersion: ApiVersion
  /** For the log. Called synchronously; must not throw. */
  onEvent(event: TtlSweepEvent): void
}

export type TtlSweepEvent =
  | { readonly type: 'finished'; readonly deletedCount: number; readonly tookMs: number }
  /** The sweep stopped at an error. The next one begins with the first key again. */
  | { readonly type: 'interrupted'; readonly error: unknown }

/** The first sweep comes this soon after the start, because a store may be started anew more often than it sweeps. */
const maxFirstSweepMs = 10 * 60 * 1000

const ttlSweeperDepsCheck = is.object<TtlSweeperDeps>({
  apiVersion: is.implementing('ApiVersion', 'checkKeys', 'checkRanges'),
  onEvent: is.function,
  storage: is.implementing('Storage', 'execute'),
  kv: is.implementing('Kv', 'snapshot', 'write'),
  clock: is.clock,
  telemetry: is.telemetry,
  ledRegions: is.function,
})

/**
 * Deletes the raw values that have expired from the regions that this store leads. With versions of raw keys, {@link GcWorker} does this.
 * (TiKV `src/server/ttl/ttl_checker.rs` has the engine rewrite files with expired values instead.)
 */
export class TtlSweeper {
  readonly #deps: TtlSweeperDeps
  readonly #stop = new AbortController()
  readonly #collector: GarbageCollector
  readonly #expired: Counter
  #intervalMs: number
  /** When the wait for the next sweep began. */
  #waitsSince: Instant = 0
  #timer: Timer | undefined
  #sweeping: Promise<void> | undefined

  /** @param intervalMs `storage.ttl-check-poll-interval`: time from the end of one sweep to the next */
  constructor(deps: TtlSweeperDeps, intervalMs: number) {
    checkArgument('deps', deps, ttlSweeperDepsCheck)
    checkArgument('intervalMs', intervalMs, is.anyNumber)
    assert(deps.apiVersion.hasTtl && deps.apiVersion.rawVersions === undefined, 'values expire and have no versions')
    this.#deps = deps
    this.#intervalMs = intervalMs
    this.#expired = deps.telemetry.counter({
      name: 'tikv_ttl_expire_kv_count_total',
      help: 'Values that were deleted because they had expired.',
    })
    this.#collector = new GarbageCollector(deps, defaultGarbageCollectorOptions, this.#stop.signal)
  }

  start(): void {
    this.#wait(Math.min(maxFirstSweepMs, this.#intervalMs))
  }

  /** Changes the interval. This counts for the sweep that is waited for, too. */
  changeInterval(intervalMs: number): void {
    checkArgument('intervalMs', intervalMs, is.anyNumber)
    if (intervalMs === this.#intervalMs) return
    this.#intervalMs = intervalMs
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#wait(Math.max(0, this.#waitsSince + intervalMs - this.#deps.clock.now()))
  }

  /** Resolves when the last write of a running sweep has ended. Idempotent. */
  async close(): Promise<void> {
    this.#stop.abort()
    this.#timer?.cancel()
    this.#timer = undefined
    await this.#sweeping
  }

  #wait(delayMs: number): void {
    this.#waitsSince = this.#deps.clock.now()
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.#timer = undefined
      this.#sweeping = this.#sweep()
    })
  }

  async #sweep(): Promise<void> {
    const { apiVersion, clock, onEvent } = this.#deps
    const startedAt = clock.now()
    let deletedCount = 0
    try {
      for (const cf of ['default', 'lock', 'write'] as const) {
        const kind = expiredValues(apiVersion, clock, cf)
        for (let from: Uint8Array | undefined = emptyBytes; from !== undefined; ) {
          const batch = await this.#collector.collect(kind, from, emptyBytes)
          deletedCount += batch.deletedCount
          this.#expired.add(batch.deletedCount)
          from = batch.next
        }
      }
      onEvent({ type: 'finished', deletedCount, tookMs: clock.now() - startedAt })
    } catch (error) {
      if (!this.#stop.signal.aborted) onEvent({ type: 'interrupted', error })
    }
    if (!this.#stop.signal.aborted) this.#wait(this.#intervalMs)
  }
}
