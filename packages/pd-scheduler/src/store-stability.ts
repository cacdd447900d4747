import type { Instant, StoreId } from '@stratakv/core'

export interface StabilityOptions {
  /**
   * Once a store has had this many consecutive flaps (short healthy periods), it must stay healthy for a while after
   * recovering before it counts as stable.
   */
  readonly toleratedFlaps: number
  /**
   * Initial time that a flapping store must stay healthy to count as stable. It doubles with each further flap, up to
   * `maxWaitMs`.
   */
  readonly waitMs: number
  readonly maxWaitMs: number
}

/** A healthy period shorter than this counts as a flap. */
const flapThresholdMs = 120_000

interface HealthHistory {
  isHealthy: boolean
  /** When `isHealthy` last changed. */
  since: Instant
  /** Number of consecutive flaps. */
  flapCount: number
}

/**
 * Flap damping: decides when a recovered store counts as stable again. A store that had been healthy for a long time is
 * stable as soon as it recovers. A flapping store must stay healthy for longer each time, so that leaders do not bounce
 * back and forth.
 *
 * The caller defines "healthy": for example, the store is up, or its disk is fast. The state is kept in memory only.
 */
export class StoreStability {
  readonly #options: StabilityOptions
  readonly #histories = new Map<StoreId, HealthHistory>()

  constructor(options: StabilityOptions) {
    this.#options = options
  }

  /** Records the store's current health. `now` must not decrease. */
  observe(id: StoreId, isHealthy: boolean, now: Instant): void {
    const history = this.#histories.get(id)
    if (history === undefined) {
      // There is no history yet, so assume that the store has never flapped.
      this.#histories.set(id, { isHealthy, since: Number.NEGATIVE_INFINITY, flapCount: 0 })
      return
    }
    if (history.isHealthy === isHealthy) return
    if (!isHealthy) {
      const isFlap = now - history.since < Math.max(flapThresholdMs, 2 * this.#waitMs(history))
      history.flapCount = isFlap ? history.flapCount + 1 : 0
    }
    history.isHealthy = isHealthy
    history.since = now
  }

  /** True if the store has been healthy for long enough. A store that was never observed is stable. */
  isStable(id: StoreId, now: Instant): boolean {
    const history = this.#histories.get(id)
    return history === undefined || (history.isHealthy && now - history.since >= this.#waitMs(history))
  }

  /** Drops the history of all stores that are not in `ids`. */
  retain(ids: ReadonlySet<StoreId>): void {
    for (const id of this.#histories.keys()) if (!ids.has(id)) this.#histories.delete(id)
  }

  #waitMs({ flapCount }: HealthHistory): number {
    const { toleratedFlaps, waitMs, maxWaitMs } = this.#options
    const doublings = flapCount - toleratedFlaps
    return doublings < 0 ? 0 : Math.min(maxWaitMs, waitMs * 2 ** doublings)
  }
}
