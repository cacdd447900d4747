import { ApiVersionError } from './api-version-error.ts'
import type { KeyRange } from './byte-order.ts'
import type { ColumnFamily } from './column-family.ts'
import { StrataError } from './errors.ts'
import { toHex } from './hex.ts'
import type { Timestamp } from './timestamp.ts'

/** The API version that a store is configured with, spelled as in TiKV's error messages. */
export type ApiVersionName = 'V1' | 'V1ttl' | 'V2'
/** Whether a command belongs to the raw or the transactional API. */
export type CommandKind = 'raw' | 'txn'

/** A raw value and the time at which it expires. */
export interface RawValue {
  readonly value: Uint8Array
  /** Unix seconds, or 0 if the value never expires. */
  readonly expiresAtUnixSeconds: number
}

/** One version of a raw key, as it is stored. */
export interface StoredVersion {
  /** The key as returned by `encodeRawKey`. A view into the stored key, not a copy. */
  readonly key: Uint8Array
  readonly timestamp: Timestamp
}

/** The multi-version format of raw keys: each write adds a version, and reads return the newest. */
export interface RawVersionFormat {
  /** The value that marks a key as deleted from this version on. */
  readonly tombstone: Uint8Array
  /** The range that contains all stored raw keys and nothing else. */
  readonly range: KeyRange
  /**
   * Encodes the stored key of one version: a key from `encodeRawKey` followed by an 8-byte timestamp that sorts newer
   * versions first. No encoded key is a prefix of another, so the versions of a key are adjacent. Returns a new array.
   * The timestamp must not be 0.
   */
  versionKey(key: Uint8Array, timestamp: Timestamp): Uint8Array
  /** The inverse of `versionKey`. @throws STORAGE_MALFORMED_RAW_DATA */
  splitVersionKey(stored: Uint8Array): StoredVersion
}

/** The key and value encoding of one API version, and its request validation. All methods are pure. */
export interface ApiVersion {
  /** For messages and stored records. To decide what to do, test a capability below. */
  readonly name: ApiVersionName
  /** True if the store accepts API V2 requests, whose keys have the layout that `@stratakv/api-v2` defines. */
  readonly hasKeyspaces: boolean
  /** True if the store accepts transactional commands. */
  readonly hasTransactions: boolean
  /** True if raw values can have a TTL. */
  readonly hasTtl: boolean
  /** Omitted if raw keys are not versioned, so that each write overwrites the previous value. */
  readonly rawVersions?: RawVersionFormat
  /**
   * Throws unless the store accepts these keys in a request with API version `requestVersion`.
   * @param requestVersion kvrpcpb.APIVersion of the request's Context: 0 V1, 1 V1TTL, 2 V2
   * @param command the command name for error messages, e.g. `raw_put`
   * @throws KV:Storage:ApiVersionNotMatched, KeyModeError
   */
  checkKeys(requestVersion: number, kind: CommandKind, command: string, keys: readonly Uint8Array[]): void
  /** The same check as `checkKeys`, for ranges. */
  checkRanges(requestVersion: number, kind: CommandKind, command: string, ranges: readonly KeyRange[]): void
  /**
   * Returns the column family to use for a raw request whose `cf` field is `requested`.
   * @throws KV:Storage:InvalidCF, KV:Storage:CFDeprecated
   */
  rawColumnFamily(requested: string): ColumnFamily
  /** Encodes a raw key for storage, without the timestamp that `rawVersions` appends. May return `key` itself. */
  encodeRawKey(key: Uint8Array): Uint8Array
  /**
   * The inverse of `encodeRawKey`. Returns a new array if raw keys are versioned (`rawVersions` is set).
   * @throws STORAGE_MALFORMED_RAW_DATA
   */
  decodeRawKey(stored: Uint8Array): Uint8Array
  /** Encodes a raw value for storage. May return `value` itself. @throws KV:Storage:TtlNotEnabled */
  encodeRawValue(value: Uint8Array, expiresAtUnixSeconds: number): Uint8Array
  /**
   * Decodes a stored raw value. Returns `undefined` if it is deleted, or expired at `nowUnixSeconds`.
   * @throws STORAGE_MALFORMED_RAW_DATA
   */
  decodeRawValue(stored: Uint8Array, nowUnixSeconds: number): RawValue | undefined
}

export function apiVersionNotMatchedError(
  command: string,
  storageVersion: ApiVersionName,
  requestVersion: string,
): ApiVersionError {
  return new ApiVersionError(
    'KV:Storage:ApiVersionNotMatched',
    `Api version in request does not match with TiKV storage, cmd: ${command}, storage: ${storageVersion}, request: ${requestVersion}`,
  )
}

/** A key or range has the wrong API V2 key mode for the request, such as a transactional key in a raw request. */
export class KeyModeError extends StrataError {
  readonly code = 'KV:Storage:InvalidKeyMode'
  readonly command: string
  readonly storageVersion: ApiVersionName
  /** The rejected key or range. */
  readonly rejected: Uint8Array | KeyRange
  constructor(command: string, storageVersion: ApiVersionName, rejected: Uint8Array | KeyRange) {
    const what = rejected instanceof Uint8Array ? `key: ${toHex(rejected)}` : `range: ${formatRange(rejected)}`
    super(`Key mode mismatched with the request mode, cmd: ${command}, storage: ${storageVersion}, ${what}`)
    this.command = command
    this.storageVersion = storageVersion
    this.rejected = rejected
  }
}

/** Formats a range as TiKV does: a pair of optional hex strings. */
function formatRange({ start, end }: KeyRange): string {
  const bound = (key: Uint8Array) => (key.length === 0 ? 'None' : `Some("${toHex(key)}")`)
  return `(${bound(start)}, ${bound(end)})`
}

export function malformedRawDataError(
  what: 'key' | 'value',
  stored: Uint8Array,
  reason: string,
  options?: ErrorOptions,
): ApiVersionError {
  return new ApiVersionError(
    'STORAGE_MALFORMED_RAW_DATA',
    `stored raw ${what} ${toHex(stored)} is corrupt or was written with a different API version: ${reason}`,
    options,
  )
}

export function ttlNotEnabledError(): ApiVersionError {
  return new ApiVersionError('KV:Storage:TtlNotEnabled', 'ttl is not enabled, but get put request with ttl')
}
