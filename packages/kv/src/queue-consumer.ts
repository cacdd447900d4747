import { ClosedError, type Instant, physicalMs, sleep, type Timer } from '@stratakv/core'
import { captureContext, checkArgument, inBackground, is, queueMicrotask } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import { type Action, ConsumerState } from './consumer-state.ts'
import type { Claimed, Lease, Step } from './consumer-step.ts'
import { describeError } from './describe-error.ts'
import { errorReporter } from './error-reporter.ts'
import { isUnreadableValue } from './errors.ts'
import { Leases, maxBackoffMs } from './queue-leases.ts'
import { jobKeyOf, leasedAtMs, type QueueTables, type StoredJobState } from './queue-tables.ts'

/** One delivery of a job. */
export interface Job<Payload = unknown> {
  /** The same for all deliveries. A generated ID is unique, so it can serve as an idempotency key. */
  readonly id: string
  readonly payload: Payload
  /** 1 plus the number of attempts that have failed. A delivery that was handed back or interrupted does not count. */
  readonly attempt: number
  /**
   * Aborted with a `TimeoutError` after `timeoutMs`, with LeaseLostError if the lease could not be renewed, and with ClosedError
   * when the job is handed back. The handler should then stop within a second. Its result is ignored.
   */
  readonly signal: AbortSignal
}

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
  /** After this many of its leases have ended without a result, a job becomes a dead letter. Default: 10. */
  readonly maxInterruptions?: number | undefined
  /**
   * The delay after a job's first failure, in milliseconds. It doubles with each, up to an hour. The random delay after
   * repeated interruptions grows in the same way, from at least 100 ms. Default: 1000.
   */
  readonly backoffMs?: number | undefined
  /**
   * Called with the job's ID when a handler fails, times out or loses its lease, and without one when the database fails.
   * The consumer continues, unless the node or client under the database has been closed. Default: `process.emitWarning`.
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
  maxInterruptions: is.integer(1),
  backoffMs: is.integer(0, maxBackoffMs),
  onError: is.function,
})
const closeOptionsCheck = is.options<{ readonly timeoutMs?: number | undefined }>({ timeoutMs: is.number(0) })

const watchRetryMs = 1000

/** The driver of a {@link ConsumerState}: it connects that to the database, the clock and the handler. */
export class QueueConsumer<Payload> implements Consumer {
  readonly #tables: QueueTables<Payload>
  readonly #leases: Leases
  readonly #state: ConsumerState
  readonly #handler: (job: Job<Payload>) => unknown
  readonly #report: (error: unknown, jobId?: string) => void
  /** That of `listen`. */
  readonly #context = captureContext()
  readonly #jobControllers = new WeakMap<Lease, AbortController>()
  readonly #deferredStarts: (() => void)[] = []
  readonly #closing = new AbortController()
  readonly #closed: Promise<void>
  #onClosed = () => {}
  #wakeUp: { readonly at: Instant; readonly timer: Timer } | undefined

