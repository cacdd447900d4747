import type { Entry } from './layout.ts'
import {
  type AnyTransaction,
  asOf,
  blockedAtMs,
  type IdHolder,
  impliedKey,
  type JobKey,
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

export interface JobLocation {
  readonly jobKey: JobKey
  /** Finds a job that version 0.1.0 or 0.2.0 has left without an index. */
  readonly lastKey?: ScheduleKey
}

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
    if (holder === undefined) await this.repair(tx, id)
    if (holder?.sequence !== sequence) return
    tx.in(tables.holders).delete([id])

    // The blocked job may have been cancelled.
    const blocked = holder.blocked && (await tx.in(tables.schedule).getEntry([blockedAtMs, holder.blocked]))
    if (blocked) tables.moveWaiting(tx, toScheduledJob(blocked), tx.startedAtMs)
  }

  /** Deletes jobs with `id` that are not running. Duplicates go first, so that none takes the place of its original. */
  async cancel(tx: AnyTransaction, id: string): Promise<{ count: number; hasMore: boolean }> {
    const { waiting, holders } = this.#tables
    const { entries, cursor } = await tx.in(waiting).page([id], { limit: maxDeleteCount, reverse: true })
    const jobs: JobLocation[] = entries.map(({ key }) => ({ jobKey: key }))

    const holder = await tx.in(holders).get([id], unchecked)
    for (const jobKey of holder ? ([[id], [id, holder.sequence]] as const) : ([[id]] as const)) {
      const job = await this.#find(tx, jobKey)
      if (job && asOf(job, tx.startedAtMs).state.lease === undefined) jobs.push({ jobKey, lastKey: job.key })
    }
    await this.delete(tx, jobs)
    return { count: jobs.length, hasMore: cursor !== undefined }
  }

  /** Deletes jobs wherever they are. */
  async delete(tx: AnyTransaction, jobs: readonly JobLocation[]): Promise<void> {
    const { waiting, schedule, payloads, deadLetters, holders } = this.#tables
    const jobKeys = jobs.map(({ jobKey }) => jobKey)
    const indexed = await tx.in(waiting).getMany(jobKeys, unchecked)
    for (const [index, { jobKey, lastKey }] of jobs.entries()) {
      const [id, sequence] = jobKey
      const implied = sequence === undefined ? impliedKey(id) : undefined
      for (const key of [lastKey, indexed[index], implied, [leasedAtMs, sequence ?? id] as const])
        if (key !== undefined) tx.in(schedule).delete(key)
      for (const table of [waiting, payloads, deadLetters]) tx.in<unknown, JobKey>(table).delete(jobKey)
    }

    const ids = [...new Set(jobKeys.flatMap(([id, sequence]) => (sequence === undefined ? [] : id)))]
    const held = new Set(
      (await tx.in(holders).getMany(ids.map((id) => [id] as const))).map((holder) => holder?.sequence),
    )
    for (const jobKey of new Map(jobKeys.map((each) => [each[1], each])).values())
      if (held.has(jobKey[1])) await this.release(tx, jobKey)
  }

  /**
   * Reads the jobs under `id`, and first undoes what refers to a job that is gone. An application may have deleted any of a
   * queue's keys, for example with `Subspace.clear`.
   *
   * @param due jobs that are known to be in the schedule
   */
  async repair(tx: AnyTransaction, id: string, limit = 1, due: readonly ScheduledJob[] = []): Promise<JobsOfId> {
    const tables = this.#tables
    const findPending = async ({ key }: Entry<ScheduleKey, JobKey>) =>
      (await this.#hasPayload(tx, key)) ? await this.#find(tx, key) : undefined
    for (;;) {
      const jobs = await this.#read(tx, id, limit)
      const { holder, pending } = jobs
      if (holder !== undefined && (await this.#find(tx, [id, holder.sequence])) === undefined) {
        tx.in(tables.holders).delete([id])
        continue
      }
      // A job without duplicates does no harm if its payload is gone.
      const [first] = pending
      if (first === undefined || (pending.length === 1 && due.some(({ key }) => key[1] === first.value[1]))) return jobs

      const job = await findPending(first)
      if (job === undefined) {
        const batch = (await this.#read(tx, id, maxDeleteCount)).pending
        const found = await Promise.all(batch.map(findPending))
        for (const [at, { key, value }] of batch.entries()) if (!found[at]) tables.deleteWaiting(tx, value, key)
      } else if (job.key[0] === blockedAtMs && holder === undefined) tables.moveWaiting(tx, job, tx.startedAtMs)
      else return jobs
    }
  }

  async #find(tx: AnyTransaction, jobKey: JobKey): Promise<ScheduledJob | undefined> {
    const { waiting, deadLetters } = this.#tables
    const schedule = tx.in(this.#tables.schedule)
    const [id, sequence = id] = jobKey
    const isIt = (job: ScheduledJob) => job.state.id === id && job.key[1] === sequence
    const indexed = await tx.in(waiting).get(jobKey, unchecked)
    const keys = indexed
      ? [indexed]
      : [[leasedAtMs, sequence] as const, impliedKey(sequence) ?? ([0, sequence] as const)]
    const job = (await schedule.getEntries(keys, unchecked))
      .flatMap((entry) => (entry ? toScheduledJob(entry) : []))
      .find(isIt)
    if (job || indexed || !(await this.#hasPayload(tx, jobKey)) || (await tx.in(deadLetters).get(jobKey, unchecked)))
      return job

    // A lease of version 0.2.0 has no index, and is usually near the end.
    for await (const entry of schedule.list([], { ...unchecked, reverse: true }))
      if (isIt(toScheduledJob(entry))) return toScheduledJob(entry)
    return undefined
  }

  /** It does not decode the payload. */
  async #hasPayload(tx: AnyTransaction, jobKey: JobKey): Promise<boolean> {
    return (await tx.in(this.#tables.payloads).count([], { ...unchecked, start: jobKey, end: [...jobKey, null] })) > 0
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
