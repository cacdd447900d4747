import {
  type Clock,
  ClosedError,
  type Histogram,
  type Random,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
} from '@stratakv/core'
import { inBackground, sleepUnlessAborted } from '@stratakv/core/internal'
import { type BackoffKind, backoffConfigs, backoffMs, requestedBackoffMs } from './backoff-config.ts'
import { BackoffExhaustedError, type BackoffStep, CallAbortedError, CallTimeoutError } from './errors.ts'
import type { WriteTurn } from './write-order.ts'

/**
 * The state of one API call across all its attempts: its abort signal and its remaining backoff budget. Similar to
 * client-go's `Backoffer`.
 */
export interface CallScope {
  readonly signal: AbortSignal | undefined
  readonly telemetry: Telemetry
  /** Number of attempts so far that got no response but may have been executed. */
  readonly undeterminedCount: number
  /** Set by a raw write. `CallRunner` ends the turn when the call ends. */
  writeTurn?: WriteTurn | undefined
  /**
   * Backs off before the next attempt. Normally the delay follows the backoff curve for `kind`. If `retryAfterMs` is
   * positive, the delay is at least `retryAfterMs` instead, and the call fails immediately if `retryAfterMs` exceeds
   * the remaining budget.
   * @throws BackoffExhaustedError with the backoff history, CallAbortedError
   */
  backoff(kind: BackoffKind, cause: Error, retryAfterMs?: number): Promise<void>
  /** @throws CallAbortedError if the signal is aborted */
  throwIfAborted(): void
  recordUndetermined(): void
  /**
   * Waits for a response from PD. The PD client retries and backs off internally, so the time spent waiting is deducted
   * from the backoff budget. The request is not cancelled if the wait ends early.
   * @throws CallTimeoutError if the budget runs out first, CallAbortedError
   */
  withinBudget<T>(response: Promise<T>): Promise<T>
  /**
   * Creates a child scope for one of several concurrent subrequests. The child inherits the backoff time used so far,
   * and from then on consumes its budget independently. Undetermined attempts of the child are also counted in the
   * parent scope.
   */
  fork(): CallScope
}

export interface CallScopeFactoryDeps {
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  /** See `ClientOptions.explainOutage`. */
  readonly explainOutage?: (() => string) | undefined
  /** See `ClientOptions.checkRetryable`. */
  readonly checkRetryable?: (() => void) | undefined
}

export interface CallScopeOptions {
  /** Maximum total backoff time of one call, in milliseconds. The call fails once it is used up. */
  readonly maxBackoffMs: number
  readonly signal?: AbortSignal | undefined
  /** Called with the cause of each backoff. It ends the call by throwing. */
  readonly checkRetryable?: (cause: Error) => void
}

/** Maximum number of backoffs listed in a BackoffExhaustedError. Older backoffs are only counted. */
const maxHistoryLength = 16

/**
 * Used to disable the warning that Node prints when a signal has more than ten listeners. The module is looked up at
 * run time, because the client also runs outside Node.
 */
const nodeEvents = globalThis.process?.getBuiltinModule?.('node:events')

const outageKinds: readonly BackoffKind[] = ['tikv-rpc', 'pd-rpc', 'region-miss']

const resolved = Promise.resolve()

/** Creates the call scopes of one client, and holds their shared dependencies. */
export class CallScopeFactory {
  readonly deps: CallScopeFactoryDeps
  readonly backoffSeconds: Histogram

  constructor(deps: CallScopeFactoryDeps) {
    this.deps = deps
    this.backoffSeconds = deps.telemetry.histogram({
      name: 'tikv_client_backoff_seconds',
      help: 'Backoff time between attempts, by reason.',
      labels: ['type'],
    })
  }

  open(options: CallScopeOptions): CallScope {
    // Many calls may share one signal. That is not a listener leak: each call removes its listener when it ends.
    if (options.signal !== undefined) nodeEvents?.setMaxListeners(0, options.signal)
    return new CallScopeImpl(this, options, undefined, undefined)
  }
}

/** The backoffs of one call so far. Created lazily, because most calls never back off. */
interface BackoffState {
  usedMs: number
  readonly counts: Map<BackoffKind, number>
  readonly history: BackoffStep[]
}

class CallScopeImpl implements CallScope {
  readonly signal: AbortSignal | undefined
  undeterminedCount = 0
  writeTurn: WriteTurn | undefined
  readonly #factory: CallScopeFactory
  readonly #options: CallScopeOptions
  readonly #parent: CallScopeImpl | undefined
  #state: BackoffState | undefined

  constructor(
    factory: CallScopeFactory,
    options: CallScopeOptions,
    parent: CallScopeImpl | undefined,
    state: BackoffState | undefined,
  ) {
    this.#factory = factory
    this.#parent = parent
    this.#options = options
    this.signal = options.signal
    this.#state = state
  }

