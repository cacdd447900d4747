/**
 * The gRPC client. It implements the `Rpc` interface of `@stratakv/core`, which calls stores and PD by `host:port`.
 * Importing it does not load the gRPC server.
 *
 * @packageDocumentation
 * @example
 * const rpc = grpcRpc({ clock: systemClock(), random: systemRandom() })
 * const response = await rpc.unary('127.0.0.1:20160', tikvMethods.rawGet, request, { timeoutMs: 1000 })
 * await rpc.close()
 */
import type { Socket } from 'node:net'
import {
  type ChannelSecurityOptions,
  type Clock,
  ClosedError,
  type MaybePromise,
  type MethodDefinition,
  type Random,
  type Rpc,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  type RpcSupports,
  rpcStatus,
} from '@stratakv/core'
import { is, withDefaults } from '@stratakv/core/internal'
import type { ChannelCall, ChannelContext } from './channel-call.ts'
import { ChannelConnection, type ConnectionDeps } from './channel-connection.ts'
import { validChannelSecurity } from './channel-security.ts'
import { ChannelStream } from './channel-stream.ts'
import { ChannelUnary } from './channel-unary.ts'

export { validChannelSecurity } from './channel-security.ts'

export interface GrpcRpcDeps {
  readonly clock: Clock
  readonly random: Random
  /** Opens the connections, whatever their address. Default: TCP. @internal */
  readonly openSocket?: (() => Promise<Socket>) | undefined
}

/** The timeouts, limits and TLS settings of gRPC connections. */
export interface GrpcRpcOptions {
  /**
   * Connections per address, 1 to 1024, used round-robin. Default: 1, because the event loop becomes the bottleneck
   * before a single connection does.
   */
  readonly connectionsPerAddress?: number
  /**
   * Maximum response size. A larger one fails its call with RESOURCE_EXHAUSTED. Default: 512 MiB, because a scan
   * can return a whole region.
   */
  readonly maxMessageBytes?: number
  /** Connection timeout, including the TLS handshake. Default: 5 s. */
  readonly connectTimeoutMs?: number
  /** A connection is pinged after being idle for this long. Default: 10 s, as in client-go. */
  readonly keepaliveIntervalMs?: number
  /** Ping timeout, after which the connection is closed and its calls fail with UNAVAILABLE. Default: 3 s. */
  readonly keepaliveTimeoutMs?: number
  /**
   * Backoff after the first failed connection attempt; it grows by a factor of 1.6. Calls during the backoff fail
   * immediately. Default: 100 ms.
   */
  readonly minReconnectDelayMs?: number
  /** Maximum reconnect backoff. Default: 3 s, because a restarted store is back within seconds. */
  readonly maxReconnectDelayMs?: number
  /** Enables TLS for all connections. Default: plaintext. */
  readonly security?: ChannelSecurityOptions
}

/** Validates optional {@link GrpcRpcOptions}, for `checkArgument` of `@stratakv/core`. */
export const validGrpcRpcOptions = is.options<GrpcRpcOptions>({
  connectionsPerAddress: is.integer(1, 1024),
  maxMessageBytes: is.integer(1),
  connectTimeoutMs: is.number(1),
  keepaliveIntervalMs: is.number(1),
  keepaliveTimeoutMs: is.number(1),
  minReconnectDelayMs: is.number(0),
  maxReconnectDelayMs: is.number(0),
  security: validChannelSecurity,
})

const defaults: Required<Omit<GrpcRpcOptions, 'security'>> = {
  connectionsPerAddress: 1,
  maxMessageBytes: 512 * 1024 ** 2,
  connectTimeoutMs: 5000,
  keepaliveIntervalMs: 10_000,
  keepaliveTimeoutMs: 3000,
  minReconnectDelayMs: 100,
  maxReconnectDelayMs: 3000,
}

/** Creates an `Rpc` over gRPC. Connections are opened lazily and kept until `close`. */
export function grpcRpc(deps: GrpcRpcDeps, options: GrpcRpcOptions = {}): Rpc {
  return new GrpcRpc(deps, withDefaults(defaults, options))
}

/** The connections to one address. */
interface ConnectionPool {
  readonly connections: readonly ChannelConnection[]
  lastUsedIndex: number
}

class GrpcRpc implements Rpc {
  readonly supports: RpcSupports = { prefersBatching: true }
  readonly #deps: ConnectionDeps
  readonly #options: Required<Omit<GrpcRpcOptions, 'security'>>
  readonly #poolsByAddress = new Map<string, ConnectionPool>()
  readonly #context: ChannelContext
  #isClosed = false

  constructor(deps: GrpcRpcDeps, options: Required<Omit<GrpcRpcOptions, 'security'>> & GrpcRpcOptions) {
    this.#deps = { ...deps, security: options.security && { ...options.security } }
    this.#options = options
    this.#context = {
      clock: deps.clock,
      maxMessageBytes: options.maxMessageBytes,
      activeCalls: new Set<ChannelCall<never, unknown>>(),
    }
  }

  unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options?: RpcCallOptions,
  ): MaybePromise<Res> {
    const connection = this.#connectionTo(address)
    return new Promise((resolve, reject) => {
      const call = new ChannelUnary(method, this.#context, options, request, resolve, reject)
      if (call.begin()) connection.acquire(call, options)
    })
  }

  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res> {
    const connection = this.#connectionTo(address)
    const call = new ChannelStream(method, this.#context, options)
    if (call.begin()) connection.acquire(call, options)
    return call
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const call of [...this.#context.activeCalls]) {
      call.abort(new RpcStatusError(rpcStatus.cancelled, 'the channel was closed'))
    }
    for (const { connections } of this.#poolsByAddress.values())
      for (const connection of connections) connection.close()
    this.#poolsByAddress.clear()
  }

  #connectionTo(address: string): ChannelConnection {
    if (this.#isClosed) throw new ClosedError('gRPC channel')
    let pool = this.#poolsByAddress.get(address)
    if (pool === undefined) {
      const open = () => new ChannelConnection(this.#deps, this.#options, address)
      pool = { connections: Array.from({ length: this.#options.connectionsPerAddress }, open), lastUsedIndex: 0 }
      this.#poolsByAddress.set(address, pool)
    }
    pool.lastUsedIndex = (pool.lastUsedIndex + 1) % pool.connections.length
    return pool.connections[pool.lastUsedIndex]!
  }
}
