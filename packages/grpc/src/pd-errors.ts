import { type ClusterId, RpcStatusError, rpcStatus, StrataError } from '@stratakv/core'
import type { ErrorType } from '@stratakv/proto/pdpb'

/** No placement driver could answer within the budget. */
export class PdUnavailableError extends StrataError {
  readonly code = 'PD_CLIENT_UNAVAILABLE'
  readonly endpoints: readonly string[]
  /** @param cause error of the last attempt */
  constructor(endpoints: readonly string[], cause: unknown) {
    const detail = cause instanceof Error ? `: ${cause.message}` : ''
    super(`no placement driver among ${endpoints.join(', ')} answered${detail}`, { cause })
    this.endpoints = endpoints
  }
}

/** No member knows a leader. An election is probably going on. */
export class NoPdLeaderError extends RpcStatusError {
  constructor(options?: ErrorOptions) {
    const detail = options?.cause instanceof Error ? ` (last error: ${options.cause.message})` : ''
    super(rpcStatus.unavailable, `no placement driver knows a leader${detail}`, options)
  }
}

/** The answer came from a placement driver of another cluster: the address was given to another machine, or the data was wiped. */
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

/** The placement driver refused the request: the cluster is not bootstrapped yet, the store was removed, and so on. */
export class PdRefusedError extends StrataError {
  readonly code = 'PD_CLIENT_REFUSED'
  readonly type: ErrorType
  constructor(type: ErrorType, message: string) {
    super(message)
    this.type = type
  }
}

/** The answer breaks the protocol: acting on it could lose data. */
export class PdProtocolError extends StrataError {
  readonly code = 'PD_CLIENT_PROTOCOL'
}

/** The number of ids, splits or timestamps asked for is out of range. */
export class PdCountError extends StrataError {
  readonly code = 'PD_CLIENT_COUNT'
  readonly count: number
  constructor(what: string, count: number, maxCount: number) {
    super(`${what}: ${count} is not a whole number from 1 to ${maxCount}`)
    this.count = count
  }
}

/** Too many callers already wait for timestamps. */
export class PdBusyError extends StrataError {
  readonly code = 'PD_CLIENT_BUSY'
  constructor(maxWaiting: number) {
    super(`${maxWaiting} callers wait for timestamps`)
  }
}
