import { type MethodBinding, RpcStatusError, rpcStatus } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { toTrailers } from './call-status.ts'
import type { IncomingCall, ServerContext } from './server-call.ts'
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
    if (headers[':method'] !== 'POST') stream.respond({ ':status': 405 }, { endStream: true })
    else if (!isGrpc(headers['content-type'])) stream.respond({ ':status': 415 }, { endStream: true })
    else (routes.get(headers[':path']) ?? rejectUnknownMethod)(call)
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

function rejectUnknownMethod({ stream, headers }: IncomingCall): void {
  const error = new RpcStatusError(rpcStatus.unimplemented, `unknown method ${headers[':path']}`)
  stream.respond({ ':status': 200, 'content-type': 'application/grpc', ...toTrailers(error) }, { endStream: true })
}
