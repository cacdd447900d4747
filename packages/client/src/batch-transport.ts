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
import { tikvMethods } from '@stratakv/proto'
import {
  BatchCommandsRequest,
  type BatchCommandsRequest_Request,
  type BatchCommandsRequest_Request_Cmd,
  type BatchCommandsResponse,
  type BatchCommandsResponse_Response,
} from '@stratakv/proto/tikvpb'
import { type CommandTransport, directTransport, NotSentError, type TransportCommand } from './command-transport.ts'

export interface BatchTransportDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly telemetry: Telemetry
}

export interface BatchTransportOptions {
  /** Most commands in one message. Further ones go into the next. */
  readonly maxBatchCount: number
  /** Most unanswered commands of one store. Further ones wait, in order. */
  readonly maxInFlight: number
  /** Most commands that wait for one store. Further ones are sent as separate calls. */
  readonly maxWaiting: number
  /** Wait before a new stream after one has failed. It doubles, up to `maxReopenMs`, with each stream that fails without an answer. */
  readonly minReopenMs: number
  readonly maxReopenMs: number
}

/** `maxBatchCount` is client-go's (`max-batch-size`). */
export const defaultBatchTransportOptions: BatchTransportOptions = {
  maxBatchCount: 128,
  maxInFlight: 4096,
  maxWaiting: 65_536,
  minReopenMs: 100,
  maxReopenMs: 3000,
}

/** A command that waits or has been sent. */
interface Entry {
  readonly command: TransportCommand<unknown, unknown>
  readonly request: unknown
  readonly signal: AbortSignal | undefined
  readonly deadline: Instant
  readonly resolve: (response: MaybePromise<unknown>) => void
  readonly reject: (error: Error) => void
  onAbort: (() => void) | undefined
  /** The id with which the command was sent; 0 while it waits. */
  id: number
}

/**
 * Sends commands in BatchCommands messages, over one stream per store. Commands that are given at the same moment share a message. A
 * lone command is sent at once, and the busier the program, the larger the batches. Nothing waits a fixed time for more commands;
 * client-go can do this for overloaded stores, but not by default. Commands that BatchCommands does not support are sent as separate
 * calls. So are all commands while no stream can be opened.
 */
