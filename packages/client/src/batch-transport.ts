import {
  type Clock,
  ClosedError,
  type Histogram,
  type Instant,
  type MaybePromise,
  type Rpc,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  type Telemetry,
  type Timer,
} from '@stratakv/core'
import { assert, checksInvariants, inBackground, queueMicrotask, setImmediate } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import {
  BatchCommandsRequest,
  type BatchCommandsRequest_Request,
  type BatchCommandsRequest_Request_Cmd,
  type BatchCommandsResponse,
  type BatchCommandsResponse_Response,
} from '@stratakv/proto/tikvpb'
import {
  type CommandTransport,
  directTransport,
  forwardTo,
  NotSentError,
  type TransportCommand,
} from './command-transport.ts'

export interface BatchTransportDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly telemetry: Telemetry
}

/** Limits and reconnect delays of the streams that carry batches of commands to stores. */
export interface BatchTransportOptions {
  /** Maximum number of commands per BatchCommands message. Default: 128. */
  readonly maxBatchSize: number
  /** Maximum number of in-flight commands per store. Further commands are queued in order. Default: 4096. */
  readonly maxInFlight: number
  /** Maximum number of queued commands per store. Further commands are sent as unary calls. Default: 65,536. */
  readonly maxQueueSize: number
  /**
   * Initial backoff before reopening a failed stream. It doubles, up to `maxReconnectDelayMs`, for each stream that
   * fails without a response. Defaults: 100 and 3000.
   */
  readonly minReconnectDelayMs: number
  readonly maxReconnectDelayMs: number
}

/** `maxBatchSize` matches client-go's `max-batch-size`. */
export const defaultBatchTransportOptions: BatchTransportOptions = {
  maxBatchSize: 128,
  maxInFlight: 4096,
  maxQueueSize: 65_536,
  minReconnectDelayMs: 100,
  maxReconnectDelayMs: 3000,
}

/** A queued or in-flight command. */
interface PendingCommand {
  readonly command: TransportCommand<unknown, unknown>
  readonly request: unknown
  readonly signal: AbortSignal | undefined
  readonly deadline: Instant
  readonly resolve: (response: MaybePromise<unknown>) => void
  readonly reject: (error: Error) => void
  onAbort: (() => void) | undefined
  /** The request ID, or 0 while the command is queued. */
  id: number
}

/**
 * Creates a transport that sends commands in BatchCommands messages, over one stream per store. Commands submitted
 * together share a message: a single command is sent immediately, and batches grow with load. There is no fixed
 * batching delay (client-go has an optional delay for overloaded stores). Commands that BatchCommands does not support
 * are sent as unary calls. During the reconnect backoff after a stream failure, all commands are sent as unary calls.
 */
export function batchTransport(deps: BatchTransportDeps, options: BatchTransportOptions): CommandTransport {
  const direct = directTransport(deps.rpc)
  const batchRequests = deps.telemetry.histogram({
    name: 'tikv_client_batch_requests',
    help: 'Number of commands per BatchCommands message.',
    buckets: sizeBuckets,
  })
  /** Keyed by address and forwarded host. Bounded by the store addresses seen during the client's lifetime. */
  const connections = new Map<string, BatchConnection>()
  let isClosed = false

  function getConnection(address: string, forwardedHost: string | undefined): BatchConnection {
    const key = forwardedHost === undefined ? address : `${address} ${forwardedHost}`
    let connection = connections.get(key)
    if (connection === undefined) {
      connection = new BatchConnection({ ...deps, direct, batchRequests }, options, address, forwardedHost)
      connections.set(key, connection)
    }
    return connection
  }

  return {
    get isClosed() {
      return isClosed
    },
    send<Req, Res>(
      address: string,
      command: TransportCommand<Req, Res>,
      request: Req,
      signal: AbortSignal | undefined,
      forwardedHost?: string,
    ): MaybePromise<Res> {
      if (isClosed) throw new ClosedError('client')
      if (command.batchName === undefined) return direct.send(address, command, request, signal, forwardedHost)
      return getConnection(address, forwardedHost).send(
        command as TransportCommand<unknown, unknown>,
        request,
        signal,
      ) as MaybePromise<Res>
    },
    close() {
      isClosed = true
      for (const connection of connections.values()) connection.close()
      connections.clear()
    },
  }
}

/** Powers of two up to 1024. */
const sizeBuckets = Array.from({ length: 11 }, (_, index) => 2 ** index)

interface BatchConnectionDeps extends BatchTransportDeps {
  readonly direct: CommandTransport
  readonly batchRequests: Histogram
}

type BatchStream = RpcCallStream<BatchCommandsRequest, BatchCommandsResponse>

