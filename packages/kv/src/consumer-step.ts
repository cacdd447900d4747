import type { ScheduledJob, ScheduleKey } from './queue-tables.ts'

/**
 * A job that a consumer has claimed. Its `key` is where it was due, and goes if it is handed back. It is the consumer's own
 * as long as one of `candidateKeys` has this `state.lease`.
 */
export interface Lease extends ScheduledJob {
  /** Where it may be in the schedule, oldest first. There are several until a renewal is known to have committed. */
  readonly candidateKeys: ScheduleKey[]
}

export type Outcome =
  | { readonly type: 'completed' }
  | { readonly type: 'failed'; readonly error: string }
  /** The job waits again, and no attempt is counted. */
  | { readonly type: 'handed-back' }

/** What one transaction of a consumer does. */
export interface Step {
  readonly outcomes: ReadonlyMap<Lease, Outcome>
  readonly renewals: readonly Lease[]
  readonly claim: Claim | undefined
}

export interface Claim {
  /** The maximum number of jobs. */
  readonly count: number
  /** Where the scan for due jobs starts. */
  readonly start: ScheduleKey
  /** True if the consumer holds the `SuspectLock`. */
  readonly includesSuspects: boolean
  /** How far to look for the job that becomes due next. */
  readonly lookAheadMs: number
}

export interface StepResult {
  /** The other leases of `Step.renewals` have been taken by another consumer. */
  readonly renewed: ReadonlySet<Lease>
  /** `undefined` if the claim was left out after a conflict. */
  readonly claimed: Claimed | undefined
}

export interface Claimed {
  readonly leases: readonly Lease[]
  /** Where the next scan starts. */
  readonly next: ScheduleKey
  /** True if there may be due jobs from `next` on. */
  readonly hasMore: boolean
  readonly nextDueInMs: number | undefined
}
