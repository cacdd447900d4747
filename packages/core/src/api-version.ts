import { is } from './arguments.ts'
import type { ColumnFamily } from './column-family.ts'
import { StrataError } from './errors.ts'
import { toHex } from './hex.ts'
import type { Timestamp } from './timestamp.ts'

/** The API version that a storage is set to, spelled as in TiKV's messages. */
export type ApiVersionName = 'V1' | 'V1ttl' | 'V2'
export type CommandKind = 'raw' | 'txn'

/** A raw value and the time at which it expires. */
export interface RawValue {
  readonly value: Uint8Array
  /** Unix seconds; 0 = never. */
  readonly expiresAtUnixSeconds: number
}

/** A key range; an empty end is unbounded. */
export interface RequestRange {
  readonly start: Uint8Array
  readonly end: Uint8Array
}

/** One version of a raw key, as it is stored. */
export interface StoredVersion {
  /** The key as `encodeRawKey` returns it. A view. */
  readonly key: Uint8Array
  readonly timestamp: Timestamp
}

/** How an API version keeps the history of raw keys: each write adds a version, and the newest one counts. */
export interface RawVersionFormat {
  /** Stored in place of a value: the key is deleted from this version on. */
  readonly tombstone: Uint8Array
  /** All stored raw keys are in `[start, end)`, and nothing else is. */
  readonly range: RequestRange
  /**
   * The stored key of one version: a key from `encodeRawKey`, then eight bytes for the timestamp, which sort newer versions first. No key is
   * a prefix of another, so the versions of a key stand together. Returns a new array. The timestamp must not be 0.
   */
  versionKey(key: Uint8Array, timestamp: Timestamp): Uint8Array
  /** The inverse of `versionKey`. @throws MalformedRawDataError */
  splitVersionKey(stored: Uint8Array): StoredVersion
}

/** The key and value format of one API version, and the requests that it accepts. Its functions are pure. */
export interface ApiVersion {
  readonly name: ApiVersionName
  /** True when raw values can carry a time to live. */
  readonly hasTtl: boolean
  /** Absent: a raw key has one value, which the next write replaces. */
  readonly rawVersions?: RawVersionFormat
  /**
   * Throws unless a request of this version may use these keys.
   * @param requestVersion kvrpcpb.APIVersion of the request's Context: 0 V1, 1 V1TTL, 2 V2
   * @param command for the error text, e.g. `raw_put`
   * @throws ApiVersionNotMatchedError, KeyModeError
   */
  checkKeys(requestVersion: number, kind: CommandKind, command: string, keys: readonly Uint8Array[]): void
  /** The same check as `checkKeys`, for ranges. */
  checkRanges(requestVersion: number, kind: CommandKind, command: string, ranges: readonly RequestRange[]): void
  /**
   * The column family that a raw request means when it names `requested`.
   * @throws InvalidColumnFamilyError, ColumnFamilyDeprecatedError
   */
  rawColumnFamily(requested: string): ColumnFamily
  /** The form in which a raw key is stored, without the timestamp that `rawVersions` adds. May return `key` itself. */
  encodeRawKey(key: Uint8Array): Uint8Array
  /** The inverse of `encodeRawKey`. Returns a new array if there are `rawVersions`. @throws MalformedRawDataError */
  decodeRawKey(stored: Uint8Array): Uint8Array
  /** The form in which a raw value is stored. May return `value` itself. @throws TtlNotEnabledError */
  encodeRawValue(value: Uint8Array, expiresAtUnixSeconds: number): Uint8Array
  /** `undefined` for a value that is deleted, or expired at `nowUnixSeconds`. @throws MalformedRawDataError */
  decodeRawValue(stored: Uint8Array, nowUnixSeconds: number): RawValue | undefined
}

/** The request uses another API version than the storage. */
export class ApiVersionNotMatchedError extends StrataError {
  readonly code = 'KV:Storage:ApiVersionNotMatched'
  readonly command: string
  readonly storageVersion: ApiVersionName
  readonly requestVersion: string
  constructor(command: string, storageVersion: ApiVersionName, requestVersion: string) {
    super(
      `Api version in request does not match with TiKV storage, cmd: ${command}, storage: ${storageVersion}, request: ${requestVersion}`,
    )
    this.command = command
    this.storageVersion = storageVersion
    this.requestVersion = requestVersion
  }
}

/** The keys or ranges of a request belong to another kind of client: see the key modes of API V2. */
export class KeyModeError extends StrataError {
  readonly code = 'KV:Storage:InvalidKeyMode'
  readonly command: string
  readonly storageVersion: ApiVersionName
  /** The key, or the range, that is refused. */
  readonly refused: Uint8Array | RequestRange
  constructor(command: string, storageVersion: ApiVersionName, refused: Uint8Array | RequestRange) {
    const what = refused instanceof Uint8Array ? `key: ${toHex(refused)}` : `range: ${rangeText(refused)}`
    super(`Key mode mismatched with the request mode, cmd: ${command}, storage: ${storageVersion}, ${what}`)
    this.command = command
    this.storageVersion = storageVersion
    this.refused = refused
  }
}

/** As TiKV prints a pair of optional hexadecimal strings. */
function rangeText({ start, end }: RequestRange): string {
  const bound = (key: Uint8Array) => (key.length === 0 ? 'None' : `Some("${toHex(key)}")`)
  return `(${bound(start)}, ${bound(end)})`
}

/** Bytes in the engine are not a raw key or value of this API version. */
export class MalformedRawDataError extends StrataError {
  readonly code = 'STORAGE_MALFORMED_RAW_DATA'
  readonly stored: Uint8Array
  constructor(what: 'key' | 'value', stored: Uint8Array, reason: string, options?: ErrorOptions) {
    super(`stored raw ${what} ${toHex(stored)} is damaged, or was written by another API version: ${reason}`, options)
    this.stored = stored
  }
}

/** The request names a column family, but raw keys of this API version have none. */
export class ColumnFamilyDeprecatedError extends StrataError {
  readonly code = 'KV:Storage:CFDeprecated'
  readonly columnFamily: string
  constructor(columnFamily: string) {
    super(`cf is deprecated in API V2, cf name: ${columnFamily}`)
    this.columnFamily = columnFamily
  }
}

/** A raw request names a column family that does not exist. */
export class InvalidColumnFamilyError extends StrataError {
  readonly code = 'KV:Storage:InvalidCF'
  readonly columnFamily: string
  constructor(columnFamily: string) {
    super(`invalid cf name: ${columnFamily}`)
    this.columnFamily = columnFamily
  }
}

/** The request sets a time to live, but values of this storage cannot carry one. */
export class TtlNotEnabledError extends StrataError {
  readonly code = 'KV:Storage:TtlNotEnabled'
  constructor() {
    super('ttl is not enabled, but get put request with ttl')
  }
}

/** Run-time check for arguments of type {@link RequestRange}. */
export const requestRangeCheck = is.having<RequestRange>({ start: is.bytes, end: is.bytes })
/** Run-time check for arguments of type {@link ApiVersionName}. */
export const apiVersionNameCheck = is.keyOf<ApiVersionName>({ V1: true, V1ttl: true, V2: true })
