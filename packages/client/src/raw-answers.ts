import type * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { serverError } from './errors.ts'
import type { KeyValue } from './raw-options.ts'
import type { CallKind } from './user-calls.ts'

/** @throws ServerError when the response contains an error text */
export function refuseText(kind: CallKind, response: { readonly error: string }): void {
  if (response.error !== '') throw serverError(kind.name, response.error)
}

/** The pairs of an answer, with keys and values passed through `own`. @throws ServerError when a pair is an error */
export function ownPairs(
  kind: CallKind,
  pairs: readonly kvrpcpb.KvPair[],
  own: (bytes: Uint8Array) => Uint8Array,
): KeyValue[] {
  return pairs.map(({ key, value, error }) => {
    if (error !== undefined) throw serverError(kind.name, error.abort || error.retryable)
    return { key: own(key), value: own(value) }
  })
}
