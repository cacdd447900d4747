import { createServer, type Server as NetServer, type Socket } from 'node:net'
import type { Clock, Timer } from '@stratakv/core'
import { GrpcSetupError } from './grpc-setup-error.ts'
import type { ServerSecurity } from './server-security.ts'
import { createTlsAcceptor, type TlsAcceptor } from './tls-acceptor.ts'

/** The HTTP/2 connection preface (RFC 9113, section 3.4). No HTTP/1.1 method starts with the same 3 bytes. */
const http2Preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')
const sniffBytes = 3
/**
 * A connection is closed if its protocol cannot be detected within this time. HTTP and gRPC clients send data
 * immediately after connecting, without waiting for the server.
 */
const firstBytesTimeoutMs = 10_000
/** How soon a connection is closed after the CA of its certificate has been removed. */
const trustCheckIntervalMs = 2000

export interface SharedPortHandlers {
  /** Takes over a connection that speaks HTTP/2. Nothing has been consumed from it. */
  http2(socket: Socket): void
  /** Takes over any other connection. If omitted, such connections are closed immediately. */
  http1?: (socket: Socket) => void
}

export interface SharedPort {
  /** The bound port. If port 0 was requested, this is the port that the OS assigned. */
  readonly port: number
  /** Number of open connections, HTTP/1.1 and HTTP/2 together. */
  readonly connectionCount: number
  /** Returns the connection whose remote `address:port` is `clientAddress`. */
  connectionOf(clientAddress: string): Socket | undefined
  /** Serves a connection that the caller has accepted. */
  accept(socket: Socket): void
  /** Stops accepting connections. Open ones are kept. */
  stopListening(): Promise<void>
  /** Destroys all open connections and resolves when they have closed. */
  destroyConnections(): Promise<void>
}

export interface SharedPortOptions {
  readonly host: string
  /** 0 = any free port. `undefined` = none, so that connections come only from `accept`. */
  readonly port: number | undefined
  /**
   * Maximum open connections. At the limit, accepting a new connection closes the one whose client has sent the fewest
   * bytes; see {@link leastActive}.
   */
  readonly maxConnectionCount: number
}

export interface SharedPortDeps {
  readonly clock: Clock
  /** Enables TLS. Default: plaintext. */
  readonly security?: ServerSecurity | undefined
  /** If true, `http1` also receives connections from clients without an accepted certificate. */
  readonly http1AllowsUnauthenticated?: boolean | undefined
}

/**
 * Listens for HTTP/1.1 and gRPC on one port, because clients use the same `host:port` for both. The protocol is
 * detected from the first bytes of a connection, which are then put back into the socket's read buffer. TLS connections
 * are handled the same way after the handshake, because a client may omit ALPN.
 *
 * @throws GRPC_ADDRESS_IN_USE, GRPC_LISTEN
 */
