import { createServer, type Server as NetServer, type Socket } from 'node:net'
import type { Clock } from '@stratakv/core'
import { AddressInUseError, ListenError } from './errors.ts'
import { type SecurePort, securePort } from './secure-port.ts'
import type { ServerSecurity } from './server-security.ts'

/** The first bytes of every HTTP/2 connection (RFC 9113, section 3.4). Its first 3 bytes occur in no HTTP/1.1 method. */
const http2Preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')
const sniffBytes = 3
/** A connection that has not sent enough by then to tell its protocol is closed: every client speaks first, and at once. */
const firstBytesTimeoutMs = 10_000

export interface SharedPortHandlers {
  /** Takes over a connection that speaks HTTP/2. Nothing has been consumed from it. */
  http2(socket: Socket): void
  /** Takes over any other connection. Absent: such connections are closed at once. */
  http1?: (socket: Socket) => void
}

export interface SharedPort {
  /** The port in use, which matters when 0 was asked for. */
  readonly port: number
  /** Connections that are open now, of either kind. */
  readonly connectionCount: number
  /** The connection whose client has this `address:port`. */
  connectionOf(peer: string): Socket | undefined
  /** Stops accepting. Open connections stay. */
  stopListening(): Promise<void>
  /** Breaks every connection that is still open; resolves when they are gone. */
  destroyConnections(): Promise<void>
}

export interface SharedPortOptions {
  readonly host: string
  /** 0 = any free port. */
  readonly port: number
  /** Most open connections. A further one replaces the connection that has sent the least: see {@link leastHeard}. */
  readonly maxConnectionCount: number
}

export interface SharedPortDeps {
  readonly clock: Clock
  /** Encrypts every connection. Absent: cleartext. */
  readonly security?: ServerSecurity | undefined
  /** True: `http1` also gets connections of clients without an accepted certificate. */
  readonly http1AdmitsStrangers?: boolean | undefined
}

/**
 * Listens on one port for HTTP/1.1 and gRPC, because clients derive both from the same `host:port`. The first bytes of a connection tell
 * the protocol, and are then put back. This holds within TLS too, where a client may leave out which protocol it speaks (ALPN).
 *
 * @throws AddressInUseError, ListenError
 */
export async function listenShared(
  { clock, security, http1AdmitsStrangers = false }: SharedPortDeps,
  { host, port, maxConnectionCount }: SharedPortOptions,
  handlers: SharedPortHandlers,
): Promise<SharedPort> {
  const sockets = new Set<Socket>()
  const sniffed = (socket: Socket) => {
    // A client may vanish at any moment. The protocol handlers report what matters. Until they are attached, an
    // error without this listener would end the process.
    socket.on('error', () => socket.destroy())
    sniff(clock, socket, {
      ...handlers,
      http2(admitted) {
        if (secure?.admitsGrpc(admitted) !== false) handlers.http2(admitted)
      },
    })
  }
  const servesHttp1 = handlers.http1 !== undefined
  const admitsStrangers = servesHttp1 && http1AdmitsStrangers
  const secure: SecurePort | undefined = security && securePort(security, { servesHttp1, admitsStrangers }, sniffed)
  const server = createServer({ noDelay: true }, (socket) => {
    if (sockets.size >= maxConnectionCount) leastHeard(sockets)?.destroy()
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    if (secure === undefined) sniffed(socket)
    else {
      socket.on('error', () => socket.destroy())
      secure.accept(socket)
    }
  })
  await listen(server, host, port)
  const address = server.address()
  const boundPort = typeof address === 'object' && address !== null ? address.port : port
  return {
    port: boundPort,
    get connectionCount() {
      return sockets.size
    },
    connectionOf: (peer) =>
      [...sockets].find(({ remoteAddress, remotePort }) => `${remoteAddress}:${remotePort}` === peer),
    stopListening: () =>
      new Promise((resolve) => {
        // Not awaited: the callback of `close` comes only when all open connections have ended.
        server.close()
        resolve()
      }),
    async destroyConnections() {
      const gone = [...sockets].map(closed)
      for (const socket of sockets) socket.destroy()
      await Promise.all(gone)
    },
  }
}

/**
 * The connection that has sent the fewest bytes; the oldest of several. Connections that were opened and left, by mistake or on purpose,
 * have sent next to nothing, so they are closed before any client that is at work.
 */
function leastHeard(sockets: ReadonlySet<Socket>): Socket | undefined {
  let least: Socket | undefined
  for (const socket of sockets) if (least === undefined || socket.bytesRead < least.bytesRead) least = socket
  return least
}

function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()))
}

function sniff(clock: Clock, socket: Socket, handlers: SharedPortHandlers): void {
  const timer = clock.after(firstBytesTimeoutMs, () => socket.destroy())
  socket.once('close', () => timer.cancel())
  let head: Buffer = Buffer.alloc(0)
  const decide = () => {
    const chunk: Buffer | null = socket.read()
    if (chunk !== null) head = Buffer.concat([head, chunk])
    if (head.length < sniffBytes && http2Preface.subarray(0, head.length).equals(head)) {
      // Too few bytes to tell the protocol, but it may be HTTP/2: wait for more. The bytes are kept here meanwhile. Put back, they would
      // make the socket readable again at once, and nothing else would ever run.
      socket.once('readable', decide)
      return
    }
    socket.unshift(head)
    timer.cancel()
    const isHttp2 = head.subarray(0, sniffBytes).equals(http2Preface.subarray(0, sniffBytes))
    if (isHttp2) handlers.http2(socket)
    else if (handlers.http1 !== undefined) handlers.http1(socket)
    else socket.destroy()
  }
  socket.once('readable', decide)
}

function listen(server: NetServer, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (cause: NodeJS.ErrnoException) => {
      const address = `${host}:${port}`
      reject(
        cause.code === 'EADDRINUSE'
          ? new AddressInUseError(address, { cause })
          : new ListenError(address, cause.message, { cause }),
      )
    }
    server.once('error', fail)
    server.listen({ host, port }, () => {
      server.removeListener('error', fail)
      // A connection could not be accepted, for want of file descriptors or memory. Its client will try again.
      server.on('error', () => {})
      resolve()
    })
  })
}
