import { randomBelow, systemRandom } from '@stratakv/core'
import type { Claim, Claimed, Lease, Outcome } from './consumer-step.ts'
import { JobIds } from './job-ids.ts'
import {
  asOf,
  jobKeyOf,
  leasedAtMs,
  type QueueTables,
  type ScheduledJob,
  type ScheduleKey,
  type ScheduleTransaction,
  toScheduledJob,
} from './queue-tables.ts'
import { lowerKey } from './schedule-cursor.ts'

/*
 * A job whose lease ends without a result was interrupted, which is counted apart from failures. The first time it returns
 * at once, in its old place, and after that with a random and growing delay, so that healthy jobs drift away from one that
 * crashes their process. At `maxInterruptions`, the next consumer makes it a dead letter instead of running it.
 *
 * A lease states when its job would return, so that `asOf` needs no consumer's options.
 */

export const maxBackoffMs = 3_600_000
const minInterruptionBackoffMs = 100
/** The ended leases that one transaction handles. */
const maxEndedCount = 512

export interface LeaseOptions {
  readonly visibilityTimeoutMs: number
  readonly maxAttempts: number
  readonly maxInterruptions: number
  readonly backoffMs: number
}

/** The parts of a consumer's transactions. Each may run again after a conflict. */
export class Leases {
  /** By sequence, when the leases of all consumers end, as far as the watch has reported. */
  ends: ReadonlyMap<string, number> = new Map()
  readonly #tables: QueueTables<unknown>
  readonly #ids: JobIds
  readonly #options: LeaseOptions
  readonly #random = systemRandom()

  constructor(tables: QueueTables<unknown>, options: LeaseOptions) {
    this.#tables = tables
    this.#ids = new JobIds(tables)
    this.#options = options
  }

