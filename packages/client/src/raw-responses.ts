import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { CallKind } from './call-runner.ts'
import { serverError } from './errors.ts'
import type { KeyValue } from './raw-options.ts'

/** @throws ServerError if the response contains an error message */
export function throwIfServerError(kind: CallKind, response: { readonly error: string }): void {
  if (response.error !== '') throw serverError(kind.name, response.error)
}

/**
 * Converts the pairs of a response, passing keys and values through `toOwned`.
 * @throws ServerError if a pair has an error
 */
export function toOwnedPairs(
  kind: CallKind,
  pairs: readonly kvrpcpb.KvPair[],
  toOwned: (bytes: Uint8Array) => Uint8Array,
): KeyValue[] {
  return pairs.map(({ key, value, error }) => {
    if (error !== undefined) throw serverError(kind.name, error.abort || error.retryable)
    return { key: toOwned(key), value: toOwned(value) }
  })
}
