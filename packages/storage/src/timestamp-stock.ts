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
  /** `causal-ts.renew-interval`: when a timestamp is taken from a stock of this age, a new stock is fetched in the background. */
  readonly renewIntervalMs: number
  /** `causal-ts.alloc-ahead-buffer`: a stock should last for this long without the placement driver. It is not used any longer. */
  readonly aheadMs: number
  /** `causal-ts.renew-batch-min-size` and `causal-ts.renew-batch-max-size`: limits of the number of timestamps in one stock. */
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

/** When the placement driver has not answered after this time, those who wait for timestamps are refused. */
const maxAnswerMs = 1_000
/** How often to ask again when an answer is of no use, because `startAbove` was called meanwhile. */
const maxRequestCount = 3
const refusal = 'no timestamps from the placement driver'

/**
 * Timestamps that were fetched ahead from the placement driver, so that a write does not have to ask for its own. They are given out in
 * ascending order. Nothing is fetched while nobody takes any.
 */
export class TimestampStock {
  readonly #deps: TimestampStockDeps
  readonly #options: TimestampStockOptions
  /** The stock is `[#next, #end)`. */
  #next = 1n
  #end = 1n
  #fetchedAt: Instant = 0
  /** Number of timestamps that were taken since the last fetch. */
  #takenCount = 0
  #fetch: Promise<void> | undefined
  #waitingCount = 0

  constructor(deps: TimestampStockDeps, options: TimestampStockOptions) {
    assert(options.minCount >= 1 && options.minCount <= options.maxCount, 'the limits of a stock are in order')
    this.#deps = deps
    this.#options = options
  }

  /** The next timestamp; `undefined` when the stock is used up or too old: call {@link refill} then. */
  take(): Timestamp | undefined {
    const ageMs = this.#deps.clock.now() - this.#fetchedAt
    if (this.#next >= this.#end || ageMs > this.#options.aheadMs) return undefined
    const timestamp = this.#next++
    this.#takenCount++
    const isHalfUsed = this.#end - this.#next < this.#takenCount
    if (isHalfUsed || ageMs >= this.#options.renewIntervalMs) this.#refillSoon()
    return timestamp
  }

  /** Gives out only timestamps above this one from now on. */
  startAbove(timestamp: Timestamp): void {
    if (timestamp < this.#next) return
    this.#next = timestamp + 1n
    // Whoever has taken timestamps lately will want more.
    if (this.#next >= this.#end && this.#takenCount > 0) this.#refillSoon()
  }

  /**
   * Resolves when there are new timestamps. Others may take them first, so the caller has to look again.
   * @throws ServerIsBusyError when the placement driver fails, or does not answer in time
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
    // After a failure, the next call tries again. Whoever finds the stock empty hears of the error.
    if (this.#fetch === undefined) this.#startFetch().catch(() => {})
  }

  #startFetch(): Promise<void> {
    let late: Timer | undefined
    const lateness = new Promise<never>((_, reject) => {
      late = this.#deps.clock.after(maxAnswerMs, () => reject(new ServerIsBusyError(refusal)))
    })
    // An answer that comes too late is ignored. The answer to a later request may be there by then.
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
        // Other parts of the node need the placement driver more often, and report its failures.
        throw new ServerIsBusyError(refusal)
      })
      if (last >= this.#next) return { count, last }
    }
    throw new ServerIsBusyError(refusal)
  }

  /** As many as are taken in `aheadMs`, if they go on being taken as since the last fetch. */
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
