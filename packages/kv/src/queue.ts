/**
 * A durable job queue on a subspace, with at-least-once delivery to consumers in any number of processes.
 *
 * @packageDocumentation
 */
import { InvalidArgumentError, physicalMs } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { isUnreadableValue } from './errors.ts'
import { JobIds, type JobLocation } from './job-ids.ts'
import type { Key } from './key.ts'
import { type Consumer, type Job, type ListenOptions, listenOptionsCheck, QueueConsumer } from './queue-consumer.ts'
import {
  type AnyTransaction,
  asOf,
  blockedAtMs,
  compareKeys,
  type JobKey,
  jobKeyOf,
  leasedAtMs,
  QueueTables,
  type ScheduledJob,
  toScheduledJob,
} from './queue-tables.ts'
import { retryWhileDiskFull, type Snapshot, type Subspace, type Transaction } from './subspace.ts'

export { LeaseLostError } from './errors.ts'
export type { Consumer, Job, ListenOptions } from './queue-consumer.ts'

/** When a job is delivered, and under which ID. */
export interface EnqueueOptions {
  /** The job is not delivered before this many milliseconds have passed on PD's clock. Default: 0. */
  readonly delayMs?: number | undefined
  /**
   * An ID of 1 to 1,000 characters. It deduplicates the jobs that have not started: of those with one ID, only the first is
   * delivered, by the start of their transactions.
   * A job that has started, has completed or is a dead letter does not count, but the new job starts only once
   * that one has completed or become a dead letter. Default: a new unique ID, which takes no part in this.
   */
  readonly id?: string | undefined
}

/** A job that has neither completed nor become a dead letter. */
export interface QueuedJob<Payload = unknown> {
  readonly id: string
  /** `undefined` if the codec or the schema rejects it. */
  readonly payload: Payload | undefined
  /** A job is `running` until its lease ends, even if its process has crashed. */
  readonly state: 'waiting' | 'delayed' | 'running'
  /** The number of attempts that have failed. */
  readonly attempts: number
  /** The number of its leases that have ended without a result. */
  readonly interruptions: number
  /** When the job became or becomes due, or for a running one, when its lease ends. In Unix milliseconds by PD's clock. */
  readonly dueAtMs: number
}

/** A job that has failed or been interrupted too often. */
export interface DeadLetter<Payload = unknown> extends Omit<QueuedJob<Payload>, 'state' | 'dueAtMs'> {
  /**
   * Why the last delivery failed: the name, code, message and stack of the error and of up to four causes. Each error has
   * up to 1,000 characters, and so has each stack.
   */
  readonly error: string
}

/** The jobs that one transaction of `clear` deletes. */
const clearBatchSize = 256

const idCheck = is.satisfying(
  'a string of 1 to 1000 characters, without lone surrogates',
  (id) => typeof id === 'string' && id !== '' && id.length <= 1000 && id.isWellFormed(),
)
const enqueueOptionsCheck = is.options<EnqueueOptions>({ delayMs: is.integer(0, 2 ** 52), id: idCheck })

/** Distinguishes and orders the jobs of one transaction. */
let jobCount = 0

/**
 * A job is delivered until a handler completes it, so a handler must tolerate duplicates. Jobs start in the order in
 * which they become due, but retries and concurrent handlers may reorder them. A queue needs no closing.
 *
 * Calls of `enqueue`, `cancel`, `retry` and `discard` for one ID take effect in call order.
 *
 * @example
 * ```ts
 * import { setTimeout } from 'node:timers/promises'
 * import { open } from '@stratakv/kv'
 * import { Queue } from '@stratakv/kv/queue'
 *
 * await using db = await open(':memory:')
 * const emails = new Queue<{ to: string }>(db.subspace(['emails']))
 * await emails.enqueue({ to: 'ada@example.com' }, { delayMs: 50 })
 *
 * const consumer = emails.listen(({ payload }) => console.log(payload.to))
 * while ((await emails.count()) > 0) await setTimeout(10) // a service keeps listening
 * await consumer.close()
 * ```
 */
export class Queue<Payload = unknown> {
  readonly #tables: QueueTables<Payload>
  readonly #ids: JobIds

  /** @param subspace holds the queue, and must hold nothing else. Its codec and schema apply to the payloads. */
  constructor(subspace: Subspace<Payload>) {
    checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
    this.#tables = new QueueTables(subspace)
    this.#ids = new JobIds(this.#tables as QueueTables<unknown>)
  }

