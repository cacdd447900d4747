import type { ServerHttp2Session } from 'node:http2'
import type { Socket } from 'node:net'
import type { Clock, Timer } from '@stratakv/core'
import { nodeHttp2 } from './node-modules.ts'
import { connectionWindowBytes, streamWindowBytes } from './receive-windows.ts'
import type { IncomingCall } from './server-call.ts'

/**
 * Every connection is pinged at this interval and closed if the ping times out. Otherwise the connection of a client
 * that has vanished would stay open forever.
 */
const pingIntervalMs = 5000
const pingTimeoutMs = 3000

export interface ServerConnectionDeps {
  readonly clock: Clock
  /** Receives each call of the client. */
  readonly serve: (call: IncomingCall) => void
}

export interface ServerConnectionOptions {
  /** Maximum number of calls in flight. Further calls wait in the client (HTTP/2 SETTINGS_MAX_CONCURRENT_STREAMS). */
  readonly maxConcurrentStreams: number
}

/** The HTTP/2 side of one client's connection. It ends when its socket closes. */
export class ServerConnection {
  readonly #clock: Clock
  readonly #socket: Socket
  readonly #session: ServerHttp2Session
  #keepalive: Timer | undefined

  /** Takes over a socket from which nothing has been consumed. @param identity see `RpcCall.identity` */
  constructor(
    { clock, serve }: ServerConnectionDeps,
    { maxConcurrentStreams }: ServerConnectionOptions,
    socket: Socket,
    identity?: string,
  ) {
    this.#clock = clock
    this.#socket = socket

    const peer = `${socket.remoteAddress}:${socket.remotePort}`
    const session = nodeHttp2().performServerHandshake(socket, {
      settings: { maxConcurrentStreams, initialWindowSize: streamWindowBytes },
      // Disable Node's session memory limit, whose default of 10 MB would reject a single large response. Memory is
      // already bounded by the receive windows and by `UnreadResponses`.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
      // No limit, because gRPC sends error messages, which can be long, in headers.
      maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
    })
    session.setLocalWindowSize(connectionWindowBytes)
    this.#session = session

    session.on('stream', (stream, headers) => serve({ stream, headers, peer, identity }))
    // Ignore session errors: the socket closes too, and each call is notified through its own stream.
    session.on('error', () => {})
    socket.once('close', () => this.#keepalive?.cancel())
    this.#schedulePing()
  }

  /** Sends GOAWAY. Calls in flight continue. Resolves when the socket closes, after the last call. */
  goAway(): Promise<void> {
    this.#session.close()
    return new Promise((resolve) => this.#socket.once('close', () => resolve()))
  }

  #schedulePing(): void {
    this.#keepalive = this.#clock.after(pingIntervalMs, () => this.#ping())
  }

  #ping(): void {
    // Destroy the socket rather than the session, which would first wait for the client to read all pending data.
    this.#keepalive = this.#clock.after(pingTimeoutMs, () => this.#socket.destroy())
    // A destroyed session cannot be pinged, but may still be waiting for the client to read pending data. The timer
    // above then closes its socket.
    if (this.#session.destroyed) return
    this.#session.ping((error) => {
      if (error !== null) return
      this.#keepalive?.cancel()
      this.#schedulePing()
    })
  }
}
