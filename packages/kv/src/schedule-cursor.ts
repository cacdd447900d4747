import type { Instant } from '@stratakv/core'
import type { Claim, Claimed } from './consumer-step.ts'
import { compareKeys, type ScheduleKey } from './queue-tables.ts'

/** The watch reports new jobs. A poll finds the delays and leases that have ended, and the next that will. */
const pollIntervalMs = 1000
/** PD's time can stand still shortly before a job is due. */
const minPollIntervalMs = 10

const firstKey: ScheduleKey = [0, '']
const lastKey: ScheduleKey = [Number.MAX_SAFE_INTEGER, '']

/**
 * The part of `ConsumerState` that knows where and when to look for jobs.
 *
 * Finished jobs leave deleted keys at the head of the schedule until GC removes them. The cursor keeps a consumer from
 * scanning those twice, and the watch moves it back for a job that is committed behind it.
 *
 * `beginClaim` hands what the cursor knows to the claim. The fields then collect what the watch reports, and `endClaim` adds
 * what the claim has left.
 */
export class ScheduleCursor {
  /** The watch has yet to report any job before this key. */
  #position = firstKey
  #mayHaveDueJobs = false
  #pollAt: Instant = Number.POSITIVE_INFINITY

  get pollAt(): Instant {
    return this.#pollAt
  }

  /** A watch reports all changes from now on. Nothing is known about the earlier ones. */
  onWatchStarted(now: Instant): void {
    this.#position = firstKey
    this.#pollAt = now
  }

  /** Must be called for each job that begins to wait. */
  onJobWritten(key: ScheduleKey, dueInMs: number, now: Instant): void {
    this.#position = lowerKey(this.#position, key)
    if (dueInMs <= 0) this.#mayHaveDueJobs = true
    else this.#pollWithin(dueInMs, now)
  }

  /** Returns `undefined` if there is nothing to look for. */
  beginClaim(count: number, now: Instant): Claim | undefined {
    const isPoll = now >= this.#pollAt
    if (!isPoll && !this.#mayHaveDueJobs) return undefined
    const claim = { count, start: this.#position, lookAheadMs: isPoll ? pollIntervalMs : 0 }

    this.#position = lastKey
    this.#mayHaveDueJobs = false
    if (isPoll) this.#pollAt = now + pollIntervalMs
    return claim
  }

  /** @param claimed `undefined` if the claim has to be repeated */
  endClaim(claim: Claim, claimed: Claimed | undefined, now: Instant): void {
    this.#position = lowerKey(this.#position, claimed?.next ?? claim.start)
    this.#mayHaveDueJobs ||= claimed?.hasMore ?? true
    if (claimed?.nextDueInMs !== undefined) this.#pollWithin(claimed.nextDueInMs, now)
    if (claimed === undefined && claim.lookAheadMs > 0) this.#pollAt = now
  }

  #pollWithin(delayMs: number, now: Instant): void {
    this.#pollAt = Math.min(this.#pollAt, now + Math.max(delayMs, minPollIntervalMs))
  }
}

export function lowerKey(left: ScheduleKey, right: ScheduleKey): ScheduleKey {
  return compareKeys(left, right) <= 0 ? left : right
}
