import { type ApiVersion, ApiVersionError, type CommandKind, KeyModeError, type RawVersionFormat } from '@stratakv/core'
import { apiVersionNotMatchedError, assert, malformedRawDataError } from '@stratakv/core/internal'
import { decodeBytes, encodeBytes, MemcomparableError } from '@stratakv/wasm'
import { type KeyMode, keyModeOf, modeBytes, rangeModeOf, rangeOfByte } from './key-mode.ts'
import { requestVersionName } from './request-version.ts'
import { decodeV2Value, encodeV2Value, tombstone } from './v2-value.ts'

const timestampBytes = 8

/**
 * API V2: raw clients, transactional clients and TiDB have separate key ranges, and raw data is versioned by timestamp.
 * Keys are validated by their first byte; see {@link KeyMode} (TiKV `components/api_version/src/api_v2.rs`).
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { keyspaceKey, v2 } from '@stratakv/api-v2'
 *
 * const version = v2()
 * const key = keyspaceKey('raw', 0, Buffer.from('city'))
 * version.checkKeys(2, 'raw', 'raw_put', [key]) // throws if a client may not use it
 *
 * // Each write adds a version. In a sorted engine, the newest one comes first.
 * const encoded = version.encodeRawKey(key)
 * const older = version.rawVersions!.versionKey(encoded, 1n)
 * const newer = version.rawVersions!.versionKey(encoded, 2n)
 * assert.ok(Buffer.compare(newer, older) < 0)
 * ```
 */
export function v2(): ApiVersion {
  return {
    name: 'V2',
    hasKeyspaces: true,
    hasTransactions: true,
    hasTtl: true,
    rawVersions,

    checkKeys(requestVersion, kind, command, keys) {
      const mode = requiredKeyMode(requestVersion, kind, command)
      for (const key of keys) if (keyModeOf(key) !== mode) throw new KeyModeError(command, 'V2', key)
    },

    checkRanges(requestVersion, kind, command, ranges) {
      const mode = requiredKeyMode(requestVersion, kind, command)
      for (const range of ranges) if (rangeModeOf(range) !== mode) throw new KeyModeError(command, 'V2', range)
    },

    rawColumnFamily(requested) {
      if (requested !== '')
        throw new ApiVersionError('KV:Storage:CFDeprecated', `cf is deprecated in API V2, cf name: ${requested}`)
      return 'default'
    },

    encodeRawKey: (key) => {
      return encodeBytes(key)
    },

    decodeRawKey(stored) {
      try {
        const { key, next } = decodeBytes(stored)
        if (next === stored.length) return key
      } catch (cause) {
        if (!(cause instanceof MemcomparableError)) throw cause
        throw malformedRawDataError('key', stored, cause.reason, { cause })
      }
      throw malformedRawDataError('key', stored, 'trailing bytes after the encoded key')
    },

    encodeRawValue: encodeV2Value,
    decodeRawValue: decodeV2Value,
  }
}

/** The key mode required for a request of this version and kind. @throws KV:Storage:ApiVersionNotMatched */
function requiredKeyMode(requestVersion: number, kind: CommandKind, command: string): KeyMode {
  if (requestVersion === 2) return kind
  // TiDB always sends V1 requests, regardless of the store's API version.
  if (requestVersion === 0 && kind === 'txn') return 'tidb'
  throw apiVersionNotMatchedError(command, 'V2', requestVersionName(requestVersion))
}

/**
 * Scratch buffer for encoding and decoding the timestamp suffix of a key. The suffix is stored with all bits inverted,
 * so that greater timestamps sort first. The buffer is shared because creating a DataView over each key would dominate
 * the cost: V8 would have to move the bytes of a short key off-heap.
 */
const suffix = new DataView(new ArrayBuffer(timestampBytes))
const suffixBytes = new Uint8Array(suffix.buffer)

const rawVersions: RawVersionFormat = {
  tombstone,
  range: rangeOfByte(modeBytes.raw),

  versionKey(key, timestamp) {
    // Readers use a suffix of all 0xff bytes as the exclusive upper bound of a key's versions. A timestamp of 0 would
    // encode to exactly that suffix.
    assert(timestamp > 0n, 'a raw version must have a non-zero timestamp')
    const stored = new Uint8Array(key.length + timestampBytes)
    stored.set(key)
    suffix.setBigUint64(0, timestamp)
    for (let at = 0; at < timestampBytes; at++) stored[key.length + at] = ~suffixBytes[at]!
    return stored
  },

  splitVersionKey(stored) {
    const keyBytes = stored.length - timestampBytes
    if (keyBytes < 0) throw malformedRawDataError('key', stored, 'too short for a timestamp')
    for (let at = 0; at < timestampBytes; at++) suffixBytes[at] = ~stored[keyBytes + at]!
    return { key: stored.subarray(0, keyBytes), timestamp: suffix.getBigUint64(0) }
  },
}
