import { apiVersionNamed } from '@stratakv/api-v2'
import { parseRejection } from '@stratakv/cluster-records'
import { type RegionId, type RpcStatusError, StrataError } from '@stratakv/core'
import { errorMessage, isError, toHex } from '@stratakv/core/internal'
import type { BackoffKind } from './backoff-config.ts'

export { InvalidArgumentError } from '@stratakv/core'

/** Base class of this package's errors. */
export abstract class ClientError extends StrataError {
  /**
   * True if an attempt got no response but may have been executed. If the call was a write, it may already have taken
   * effect or may still take effect.
   */
  readonly isUndetermined: boolean = false
}

/** Sets `isUndetermined` on an error of this package. Other errors are left unchanged. */
export function markUndetermined(error: unknown): void {
  if (error instanceof ClientError) (error as { isUndetermined: boolean }).isUndetermined = true
}

/** One backoff, and the error that caused it. */
export interface BackoffStep {
  readonly kind: BackoffKind
  readonly waitMs: number
  readonly cause: Error
}

/** The call has used up its backoff budget, or the next backoff would exceed it. `cause` is the last error. */
export class BackoffExhaustedError extends ClientError {
  readonly code = 'CLIENT_BACKOFF_EXHAUSTED'
  readonly maxBackoffMs: number
  /** Number of backoffs by kind. */
  readonly backoffCounts: ReadonlyMap<BackoffKind, number>
  /** The most recent backoffs, oldest first. */
  readonly history: readonly BackoffStep[]

  constructor(
    maxBackoffMs: number,
    backoffCounts: ReadonlyMap<BackoffKind, number>,
    history: readonly BackoffStep[],
    cause: Error,
    /** The backoff requested by the store, or 0 if none. */
    retryAfterMs = 0,
  ) {
    const counts = [...backoffCounts].map(([kind, count]) => `${kind} ${count}x`).join(', ')
    const countsSuffix = counts === '' ? '' : ` (${counts})`
    const summary =
      retryAfterMs > 0
        ? `retries exhausted${countsSuffix}: the store requested a backoff of ${retryAfterMs} ms, which exceeds what remains of the ${maxBackoffMs} ms backoff budget`
        : `retries exhausted after ${maxBackoffMs} ms of backoff${countsSuffix}`
    super(`${summary}; last error: ${cause.message}`, { cause })
    this.maxBackoffMs = maxBackoffMs
    this.backoffCounts = backoffCounts
    this.history = history
  }
}

/** The caller's signal was aborted; its reason is the `cause`. */
export class CallAbortedError extends ClientError {
  readonly code = 'CLIENT_CALL_ABORTED'

  constructor(reason: unknown) {
    super('the call was aborted by its caller', { cause: reason })
  }
}

/** The server failed the call with a non-retryable gRPC status, such as UNIMPLEMENTED. The status is in `cause`. */
export class CallRejectedError extends ClientError {
  readonly code = 'CLIENT_CALL_REJECTED'
  readonly address: string
  readonly method: string

  constructor(address: string, method: string, cause: RpcStatusError) {
    super(`${address} rejected ${method}: ${cause.message} (status ${cause.status})`, { cause })
    this.address = address
    this.method = method
  }
}

/**
 * A module of the store, such as access control, has rejected a request, which wrote nothing. A transaction then has no
 * effect. A raw batch or range deletion may consist of several requests, and the others may have been executed.
 */
export class RequestRejectedError extends ClientError {
  readonly code = 'CLIENT_REQUEST_REJECTED'
  /** The name of the module. */
  readonly module: string
  /** The reason that the module gave. */
  readonly reason: string

  constructor(module: string, reason: string) {
    super(`${reason} (rejected by module ${module})`)
    this.module = module
    this.reason = reason
  }
}

/** Returns the error for a store's error text, if that reports a rejection. */
export function requestRejected(text: string): RequestRejectedError | undefined {
  const rejection = parseRejection(text)
  return rejection && new RequestRejectedError(rejection.module, rejection.reason)
}

/** The region rejected the request with a non-retryable error. */
export abstract class RegionRejectedError extends ClientError {
  readonly regionId: RegionId
  constructor(regionId: RegionId, message: string) {
    super(message)
    this.regionId = regionId
  }
}

/** One write is larger than the store's `raftstore.raft-entry-max-size`. */
export class WriteTooLargeError extends RegionRejectedError {
  readonly code = 'CLIENT_WRITE_TOO_LARGE'
  readonly entryBytes: number

  constructor(regionId: RegionId, entryBytes: number) {
    super(regionId, `region ${regionId}: a write of ${entryBytes} bytes is larger than raftstore.raft-entry-max-size`)
    this.entryBytes = entryBytes
  }
}

/** The store's disk is almost full, so it accepts only deletes. Nothing was written. */
export class DiskFullError extends RegionRejectedError {
  readonly code = 'CLIENT_DISK_FULL'
}

/** A flashback to an earlier timestamp is in progress, and the cluster serves no other requests meanwhile. */
export class FlashbackError extends RegionRejectedError {
  readonly code = 'CLIENT_FLASHBACK'
}

/** The read timestamp is greater than any that PD has allocated. */
export class InvalidTimestampError extends RegionRejectedError {
  readonly code = 'CLIENT_INVALID_TIMESTAMP'
}

/**
 * A region error that led to a retry. It appears in the `history` and `cause` of other errors.
 * `label` names the kind of error, with client-go's name if it has one.
 */
export class RetryableRegionError extends ClientError {
  readonly code = 'CLIENT_RETRYABLE_REGION_ERROR'
  readonly label: string
  readonly regionId: RegionId
  /** The backoff requested by a busy store, or 0 if none. */
  readonly retryAfterMs: number

