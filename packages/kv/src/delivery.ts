import { ClosedError, type Timer } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import { DecodeError, SchemaValidationError } from './errors.ts'
import type { Lease, Outcome } from './queue-leases.ts'

/** One delivery of a job. */
export interface Job<Payload = unknown> {
  /** The same for all deliveries, so it can serve as an idempotency key. */
  readonly id: string
  readonly payload: Payload
  /** 1 plus the number of attempts that have failed. A delivery that was handed back, or ended by a crash beside other jobs, does not count. */
  readonly attempt: number
  /**
   * Aborted with a `TimeoutError` after `timeoutMs`, with LeaseLostError if the lease could not be renewed, and with ClosedError
   * when the job is handed back. The handler should then stop within a second. Its result is ignored.
   */
  readonly signal: AbortSignal
}

export interface DeliveryDeps<Payload> {
  readPayload(id: string): Promise<Payload | undefined>
  handler(job: Job<Payload>): unknown
  report(error: unknown, jobId?: string): void
  /** Called once, after the constructor has returned. */
  onEnd(delivery: Delivery<Payload>, outcome: Outcome): void
  readonly timeoutMs: number
}

/** How long an aborted handler has to stop, before its job is given to another. */
const stopTimeoutMs = 1000
const maxErrorLength = 2000

/** Runs the handler of one claimed job. */
export class Delivery<Payload> {
  readonly lease: Lease
  readonly #deps: DeliveryDeps<Payload>
  readonly #controller = new AbortController()
  #timer: Timer | undefined
  /** Set by `abort`, and replaces the handler's outcome. */
  #aborted: Outcome | undefined
  #hasEnded = false

  constructor(deps: DeliveryDeps<Payload>, lease: Lease) {
    this.#deps = deps
    this.lease = lease
    void this.#run().then((outcome) => this.#end(outcome))
  }

  /** Ends the delivery with `outcome` as soon as the handler has stopped. Returns false if it was aborted before. */
  abort(reason: Error, outcome: Outcome): boolean {
    if (this.#aborted !== undefined || this.#hasEnded) return false
    this.#aborted = outcome
    this.#timer?.cancel()
    this.#timer = clock.after(stopTimeoutMs, () => this.#end(outcome))
    this.#controller.abort(reason)
    return true
  }

  async #run(): Promise<Outcome> {
    const { readPayload, handler, report, timeoutMs } = this.#deps
    const { id, attempts } = this.lease.state
    let hasStarted = false
    try {
      const payload = await readPayload(id)
      // Without a payload, another consumer has completed the job while this one was paused.
      if (payload === undefined || this.#aborted !== undefined) return { type: 'completed' }
      hasStarted = true
      if (Number.isFinite(timeoutMs)) this.#timer = clock.after(timeoutMs, () => this.#onTimeout())
      await handler({ id, payload, attempt: attempts + 1, signal: this.#controller.signal })
      return { type: 'completed' }
    } catch (error) {
      const isJobError = hasStarted || error instanceof DecodeError || error instanceof SchemaValidationError
      if (this.#aborted === undefined && (isJobError || !(error instanceof ClosedError)))
        report(error, isJobError ? id : undefined)
      return isJobError
        ? { type: 'failed', error: errorMessage(error).slice(0, maxErrorLength) }
        : { type: 'handed-back' }
    }
  }

  #onTimeout(): void {
    const error = new DOMException(`the job did not end within ${this.#deps.timeoutMs} ms`, 'TimeoutError')
    this.abort(error, { type: 'failed', error: error.message })
    this.#deps.report(error, this.lease.state.id)
  }

  #end(outcome: Outcome): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#timer?.cancel()
    this.#deps.onEnd(this, this.#aborted ?? outcome)
  }
}