  constructor(tables: QueueTables<Payload>, handler: (job: Job<Payload>) => unknown, options: ListenOptions) {
    const { concurrency = 1, visibilityTimeoutMs = 30_000, timeoutMs = Number.POSITIVE_INFINITY } = options
    const { maxAttempts = 5, maxInterruptions = 10, backoffMs = 1000 } = options
    const leaseOptions = { visibilityTimeoutMs, maxAttempts, maxInterruptions, backoffMs }
    this.#tables = tables
    this.#leases = new Leases(tables as QueueTables<unknown>, leaseOptions)
    this.#state = new ConsumerState({ concurrency, visibilityTimeoutMs, timeoutMs })
    this.#handler = handler
    this.#report = errorReporter(options.onError, warn)

    const unregister = tables.schedule.addConsumer(
      () => this.#close(0, new ClosedError('database')),
      (error) => this.#report(error),
    )
    this.#closed = new Promise<void>((resolve) => (this.#onClosed = resolve))
      .finally(unregister)
      .finally(clock.keepAlive())
    void inBackground(() => this.#watch())
  }

  async close(options?: { readonly timeoutMs?: number | undefined }): Promise<void> {
    checkArgument('options', options, closeOptionsCheck)
    await this.#close(options?.timeoutMs ?? 30_000, new ClosedError('consumer'))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #close(timeoutMs: number, reason: ClosedError): Promise<void> {
    this.#closing.abort()
    this.#state.onClose(timeoutMs, reason, clock.now())
    this.#advanceSoon()
    return this.#closed
  }

  /** Call it after each event. Events that come together share a transaction, and no action runs inside another. */
  #advanceSoon(): void {
    inBackground(() => queueMicrotask(() => this.#advance()))
  }

  #advance(): void {
    for (const action of this.#state.advance(clock.now())) this.#perform(action)
    this.#setTimer()
  }

  #setTimer(): void {
    const at = this.#state.wakeAt
    if (at === this.#wakeUp?.at) return
    this.#wakeUp?.timer.cancel()
    const wakeUp = () => {
      this.#wakeUp = undefined
      this.#advance()
    }
    this.#wakeUp = Number.isFinite(at) ? { at, timer: clock.after(Math.max(1, at - clock.now()), wakeUp) } : undefined
  }

  #perform(action: Action): unknown {
    switch (action.type) {
      case 'transact':
        return this.#transact(action.step)
      case 'start':
        return this.#context(() => this.#deliver(action.lease))
      case 'resume':
        return this.#deferredStarts.splice(0).map((resume) => resume())
      case 'abort':
        return this.#context(() => this.#jobControllers.get(action.lease)?.abort(action.reason))
      case 'report':
        return this.#report(action.error, action.jobId)
      case 'closed':
        return this.#onClosed()
    }
  }

  async #transact({ outcomes, renewals, claim }: Step): Promise<void> {
    let claimed: Claimed | undefined
    let attemptCount = 0
    try {
      const result = await this.#tables.schedule.urgentTransaction(async (tx) => {
        await this.#leases.record(tx, outcomes)
        const renewed = await this.#leases.renew(tx, renewals)
        // After a conflict with another consumer, the outcomes and renewals must not have to wait for a second one.
        const mayClaim = attemptCount++ === 0 && claim !== undefined
        claimed = mayClaim ? await this.#leases.claim(tx, claim, (job) => this.#state.owns(job)) : undefined
        return { renewed, claimed }
      })
      this.#state.onCommitted(result, clock.now())
    } catch (error) {
      this.#state.onTransactionFailed(error, claimed?.leases ?? [], clock.now())
      this.#onDatabaseError(error)
    }
    this.#advanceSoon()
  }

  async #deliver(lease: Lease): Promise<void> {
    const { id, attempts } = lease.state
    const handler = this.#handler
    const controller = new AbortController()
    this.#jobControllers.set(lease, controller)

    let hasStarted = false
    try {
      const payload = await this.#tables.payloads.get(jobKeyOf(lease))
      // Without a payload, the job has been completed by another consumer or deleted.
      if (payload !== undefined && (await this.#awaitTurn(lease))) {
        hasStarted = true
        inBackground(() => this.#setTimer())
        await handler({ id, payload, attempt: attempts + 1, signal: controller.signal })
      }
      this.#state.onJobEnded(lease, { type: 'completed' })
    } catch (error) {
      if (hasStarted || isUnreadableValue(error)) {
        this.#state.onJobFailed(lease, error)
      } else {
        this.#state.onJobEnded(lease, { type: 'handed-back' })
        this.#onDatabaseError(error)
      }
    }
    this.#advanceSoon()
  }

  /** Resolves to false if the handler must not run. */
  async #awaitTurn(lease: Lease): Promise<boolean> {
    for (;;) {
      // Each handler gets a task of its own, so that the next one sees a block that follows a resolved promise.
      await new Promise<void>((resolve) => clock.immediate(resolve))
      const verdict = this.#state.onLoaded(lease, clock.now())
      if (verdict !== 'wait') return verdict === 'run'
      this.#advanceSoon()
      await new Promise<void>((resolve) => this.#deferredStarts.push(resolve))
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closing
    for (; !signal.aborted; await sleep(clock, watchRetryMs)) {
      await this.#followSchedule(signal).catch((error) => {
        if (!signal.aborted) this.#onDatabaseError(error)
      })
    }
  }

  async #followSchedule(signal: AbortSignal): Promise<void> {
    const { schedule } = this.#tables
    const { cursor } = this.#state
    const snapshot = await schedule.snapshot({ signal })
    const ends = new Map<string, number>()
    const observe = (sequence: string, state: StoredJobState | undefined) =>
      typeof state === 'object' ? ends.set(sequence, state.leaseEndMs!) : ends.delete(sequence)
    for await (const { key, value } of snapshot.list([leasedAtMs], { signal })) observe(key[1], value)
    this.#leases.ends = ends
    cursor.onWatchStarted(clock.now())
    this.#advanceSoon()

    for await (const { changes, checkpoint } of schedule.watch([], { from: snapshot.timestamp, signal }).batches()) {
      const now = clock.now()
      for (const { key, value } of changes) {
        if (key[0] === leasedAtMs) observe(key[1], value)
        else if (value !== undefined) cursor.onJobWritten(key, key[0] - physicalMs(checkpoint), now)
      }
      this.#advanceSoon()
    }
  }

  #onDatabaseError(error: unknown): void {
    const isClosed = error instanceof ClosedError
    if (!isClosed || !this.#closing.signal.aborted) this.#report(error)
    // The application has closed the node or the client on which it had opened the database.
    if (isClosed) void this.#close(0, error)
  }
}

function warn(error: unknown, jobId?: string): void {
  const subject = jobId === undefined ? 'a queue consumer' : `job ${jobId}`
  process.emitWarning(`${subject} failed: ${describeError(error, { includesStacks: false })}`, {
    code: 'KV_QUEUE_FAILED',
  })
}
