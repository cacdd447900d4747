import type { RequestListener } from 'node:http'
import type { Socket } from 'node:net'
import { type Clock, type MemoryUsage, type MethodBinding, MiB, type RpcStatusError } from '@stratakv/core'
import { ByteQuota, setImmediate } from '@stratakv/core/internal'
import { ActiveCalls } from './active-calls.ts'
import { CallScheduler } from './call-scheduler.ts'
import { createMethodRouter } from './method-routes.ts'
import { nodeHttp } from './node-modules.ts'
import { defaultMaxRequestMemoryBytes, RequestMemory } from './request-memory.ts'
import type { UnexpectedErrorHandler } from './server-call.ts'
import { ServerConnection } from './server-connection.ts'
import type { ServerSecurity } from './server-security.ts'
import { listenShared } from './shared-port.ts'
import { closeStuckReaders } from './stuck-readers.ts'
import { UnreadResponses, type UnreadResponsesOptions } from './unread-responses.ts'

export interface RpcServerDeps {
  readonly clock: Clock
  readonly methods: readonly MethodBinding[]
  /** Serves HTTP/1.1 on the same port. If omitted, such connections are closed immediately. */
  readonly http1?: RequestListener
  /** Enables TLS for both protocols. Default: plaintext. */
  readonly security?: ServerSecurity | undefined
  /**
   * If true and `security` requires client certificates, `http1` also receives requests from clients without one and
   * must authorize them itself; see `ServerSecurity.commonNames`. gRPC always requires a certificate. Default: false,
   * which rejects such clients during the handshake.
   */
  readonly http1AllowsUnauthenticated?: boolean | undefined
  /** Called when a handler throws anything but RpcStatusError, which is a bug. The caller gets INTERNAL. */
  readonly onUnexpectedError: UnexpectedErrorHandler
  /** Called with the status of each call that the server ends with an error. Must not throw. */
  readonly onCallFailed?: (error: RpcStatusError) => void
}

export interface RpcServerOptions {
  readonly host: string
  /** 0 = any free port. `undefined` = none, so that connections come only from `accept`. */
  readonly port: number | undefined
  /** A larger request is rejected with RESOURCE_EXHAUSTED before it is decoded. */
  readonly maxReceiveBytes: number
  /**
   * Memory limit for the requests of all connections, in bytes. It covers buffered, decompressed and decoded request
   * data. Under memory pressure, the largest requests are rejected with UNAVAILABLE. Default: just enough for the
   * largest request that is allowed.
   */
  readonly maxRequestMemoryBytes?: number
  /**
   * Maximum number of calls in flight per connection. Further calls wait in the client (HTTP/2
   * SETTINGS_MAX_CONCURRENT_STREAMS).
   */
  readonly maxConcurrentStreams: number
  /**
   * Maximum open connections. At the limit, a new connection evicts the one whose client has sent the fewest bytes.
   * Default: unlimited.
   */
  readonly maxConnectionCount?: number
  /**
   * Limits on responses that clients have not read yet. Above a limit, the connection's unary calls wait
   * and its streams get backpressure. Default: 256 MiB in total, 64 MiB per connection.
   */
  readonly unreadResponses?: UnreadResponsesOptions
}

export interface RpcServer {
  readonly port: number
  readonly connectionCount: number
  /** Estimated memory of the requests in flight, in bytes. */
  readonly requestBytes: number
  /** Bytes of responses that clients have not read yet. */
  readonly unreadResponseBytes: number
  /** `requestBytes` and `unreadResponseBytes` as memory owners, the latter by connection. */
  memoryUsage(): MemoryUsage[]
  /** Serves a connection that the caller has accepted. Its `remoteAddress` and `remotePort` must be unique. */
  accept(socket: Socket): void
  /**
   * Stops accepting connections and sends GOAWAY. Once no request is in flight, streams end with UNAVAILABLE and
   * connections close. Connections that are still open after `graceMs` are destroyed. Idempotent.
   */
  close(graceMs: number): Promise<void>
}

