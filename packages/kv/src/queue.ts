/**
 * A durable job queue on a subspace, with at-least-once delivery to consumers in any number of processes.
 *
 * @packageDocumentation
 * @example
 * const emails = new Queue<{ to: string }>(db.subspace(['emails']))
 * await emails.enqueue({ to: 'ada@example.com' }, { delayMs: 1000 })
 * const consumer = emails.listen(async ({ payload }) => send(payload.to))
 */
import { checkArgument, is } from '@stratakv/core/internal'
import { DecodeError, SchemaValidationError } from './errors.ts'
import type { Key } from './key.ts'
import { Consumer, type Job, type ListenOptions, listenOptionsCheck } from './queue-consumer.ts'
import { type QueueTables, queueTables } from './queue-tables.ts'
import type { Subspace, Transaction } from './subspace.ts'

export type { Job, ListenOptions } from './queue-consumer.ts'

const enqueueOptionsCheck = is.options<{ readonly delayMs?: number | undefined }>({ delayMs: is.integer(0, 2 ** 52) })

/** Distinguishes and orders the jobs of one transaction. */
let jobCount = 0

/**
 * A job is delivered until a handler completes it, so a handler must tolerate duplicates. Jobs start in the order in
 * which they become due, but retries and concurrent handlers may reorder them. A queue needs no closing.
 */
export class Queue<Payload = unknown> {
  readonly #tables: QueueTables<Payload>

  /** @param subspace holds the queue, and must hold nothing else. Its codec and schema apply to the payloads. */
  constructor(subspace: Subspace<Payload>) {
    checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
    this.#tables = queueTables(subspace)
  }

  /**
   * Adds a job, and resolves to its ID once it is durable. It is not delivered before `options.delayMs` have passed on
   * PD's clock.
   * @throws the errors of a write
   */
  enqueue(payload: Payload, options?: { readonly delayMs?: number | undefined }): Promise<string> {
    return this.#tables.schedule.transaction((tx) => this.enqueueIn(tx, payload, options))
  }

  /** Adds a job if `tx` commits, and returns its ID. `tx` may belong to any subspace of the same database. */
  enqueueIn<Value, K extends Key>(
    tx: Transaction<Value, K>,
    payload: Payload,
    options?: { readonly delayMs?: number | undefined },
  ): string {
    checkArgument('tx', tx, is.implementing('Transaction', 'in'))
    checkArgument('options', options, enqueueOptionsCheck)
    const id = `${tx.version}-${(jobCount++).toString(16).padStart(10, '0')}`
    tx.in(this.#tables.payloads).set([id], payload)
    tx.in(this.#tables.schedule).set([tx.startedAtMs + (options?.delayMs ?? 0), id], 0)
    return id
  }

  /**
   * Calls `handler` for each job, until the result or the database is closed. The job is completed when the handler
   * returns or resolves, and retried if it throws, rejects or times out. A consumer keeps the process alive.
   *
   * @returns the consumer. Its `close` takes no more jobs, and waits until the running ones are recorded or have
   * timed out. A handler may call it, but must not await it
   */
  listen(
    handler: (job: Job<Payload>) => unknown,
    options: ListenOptions = {},
  ): { close(): Promise<void> } & AsyncDisposable {
    checkArgument('handler', handler, is.function)
    checkArgument('options', options, listenOptionsCheck)
    return new Consumer(this.#tables, handler, options)
  }

  /** The number of jobs that are due, delayed or running. It reads them all. */
  count(): Promise<number> {
    return this.#tables.schedule.count()
  }

  /**
   * Iterates over the jobs that have used up their attempts, oldest first. They stay until `retry` or `discard`. `error`
   * is the message of the last attempt, and `payload` is `undefined` if the codec or the schema rejects it.
   */
  async *deadLetters(): AsyncGenerator<{ id: string; payload: Payload | undefined; attempts: number; error: string }> {
    const { deadLetters, payloads } = this.#tables
    const snapshot = await deadLetters.snapshot()
    for await (const { key, value } of snapshot.list()) {
      const payload = await snapshot
        .in(payloads)
        .get(key)
        .catch((error) => {
          if (error instanceof DecodeError || error instanceof SchemaValidationError) return undefined
          throw error
        })
      yield { id: key[0], payload, ...value }
    }
  }

  /** Enqueues a dead letter again, with all its attempts. Resolves to false if there is no such dead letter. */
  retry(id: string): Promise<boolean> {
    return this.#removeDeadLetter(id, (tx) => tx.in(this.#tables.schedule).set([tx.startedAtMs, id], 0))
  }

  /** Deletes a dead letter. Resolves to false if there is no such dead letter. */
  discard(id: string): Promise<boolean> {
    return this.#removeDeadLetter(id, (tx) => tx.in(this.#tables.payloads).delete([id]))
  }

  async #removeDeadLetter(id: string, then: (tx: Pick<Transaction, 'in' | 'startedAtMs'>) => void): Promise<boolean> {
    checkArgument('id', id, is.string)
    return await this.#tables.deadLetters.transaction(async (tx) => {
      if ((await tx.get([id])) === undefined) return false
      tx.delete([id])
      then(tx)
      return true
    })
  }
}
