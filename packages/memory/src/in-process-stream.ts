import {
  type Clock,
  type MethodBinding,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type Timer,
} from '@stratakv/core'
import { assert, errorMessage, queueMicrotask } from '@stratakv/core/internal'

/**
 * `write` returns false once this many messages are queued. This is the high-water mark of Node's object streams, which
 * also count objects rather than bytes.
 */
const highWaterMark = 16
/**
 * Maximum number of queued messages. A write beyond this limit fails the call with RESOURCE_EXHAUSTED, so that memory
 * use stays bounded.
 */
const maxQueuedMessages = 65_536
/**
 * A call yields to the event loop after this many messages. Messages are delivered in microtasks, so two sides that
 * respond to each other synchronously would otherwise starve all timers and sockets.
 */
const messagesPerYield = 1024
/**
 * Duration of each yield, in ms. With 0, a caller and a handler that keep responding to each other would prevent
 * simulated time from advancing.
 */
const yieldMs = 1

/**
 * Converts a handler's error to a status. Anything other than an RpcStatusError is a bug in the handler and becomes
 * INTERNAL.
 */
export function toStatusError(error: unknown): RpcStatusError {
  // `isUnsent` describes a call that the handler has made. The caller's own call has arrived.
  if (error instanceof RpcStatusError)
    return error.isUnsent ? new RpcStatusError(error.status, error.message, { cause: error }) : error
  return new RpcStatusError(rpcStatus.internal, errorMessage(error), {
    cause: error,
  })
}

export function cancelledByCaller(cause: unknown): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'cancelled by the caller', { cause })
}

export function deadlineExceeded(timeoutMs: number): RpcStatusError {
  return new RpcStatusError(rpcStatus.deadlineExceeded, `no response within ${timeoutMs} ms`)
}

/** A handler's abort signal, created lazily on first access. */
export class CallSignal {
  #controller: AbortController | undefined
  #isAborted = false

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      if (this.#isAborted) this.#controller.abort()
    }
    return this.#controller.signal
  }

  abort(): void {
    this.#isAborted = true
    this.#controller?.abort()
  }
}

/** Counts the messages of a call in both directions. */
interface MessageCounter {
  messageCount: number
}

/** A pipe moves only forward through these states, and may skip `ending`. */
type PipeState =
  | 'open'
  /** Writes are ignored. The reader still receives the queued messages, and then the end. */
  | 'ending'
  /** The queue is empty, and no further callbacks are invoked. */
  | 'closed'

/**
 * One direction of a stream. Messages are delivered in microtasks, so that neither side's code runs inside the other's
 * `write`.
 */
class Pipe<T> {
  readonly #clock: Clock
  readonly #onOverflow: () => void
  /** Called when one of the reader's callbacks throws. */
  readonly #onReaderError: (error: unknown) => void
  #queue: T[] = []
  #receive: ((message: T) => void) | undefined
  #notifyEnd: (() => void) | undefined
  #notifyDrain: (() => void) | undefined
  #state: PipeState = 'open'
  #isPaused = false
  #isScheduled = false
  /** True from a `write` that returned false until the queue is empty. */
  #needsDrain = false
  #yieldTimer: Timer | undefined
  readonly #counter: MessageCounter

  constructor(clock: Clock, counter: MessageCounter, onOverflow: () => void, onReaderError: (error: unknown) => void) {
    this.#clock = clock
    this.#counter = counter
    this.#onOverflow = onOverflow
    this.#onReaderError = onReaderError
  }

