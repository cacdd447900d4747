import type { ScheduledJob, ScheduleKey } from './queue-tables.ts'

/**
 * A job that a consumer has claimed. Its `key` is where it was due, and goes if it is handed back. It is the consumer's own
 * as long as its entry at `leasedAtMs` has this `state.lease`.
 */
export type Lease = ScheduledJob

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
  /** How far to look for the job that becomes due next. Above 0, the claim also looks for leases that have ended. */
  readonly lookAheadMs: number
}

export interface StepResult {
  /** The other leases of `Step.renewals` have ended, or their jobs have been deleted. */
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
