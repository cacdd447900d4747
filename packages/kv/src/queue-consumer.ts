import { ClosedError, physicalMs, sleep, type Timer } from '@stratakv/core'
import { errorMessage, is } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import type { QueueTables, ScheduleKey } from './queue-tables.ts'
import type { Transaction } from './subspace.ts'
import type { ChangeBatch } from './watch.ts'

/** One delivery of a job. */
export interface Job<Payload = unknown> {
  /** The same for all deliveries, so it can serve as an idempotency key. */
  readonly id: string
  readonly payload: Payload
  /** 1 for the first delivery. */
  readonly attempt: number
  /**
   * Aborted when the visibility timeout has passed or the database is closed. The handler should then stop: the job
   * may be delivered again, and the consumer no longer waits for this delivery.
   */
  readonly signal: AbortSignal
}

/** The concurrency, timeout and retries of a queue's consumer. */
export interface ListenOptions {
  /** How many jobs this consumer handles at once. Default: 1. */
  readonly concurrency?: number | undefined
  /** A job that is not completed within this many milliseconds is delivered again. Default: 30,000. */
  readonly visibilityTimeoutMs?: number | undefined
  /** After this many deliveries, including those that ended in a crash, a job becomes a dead letter. Default: 5. */
  readonly maxAttempts?: number | undefined
  /** The delay after a job's first failure, in milliseconds. It doubles with each, up to an hour. Default: 1000. */
  readonly backoffMs?: number | undefined
  /**
   * Called when a handler fails or times out, with the job's ID, and without one when the database does. The consumer continues.
   * Default: `process.emitWarning`.
   */
  readonly onError?: ((error: unknown, jobId?: string) => void) | undefined
}

const maxBackoffMs = 3_600_000

export const listenOptionsCheck = is.options<ListenOptions>({
  concurrency: is.integer(1),
  visibilityTimeoutMs: is.integer(1, 2 ** 52),
  maxAttempts: is.integer(1),
  backoffMs: is.integer(0, maxBackoffMs),
  onError: is.function,
})

/** The watch reports new jobs. This finds those that have become due since they were written. */
const pollIntervalMs = 1000
const retryDelayMs = 1000
/** Jobs that one transaction claims, and jobs that it records. */
const maxBatchSize = 64
const maxErrorLength = 2000

/** A job that this consumer has claimed. It is still its own as long as `key` has this version. */
interface Claim {
  readonly key: ScheduleKey
  readonly version: string
  readonly attempt: number
}

interface Outcome extends Claim {
  readonly error: string | undefined
}

type ScheduleTransaction = Transaction<number, ScheduleKey>

/**
 * Runs one transaction at a time, which records the jobs that have ended and claims new ones.
 *
 * Finished jobs leave deleted keys at the head of the schedule until GC removes them. A consumer never scans them
 * twice, because it keeps a cursor. The watch moves the cursor back for a job that is committed behind it.
 */
export class Consumer<Payload> {
  readonly #tables: QueueTables<Payload>
  readonly #handler: (job: Job<Payload>) => unknown
  readonly #options: { readonly [Name in keyof ListenOptions]-?: NonNullable<ListenOptions[Name]> }
  readonly #outcomes: Outcome[] = []
  readonly #done: Promise<unknown>
  #changes: AsyncIterator<ChangeBatch<number, ScheduleKey>>
  /** No job before this key is unknown to the watch. */
  #cursor: ScheduleKey = firstKey
  #mayHaveJobs = true
  /** The deliveries that count against `concurrency`. Aborting one removes it. */
  readonly #running = new Set<AbortController>()
  #pollTimer: Timer | undefined
  #wake = () => {}
  #isClosed = false

  constructor(tables: QueueTables<Payload>, handler: (job: Job<Payload>) => unknown, options: ListenOptions) {
    const { concurrency = 1, visibilityTimeoutMs = 30_000, maxAttempts = 5, backoffMs = 1000, onError = warn } = options
    this.#tables = tables
    this.#handler = handler
    this.#options = { concurrency, visibilityTimeoutMs, maxAttempts, backoffMs, onError }
    this.#changes = this.#openWatch()
    const release = clock.keepAlive()
    this.#done = Promise.all([this.#watch(), this.#run()]).finally(release)
  }

  async close(): Promise<void> {
    this.#stop()
    await this.#changes.return?.()
    await this.#done
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #stop(): void {
    this.#isClosed = true
    this.#pollTimer?.cancel()
    this.#wake()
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
        }
        for await (const batch of { [Symbol.asyncIterator]: () => this.#changes }) this.#onChanges(batch)
        // Unless this consumer has ended the watch, the database has.
        if (!this.#isClosed) throw new ClosedError('database')
      } catch (error) {
        await this.#onFailure(error)
      }
    }
  }

  #onChanges({ changes, checkpoint }: ChangeBatch<number, ScheduleKey>): void {
    const nowMs = physicalMs(checkpoint)
    for (const { key, value } of changes) {
      if (value === undefined) continue
      this.#cursor = lowerKey(this.#cursor, key)
      if (key[0] <= nowMs) this.#poll()
      else if (key[0] < nowMs + pollIntervalMs) clock.after(key[0] - nowMs, this.#poll)
    }
  }

