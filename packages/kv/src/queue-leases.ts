import type { Claim, Claimed, Lease, Outcome } from './consumer-step.ts'
import { JobIds } from './job-ids.ts'
import {
  jobKeyOf,
  type QueueTables,
  type ScheduledJob,
  type ScheduleKey,
  type ScheduleTransaction,
  suspectAtMs,
  toScheduledJob,
} from './queue-tables.ts'

/*
 * What happens to a job whose process crashes. Nobody renews its lease, so the job becomes due, and the consumer that finds it
 * cannot tell whether it has caused the crash:
 *
 * 1. The first time, it is blameless, since most crashes are kills. It runs again at once, like any job.
 * 2. The second time, it becomes a suspect. Suspects run in groups, one group at a time in each thread unless one
 *    hangs (see `SuspectLock`), while all other jobs run as usual.
 * 3. Each further crash halves its group.
 * 4. A crash in a group of one counts as a failed attempt. After `maxAttempts` of those, the job is a dead letter.
 *
 * A job that fails in an ordinary way starts over at step 1. One that is handed back keeps its step.
 */

export const maxBackoffMs = 3_600_000

export interface LeaseOptions {
  readonly concurrency: number
  readonly visibilityTimeoutMs: number
  readonly maxAttempts: number
  readonly backoffMs: number
}

/** The parts of a consumer's transactions. Each may run again after a conflict. */
export class Leases {
  readonly #tables: QueueTables<unknown>
  readonly #ids: JobIds
  readonly #options: LeaseOptions

  constructor(tables: QueueTables<unknown>, options: LeaseOptions) {
    this.#tables = tables
    this.#ids = new JobIds(tables)
    this.#options = options
  }

