import { ClosedError, type Instant, physicalMs, sleep, type Timer } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import { Delivery, type DeliveryDeps, type Job } from './delivery.ts'
import { LeaseLostError } from './errors.ts'
import { jobIsolation } from './job-isolation.ts'
import { type Claimed, firstKey, type Lease, Leases, maxBackoffMs, type Outcome } from './queue-leases.ts'
import {
  interruptedAtMs,
  type JobState,
  type QueueTables,
  type ScheduleKey,
  type StoredJobState,
  toJobState,
} from './queue-tables.ts'
import type { ChangeBatch } from './watch.ts'

/** The concurrency, timeouts and retries of a queue's consumer. */
export interface ListenOptions {
  /** How many jobs this consumer handles at once. Default: 1. */
  readonly concurrency?: number | undefined
  /**
   * The length of a job's lease, in milliseconds and at least 100. The consumer renews it while the handler runs, so it
   * only decides how soon the jobs of a process that has crashed or is blocked are delivered again. Default: 30,000.
   */
  readonly visibilityTimeoutMs?: number | undefined
  /** An attempt fails, and its signal is aborted, if the handler runs for this many milliseconds. Default: no limit. */
  readonly timeoutMs?: number | undefined
  /** After this many failed attempts, a job becomes a dead letter. Default: 5. */
  readonly maxAttempts?: number | undefined
  /** The delay after a job's first failure, in milliseconds. It doubles with each, up to an hour. Default: 1000. */
  readonly backoffMs?: number | undefined
  /**
   * Called with the job's ID when a handler fails, times out or loses its lease, and without one when the database fails.
   * The consumer continues. Default: `process.emitWarning`.
   */
  readonly onError?: ((error: unknown, jobId?: string) => void) | undefined
}

/** Handles the jobs of a queue, and keeps the process alive, until it or the database is closed. */
export interface Consumer extends AsyncDisposable {
  /**
   * Takes no more jobs, and waits for the running ones. After `options.timeoutMs` (default: 30,000) it aborts their signals
   * and hands them back, without counting an attempt. It waits no longer for that once the database has not responded
   * for 5 seconds. A later call may shorten the wait. A handler may call it, but should not await it.
   */
  close(options?: { readonly timeoutMs?: number | undefined }): Promise<void>
}

export const listenOptionsCheck = is.options<ListenOptions>({
  concurrency: is.integer(1),
  visibilityTimeoutMs: is.integer(100, 2 ** 52),
  timeoutMs: is.number(1),
  maxAttempts: is.integer(1),
  backoffMs: is.integer(0, maxBackoffMs),
  onError: is.function,
})
const closeOptionsCheck = is.options<{ readonly timeoutMs?: number | undefined }>({ timeoutMs: is.number(0) })

/** The watch reports new jobs. This finds those that have become due since they were written. */
const pollIntervalMs = 1000
const maxRetryDelayMs = 1000
/** Once its jobs are aborted, `close` stops waiting when no transaction has succeeded for this long. */
const handBackTimeoutMs = 5000
/** Jobs that one transaction claims, and jobs that it records or renews. */
const maxClaimCount = 64
const maxUpdateCount = 512

/** Times as fractions of a lease. */
const tickShare = 1 / 8
const renewalShare = 1 / 4
const lossShare = 7 / 8
/** A job counts as recent for `jobIsolation` for a lease, but at most this long. */
const maxRecentMs = 10_000
/** After so many leases, an interrupted job no longer keeps the next one waiting. */
const maxAloneLeases = 10

interface RunningJob<Payload> {
  readonly delivery: Delivery<Payload>
  readonly startedAt: Instant
  readonly endRecent: () => void
  /** The value of `#responsiveMs` before the last renewal that succeeded. `undefined` once the lease is lost. */
  renewedAtMs: number | undefined
}

/** What one transaction does. */
interface Step {
  readonly ended: readonly (readonly [Lease, Outcome])[]
  readonly renewals: readonly Lease[]
  readonly claimCount: number
  readonly claimsInterrupted: boolean
  readonly checksInterrupted: boolean
}

/**
 * Runs one transaction at a time, which records the jobs that have ended, renews leases and claims new jobs.
 *
 * Finished jobs leave deleted keys at the head of the schedule until GC removes them. A consumer never scans them
 * twice, because it keeps a cursor. The watch moves the cursor back for a job that is committed behind it.
 */