  readonly #poll = (): void => {
    this.#mayHaveJobs = true
    this.#wake()
  }

  async #run(): Promise<void> {
    while (!this.#isClosed || this.#running.size + this.#outcomes.length > 0) {
      const freeCount = this.#isClosed || !this.#mayHaveJobs ? 0 : this.#options.concurrency - this.#running.size
      if (freeCount + this.#outcomes.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve))
      else await this.#step(Math.min(freeCount, maxBatchSize))
    }
  }

  async #step(wantedCount: number): Promise<void> {
    const outcomes = this.#outcomes.splice(0, maxBatchSize)
    const start = this.#cursor
    // From here on, these two collect what the watch reports during the transaction.
    this.#cursor = lastKey
    if (wantedCount > 0) this.#mayHaveJobs = false
    let result = { claims: [] as Claim[], next: start, hasMore: wantedCount > 0 }
    try {
      let attemptCount = 0
      result = await this.#tables.schedule.transaction(async (tx) => {
        await this.#record(tx, outcomes)
        // After a conflict with another consumer, the outcomes must not have to wait for a second one.
        return wantedCount === 0 || attemptCount++ > 0 ? result : this.#claim(tx, start, wantedCount)
      })
    } catch (error) {
      // Recording an outcome twice is harmless. Jobs that may have been claimed are delivered after their timeout.
      if (!this.#isClosed) this.#outcomes.unshift(...outcomes)
      await this.#onFailure(error)
    }
    this.#cursor = lowerKey(this.#cursor, result.next)
    this.#mayHaveJobs ||= result.hasMore
    for (const claim of result.claims) void this.#handle(claim)
    if (wantedCount === 0 || this.#isClosed) return
    this.#pollTimer?.cancel()
    this.#pollTimer = clock.after(pollIntervalMs, this.#poll)
  }

  async #record(tx: ScheduleTransaction, outcomes: readonly Outcome[]): Promise<void> {
    if (outcomes.length === 0) return
    const { maxAttempts, backoffMs } = this.#options
    const entries = await tx.getEntries(outcomes.map(({ key }) => key))
    for (const [index, { key, version, attempt, error }] of outcomes.entries()) {
      if (entries[index]?.version !== version) continue
      tx.delete(key)
      const delayMs = Math.min(backoffMs * 2 ** Math.min(attempt - 1, 32), maxBackoffMs)
      if (error === undefined) tx.in(this.#tables.payloads).delete([key[1]])
      else if (attempt < maxAttempts) tx.set([tx.startedAtMs + delayMs, key[1]], attempt)
      else tx.in(this.#tables.deadLetters).set([key[1]], { attempts: attempt, error })
    }
  }

  async #claim(tx: ScheduleTransaction, start: ScheduleKey, limit: number) {
    const { maxAttempts, visibilityTimeoutMs } = this.#options
    const end: ScheduleKey = [tx.startedAtMs + 1, '']
    const due = []
    for await (const entry of tx.list([], { start, end, limit })) due.push(entry)
    const claims: Claim[] = []
    for (const { key, value: attempts } of due) {
      tx.delete(key)
      const [, jobId] = key
      if (attempts >= maxAttempts) {
        tx.in(this.#tables.deadLetters).set([jobId], { attempts, error: timeoutMessage })
        continue
      }
      const claim: Claim = {
        key: [tx.startedAtMs + visibilityTimeoutMs, jobId],
        version: tx.version,
        attempt: attempts + 1,
      }
      tx.set(claim.key, claim.attempt)
      claims.push(claim)
    }
    const hasMore = due.length === limit
    return { claims, next: hasMore ? due.at(-1)!.key : end, hasMore }
  }

  async #handle(claim: Claim): Promise<void> {
    const [, id] = claim.key
    const delivery = new AbortController()
    const { signal } = delivery
    const timer = clock.after(this.#options.visibilityTimeoutMs, () => {
      if (signal.aborted) return
      this.#abort(delivery, new DOMException(timeoutMessage, 'TimeoutError'))
      this.#report(signal.reason, id)
    })
    let error: string | undefined
    this.#running.add(delivery)
    try {
      const payload = await this.#tables.payloads.get([id])
      // Without a payload, another consumer has completed the job while this one was paused.
      if (payload !== undefined) await this.#handler({ id, payload, attempt: claim.attempt, signal })
    } catch (thrown) {
      error = errorMessage(thrown).slice(0, maxErrorLength)
      if (!signal.aborted) this.#report(thrown, id)
    }
    timer.cancel()
    this.#running.delete(delivery)
    this.#outcomes.push({ ...claim, error })
    this.#wake()
  }

  #abort(delivery: AbortController, reason: unknown): void {
    this.#running.delete(delivery)
    delivery.abort(reason)
    this.#poll()
  }

  async #onFailure(error: unknown): Promise<void> {
    if (error instanceof ClosedError) {
      for (const delivery of this.#running) this.#abort(delivery, error)
      return this.#stop()
    }
    this.#report(error)
    if (!this.#isClosed) await sleep(clock, retryDelayMs)
  }

  #report(error: unknown, jobId?: string): void {
    try {
      this.#options.onError(error, jobId)
    } catch (thrown) {
      warn(thrown)
    }
  }
}

const firstKey: ScheduleKey = [0, '']
const lastKey: ScheduleKey = [Number.MAX_SAFE_INTEGER, '']
const timeoutMessage = 'the job was not completed within the visibility timeout'

function lowerKey(left: ScheduleKey, right: ScheduleKey): ScheduleKey {
  return left[0] < right[0] || (left[0] === right[0] && left[1] <= right[1]) ? left : right
}

function warn(error: unknown, jobId?: string): void {
  const subject = jobId === undefined ? 'a queue consumer' : `job ${jobId}`
  process.emitWarning(`${subject} failed: ${errorMessage(error)}`, { code: 'KV_QUEUE_FAILED' })
}
