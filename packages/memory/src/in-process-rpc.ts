import {
  type Clock,
  ClosedError,
  isPromise,
  type MaybePromise,
  type MethodBinding,
  type MethodDefinition,
  type Rpc,
  type RpcCall,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  type RpcSupports,
  rpcStatus,
  StrataError,
  type Timer,
} from '@stratakv/core'
import { assert, checkArgument, inBackground, is } from '@stratakv/core/internal'
import {
  CallSignal,
  cancelledByCaller,
  deadlineExceeded,
  InProcessStream,
  metadataOf,
  type StreamHost,
  toStatusError,
} from './in-process-stream.ts'

/** Another in-process server already uses the address. */
export class InProcessAddressInUseError extends StrataError {
  readonly code = 'MEMORY_IN_PROCESS_ADDRESS_IN_USE'
  readonly address: string
  constructor(address: string) {
    super(`in-process address ${address} is already in use`)
    this.address = address
  }
}

/** An in-flight call that can be terminated. */
interface InFlightCall {
  terminate(error: RpcStatusError): void
}

/** A set of methods that is served under one address. */
export interface InProcessServer {
  readonly address: string
  /** Number of in-flight calls. */
  readonly runningCount: number
  /** Releases the address and fails in-flight calls with UNAVAILABLE. Idempotent. */
  close(): void
}

class Server implements InProcessServer {
  readonly address: string
  readonly bindings: ReadonlyMap<string, MethodBinding>
  /** In-flight calls, each mapped to the {@link Rpc} that started it. */
  readonly calls = new Map<InFlightCall, Rpc>()
  readonly #unregister: (server: Server) => void
  isClosed = false

  constructor(address: string, methods: readonly MethodBinding[], unregister: (server: Server) => void) {
    const bindings = new Map<string, MethodBinding>()
    for (const binding of methods) {
      assert(!bindings.has(binding.method.path), `${binding.method.path} is bound twice`)
      bindings.set(binding.method.path, binding)
    }
    this.address = address
    this.bindings = bindings
    this.#unregister = unregister
  }

  get runningCount(): number {
    return this.calls.size
  }

  close(): void {
    this.isClosed = true
    this.#unregister(this)
    this.terminateCalls(() => serverClosedError(this.address))
  }

  terminateCalls(createError: () => RpcStatusError, caller?: Rpc): void {
    for (const [call, rpc] of [...this.calls]) if (caller === undefined || rpc === caller) call.terminate(createError())
  }
}

const inProcessRpcDepsCheck = is.object<InProcessRpcDeps>({ clock: is.clock })
const inProcessServersCheck = is.implementing('InProcessServers', 'serve', 'find')

/**
 * A registry of in-process servers by address. An address has the form `host:port` but is only a name: no socket is
 * bound.
 */
export class InProcessServers {
  readonly #servers = new Map<string, Server>()

