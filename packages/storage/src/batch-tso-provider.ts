import type { Clock, Instant, PlacementDriver, Timer, Timestamp } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { PdUnreachableError } from './errors.ts'

export interface BatchTsoProviderDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
}

export interface BatchTsoProviderOptions {
  /**
   * `causal-ts.renew-interval`: once the batch is this old, the next allocation prefetches a new batch in the
   * background.
   */
  readonly renewIntervalMs: number
  /**
   * `causal-ts.alloc-ahead-buffer`: the time span that one batch is sized for. A batch older than this is discarded.
   */
  readonly allocAheadMs: number
  /**
   * `causal-ts.renew-batch-min-size` and `causal-ts.renew-batch-max-size`: bounds on the number of timestamps per
   * batch.
   */
  readonly minBatchSize: number
  readonly maxBatchSize: number
}

/** TiKV's defaults. `alloc-ahead-buffer` and `renew-batch-max-size` were added in TiKV 6.5. */
export const defaultBatchTsoProviderOptions: BatchTsoProviderOptions = {
  renewIntervalMs: 100,
  allocAheadMs: 3_000,
  minBatchSize: 100,
  maxBatchSize: 8_192,
}

/** Timeout of a TSO request to PD. When it expires, the callers waiting for timestamps are rejected. */
const requestTimeoutMs = 1_000
/**
 * Maximum number of attempts per fetch. A fetch is retried if a concurrent `advanceMinTs` call made the response stale.
 */
const maxFetchAttempts = 3

/**
 * Prefetches batches of timestamps from PD, so that a write need not request its own. Timestamps are allocated in
 * ascending order. Nothing is fetched while the provider is idle.
 */
export class BatchTsoProvider {
  readonly #deps: BatchTsoProviderDeps
  readonly #options: BatchTsoProviderOptions
  /** The current batch is `[#next, #end)`. */
  #next = 1n
  #end = 1n
  #fetchedAt: Instant = 0
  /** Number of timestamps that were taken since the last fetch. */
  #takenCount = 0
  #fetch: Promise<void> | undefined
  #waitingCount = 0

  constructor(deps: BatchTsoProviderDeps, options: BatchTsoProviderOptions) {
    assert(options.minBatchSize >= 1 && options.minBatchSize <= options.maxBatchSize, 'invalid TSO batch size limits')
    this.#deps = deps
    this.#options = options
  }

  /**
   * Returns the next timestamp, or `undefined` if the batch is exhausted or expired. In that case, call {@link refill}.
   */
  take(): Timestamp | undefined {
    const ageMs = this.#deps.clock.now() - this.#fetchedAt
    if (this.#next >= this.#end || ageMs > this.#options.allocAheadMs) return undefined
    const timestamp = this.#next++
    this.#takenCount++
    const isHalfUsed = this.#end - this.#next < this.#takenCount
    if (isHalfUsed || ageMs >= this.#options.renewIntervalMs) this.#prefetch()
    return timestamp
  }

  /** Ensures that all timestamps allocated from now on are greater than `timestamp`. */
  advanceMinTs(timestamp: Timestamp): void {
    if (timestamp < this.#next) return
    this.#next = timestamp + 1n
    // If this exhausted a batch that is in active use, prefetch the next batch.
    if (this.#next >= this.#end && this.#takenCount > 0) this.#prefetch()
  }

  /**
   * Resolves when there are new timestamps. Other callers may take them first, so the caller must check again.
   * @throws RegionError if the request to PD fails or times out
   */
  async refill(): Promise<void> {
    this.#waitingCount++
    try {
      await (this.#fetch ?? this.#startFetch())
    } finally {
      this.#waitingCount--
    }
  }

  #prefetch(): void {
    // Errors are ignored here, because the next call retries. A caller that finds the batch empty receives the error
    // from `refill`.
    if (this.#fetch === undefined) this.#startFetch().catch(() => {})
  }

  #startFetch(): Promise<void> {
    let timer: Timer | undefined
    const timeout = new Promise<never>((_, reject) => {
      timer = this.#deps.clock.after(requestTimeoutMs, () => reject(new PdUnreachableError(0)))
    })
    // A response that arrives after the timeout is ignored, because a newer batch may have been fetched by then.
    this.#fetch = Promise.race([this.#request(), timeout])
      .then(({ count, last }) => {
        const first = last - BigInt(count) + 1n
        if (first > this.#next) this.#next = first
        this.#end = last + 1n
        this.#fetchedAt = this.#deps.clock.now()
        this.#takenCount = 0
      })
      .finally(() => {
        timer?.cancel()
        this.#fetch = undefined
      })
    return this.#fetch
  }

  async #request(): Promise<{ readonly count: number; readonly last: Timestamp }> {
    for (let attempt = 0; attempt < maxFetchAttempts; attempt++) {
      const count = this.#neededCount()
      const last = await this.#deps.placementDriver.timestamps(count).catch(() => {
        // The original error is dropped: other components call PD more often and already report its failures.
        throw new PdUnreachableError(0)
      })
      if (last >= this.#next) return { count, last }
    }
    throw new PdUnreachableError(0)
  }

  /** The number of timestamps needed for `allocAheadMs` at the rate since the last fetch. */
  #neededCount(): number {
    const { allocAheadMs, minBatchSize, maxBatchSize } = this.#options
    const ageMs = Math.max(1, this.#deps.clock.now() - this.#fetchedAt)
    const expectedCount = Math.ceil((this.#takenCount / ageMs) * allocAheadMs)
    return Math.min(maxBatchSize, Math.max(minBatchSize, expectedCount, this.#waitingCount))
  }
}
