import { RpcStatusError, rpcStatus } from '@stratakv/core'
import { CallRejectedError, ServerError } from './errors.ts'
import type { KeyValue } from './raw-options.ts'
import { KeyRejectedError } from './txn/errors.ts'

/** Target size of a page. It is well below the response limits of stores (64 MiB) and gRPC, and quick to send. */
const maxPageBytes = 16 * 1024 * 1024

/**
 * Factor by which a rejected page shrinks before it is retried. It is large because a store reads the whole page before
 * rejecting it, so going from thousands of pairs to one must take only a few retries.
 */
const shrinkFactor = 8

/**
 * Adapts the number of pairs that a scan requests per page. Requests are limited by pair count but responses by bytes,
 * so the count is derived from the pair sizes in the last response.
 */
export class PageSize {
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

  observe(pairs: readonly KeyValue[]): void {
    if (pairs.length === 0) return
    const bytes = pairs.reduce((total, { key, value }) => total + key.length + value.length, 0)
    const fittingCount = Math.floor((maxPageBytes * pairs.length) / Math.max(1, bytes))
    this.#count = Math.max(1, Math.min(this.#maxCount, fittingCount))
  }

  /**
   * Lowers the count if the response may have been too large. Returns true if the request should be retried with the
   * new count.
   */
  shrinkOnError(error: unknown, requestedCount: number): boolean {
    if (requestedCount <= 1 || !mayBeTooLarge(error)) return false
    this.#count = Math.ceil(requestedCount / shrinkFactor)
    return true
  }
}

/**
 * Splits a request whose response may have been too large. Returns `undefined` if the error has another cause or the
 * request has only one key.
 */
export function splitOversizedRequest<T>(error: unknown, keys: readonly T[]): readonly (readonly T[])[] | undefined {
  if (keys.length <= 1 || !mayBeTooLarge(error)) return undefined
  const count = Math.ceil(keys.length / shrinkFactor)
  return Array.from({ length: Math.ceil(keys.length / count) }, (_, part) =>
    keys.slice(part * count, (part + 1) * count),
  )
}

/**
 * Stores report an oversized response only as an error string. Reads are safe to retry, so any such error triggers a
 * retry with a smaller request.
 */
function mayBeTooLarge(error: unknown): boolean {
  if (error instanceof ServerError || error instanceof KeyRejectedError) return true
  if (!(error instanceof CallRejectedError) || !(error.cause instanceof RpcStatusError)) return false
  return error.cause.status === rpcStatus.resourceExhausted
}