const maxUnreadBytes = MiB(256)
const maxUnreadConnectionBytes = MiB(64)

/**
 * Idle timeout of an HTTP/1.1 connection during a request or response. It is long enough to collect a one-minute
 * profile, during which no response bytes are sent.
 */
const http1IdleMs = 90_000

/**
 * Serves gRPC methods and HTTP/1.1 on one port.
 *
 * @throws GRPC_ADDRESS_IN_USE, GRPC_LISTEN
 */
export async function startRpcServer(deps: RpcServerDeps, options: RpcServerOptions): Promise<RpcServer> {
  const unreadResponses = new UnreadResponses(
    options.unreadResponses ?? { total: new ByteQuota(maxUnreadBytes), maxConnectionBytes: maxUnreadConnectionBytes },
  )
  const { clock, http1: onHttp1, onUnexpectedError: reportUnexpectedError } = deps
  const scheduler = new CallScheduler((run) => void setImmediate(run))
  const { maxReceiveBytes } = options
  const activeCalls = new ActiveCalls()
  const requestMemory = new RequestMemory(
    clock,
    options.maxRequestMemoryBytes ?? defaultMaxRequestMemoryBytes(maxReceiveBytes),
  )
  const serve = createMethodRouter(deps.methods, {
    clock,
    activeCalls,
    scheduler,
    unreadResponses,
    requestMemory,
    maxReceiveBytes,
    reportUnexpectedError,
    onCallFailed: deps.onCallFailed,
  })

  const connections = new Set<ServerConnection>()
  let closing: Promise<void> | undefined

  const http1 = nodeHttp().createServer(onHttp1)
  http1.on('request', (_request, response) => {
    activeCalls.begin()
    response.once('close', activeCalls.end)
  })
  // Node enforces request timeouts only for an HTTP server that has its own listening socket. This server is handed
  // its connections instead, so it needs a socket timeout.
  http1.timeout = http1IdleMs

  const listenOptions = { ...options, maxConnectionCount: options.maxConnectionCount ?? Number.POSITIVE_INFINITY }
  const listener = await listenShared(deps, listenOptions, {
    http2(socket) {
      if (closing !== undefined) {
        socket.destroy()
        return
      }
      const connection = new ServerConnection({ clock, serve }, options, socket, deps.security?.identity(socket))
      connections.add(connection)
      socket.once('close', () => connections.delete(connection))
    },
    ...(onHttp1 && { http1: (socket: Socket) => void http1.emit('connection', socket) }),
  })
  const stopStuckReaderChecks = closeStuckReaders(clock, unreadResponses, listener)

  const close = async (graceMs: number) => {
    stopStuckReaderChecks()
    await listener.stopListening()
    const drained =
      graceMs > 0 ? [...[...connections].map((connection) => connection.goAway()), activeCalls.drain()] : []
    await withTimeout(clock, graceMs, Promise.all(drained))
    await listener.destroyConnections()
    http1.close()
  }

  return {
    port: listener.port,
    accept: (socket) => void (closing === undefined ? listener.accept(socket) : socket.destroy()),
    get connectionCount() {
      return listener.connectionCount
    },
    get requestBytes() {
      return requestMemory.usedBytes
    },
    get unreadResponseBytes() {
      return unreadResponses.totalBytes
    },
    memoryUsage: () => [
      { owner: 'grpc-requests', space: 'js', bytes: requestMemory.usedBytes },
      { owner: 'grpc-responses', space: 'js', bytes: unreadResponses.totalBytes, holders: unreadResponses.holders },
    ],
    close(graceMs) {
      closing ??= close(graceMs)
      return closing
    },
  }
}

/** Resolves when `work` resolves or after `timeoutMs`, whichever comes first. */
function withTimeout(clock: Clock, timeoutMs: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.after(timeoutMs, resolve)
    work.then(() => {
      timer.cancel()
      resolve()
    })
  })
}