  constructor(label: string, regionId: RegionId, detail: string, retryAfterMs = 0) {
    super(`region ${regionId}: ${label}${detail === '' ? '' : `: ${detail}`}`)
    this.label = label
    this.regionId = regionId
    this.retryAfterMs = retryAfterMs
  }
}

/** PD did not respond within the call's backoff budget. */
export class CallTimeoutError extends ClientError {
  readonly code = 'CLIENT_CALL_TIMEOUT'
  constructor() {
    super('PD did not respond within the backoff budget of the call')
  }
}

/** A region or store could not be looked up in PD. `cause` is PD's error, if any. */
export class RouteUnknownError extends ClientError {
  readonly code = 'CLIENT_ROUTE_UNKNOWN'
  /** What was looked up, e.g. `region of key 6B`. */
  readonly what: string

  constructor(what: string, options?: ErrorOptions) {
    const detail = isError(options?.cause) ? `: ${options.cause.message}` : ''
    super(`failed to get the ${what} from PD${detail}`, options)
    this.what = what
  }
}

/** The server executed the command and returned an error message. */
export class ServerError extends ClientError {
  readonly code: string = 'CLIENT_SERVER'
  /** E.g. `raw_put`. */
  readonly command: string
  /** The server's error text. */
  readonly text: string

  constructor(command: string, text: string) {
    super(`${command}: ${text}`)
    this.command = command
    this.text = text
  }
}

/** A key is longer than the store's `storage.max-key-size`. */
export class KeyTooLargeError extends ServerError {
  override readonly code = 'CLIENT_KEY_TOO_LARGE'
  /** Size of the key as stored, including the four-byte keyspace prefix, if any. */
  readonly keyBytes: number
  readonly limitBytes: number

  constructor(command: string, text: string, keyBytes: number, limitBytes: number) {
    super(command, text)
    this.keyBytes = keyBytes
    this.limitBytes = limitBytes
  }
}

/** TiKV reports this error only as text (`components/error_code`, KV:Storage:KeyTooLarge). */
const keyTooLargePattern = /max key size exceeded, size: (\d+), limit: (\d+)/

/**
 * The cluster rejects the client's requests because it uses a different API version. A client uses API V2 if it has the
 * `keyspace` option, and API V1 otherwise.
 */
export class ApiVersionMismatchError extends ClientError {
  readonly code = 'CLIENT_API_VERSION_MISMATCH'
  /** API version of the cluster: `V1`, `V1ttl` or `V2`. */
  readonly storageVersion: string
  /** The server's error text. */
  readonly text: string

  constructor(storageVersion: string, text: string) {
    const format = apiVersionNamed(storageVersion)
    const advice = format?.hasKeyspaces
      ? "the cluster uses API V2: connect with a keyspace, such as { keyspace: 'DEFAULT' }, or --keyspace DEFAULT on the command line"
      : format?.hasTransactions === false
        ? 'the cluster uses API V1ttl, which has neither keyspaces nor transactions: use the raw API without the keyspace option'
        : `the cluster uses API ${storageVersion}, which has no keyspaces: connect without the keyspace option`
    super(`${advice}. Server error: ${text}`)
    this.storageVersion = storageVersion
    this.text = text
  }
}

/**
 * TiKV reports these errors only as text (`src/storage/errors.rs`): in Rust's `Display` format for raw commands, and in
 * `Debug` format for other commands. The pattern also matches key mode errors: an API V2 cluster lets an API V1 client
 * access TiDB's keys, and reports a key mode mismatch for any other key.
 */
const apiVersionMismatchPattern =
  /(?:Api version in request does not match|ApiVersionNotMatched|Key mode mismatched|InvalidKey(?:Range)?Mode).*storage(?:_api_version)?: (V\w+)/

/** Parses an API version mismatch from a server error message. Returns `undefined` for any other message. */
export function apiVersionMismatch(text: string): ApiVersionMismatchError | undefined {
  const match = apiVersionMismatchPattern.exec(text)
  return match === null ? undefined : new ApiVersionMismatchError(match[1]!, text)
}

/** Converts the message in a response's `error` field to an error. */
export function serverError(command: string, text: string): ClientError {
  const specific = requestRejected(text) ?? apiVersionMismatch(text)
  if (specific !== undefined) return specific
  const match = keyTooLargePattern.exec(text)
  if (match === null) return new ServerError(command, text)
  return new KeyTooLargeError(command, text, Number(match[1]), Number(match[2]))
}

/** A raw call of API V1 would have included the data of transactions. It was not sent. */
export class MixedDataError extends ClientError {
  readonly code = 'CLIENT_MIXED_DATA'
  readonly command: string
  /** The stored key of a lock or write record: the memcomparable-encoded key, for a write record with its timestamp. */
  readonly storedKey: Uint8Array

  constructor(command: string, storedKey: Uint8Array) {
    super(
      `${command} would include transactional data (stored key ${toHex(storedKey)}), because API V1 stores raw and ` +
        'transactional keys together. Give them separate key prefixes, or use API V2: see "Raw and transactional ' +
        'data in API V1" in docs/guides/client.md',
    )
    this.command = command
    this.storedKey = storedKey
  }
}

/**
 * A write failed but may have been executed, because the connection broke or no response arrived. `cause` is the
 * underlying error.
 */
export class UndeterminedError extends ClientError {
  readonly code = 'CLIENT_UNDETERMINED'
  readonly command: string
  override readonly isUndetermined = true

  constructor(command: string, cause: unknown) {
    const detail = errorMessage(cause)
    super(`the result of ${command} is undetermined: ${detail}. Read the keys before retrying`, { cause })
    this.command = command
  }
}
