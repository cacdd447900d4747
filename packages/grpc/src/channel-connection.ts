import { lookup } from 'node:dns/promises'
import type { ClientHttp2Session } from 'node:http2'
import { connect as connectTcp, isIP, type Socket } from 'node:net'
import {
  type ChannelSecurityOptions,
  type Clock,
  type Instant,
  type Random,
  type RpcCallOptions,
  RpcStatusError,
  randomFraction,
  rpcStatus,
  type Timer,
} from '@stratakv/core'
import { inBackground, setImmediate } from '@stratakv/core/internal'
import { tlsConnectOptions } from './channel-security.ts'
import { nodeHttp2, nodeTls } from './node-modules.ts'
import { onSessionDestroyed } from './on-session-destroyed.ts'
import { connectionWindowBytes, streamWindowBytes } from './receive-windows.ts'
import { watchShutdown } from './shutdown.ts'

/** Multiplier of the exponential reconnect backoff. */
const backoffFactor = 1.6
/** How many more connections may be opened for streaming calls. */
const maxOverflowCount = 64

export interface ConnectionDeps {
  readonly clock: Clock
  readonly random: Random
  readonly security: ChannelSecurityOptions | undefined
  readonly openSocket?: (() => Promise<Socket>) | undefined
  /** Resolves a host name again while it is connected. Default: the system's resolver. */
  readonly resolve?: (host: string) => Promise<readonly { readonly address: string }[]>
}

export interface ConnectionOptions {
  readonly connectTimeoutMs: number
  readonly keepaliveIntervalMs: number
  readonly keepaliveTimeoutMs: number
  readonly minReconnectDelayMs: number
  readonly maxReconnectDelayMs: number
}

/** Receives either a session to send on or the connection error. */
export interface SessionWaiter {
  /** Only a streaming call has this. It calls `release` once the call has finished, or at once if it has. */
  holdStream?(release: () => void): void
  onSession(session: ClientHttp2Session): void
  onConnectError(error: RpcStatusError): void
}

/**
 * One connection to one address. It connects lazily, sends keepalive pings, and reconnects with exponential backoff.
 *
 * A server limits the concurrent calls of a connection, and Node queues further ones. Streaming calls may never end, so they
 * get only half of that limit, and beyond it use an overflow connection. That one is also filled only by half, because a Node server
 * counts a canceled stream until it has processed all received bytes, and resets a stream that replaces it if that exceeds the limit.
 */
export class ChannelConnection {
  readonly #deps: ConnectionDeps
  readonly #options: ConnectionOptions
  readonly #address: string
  #session: ClientHttp2Session | undefined
  #connecting: { readonly socket: Socket | undefined; readonly waiters: SessionWaiter[]; timer: Timer } | undefined
  #retryAt: Instant = 0
  #failureCount = 0
  #lastFailure: unknown
  #keepalive: Timer | undefined
  #isResolving = false
  #isClosed = false
  #streamCount = 0
  #overflow: ChannelConnection | undefined
  /** 0 unless this is an overflow connection. */
  readonly #depth: number

  constructor(deps: ConnectionDeps, options: ConnectionOptions, address: string, depth = 0) {
    this.#depth = depth
    this.#deps = deps
    this.#options = options
    this.#address = address
  }