  /** Adds a job, and resolves to its ID once it is durable. The payload is copied at the call. @throws the errors of a write */
  enqueue(payload: Payload, options?: EnqueueOptions & { readonly id?: undefined }): Promise<string>
  /** Resolves to `undefined` if a job with `options.id` has yet to start. That one stays as it is. */
  enqueue(payload: Payload, options?: EnqueueOptions): Promise<string | undefined>
  async enqueue(payload: Payload, options?: EnqueueOptions): Promise<string | undefined> {
    checkArgument('options', options, enqueueOptionsCheck)
    const { id, delayMs } = options ?? {}
    const encoded = this.#encode(payload)
    const add = (tx: AnyTransaction) => this.#add(tx, encoded, { id, delayMs })

    if (id === undefined) return await this.#tables.payloads.inOrder([], (transaction) => transaction(add))
    return await this.#change(id, async (tx) => ((await this.#ids.reserve(tx, id)) ? add(tx) : undefined))
  }

  /**
   * Adds a job if `tx` commits, and returns its ID. `tx` may belong to any subspace of the same database, and gets no
   * conflicts from this. If the job is a duplicate by `options.id`, the one that is delivered instead starts after the commit.
   */
  enqueueIn<Value, K extends Key>(tx: Transaction<Value, K>, payload: Payload, options?: EnqueueOptions): string {
    checkArgument('tx', tx, is.implementing('Transaction', 'in'))
    checkArgument('options', options, enqueueOptionsCheck)
    return this.#add(tx, this.#encode(payload), options)
  }

