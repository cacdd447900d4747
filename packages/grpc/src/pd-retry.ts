import { type Clock, type Instant, type Random, RpcStatusError, randomFraction, rpcStatus } from '@stratakv/core'
import { sleepUnlessAborted } from '@stratakv/core/internal'
import { NoPdLeaderError, PdUnavailableError } from './pd-errors.ts'

const minWaitMs = 50
const maxWaitMs = 1000
/** Maximum backoff while there is no leader, so that a newly elected leader is found within tens of milliseconds. */
const maxElectionWaitMs = 100

/**
 * Whether a retry, possibly on another member, may succeed: the member was unreachable, timed out, or is not the
 * leader.
 */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof RpcStatusError)) return false
  const { status } = error
  // PD returns FAILED_PRECONDITION for a wrong cluster ID. That means another cluster's PD has taken over the
  // leader's address, so a retry can find the real leader.
  if (status === rpcStatus.failedPrecondition) return true
  return status === rpcStatus.unavailable || status === rpcStatus.deadlineExceeded || status === rpcStatus.cancelled
}

export function callerAbortedError(signal: AbortSignal | undefined): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'the call was canceled by the caller', { cause: signal?.reason })
}

/**
 * Backoff between the attempts of one call. The first retry is immediate, because it usually only has to find the new
 * leader.
 */
export class RetryBudget {
  readonly #clock: Clock
  readonly #random: Random
  readonly #deadline: Instant
  readonly #keepRetrying: (error: PdUnavailableError) => boolean
  #retryCount = 0

  constructor(
    clock: Clock,
    random: Random,
    maxBackoffMs: number,
    keepRetrying = (_error: PdUnavailableError) => false,
  ) {
    this.#keepRetrying = keepRetrying
    this.#clock = clock
    this.#random = random
    this.#deadline = clock.now() + maxBackoffMs
  }

  /**
   * Waits before the next attempt. @throws PdUnavailableError if the budget is exhausted, RpcStatusError CANCELLED if
   * the caller aborts
   */
  async wait(endpoints: readonly string[], cause: unknown, signal?: AbortSignal): Promise<void> {
    const capMs = cause instanceof NoPdLeaderError ? maxElectionWaitMs : maxWaitMs
    const backoffMs = Math.min(capMs, minWaitMs * 2 ** Math.max(0, this.#retryCount - 1))
    // Randomize the wait to between 50% and 100% of the backoff, so that a cluster's clients do not all retry at once.
    const waitMs = this.#retryCount === 0 ? 0 : backoffMs * (0.5 + randomFraction(this.#random) / 2)
    // The backoff does not grow during an election, because the first call to the new leader may come too early.
    this.#retryCount = cause instanceof NoPdLeaderError ? Math.min(this.#retryCount + 1, 2) : this.#retryCount + 1
    if (this.#clock.now() + waitMs >= this.#deadline) {
      const error = new PdUnavailableError(endpoints, cause)
      if (!this.#keepRetrying(error)) throw error
    }
    if (waitMs > 0) await sleepUnlessAborted(this.#clock, waitMs, signal)
    if (signal?.aborted) throw callerAbortedError(signal)
  }
}