  write(message: T): boolean {
    if (this.#state !== 'open') return true
    if (this.#queue.length >= maxQueuedMessages) {
      this.#onOverflow()
      return true
    }
    this.#queue.push(message)
    this.#schedule()
    if (this.#queue.length < highWaterMark) return true
    this.#needsDrain = true
    return false
  }

  /** Marks the end of the stream. The reader is notified after it has received all queued messages. */
  end(): void {
    if (this.#state === 'open') this.#state = 'ending'
    this.#schedule()
  }

  /** Discards all queued messages. No further callbacks are invoked. */
  destroy(): void {
    this.#state = 'closed'
    this.#queue = []
    this.#yieldTimer?.cancel()
  }

  onMessage(receive: (message: T) => void): void {
    this.#receive = receive
    this.#schedule()
  }

  onEnd(notify: () => void): void {
    this.#notifyEnd = notify
    this.#schedule()
  }

  onDrain(notify: () => void): void {
    this.#notifyDrain = notify
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#state === 'closed' || this.#isPaused) return
    this.#isScheduled = true
    queueMicrotask(this.#run)
  }

  readonly #run = (): void => {
    this.#isScheduled = false
    try {
      this.#deliver()
    } catch (error) {
      if (this.#queue.length > 0) this.#schedule()
      this.#onReaderError(error)
    }
  }

  #deliver(): void {
    // Callbacks may write during this loop, but writes only append, so iterating by index is safe.
    let deliveredCount = 0
    try {
      while (
        deliveredCount < this.#queue.length &&
        this.#receive !== undefined &&
        !this.#isPaused &&
        this.#state !== 'closed'
      ) {
        if (++this.#counter.messageCount % messagesPerYield === 0) {
          this.#isScheduled = true
          this.#yieldTimer = this.#clock.after(yieldMs, this.#run)
          break
        }
        this.#receive(this.#queue[deliveredCount++]!)
      }
    } finally {
      if (deliveredCount >= this.#queue.length) this.#queue.length = 0
      else if (deliveredCount > 0) this.#queue.splice(0, deliveredCount)
    }

    if (this.#state === 'closed' || this.#queue.length > 0) return
    if (this.#needsDrain) {
      this.#needsDrain = false
      this.#notifyDrain?.()
    }

    // The queue is empty, so the reader has received all messages and can be notified of the end.
    if (this.#state === 'ending' && !this.#isPaused && this.#queue.length === 0 && this.#notifyEnd !== undefined) {
      this.#state = 'closed'
      this.#notifyEnd()
    }
  }
}

/** Tracks active streams, so that closing a server or an RPC client can terminate them. */
export interface StreamHost {
  readonly clock: Clock
  /** Unregisters a call that has ended. */
  onEnded(call: InProcessStream): void
}

/** A call moves only forward through these states. `terminate` may skip `draining`. */
type CallState =
  | 'open'
  /** The handler has ended the call. The messages that it wrote earlier are still being delivered. */
  | 'draining'
  /** The status is final, and both pipes are closed. The caller has yet to be notified. */
  | 'finished'
  | 'notified'

/** The caller's side of an in-process streaming call. The handler's side is a {@link ServerStream}. */
export class InProcessStream implements RpcCallStream<unknown, unknown> {
  readonly #host: StreamHost
  readonly #requests: Pipe<unknown>
  readonly #responses: Pipe<unknown>
  readonly #handlerSignal = new CallSignal()
  readonly #signal: AbortSignal | undefined
  #timer: Timer | undefined
  #notifyEnd: ((error: RpcStatusError | undefined) => void) | undefined
  #status: RpcStatusError | undefined
  #state: CallState = 'open'

  constructor(host: StreamHost, options: RpcCallOptions | undefined) {
    this.#host = host
    const onOverflow = () =>
      this.terminate(
        new RpcStatusError(
          rpcStatus.resourceExhausted,
          `stream queue is full: ${maxQueuedMessages} messages are waiting to be read`,
        ),
      )

    const counter: MessageCounter = { messageCount: 0 }
    this.#requests = new Pipe(host.clock, counter, onOverflow, (error) => this.failFromHandler(toStatusError(error)))
    // An error thrown by the caller's own callback does not end the call. It is rethrown as an uncaught exception,
    // like an error in any other event callback.
    this.#responses = new Pipe(host.clock, counter, onOverflow, (error) => {
      throw error
    })
    this.#responses.onEnd(() => this.#finish())

    this.#signal = options?.signal
    if (this.#signal?.aborted) this.terminate(cancelledByCaller(this.#signal.reason))
    this.#signal?.addEventListener('abort', this.#onAbort)
    const timeoutMs = options?.timeoutMs
    if (timeoutMs !== undefined && timeoutMs <= 0) this.terminate(deadlineExceeded(timeoutMs))
    else if (timeoutMs !== undefined && !this.isFinished) {
      this.#timer = host.clock.after(timeoutMs, () => this.terminate(deadlineExceeded(timeoutMs)))
    }
  }

  get isFinished(): boolean {
    return this.#state === 'finished' || this.#state === 'notified'
  }

  /** Runs the handler, passing it the server side of the stream. */
  run(binding: MethodBinding & { style: 'stream' }, options: RpcCallOptions | undefined): void {
    if (this.isFinished) return
    const stream = new ServerStream(this, this.#requests, this.#responses, this.#handlerSignal, options)
    const hasSingleResponse = binding.method.kind === 'client-stream'
    try {
      binding.handle(hasSingleResponse ? new SingleResponseStream(stream) : stream)
    } catch (error) {
      this.failFromHandler(toStatusError(error))
    }
  }

  write(message: unknown): boolean {
    return this.#requests.write(message)
  }

  onDrain(notify: () => void): void {
    this.#requests.onDrain(notify)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#responses.onMessage(receive)
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#notifyEnd = notify
    if (this.isFinished) queueMicrotask(this.#emitEnd)
  }

  pause(): void {
    this.#responses.pause()
  }

  resume(): void {
    this.#responses.resume()
  }

  halfClose(): void {
    this.#requests.end()
  }

  cancel(): void {
    this.terminate(cancelledByCaller(undefined))
  }

  /** Terminates the call on behalf of the caller, or because one side was closed. In-flight messages are lost. */
  terminate(error: RpcStatusError): void {
    if (this.isFinished) return
    const isHandlerRunning = this.#state === 'open'
    this.#state = 'finished'
    this.#status = error
    this.#responses.destroy()
    this.#requests.destroy()
    this.#cleanUp()
    if (isHandlerRunning) this.#handlerSignal.abort()
    queueMicrotask(this.#emitEnd)
  }

  /**
   * Ends the call on behalf of the handler. The caller is notified after it has received all messages written earlier.
   */
  endFromHandler(): void {
    if (this.#state !== 'open') return
    this.#state = 'draining'
    this.#requests.destroy()
    this.#responses.end()
  }

  failFromHandler(error: RpcStatusError): void {
    if (this.#state !== 'open') return
    this.#status = error
    this.endFromHandler()
  }

  #finish(): void {
    assert(this.#state === 'draining', 'only the handler can end the responses of a call')
    this.#state = 'finished'
    this.#cleanUp()
    this.#emitEnd()
  }

  readonly #emitEnd = (): void => {
    if (this.#state !== 'finished' || this.#notifyEnd === undefined) return
    this.#state = 'notified'
    this.#notifyEnd(this.#status)
  }

  readonly #onAbort = (): void => this.terminate(cancelledByCaller(this.#signal?.reason))

  #cleanUp(): void {
    this.#timer?.cancel()
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#host.onEnded(this)
  }
}

class ServerStream implements RpcStream<unknown, unknown> {
  readonly peer = 'in-process'
  readonly #call: InProcessStream
  readonly #requests: Pipe<unknown>
  readonly #responses: Pipe<unknown>
  readonly #signal: CallSignal
  readonly #options: RpcCallOptions | undefined

  constructor(
    call: InProcessStream,
    requests: Pipe<unknown>,
    responses: Pipe<unknown>,
    signal: CallSignal,
    options: RpcCallOptions | undefined,
  ) {
    this.#call = call
    this.#requests = requests
    this.#responses = responses
    this.#signal = signal
    this.#options = options
  }

  get signal(): AbortSignal {
    return this.#signal.signal
  }

  metadata(name: string): string | undefined {
    return metadataOf(this.#options, name)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#requests.onMessage(receive)
  }

  onHalfClose(notify: () => void): void {
    this.#requests.onEnd(notify)
  }

  write(message: unknown): boolean {
    return this.#responses.write(message)
  }

  onDrain(notify: () => void): void {
    this.#responses.onDrain(notify)
  }

  pause(): void {
    this.#requests.pause()
  }

  resume(): void {
    this.#requests.resume()
  }

  end(): void {
    this.#call.endFromHandler()
  }

  fail(error: RpcStatusError): void {
    this.#call.failFromHandler(error)
  }
}

/**
 * The handler's side of a client-streaming call, which has one response. The first `write` ends the call; `end` without
 * a `write` is an error.
 */
class SingleResponseStream implements RpcStream<unknown, unknown> {
  readonly #stream: ServerStream

  constructor(stream: ServerStream) {
    this.#stream = stream
  }

  get peer(): string {
    return this.#stream.peer
  }

  get signal(): AbortSignal {
    return this.#stream.signal
  }

  metadata(name: string): string | undefined {
    return this.#stream.metadata(name)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#stream.onMessage(receive)
  }

  onHalfClose(notify: () => void): void {
    this.#stream.onHalfClose(notify)
  }

  write(message: unknown): boolean {
    this.#stream.write(message)
    this.#stream.end()
    return true
  }

  onDrain(): void {}

  pause(): void {
    this.#stream.pause()
  }

  resume(): void {
    this.#stream.resume()
  }

  end(): void {
    this.#stream.fail(new RpcStatusError(rpcStatus.internal, 'the handler ended the call without a response'))
  }

  fail(error: RpcStatusError): void {
    this.#stream.fail(error)
  }
}

export function metadataOf(options: RpcCallOptions | undefined, name: string): string | undefined {
  const metadata = options?.metadata
  return metadata !== undefined && Object.hasOwn(metadata, name) ? metadata[name] : undefined
}