/** The stream to one store, with its queued and in-flight commands. A failed stream is replaced. */
class BatchConnection {
  readonly #deps: BatchConnectionDeps
  readonly #options: BatchTransportOptions
  readonly #address: string
  readonly #forwardedHost: string | undefined
  /** `undefined` until the first flush, and from the end of a stream until the first flush after `#reopenAt`. */
  #stream: BatchStream | undefined
  /** No new stream is opened before this time. */
  #reopenAt: Instant = 0
  /** The number of streams that have ended since the last response. */
  #failureCount = 0
  /** True while the stream's write buffer is full. */
  #isBlocked = false
  #isFlushScheduled = false
  /** The commands that have not been sent, oldest first. Their `id` is 0. */
  #queue: PendingCommand[] = []
  /** The commands that await a response on `#stream`, by `id`. At most `maxInFlight`, and none without a stream. */
  readonly #inFlight = new Map<number, PendingCommand>()
  #nextId = 1
  #timer: Timer | undefined
  /** When `#timer` fires, or infinity without one. No queued or in-flight command has an earlier deadline. */
  #timerDeadline: Instant = Number.POSITIVE_INFINITY

  constructor(
    deps: BatchConnectionDeps,
    options: BatchTransportOptions,
    address: string,
    forwardedHost: string | undefined,
  ) {
    this.#forwardedHost = forwardedHost
    this.#deps = deps
    this.#options = options
    this.#address = address
  }

  send(
    command: TransportCommand<unknown, unknown>,
    request: unknown,
    signal: AbortSignal | undefined,
  ): MaybePromise<unknown> {
    const now = this.#deps.clock.now()
    const isInReconnectBackoff = this.#stream === undefined && now < this.#reopenAt
    if (isInReconnectBackoff || this.#queue.length >= this.#options.maxQueueSize) {
      return this.#deps.direct.send(this.#address, command, request, signal, this.#forwardedHost)
    }
    return new Promise((resolve, reject) => {
      const deadline = now + command.timeoutMs
      const entry: PendingCommand = { command, request, signal, deadline, resolve, reject, onAbort: undefined, id: 0 }
      if (signal !== undefined) this.#addAbortListener(entry, signal)
      this.#queue.push(entry)
      this.#armTimer(deadline, now)
      this.#scheduleFlush()
    })
  }

  close(): void {
    const [sent, queue] = [[...this.#inFlight.values()], this.#queue]
    this.#inFlight.clear()
    this.#queue = []
    this.#stopTimer()
    this.#stream?.cancel()
    this.#stream = undefined
    for (const entry of sent) this.#fail(entry, new RpcStatusError(rpcStatus.cancelled, 'the client was closed'))
    for (const entry of queue) this.#fail(entry, new ClosedError('client'))
  }

  #addAbortListener(entry: PendingCommand, signal: AbortSignal): void {
    entry.onAbort = () => {
      this.#abandon(entry)
      if (this.#isIdle()) this.#stopTimer()
    }
    signal.addEventListener('abort', entry.onAbort)
  }

  /** Fails a command before its response arrives. If it was sent, it may have been executed. */
  #abandon(entry: PendingCommand, status: 'cancelled' | 'deadlineExceeded' = 'cancelled'): void {
    const error = new RpcStatusError(rpcStatus[status], `no response from ${this.#address}`)
    if (entry.id === 0) {
      this.#queue.splice(this.#queue.indexOf(entry), 1)
      this.#fail(entry, new NotSentError(error))
    } else {
      // A late response is ignored.
      this.#inFlight.delete(entry.id)
      this.#fail(entry, error)
      this.#scheduleFlush()
    }
  }

  /**
   * Schedules sending the queued commands. With nothing in flight, they are sent in a microtask, so that a single
   * command is not delayed. Otherwise they are sent after all pending I/O events, so that commands from different
   * events share a message. With 64 concurrent callers, this batching gives five times as many gets per CPU second.
   */
  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#queue.length === 0) return
    this.#isFlushScheduled = true
    const schedule = this.#inFlight.size === 0 ? queueMicrotask : setImmediate
    schedule(() => {
      this.#isFlushScheduled = false
      if (checksInvariants) this.#assertInvariants()
      inBackground(() => this.#flush())
    })
  }

  #flush(): void {
    while (this.#queue.length > 0 && !this.#isBlocked) {
      const capacity = this.#options.maxInFlight - this.#inFlight.size
      const count = Math.min(capacity, this.#queue.length, this.#options.maxBatchSize)
      if (count <= 0) return
      const stream = this.#stream ?? this.#open()
      if (stream === undefined) return
      const entries = this.#queue.length === count ? this.#queue : this.#queue.slice(0, count)
      this.#queue = this.#queue.length === count ? [] : this.#queue.slice(count)
      this.#write(stream, entries)
    }
  }

  #write(stream: BatchStream, entries: readonly PendingCommand[]): void {
    const requests: BatchCommandsRequest_Request[] = []
    const requestIds: number[] = []
    for (const entry of entries) {
      entry.id = this.#nextId++
      this.#inFlight.set(entry.id, entry)
      requestIds.push(entry.id)
      requests.push({
        cmd: { case: entry.command.batchName, value: entry.request } as BatchCommandsRequest_Request_Cmd,
      })
    }
    this.#deps.batchRequests.observe(entries.length)
    this.#isBlocked = !stream.write(BatchCommandsRequest.create({ requests, requestIds }))
  }

