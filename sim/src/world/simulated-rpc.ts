import {
  ClosedError,
  type MethodBinding,
  type MethodDefinition,
  type Rpc,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  sleep,
} from '@stratakv/core'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import type { Host, Network } from './network.ts'
import type { ProcessClock } from './process-clock.ts'

/** Time after which a caller treats an unresponsive connection as broken, unless the call's deadline is earlier. */
const connectionTimeoutMs = 1000

/** A process that serves calls. */
interface ServerProcess {
  readonly host: Host
  readonly process: ProcessClock
}

/** The gRPC servers on a {@link Network}, by `host:port`. */
export class SimulatedServers {
  readonly #network: Network
  readonly #servers = new InProcessServers()
  readonly #processes = new Map<string, ServerProcess>()

  constructor(network: Network) {
    this.#network = network
  }

  /** Serves `methods` at the address while the process is running. Returns a function that stops serving. */
  serve(address: string, serverProcess: ServerProcess, methods: readonly MethodBinding[]): () => void {
    const server = this.#servers.serve(
      address,
      methods.map((method) => bindToProcess(method, serverProcess.process)),
    )
    this.#processes.set(address, serverProcess)
    return () => {
      if (this.#processes.get(address) === serverProcess) this.#processes.delete(address)
      server.close()
    }
  }

  /** Creates the RPC client of one process. */
  createClient(host: Host, process: ProcessClock): Rpc {
    const inner = inProcessRpc({ clock: process }, this.#servers)
    return new SimulatedRpc({
      host,
      process,
      network: this.#network,
      inner,
      findServer: (address) => this.#processes.get(address),
    })
  }
}

/** A paused process gets only the requests that fit into its socket buffers, not those of the whole pause. */
const maxWaitingCalls = 2048

function bindToProcess(binding: MethodBinding, process: ProcessClock): MethodBinding {
  if (binding.style === 'stream') return binding
  const { handle } = binding
  let waitingCount = 0
  return {
    ...binding,
    async handle(request, call) {
      if (waitingCount >= maxWaitingCalls) throw unavailable('the server does not respond to keepalive pings')
      waitingCount++
      await process.waitUntilRunning()
      waitingCount--
      const response = await handle(request, call)
      await process.waitUntilRunning()
      return response
    },
  }
}

interface SimulatedRpcDeps extends ServerProcess {
  readonly network: Network
  readonly inner: Rpc
  readonly findServer: (address: string) => ServerProcess | undefined
}

class SimulatedRpc implements Rpc {
  // Each call is one simulated message, so batching gains nothing.
  readonly supports = { prefersBatching: false }
  readonly #deps: SimulatedRpcDeps
  #isClosed = false

  constructor(deps: SimulatedRpcDeps) {
    this.#deps = deps
  }

  async unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    { timeoutMs, ...options }: RpcCallOptions = {},
  ): Promise<Res> {
    if (this.#isClosed) throw new ClosedError('simulated rpc')
    const { process } = this.#deps
    const { signal } = options
    if (signal?.aborted) throw cancelled()
    return new Promise<Res>((resolve, reject) => {
      const timer =
        timeoutMs === undefined
          ? undefined
          : process.after(timeoutMs, () => finish(() => reject(deadlineExceeded(timeoutMs))))
      const onAbort = () => finish(() => reject(cancelled()))
      const finish = (settle: () => void) => {
        timer?.cancel()
        signal?.removeEventListener('abort', onAbort)
        settle()
      }
      signal?.addEventListener('abort', onAbort)
      this.#deliver(address, method, request, options).then(
        (response) => finish(() => resolve(response)),
        (error) => finish(() => reject(error)),
      )
    })
  }

