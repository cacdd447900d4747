import {
  assert,
  type Clock,
  type Instant,
  is,
  type PlacementDriver,
  ServerIsBusyError,
  type Timer,
  type Timestamp,
} from '@stratakv/core'

export interface TimestampStockDeps {
  readonly clock: Clock
  readonly placementDriver: Pick<PlacementDriver, 'timestamps'>
}

export interface TimestampStockOptions {
  /** `causal-ts.renew-interval`: taking a timestamp from a batch of this age fetches a new batch in the background. */
  readonly renewIntervalMs: number
  /** `causal-ts.alloc-ahead-buffer`: how long a batch should last without PD. An older batch is discarded. */
  readonly aheadMs: number
  /**
   * `causal-ts.renew-batch-min-size` and `causal-ts.renew-batch-max-size`: bounds on the number of timestamps per
   * batch.
   */
  readonly minCount: number
  readonly maxCount: number
}

/** TiKV's values. TiKV 6.1 has only the first and the third as settings; the other two are from 6.5. */
export const defaultTimestampStockOptions: TimestampStockOptions = {
  renewIntervalMs: 100,
  aheadMs: 3_000,
  minCount: 100,
  maxCount: 8_192,
}

/** If PD has not responded within this time, callers waiting for timestamps are rejected. */
const maxAnswerMs = 1_000
/** Maximum attempts when responses are stale because `startAbove` was called meanwhile. */
const maxRequestCount = 3
const refusal = 'failed to get timestamps from PD'

/**
 * Prefetches batches of timestamps from PD, so that a write need not request its own. Timestamps are allocated in
 * ascending order. Nothing is fetched while the provider is idle.
 */
export class TimestampStock {
  readonly #deps: TimestampStockDeps
  readonly #options: TimestampStockOptions
  /** The current batch is `[#next, #end)`. */
  #next = 1n
  #end = 1n
  #fetchedAt: Instant = 0
  /** Number of timestamps that were taken since the last fetch. */
  #takenCount = 0
  #fetch: Promise<void> | undefined
  #waitingCount = 0

  constructor(deps: TimestampStockDeps, options: TimestampStockOptions) {
    assert(options.minCount >= 1 && options.minCount <= options.maxCount, 'invalid TSO batch size limits')
    this.#deps = deps
    this.#options = options
  }

  /** The next timestamp; `undefined` when the batch is used up or too old: call {@link refill} then. */
  take(): Timestamp | undefined {
    const ageMs = this.#deps.clock.now() - this.#fetchedAt
    if (this.#next >= this.#end || ageMs > this.#options.aheadMs) return undefined
    const timestamp = this.#next++
    this.#takenCount++
    const isHalfUsed = this.#end - this.#next < this.#takenCount
    if (isHalfUsed || ageMs >= this.#options.renewIntervalMs) this.#refillSoon()
    return timestamp
  }

  /** Allocates only timestamps above this one from now on. */
  startAbove(timestamp: Timestamp): void {
    if (timestamp < this.#next) return
    this.#next = timestamp + 1n
    // Timestamps were taken recently, so more will be needed.
    if (this.#next >= this.#end && this.#takenCount > 0) this.#refillSoon()
  }

  /**
   * Resolves when there are new timestamps. Other callers may take them first, so the caller must check again.
   * @throws ServerIsBusyError if the request to PD fails or times out
   */
  async refill(): Promise<void> {
    this.#waitingCount++
    try {
      await (this.#fetch ?? this.#startFetch())
    } finally {
      this.#waitingCount--
    }
  }

  #refillSoon(): void {
    // After a failure, the next call retries. A caller that finds the batch empty receives the error.
    if (this.#fetch === undefined) this.#startFetch().catch(() => {})
  }

  #startFetch(): Promise<void> {
    let late: Timer | undefined
    const lateness = new Promise<never>((_, reject) => {
      late = this.#deps.clock.after(maxAnswerMs, () => reject(new ServerIsBusyError(refusal)))
    })
    // A late response is ignored, because a later request may have completed by then.
    this.#fetch = Promise.race([this.#request(), lateness])
      .then(({ count, last }) => {
        const first = last - BigInt(count) + 1n
        if (first > this.#next) this.#next = first
        this.#end = last + 1n
        this.#fetchedAt = this.#deps.clock.now()
        this.#takenCount = 0
      })
      .finally(() => {
        late?.cancel()
        this.#fetch = undefined
      })
    return this.#fetch
  }

  async #request(): Promise<{ readonly count: number; readonly last: Timestamp }> {
    for (let requestCount = 0; requestCount < maxRequestCount; requestCount++) {
      const count = this.#neededCount()
      const last = await this.#deps.placementDriver.timestamps(count).catch(() => {
        // Other components call PD more often and report its failures.
        throw new ServerIsBusyError(refusal)
      })
      if (last >= this.#next) return { count, last }
    }
    throw new ServerIsBusyError(refusal)
  }

  /** The number of timestamps needed for `allocAheadMs` at the rate since the last fetch. */
  #neededCount(): number {
    const { aheadMs, minCount, maxCount } = this.#options
    const ageMs = Math.max(1, this.#deps.clock.now() - this.#fetchedAt)
    const expectedCount = Math.ceil((this.#takenCount / ageMs) * aheadMs)
    return Math.min(maxCount, Math.max(minCount, expectedCount, this.#waitingCount))
  }
}

export const timestampStockOptionsCheck = is.object<TimestampStockOptions>({
  renewIntervalMs: is.nonNegative,
  aheadMs: is.nonNegative,
  minCount: is.nonNegative,
  maxCount: is.nonNegative,
})