  /** Serves `methods` under `address` until the returned server is closed. @throws InProcessAddressInUseError */
  serve(address: string, methods: readonly MethodBinding[]): InProcessServer {
    if (this.#servers.has(address)) throw new InProcessAddressInUseError(address)
    const server = new Server(address, methods, (closed) => {
      if (this.#servers.get(address) === closed) this.#servers.delete(address)
    })
    this.#servers.set(address, server)
    return server
  }

  /** @internal */
  find(address: string): Server | undefined {
    return this.#servers.get(address)
  }

  /** @internal */
  all(): Iterable<Server> {
    return this.#servers.values()
  }
}

/** The clock for the timeouts of {@link inProcessRpc}. */
export interface InProcessRpcDeps {
  /** Measures the deadlines of calls. */
  readonly clock: Clock
}

/**
 * Creates an {@link Rpc} that calls in-process handlers directly, without encoding messages. If a handler returns
 * synchronously, the call returns the response synchronously too, even if the deadline passed while the handler ran.
 * Signals, timers and promises are created only for calls that need them. As over a network, a handler does not run in
 * the caller's asynchronous context.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { jsonMessage, systemClock, unary } from '@stratakv/core'
 * import { InProcessServers, inProcessRpc } from '@stratakv/memory'
 *
 * const text = jsonMessage<string>()
 * const path = '/demo.Echo/Upper'
 * const upper = { path, kind: 'unary', request: text, response: text } as const
 * const servers = new InProcessServers()
 * servers.serve('store-1:20160', [unary(upper, (message) => message.toUpperCase())])
 *
 * const rpc = inProcessRpc({ clock: systemClock() }, servers)
 * assert.equal(await rpc.unary('store-1:20160', upper, 'hello'), 'HELLO')
 * ```
 */
export function inProcessRpc(deps: InProcessRpcDeps, servers: InProcessServers): Rpc {
  checkArgument('deps', deps, inProcessRpcDepsCheck)
  checkArgument('servers', servers, inProcessServersCheck)
  return new InProcessRpc(deps.clock, servers)
}

class InProcessRpc implements Rpc {
  readonly supports: RpcSupports = { prefersBatching: false }
  readonly #clock: Clock
  readonly #servers: InProcessServers
  #isClosed = false

  constructor(clock: Clock, servers: InProcessServers) {
    this.#clock = clock
    this.#servers = servers
  }

  unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options?: RpcCallOptions,
  ): MaybePromise<Res> {
    if (this.#isClosed) throw new ClosedError('in-process rpc')
    if (options !== undefined) throwIfAbortedOrExpired(options)
    const server = this.#servers.find(address)
    if (server === undefined) throw noServerError(address)
    const binding = server.bindings.get(method.path)
    if (binding === undefined) throw unimplementedError(method.path)
    assert(binding.style === 'unary', 'a streaming method must be called with stream()')
    const call = new UnaryCall(options)
    let response: MaybePromise<unknown>
    try {
      response = inBackground(() => binding.handle(request, call))
    } catch (error) {
      throw toStatusError(error)
    }
    return (
      isPromise(response) ? call.awaitResponse(response, this.#clock, server, this) : response
    ) as MaybePromise<Res>
  }

  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res> {
    if (this.#isClosed) throw new ClosedError('in-process rpc')
    const server = this.#servers.find(address)
    const host: StreamHost = { clock: this.#clock, onEnded: (call) => server?.calls.delete(call) }
    const stream = new InProcessStream(host, options)
    const binding = server?.bindings.get(method.path)
    if (server === undefined) stream.terminate(noServerError(address))
    else if (binding === undefined) stream.terminate(unimplementedError(method.path))
    else {
      assert(binding.style === 'stream', 'a unary method must be called with unary()')
      // Register the call before the handler runs, because the handler may end it or close the server.
      if (!stream.isFinished) server.calls.set(stream, this)
      inBackground(() => stream.run(binding, options))
    }
    return stream as RpcCallStream<Req, Res>
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const server of [...this.#servers.all()]) {
      server.terminateCalls(() => new RpcStatusError(rpcStatus.cancelled, 'the RPC client was closed'), this)
    }
  }
}

/** A unary call: the handler's call context and the caller's pending result. */
class UnaryCall extends CallSignal implements RpcCall, InFlightCall {
  readonly #options: RpcCallOptions | undefined
  #reject: ((error: RpcStatusError) => void) | undefined

  constructor(options: RpcCallOptions | undefined) {
    super()
    this.#options = options
  }

  get peer(): string {
    return 'in-process'
  }

  metadata(name: string): string | undefined {
    return metadataOf(this.#options, name)
  }

  awaitResponse(response: Promise<unknown>, clock: Clock, server: Server, rpc: Rpc): Promise<unknown> {
    const { signal, timeoutMs } = this.#options ?? {}
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined
      const onAbort = () => this.terminate(cancelledByCaller(signal?.reason))
      const unregister = () => {
        this.#reject = undefined
        server.calls.delete(this)
        timer?.cancel()
        signal?.removeEventListener('abort', onAbort)
      }
      this.#reject = (error) => {
        unregister()
        reject(error)
      }

      server.calls.set(this, rpc)
      if (timeoutMs !== undefined) timer = clock.after(timeoutMs, () => this.terminate(deadlineExceeded(timeoutMs)))
      signal?.addEventListener('abort', onAbort)
      response.then(
        (message) => {
          if (this.#reject === undefined) return
          unregister()
          resolve(message)
        },
        (error) => this.#reject?.(toStatusError(error)),
      )

      // Before it returned its promise, the handler may have aborted the caller's signal or closed the server.
      if (signal?.aborted) onAbort()
      else if (server.isClosed) this.terminate(serverClosedError(server.address))
    })
  }

  terminate(error: RpcStatusError): void {
    const reject = this.#reject
    if (reject === undefined) return
    reject(error)
    this.abort()
  }
}

function throwIfAbortedOrExpired({ signal, timeoutMs }: RpcCallOptions): void {
  if (signal?.aborted) throw cancelledByCaller(signal.reason)
  if (timeoutMs !== undefined && timeoutMs <= 0) throw deadlineExceeded(timeoutMs)
}

function serverClosedError(address: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, `in-process server at ${address} was closed`)
}

function noServerError(address: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, `no in-process server at ${address}`)
}

function unimplementedError(path: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unimplemented, `method ${path} is not implemented`)
}
