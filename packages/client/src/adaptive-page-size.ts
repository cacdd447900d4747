import { RpcStatusError, rpcStatus } from '@stratakv/core'
import { CallRejectedError, ServerError, WriteTooLargeError } from './errors.ts'
import type { KeyValue } from './raw-options.ts'
import { KeyRejectedError } from './txn/errors.ts'

/**
 * Target size of a page. It is well below the response limits of stores and gRPC, and a page of this size
 * transfers quickly.
 */
const maxPageBytes = 16 * 1024 * 1024

/**
 * Factor by which a rejected page shrinks before it is retried. Each retry is expensive, because a store reads the
 * whole page before rejecting it. A large factor gets from thousands of pairs to one in only a few retries.
 */
const shrinkFactor = 8

/**
 * Adapts the number of pairs that a scan requests per page. Requests are limited by pair count but responses by bytes,
 * so the count is derived from the pair sizes in the last response.
 */
export class AdaptivePageSize {
  readonly #maxCount: number
  #count: number

  /** @param maxCount the maximum number of pairs per page */
  constructor(maxCount: number) {
    this.#maxCount = maxCount
    this.#count = maxCount
  }

  get count(): number {
    return this.#count
  }

  /** Adjusts `count` to the average pair size in a response. */
  observe(pairs: readonly KeyValue[]): void {
    if (pairs.length === 0) return
    const bytes = pairs.reduce((total, { key, value }) => total + key.length + value.length, 0)
    const fittingCount = Math.floor((maxPageBytes * pairs.length) / Math.max(1, bytes))
    this.#count = Math.max(1, Math.min(this.#maxCount, fittingCount))
  }

  /**
   * Reduces the page size if `error` may mean that the response was too large. Returns true if the request should be
   * retried with the new `count`.
   */
  shrinkOnError(error: unknown, requestedCount: number): boolean {
    if (requestedCount <= 1 || !mayBeTooLarge(error)) return false
    this.#count = Math.ceil(requestedCount / shrinkFactor)
    return true
  }
}

/**
 * Splits the keys of a request into smaller batches if `error` may mean that the response was too large. Returns
 * `undefined` if the error has another cause or the request has only one key.
 */
export function splitOversizedRequest<T>(error: unknown, keys: readonly T[]): readonly (readonly T[])[] | undefined {
  if (keys.length <= 1 || !mayBeTooLarge(error)) return undefined
  const count = Math.ceil(keys.length / shrinkFactor)
  return Array.from({ length: Math.ceil(keys.length / count) }, (_, chunkIndex) =>
    keys.slice(chunkIndex * count, (chunkIndex + 1) * count),
  )
}

/**
 * Returns true if `error` may mean that the response was too large. Stores report this only as free-form text, so every
 * server error counts as a possible match. A false positive is harmless, because reads are safe to retry.
 */
function mayBeTooLarge(error: unknown): boolean {
  // A raw scan has no error field, so a store uses the region error of a write that is too large.
  if (error instanceof WriteTooLargeError) return true
  if (error instanceof ServerError || error instanceof KeyRejectedError) return true
  if (!(error instanceof CallRejectedError) || !(error.cause instanceof RpcStatusError)) return false
  return error.cause.status === rpcStatus.resourceExhausted
}
