import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2'
import { type RpcStatusCode, RpcStatusError, rpcStatus } from '@stratakv/core'
import { nodeHttp2 } from './node-modules.ts'

export type CallOutcome = 'ok' | RpcStatusError

const maxStatusCode = 16

/** Parses the outcome from the trailers, or returns `undefined` if they have no `grpc-status`. */
export function parseOutcome(trailers: IncomingHttpHeaders): CallOutcome | undefined {
  const text = trailers['grpc-status']
  if (typeof text !== 'string') return undefined
  const code = Number(text)
  if (code === 0) return 'ok'
  const isKnown = Number.isInteger(code) && code > 0 && code <= maxStatusCode
  const message = trailers['grpc-message']
  return new RpcStatusError(
    isKnown ? (code as RpcStatusCode) : rpcStatus.unknown,
    typeof message === 'string' ? percentDecode(message) : '',
  )
}

/** Maps a non-gRPC HTTP response, from a proxy or another service on the port, to an error. */
export function errorFromHttpStatus(httpStatus: number): RpcStatusError {
  return new RpcStatusError(
    rpcStatusByHttpStatus[httpStatus] ?? rpcStatus.unknown,
    `unexpected HTTP status ${httpStatus}`,
  )
}

const rpcStatusByHttpStatus: Readonly<Record<number, RpcStatusCode>> = {
  400: rpcStatus.internal,
  401: rpcStatus.unauthenticated,
  403: rpcStatus.permissionDenied,
  404: rpcStatus.unimplemented,
  429: rpcStatus.unavailable,
  502: rpcStatus.unavailable,
  503: rpcStatus.unavailable,
  504: rpcStatus.unavailable,
}

/** The error for a stream that the server reset (RST_STREAM) before sending a status. */
export function errorFromResetCode(resetCode: number | undefined): RpcStatusError {
  const message = `the stream was reset with HTTP/2 error code ${resetCode ?? 'unknown'}`
  switch (resetCode) {
    case nodeHttp2().constants.NGHTTP2_REFUSED_STREAM:
      return new RpcStatusError(rpcStatus.unavailable, message)
    case nodeHttp2().constants.NGHTTP2_CANCEL:
      return new RpcStatusError(rpcStatus.cancelled, message)
    case nodeHttp2().constants.NGHTTP2_ENHANCE_YOUR_CALM:
      return new RpcStatusError(rpcStatus.resourceExhausted, message)
    default:
      return new RpcStatusError(rpcStatus.internal, message)
  }
}

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    // The percent-encoding is invalid, so return the text undecoded.
    return text
  }
}

/** Builds the trailers with which the server ends a call. */
export function toTrailers(outcome: CallOutcome): OutgoingHttpHeaders {
  if (outcome === 'ok') return okTrailers
  return { 'grpc-status': String(outcome.status), 'grpc-message': percentEncode(outcome.message) }
}

const okTrailers: OutgoingHttpHeaders = { 'grpc-status': '0' }

/**
 * Encodes a `grpc-message` value: UTF-8, percent-encoded except for printable ASCII. Spaces are encoded too, because
 * HTTP/2 forbids them at either end of a header value.
 */
function percentEncode(text: string): string {
  return text.replace(/[^!-$&-~]+/g, (run) =>
    Buffer.from(run)
      .toString('hex')
      .toUpperCase()
      .replace(/../g, (byte) => `%${byte}`),
  )
}
