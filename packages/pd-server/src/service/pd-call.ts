import {
  AssertionError,
  ClosedError,
  isPromise,
  type MaybePromise,
  type MethodBinding,
  type MethodDefinition,
  type RpcCall,
  RpcStatusError,
  rpcStatus,
  StrataError,
  unary,
} from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import type { MessageDefinition } from '@stratakv/proto'
import { ErrorType, type RequestHeader, type ResponseHeader } from '@stratakv/proto/pdpb'
import { PdNotLeaderError } from '../member/member-errors.ts'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'

/** The preconditions of an RPC. Each level includes the preceding ones (pd v6.1.0, server/grpc_service.go). */
export type CallPrecondition =
  /**
   * `open` checks neither the cluster id nor the bootstrap state. It is for clients that request the member list and do
   * not know the cluster id yet.
   */
  'open' | 'same-cluster' | 'bootstrapped'

/** An error that is returned in the response header, with gRPC status OK. */
export class HeaderError extends StrataError {
  readonly code = 'PD_HEADER_ERROR'
  readonly type: ErrorType
  constructor(type: ErrorType, message: string, options?: ErrorOptions) {
    super(message, options)
    this.type = type
  }
}

interface WithRequestHeader {
  header: Pick<RequestHeader, 'clusterId'> | undefined
}

interface WithResponseHeader {
  header: ResponseHeader | undefined
}

/**
 * Binds a unary PD RPC: checks `precondition`, adds the response header, and returns each error in the header or as a
 * gRPC status, whichever clients expect.
 */
export function bindCall<Req extends WithRequestHeader, Res extends WithResponseHeader>(
  pd: EmbeddedPlacementDriver,
  method: MethodDefinition<Req, Res>,
  responseType: MessageDefinition<Res>,
  precondition: CallPrecondition,
  handle: (request: Req) => MaybePromise<Omit<Partial<Res>, 'header'>>,
): MethodBinding {
  const succeed = (fields: Omit<Partial<Res>, 'header'>): Res => {
    const message = responseType.create(fields as Partial<Res>)
    message.header = responseHeader(pd)
    return message
  }
  const fail = (error: unknown): Res => {
    const message = responseType.create()
    message.header = responseHeader(pd, toHeaderError(error))
    return message
  }

  return unary(method, (request, call) => {
    try {
      checkForwarding(pd, call)
      if (precondition !== 'open') checkClusterId(pd, request.header)
      if (precondition === 'bootstrapped') pd.checkBootstrapped()
      const result = handle(request)
      return isPromise(result) ? result.then(succeed).catch(fail) : succeed(result)
    } catch (error) {
      return fail(error)
    }
  })
}

export function responseHeader(pd: EmbeddedPlacementDriver, error?: HeaderError): ResponseHeader {
  return { clusterId: pd.id, error: error && { type: error.type, message: error.message } }
}

/**
 * Rejects calls that ask to be forwarded to another member, which is not supported.
 * @throws RpcStatusError with the message `not leader`, which makes clients rediscover the leader
 */
export function checkForwarding(pd: EmbeddedPlacementDriver, call: RpcCall): void {
  const host = call.metadata('pd-forwarded-host')
  if (host === undefined || host === '') return
  const requestedHost = withoutScheme(host)
  if (pd.clientUrls.some((url) => withoutScheme(url) === requestedHost)) return
  throw new RpcStatusError(rpcStatus.unavailable, `not leader: forwarding to ${host} is not supported`)
}

/** @throws RpcStatusError */
export function checkClusterId(pd: EmbeddedPlacementDriver, header: WithRequestHeader['header']): void {
  const requested = header?.clusterId ?? 0n
  if (requested === pd.id) return
  throw new RpcStatusError(rpcStatus.failedPrecondition, `mismatch cluster id, need ${pd.id} but got ${requested}`)
}

/**
 * Converts an error that PD reports in the response header to a {@link HeaderError}.
 * @throws RpcStatusError for other expected errors. Unexpected errors are rethrown unchanged, so that the RPC server
 * reports them.
 */
export function toHeaderError(error: unknown): HeaderError {
  if (error instanceof HeaderError) return error
  if (error instanceof PdRequestError && error.code === 'PD_NOT_BOOTSTRAPPED')
    return new HeaderError(ErrorType.NOT_BOOTSTRAPPED, error.message)
  if (error instanceof PdRequestError && error.code === 'PD_STORE_TOMBSTONE')
    return new HeaderError(ErrorType.STORE_TOMBSTONE, error.message)
  throw isUnexpectedError(error) ? error : toStatusError(error)
}

function isUnexpectedError(error: unknown): boolean {
  return !(error instanceof StrataError) || error instanceof AssertionError
}

/** Makes clients rediscover the leader. PD 6.1's Go client matches `is not leader`, and later ones `not leader`. */
export function notLeaderError(options?: ErrorOptions): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, 'this PD member is not leader', options)
}

export function toStatusError(error: unknown): RpcStatusError {
  if (error instanceof RpcStatusError) return error
  const errorOptions = { cause: error }
  // Clients should also rediscover the leader when this PD shuts down.
  if (error instanceof ClosedError || error instanceof PdNotLeaderError) return notLeaderError(errorOptions)
  if (error instanceof PdRequestError && error.code === 'PD_BUSY')
    return new RpcStatusError(rpcStatus.resourceExhausted, error.message, errorOptions)
  const status = isUnexpectedError(error) ? rpcStatus.internal : rpcStatus.unknown
  return new RpcStatusError(status, errorMessage(error), errorOptions)
}

function withoutScheme(url: string): string {
  return url.replace(/^https?:\/\//, '').replace(/\/$/, '')
}
