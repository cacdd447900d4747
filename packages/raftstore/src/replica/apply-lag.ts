import type { Instant, LogIndex } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/** A replica that applies an entry more than this long after its leader is behind. As a leader, it would delay reads. */
export const maxApplyLagMs = 1000

/**
 * How far a follower is. It reports to its leader whether it is `current`, and only then does it get the leadership.
 * - `needs-snapshot`: it has no data, or its leader's log no longer has the entries that it lacks.
 * - `unknown`: it has not been compared with its leader yet. A replica starts in this state and never returns to it.
 * - `behind`: it applies entries more than {@link maxApplyLagMs} after its leader.
 * - `current`.
 */
export type FollowerState = 'needs-snapshot' | 'unknown' | 'behind' | 'current'

/**
 * Tells whether a follower keeps up with applying its leader's log. The lag is measured in time, because no number of
 * entries or bytes suits both a fast disk under load and a slow one. The follower takes the leader's applied index as a
 * target, times how long it needs to get there, and then takes the next one.
 */
export class ApplyLag {
  #leaderApplied: LogIndex = 0
  /** 0 while the follower has applied as much as the leader is known to have. */
  #target: LogIndex = 0
  #targetSetAt: Instant = 0
  /** How long the last target took. */
  #lastLagMs = 0
  /** A replica that has just been opened must first prove that it is current. */
  #isMeasured = false

  /** Must be called for each message from the leader, with the applied indexes of both. */
  onLeaderMessage(leaderApplied: LogIndex, applied: LogIndex, now: Instant): void {
    this.#leaderApplied = leaderApplied
    // After an unsafe recovery, the log may end before the target.
    if (this.#target === 0 || leaderApplied < this.#target) this.#setTarget(applied, now)
  }

  /** True if `onApplied` must be called once this index is applied. */
  isAwaited(applied: LogIndex): boolean {
    return this.#target !== 0 && applied >= this.#target
  }

  onApplied(applied: LogIndex, now: Instant): void {
    assert(this.isAwaited(applied), 'a lag is measured only when its target has been applied')
    this.#lastLagMs = now - this.#targetSetAt
    this.#isMeasured = true
    this.#setTarget(applied, now)
  }

  state(now: Instant): FollowerState {
    if (!this.#isMeasured) return 'unknown'
    return this.lagMs(now) > maxApplyLagMs ? 'behind' : 'current'
  }

  lagMs(now: Instant): number {
    return Math.max(this.#lastLagMs, this.#target === 0 ? 0 : now - this.#targetSetAt)
  }

  #setTarget(applied: LogIndex, now: Instant): void {
    const isCurrent = applied >= this.#leaderApplied
    this.#target = isCurrent ? 0 : this.#leaderApplied
    this.#targetSetAt = now
    if (!isCurrent) return
    this.#lastLagMs = 0
    this.#isMeasured = true
  }
}
