import type { Instant, StoreId } from '@stratakv/core'

export interface SteadinessOptions {
  /** Number of consecutive flaps (short healthy periods) after which a store is still trusted immediately. */
  readonly forgivenCount: number
  /** How long a store must stay healthy after the next flap. It doubles with each flap, up to `maxWaitMs`. */
  readonly waitMs: number
  readonly maxWaitMs: number
}

/** A healthy period shorter than this counts as a flap. */
const shortMs = 120_000

interface Course {
  isWell: boolean
  /** When `isHealthy` last changed. */
  since: Instant
  /** Number of consecutive flaps. */
  shortCount: number
}

/**
 * Flap damping: decides when a recovered store can be trusted again. A store with a long healthy record is trusted as
 * soon as it recovers. A flapping store must stay healthy for longer each time, so that leaders do not bounce back and
 * forth.
 *
 * The caller defines "healthy": for example, the store is up, or its disk is fast. The state is kept in memory only.
 */
export class StoreSteadiness {
  readonly #options: SteadinessOptions
  readonly #courses = new Map<StoreId, Course>()

  constructor(options: SteadinessOptions) {
    this.#options = options
  }

  /** Records the store's current health. `now` must not decrease. */
  note(id: StoreId, isWell: boolean, now: Instant): void {
    const course = this.#courses.get(id)
    if (course === undefined) {
      // There is no history yet, so assume a clean record.
      this.#courses.set(id, { isWell, since: Number.NEGATIVE_INFINITY, shortCount: 0 })
      return
    }
    if (course.isWell === isWell) return
    if (!isWell) {
      const wasShort = now - course.since < Math.max(shortMs, 2 * this.#waitMs(course))
      course.shortCount = wasShort ? course.shortCount + 1 : 0
    }
    course.isWell = isWell
    course.since = now
  }

  /** True if the store has been healthy for long enough. A store that was never observed is stable. */
  isSteady(id: StoreId, now: Instant): boolean {
    const course = this.#courses.get(id)
    return course === undefined || (course.isWell && now - course.since >= this.#waitMs(course))
  }

  /** Drops stores that are not in the list. */
  keepOnly(ids: ReadonlySet<StoreId>): void {
    for (const id of this.#courses.keys()) if (!ids.has(id)) this.#courses.delete(id)
  }

  #waitMs({ shortCount }: Course): number {
    const { forgivenCount, waitMs, maxWaitMs } = this.#options
    const doublings = shortCount - forgivenCount
    return doublings < 0 ? 0 : Math.min(maxWaitMs, waitMs * 2 ** doublings)
  }
}
