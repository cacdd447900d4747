import type { Clock, Instant, LoopDelayMonitor, StoreStats, Timer } from '@stratakv/core'
import { inspectIntervalMs, SlowScore } from './slow-score.ts'

/** The methods of a store that the health check calls. */
export interface InspectedStore {
  /** Resolves when all earlier Raft log writes are durable. */
  waitForLogSync(): Promise<void>
  takeCommitLatencyMs(): number | undefined
}

export interface StoreHealthDeps {
  readonly clock: Clock
  readonly store: InspectedStore
  /** Closed together with the StoreHealth. If `undefined`, event loop delay is not measured. */
  readonly loopDelay: LoopDelayMonitor | undefined
}

export interface StoreHealthOptions {
  /**
   * A store that has stalled for this long is reported as busy, because by then the followers of the regions it leads
   * start elections.
   */
  readonly electionTimeoutMs: number
}

type HealthStats = Pick<StoreStats, 'isBusy' | 'slowScore' | 'commitLatencyMs' | 'loopDelayMs'>

/** Measures a store's health for its heartbeats, by checking the Raft log's write latency every 500 ms. */
export class StoreHealth {
  readonly #deps: StoreHealthDeps
  readonly #options: StoreHealthOptions
  readonly #score = new SlowScore()
  /** Start time of the inspection in flight. */
  #inspectionStartedAt: Instant | undefined
  /** Longest inspection since the last heartbeat. */
  #longestMs = 0
  #timer: Timer | undefined

  constructor(deps: StoreHealthDeps, options: StoreHealthOptions) {
    this.#deps = deps
    this.#options = options
    this.#schedule()
  }

  /** Returns the stats since the last call. */
  takeStats(): HealthStats {
    const { clock, store, loopDelay } = this.#deps
    const delays = loopDelay?.take()
    const commitLatencyMs = store.takeCommitLatencyMs()
    const runningMs = this.#inspectionStartedAt === undefined ? 0 : clock.now() - this.#inspectionStartedAt
    const stalledMs = Math.max(this.#longestMs, runningMs, delays?.maxMs ?? 0)
    this.#longestMs = 0
    return {
      isBusy: stalledMs >= this.#options.electionTimeoutMs,
      slowScore: this.#score.value,
      ...(commitLatencyMs === undefined ? {} : { commitLatencyMs }),
      ...(delays === undefined ? {} : { loopDelayMs: delays.p99Ms }),
    }
  }

  close(): void {
    this.#timer?.cancel()
    this.#deps.loopDelay?.close()
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.after(inspectIntervalMs, () => {
      this.#schedule()
      // Only one inspection runs at a time, so they do not pile up on a hung disk.
      if (this.#inspectionStartedAt === undefined) void this.#inspect()
      else this.#score.record(true)
    })
  }

  async #inspect(): Promise<void> {
    const { clock, store } = this.#deps
    const startedAt = clock.now()
    this.#inspectionStartedAt = startedAt
    await store.waitForLogSync()
    const durationMs = clock.now() - startedAt
    this.#inspectionStartedAt = undefined
    this.#longestMs = Math.max(this.#longestMs, durationMs)
    // An inspection that exceeded the interval has already been recorded as a timeout by the timer.
    if (durationMs < inspectIntervalMs) this.#score.record(false)
  }
}