  /** Runs a transaction in call order with the others for this ID. */
  #change<T>(id: string, work: (tx: AnyTransaction) => T | Promise<T>): Promise<T> {
    checkArgument('id', id, idCheck)
    return this.#tables.guards.inOrder([[id]], (transaction) => transaction(work))
  }

  #encode(payload: Payload): Uint8Array {
    if (payload === undefined) throw new InvalidArgumentError('payload', 'must not be undefined')
    return this.#tables.payloads.encodeValue(payload)
  }

  #add(tx: AnyTransaction, payload: Uint8Array, { id, delayMs = 0 }: EnqueueOptions = {}): string {
    const sequence = `${tx.version}-${(jobCount++).toString(16).padStart(10, '0')}`
    const job = newJob(id === undefined ? [sequence] : [id, sequence], tx.startedAtMs + delayMs)
    tx.in(this.#tables.payloads).setEncoded(jobKeyOf(job), payload)
    this.#tables.addWaiting(tx, job)
    return job.state.id
  }

  /** Deletes the waiting and delayed jobs with this ID. Resolves to false if there is none. A running job continues. */
  async cancel(id: string): Promise<boolean> {
    checkArgument('id', id, idCheck)
    return await this.#tables.guards.inOrder([[id]], async (transaction) => {
      let batch = await transaction((tx) => this.#ids.cancel(tx, id))
      const isFound = batch.count > 0
      while (batch.hasMore) batch = await transaction((tx) => this.#ids.cancel(tx, id))
      return isFound
    })
  }

  /**
   * Deletes all jobs and dead letters, even while consumers run. A running job's signal is aborted with LeaseLostError when
   * its lease would be renewed. It is not atomic: jobs may still start meanwhile, and one that is enqueued meanwhile
   * may be dropped as a duplicate. After an error, call it again.
   */
  async clear(): Promise<void> {
    const { schedule, deadLetters } = this.#tables
    const snapshot = await schedule.snapshot()
    const batch: JobLocation[] = []
    const flush = async () => {
      const jobs = batch.splice(0)
      await retryWhileDiskFull(() =>
        schedule.inOrder([], (transaction) => transaction((tx) => this.#ids.delete(tx, jobs))),
      )
    }

    // Consumers work at the other end, so few of these transactions conflict with theirs.
    for await (const entry of snapshot.list([], { reverse: true }))
      if (batch.push({ jobKey: jobKeyOf(toScheduledJob(entry)), lastKey: entry.key }) === clearBatchSize) await flush()
    for await (const jobKey of snapshot.in(deadLetters).keys())
      if (batch.push({ jobKey }) === clearBatchSize) await flush()
    await flush()
  }

  /**
   * Calls `handler` for each job, until the result or the database is closed. The job is completed when the handler
   * returns or resolves, and retried if it throws, rejects or times out. It and `options.onError` run in the
   * `AsyncLocalStorage` context of this call.
   *
   * @throws InvalidArgumentError, ClosedError, ReadOnlyError
   */
  listen(handler: (job: Job<Payload>) => unknown, options: ListenOptions = {}): Consumer {
    checkArgument('handler', handler, is.function)
    checkArgument('options', options, listenOptionsCheck)
    return new QueueConsumer(this.#tables, handler, options)
  }

  /** Iterates over the jobs at one moment, in the order of `dueAtMs`. Those that wait for another with their ID come last. */
  async *list(): AsyncGenerator<QueuedJob<Payload>> {
    const snapshot = await this.#tables.schedule.snapshot()
    const { nowMs } = snapshot
    const describe = async (job: ScheduledJob, dueAtMs = job.key[0]): Promise<QueuedJob<Payload>> => {
      const { id, attempts, interruptions = 0, lease } = job.state
      const state = lease !== undefined ? 'running' : dueAtMs > nowMs ? 'delayed' : 'waiting'
      return { id, payload: await this.#readPayload(snapshot, jobKeyOf(job)), state, attempts, interruptions, dueAtMs }
    }

    const leased: ScheduledJob[] = []
    for await (const entry of snapshot.list([leasedAtMs])) leased.push(asOf(toScheduledJob(entry), nowMs))
    leased.sort((left, right) => compareKeys(right.key, left.key))

    for await (const entry of snapshot.list()) {
      const job = toScheduledJob(entry)
      while (leased.length > 0 && compareKeys(leased.at(-1)!.key, job.key) < 0) yield await describe(leased.pop()!)
      if (job.key[0] === leasedAtMs || (await this.#ids.isDuplicate(snapshot, job))) continue
      const isBlocked = job.key[0] === blockedAtMs
      yield await describe(asOf(job, nowMs), isBlocked ? physicalMs(BigInt(`0x${entry.version}`)) : undefined)
    }
  }

  /** The number of jobs that are due, delayed or running. It reads them all. */
  async count(): Promise<number> {
    return await this.#ids.count(await this.#tables.schedule.snapshot())
  }

  /** Iterates over the dead letters by ID, which for generated IDs is oldest first. They stay until they are retried or deleted. */
  async *deadLetters(): AsyncGenerator<DeadLetter<Payload>> {
    const snapshot = await this.#tables.deadLetters.snapshot()
    for await (const { key, value } of snapshot.list())
      yield {
        id: key[0],
        payload: await this.#readPayload(snapshot, key),
        ...value,
        interruptions: value.interruptions ?? 0,
      }
  }

  async #readPayload(snapshot: Pick<Snapshot, 'in'>, key: JobKey): Promise<Payload | undefined> {
    try {
      return await snapshot.in(this.#tables.payloads).get(key)
    } catch (error) {
      if (isUnreadableValue(error)) return undefined
      throw error
    }
  }

  /**
   * Enqueues the oldest dead letter with this ID again, with its attempts and interruptions reset. Resolves to false, and changes nothing, if
   * there is none or if another job with the ID has yet to start.
   */
  async retry(id: string): Promise<boolean> {
    return await this.#change(id, async (tx) => {
      const key = await this.#findDeadLetter(tx, id)
      if (key === undefined || !(await this.#ids.reserve(tx, id))) return false
      tx.in(this.#tables.deadLetters).delete(key)
      this.#tables.addWaiting(tx, newJob(key, tx.startedAtMs))
      return true
    })
  }

  /** Deletes the oldest dead letter with this ID. Resolves to false if there is none. */
  async discard(id: string): Promise<boolean> {
    return await this.#change(id, async (tx) => {
      const key = await this.#findDeadLetter(tx, id)
      if (key === undefined) return false
      tx.in(this.#tables.deadLetters).delete(key)
      tx.in(this.#tables.payloads).delete(key)
      return true
    })
  }

  async #findDeadLetter(tx: AnyTransaction, id: string): Promise<JobKey | undefined> {
    for await (const key of tx.in(this.#tables.deadLetters).keys([id], { limit: 1 })) return key
    return undefined
  }
}

function newJob([id, sequence]: JobKey, dueAtMs: number): ScheduledJob {
  if (sequence === undefined) return { key: [dueAtMs, id], state: { id, attempts: 0 } }
  return { key: [dueAtMs, sequence], state: { id, sharesId: true, attempts: 0 } }
}