  async #deliver<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options: RpcCallOptions,
  ): Promise<Res> {
    const { network, host, process, inner, findServer } = this.#deps
    const target = findServer(address)
    if (target === undefined) {
      await sleep(process, network.sampleLatencyMs())
      throw unavailable(`connection refused: ${address}`)
    }
    await this.#transmit(host, target.host)
    const duplicateDelaysMs = network.rpcFaults.duplicateDelaysMs?.(method.path)
    if (duplicateDelaysMs !== undefined) {
      for (const duplicateDelayMs of duplicateDelaysMs) {
        // Copy the request, because the caller may reuse the object for its retry.
        const copy = structuredClone(request)
        void sleep(network.clock, duplicateDelayMs)
          .then(() => inner.unary(address, method, copy))
          .catch(() => {})
      }
      await process.waitUntilRunning()
      throw unavailable(`the connection to ${address} was reset`)
    }
    const delayMs = network.rpcFaults.requestDelayMs?.(method.path) ?? 0
    if (delayMs > 0) await sleep(network.clock, delayMs)
    // Either process may have been paused or killed in the meantime.
    const response = await Promise.resolve(inner.unary(address, method, request, options)).catch(
      async (error: unknown) => {
        await sleep(network.clock, network.sampleLatencyMs())
        await process.waitUntilRunning()
        throw error
      },
    )
    await this.#transmit(target.host, host)
    await process.waitUntilRunning()
    return response
  }

  async #transmit(from: Host, to: Host): Promise<void> {
    const { network, process } = this.#deps
    const [delayMs] = network.sampleDeliveryDelays(from, to)
    if (delayMs !== undefined) return sleep(network.clock, delayMs)
    await sleep(process, connectionTimeoutMs)
    throw unavailable(`the connection between ${from} and ${to} timed out`)
  }

  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res> {
    if (this.#isClosed) throw new ClosedError('simulated rpc')
    const { inner, findServer } = this.#deps
    const stream = inner.stream(address, method, options)
    const target = findServer(address)
    return target === undefined ? stream : new SimulatedStream(stream, this.#deps, target, method.path)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#deps.inner.close()
  }
}

/**
 * A stream on the simulated network. As with TCP, messages in each direction arrive in order, and a lost message breaks
 * the stream. `near` denotes the client side, and `far` the server side.
 */
class SimulatedStream<Req, Res> implements RpcCallStream<Req, Res> {
  readonly #inner: RpcCallStream<Req, Res>
  readonly #client: SimulatedRpcDeps
  readonly #server: ServerProcess
  readonly #path: string
  readonly #lastArrivalAt = { near: 0, far: 0 }
  /**
   * FIFO queues of messages in flight. A timer delivers the head of its queue rather than a specific message, because
   * rounding can reorder timers that are set for the same time.
   */
  readonly #inFlight: Record<'near' | 'far', (() => void)[]> = { near: [], far: [] }
  /** Whether a message was lost in each direction. No later message is delivered in that direction. */
  readonly #hasLostMessage = { near: false, far: false }
  #isEnded = false
  #onEnd: ((error: RpcStatusError | undefined) => void) | undefined

  constructor(inner: RpcCallStream<Req, Res>, client: SimulatedRpcDeps, server: ServerProcess, path: string) {
    this.#path = path
    this.#inner = inner
    this.#client = client
    this.#server = server
  }

  write(message: Req): boolean {
    this.#transmit('far', () => this.#inner.write(message))
    return true
  }

  onDrain(): void {}

  onMessage(receive: (message: Res) => void): void {
    this.#inner.onMessage((message) => this.#transmit('near', () => receive(message)))
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#onEnd = notify
    this.#inner.onEnd((error) => this.#transmit('near', () => this.#end(error)))
  }

  pause(): void {
    this.#inner.pause()
  }

  resume(): void {
    this.#inner.resume()
  }

  halfClose(): void {
    this.#transmit('far', () => this.#inner.halfClose())
  }

  cancel(): void {
    this.#inner.cancel()
  }

  #transmit(to: 'near' | 'far', deliver: () => void): void {
    if (this.#isEnded || this.#hasLostMessage[to]) return
    const { network, host } = this.#client
    const [source, target] = to === 'far' ? [host, this.#server.host] : [this.#server.host, host]
    const process = to === 'far' ? this.#server.process : this.#client.process
    const [delayMs] = network.sampleDeliveryDelays(source, target)
    const now = network.clock.now()
    if (delayMs === undefined) {
      this.#hasLostMessage[to] = true
      this.#client.process.after(connectionTimeoutMs, () => this.#abort())
      return
    }
    const extraMs = to === 'near' ? (network.rpcFaults.streamDelayMs?.(this.#path, source, target) ?? 0) : 0
    const arrival = Math.max(this.#lastArrivalAt[to], now + delayMs + extraMs)
    this.#lastArrivalAt[to] = arrival
    this.#inFlight[to].push(deliver)
    network.clock.after(arrival - now, () =>
      process.deliver(() => {
        if (!this.#isEnded) this.#inFlight[to].shift()!()
      }),
    )
  }

  #abort(): void {
    if (this.#isEnded) return
    this.#end(unavailable('the stream was reset after a message was lost'))
    this.#inner.cancel()
  }

  #end(error: RpcStatusError | undefined): void {
    this.#isEnded = true
    this.#onEnd?.(error)
  }
}

function unavailable(reason: string): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, reason)
}

function deadlineExceeded(timeoutMs: number): RpcStatusError {
  return new RpcStatusError(rpcStatus.deadlineExceeded, `no response within ${timeoutMs} ms`)
}

function cancelled(): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'the call was cancelled by its caller')
}