export async function listenShared(
  { clock, security, http1AllowsUnauthenticated = false }: SharedPortDeps,
  { host, port, maxConnectionCount }: SharedPortOptions,
  handlers: SharedPortHandlers,
): Promise<SharedPort> {
  const sockets = new Set<Socket>()
  const dispatchByProtocol = (socket: Socket) => {
    // A client can disconnect at any time. Until the protocol handlers are attached, an error without this listener
    // would crash the process.
    socket.on('error', () => socket.destroy())
    detectProtocol(clock, socket, {
      ...handlers,
      http2(http2Socket) {
        if (tlsAcceptor?.authorizeGrpc(http2Socket) !== false) handlers.http2(http2Socket)
      },
    })
  }

  const servesHttp1 = handlers.http1 !== undefined
  const allowsUnauthenticated = servesHttp1 && http1AllowsUnauthenticated
  const tlsAcceptor: TlsAcceptor | undefined =
    security && createTlsAcceptor(security, { servesHttp1, allowsUnauthenticated }, dispatchByProtocol)

  const server = createServer({ noDelay: true }, (socket) => {
    if (sockets.size >= maxConnectionCount) leastActive(sockets)?.destroy()
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    if (tlsAcceptor === undefined) dispatchByProtocol(socket)
    else {
      socket.on('error', () => socket.destroy())
      tlsAcceptor.accept(socket)
    }
  })
  if (port !== undefined) await listen(server, host, port)

  let trustTimer: Timer | undefined
  const scheduleTrustCheck = () => {
    trustTimer = clock.after(trustCheckIntervalMs, () => {
      scheduleTrustCheck()
      void tlsAcceptor!.closeUntrusted()
    })
  }
  if (security?.requiresClientCertificate) scheduleTrustCheck()

  const address = server.address()
  const boundPort = typeof address === 'object' && address !== null ? address.port : 0
  return {
    port: boundPort,
    get connectionCount() {
      return sockets.size
    },
    connectionOf: (clientAddress) =>
      [...sockets].find(({ remoteAddress, remotePort }) => `${remoteAddress}:${remotePort}` === clientAddress),
    accept(socket) {
      // Such a socket may have emitted `close` already, for which `destroyConnections` would wait forever.
      if (!socket.destroyed) server.emit('connection', socket)
    },
    stopListening: () =>
      new Promise((resolve) => {
        // Not awaited: the `close` callback only runs once all open connections have ended.
        server.close()
        trustTimer?.cancel()
        resolve()
      }),
    async destroyConnections() {
      const closePromises = [...sockets].map(waitForClose)
      for (const socket of sockets) socket.destroy()
      await Promise.all(closePromises)
    },
  }
}

/**
 * Returns the connection whose client has sent the fewest bytes, or the oldest in a tie. Abandoned connections, whether
 * accidental or malicious, have sent almost nothing, so they are evicted before any active client.
 */
function leastActive(sockets: ReadonlySet<Socket>): Socket | undefined {
  let least: Socket | undefined
  for (const socket of sockets) if (least === undefined || socket.bytesRead < least.bytesRead) least = socket
  return least
}

function waitForClose(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()))
}

function detectProtocol(clock: Clock, socket: Socket, handlers: SharedPortHandlers): void {
  const timer = clock.after(firstBytesTimeoutMs, () => socket.destroy())
  socket.once('close', () => timer.cancel())
  let head: Buffer = Buffer.alloc(0)
  const onReadable = () => {
    const chunk: Buffer | null = socket.read()
    if (chunk !== null) head = Buffer.concat([head, chunk])
    if (head.length < sniffBytes && http2Preface.subarray(0, head.length).equals(head)) {
      // Too few bytes to detect the protocol, but it may be HTTP/2, so wait for more. Keep the bytes in `head`:
      // `unshift` would make the socket readable again immediately and starve the event loop.
      socket.once('readable', onReadable)
      return
    }
    socket.unshift(head)
    timer.cancel()
    const isHttp2 = head.subarray(0, sniffBytes).equals(http2Preface.subarray(0, sniffBytes))
    if (isHttp2) handlers.http2(socket)
    else if (handlers.http1 !== undefined) handlers.http1(socket)
    else socket.destroy()
  }
  socket.once('readable', onReadable)
}

function listen(server: NetServer, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (cause: NodeJS.ErrnoException) => {
      const address = `${host}:${port}`
      reject(
        cause.code === 'EADDRINUSE'
          ? new GrpcSetupError('GRPC_ADDRESS_IN_USE', `${address} is in use by another process`, { cause })
          : new GrpcSetupError('GRPC_LISTEN', `cannot listen on ${address}: ${cause.message}`, { cause }),
      )
    }
    server.once('error', fail)
    server.listen({ host, port }, () => {
      server.removeListener('error', fail)
      // Accepting a connection can fail for lack of file descriptors or memory. The client will retry.
      server.on('error', () => {})
      resolve()
    })
  })
}
