import type { Instant, StoreId } from '@stratakv/core'

export interface SteadinessOptions {
  /** Number of short good times in a row after which a store is still trusted at once. */
  readonly forgivenCount: number
  /** Good time that a store needs after the next one, ms. It doubles each time, up to `maxWaitMs`. */
  readonly waitMs: number
  readonly maxWaitMs: number
}

/** A store that was well for less than this has had a short good time, ms. */
const shortMs = 120_000

interface Course {
  isWell: boolean
  /** Since when `isWell` has its value. */
  since: Instant
  /** Number of short good times in a row. */
  shortCount: number
}

/**
 * Tells when a store that was not well can be trusted again. A store that has been well for a long time is trusted at once after a trouble. One
 * that falls back again and again has to be well for longer each time, so that leaders do not swing back and forth.
 *
 * "Well" is what the caller notes: the store is up, or its disk is fast. The state is kept in memory only.
 */
export class StoreSteadiness {
  readonly #options: SteadinessOptions
  readonly #courses = new Map<StoreId, Course>()

  constructor(options: SteadinessOptions) {
    this.#options = options
  }

  /** Notes how the store is now. `now` never decreases. */
  note(id: StoreId, isWell: boolean, now: Instant): void {
    const course = this.#courses.get(id)
    if (course === undefined) {
      // Nothing is known about the time before, and nothing is held against the store.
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

  /** True when the store is well and has been so for long enough. A store that was never noted is steady. */
  isSteady(id: StoreId, now: Instant): boolean {
    const course = this.#courses.get(id)
    return course === undefined || (course.isWell && now - course.since >= this.#waitMs(course))
  }

  /** Forgets stores that are not in the list. */
  keepOnly(ids: ReadonlySet<StoreId>): void {
    for (const id of this.#courses.keys()) if (!ids.has(id)) this.#courses.delete(id)
  }

  #waitMs({ shortCount }: Course): number {
    const { forgivenCount, waitMs, maxWaitMs } = this.#options
    const doublings = shortCount - forgivenCount
    return doublings < 0 ? 0 : Math.min(maxWaitMs, waitMs * 2 ** doublings)
  }
}