  /**
   * Passes the session to `waiter`, immediately or once connected. During the reconnect backoff, `waiter` fails
   * immediately unless `skipBackoff` is set.
   */
  acquire(waiter: SessionWaiter, { skipBackoff = false }: Pick<RpcCallOptions, 'skipBackoff'> = {}): void {
    if (this.#session !== undefined) this.#assign(waiter, this.#session)
    else if (this.#connecting !== undefined) this.#connecting.waiters.push(waiter)
    else if (!skipBackoff && this.#deps.clock.now() < this.#retryAt) waiter.onConnectError(this.#connectError())
    else inBackground(() => this.#connect(waiter))
  }

  close(): void {
    this.#isClosed = true
    this.#keepalive?.cancel()
    this.#connecting?.socket?.destroy()
    this.#session?.destroy()
    this.#overflow?.close()
  }

  #assign(waiter: SessionWaiter, session: ClientHttp2Session): void {
    if (waiter.holdStream === undefined) {
      waiter.onSession(session)
      return
    }
    const limit = session.remoteSettings.maxConcurrentStreams ?? Number.POSITIVE_INFINITY
    if (this.#streamCount < (this.#depth === 0 ? Math.floor(limit / 2) : Math.ceil(limit / 2))) {
      this.#streamCount++
      waiter.holdStream(() => this.#streamCount--)
      waiter.onSession(session)
    } else if (this.#depth < maxOverflowCount) {
      this.#overflow ??= new ChannelConnection(this.#deps, this.#options, this.#address, this.#depth + 1)
      this.#overflow.acquire(waiter)
    } else {
      const message = `too many open streams: ${this.#address} allows ${limit} calls on each of ${maxOverflowCount} connections, and streams get half`
      waiter.onConnectError(new RpcStatusError(rpcStatus.resourceExhausted, message, { isUnsent: true }))
    }
  }

  #connectError(): RpcStatusError {
    const { code, message } = (this.#lastFailure ?? {}) as { code?: string; message?: string }
    const detail = code === 'ECONNREFUSED' ? 'connection refused' : message || code
    return new RpcStatusError(
      rpcStatus.unavailable,
      `cannot connect to ${this.#address}${detail ? `: ${detail}` : ''}`,
      { cause: this.#lastFailure, isUnsent: true },
    )
  }

  async #connect(waiter: SessionWaiter): Promise<void> {
    const timer = this.#deps.clock.after(this.#options.connectTimeoutMs, () => {
      fail(
        new RpcStatusError(
          rpcStatus.deadlineExceeded,
          `connection timed out after ${this.#options.connectTimeoutMs} ms`,
        ),
      )
    })
    const attempt = { socket: undefined as Socket | undefined, waiters: [waiter], timer }
    this.#connecting = attempt

    const fail = (error: unknown) => {
      if (this.#connecting !== attempt) return
      this.#connecting = undefined
      timer.cancel()
      attempt.socket?.destroy()

      const { minReconnectDelayMs, maxReconnectDelayMs } = this.#options
      const waitMs = Math.min(maxReconnectDelayMs, minReconnectDelayMs * backoffFactor ** this.#failureCount)
      this.#failureCount++
      this.#lastFailure = error
      // Shorten the wait by a random jitter of up to 20%, so that the clients of a restarted store do not all
      // reconnect at once.
      this.#retryAt = this.#deps.clock.now() + waitMs * (0.8 + randomFraction(this.#deps.random) / 5)
      for (const each of attempt.waiters) each.onConnectError(this.#connectError())
    }

    let url: URL
    try {
      // Some addresses come from PD rather than from the user, so a malformed address must fail the same way as an
      // unreachable one.
      url = new URL(`${this.#deps.security === undefined ? 'http' : 'https'}://${this.#address}`)
      attempt.socket = await (this.#deps.openSocket?.() ?? this.#openSocket())
    } catch (error) {
      fail(error)
      return
    }
    if (this.#connecting !== attempt || this.#isClosed) {
      attempt.socket.destroy()
      fail(undefined)
      return
    }

    const { socket } = attempt
    if (this.#deps.clock.keepAlive !== undefined) socket.unref()
    const session = nodeHttp2().connect(url, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: streamWindowBytes },
      // Disable Node's session memory limit, whose default of 10 MB would reject a single large message. Memory is
      // already bounded by the receive windows and by the callers that write to the streams.
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
    })
    onSessionDestroyed(session, (error) => {
      const wasInUse = this.#session === session
      detachSession()
      // Not at once, because Node may be in the middle of a read from the socket.
      if (wasInUse && error) setImmediate(() => socket.destroy())
    })
    watchShutdown(session)

    let failure: unknown
    session.on('error', (error) => {
      failure = error
    })
    // The connection is only established once the server's settings arrive. Until then the server may still reject our
    // certificate, even though our side of the handshake is complete.
    session.once('remoteSettings', () => {
      if (this.#connecting !== attempt) return
      this.#connecting = undefined
      timer.cancel()
      this.#failureCount = 0
      session.setLocalWindowSize(connectionWindowBytes)
      this.#session = session
      this.#keepAlive(session, socket)
      // The session's listeners keep `attempt` alive, which must not retain the first calls.
      for (const each of attempt.waiters.splice(0)) this.#assign(each, session)
    })

    const detachSession = () => {
      if (this.#session !== session) return
      this.#session = undefined
      this.#keepalive?.cancel()
    }
    session.on('goaway', detachSession)
    // Report the socket's own error, such as the TLS alert that rejects our certificate after the handshake.
    socket.on('error', (error) => {
      detachSession()
      session.destroy()
      fail(error)
    })
    session.on('close', () => {
      detachSession()
      const hint = this.#deps.security === undefined ? '; the server may require TLS' : ''
      fail(
        failure ??
          new RpcStatusError(rpcStatus.unavailable, `the connection was closed before it could be used${hint}`),
      )
    })
  }

  async #openSocket(): Promise<Socket> {
    const { security } = this.#deps
    const { host, port } = splitAddress(this.#address)
    if (security === undefined) return connectTcp({ host, port, noDelay: true })
    const options = await tlsConnectOptions(security, host)
    const socket = nodeTls().connect({ host, port, ALPNProtocols: ['h2'], ...options })
    socket.setNoDelay(true)
    return socket
  }

  /**
   * Destroys the connection if its host name now stands for other IP addresses. Containers return under the same name
   * with a new address, and DNS caches lag behind. The old address may then belong to another node, which responds to
   * pings, so nothing else would ever close a connection to that wrong node.
   */
  async #closeIfMoved(session: ClientHttp2Session, { remoteAddress }: Socket): Promise<void> {
    const { host } = splitAddress(this.#address)
    if (isIP(host) !== 0 || this.#deps.openSocket !== undefined || this.#isResolving) return
    const { resolve = (name: string) => lookup(name, { all: true }) } = this.#deps
    this.#isResolving = true
    // A DNS outage must not close connections that work.
    const found = await resolve(host).catch(() => [])
    this.#isResolving = false
    if (found.length > 0 && found.every(({ address }) => address !== remoteAddress))
      session.destroy(new RpcStatusError(rpcStatus.unavailable, `${host} no longer resolves to ${remoteAddress}`))
  }

  /**
   * Pings an idle connection and destroys it if the ping times out, because a server that crashed or is partitioned
   * away does not close its connections.
   */
  #keepAlive(session: ClientHttp2Session, socket: Socket): void {
    const { clock } = this.#deps
    const { keepaliveIntervalMs, keepaliveTimeoutMs } = this.#options
    let bytesRead = socket.bytesRead
    const check = () => {
      // On a busy event loop, this check can run after the session is destroyed but before its `close` event. Calling
      // `ping` would then throw.
      if (session.destroyed) return

      void this.#closeIfMoved(session, socket)
      if (socket.bytesRead !== bytesRead) {
        bytesRead = socket.bytesRead
        this.#keepalive = clock.after(keepaliveIntervalMs, check)
        return
      }

      this.#keepalive = clock.after(keepaliveTimeoutMs, () => {
        session.destroy(new RpcStatusError(rpcStatus.unavailable, `keepalive ping to ${this.#address} timed out`))
      })
      session.ping(() => {
        if (this.#session !== session) return
        this.#keepalive?.cancel()
        bytesRead = socket.bytesRead
        this.#keepalive = clock.after(keepaliveIntervalMs, check)
      })
    }

    this.#keepalive = clock.after(keepaliveIntervalMs, check)
  }
}

/** Splits `host:port`. The host may be an IPv6 address in brackets. */
function splitAddress(address: string): { host: string; port: number } {
  const colonIndex = address.lastIndexOf(':')
  return { host: address.slice(0, colonIndex).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(colonIndex + 1)) }
}
