import { RpcStatusError, rpcStatus } from '@stratakv/core'
import { CallRefusedError, ServerError } from './errors.ts'
import type { KeyValue } from './raw-options.ts'
import { KeyRefusedError } from './txn/errors.ts'

/** Target size of a page. Well below the limits of stores (64 MiB) and gRPC, and quick to send. */
const maxPageBytes = 16 * 1024 * 1024

/**
 * A refused page is tried again with its count divided by this. A store reads a page before it refuses it, so few
 * steps should lead from thousands of pairs to one.
 */
const divisor = 8

/**
 * Decides how many pairs a scan asks for at once. Requests limit pairs, but answers limit bytes. So the count
 * follows from the size of the pairs in the last answer.
 */
export class PageSize {
  readonly #maxCount: number
  #count: number

  /** @param maxCount most pairs that the caller wants at once */
  constructor(maxCount: number) {
    this.#maxCount = maxCount
    this.#count = maxCount
  }

  get count(): number {
    return this.#count
  }

  came(pairs: readonly KeyValue[]): void {
    if (pairs.length === 0) return
    const bytes = pairs.reduce((total, { key, value }) => total + key.length + value.length, 0)
    const fittingCount = Math.floor((maxPageBytes * pairs.length) / Math.max(1, bytes))
    this.#count = Math.max(1, Math.min(this.#maxCount, fittingCount))
  }

  /** Lowers the count if the request may have failed because its answer was too large. True: try again with the new count. */
  shrinksFor(error: unknown, askedCount: number): boolean {
    if (askedCount <= 1 || !mayBeTooLarge(error)) return false
    this.#count = Math.ceil(askedCount / divisor)
    return true
  }
}

/**
 * Splits a request whose answer may have been too large into smaller ones. `undefined`: the error has
 * another reason, or the request has only one key.
 */
export function smallerRequests<T>(error: unknown, keys: readonly T[]): readonly (readonly T[])[] | undefined {
  if (keys.length <= 1 || !mayBeTooLarge(error)) return undefined
  const count = Math.ceil(keys.length / divisor)
  return Array.from({ length: Math.ceil(keys.length / count) }, (_, part) =>
    keys.slice(part * count, (part + 1) * count),
  )
}

/** Stores report an answer that is too large only as text. Reads can be repeated, so every refusal with a text is tried again with less. */
function mayBeTooLarge(error: unknown): boolean {
  if (error instanceof ServerError || error instanceof KeyRefusedError) return true
  if (!(error instanceof CallRefusedError) || !(error.cause instanceof RpcStatusError)) return false
  return error.cause.status === rpcStatus.resourceExhausted
}
