import { type ClusterId, RpcStatusError, rpcStatus, StrataError } from '@stratakv/core'
import type { ErrorType } from '@stratakv/proto/pdpb'

/** No PD member handled the call within the retry budget. */
export class PdUnavailableError extends StrataError {
  readonly code = 'PD_CLIENT_UNAVAILABLE'
  readonly endpoints: readonly string[]
  /** @param cause error of the last attempt */
  constructor(endpoints: readonly string[], cause: unknown) {
    const detail = cause instanceof Error ? `: ${cause.message}` : ''
    super(`PD is unavailable at ${endpoints.join(', ')}${detail}`, { cause })
    this.endpoints = endpoints
  }
}

/** No PD member reported a leader: an election is in progress, or no member is reachable. */
export class NoPdLeaderError extends RpcStatusError {
  constructor(options?: ErrorOptions) {
    const detail = options?.cause instanceof Error ? ` (last error: ${options.cause.message})` : ''
    super(rpcStatus.unavailable, `no PD leader found${detail}`, options)
  }
}

/** The response came from another cluster's PD: the address was reassigned, or the data was wiped. */
export class PdClusterMismatchError extends StrataError {
  readonly code = 'PD_CLIENT_CLUSTER_MISMATCH'
  readonly endpoint: string
  readonly expected: ClusterId
  readonly got: ClusterId
  constructor(endpoint: string, expected: ClusterId, got: ClusterId) {
    super(`${endpoint} belongs to cluster ${got}, not ${expected}`)
    this.endpoint = endpoint
    this.expected = expected
    this.got = got
  }
}

/** PD rejected the request, for example because the cluster is not bootstrapped or the store was removed. */
export class PdRefusedError extends StrataError {
  readonly code = 'PD_CLIENT_REFUSED'
  readonly type: ErrorType
  constructor(type: ErrorType, message: string) {
    super(message)
    this.type = type
  }
}

/** The response violates the protocol; acting on it could lose data. */
export class PdProtocolError extends StrataError {
  readonly code = 'PD_CLIENT_PROTOCOL'
}

/** The requested number of IDs, splits or timestamps is out of range. */
export class PdCountError extends StrataError {
  readonly code = 'PD_CLIENT_COUNT'
  readonly count: number
  constructor(what: string, count: number, maxCount: number) {
    super(`${what}: ${count} is not an integer from 1 to ${maxCount}`)
    this.count = count
  }
}

/** Too many callers are already waiting for timestamps. */
export class PdBusyError extends StrataError {
  readonly code = 'PD_CLIENT_BUSY'
  constructor(maxWaiting: number) {
    super(`too many pending timestamp requests (limit ${maxWaiting})`)
  }
}
