import type { Clock, Timer } from './clock.ts'
import type { RpcCallOptions, RpcCallStream } from './rpc.ts'
import { type MethodBinding, RpcStatusError, type RpcStream, rpcStatus } from './rpc-service.ts'

/**
 * With this many waiting messages `write` returns false. The limit is that of Node's object streams, which also count objects, not bytes.
 */
const queuedMessagesMark = 16
/**
 * Most messages that may wait. If a writer goes on beyond it, its call ends with RESOURCE_EXHAUSTED, because the queue fills the memory.
 */
const maxQueuedMessages = 65_536
/**
 * After this many messages of a call, the next one waits for a timer. Messages are handed over in microtasks, so without these pauses two
 * sides that answer each other at once would keep all timers and sockets of the process waiting.
 */
const messagesPerTurn = 1024
/** Length of such a pause. It is not 0, because two sides that answer each other at once would then stop simulated time. */
const nextTurnMs = 1

/** The status for an error that a handler threw. Any error but an RpcStatusError is a bug of the handler, and becomes INTERNAL. */
export function statusOf(error: unknown): RpcStatusError {
  if (error instanceof RpcStatusError) return error
  return new RpcStatusError(rpcStatus.internal, error instanceof Error ? error.message : String(error), {
    cause: error,
  })
}

export function cancelledByCaller(cause: unknown): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'the caller gave the call up', { cause })
}

export function deadlineExceeded(timeoutMs: number): RpcStatusError {
  return new RpcStatusError(rpcStatus.deadlineExceeded, `no answer within ${timeoutMs} ms`)
}

/** The abort signal of a handler. It is made only when the handler asks for it. */
export class CallSignal {
  #abort: AbortController | undefined
  #isAborted = false

  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      this.#abort = new AbortController()
      if (this.#isAborted) this.#abort.abort()
    }
    return this.#abort.signal
  }

  abort(): void {
    this.#isAborted = true
    this.#abort?.abort()
  }
}

/** Counts the messages of a call in both directions. */
interface Pace {
  messageCount: number
}

/** One direction of a stream. Messages are handed over in microtasks, so that neither side's code runs inside the other's `write`. */
class Pipe<T> {
  readonly #clock: Clock
  readonly #overflow: () => void
  /** Called with the error that a callback of the reader threw. */
  readonly #readerFailed: (error: unknown) => void
  #queue: T[] = []
  #receive: ((message: T) => void) | undefined
  #notifyEnd: (() => void) | undefined
  #notifyDrain: (() => void) | undefined
  #isEnded = false
  #isDropped = false
  #isPaused = false
  #isScheduled = false
  #isOverMark = false
  #nextTurn: Timer | undefined
  readonly #pace: Pace

  constructor(clock: Clock, pace: Pace, overflow: () => void, readerFailed: (error: unknown) => void) {
    this.#clock = clock
    this.#pace = pace
    this.#overflow = overflow
    this.#readerFailed = readerFailed
  }

