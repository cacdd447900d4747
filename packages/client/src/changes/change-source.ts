import { compareBytes, concatBytes, emptyBytes, type KeyRange, keyInRange } from '@stratakv/core'
import { ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import { InvalidArgumentError } from '../errors.ts'
import { type KeyspaceId, keyspaceBounds } from '../keyspace/keyspace-codec.ts'
import { encodeTxnRange, firstKeyFrom } from '../txn/region-boundary.ts'
import type { ChangeKind } from './change.ts'

/** The subscribed key range for one key kind (raw or transactional). */
export interface ChangeSource {
  readonly kind: ChangeKind
  /** The `kv_api` value of the CDC request for this key kind. */
  readonly api: KvApi
  /** The range, encoded like region boundaries. */
  readonly encodedRange: KeyRange
  /** Converts the key of a CDC event row to the user key. Returns `undefined` if the key is outside the range. */
  userKey(key: Uint8Array): Uint8Array | undefined
  /** Converts an encoded subrange of this source's range to user keys. */
  userRange(encodedRange: KeyRange): KeyRange
}

/**
 * Returns the source for `kind`. If `kind` is undefined, returns one source per supported key kind.
 *
 * @param keyspaceId undefined for API V1
 * @throws InvalidArgumentError if `kind` is `raw` in API V1, which has no CDC for raw keys
 */
export function changeSources(
  range: KeyRange,
  kind: ChangeKind | undefined,
  keyspaceId: KeyspaceId | undefined,
): readonly ChangeSource[] {
  if (keyspaceId !== undefined) {
    const kinds: readonly ChangeKind[] = kind === undefined ? ['txn', 'raw'] : [kind]
    return kinds.map((keyKind) => keyspaceSource(keyKind, keyspaceId, range))
  }
  if (kind === 'raw') throw new InvalidArgumentError('kind', 'is raw, but CDC for raw keys requires API V2')
  return [
    {
      kind: 'txn',
      api: KvApi.TiDB,
      encodedRange: encodeTxnRange(range),
      userKey: (key) => keyIfInRange(key, range),
      userRange: ({ start, end }) => ({ start: firstKeyFrom(start), end: firstKeyFrom(end) }),
    },
  ]
}

/** Creates the source for a keyspace. Stored keys carry the keyspace prefix, which is stripped from user keys. */
function keyspaceSource(kind: ChangeKind, keyspaceId: KeyspaceId, { start, end }: KeyRange): ChangeSource {
  const { prefix, end: keyspaceEnd } = keyspaceBounds(kind, keyspaceId)
  const prefixedRange: KeyRange = {
    start: concatBytes(prefix, start),
    end: end.length === 0 ? keyspaceEnd : concatBytes(prefix, end),
  }
  return {
    kind,
    api: kind === 'raw' ? KvApi.RawKV : KvApi.TxnKV,
    encodedRange: encodeTxnRange(prefixedRange),
    userKey: (key) => keyIfInRange(key, prefixedRange)?.subarray(prefix.length),
    userRange(encodedRange) {
      const endKey = firstKeyFrom(encodedRange.end)
      return {
        start: firstKeyFrom(encodedRange.start).subarray(prefix.length),
        // A range that extends to the end of the keyspace has an empty (unbounded) end in user keys.
        end: compareBytes(endKey, keyspaceEnd) < 0 ? endKey.subarray(prefix.length) : emptyBytes,
      }
    },
  }
}

function keyIfInRange(key: Uint8Array, { start, end }: KeyRange): Uint8Array | undefined {
  return keyInRange(key, start, end) ? key : undefined
}
