/*
 * Replaces gRPC on the directory's socket, because Node's HTTP/2 is native code. Messages are encoded and decoded, and
 * calls fail with the statuses of the real channel. There is no flow control, batching or keepalive.
 */
import {
  type Clock,
  ClosedError,
  type MethodBinding,
  type MethodDefinition,
  type Rpc,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  sleep,
  type Timer,
} from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import type { SimulatedSocket } from './unix-socket.ts'

const address = 'owner:1'
const connectTimeoutMs = 5000

interface Connection {
  readonly socket: SimulatedSocket
  /** Calls the server's handlers. Use it only in the server's process, through `socket.send`. */
  readonly handlers: Rpc
}

/** Like `startRpcServer`. */
export async function startSocketServer({ clock, methods }: { clock: Clock; methods: readonly MethodBinding[] }) {
  const servers = new InProcessServers()
  const server = servers.serve(address, methods)
  const sockets: SimulatedSocket[] = []

  return {
    accept(socket: SimulatedSocket): void {
      const handlers = inProcessRpc({ clock }, servers)
      sockets.push(socket)
      socket.once('close', () => void handlers.close())
      socket.send(() => socket.peer?.emit('accepted', handlers))
    },
    async close(graceMs: number): Promise<void> {
      if (server.runningCount > 0) await sleep(clock, graceMs)
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
}

export interface SocketRpcDeps {
  readonly clock: Clock
  readonly openSocket: () => Promise<SimulatedSocket>
}

/** Like `grpcRpc` with `openSocket`. */
export class SocketRpc implements Rpc {
  readonly supports = { prefersBatching: false }
  readonly #deps: SocketRpcDeps
  readonly #calls = new Set<Pick<SocketCall<never, never>, 'end'>>()
  #connection: Promise<Connection> | undefined
  #isClosed = false

  constructor(deps: SocketRpcDeps) {
    this.#deps = deps
  }

  unary<Req, Res>(
    to: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options?: RpcCallOptions,
  ): Promise<Res> {
    const call = this.stream(to, method, options)
    call.write(request)
    return new Promise((resolve, reject) => {
      call.onMessage(resolve)
      call.onEnd(reject)
    })
  }

  stream<Req, Res>(
    _to: string,
    method: MethodDefinition<Req, Res>,
    options: RpcCallOptions = {},
  ): RpcCallStream<Req, Res> {
    if (this.#isClosed) throw new ClosedError('gRPC channel')

    this.#connection ??= this.#connect()
    const call = new SocketCall(this.#deps.clock, this.#connection, method, options, () => this.#calls.delete(call))
    this.#calls.add(call)
    return call
  }

  async close(): Promise<void> {
    this.#isClosed = true
    void this.#connection?.then(({ socket }) => socket.destroy())
    this.#disconnect(new RpcStatusError(rpcStatus.cancelled, 'the channel was closed'))
  }

  /** If it cannot connect, it ends the calls that wait, and never resolves. */
  #connect(): Promise<Connection> {
    return new Promise((resolve) => {
      let state: 'connecting' | 'connected' | 'failed' = 'connecting'
      const fail = (cause: unknown) => {
        if (state === 'failed') return
        const isUnsent = state === 'connecting'
        state = 'failed'
        timer.cancel()
        this.#disconnect(new RpcStatusError(rpcStatus.unavailable, errorMessage(cause), { cause, isUnsent }))
      }
      const timer = this.#deps.clock.after(connectTimeoutMs, () => fail(new Error('the connection timed out')))

      this.#deps.openSocket().then((socket) => {
        socket.once('close', () => fail(new Error('the connection was closed')))
        socket.once('accepted', (handlers: Rpc) => {
          if (state === 'failed') return void socket.destroy()
          state = 'connected'
          timer.cancel()
          resolve({ socket, handlers })
        })
      }, fail)
    })
  }

  #disconnect(error: RpcStatusError): void {
    this.#connection = undefined
    for (const call of this.#calls) call.end(error)
  }
}

/** A call of any kind. A unary call has one message in each direction. */
class SocketCall<Req, Res> implements RpcCallStream<Req, Res> {
  readonly #connection: Promise<Connection>
  readonly #method: MethodDefinition<Req, Res>
  readonly #signal: AbortSignal | undefined
  readonly #deadline: Timer | undefined
  readonly #unregister: () => void
  #onMessage: ((message: Res) => void) | undefined
  #onEnd: ((error: RpcStatusError | undefined) => void) | undefined
  #isEnded = false
  // These belong to the server's process.
  readonly #serverAbort = new AbortController()
  readonly #serverOptions: RpcCallOptions
  #serverStream: RpcCallStream<Req, Res> | undefined

  constructor(
    clock: Clock,
    connection: Promise<Connection>,
    method: MethodDefinition<Req, Res>,
    { signal, timeoutMs, metadata = {} }: RpcCallOptions,
    unregister: () => void,
  ) {
    this.#connection = connection
    this.#method = method
    this.#signal = signal
    this.#unregister = unregister
    this.#serverOptions = { metadata, signal: this.#serverAbort.signal }

    const expire = () => this.#abort(new RpcStatusError(rpcStatus.deadlineExceeded, `no response in ${timeoutMs} ms`))
    this.#deadline = timeoutMs === undefined ? undefined : clock.after(timeoutMs, expire)
    signal?.addEventListener('abort', this.cancel)
    if (signal?.aborted) this.cancel()

    if (method.kind !== 'unary') this.#send((connected) => this.#serveStream(connected))
  }

  write(message: Req): boolean {
    const { request, kind } = this.#method
    const copy = request.decode(request.encode(message))
    this.#send((connection) =>
      kind === 'unary' ? this.#serveUnary(connection, copy) : this.#serverStream?.write(copy),
    )
    return true
  }

  onDrain(): void {}

  onMessage(receive: (message: Res) => void): void {
    this.#onMessage = receive
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#onEnd = notify
  }

  pause(): void {
    this.#send(() => this.#serverStream?.pause())
  }

  resume(): void {
    this.#send(() => this.#serverStream?.resume())
  }

  halfClose(): void {
    this.#send(() => this.#serverStream?.halfClose())
  }

  readonly cancel = (): void => this.#abort(new RpcStatusError(rpcStatus.cancelled, 'the call was cancelled'))

  end(error: RpcStatusError | undefined): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#deadline?.cancel()
    this.#signal?.removeEventListener('abort', this.cancel)

    queueMicrotask(() => {
      this.#unregister()
      this.#onEnd?.(error)
    })
  }

  #abort(error: RpcStatusError): void {
    this.end(error)
    void this.#connection.then(({ socket }) => socket.send(() => this.#serverAbort.abort()))
  }

  #send(inServer: (connection: Connection) => unknown): void {
    void this.#connection.then((connection) => {
      if (!this.#isEnded) connection.socket.send(() => inServer(connection))
    })
  }

  async #serveUnary({ socket, handlers }: Connection, request: Req): Promise<void> {
    try {
      this.#respond(socket, await handlers.unary(address, this.#method, request, this.#serverOptions))
    } catch (error) {
      if (!(error instanceof RpcStatusError)) throw error
      this.#sendStatus(socket, error)
    }
  }

  #serveStream({ socket, handlers }: Connection): void {
    this.#serverStream = handlers.stream(address, this.#method, this.#serverOptions)
    this.#serverStream.onMessage((message) => this.#respond(socket, message))
    this.#serverStream.onEnd((error) => this.#sendStatus(socket, error))
  }

  #respond(socket: SimulatedSocket, message: Res): void {
    const { response, kind } = this.#method
    const bytes = response.encode(message)
    socket.peer?.send(() => {
      if (!this.#isEnded) this.#onMessage?.(response.decode(bytes))
      if (kind === 'unary') this.end(undefined)
    })
  }

  /** The cause of an error does not leave its process. */
  #sendStatus(socket: SimulatedSocket, error: RpcStatusError | undefined): void {
    socket.peer?.send(() => this.end(error && new RpcStatusError(error.status, error.message)))
  }
}