  write(message: T): boolean {
    if (this.#isEnded || this.#isDropped) return true
    if (this.#queue.length >= maxQueuedMessages) {
      this.#overflow()
      return true
    }
    this.#queue.push(message)
    this.#schedule()
    if (this.#queue.length < queuedMessagesMark) return true
    this.#isOverMark = true
    return false
  }

  /** The writer sends no more messages. The reader is told after it has received all of them. */
  end(): void {
    this.#isEnded = true
    this.#schedule()
  }

  /** Throws away all waiting messages. No callback is called any more. */
  drop(): void {
    this.#isDropped = true
    this.#queue = []
    this.#nextTurn?.cancel()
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
    if (this.#isScheduled || this.#isDropped || this.#isPaused) return
    this.#isScheduled = true
    queueMicrotask(this.#run)
  }

  readonly #run = (): void => {
    this.#isScheduled = false
    try {
      this.#handOver()
    } catch (error) {
      if (this.#queue.length > 0) this.#schedule()
      this.#readerFailed(error)
    }
  }

  #handOver(): void {
    // Callbacks may write while this loop runs, but that only appends messages. So a position is enough to walk through the queue.
    let taken = 0
    try {
      while (taken < this.#queue.length && this.#receive !== undefined && !this.#isPaused && !this.#isDropped) {
        if (++this.#pace.messageCount % messagesPerTurn === 0) {
          this.#isScheduled = true
          this.#nextTurn = this.#clock.after(nextTurnMs, this.#run)
          break
        }
        this.#receive(this.#queue[taken++]!)
      }
    } finally {
      if (taken >= this.#queue.length) this.#queue.length = 0
      else if (taken > 0) this.#queue.splice(0, taken)
    }
    if (this.#isDropped || this.#queue.length > 0) return
    if (this.#isOverMark) {
      this.#isOverMark = false
      this.#notifyDrain?.()
    }
    // The queue is empty, so the reader has received all messages and can be told of the end.
    if (this.#isEnded && !this.#isPaused && this.#queue.length === 0 && this.#notifyEnd !== undefined) {
      this.#isDropped = true
      this.#notifyEnd()
    }
  }
}

/** Keeps the list of running streams, so that a server or a caller that closes can end them. */
export interface StreamHost {
  readonly clock: Clock
  /** The call has ended and leaves the list. */
  left(call: InProcessStream): void
}

/** A streaming call within one process. This is the caller's end of it; the handler has a {@link HandlerEnd}. */
export class InProcessStream implements RpcCallStream<unknown, unknown> {
  readonly #host: StreamHost
  readonly #requests: Pipe<unknown>
  readonly #answers: Pipe<unknown>
  readonly #handlerSignal = new CallSignal()
  readonly #signal: AbortSignal | undefined
  #timer: Timer | undefined
  #notifyEnd: ((error: RpcStatusError | undefined) => void) | undefined
  #status: RpcStatusError | undefined
  /** The handler has ended the call, or was told that the call has ended. Only messages that it wrote before may still reach the caller. */
  #isHandlerDone = false
  /** The outcome is final: the caller has been told, or is about to be. */
  #isOver = false
  #isTold = false

  constructor(host: StreamHost, options: RpcCallOptions | undefined) {
    this.#host = host
    const overflow = () =>
      this.endNow(
        new RpcStatusError(
          rpcStatus.resourceExhausted,
          `${maxQueuedMessages} messages of a stream are waiting to be read`,
        ),
      )
    const pace: Pace = { messageCount: 0 }
    this.#requests = new Pipe(host.clock, pace, overflow, (error) => this.failFromHandler(statusOf(error)))
    // An error from the caller's own callback does not end the call. It stays uncaught, like an error in any other callback.
    this.#answers = new Pipe(host.clock, pace, overflow, (error) => {
      throw error
    })
    this.#answers.onEnd(() => this.#tell(this.#status))
    this.#signal = options?.signal
    if (this.#signal?.aborted) this.endNow(cancelledByCaller(this.#signal.reason))
    this.#signal?.addEventListener('abort', this.#onAbort)
    const timeoutMs = options?.timeoutMs
    if (timeoutMs !== undefined && timeoutMs <= 0) this.endNow(deadlineExceeded(timeoutMs))
    else if (timeoutMs !== undefined && !this.#isOver) {
      this.#timer = host.clock.after(timeoutMs, () => this.endNow(deadlineExceeded(timeoutMs)))
    }
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Calls the handler with its end of the stream. */
  run(binding: MethodBinding & { style: 'stream' }, options: RpcCallOptions | undefined): void {
    if (this.#isOver) return
    const end = new HandlerEnd(this, this.#requests, this.#answers, this.#handlerSignal, options)
    const isAnsweredOnce = binding.method.kind === 'client-stream'
    try {
      binding.handle(isAnsweredOnce ? new AnswerOnceEnd(end) : end)
    } catch (error) {
      this.failFromHandler(statusOf(error))
    }
  }

  write(message: unknown): boolean {
    return this.#requests.write(message)
  }

  onDrain(notify: () => void): void {
    this.#requests.onDrain(notify)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#answers.onMessage(receive)
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#notifyEnd = notify
    if (this.#isOver) queueMicrotask(this.#tellNow)
  }

  pause(): void {
    this.#answers.pause()
  }

  resume(): void {
    this.#answers.resume()
  }

  halfClose(): void {
    this.#requests.end()
  }

  cancel(): void {
    this.endNow(cancelledByCaller(undefined))
  }

  /** Ends the call for the caller, or because one side was closed. Messages that are on their way are lost. */
  endNow(error: RpcStatusError): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#status = error
    this.#answers.drop()
    this.#requests.drop()
    this.#leave()
    if (!this.#isHandlerDone) {
      this.#isHandlerDone = true
      this.#handlerSignal.abort()
    }
    queueMicrotask(this.#tellNow)
  }

  /** Ends the call for the handler. The caller is told after it has received all messages that were written before. */
  endFromHandler(): void {
    if (this.#isHandlerDone) return
    this.#isHandlerDone = true
    this.#requests.drop()
    this.#answers.end()
  }

  failFromHandler(error: RpcStatusError): void {
    if (this.#isHandlerDone) return
    this.#status = error
    this.endFromHandler()
  }

  #tell(error: RpcStatusError | undefined): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#status = error
    this.#leave()
    this.#tellNow()
  }

  readonly #tellNow = (): void => {
    if (this.#isTold || this.#notifyEnd === undefined) return
    this.#isTold = true
    this.#notifyEnd(this.#status)
  }

  readonly #onAbort = (): void => this.endNow(cancelledByCaller(this.#signal?.reason))

  #leave(): void {
    this.#timer?.cancel()
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#host.left(this)
  }
}

class HandlerEnd implements RpcStream<unknown, unknown> {
  readonly peer = 'in-process'
  readonly #call: InProcessStream
  readonly #requests: Pipe<unknown>
  readonly #answers: Pipe<unknown>
  readonly #signal: CallSignal
  readonly #options: RpcCallOptions | undefined

  constructor(
    call: InProcessStream,
    requests: Pipe<unknown>,
    answers: Pipe<unknown>,
    signal: CallSignal,
    options: RpcCallOptions | undefined,
  ) {
    this.#call = call
    this.#requests = requests
    this.#answers = answers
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
    return this.#answers.write(message)
  }

  onDrain(notify: () => void): void {
    this.#answers.onDrain(notify)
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

/** The handler's end of a client-stream call, which has one answer. The first `write` ends the call; an `end` without it is an error. */
class AnswerOnceEnd implements RpcStream<unknown, unknown> {
  readonly #end: HandlerEnd

  constructor(end: HandlerEnd) {
    this.#end = end
  }

  get peer(): string {
    return this.#end.peer
  }

  get signal(): AbortSignal {
    return this.#end.signal
  }

  metadata(name: string): string | undefined {
    return this.#end.metadata(name)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#end.onMessage(receive)
  }

  onHalfClose(notify: () => void): void {
    this.#end.onHalfClose(notify)
  }

  write(message: unknown): boolean {
    this.#end.write(message)
    this.#end.end()
    return true
  }

  onDrain(): void {}

  pause(): void {
    this.#end.pause()
  }

  resume(): void {
    this.#end.resume()
  }

  end(): void {
    this.#end.fail(new RpcStatusError(rpcStatus.internal, 'no answer was given'))
  }

  fail(error: RpcStatusError): void {
    this.#end.fail(error)
  }
}

export function metadataOf(options: RpcCallOptions | undefined, name: string): string | undefined {
  const metadata = options?.metadata
  return metadata !== undefined && Object.hasOwn(metadata, name) ? metadata[name] : undefined
}