  /** Ends the leases that are still the consumer's own, so recording an outcome twice is harmless. */
  async record(tx: ScheduleTransaction, outcomes: ReadonlyMap<Lease, Outcome>): Promise<void> {
    const owned = await this.#deleteOwned(tx, [...outcomes.keys()])
    await Promise.all(owned.map((lease) => this.#recordOne(tx, lease, outcomes.get(lease)!)))
  }

  #recordOne(tx: ScheduleTransaction, lease: Lease, outcome: Outcome): Promise<void> | void {
    switch (outcome.type) {
      case 'completed':
        tx.in(this.#tables.payloads).delete(jobKeyOf(lease))
        return this.#ids.release(tx, jobKeyOf(lease))
      case 'handed-back':
        return this.#tables.addWaiting(tx, lease)
      case 'failed': {
        const delayMs = Math.min(this.#options.backoffMs * 2 ** Math.min(lease.state.attempts, 32), maxBackoffMs)
        const state = { ...lease.state, wasInterrupted: undefined, groupSize: undefined }
        return this.#charge(tx, { key: [tx.startedAtMs + delayMs, lease.key[1]], state }, outcome.error)
      }
    }
  }

  /** Renews the leases that are still the consumer's own, and returns them. */
  async renew(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Set<Lease>> {
    const owned = await this.#deleteOwned(tx, leases)
    for (const lease of owned) this.#extend(tx, lease)
    return new Set(owned)
  }

  /** @param isOwn true for an expired lease that this consumer is about to renew or end */
  async claim(tx: ScheduleTransaction, claim: Claim, isOwn: (job: ScheduledJob) => boolean): Promise<Claimed> {
    const suspects = claim.includesSuspects ? await this.#claimSuspects(tx, claim.count) : []
    const limit = claim.count - suspects.length
    const end: ScheduleKey = [tx.startedAtMs + 1, '']
    const due = await toJobs(tx.list([], { start: claim.start, end, limit }))

    const leases = [...suspects]
    for (const job of due.filter((job) => job.state.lease !== undefined && !isOwn(job))) {
      tx.delete(job.key)
      if (job.state.wasInterrupted) await this.#suspect(tx, job)
      else leases.push(this.#lease(tx, { key: job.key, state: { ...job.state, wasInterrupted: true } }))
    }

    const waiting = due.filter(({ state }) => state.lease === undefined)
    const { jobs, isComplete } = await this.#ids.acquire(tx, waiting)
    for (const job of jobs) leases.push(this.#claimWaiting(tx, job))

    const hasMore = !isComplete || due.length === limit
    const last = isComplete ? due.at(-1)?.key : undefined
    const rest: ScheduleKey = last === undefined ? claim.start : [last[0], `${last[1]}\0`]
    const next = hasMore ? rest : end
    return { leases, next, hasMore, nextDueInMs: await findNextDue(tx, claim.lookAheadMs) }
  }

  /** Steps 2 to 4. */
  async #suspect(tx: ScheduleTransaction, { key: [, sequence], state }: ScheduledJob): Promise<void> {
    const groupSize = Math.ceil((state.groupSize ?? this.#options.concurrency) / 2)
    const suspect: ScheduledJob = { key: [suspectAtMs, sequence], state: { ...state, groupSize } }
    if (state.groupSize === 1) await this.#charge(tx, suspect, crashMessage)
    else this.#tables.addWaiting(tx, suspect)
  }

  /** Claims as many of the oldest suspects as each of them allows in its group. */
  async #claimSuspects(tx: ScheduleTransaction, limit: number): Promise<Lease[]> {
    const group: ScheduledJob[] = []
    let maxSize = limit
    for (const job of await toJobs(tx.list([suspectAtMs], { limit, checkConflicts: false }))) {
      maxSize = Math.min(maxSize, job.state.groupSize ?? 1)
      if (group.length >= maxSize) break
      group.push(job)
    }
    return group.map(({ key, state }) =>
      this.#claimWaiting(tx, { key, state: { ...state, wasInterrupted: true, groupSize: group.length } }),
    )
  }

  #claimWaiting(tx: ScheduleTransaction, job: ScheduledJob): Lease {
    this.#tables.removeWaiting(tx, job.key, jobKeyOf(job))
    return this.#lease(tx, job)
  }

  #lease(tx: ScheduleTransaction, { key, state }: ScheduledJob): Lease {
    const lease: Lease = { key, state: { ...state, lease: tx.version }, candidateKeys: [] }
    this.#extend(tx, lease)
    return lease
  }

  #extend(tx: ScheduleTransaction, lease: Lease): void {
    const key: ScheduleKey = [tx.startedAtMs + this.#options.visibilityTimeoutMs, lease.key[1]]
    tx.set(key, lease.state)
    lease.candidateKeys.push(key)
  }

  /** Counts a failed attempt. The job then waits at its key, or becomes a dead letter. */
  async #charge(tx: ScheduleTransaction, job: ScheduledJob, error: string): Promise<void> {
    const { key, state } = job
    const attempts = state.attempts + 1
    if (attempts < this.#options.maxAttempts) return this.#tables.addWaiting(tx, { key, state: { ...state, attempts } })

    tx.in(this.#tables.deadLetters).set(jobKeyOf(job), { attempts, error })
    await this.#ids.release(tx, jobKeyOf(job))
  }

  async #deleteOwned(tx: ScheduleTransaction, leases: readonly Lease[]): Promise<Lease[]> {
    if (leases.length === 0) return []
    const candidates = leases.flatMap((lease) => lease.candidateKeys.map((key) => ({ lease, key })))
    // Deleting a key checks it for conflicts, and a lease that is lost never comes back.
    const values = await tx.getMany(
      candidates.map(({ key }) => key),
      { checkConflicts: false },
    )

    const owned = new Set<Lease>()
    for (const [index, { lease, key }] of candidates.entries()) {
      const value = values[index]
      if (typeof value !== 'object' || value.lease !== lease.state.lease) continue
      tx.delete(key)
      owned.add(lease)
    }
    return [...owned]
  }
}

async function toJobs(entries: ReturnType<ScheduleTransaction['list']>): Promise<ScheduledJob[]> {
  const jobs: ScheduledJob[] = []
  for await (const entry of entries) jobs.push(toScheduledJob(entry))
  return jobs
}

async function findNextDue(tx: ScheduleTransaction, withinMs: number): Promise<number | undefined> {
  if (withinMs === 0) return undefined
  const nowMs = tx.startedAtMs
  const options = { start: [nowMs + 1], end: [nowMs + withinMs], limit: 1, checkConflicts: false }
  for await (const [dueAtMs] of tx.keys([], options)) return dueAtMs - nowMs
  return undefined
}

const crashMessage =
  'the lease kept ending while the job ran: its process crashed, was blocked for the visibility timeout, or could not reach the database'
