import type { Entry } from './layout.ts'
import {
  type AnyTransaction,
  asOf,
  blockedAtMs,
  type IdHolder,
  impliedKey,
  type JobKey,
  jobKeyOf,
  leasedAtMs,
  type QueueTables,
  type ScheduledJob,
  type ScheduleKey,
  toScheduledJob,
} from './queue-tables.ts'
import { type Snapshot, Transaction } from './subspace.ts'

/*
 * The jobs under an ID that the application has chosen are:
 *
 * - at most one holder, which has started, and has neither completed nor become a dead letter;
 * - the pending jobs, which have not started. The first of them starts once there is no holder, and is blocked if it is
 *   due earlier. The others are its duplicates, which the API does not show.
 *
 * An application's transaction always adds its job, under keys of its own. It cannot drop a duplicate, because the job that it
 * sees may start before it commits, and a check for that would make it conflict with consumers and other producers. A consumer
 * deletes the duplicates instead. Those that it sees are committed, so the job that it starts sees their transactions.
 */

/** The duplicates that one transaction deletes. */
const maxDeleteCount = 2048
const unchecked = { checkConflicts: false }

interface JobsOfId {
  readonly id: string
  readonly holder: IdHolder | undefined
  readonly pending: readonly Entry<ScheduleKey, JobKey>[]
}

/** The steps of transactions that concern all jobs under an ID. */
export class JobIds {
  readonly #tables: QueueTables<unknown>

  constructor(tables: QueueTables<unknown>) {
    this.#tables = tables
  }