  get telemetry(): Telemetry {
    return this.#factory.deps.telemetry
  }

  throwIfAborted(): void {
    if (this.signal?.aborted) throw new CallAbortedError(this.signal.reason)
  }

  recordUndetermined(): void {
    this.undeterminedCount++
    this.#parent?.recordUndetermined()
  }

  fork(): CallScope {
    const state = this.#state
    const copy = state && { usedMs: state.usedMs, counts: new Map(state.counts), history: [...state.history] }
    return new CallScopeImpl(this.#factory, this.#options, this, copy)
  }

  withinBudget<T>(response: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let isSettled = false
      let stopWaiting: (() => void) | undefined
      const settle = () => {
        if (!isSettled) stopWaiting?.()
        isSettled = true
      }
      const fail = (error: unknown) => {
        settle()
        reject(error)
      }

      if (this.signal?.aborted) fail(new CallAbortedError(this.signal.reason))
      response.then((value) => {
        settle()
        resolve(value)
      }, fail)

      // An embedded PD has usually responded already, and a timer would cost more than its response.
      void resolved.then(() => {
        if (isSettled) return
        if (this.signal?.aborted) fail(new CallAbortedError(this.signal.reason))
        else stopWaiting = this.#startWaiting(fail)
      })
    })
  }

  /** Calls `fail` when the budget runs out or the signal is aborted. The returned function ends and charges the wait. */
  #startWaiting(fail: (error: Error) => void): () => void {
    const { clock } = this.#factory.deps
    const { signal } = this
    const state = this.#getBackoffState()
    const startedAt = clock.now()
    const abort = () => fail(new CallAbortedError(signal?.reason))
    const timer = clock.after(Math.max(0, this.#options.maxBackoffMs - state.usedMs), () =>
      fail(new CallTimeoutError()),
    )
    signal?.addEventListener('abort', abort)
    return () => {
      timer.cancel()
      signal?.removeEventListener('abort', abort)
      state.usedMs += clock.now() - startedAt
    }
  }

  async backoff(kind: BackoffKind, cause: Error, retryAfterMs = 0): Promise<void> {
    this.throwIfAborted()
    this.#factory.deps.checkRetryable?.()
    this.#options.checkRetryable?.(cause)

    const state = this.#getBackoffState()
    const remainingMs = this.#options.maxBackoffMs - state.usedMs
    if (remainingMs <= 0 || remainingMs < retryAfterMs) {
      const error = new BackoffExhaustedError(
        this.#options.maxBackoffMs,
        state.counts,
        state.history,
        cause,
        retryAfterMs,
      )
      const explanation = outageKinds.includes(kind) ? this.#factory.deps.explainOutage?.() : undefined
      if (explanation !== undefined) error.message = `${explanation}: ${error.message}`
      throw error
    }

    const count = state.counts.get(kind) ?? 0
    const { random } = this.#factory.deps
    const desiredMs =
      retryAfterMs > 0 ? requestedBackoffMs(retryAfterMs, random) : backoffMs(backoffConfigs[kind], count, random)
    const waitMs = Math.min(remainingMs, desiredMs)

    state.usedMs += waitMs
    state.counts.set(kind, count + 1)
    state.history.push({ kind, waitMs, cause })
    if (state.history.length > maxHistoryLength) state.history.shift()
    this.#factory.backoffSeconds.observe(waitMs / 1000, kind)

    await sleepUnlessAborted(this.#factory.deps.clock, waitMs, this.signal)
    this.throwIfAborted()
  }

  #getBackoffState(): BackoffState {
    this.#state ??= { usedMs: 0, counts: new Map(), history: [] }
    return this.#state
  }
}

/**
 * Retries a PD request until it succeeds. `wrapError` converts a PD error to one that describes the request.
 * @throws BackoffExhaustedError, CallAbortedError, ClosedError
 */
export async function retryPdRequest<T>(
  scope: CallScope,
  request: () => Promise<T>,
  wrapError: (cause: unknown) => Error,
): Promise<T> {
  for (;;) {
    scope.throwIfAborted()
    try {
      // Calls share PD requests, and a PD in this process has queues and timers of its own.
      return await scope.withinBudget(inBackground(request))
    } catch (error) {
      throwIfFinal(error)
      await scope.backoff('pd-rpc', wrapError(error))
    }
  }
}

/** Rethrows the error of a PD request unless a retry may succeed. */
export function throwIfFinal(error: unknown): void {
  const isDenied = error instanceof RpcStatusError && error.status === rpcStatus.permissionDenied
  if (isDenied || error instanceof ClosedError || error instanceof CallAbortedError) throw error
}
