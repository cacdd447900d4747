import { type Clock, fraction, type Instant, type Random, RpcStatusError, rpcStatus } from '@stratakv/core'
import { NoPdLeaderError, PdUnavailableError } from './pd-errors.ts'

const minWaitMs = 50
const maxWaitMs = 1000
/** While there is no leader, callers look for one this often, so that they find a new one within tens of milliseconds. */
const maxElectionWaitMs = 100

/** True when another attempt, perhaps at another member, may succeed: nobody answered, or not in time, or it was not the leader. */
export function isPassing(error: unknown): boolean {
  if (!(error instanceof RpcStatusError)) return false
  const { status } = error
  // PD's status for a wrong cluster id: a node of another cluster has taken over the leader's address.
  if (status === rpcStatus.failedPrecondition) return true
  return status === rpcStatus.unavailable || status === rpcStatus.deadlineExceeded || status === rpcStatus.cancelled
}

export function callerGaveUp(signal: AbortSignal | undefined): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'the caller gave the call up', { cause: signal?.reason })
}

/** Waits between the attempts of one call. The first retry is immediate, because mostly it only has to find the new leader. */
export class RetryBudget {
  readonly #clock: Clock
  readonly #random: Random
  readonly #endsAt: Instant
  readonly #keepRetrying: (error: PdUnavailableError) => boolean
  #retryCount = 0

  constructor(clock: Clock, random: Random, budgetMs: number, keepRetrying = (_error: PdUnavailableError) => false) {
    this.#keepRetrying = keepRetrying
    this.#clock = clock
    this.#random = random
    this.#endsAt = clock.now() + budgetMs
  }

  /** Waits before the next attempt. @throws PdUnavailableError when no time is left, RpcStatusError CANCELLED when the caller gives up */
  async wait(endpoints: readonly string[], cause: unknown, signal?: AbortSignal): Promise<void> {
    const longestMs = cause instanceof NoPdLeaderError ? maxElectionWaitMs : maxWaitMs
    const growing = Math.min(longestMs, minWaitMs * 2 ** Math.max(0, this.#retryCount - 1))
    // Half of the wait is random, so that the clients of a cluster do not all come back at the same moment.
    const waitMs = this.#retryCount === 0 ? 0 : growing * (0.5 + fraction(this.#random) / 2)
    this.#retryCount++
    if (this.#clock.now() + waitMs >= this.#endsAt) {
      const error = new PdUnavailableError(endpoints, cause)
      if (!this.#keepRetrying(error)) throw error
    }
    if (waitMs > 0) await pause(this.#clock, waitMs, signal)
    if (signal?.aborted) throw callerGaveUp(signal)
  }
}

/** Resolves after `waitMs`, or as soon as `signal` is aborted. */
function pause(clock: Clock, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      timer.cancel()
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = clock.after(waitMs, done)
    signal?.addEventListener('abort', done)
    if (signal?.aborted) done()
  })
}