export class QueueConsumer<Payload> implements Consumer {
  readonly #tables: QueueTables<Payload>
  readonly #leases: Leases
  readonly #deliveryDeps: DeliveryDeps<Payload>
  readonly #concurrency: number
  readonly #leaseMs: number
  readonly #onError: NonNullable<ListenOptions['onError']>
  /** Resolves when the consumer has ended, or `close` has given up waiting for that. */
  readonly #done: Promise<unknown>
  /** The jobs that count against `concurrency`. */
  readonly #running = new Map<Lease, RunningJob<Payload>>()
  readonly #ended: (readonly [Lease, Outcome])[] = []
  readonly #dueRenewals = new Set<Lease>()
  #changes: AsyncIterator<ChangeBatch<StoredJobState, ScheduleKey>>
  /** No job before this key is unknown to the watch. */
  #cursor: ScheduleKey = firstKey
  #mayHaveJobs = true
  #hasInterrupted = false
  #mustCheckInterrupted = true
  /** The interrupted job for which this consumer holds `jobIsolation`, until its outcome is recorded. */
  #alone: Lease | undefined
  /**
   * A clock that skips most of a time in which the event loop was blocked. The consumer then tries to renew its leases,
   * which succeeds unless another has taken the jobs.
   */
  #responsiveMs = 0
  #tickTimer: Timer | undefined
  #pollTimer: Timer | undefined
  #giveUp = () => {}
  #giveUpTimer: Timer | undefined
  #hasFailed = false
  #resume = () => {}
  #isClosed = false

