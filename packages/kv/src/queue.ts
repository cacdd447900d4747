/**
 * A durable job queue on a subspace, with at-least-once delivery to consumers in any number of processes.
 *
 * @packageDocumentation
 * @example
 * const emails = new Queue<{ to: string }>(db.subspace(['emails']))
 * await emails.enqueue({ to: 'ada@example.com' }, { delayMs: 1000 })
 * const consumer = emails.listen(async ({ payload }) => send(payload.to))
 */
import { InvalidArgumentError, physicalMs } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { Job } from './delivery.ts'
import { DecodeError, SchemaValidationError } from './errors.ts'
import type { Key } from './key.ts'
import { type Consumer, type ListenOptions, listenOptionsCheck, QueueConsumer } from './queue-consumer.ts'
import { interruptedAtMs, QueueTables, type ScheduleKey, toJobState } from './queue-tables.ts'
import type { Snapshot, Subspace, Transaction } from './subspace.ts'

export type { Job } from './delivery.ts'
export { LeaseLostError } from './errors.ts'
export type { Consumer, ListenOptions } from './queue-consumer.ts'

/** When a job is delivered, and under which ID. */
export interface EnqueueOptions {
  /** The job is not delivered before this many milliseconds have passed on PD's clock. Default: 0. */
  readonly delayMs?: number | undefined
  /**
   * An ID of 1 to 1,000 characters. Nothing is added while a job with this ID is waiting, running or a dead letter.
   * Default: a new unique ID.
   */
  readonly id?: string | undefined
}

/** A job that has neither completed nor become a dead letter. */
export interface QueuedJob<Payload = unknown> {
  readonly id: string
  /** `undefined` if the codec or the schema rejects it. */
  readonly payload: Payload | undefined
  /** A job whose process has crashed is `running` until a consumer finds that its lease has ended. */
  readonly state: 'waiting' | 'delayed' | 'running'
  /** The number of attempts that have failed. */
  readonly attempts: number
  /** When the job became or becomes due, or for a running one, when its lease ends. In Unix milliseconds by PD's clock. */
  readonly dueAtMs: number
}

const idCheck = is.satisfying(
  'a string of 1 to 1000 characters, without lone surrogates',
  (id) => typeof id === 'string' && id !== '' && id.length <= 1000 && id.isWellFormed(),
)
const enqueueOptionsCheck = is.options<EnqueueOptions>({ delayMs: is.integer(0, 2 ** 52), id: idCheck })

/** Distinguishes and orders the jobs of one transaction. */
let jobCount = 0

type AnyTransaction = Pick<Transaction, 'in' | 'startedAtMs' | 'version'>

function newScheduleKey(tx: AnyTransaction, delayMs: number): ScheduleKey {
  return [tx.startedAtMs + delayMs, `${tx.version}-${(jobCount++).toString(16).padStart(10, '0')}`]
}

/**
 * A job is delivered until a handler completes it, so a handler must tolerate duplicates. Jobs start in the order in
 * which they become due, but retries and concurrent handlers may reorder them. A queue needs no closing.
 *
 * Calls of `enqueue`, `cancel`, `retry` and `discard` for one ID take effect in call order.
 */
export class Queue<Payload = unknown> {
  readonly #tables: QueueTables<Payload>

  /** @param subspace holds the queue, and must hold nothing else. Its codec and schema apply to the payloads. */
  constructor(subspace: Subspace<Payload>) {
    checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
    this.#tables = new QueueTables(subspace)
  }

  /** Adds a job, and resolves to its ID once it is durable. @throws the errors of a write */
  enqueue(payload: Payload, options?: EnqueueOptions & { readonly id?: undefined }): Promise<string>
  /** Resolves to `undefined` if the queue already has a job with `options.id`, which stays as it is. */
  enqueue(payload: Payload, options?: EnqueueOptions): Promise<string | undefined>
  async enqueue(payload: Payload, options?: EnqueueOptions): Promise<string | undefined> {
    checkArgument('options', options, enqueueOptionsCheck)
    const copied = { ...options }
    const add = (tx: AnyTransaction) => this.#add(tx, payload, copied)
    const { id, isAdded } = await (copied.id === undefined
      ? this.#tables.schedule.transaction(add)
      : this.#change(copied.id, add))
    return isAdded ? id : undefined
  }

  /**
   * Adds a job if `tx` commits and the queue has none with `options.id`, and returns the ID. `tx` may belong to any subspace
   * of the same database.
   */
  enqueueIn<Value, K extends Key>(tx: Transaction<Value, K>, payload: Payload, options?: EnqueueOptions): string {
    checkArgument('tx', tx, is.implementing('Transaction', 'in'))
    checkArgument('options', options, enqueueOptionsCheck)
    return this.#add(tx, payload, options).id
  }

  /** Runs a transaction in call order with the others for this job. */
  #change<T>(id: string, work: (tx: AnyTransaction) => T | Promise<T>): Promise<T> {
    checkArgument('id', id, idCheck)
    return this.#tables.payloads.inOrder([[id]], (transaction) => transaction(work))
  }

