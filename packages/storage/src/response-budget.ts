import {
  type Clock,
  type Instant,
  KiB,
  type MaybePromise,
  MiB,
  ServerIsBusyError,
  sleep,
  yieldToEventLoop,
} from '@stratakv/core'
import { type ByteQuota, overLimit, withCatch, withFinally } from '@stratakv/core/internal'
import type { LockInfo } from '@stratakv/mvcc'
import { responseTooLargeError } from './errors.ts'
import type { ExecutionLimits } from './execution-limits.ts'

/** Tracks the size of a result while it is being built. */
export interface ResponseBudget {
  /**
   * Charges the size of one pair, and of the lock reported with it, to the budget. @throws STORAGE_RESPONSE_TOO_LARGE,
   * ServerIsBusyError when the memory quota for responses is exhausted
   */
  charge(key: Uint8Array, value: Uint8Array, lock?: LockInfo): void
}

export interface ResponseLimits {
  /** Maximum size of one result. */
  readonly maxResultBytes: number
  /** Memory quota for all results that are being built or sent to clients. */
  readonly quota: ByteQuota
}

/** A protobuf message is limited to 512 MiB. */
export const maxEncodableBytes = MiB(480)

/** A result takes about three times its charged size until it is sent, and the objects of one pair take three times this. */
const pairOverheadBytes = 112

/** Below client-go's timeout of 30 s, and above the 20 s after which a client that reads nothing is disconnected. */
const maxWaitMs = 25_000
const pollIntervalMs = 10

/**
 * Results up to this size are never rejected by the shared quota. Otherwise clients that do not read their responses
 * could starve small requests.
 */
const smallResponseBytes = KiB(64)

/** Results up to this fraction of the quota do not wait for one that exceeds the quota. */
const mediumResponseFraction = 1 / 32

/**
 * Maximum bytes of values or locks in the response of one write command. The limit is needed because even a small
 * request can repeat a key that has a large value many times.
 */
export const maxCommandResponseBytes = MiB(64)

/**
 * Estimates the memory that a lock uses in a response. Each of the lock's keys is a separate object, which adds a fixed
 * overhead per key.
 */
export function lockInfoBytes({ key, primary, secondaries }: LockInfo): number {
  return secondaries.reduce((sum, secondary) => sum + secondary.length + 64, key.length + primary.length + 256)
}

/**
 * Adds `bytes` to the quota for a read that already holds `heldBytes`, or returns false. A client cannot always ask for
 * less than a region, which may be larger than the quota. So a read may exceed it while all others together hold less than
 * half of it, which is true for at most one read at a time.
 */
export function tryGrow(quota: ByteQuota, heldBytes: number, bytes: number): boolean {
  if (quota.usedBytes - heldBytes >= quota.limitBytes / 2) return quota.tryAcquire(bytes)
  quota.acquire(bytes)
  return true
}

export class QuotaExhaustedError extends ServerIsBusyError {
  constructor(quota: ByteQuota) {
    super(`the memory quota for read results (${quota.limitBytes} bytes) is exhausted`)
    overLimit('response-memory', this)
  }
}

type Read<T> = (budget: ResponseBudget) => MaybePromise<T>

/** Runs the scans and batch gets of a store within their memory quota. */
export class ResponseMemory {
  readonly #clock: Clock
  readonly #limits: ResponseLimits
  /** Resolves when the last of the waiting reads has ended. */
  #queueTail: Promise<unknown> = Promise.resolve()

  constructor(clock: Clock, limits: ResponseLimits) {
    this.#clock = clock
    this.#limits = limits
  }

  /**
   * Runs `read` with a budget for its result, which is released when it ends. A read that exhausts the quota drops its
   * partial result, waits behind the others that did, and is called again.
   * @throws STORAGE_RESPONSE_TOO_LARGE; ServerIsBusyError if no memory became free in time
   */
  run<T>({ maxExecutionDurationMs }: ExecutionLimits, read: Read<T>): MaybePromise<T> {
    return withCatch(
      () => this.#attempt(read),
      (error) => {
        if (!(error instanceof QuotaExhaustedError)) throw error
        const deadline = this.#clock.now() + Math.min(maxExecutionDurationMs || maxWaitMs, maxWaitMs)
        const result = this.#queueTail.then(() => this.#retry(read, deadline))
        // The tail must not keep the result alive.
        this.#queueTail = Promise.allSettled([result]).then(() => {})
        return result
      },
    )
  }

  async #retry<T>(read: Read<T>, deadline: Instant): Promise<T> {
    const { quota } = this.#limits
    // This lets the transport charge the quota for the previous result.
    await yieldToEventLoop(this.#clock)

    for (; this.#clock.now() < deadline; await sleep(this.#clock, pollIntervalMs)) {
      try {
        if (quota.usedBytes < quota.limitBytes / 2) return await this.#attempt(read)
      } catch (error) {
        if (!(error instanceof QuotaExhaustedError)) throw error
      }
    }
    throw new QuotaExhaustedError(quota)
  }

  #attempt<T>(read: Read<T>): MaybePromise<T> {
    const { maxResultBytes, quota } = this.#limits
    let chargedBytes = 0
    const budget: ResponseBudget = {
      charge(key, value, lock) {
        const pairBytes = key.length + value.length + pairOverheadBytes + (lock === undefined ? 0 : lockInfoBytes(lock))
        if (chargedBytes + pairBytes > maxResultBytes) throw responseTooLargeError(maxResultBytes)
        // The largest result leaves half of the quota to others, even if a slow client takes minutes to read it.
        const fitsReserve =
          chargedBytes + pairBytes <= quota.limitBytes * mediumResponseFraction &&
          quota.usedBytes + pairBytes <= maxResultBytes + quota.limitBytes / 2
        if (fitsReserve || chargedBytes + pairBytes <= smallResponseBytes) quota.acquire(pairBytes)
        else if (!tryGrow(quota, chargedBytes, pairBytes)) throw new QuotaExhaustedError(quota)
        chargedBytes += pairBytes
      },
    }
    return withFinally(
      () => read(budget),
      () => quota.release(chargedBytes),
    )
  }
}