  constructor(tables: QueueTables<Payload>, handler: (job: Job<Payload>) => unknown, options: ListenOptions) {
    const { concurrency = 1, visibilityTimeoutMs = 30_000, maxAttempts = 5, backoffMs = 1000, onError = warn } = options
    this.#tables = tables
    this.#leases = new Leases(tables as QueueTables<unknown>, { visibilityTimeoutMs, maxAttempts, backoffMs })
    this.#concurrency = concurrency
    this.#leaseMs = visibilityTimeoutMs
    this.#onError = onError
    this.#deliveryDeps = {
      readPayload: (id) => tables.payloads.get([id]),
      handler,
      report: this.#report,
      onEnd: this.#onEnd,
      timeoutMs: options.timeoutMs ?? Number.POSITIVE_INFINITY,
    }
    const removeListener = tables.schedule.onClose(() => this.#close(0, 'database'))
    this.#changes = this.#openWatch()
    const release = clock.keepAlive()
    jobIsolation.listeners.add(this.#wake)
    const ended = Promise.all([this.#watch(), this.#run()]).finally(() => {
      this.#giveUpTimer?.cancel()
      jobIsolation.listeners.delete(this.#wake)
      removeListener()
      release()
    })
    this.#done = Promise.race([ended, new Promise<void>((resolve) => (this.#giveUp = resolve))])
  }

  async close(options?: { readonly timeoutMs?: number | undefined }): Promise<void> {
    checkArgument('options', options, closeOptionsCheck)
    await this.#close(options?.timeoutMs ?? 30_000, 'consumer')
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(timeoutMs: number, subject: string): Promise<void> {
    this.#isClosed = true
    this.#pollTimer?.cancel()
    this.#wake()
    const handBack = () => {
      for (const { delivery } of this.#running.values()) delivery.abort(new ClosedError(subject), handedBack)
      if (this.#giveUpTimer === undefined) this.#postponeGivingUp()
    }
    // At once, because a handler that uses the closed database fails, which must not count as an attempt.
    if (timeoutMs === 0) handBack()
    const timer = clock.after(timeoutMs, handBack)
    await this.#changes.return?.()
    await this.#done
    timer.cancel()
    this.#giveUpTimer?.cancel()
  }

  #postponeGivingUp(): void {
    this.#giveUpTimer?.cancel()
    this.#giveUpTimer = clock.after(handBackTimeoutMs, this.#giveUp)
  }

  #openWatch() {
    return this.#tables.schedule.watch().batches()[Symbol.asyncIterator]()
  }

  async #watch(): Promise<void> {
    for (let isOpen = true; !this.#isClosed; isOpen = false) {
      try {
        if (!isOpen) {
          this.#changes = this.#openWatch()
          this.#cursor = firstKey
          this.#mustCheckInterrupted = true
        }
        for await (const batch of { [Symbol.asyncIterator]: () => this.#changes }) this.#onChanges(batch)
      } catch (error) {
        await this.#onFailure(error)
      }
    }
  }

  #onChanges({ changes, checkpoint }: ChangeBatch<StoredJobState, ScheduleKey>): void {
    const nowMs = physicalMs(checkpoint)
    for (const { key, value } of changes) {
      if (key[0] === interruptedAtMs) {
        this.#mustCheckInterrupted = true
        this.#wake()
      } else if (value !== undefined) {
        this.#cursor = lowerKey(this.#cursor, key)
        if (key[0] <= nowMs) this.#poll()
        else if (toJobState(key, value).lease === undefined && key[0] < nowMs + pollIntervalMs)
          clock.after(key[0] - nowMs, this.#poll)
      }
    }
  }

  readonly #wake = (): void => this.#resume()

  readonly #poll = (): void => {
    this.#mayHaveJobs = true
    this.#wake()
  }

  async #run(): Promise<void> {
    while (!this.#isClosed || this.#running.size + this.#ended.length > 0) {
      const step = this.#plan()
      if (step === undefined) await new Promise<void>((resolve) => (this.#resume = resolve))
      else await this.#execute(step)
    }
    jobIsolation.release(this)
    this.#tickTimer?.cancel()
  }

  #plan(): Step | undefined {
    const ended = this.#ended.splice(0, maxUpdateCount)
    const renewals = [...this.#dueRenewals].slice(0, maxUpdateCount)
    const hasUpdates = ended.length + renewals.length > 0
    // After a failure, the claims may be what fails.
    const mayClaim = !this.#isClosed && !(this.#hasFailed && hasUpdates)
    const freeCount = mayClaim ? this.#concurrency - this.#running.size : 0
    const wantsInterrupted = this.#hasInterrupted && freeCount > 0 && this.#alone === undefined
    if (wantsInterrupted) jobIsolation.tryAcquire(this)
    else if (this.#alone === undefined) jobIsolation.release(this)
    const claimsInterrupted = wantsInterrupted && jobIsolation.holder === this && jobIsolation.isQuiet
    const claimCount = this.#mayHaveJobs && jobIsolation.mayStart ? Math.min(freeCount, maxClaimCount) : 0
    const checksInterrupted = claimsInterrupted || (this.#mustCheckInterrupted && !this.#isClosed)
    if (!hasUpdates && claimCount === 0 && !checksInterrupted) return undefined
    return { ended, renewals, claimCount, claimsInterrupted, checksInterrupted }
  }

  async #execute(step: Step): Promise<void> {
    const { ended, renewals, claimCount, claimsInterrupted, checksInterrupted } = step
    const start = this.#cursor
    const startedAtMs = this.#responsiveMs
    const endRecent = claimCount > 0 ? jobIsolation.addRecent() : undefined
    // From here on, these three collect what the watch reports during the transaction.
    this.#cursor = lastKey
    if (claimCount > 0) this.#mayHaveJobs = false
    if (checksInterrupted) this.#mustCheckInterrupted = false
    const nothing: Claimed = { leases: [], next: start, hasMore: claimCount > 0 }
    let claimed = nothing
    let attemptCount = 0
    try {
      const renewed = await this.#tables.schedule.urgentTransaction(async (tx) => {
        await this.#leases.record(tx, ended)
        const keys = await this.#leases.renew(tx, renewals)
        claimed = nothing
        // After a conflict with another consumer, the outcomes and renewals must not have to wait for a second one.
        const isFirst = attemptCount++ === 0
        if (isFirst && claimCount > 0) claimed = await this.#leases.claimDue(tx, start, claimCount, this.#isOwn)
        if (isFirst && claimsInterrupted) claimed = { ...nothing, leases: await this.#leases.claimInterrupted(tx) }
        if (checksInterrupted) this.#hasInterrupted = await this.#leases.hasInterrupted(tx)
        return keys
      })
      this.#hasFailed = false
      if (this.#giveUpTimer !== undefined) this.#postponeGivingUp()
      for (const lease of renewals) this.#onRenewed(lease, renewed.get(lease), startedAtMs)
      for (const [lease] of ended) this.#endIsolation(lease)
      for (const lease of claimed.leases) this.#start(lease, startedAtMs)
      endRecent?.()
    } catch (error) {
      endRecent?.()
      this.#hasFailed = true
      this.#mustCheckInterrupted ||= checksInterrupted
      // The claims may have been committed. If a closing consumer cannot write, its leases expire.
      if (!this.#isClosed || this.#running.size > 0)
        this.#ended.unshift(...ended, ...claimed.leases.map((lease) => [lease, handedBack] as const))
      claimed = nothing
      // The consumers of other databases must not wait for this one.
      if (this.#alone === undefined) jobIsolation.release(this)
      else if (!this.#running.has(this.#alone)) this.#endIsolation(this.#alone)
      await this.#onFailure(error)
    }
    this.#cursor = lowerKey(this.#cursor, claimed.next)
    this.#mayHaveJobs ||= claimed.hasMore
    if (claimCount === 0 || this.#isClosed) return
    this.#pollTimer?.cancel()
    this.#pollTimer = clock.after(pollIntervalMs, this.#poll)
  }

  /** A lease that has ended while the event loop was blocked is about to be renewed, or to get its outcome. */
  readonly #isOwn = ({ id, lease }: JobState): boolean =>
    [...this.#running.keys(), ...this.#ended.map(([ended]) => ended)].some(
      ({ state }) => state.id === id && state.lease === lease,
    )

  #start(lease: Lease, renewedAtMs: number): void {
    if (this.#isClosed) return void this.#ended.push([lease, handedBack])
    if (lease.state.isAlone) this.#alone = lease
    const delivery = new Delivery(this.#deliveryDeps, lease)
    const endRecent = lease.state.isAlone ? () => {} : jobIsolation.addRecent()
    this.#running.set(lease, { delivery, startedAt: clock.now(), endRecent, renewedAtMs })
    if (this.#tickTimer === undefined) this.#scheduleTick()
  }

  readonly #onEnd = ({ lease }: Delivery<Payload>, outcome: Outcome): void => {
    this.#running.get(lease)!.endRecent()
    this.#running.delete(lease)
    this.#dueRenewals.delete(lease)
    this.#ended.push([lease, outcome])
    this.#wake()
  }

  #endIsolation(lease: Lease): void {
    if (lease !== this.#alone) return
    this.#alone = undefined
    jobIsolation.release(this)
  }

  #onRenewed(lease: Lease, key: ScheduleKey | undefined, renewedAtMs: number): void {
    this.#dueRenewals.delete(lease)
    if (key !== undefined) lease.keys = [key]
    const job = this.#running.get(lease)
    if (job?.renewedAtMs === undefined) return
    if (key === undefined) this.#onLeaseLost(job)
    else job.renewedAtMs = renewedAtMs
  }

  #onLeaseLost(job: RunningJob<Payload>): void {
    const { lease } = job.delivery
    const error = new LeaseLostError(lease.state.id, this.#leaseMs)
    job.renewedAtMs = undefined
    this.#dueRenewals.delete(lease)
    if (job.delivery.abort(error, handedBack)) this.#report(error, lease.state.id)
  }

  #scheduleTick(): void {
    const leaseMs = this.#leaseMs
    const recentMs = Math.min(leaseMs, maxRecentMs)
    const scheduledAt = clock.now()
    this.#tickTimer = clock.after(Math.min(tickShare * leaseMs, recentMs), () => {
      const now = clock.now()
      this.#responsiveMs += Math.min(now - scheduledAt, renewalShare * leaseMs)
      for (const [lease, job] of this.#running) {
        const runningMs = now - job.startedAt
        if (runningMs >= recentMs) job.endRecent()
        if (runningMs >= recentMs && lease === this.#alone) jobIsolation.resume(this)
        if (runningMs >= maxAloneLeases * leaseMs) this.#endIsolation(lease)
        if (job.renewedAtMs === undefined) continue
        const ageMs = this.#responsiveMs - job.renewedAtMs
        if (ageMs >= lossShare * leaseMs) this.#onLeaseLost(job)
        else if (ageMs >= renewalShare * leaseMs) this.#dueRenewals.add(lease)
      }
      this.#tickTimer = undefined
      if (this.#running.size > 0) this.#scheduleTick()
      this.#wake()
    })
  }

  async #onFailure(error: unknown): Promise<void> {
    // The node or client that the database was opened on is closed.
    if (error instanceof ClosedError) return void this.#close(0, 'database')
    this.#report(error)
    if (!this.#isClosed || this.#running.size > 0)
      await sleep(clock, Math.min(maxRetryDelayMs, tickShare * this.#leaseMs))
  }

  readonly #report = (error: unknown, jobId?: string): void => {
    try {
      Promise.resolve(this.#onError(error, jobId)).catch(warn)
    } catch (thrown) {
      warn(thrown)
    }
  }
}

const lastKey: ScheduleKey = [Number.MAX_SAFE_INTEGER, '']
const handedBack: Outcome = { type: 'handed-back' }

function lowerKey(left: ScheduleKey, right: ScheduleKey): ScheduleKey {
  return left[0] < right[0] || (left[0] === right[0] && left[1] <= right[1]) ? left : right
}

function warn(error: unknown, jobId?: string): void {
  const subject = jobId === undefined ? 'a queue consumer' : `job ${jobId}`
  process.emitWarning(`${subject} failed: ${errorMessage(error)}`, { code: 'KV_QUEUE_FAILED' })
}
