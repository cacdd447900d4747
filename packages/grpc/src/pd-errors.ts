import { type ClusterId, RpcStatusError, rpcStatus, StrataError } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'
import type { ErrorType } from '@stratakv/proto/pdpb'
import { PdClientError } from './pd-client-error.ts'

/** No PD member handled the call within the retry budget. */
export class PdUnavailableError extends StrataError {
  readonly code = 'PD_CLIENT_UNAVAILABLE'
  readonly endpoints: readonly string[]
  /** @param cause error of the last attempt */
  constructor(endpoints: readonly string[], cause: unknown) {
    const detail = isError(cause) ? `: ${cause.message}` : ''
    const isRefused = cause instanceof NoPdLeaderError && cause.isConnectionRefused
    super(isRefused ? cause.message : `PD is unavailable at ${endpoints.join(', ')}${detail}`, { cause })
    this.endpoints = endpoints
  }
}

/** No PD member reported a leader: an election is in progress, or no member is reachable. */
export class NoPdLeaderError extends RpcStatusError {
  /** True if nothing listens at any of the addresses. */
  readonly isConnectionRefused: boolean
  /** True if nothing listens at half or more of the addresses, so that no leader can be elected. */
  readonly isQuorumDown: boolean
  /** @param errors the errors of the failed requests, at most one per address */
  constructor(addresses: readonly string[], errors: readonly Error[]) {
    const isRefused = errors.length === addresses.length && errors.every(isConnectionRefused)
    const reasons = errors.map(({ message }) => message)
    if (errors.length < addresses.length) reasons.unshift('PD has no leader')
    const message = isRefused
      ? `cannot connect to PD at ${addresses.join(', ')}: connection refused`
      : reasons.join('; ')
    // If no member of this cluster has responded, a response from another cluster is the likely explanation.
    const mismatch =
      errors.length === addresses.length && errors.find((error) => error instanceof PdClusterMismatchError)
    super(rpcStatus.unavailable, message, { cause: mismatch || errors.at(-1) })
    this.isConnectionRefused = isRefused
    this.isQuorumDown = 2 * errors.filter(isConnectionRefused).length >= addresses.length
  }
}

function isConnectionRefused({ cause }: Error): boolean {
  return (cause as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED'
}

/** The response came from another cluster's PD: the address was reassigned, or PD's data was wiped. */
export class PdClusterMismatchError extends StrataError {
  readonly code = 'PD_CLIENT_CLUSTER_MISMATCH'
  readonly endpoint: string
  readonly expected: ClusterId
  readonly got: ClusterId
  constructor(endpoint: string, expected: ClusterId, got: ClusterId) {
    super(
      `${endpoint} belongs to cluster ${got}, not ${expected}. If PD has lost its data, see "PD is lost" in docs/guides/recovery.md`,
    )
    this.endpoint = endpoint
    this.expected = expected
    this.got = got
  }
}

/** PD rejected the request, for example because the cluster is not bootstrapped or the store was removed. */
export class PdRejectedError extends StrataError {
  readonly code = 'PD_CLIENT_REJECTED'
  readonly type: ErrorType
  constructor(type: ErrorType, message: string) {
    super(message)
    this.type = type
  }
}

export function leaderChangedError(address: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, `PD leader changed: ${address} is no longer the leader`)
}

export function pdCountError(itemName: string, count: number, maxCount: number): PdClientError {
  return new PdClientError(
    'PD_CLIENT_COUNT',
    `the number of ${itemName} requested must be an integer from 1 to ${maxCount}, but is ${count}`,
  )
}