  /** Ends the leases that are still the consumer's own, so recording an outcome twice is harmless. */
  async record(tx: ScheduleTransaction, outcomes: ReadonlyMap<Lease, Outcome>): Promise<void> {
    const owned = await findOwned(tx, [...outcomes.keys()])
    await Promise.all([...owned].map((lease) => this.#recordOne(tx, lease, outcomes.get(lease)!)))
    for (const lease of outcomes.keys())
      if (lease.state.sharesId && !owned.has(lease)) await this.#ids.repair(tx, lease.state.id)
  }

  #recordOne(tx: ScheduleTransaction, lease: Lease, outcome: Outcome): Promise<void> | void {
    tx.delete(leaseKeyOf(lease))
    switch (outcome.type) {
      case 'completed':
        tx.in(this.#tables.payloads).delete(jobKeyOf(lease))
        return this.#ids.release(tx, jobKeyOf(lease))
      case 'handed-back':
        return this.#tables.addWaiting(tx, lease)
      case 'failed': {
        const { attempts } = lease.state
        const job: ScheduledJob = {
          key: [tx.startedAtMs + backoff(this.#options.backoffMs, attempts), lease.key[1]],
          state: { ...lease.state, attempts: attempts + 1 },
        }
        if (job.state.attempts < this.#options.maxAttempts) return this.#tables.addWaiting(tx, job)
        return this.#addDeadLetter(tx, job, outcome.error)
      }
    }
  }

  /** Renews the leases that are still the consumer's own, and returns them. */
  async renew(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Set<Lease>> {
    const owned = await findOwned(tx, leases)
    for (const lease of owned) this.#extend(tx, lease)
    return owned
  }

  /** @param isOwn true for an ended lease that this consumer is about to renew or record */
  async claim(tx: ScheduleTransaction, claim: Claim, isOwn: (job: ScheduledJob) => boolean): Promise<Claimed> {
    const returned = claim.lookAheadMs > 0 ? await this.#returnInterrupted(tx, isOwn) : []
    const start = returned.reduce(lowerKey, claim.start)
    const end: ScheduleKey = [tx.startedAtMs + 1, '']
    const due: ScheduledJob[] = []
    for await (const entry of tx.list([], { start, end, limit: claim.count })) {
      const job = toScheduledJob(entry)
      // Only version 0.2.0 has leases here.
      due.push(job.state.lease === undefined ? job : this.#interrupt(tx, job))
    }

    const leases: Lease[] = []
    const { jobs, isComplete } = await this.#ids.acquire(tx, due)
    for (const job of jobs) {
      const { interruptions = 0 } = job.state
      this.#tables.removeWaiting(tx, job.key, jobKeyOf(job))
      if (interruptions >= this.#options.maxInterruptions)
        await this.#addDeadLetter(tx, job, describeInterruptions(interruptions))
      else leases.push(this.#extend(tx, { key: job.key, state: { ...job.state, lease: tx.version } }))
    }

    const hasMore = !isComplete || due.length === claim.count
    const last = isComplete ? due.at(-1)?.key : undefined
    const rest: ScheduleKey = last === undefined ? start : [last[0], `${last[1]}\0`]
    const nextDueInMs = returned.length === maxEndedCount ? 0 : await this.#findNextDue(tx, claim.lookAheadMs)
    return { leases, next: hasMore ? rest : end, hasMore, nextDueInMs }
  }

  /** Makes the jobs whose leases have ended wait again, and returns their keys. */
  async #returnInterrupted(tx: ScheduleTransaction, isOwn: (job: ScheduledJob) => boolean): Promise<ScheduleKey[]> {
    const ended = [...this.ends].filter(([, endMs]) => endMs <= tx.startedAtMs).slice(0, maxEndedCount)
    const jobs = await readLeases(
      tx,
      ended.map(([sequence]) => sequence),
    )
    return jobs.flatMap((job) =>
      job !== undefined && job.state.leaseEndMs! <= tx.startedAtMs && !isOwn(job) ? [this.#interrupt(tx, job).key] : [],
    )
  }

  #interrupt(tx: ScheduleTransaction, leased: ScheduledJob): ScheduledJob {
    const job = asOf(leased, tx.startedAtMs)
    tx.delete(leased.key)
    this.#tables.addWaiting(tx, job)
    return job
  }

  #extend(tx: ScheduleTransaction, lease: Lease): Lease {
    const { visibilityTimeoutMs, maxInterruptions, backoffMs } = this.#options
    const { interruptions = 0 } = lease.state
    const leaseEndMs = tx.startedAtMs + visibilityTimeoutMs
    const isDelayed = interruptions > 0 && interruptions + 1 < maxInterruptions
    const maxDelayMs = backoff(Math.max(backoffMs, minInterruptionBackoffMs), interruptions)
    const returnsAtMs = isDelayed ? leaseEndMs + randomBelow(this.#random, maxDelayMs) : lease.key[0]
    tx.set(leaseKeyOf(lease), { ...lease.state, leaseEndMs, returnsAtMs })
    return lease
  }

  #addDeadLetter(tx: ScheduleTransaction, job: ScheduledJob, error: string): Promise<void> {
    const { attempts, interruptions } = job.state
    tx.in(this.#tables.deadLetters).set(jobKeyOf(job), { attempts, interruptions, error })
    return this.#ids.release(tx, jobKeyOf(job))
  }

  /** The time until the next delay or lease ends. */
  async #findNextDue(tx: ScheduleTransaction, withinMs: number): Promise<number | undefined> {
    if (withinMs === 0) return undefined
    const nowMs = tx.startedAtMs
    let nextMs = nowMs + withinMs
    const options = { start: [nowMs + 1], end: [nextMs], limit: 1, checkConflicts: false }
    for await (const [dueAtMs] of tx.keys([], options)) nextMs = dueAtMs
    for (const endMs of this.ends.values()) if (endMs > nowMs) nextMs = Math.min(nextMs, endMs)
    return nextMs - nowMs
  }
}

const leaseKeyOf = ({ key }: Lease): ScheduleKey => [leasedAtMs, key[1]]
const backoff = (firstMs: number, count: number) => Math.min(firstMs * 2 ** Math.min(count, 32), maxBackoffMs)
const describeInterruptions = (count: number) =>
  `the job was interrupted ${count} times: its process crashed, was blocked for the visibility timeout, or could not reach the database`

/** A caller that depends on a lease writes its key, which checks it for conflicts. */
async function readLeases(tx: ScheduleTransaction, sequences: string[]): Promise<(ScheduledJob | undefined)[]> {
  if (sequences.length === 0) return []
  const keys = sequences.map((sequence): ScheduleKey => [leasedAtMs, sequence])
  const values = await tx.getMany(keys, { checkConflicts: false })
  return values.map((value, index) => (value === undefined ? value : toScheduledJob({ key: keys[index]!, value })))
}

async function findOwned(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Set<Lease>> {
  const stored = await readLeases(
    tx,
    leases.map(({ key }) => key[1]),
  )
  return new Set(leases.filter(({ state }, index) => stored[index]?.state.lease === state.lease))
}