  /** Opens a stream. On failure, fails all queued commands and returns `undefined`. */
  #open(): BatchStream | undefined {
    let stream: BatchStream
    try {
      const options = this.#forwardedHost === undefined ? undefined : forwardTo(this.#forwardedHost)
      stream = this.#deps.rpc.stream(this.#address, tikvMethods.batchCommands, options)
    } catch (error) {
      const entries = this.#queue
      this.#queue = []
      for (const entry of entries) this.#fail(entry, error as Error)
      this.#stopTimer()
      return undefined
    }

    this.#stream = stream
    stream.onMessage((message) => {
      if (this.#stream === stream) this.#receive(message)
    })
    stream.onDrain(() => {
      if (this.#stream !== stream) return
      this.#isBlocked = false
      this.#flush()
    })
    stream.onEnd((error) => {
      if (this.#stream === stream) this.#onStreamEnd(error)
    })
    return stream
  }

  #receive({ responses, requestIds }: BatchCommandsResponse): void {
    this.#failureCount = 0
    const count = Math.min(responses.length, requestIds.length)
    for (let index = 0; index < count; index++) {
      const id = requestIds[index]!
      const entry = this.#inFlight.get(id)
      if (entry === undefined) continue
      this.#inFlight.delete(id)
      this.#complete(entry, responses[index]!)
    }
    if (this.#isIdle()) this.#stopTimer()
    else this.#scheduleFlush()
  }

  #complete(entry: PendingCommand, { cmd }: BatchCommandsResponse_Response): void {
    this.#removeAbortListener(entry)
    if (cmd?.case === entry.command.batchName) entry.resolve(cmd!.value)
    // A server that does not know the command sends an empty response.
    else
      entry.reject(
        new RpcStatusError(
          rpcStatus.unimplemented,
          `${this.#address} does not support ${entry.command.batchName} in BatchCommands`,
        ),
      )
  }

  /** Handles the end of the stream. Its commands may have been executed, unless it never connected. */
  #onStreamEnd(cause: RpcStatusError | undefined): void {
    const { clock } = this.#deps
    const { minReconnectDelayMs, maxReconnectDelayMs } = this.#options
    this.#stream = undefined
    this.#isBlocked = false
    this.#reopenAt = clock.now() + Math.min(maxReconnectDelayMs, minReconnectDelayMs * 2 ** this.#failureCount)
    this.#failureCount++
    const [sent, queue] = [[...this.#inFlight.values()], this.#queue]
    this.#inFlight.clear()
    this.#queue = []
    this.#stopTimer()
    const reason = cause === undefined ? 'closed by the server' : cause.message
    const message = `the stream to ${this.#address} ended: ${reason}`
    const isUnsent = cause?.isUnsent ?? false
    for (const entry of sent) {
      // One unsupported command terminates the whole stream, so resend each command as a unary call.
      if (cause?.status === rpcStatus.unimplemented) this.#sendUnary(entry)
      else this.#fail(entry, new RpcStatusError(rpcStatus.unavailable, message, { cause, isUnsent }))
    }
    for (const entry of queue) this.#sendUnary(entry)
  }

  #sendUnary(entry: PendingCommand): void {
    this.#removeAbortListener(entry)
    try {
      entry.resolve(
        this.#deps.direct.send(this.#address, entry.command, entry.request, entry.signal, this.#forwardedHost),
      )
    } catch (error) {
      entry.reject(error as Error)
    }
  }

  #fail(entry: PendingCommand, error: Error): void {
    this.#removeAbortListener(entry)
    entry.reject(error)
  }

  #removeAbortListener(entry: PendingCommand): void {
    if (entry.onAbort !== undefined) entry.signal?.removeEventListener('abort', entry.onAbort)
  }

  #isIdle(): boolean {
    return this.#inFlight.size === 0 && this.#queue.length === 0
  }

  #assertInvariants(): void {
    assert(this.#inFlight.size <= this.#options.maxInFlight, 'at most maxInFlight commands are in flight')
    assert(this.#inFlight.size === 0 || this.#stream !== undefined, 'a command in flight has a stream')
    assert(
      this.#queue.every(({ id }) => id === 0),
      'a queued command has not been sent',
    )
    for (const { deadline } of [...this.#inFlight.values(), ...this.#queue])
      assert(this.#timerDeadline <= deadline, 'the timer fires by the deadline of every command')
  }

  /** All commands share one timer, which fires no later than the earliest deadline. */
  #armTimer(deadline: Instant, now: Instant): void {
    if (deadline >= this.#timerDeadline) return
    this.#stopTimer()
    this.#timerDeadline = deadline
    this.#timer = inBackground(() => this.#deps.clock.after(deadline - now, () => this.#expire()))
  }

  #stopTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#timerDeadline = Number.POSITIVE_INFINITY
  }

  #expire(): void {
    this.#stopTimer()
    const now = this.#deps.clock.now()
    let earliest = Number.POSITIVE_INFINITY
    for (const entry of [...this.#inFlight.values(), ...this.#queue]) {
      if (entry.deadline <= now) this.#abandon(entry, 'deadlineExceeded')
      else earliest = Math.min(earliest, entry.deadline)
    }
    if (earliest !== Number.POSITIVE_INFINITY) this.#armTimer(earliest, now)
  }
}
