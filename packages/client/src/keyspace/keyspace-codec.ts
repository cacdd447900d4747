import { type KeyspaceMode, keyspacePrefix, keyspaceRange, maxKeyspaceId } from '@stratakv/api-v2'
import { compareBytes, emptyBytes, type Region } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { decodeBytes, encodeBytes } from '@stratakv/wasm'
import { boundWithinPrefix } from '../bytes.ts'
import { ProtocolViolationError } from '../txn/errors.ts'
import { firstKeyFrom } from '../txn/region-boundary.ts'

/** The ID of a client's keyspace, or `*` if its keys include their keyspace prefix. */
export type KeyspaceId = number | '*'

/** Returns the prefix that a client adds to its keys, and the first stored key after them. */
export function keyspaceBounds(mode: KeyspaceMode, id: KeyspaceId): { prefix: Uint8Array; end: Uint8Array } {
  // The last keyspace is followed by another mode, which TiKV does not accept as the bound of a range.
  const isLast = id === '*' || id === maxKeyspaceId
  const end = isLast ? boundWithinPrefix(keyspacePrefix(mode, maxKeyspaceId)) : keyspaceRange(mode, id).end
  return { prefix: id === '*' ? emptyBytes : keyspacePrefix(mode, id), end }
}

/**
 * Translates between user keys and API V2 keys, which start with a four-byte prefix that holds the key mode (raw or
 * transactional) and the keyspace ID.
 *
 * **Region boundaries.** Callers expect region boundaries in API V1 form: unprefixed, and memcomparable-encoded only
 * for transactional keys. In API V2, all region boundaries include the prefix and are memcomparable-encoded.
 * `toBoundary` converts to the API V2 form, and `clipRegion` converts back.
 */
export class KeyspaceCodec {
  readonly #mode: KeyspaceMode
  readonly #prefix: Uint8Array
  /** The first key after the keyspace. */
  readonly #end: Uint8Array

  constructor(mode: KeyspaceMode, keyspaceId: KeyspaceId) {
    const { prefix, end } = keyspaceBounds(mode, keyspaceId)
    this.#mode = mode
    this.#prefix = prefix
    this.#end = end
  }

  /** Prefixes a user key. Returns a new array. */
  addPrefix(key: Uint8Array): Uint8Array {
    const prefixedKey = new Uint8Array(this.#prefix.length + key.length)
    // Copy byte by byte: for short arrays, the call overhead of TypedArray.prototype.set exceeds the cost of copying.
    for (let index = 0; index < this.#prefix.length; index++) prefixedKey[index] = this.#prefix[index]!
    for (let index = 0; index < key.length; index++) prefixedKey[index + this.#prefix.length] = key[index]!
    return prefixedKey
  }

  /** Like `addPrefix`, for the exclusive end of a range. An empty end maps to the end of the keyspace. */
  addPrefixToEnd(end: Uint8Array): Uint8Array {
    return end.length === 0 ? this.#end : this.addPrefix(end)
  }

  /**
   * Strips the prefix from a key in a response, returning a view. An empty key, which means "unknown", stays empty.
   * @throws ProtocolViolationError
   */
  stripPrefix(key: Uint8Array): Uint8Array {
    if (key.length === 0) return key
    for (let index = 0; index < this.#prefix.length; index++) {
      if (key[index] !== this.#prefix[index])
        throw new ProtocolViolationError('a store returned a key from another keyspace')
    }
    return key.subarray(this.#prefix.length)
  }

  /** Converts a user key (memcomparable-encoded if transactional) to the encoding of region boundaries. */
  toBoundary(key: Uint8Array): Uint8Array {
    return encodeBytes(this.addPrefix(this.#decodeUserBoundary(key)))
  }

  /** Like `toBoundary`, for the exclusive end of a range. */
  toEndBoundary(end: Uint8Array): Uint8Array {
    return encodeBytes(end.length === 0 ? this.#end : this.addPrefix(this.#decodeUserBoundary(end)))
  }

  /**
   * Clips a region to the keyspace, and converts its boundaries to user keys. A boundary at or beyond either end of the
   * keyspace becomes empty.
   */
  clipRegion({ startKey, endKey }: Region): { readonly startKey: Uint8Array; readonly endKey: Uint8Array } {
    const start = firstKeyFrom(startKey)
    const end = firstKeyFrom(endKey)
    assert(compareBytes(start, this.#end) < 0, 'a region located by a key of the keyspace must overlap the keyspace')
    return {
      startKey: compareBytes(start, this.#prefix) <= 0 ? emptyBytes : this.#toUserBoundary(start),
      endKey: endKey.length === 0 || compareBytes(end, this.#end) >= 0 ? emptyBytes : this.#toUserBoundary(end),
    }
  }

  #toUserBoundary(key: Uint8Array): Uint8Array {
    const userKey = key.subarray(this.#prefix.length)
    return this.#mode === 'raw' ? userKey : encodeBytes(userKey)
  }

  #decodeUserBoundary(boundary: Uint8Array): Uint8Array {
    return this.#mode === 'raw' || boundary.length === 0 ? boundary : decodeBytes(boundary).key
  }
}
