import { ClosedError, type Instant } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { Lease, Outcome, Step, StepResult } from './consumer-step.ts'
import { describeError } from './describe-error.ts'
import { LeaseLostError } from './errors.ts'
import type { ScheduledJob } from './queue-tables.ts'
import { ScheduleCursor } from './schedule-cursor.ts'

/*
 * A queue's consumer as a state machine, which does no I/O and reads no clock. Its driver reports events through the `on…`
 * methods. After them, and at `wakeAt`, it calls `advance` and carries out the actions.
 *
 *   The consumer:     open -> draining -> handing-back -> closed
 *   Its transaction:  idle -> in-flight -> idle, or backoff -> in-flight
 *   Each job:         loading -> running -> (stopping ->) ended, until a transaction has recorded its outcome
 *
 * One transaction at a time records outcomes, renews leases and claims jobs.
 *
 * Handlers start only for an eighth of a lease after the first one. The others then wait for a transaction that records all
 * outcomes and renews all leases. Handlers that block the event loop would otherwise, one after the other, outlast the leases.
 */

type Phase =
  | { readonly name: 'open' }
  /** It claims no more jobs. At `until`, it aborts the remaining ones with `reason`. */
  | { readonly name: 'draining'; readonly until: Instant; readonly reason: ClosedError }
  /** All jobs are stopping or have ended. It gives up at `until`, which each commit postpones. */
  | { readonly name: 'handing-back'; readonly until: Instant }
  /** Nobody waits for it, and it retries nothing. The leases that it has not ended expire. */
  | { readonly name: 'closed' }

type TransactionState =
  | { readonly name: 'idle' }
  | { readonly name: 'in-flight'; readonly step: Step; readonly startedAt: Instant }
  /** The last one has failed. */
  | { readonly name: 'backoff'; readonly until: Instant }

type JobStage =
  /** Its payload is being read, or it waits for `resume`. */
  | { readonly name: 'loading' }
  /** Its handler times out at `until`. */
  | { readonly name: 'running'; readonly until: Instant }
  /** Its signal is aborted. It ends with `outcome` when its handler does, or at `until`. */
  | { readonly name: 'stopping'; readonly until: Instant; readonly outcome: Outcome }

interface ActiveJob {
  stage: JobStage
  /** When its lease is renewed next, and when it counts as lost without that. Both are `never` once it is lost. */
  renewAt: Instant
  lostAt: Instant
}

export type Action =
  /** Must be followed by `onCommitted` or `onTransactionFailed`. */
  | { readonly type: 'transact'; readonly step: Step }
  /** Reads the payload, and runs the handler if `onLoaded` agrees. Must be followed by `onJobEnded` or `onJobFailed`. */
  | { readonly type: 'start'; readonly lease: Lease }
  /** Calls `onLoaded` again for the jobs that it has told to wait. */
  | { readonly type: 'resume' }
  | { readonly type: 'abort'; readonly lease: Lease; readonly reason: Error }
  | { readonly type: 'report'; readonly error: unknown; readonly jobId: string }
  | { readonly type: 'closed' }

export interface ConsumerOptions {
  readonly concurrency: number
  readonly visibilityTimeoutMs: number
  readonly timeoutMs: number
}

/** Jobs that one transaction claims, and jobs that it records or renews. */
const maxClaimCount = 64
const maxUpdateCount = 512
const maxRetryDelayMs = 1000
/** How long an aborted handler has to stop, before its job is given to another. */
const stopTimeoutMs = 1000
/** How long `close` waits for a database that does not respond. */
const handBackTimeoutMs = 5000

/** Times as fractions of a lease. Leases are checked together, so that their renewals share a transaction. */
const checkShare = 1 / 8
const renewalShare = 1 / 4
const lossShare = 7 / 8

const never: Instant = Number.POSITIVE_INFINITY
const handedBack: Outcome = { type: 'handed-back' }

export class ConsumerState {
  readonly cursor = new ScheduleCursor()
  readonly #options: ConsumerOptions
  /** The jobs that count against `concurrency`. A lease is in this map or in `#ended`, never in both. */
  readonly #active = new Map<Lease, ActiveJob>()
  readonly #ended = new Map<Lease, Outcome>()
  /** The active jobs that are past `renewAt`. */
  readonly #renewals = new Set<Lease>()
  readonly #actions: Action[] = []
  #phase: Phase = { name: 'open' }
  #transaction: TransactionState = { name: 'idle' }
  /** When the times of the active jobs are checked next. */
  #checkAt = never
  /** `never` until a handler starts. */
  #startsUntil = never
  #isStartDeferred = false

  constructor(options: ConsumerOptions) {
    this.#options = options
  }

  /** When `advance` must be called if no event comes first. It may be infinite. */
  get wakeAt(): Instant {
    const mayPoll = this.#transaction.name === 'idle' && this.#freeCount > 0
    const pollAt = mayPoll ? this.cursor.pollAt : never
    return Math.min(this.#checkAt, untilOf(this.#phase), untilOf(this.#transaction), pollAt)
  }

  get #freeCount(): number {
    return this.#phase.name === 'open' ? this.#options.concurrency - this.#active.size : 0
  }

