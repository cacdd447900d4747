import { checkArgument, is } from './arguments.ts'
import { assert } from './assert.ts'
import type { Clock, Timer } from './clock.ts'
import { ClosedError, StrataError } from './errors.ts'
import {
  CallSignal,
  cancelledByCaller,
  deadlineExceeded,
  InProcessStream,
  metadataOf,
  type StreamHost,
  statusOf,
} from './in-process-stream.ts'
import { isPromise, type MaybePromise } from './maybe-promise.ts'
import type { Rpc, RpcCallOptions, RpcCallStream, RpcSupports } from './rpc.ts'
import { type MethodBinding, type MethodDefinition, type RpcCall, RpcStatusError, rpcStatus } from './rpc-service.ts'

/** Another in-process server already uses the address. */
export class InProcessAddressInUseError extends StrataError {
  readonly code = 'CORE_IN_PROCESS_ADDRESS_IN_USE'
  readonly address: string
  constructor(address: string) {
    super(`in-process address ${address} is already in use`)
    this.address = address
  }
}

/** An in-flight call that can be terminated. */
interface RunningCall {
  endNow(error: RpcStatusError): void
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
  readonly calls = new Map<RunningCall, Rpc>()
  readonly #leave: (server: Server) => void
  isClosed = false

  constructor(address: string, methods: readonly MethodBinding[], leave: (server: Server) => void) {
    const bindings = new Map<string, MethodBinding>()
    for (const binding of methods) {
      assert(!bindings.has(binding.method.path), `${binding.method.path} is bound twice`)
      bindings.set(binding.method.path, binding)
    }
    this.address = address
    this.bindings = bindings
    this.#leave = leave
  }

  get runningCount(): number {
    return this.calls.size
  }

  close(): void {
    this.isClosed = true
    this.#leave(this)
    this.endCalls(() => serverClosed(this.address))
  }

  endCalls(error: () => RpcStatusError, of?: Rpc): void {
    for (const [call, rpc] of [...this.calls]) if (of === undefined || rpc === of) call.endNow(error())
  }
}

const methodsCheck = is.arrayOf(is.anyObject)
const inProcessRpcDepsCheck = is.object<InProcessRpcDeps>({ clock: is.clock })
const inProcessServersCheck = is.implementing('InProcessServers', 'serve', 'at')

/**
 * A registry of in-process servers by address. An address has the form `host:port` but is only a name: no socket is
 * bound.
 */
export class InProcessServers {
  readonly #servers = new Map<string, Server>()

  /** Serves `methods` under `address` until the returned server is closed. @throws InProcessAddressInUseError */
  serve(address: string, methods: readonly MethodBinding[]): InProcessServer {
    checkArgument('address', address, is.string)
    checkArgument('methods', methods, methodsCheck)
    if (this.#servers.has(address)) throw new InProcessAddressInUseError(address)
    const server = new Server(address, methods, (leaving) => {
      if (this.#servers.get(address) === leaving) this.#servers.delete(address)
    })
    this.#servers.set(address, server)
    return server
  }

  /** @internal */
  at(address: string): Server | undefined {
    return this.#servers.get(address)
  }

  /** @internal */
  all(): Iterable<Server> {
    return this.#servers.values()
  }
}

export interface InProcessRpcDeps {
  /** Measures the deadlines of calls. */
  readonly clock: Clock
}

/**
 * Creates an {@link Rpc} that calls in-process handlers directly, without encoding messages. If a handler returns
 * synchronously, so does the call, regardless of its deadline. Signals, timers and promises are created only for calls
 * that need them.
 */
export function inProcessRpc(deps: InProcessRpcDeps, servers: InProcessServers): Rpc {
  checkArgument('deps', deps, inProcessRpcDepsCheck)
  checkArgument('servers', servers, inProcessServersCheck)
  return new InProcessRpc(deps.clock, servers)
}

class InProcessRpc implements Rpc {
  readonly supports: RpcSupports = { batchingPays: false }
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
    if (options !== undefined) refuseIfOver(options)
    const server = this.#servers.at(address)
    if (server === undefined) throw nobodyAt(address)
    const binding = server.bindings.get(method.path)
    if (binding === undefined) throw unimplemented(method.path)
    assert(binding.style === 'a streaming method must be called with stream()', 'a method with a stream is called by stream()')
    const call = new UnaryCall(options)
    let answer: MaybePromise<unknown>
    try {
      answer = binding.handle(request, call)
    } catch (error) {
      throw statusOf(error)
    }
    return (isPromise(answer) ? call.outcome(answer, this.#clock, server, this) : answer) as MaybePromise<Res>
  }

  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res> {
    if (this.#isClosed) throw new ClosedError('in-process rpc')
    const server = this.#servers.at(address)
    const host: StreamHost = { clock: this.#clock, left: (call) => server?.calls.delete(call) }
    const stream = new InProcessStream(host, options)
    const binding = server?.bindings.get(method.path)
    if (server === undefined) stream.endNow(nobodyAt(address))
    else if (binding === undefined) stream.endNow(unimplemented(method.path))
    else {
      assert(binding.style === 'a unary method must be called with unary()', 'a method without a stream is called by unary()')
      // Register the call before the handler runs, because the handler may end it or close the server.
      if (!stream.isOver) server.calls.set(stream, this)
      stream.run(binding, options)
    }
    return stream as RpcCallStream<Req, Res>
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const server of [...this.#servers.all()]) {
      server.endCalls(() => new RpcStatusError(rpcStatus.cancelled, 'the caller was closed'), this)
    }
  }
}

/** A unary call: the handler's call context and the caller's pending result. */
class UnaryCall extends CallSignal implements RpcCall, RunningCall {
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

  outcome(answer: Promise<unknown>, clock: Clock, server: Server, rpc: Rpc): Promise<unknown> {
    const { signal, timeoutMs } = this.#options ?? {}
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined
      const onAbort = () => this.endNow(cancelledByCaller(signal?.reason))
      const leave = () => {
        this.#reject = undefined
        server.calls.delete(this)
        timer?.cancel()
        signal?.removeEventListener('abort', onAbort)
      }
      this.#reject = (error) => {
        leave()
        reject(error)
      }
      server.calls.set(this, rpc)
      if (timeoutMs !== undefined) timer = clock.after(timeoutMs, () => this.endNow(deadlineExceeded(timeoutMs)))
      signal?.addEventListener('abort', onAbort)
      answer.then(
        (message) => {
          if (this.#reject === undefined) return
          leave()
          resolve(message)
        },
        (error) => this.#reject?.(statusOf(error)),
      )
      // Before it returned its promise, the handler may have aborted the caller's signal or closed the server.
      if (signal?.aborted) onAbort()
      else if (server.isClosed) this.endNow(serverClosed(server.address))
    })
  }

  endNow(error: RpcStatusError): void {
    const reject = this.#reject
    if (reject === undefined) return
    reject(error)
    this.abort()
  }
}

function refuseIfOver({ signal, timeoutMs }: RpcCallOptions): void {
  if (signal?.aborted) throw cancelledByCaller(signal.reason)
  if (timeoutMs !== undefined && timeoutMs <= 0) throw deadlineExceeded(timeoutMs)
}

function serverClosed(address: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, `${address} was closed`)
}

function nobodyAt(address: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, `no in-process server at ${address}`)
}

function unimplemented(path: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unimplemented, `method ${path} is not implemented`)
}
