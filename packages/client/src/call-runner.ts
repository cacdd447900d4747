import { type Clock, ClosedError, type Histogram, isPromise, type MaybePromise, type Telemetry } from '@stratakv/core'
import type { CallScope, CallScopeFactory } from './call-scope.ts'
import type { CallSlice } from './call-slice.ts'
import { UndeterminedError } from './errors.ts'
import { WriteOrder, type WriteTarget } from './write-order.ts'

/** One kind of API call, e.g. `raw_get`. */
export interface CallKind {
  readonly name: string
  /** If true, a call that fails but may have been executed rejects with UndeterminedError. */
  readonly isWrite: boolean
}

export interface CallRunnerDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  readonly scopes: CallScopeFactory
  /** Only if calls can complete without I/O. */
  readonly slice?: CallSlice | undefined
}

/**
 * Runs API calls, each with its own {@link CallScope}, tracing span and latency measurement. A failed write that may
 * have been executed rejects with UndeterminedError.
 */
export class CallRunner {
  readonly #deps: CallRunnerDeps
  readonly #durationSeconds: Histogram
  readonly #writeOrder = new WriteOrder()
  #isClosed = false

  /** `metric` is the histogram of the calls' durations. */
  constructor(deps: CallRunnerDeps, metric: { readonly name: string; readonly help: string }) {
    this.#deps = deps
    this.#durationSeconds = deps.telemetry.histogram({ ...metric, labels: ['type'] })
  }

  /** Calls from now on fail with ClosedError. */
  close(): void {
    this.#isClosed = true
  }

  /**
   * Queues the call of `scope` behind the earlier calls that write to `target`. Must be called before the call's first
   * `await`. Returns `undefined` if there are none. The promise also resolves if the call is aborted.
   */
  awaitWriteTurn(scope: CallScope, target: WriteTarget): Promise<void> | undefined {
    scope.writeTurn = this.#writeOrder.enter(target)
    return scope.writeTurn.wait(scope.signal)
  }

  /** Never throws: errors of `body` become rejections. */
  run<T>(
    kind: CallKind,
    maxBackoffMs: number,
    signal: AbortSignal | undefined,
    body: (scope: CallScope) => MaybePromise<T>,
  ): Promise<T> {
    if (this.#isClosed) return Promise.reject(new ClosedError('client'))

    const { clock, telemetry, scopes } = this.#deps
    const span = telemetry.span(kind.name)
    const startedAt = clock.now()
    const scope = scopes.open({ maxBackoffMs, signal })

    const succeed = (value: T): T => {
      if (scope.writeTurn !== undefined) this.#writeOrder.leave(scope.writeTurn)
      this.#durationSeconds.observe((clock.now() - startedAt) / 1000, kind.name)
      span.end()
      return value
    }
    const fail = (error: unknown): never => {
      if (scope.writeTurn !== undefined) this.#writeOrder.leave(scope.writeTurn)
      this.#durationSeconds.observe((clock.now() - startedAt) / 1000, kind.name)
      const reported = kind.isWrite && scope.undeterminedCount > 0 ? asUndetermined(kind, error) : error
      span.end(reported)
      throw reported
    }

    let outcome: Promise<T>
    try {
      const result = body(scope)
      outcome = isPromise(result) ? result.then(succeed, fail) : Promise.resolve(succeed(result))
    } catch (error) {
      outcome = Promise.resolve(error).then(fail)
    }

    const pause = this.#deps.slice?.onCall(startedAt)
    return pause === undefined ? outcome : outcome.finally(() => pause)
  }
}

function asUndetermined(kind: CallKind, error: unknown): UndeterminedError {
  return error instanceof UndeterminedError ? error : new UndeterminedError(kind.name, error)
}