  /** `isAdded` is final only after the commit. */
  #add(tx: AnyTransaction, payload: Payload, options: EnqueueOptions | undefined): { id: string; isAdded: boolean } {
    if (payload === undefined) throw new InvalidArgumentError('payload', 'must not be undefined')
    const key = newScheduleKey(tx, options?.delayMs ?? 0)
    const job = { id: options?.id ?? key[1], isAdded: false }
    const schedule = () => {
      this.#tables.addWaiting(tx, key, { id: job.id, attempts: 0 })
      job.isAdded = true
    }
    const payloads = tx.in(this.#tables.payloads)
    if (options?.id !== undefined) payloads.setIfAbsent([job.id], payload, schedule)
    else {
      payloads.set([job.id], payload)
      schedule()
    }
    return job
  }

  /** Deletes a job that is waiting or delayed. Resolves to false if it is running, is a dead letter or does not exist. */
  async cancel(id: string): Promise<boolean> {
    const tables = this.#tables
    return await this.#change(id, async (tx) => {
      const key = await tables.findWaiting(tx, id)
      if (key === undefined) return false
      tables.removeWaiting(tx, key, id)
      tx.in(tables.payloads).delete([id])
      return true
    })
  }

  /**
   * Calls `handler` for each job, until the result or the database is closed. The job is completed when the handler
   * returns or resolves, and retried if it throws, rejects or times out.
   *
   * @throws InvalidArgumentError, ClosedError, ReadOnlyError
   */
  listen(handler: (job: Job<Payload>) => unknown, options: ListenOptions = {}): Consumer {
    checkArgument('handler', handler, is.function)
    checkArgument('options', options, listenOptionsCheck)
    return new QueueConsumer(this.#tables, handler, options)
  }

  /** Iterates over the jobs at one moment, in the order of `dueAtMs`. Those that a crash has interrupted come first. */
  async *list(): AsyncGenerator<QueuedJob<Payload>> {
    const snapshot = await this.#tables.schedule.snapshot()
    const nowMs = physicalMs(snapshot.timestamp)
    for await (const { key, value, version } of snapshot.list()) {
      const { id, attempts, lease } = toJobState(key, value)
      const dueAtMs = key[0] === interruptedAtMs ? physicalMs(BigInt(`0x${version}`)) : key[0]
      const state = lease !== undefined ? 'running' : dueAtMs > nowMs ? 'delayed' : 'waiting'
      yield { id, payload: await this.#readPayload(snapshot, id), state, attempts, dueAtMs }
    }
  }

  /** The number of jobs that are due, delayed or running. It reads them all. */
  count(): Promise<number> {
    return this.#tables.schedule.count()
  }

  /**
   * Iterates over the jobs that have used up their attempts, by ID, which for generated IDs is oldest first. They stay until `retry` or `discard`. `error`
   * is the message of the last attempt, and `payload` is `undefined` if the codec or the schema rejects it.
   */
  async *deadLetters(): AsyncGenerator<{ id: string; payload: Payload | undefined; attempts: number; error: string }> {
    const snapshot = await this.#tables.deadLetters.snapshot()
    for await (const { key, value } of snapshot.list())
      yield { id: key[0], payload: await this.#readPayload(snapshot, key[0]), ...value }
  }

  async #readPayload(snapshot: Pick<Snapshot, 'in'>, id: string): Promise<Payload | undefined> {
    try {
      return await snapshot.in(this.#tables.payloads).get([id])
    } catch (error) {
      if (error instanceof DecodeError || error instanceof SchemaValidationError) return undefined
      throw error
    }
  }

  /** Enqueues a dead letter again, with all its attempts. Resolves to false if there is no such dead letter. */
  retry(id: string): Promise<boolean> {
    return this.#removeDeadLetter(id, (tx) => this.#tables.addWaiting(tx, newScheduleKey(tx, 0), { id, attempts: 0 }))
  }

  /** Deletes a dead letter. Resolves to false if there is no such dead letter. */
  discard(id: string): Promise<boolean> {
    return this.#removeDeadLetter(id, (tx) => tx.in(this.#tables.payloads).delete([id]))
  }

  async #removeDeadLetter(id: string, then: (tx: AnyTransaction) => void): Promise<boolean> {
    return await this.#change(id, async (tx) => {
      const deadLetters = tx.in(this.#tables.deadLetters)
      if ((await deadLetters.get([id])) === undefined) return false
      deadLetters.delete([id])
      then(tx)
      return true
    })
  }
}