  owns({ key, state }: ScheduledJob): boolean {
    const leases = [...this.#active.keys(), ...this.#ended.keys()]
    return leases.some((lease) => lease.key[1] === key[1] && lease.state.lease === state.lease)
  }

  /** Applies the timeouts that have passed, and returns what to do, in order. `now` never decreases between calls. */
  advance(now: Instant): Action[] {
    if (now >= this.#checkAt) this.#checkJobs(now)
    this.#advancePhase(now)
    this.#beginTransaction(now)
    return this.#actions.splice(0)
  }

  /** A later call can only shorten the wait. */
  onClose(timeoutMs: number, reason: ClosedError, now: Instant): void {
    const phase = this.#phase
    const until = now + timeoutMs
    if (phase.name === 'open' || (phase.name === 'draining' && until < phase.until))
      this.#phase = { name: 'draining', until, reason }
    // At once, because a handler that uses the closed database fails, which must not count as an attempt.
    this.#advancePhase(now)
  }

  /** Returns whether the handler must run now. That of an aborted job never does. */
  onLoaded(lease: Lease, now: Instant): 'run' | 'wait' | 'skip' {
    const job = this.#active.get(lease)
    if (job !== undefined && now >= job.lostAt) this.#onLeaseLost(lease, now)
    if (job?.stage.name !== 'loading') return 'skip'
    this.#isStartDeferred = now >= this.#startsUntil
    if (this.#isStartDeferred) return 'wait'
    this.#startsUntil = Math.min(this.#startsUntil, now + checkShare * this.#options.visibilityTimeoutMs)
    this.#setStage(job, { name: 'running', until: now + this.#options.timeoutMs })
    return 'run'
  }

  onJobEnded(lease: Lease, outcome: Outcome): void {
    const stage = this.#active.get(lease)?.stage
    // The handler has taken too long to stop.
    if (stage === undefined) return
    this.#active.delete(lease)
    this.#renewals.delete(lease)
    this.#ended.set(lease, stage.name === 'stopping' ? stage.outcome : outcome)
  }

  onJobFailed(lease: Lease, error: unknown): void {
    const stage = this.#active.get(lease)?.stage
    if (stage !== undefined && stage.name !== 'stopping') this.#report(lease, error)
    this.onJobEnded(lease, { type: 'failed', error: describeError(error) })
  }

  onCommitted({ renewed, claimed }: StepResult, now: Instant): void {
    assert(this.#transaction.name === 'in-flight', 'only a transaction in flight can commit')
    const { step, startedAt } = this.#transaction
    this.#transaction = { name: 'idle' }
    if (this.#phase.name === 'handing-back') this.#phase = { name: 'handing-back', until: now + handBackTimeoutMs }

    if (startedAt >= this.#startsUntil) {
      this.#startsUntil = never
      if (this.#isStartDeferred) this.#actions.push({ type: 'resume' })
      this.#isStartDeferred = false
    }

    for (const lease of step.outcomes.keys()) this.#ended.delete(lease)
    for (const lease of step.renewals) {
      if (renewed.has(lease)) this.#onRenewed(lease, startedAt)
      else this.#onLeaseLost(lease, now)
    }

    if (step.claim !== undefined) this.cursor.endClaim(step.claim, claimed, now)
    for (const lease of claimed?.leases ?? []) this.#onClaimed(lease, startedAt, now)
  }

  /** @param claimed the jobs that the transaction has claimed if it has committed after all */
  onTransactionFailed(error: unknown, claimed: readonly Lease[], now: Instant): void {
    assert(this.#transaction.name === 'in-flight', 'only a transaction in flight can fail')
    const { claim } = this.#transaction.step
    const delayMs = Math.min(maxRetryDelayMs, checkShare * this.#options.visibilityTimeoutMs)
    this.#transaction = { name: 'backoff', until: now + delayMs }

    if (claim !== undefined) this.cursor.endClaim(claim, undefined, now)
    for (const lease of claimed) this.#ended.set(lease, handedBack)
    if (error instanceof ClosedError || this.#phase.name === 'closed') this.#ended.clear()
  }

  #advancePhase(now: Instant): void {
    if (this.#phase.name === 'draining' && (now >= this.#phase.until || this.#active.size === 0)) {
      for (const lease of this.#active.keys()) this.#abort(lease, this.#phase.reason, handedBack, now)
      this.#phase = { name: 'handing-back', until: now + handBackTimeoutMs }
    }

    const isDone = this.#active.size + this.#ended.size === 0 && this.#transaction.name !== 'in-flight'
    if (this.#phase.name === 'handing-back' && (isDone || now >= this.#phase.until)) {
      this.#phase = { name: 'closed' }
      this.#actions.push({ type: 'closed' })
    }
  }

  #beginTransaction(now: Instant): void {
    const previous = this.#transaction
    if (previous.name === 'in-flight' || (previous.name === 'backoff' && now < previous.until)) return
    this.#transaction = { name: 'idle' }

    if (this.#isStartDeferred)
      for (const [lease, { lostAt }] of this.#active) if (lostAt !== never) this.#renewals.add(lease)
    const hasUpdates = this.#ended.size + this.#renewals.size > 0
    // After a failure, the claim may be what fails.
    const mayClaim = this.#freeCount > 0 && !(previous.name === 'backoff' && hasUpdates)
    const claim = mayClaim ? this.cursor.beginClaim(Math.min(this.#freeCount, maxClaimCount), now) : undefined
    if (!hasUpdates && claim === undefined) return

    const outcomes = new Map([...this.#ended].slice(0, maxUpdateCount))
    const step = { outcomes, renewals: [...this.#renewals].slice(0, maxUpdateCount), claim }
    this.#transaction = { name: 'in-flight', step, startedAt: now }
    this.#actions.push({ type: 'transact', step })
  }

  #onClaimed(lease: Lease, claimedAt: Instant, now: Instant): void {
    const { concurrency, visibilityTimeoutMs: leaseMs } = this.#options
    const lostAt = claimedAt + lossShare * leaseMs
    // If the commit has taken that long, another consumer may be running the job already.
    if (now >= lostAt) this.#report(lease, new LeaseLostError(lease.state.id, leaseMs))
    if (now >= lostAt || this.#phase.name !== 'open') return void this.#ended.set(lease, handedBack)

    const renewAt = claimedAt + renewalShare * leaseMs
    this.#active.set(lease, { stage: { name: 'loading' }, renewAt, lostAt })
    assert(this.#active.size <= concurrency, 'a consumer must stay within its concurrency')
    this.#checkAt = Math.min(this.#checkAt, Math.max(now, renewAt))
    this.#actions.push({ type: 'start', lease })
  }

  #onRenewed(lease: Lease, renewedAt: Instant): void {
    this.#renewals.delete(lease)

    const job = this.#active.get(lease)
    if (job === undefined || job.lostAt === never) return
    const leaseMs = this.#options.visibilityTimeoutMs
    job.renewAt = renewedAt + renewalShare * leaseMs
    job.lostAt = Math.max(job.lostAt, renewedAt + lossShare * leaseMs)
  }

  #onLeaseLost(lease: Lease, now: Instant): void {
    const job = this.#active.get(lease)
    if (job === undefined) return
    job.renewAt = never
    job.lostAt = never
    this.#renewals.delete(lease)

    const error = new LeaseLostError(lease.state.id, this.#options.visibilityTimeoutMs)
    if (this.#abort(lease, error, handedBack, now)) this.#report(lease, error)
  }

  #checkJobs(now: Instant): void {
    const leaseMs = this.#options.visibilityTimeoutMs
    // A time in which the event loop was blocked does not count: a renewal succeeds unless another consumer has taken the job.
    const blockedMs = Math.max(0, now - this.#checkAt - checkShare * leaseMs)
    this.#checkAt = this.#active.size > 0 ? now + checkShare * leaseMs : never

    for (const [lease, job] of this.#active) {
      // A handler must not start on a lease that may have ended.
      if (job.lostAt !== never && job.stage.name !== 'loading')
        job.lostAt = Math.min(job.lostAt + blockedMs, now + lossShare * leaseMs)
      if (now >= job.lostAt) this.#onLeaseLost(lease, now)
      else if (now >= job.renewAt) this.#renewals.add(lease)

      if (now < untilOf(job.stage)) this.#checkAt = Math.min(this.#checkAt, untilOf(job.stage), job.lostAt)
      else if (job.stage.name === 'stopping') this.onJobEnded(lease, job.stage.outcome)
      else this.#onTimeout(lease, now)
    }
  }

  #onTimeout(lease: Lease, now: Instant): void {
    const error = new DOMException(`the job did not end within ${this.#options.timeoutMs} ms`, 'TimeoutError')
    this.#abort(lease, error, { type: 'failed', error: `${error}` }, now)
    this.#report(lease, error)
  }

  /** Returns false if the job has been aborted before, in which case it keeps that outcome. */
  #abort(lease: Lease, reason: Error, outcome: Outcome, now: Instant): boolean {
    const job = this.#active.get(lease)
    assert(job !== undefined, 'only an active job can be aborted')
    if (job.stage.name === 'stopping') return false
    this.#setStage(job, { name: 'stopping', until: now + stopTimeoutMs, outcome })
    this.#actions.push({ type: 'abort', lease, reason }, { type: 'resume' })
    return true
  }

  #setStage(job: ActiveJob, stage: JobStage): void {
    job.stage = stage
    this.#checkAt = Math.min(this.#checkAt, untilOf(stage))
  }

  #report(lease: Lease, error: unknown): void {
    this.#actions.push({ type: 'report', error, jobId: lease.state.id })
  }
}

function untilOf(state: Phase | TransactionState | JobStage): Instant {
  return 'until' in state ? state.until : never
}
