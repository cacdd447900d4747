import type { Instant } from '@stratakv/core'
import type { Claim, Claimed } from './consumer-step.ts'
import { type ScheduledJob, type ScheduleKey, suspectAtMs } from './queue-tables.ts'

/** The watch reports new jobs. A poll finds the delays and leases that have ended, and the next that will. */
const pollIntervalMs = 1000
/** PD's time can stand still shortly before a job is due. */
const minPollIntervalMs = 10

const firstKey: ScheduleKey = [suspectAtMs + 1, '']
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
  #mayHaveSuspects = false
  #pollAt: Instant = Number.POSITIVE_INFINITY

  get mayHaveSuspects(): boolean {
    return this.#mayHaveSuspects
  }

  get pollAt(): Instant {
    return this.#pollAt
  }

  /** A watch reports all changes from now on. Nothing is known about the earlier ones. */
  onWatchStarted(now: Instant): void {
    this.#position = firstKey
    this.#mayHaveSuspects = true
    this.#pollAt = now
  }

  onJobWritten({ key, state }: ScheduledJob, dueInMs: number, now: Instant): void {
    if (key[0] === suspectAtMs) {
      this.#mayHaveSuspects = true
      return
    }
    this.#position = lowerKey(this.#position, key)
    if (dueInMs <= 0) this.#mayHaveDueJobs = true
    // Nearly all leases are gone before they end.
    else if (state.lease === undefined) this.#pollWithin(dueInMs, now)
  }

  /** Returns `undefined` if there is nothing to look for. */
  beginClaim({ count, includesSuspects }: Pick<Claim, 'count' | 'includesSuspects'>, now: Instant): Claim | undefined {
    const isPoll = now >= this.#pollAt
    if (!isPoll && !includesSuspects && !this.#mayHaveDueJobs) return undefined
    const claim = { count, includesSuspects, start: this.#position, lookAheadMs: isPoll ? pollIntervalMs : 0 }

    this.#position = lastKey
    this.#mayHaveDueJobs = false
    if (includesSuspects) this.#mayHaveSuspects = false
    if (isPoll) this.#pollAt = now + pollIntervalMs
    return claim
  }

  /** @param claimed `undefined` if the claim has to be repeated */
  endClaim(claim: Claim, claimed: Claimed | undefined, now: Instant): void {
    this.#position = lowerKey(this.#position, claimed?.next ?? claim.start)
    this.#mayHaveDueJobs ||= claimed?.hasMore ?? true
    this.#mayHaveSuspects ||= claimed?.leases.some(isSuspect) ?? claim.includesSuspects
    if (claimed?.nextDueInMs !== undefined) this.#pollWithin(claimed.nextDueInMs, now)
    if (claimed === undefined && claim.lookAheadMs > 0) this.#pollAt = now
  }

  #pollWithin(delayMs: number, now: Instant): void {
    this.#pollAt = Math.min(this.#pollAt, now + Math.max(delayMs, minPollIntervalMs))
  }
}

export function isSuspect({ key }: ScheduledJob): boolean {
  return key[0] === suspectAtMs
}

function lowerKey(left: ScheduleKey, right: ScheduleKey): ScheduleKey {
  return left[0] < right[0] || (left[0] === right[0] && left[1] <= right[1]) ? left : right
}
