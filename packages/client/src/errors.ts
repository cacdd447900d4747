import { type RegionId, type RpcStatusError, StrataError } from '@stratakv/core'
import type { BackoffKind } from './backoff-curve.ts'

export { InvalidArgumentError } from '@stratakv/core'

/** Base class of this package's errors. */
export abstract class ClientError extends StrataError {
  /** True: an attempt may have been executed although its answer never came. A write may then be there, now or a moment later. */
  readonly isUndetermined: boolean = false
}

/** Sets `isUndetermined` on an error of this package. Other errors stay as they are. */
export function markUndetermined(error: unknown): void {
  if (error instanceof ClientError) (error as { isUndetermined: boolean }).isUndetermined = true
}

/** One wait, and the error that made it necessary. */
export interface BackoffStep {
  readonly kind: BackoffKind
  readonly waitMs: number
  readonly cause: Error
}

/** The call has used up the time that it may wait, or would do so with the next wait. `cause` is the last error that it met. */
export class BackoffExhaustedError extends ClientError {
  readonly code = 'CLIENT_BACKOFF_EXHAUSTED'
  readonly budgetMs: number
  /** Number of waits by kind. */
  readonly waitCounts: ReadonlyMap<BackoffKind, number>
  /** The last waits, oldest first. */
  readonly history: readonly BackoffStep[]

  constructor(
    budgetMs: number,
    waitCounts: ReadonlyMap<BackoffKind, number>,
    history: readonly BackoffStep[],
    cause: Error,
    /** Wait that a store has asked for. 0: none. */
    retryAfterMs = 0,
  ) {
    const counts = [...waitCounts].map(([kind, count]) => `${kind} ${count}x`).join(', ')
    const waits = counts === '' ? '' : ` (${counts})`
    const limit =
      retryAfterMs > 0
        ? `gave up${waits}: the store asks for a wait of ${retryAfterMs} ms, and all waits together may take ${budgetMs} ms`
        : `gave up after ${budgetMs} ms of waiting${waits}`
    super(`${limit}; met last: ${cause.message}`, { cause })
    this.budgetMs = budgetMs
    this.waitCounts = waitCounts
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

/** The server ended the call with a gRPC status that no retry cures, such as UNIMPLEMENTED. The status is in `cause`. */
export class CallRefusedError extends ClientError {
  readonly code = 'CLIENT_CALL_REFUSED'
  readonly address: string
  readonly method: string

  constructor(address: string, method: string, cause: RpcStatusError) {
    super(`${address} refused ${method}: ${cause.message} (status ${cause.status})`, { cause })
    this.address = address
    this.method = method
  }
}

/** The region refused the request, and would refuse it again. */
export abstract class RegionRefusedError extends ClientError {
  readonly regionId: RegionId
  constructor(regionId: RegionId, message: string) {
    super(message)
    this.regionId = regionId
  }
}

/** One write is larger than the store's `raftstore.raft-entry-max-size`. */
export class WriteTooLargeError extends RegionRefusedError {
  readonly code = 'CLIENT_WRITE_TOO_LARGE'
  readonly entryBytes: number

  constructor(regionId: RegionId, entryBytes: number) {
    super(regionId, `region ${regionId}: a write of ${entryBytes} bytes is larger than raftstore.raft-entry-max-size`)
    this.entryBytes = entryBytes
  }
}

/** The cluster is being set back to an earlier time (a flashback), and serves nothing else meanwhile. */
export class FlashbackError extends RegionRefusedError {
  readonly code = 'CLIENT_FLASHBACK'
}

/** The timestamp of a read is greater than any that the placement driver has given out. */
export class InvalidTimestampError extends RegionRefusedError {
  readonly code = 'CLIENT_INVALID_TIMESTAMP'
}

/**
 * A region error that led to a retry. It appears in the `history` and `cause` of other errors.
 * `label` is client-go's name for the kind of error.
 */
export class RegionErrorMet extends ClientError {
  readonly code = 'CLIENT_REGION_ERROR_MET'
  readonly label: string
  readonly regionId: RegionId
  /** How long the store, which is busy, asks the client to wait. 0: it does not say. */
  readonly retryAfterMs: number

  constructor(label: string, regionId: RegionId, detail: string, retryAfterMs = 0) {
    super(`region ${regionId}: ${label}${detail === '' ? '' : `: ${detail}`}`)
    this.label = label
    this.regionId = regionId
    this.retryAfterMs = retryAfterMs
  }
}

/** The placement driver did not answer within the time that the call may wait. */
export class NoAnswerInTimeError extends ClientError {
  readonly code = 'CLIENT_NO_ANSWER_IN_TIME'
  constructor() {
    super('no answer within the time that the call may wait')
  }
}

/** The placement driver could not tell where a region or a store is. `cause` is the placement driver's own error, if there was one. */
export class RouteUnknownError extends ClientError {
  readonly code = 'CLIENT_ROUTE_UNKNOWN'
  /** What was asked for, e.g. `region of key 6B`. */
  readonly what: string

  constructor(what: string, options?: ErrorOptions) {
    const detail = options?.cause instanceof Error ? `: ${options.cause.message}` : ''
    super(`the placement driver does not know the ${what}${detail}`, options)
    this.what = what
  }
}

/** The server executed the command and answered with an error text. */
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
  /** As stored: a keyspace adds four bytes. */
  readonly keyBytes: number
  readonly limitBytes: number

  constructor(command: string, text: string, keyBytes: number, limitBytes: number) {
    super(command, text)
    this.keyBytes = keyBytes
    this.limitBytes = limitBytes
  }
}

/** TiKV reports this error only as text (`components/error_code`, KV:Storage:KeyTooLarge). */
const keyTooLargeText = /max key size exceeded, size: (\d+), limit: (\d+)/

/**
 * The cluster stores another API version than the client speaks, so it refuses the client's requests. A client with the option `keyspace`
 * speaks API V2, any other API V1.
 */
export class ApiVersionMismatchError extends ClientError {
  readonly code = 'CLIENT_API_VERSION_MISMATCH'
  /** API version of the cluster: `V1`, `V1ttl` or `V2`. */
  readonly storageVersion: string
  /** The server's error text. */
  readonly text: string

