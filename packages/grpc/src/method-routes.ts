import type { IncomingHttpHeaders } from 'node:http2'
import { type MethodBinding, type RpcStatusCode, RpcStatusError, rpcStatus } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { decompressorFor } from './message-compression.ts'
import { type IncomingCall, parseTimeout, type ServerContext } from './server-call.ts'
import { respondWithStatus } from './server-response.ts'
import { ServerStream } from './server-stream.ts'
import { ServerUnary } from './server-unary.ts'

type Route = (call: IncomingCall) => void

/** Routes each call to its method handler. Rejects non-gRPC requests and unknown methods. */
export function createMethodRouter(methods: readonly MethodBinding[], context: ServerContext): Route {
  const routes = new Map<string | undefined, Route>()
  for (const binding of methods) {
    const { path } = binding.method
    assert(!routes.has(path), `${path} is bound twice`)
    routes.set(path, createRoute(binding, context))
  }
  return (call) => {
    const { stream, headers } = call
    // Without an 'error' listener, a stream error would crash the process. The error itself can be ignored, because a
    // 'close' event always follows and the call handles that event.
    stream.on('error', () => {})
    // A client may reset a stream right after opening it, and such a stream accepts no response.
    if (stream.closed || stream.destroyed) return
    const route = routes.get(headers[':path'])
    const rejection = checkHeaders(headers, route !== undefined)
    if (rejection === undefined) return route!(call)
    const [httpStatus, status, message] = rejection
    respondWithStatus(stream, new RpcStatusError(status, message), httpStatus)
  }
}

function createRoute(binding: MethodBinding, context: ServerContext): Route {
  const { method, style } = binding
  assert(
    (style === 'unary') === (method.kind === 'unary'),
    `${method.path} is a ${method.kind} method, but has a ${style} handler`,
  )
  if (binding.style === 'unary') return (call) => new ServerUnary(call, method, binding.handle, context).begin()
  return (call) => new ServerStream(call, method, binding.handle, context).begin()
}

function isGrpc(contentType: string | undefined): boolean {
  return contentType === 'application/grpc' || /^application\/grpc[+;]/.test(contentType ?? '')
}

/** Returns how to reject a call, if at all. The statuses and the order of the checks are those of grpc-go. */
function checkHeaders(
  headers: IncomingHttpHeaders,
  isKnownMethod: boolean,
): readonly [httpStatus: number, status: RpcStatusCode, message: string] | undefined {
  const { ':method': method, 'content-type': type, 'grpc-timeout': timeout, 'grpc-encoding': encoding } = headers
  const timeoutMs = timeout === undefined ? Number.POSITIVE_INFINITY : parseTimeout(String(timeout))
  if (!isGrpc(type)) return [415, rpcStatus.invalidArgument, `invalid content-type: ${type}`]
  if (timeoutMs === undefined) return [400, rpcStatus.internal, `invalid grpc-timeout: ${timeout}`]
  if (method !== 'POST') return [405, rpcStatus.internal, `invalid HTTP method: ${method}`]
  if (timeoutMs === 0) return [200, rpcStatus.deadlineExceeded, 'the deadline has already passed']
  if (!isKnownMethod) return [200, rpcStatus.unimplemented, `unknown method ${headers[':path']}`]
  if (decompressorFor(encoding as string | undefined) === undefined)
    return [200, rpcStatus.unimplemented, `unsupported grpc-encoding: ${encoding}`]
  return undefined
}