export function batchTransport(deps: BatchTransportDeps, options: BatchTransportOptions): CommandTransport {
  const direct = directTransport(deps.rpc)
  const batchRequests = deps.telemetry.histogram({
    name: 'tikv_client_batch_requests',
    help: 'Commands of one BatchCommands message.',
    buckets: sizeBuckets,
  })
  /** By address. It grows only with the number of addresses that stores have had since the client was made. */
  const connections = new Map<string, BatchConnection>()
  let isClosed = false

  function connectionOf(address: string): BatchConnection {
    let connection = connections.get(address)
    if (connection === undefined) {
      connection = new BatchConnection({ ...deps, direct, batchRequests }, options, address)
      connections.set(address, connection)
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
    ): MaybePromise<Res> {
      if (isClosed) throw new ClosedError('client')
      if (command.batchName === undefined) return direct.send(address, command, request, signal)
      return connectionOf(address).send(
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

/** Runs a callback after those of all events that are due by now. Browsers have no `setImmediate`, but they do not send batches either. */
const endOfTurn: (run: () => void) => void = typeof setImmediate === 'function' ? setImmediate : queueMicrotask

/** Powers of two up to 1024. */
const sizeBuckets = Array.from({ length: 11 }, (_, index) => 2 ** index)

interface BatchConnectionDeps extends BatchTransportDeps {
  readonly direct: CommandTransport
  readonly batchRequests: Histogram
}

type BatchStream = RpcCallStream<BatchCommandsRequest, BatchCommandsResponse>

/** The stream to one store, and the commands that wait or are unanswered. A failed stream is replaced. */
class BatchConnection {
  readonly #deps: BatchConnectionDeps
  readonly #options: BatchTransportOptions
  readonly #address: string
  #stream: BatchStream | undefined
  /** No new stream is opened before this time. */
  #reopenAt: Instant = 0
  #failureCount = 0
  /** True while the transport's buffer is full. */
  #isBlocked = false
  #isFlushing = false
  #waiting: Entry[] = []
  readonly #inFlight = new Map<number, Entry>()
  #nextId = 1
  #timer: Timer | undefined
  #timerDue: Instant = Number.POSITIVE_INFINITY

  constructor(deps: BatchConnectionDeps, options: BatchTransportOptions, address: string) {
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
    const hasNoStream = this.#stream === undefined && now < this.#reopenAt
    if (hasNoStream || this.#waiting.length >= this.#options.maxWaiting) {
      return this.#deps.direct.send(this.#address, command, request, signal)
    }
    return new Promise((resolve, reject) => {
      const deadline = now + command.timeoutMs
      const entry: Entry = { command, request, signal, deadline, resolve, reject, onAbort: undefined, id: 0 }
      if (signal !== undefined) this.#watch(entry, signal)
      this.#waiting.push(entry)
      this.#armTimer(deadline, now)
      this.#flushSoon()
    })
  }

  close(): void {
    const [sent, waiting] = [[...this.#inFlight.values()], this.#waiting]
    this.#inFlight.clear()
    this.#waiting = []
    this.#stopTimer()
    this.#stream?.cancel()
    this.#stream = undefined
    for (const entry of sent) this.#fail(entry, new RpcStatusError(rpcStatus.cancelled, 'the client was closed'))
    for (const entry of waiting) this.#fail(entry, new ClosedError('client'))
  }

  #watch(entry: Entry, signal: AbortSignal): void {
    entry.onAbort = () => {
      this.#take(entry)
      if (this.#isIdle()) this.#stopTimer()
    }
    signal.addEventListener('abort', entry.onAbort)
  }

  /** Ends a command before its answer. If it was sent, it may have been executed. */
  #take(entry: Entry, status: 'cancelled' | 'deadlineExceeded' = 'cancelled'): void {
    const error = new RpcStatusError(rpcStatus[status], `${this.#address} has not answered`)
    if (entry.id === 0) {
      this.#waiting.splice(this.#waiting.indexOf(entry), 1)
      this.#fail(entry, new NotSentError(error))
    } else {
      // An answer that comes later is ignored.
      this.#inFlight.delete(entry.id)
      this.#fail(entry, error)
      this.#flushSoon()
    }
  }

  /**
   * Sends the waiting commands. With nothing under way this happens as soon as the running code returns, so that a lone command does not
   * wait. Otherwise it happens after all events that are due, so that commands of different events share a message. With 64 callers this
   * makes five times as many gets per second of CPU.
   */
  #flushSoon(): void {
    if (this.#isFlushing || this.#waiting.length === 0) return
    this.#isFlushing = true
    const soon = this.#inFlight.size === 0 ? queueMicrotask : endOfTurn
    soon(() => {
      this.#isFlushing = false
      this.#flush()
    })
  }

  #flush(): void {
    while (this.#waiting.length > 0 && !this.#isBlocked) {
      const room = this.#options.maxInFlight - this.#inFlight.size
      const count = Math.min(room, this.#waiting.length, this.#options.maxBatchCount)
      if (count <= 0) return
      const stream = this.#stream ?? this.#open()
      if (stream === undefined) return
      const entries = this.#waiting.length === count ? this.#waiting : this.#waiting.slice(0, count)
      this.#waiting = this.#waiting.length === count ? [] : this.#waiting.slice(count)
      this.#write(stream, entries)
    }
  }

  #write(stream: BatchStream, entries: readonly Entry[]): void {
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

  /** Opens a stream. `undefined`: that has failed, and all waiting commands with it. */
  #open(): BatchStream | undefined {
    let stream: BatchStream
    try {
      stream = this.#deps.rpc.stream(this.#address, tikvMethods.batchCommands)
    } catch (error) {
      const entries = this.#waiting
      this.#waiting = []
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
      if (this.#stream === stream) this.#lose(error)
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
      this.#answer(entry, responses[index]!)
    }
    if (this.#isIdle()) this.#stopTimer()
    else this.#flushSoon()
  }

  #answer(entry: Entry, { cmd }: BatchCommandsResponse_Response): void {
    this.#unwatch(entry)
    if (cmd?.case === entry.command.batchName) entry.resolve(cmd!.value)
    // A server that does not know the command sends an empty response.
    else
      entry.reject(
        new RpcStatusError(rpcStatus.unimplemented, `${this.#address} does not batch ${entry.command.batchName}`),
      )
  }

  /** Handles the end of the stream. Commands that were sent on it may have been executed. */
  #lose(cause: RpcStatusError | undefined): void {
    const { clock } = this.#deps
    const { minReopenMs, maxReopenMs } = this.#options
    this.#stream = undefined
    this.#isBlocked = false
    this.#reopenAt = clock.now() + Math.min(maxReopenMs, minReopenMs * 2 ** this.#failureCount)
    this.#failureCount++
    const [sent, waiting] = [[...this.#inFlight.values()], this.#waiting]
    this.#inFlight.clear()
    this.#waiting = []
    this.#stopTimer()
    const why = cause === undefined ? 'the server ended it' : cause.message
    for (const entry of sent) {
      // A single command that the server does not know ends the stream for all. So each command is sent again by itself.
      if (cause?.status === rpcStatus.unimplemented) this.#sendDirectly(entry)
      else
        this.#fail(
          entry,
          new RpcStatusError(rpcStatus.unavailable, `the stream to ${this.#address} ended: ${why}`, { cause }),
        )
    }
    for (const entry of waiting) this.#sendDirectly(entry)
  }

  #sendDirectly(entry: Entry): void {
    this.#unwatch(entry)
    try {
      entry.resolve(this.#deps.direct.send(this.#address, entry.command, entry.request, entry.signal))
    } catch (error) {
      entry.reject(error as Error)
    }
  }

  #fail(entry: Entry, error: Error): void {
    this.#unwatch(entry)
    entry.reject(error)
  }

  #unwatch(entry: Entry): void {
    if (entry.onAbort !== undefined) entry.signal?.removeEventListener('abort', entry.onAbort)
  }

  #isIdle(): boolean {
    return this.#inFlight.size === 0 && this.#waiting.length === 0
  }

  /** One timer for all commands. It is due no later than the earliest deadline. */
  #armTimer(deadline: Instant, now: Instant): void {
    if (deadline >= this.#timerDue) return
    this.#stopTimer()
    this.#timerDue = deadline
    this.#timer = this.#deps.clock.after(deadline - now, () => this.#expire())
  }

  #stopTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#timerDue = Number.POSITIVE_INFINITY
  }

  #expire(): void {
    this.#stopTimer()
    const now = this.#deps.clock.now()
    let earliest = Number.POSITIVE_INFINITY
    for (const entry of [...this.#inFlight.values(), ...this.#waiting]) {
      if (entry.deadline <= now) this.#take(entry, 'deadlineExceeded')
      else earliest = Math.min(earliest, entry.deadline)
    }
    if (earliest !== Number.POSITIVE_INFINITY) this.#armTimer(earliest, now)
  }
}