  constructor(storageVersion: string, text: string) {
    const advice =
      storageVersion === 'V2'
        ? "the cluster stores API V2: connect with a keyspace, such as { keyspace: 'DEFAULT' }"
        : storageVersion === 'V1ttl'
          ? 'the cluster stores API V1ttl, which has neither keyspaces nor transactions: use the raw API without the option keyspace'
          : `the cluster stores API ${storageVersion}, which has no keyspaces: connect without the option keyspace`
    super(`${advice}. The server says: ${text}`)
    this.storageVersion = storageVersion
    this.text = text
  }
}

/**
 * TiKV reports these errors only as text (`src/storage/errors.rs`), for raw commands as a sentence, for others as Rust prints the error. A
 * client of API V1 may use TiDB's keys in a cluster with API V2. For its other keys TiKV says that their mode is wrong.
 */
const wrongVersionText =
  /(?:Api version in request does not match|ApiVersionNotMatched|Key mode mismatched|InvalidKey(?:Range)?Mode).*storage(?:_api_version)?: (V\w+)/

/** `undefined`: the text is about something else. */
export function apiVersionMismatch(text: string): ApiVersionMismatchError | undefined {
  const found = wrongVersionText.exec(text)
  return found === null ? undefined : new ApiVersionMismatchError(found[1]!, text)
}

/** The error for the text in a response's `error` field. */
export function serverError(command: string, text: string): ServerError | ApiVersionMismatchError {
  const mismatch = apiVersionMismatch(text)
  if (mismatch !== undefined) return mismatch
  const found = keyTooLargeText.exec(text)
  if (found === null) return new ServerError(command, text)
  return new KeyTooLargeError(command, text, Number(found[1]), Number(found[2]))
}

/** A write failed, but may have been executed: a connection broke, or an answer did not come. `cause` is the reason. */
export class UndeterminedError extends ClientError {
  readonly code = 'CLIENT_UNDETERMINED'
  readonly command: string
  override readonly isUndetermined = true

  constructor(command: string, cause: unknown) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    super(`whether ${command} was executed is not known: ${detail}. Read the keys before you repeat it`, { cause })
    this.command = command
  }
}