  /** Returns false if `id` has a pending job. Of concurrent transactions that get true, only one commits. */
  async reserve(tx: AnyTransaction, id: string): Promise<boolean> {
    const { pending } = await this.repair(tx, id)
    if (pending.length === 0) tx.in(this.#tables.guards).delete([id])
    return pending.length === 0
  }

  async isDuplicate(snapshot: Pick<Snapshot, 'in'>, job: ScheduledJob): Promise<boolean> {
    if (!job.state.sharesId || job.state.lease !== undefined) return false
    const { holder, pending } = await this.#read(snapshot, job.state.id, 1)
    return job.key[1] !== holder?.sequence && job.key[1] !== pending[0]?.value[1]
  }

  /** The number of jobs in the schedule, without duplicates. */
  async count(snapshot: Pick<Snapshot, 'in'>): Promise<number> {
    const started = new Set<string>()
    for await (const { value } of snapshot.in(this.#tables.holders).list()) started.add(value.sequence)

    const pendingIds = new Set<string>()
    let otherCount = 0
    for await (const entry of snapshot.in(this.#tables.schedule).list()) {
      const job = toScheduledJob(entry)
      if (job.state.sharesId && !started.has(job.key[1])) pendingIds.add(job.state.id)
      else otherCount++
    }
    return otherCount + pendingIds.size
  }

  /**
   * Returns those of the `due` jobs that hold their ID or need none, which the caller must claim. The others are deleted as
   * duplicates or blocked, or if `isComplete` is false, left for the next transaction.
   */
  async acquire(
    tx: AnyTransaction,
    due: readonly ScheduledJob[],
  ): Promise<{ jobs: ScheduledJob[]; isComplete: boolean }> {
    const tables = this.#tables
    const ids = [...new Set(due.filter(({ state }) => state.sharesId).map(({ state }) => state.id))]
    const limit = 1 + Math.ceil(maxDeleteCount / ids.length)
    const holding = new Set<string>()
    let isComplete = true

    for (const { id, holder, pending } of await Promise.all(ids.map((id) => this.repair(tx, id, limit, due)))) {
      if (holder !== undefined) holding.add(holder.sequence)
      for (const duplicate of pending.slice(1)) tables.deleteWaiting(tx, duplicate.value, duplicate.key)
      if (pending.length === limit) {
        isComplete = false
        continue
      }

      // A job whose entry in `waiting` has been deleted by the application runs without the ID.
      const known = [holder?.sequence, ...pending.map(({ value }) => value[1])]
      for (const { key, state } of due) if (state.id === id && !known.includes(key[1])) holding.add(key[1])

      const first = due.find(({ key }) => key[1] === pending[0]?.value[1])
      if (first === undefined) continue
      const sequence = first.key[1]
      tx.in(tables.holders).set([id], holder === undefined ? { sequence } : { ...holder, blocked: sequence })
      if (holder === undefined) holding.add(sequence)
      else tables.moveWaiting(tx, first, blockedAtMs)
    }
    return { jobs: due.filter((job) => !job.state.sharesId || holding.has(job.key[1])), isComplete }
  }

  /** Call it when a job leaves the schedule. If it was the holder, the job that it has blocked becomes due. */
  async release(tx: AnyTransaction, [id, sequence]: JobKey): Promise<void> {
    if (sequence === undefined) return
    const tables = this.#tables
    const holder = await tx.in(tables.holders).get([id])
    if (holder?.sequence !== sequence) return
    tx.in(tables.holders).delete([id])

    // The blocked job may have been cancelled.
    const blocked = holder.blocked && (await tx.in(tables.schedule).getEntry([blockedAtMs, holder.blocked]))
    if (blocked) tables.moveWaiting(tx, toScheduledJob(blocked), tx.startedAtMs)
  }

  /** Deletes jobs with `id` that are not running. Duplicates go first, so that none takes the place of its original. */
  async cancel(tx: AnyTransaction, id: string): Promise<{ count: number; hasMore: boolean }> {
    const { waiting, holders, schedule } = this.#tables
    const { entries, cursor } = await tx.in(waiting).page([id], { limit: maxDeleteCount, reverse: true })
    const jobs = entries.map(({ key }) => ({ jobKey: key }))

    const holder = await tx.in(holders).get([id], unchecked)
    const keys = [impliedKey(id), [leasedAtMs, id] as const, holder && ([leasedAtMs, holder.sequence] as const)]
    for (const key of keys) {
      const entry = key && (await tx.in(schedule).getEntry(key))
      const job = entry && asOf(toScheduledJob(entry), tx.startedAtMs)
      if (job?.state.id === id && job.state.lease === undefined) jobs.push({ jobKey: jobKeyOf(job) })
    }
    await this.delete(tx, jobs)
    return { count: jobs.length, hasMore: cursor !== undefined }
  }

  /** Deletes jobs wherever they are. `lastKey` finds those that versions 0.1.0 and 0.2.0 have left without an index. */
  async delete(tx: AnyTransaction, jobs: readonly { jobKey: JobKey; lastKey?: ScheduleKey }[]): Promise<void> {
    const { waiting, schedule, payloads, deadLetters } = this.#tables
    const jobKeys = jobs.map(({ jobKey }) => jobKey)
    const indexed = await tx.in(waiting).getMany(jobKeys, unchecked)
    for (const [index, { jobKey, lastKey }] of jobs.entries()) {
      const [id, sequence] = jobKey
      const implied = sequence === undefined ? impliedKey(id) : undefined
      for (const key of [lastKey, indexed[index], implied, [leasedAtMs, sequence ?? id] as const])
        if (key !== undefined) tx.in(schedule).delete(key)
      for (const table of [waiting, payloads, deadLetters]) tx.in<unknown, JobKey>(table).delete(jobKey)
    }
    await Promise.all(jobKeys.map((jobKey) => this.release(tx, jobKey)))
  }

  /**
   * Reads the jobs under `id`, and first undoes what refers to a job that is gone. An application may have deleted any of a
   * queue's keys, for example with `Subspace.clear`.
   *
   * @param due jobs that are known to exist
   */
  async repair(tx: AnyTransaction, id: string, limit = 1, due: readonly ScheduledJob[] = []): Promise<JobsOfId> {
    const tables = this.#tables
    for (;;) {
      const jobs = await this.#read(tx, id, limit)
      const [first] = jobs.pending
      if (jobs.holder !== undefined && !(await this.#exists(tx, [id, jobs.holder.sequence]))) {
        tx.in(tables.holders).delete([id])
        continue
      }
      if (first === undefined || due.some(({ key }) => key[1] === first.value[1])) return jobs

      const entry = await tx.in(tables.schedule).getEntry(first.value, unchecked)
      if (entry === undefined) tables.deleteWaiting(tx, first.value, first.key)
      else if (entry.key[0] === blockedAtMs && !jobs.holder)
        tables.moveWaiting(tx, toScheduledJob(entry), tx.startedAtMs)
      else return jobs
    }
  }

  async #exists(tx: AnyTransaction, jobKey: readonly [id: string, sequence: string]): Promise<boolean> {
    const { waiting, payloads } = this.#tables
    const schedule = tx.in(this.#tables.schedule)
    const key = (await tx.in(waiting).get(jobKey, unchecked)) ?? [leasedAtMs, jobKey[1]]
    if ((await schedule.get(key, unchecked)) !== undefined) return true

    // A lease of version 0.2.0 has no index, and is usually near the end.
    if ((await tx.in(payloads).count(jobKey, unchecked)) === 0) return false
    for await (const [, sequence] of schedule.keys([], { ...unchecked, reverse: true }))
      if (sequence === jobKey[1]) return true
    return false
  }

  /** Returns the holder of `id`, and its first pending jobs. A caller that depends on one of them writes its key. */
  async #read(source: Pick<Snapshot, 'in'> | AnyTransaction, id: string, limit: number): Promise<JobsOfId> {
    const { holders, waiting } = this.#tables
    const options = source instanceof Transaction ? unchecked : {}
    // The holder may be waiting too, and so may a job for which this ID was generated.
    const [holder, { entries }] = await Promise.all([
      source.in(holders).get([id], options),
      source.in(waiting).page([id], { ...options, limit: limit + 2 }),
    ])
    const pending = entries.filter(({ key: [, sequence] }) => sequence !== undefined && sequence !== holder?.sequence)
    return { id, holder, pending: pending.slice(0, limit) }
  }
}
