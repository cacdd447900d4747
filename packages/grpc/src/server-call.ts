import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import {
  type Clock,
  FieldBudget,
  type MethodDefinition,
  ParseError,
  type RpcCall,
  RpcStatusError,
  rpcStatus,
  StrataError,
  type Timer,
} from '@stratakv/core'
import { errorMessage, overLimit } from '@stratakv/core/internal'
import type { ActiveCalls } from './active-calls.ts'
import type { CallScheduler } from './call-scheduler.ts'
import type { CallOutcome } from './call-status.ts'
import { decompressorFor } from './message-compression.ts'
import { FrameReader, frameMessage } from './message-frames.ts'
import { nodeHttp2 } from './node-modules.ts'
import { objectOverheadBytes, type PartialRequest, type RequestMemory } from './request-memory.ts'
import { respondWithStatus, responseHeaders, sendStatus } from './server-response.ts'
import type { UnreadResponses } from './unread-responses.ts'

/** Called with an unexpected handler error, which indicates a bug. */
export type UnexpectedErrorHandler = (path: string, error: unknown) => void

/** State that all calls of one server share. */
export interface ServerContext {
  readonly clock: Clock
  readonly activeCalls: ActiveCalls
  readonly scheduler: CallScheduler
  readonly unreadResponses: UnreadResponses
  readonly requestMemory: RequestMemory
  /** Maximum size of a request message. A larger one fails its call with RESOURCE_EXHAUSTED. */
  readonly maxReceiveBytes: number
  readonly reportUnexpectedError: UnexpectedErrorHandler
  readonly onCallFailed?: ((error: RpcStatusError) => void) | undefined
}

/** An incoming call. A `ServerCall` requires that the router has checked its headers. */
export interface IncomingCall {
  readonly stream: ServerHttp2Stream
  readonly headers: IncomingHttpHeaders
  /** `address:port` of the client (the gRPC peer, not a Raft peer). */
  readonly peer: string
  readonly identity: string | undefined
}

/**
 * The server side of one call, from receiving the request headers to sending the status. Subclasses define how many
 * messages the call may carry, and pass the messages to the handler.
 */
export abstract class ServerCall implements RpcCall, PartialRequest {
  readonly peer: string
  readonly identity: string | undefined
  protected readonly method: MethodDefinition<unknown, unknown>
  protected readonly context: ServerContext
  protected readonly stream: ServerHttp2Stream
  protected readonly reader: FrameReader
  readonly #headers: IncomingHttpHeaders
  #deadlineTimer: Timer | undefined
  #outcome: CallOutcome | undefined
  /** Created lazily, because unary handlers rarely use the signal. */
  #abortController: AbortController | undefined
  #isAborted = false
  #isClosed = false
  /** Whether the call counts as in flight, so that a graceful shutdown waits for it. */
  #isBusy = false
  /** Bytes of responses that the client has not read yet. */
  #unreadBytes = 0
  /** Bytes reserved in `RequestMemory` for the data buffered in `reader`. */
  #bufferedBytes = 0
  /**
   * Bytes reserved in `RequestMemory` for the message that `nextRequest` returned. A subclass takes ownership of the
   * reservation with `takeRequestBytes`.
   */
  #requestBytes = 0

  constructor(
    { stream, headers, peer, identity }: IncomingCall,
    method: MethodDefinition<unknown, unknown>,
    context: ServerContext,
  ) {
    this.peer = peer
    this.identity = identity
    this.method = method
    this.context = context
    this.stream = stream
    this.reader = new FrameReader(
      context.maxReceiveBytes,
      decompressorFor(headers['grpc-encoding'] as string | undefined)!,
    )
    this.#headers = headers
  }

  /** Called when bytes have arrived, to consume the complete messages in `reader`. */
  protected abstract onData(): void
  /** Called once, when the client has finished sending. */
  protected abstract handleHalfClose(): void
  /** Called once, after the call has ended in any way. */
  protected abstract handleClose(): void

  /** Starts to read the request. */
  begin(): void {
    const { stream } = this
    this.setBusy(this.method.kind === 'unary')
    stream.on('data', (chunk: Buffer) => {
      if (this.#outcome !== undefined) return
      this.reader.push(chunk)
      this.processBufferedData()
    })
    stream.on('end', () => {
      // Node also emits `end` after a reset or a lost connection, when the requests may be incomplete.
      if (this.canSend) this.runOrFail(() => this.handleHalfClose())
    })
    stream.on('wantTrailers', () => {
      // The client has read all messages.
      this.#setUnreadBytes(0)
      sendStatus(stream, this.#outcome ?? 'ok')
    })
    stream.on('close', () => this.#onStreamClosed())
    const timeout = this.#headers['grpc-timeout']
    if (timeout !== undefined) this.#startDeadline(parseTimeout(String(timeout))!)
  }

  setBusy(isBusy: boolean): void {
    if (isBusy === this.#isBusy || this.#isClosed) return
    this.#isBusy = isBusy
    if (isBusy) this.context.activeCalls.begin()
    else this.context.activeCalls.end()
  }

  metadata(name: string): string | undefined {
    const value = this.#headers[name]
    // Node joins the values of a repeated header with commas.
    return value === undefined ? undefined : String(value).split(',', 1)[0]
  }

  /** The signal is aborted when the call has ended in any way, so that handlers can clean up. */
  get signal(): AbortSignal {
    if (this.#abortController === undefined) {
      this.#abortController = new AbortController()
      if (this.#isAborted) this.#abortController.abort()
    }
    return this.#abortController.signal
  }

  /** Whether the call's status has been decided. Later messages are dropped. */
  protected get isFinished(): boolean {
    return this.#outcome !== undefined
  }

  /** False as soon as the client has disconnected. The stream closes a little later. */
  protected get canSend(): boolean {
    return !this.stream.closed && !this.stream.destroyed
  }

  /** True if the connection has too many unread responses. */
  protected get isOverUnreadLimit(): boolean {
    return this.context.unreadResponses.isOverLimit(this.peer)
  }

  evict(error: RpcStatusError): void {
    this.finish(error)
  }

  /** Delivers the complete messages, and reserves request memory for the bytes that remain buffered. */
  protected processBufferedData(): void {
    this.runOrFail(() => {
      this.onData()
      this.#setBufferedBytes(this.reader.bufferedBytes)
    })
  }

  /** The next complete message, decompressed. @throws RpcStatusError if it is too large, or there is no memory for it */
  protected nextRequest(): Uint8Array | undefined {
    const bytes = this.reader.next()
    if (bytes === undefined) return undefined
    this.#setBufferedBytes(0)
    this.#reserveRequestBytes(bytes.length)
    return bytes
  }

  /**
   * Transfers the current message's memory reservation to the caller, who must release it. Returns its size in bytes.
   * This is needed because a handler can still use the message after its call has ended.
   */
  protected takeRequestBytes(): number {
    const sizeBytes = this.#requestBytes
    this.#requestBytes = 0
    return sizeBytes
  }

  #reserveRequestBytes(sizeBytes: number): void {
    this.context.requestMemory.resize(this, this.#requestBytes, this.#requestBytes + sizeBytes)
    this.#requestBytes += sizeBytes
  }

  #setBufferedBytes(sizeBytes: number): void {
    if (sizeBytes === this.#bufferedBytes) return
    const { requestMemory } = this.context
    requestMemory.resize(this, this.#bufferedBytes, sizeBytes)
    if (this.#bufferedBytes === 0) requestMemory.beginPartialRequest(this)
    else if (sizeBytes === 0) requestMemory.endPartialRequest(this)
    this.#bufferedBytes = sizeBytes
  }

  /**
   * Frees the requests that no handler has received. This cannot wait until the HTTP/2 stream closes, because a client
   * can keep the stream open long after the call has ended.
   */
  protected dropRequests(): void {
    this.reader.clear()
    this.#setBufferedBytes(0)
    this.context.requestMemory.release(this.takeRequestBytes())
  }

  /**
   * Decodes a request.
   * @throws RpcStatusError RESOURCE_EXHAUSTED if the request has too many fields, UNAVAILABLE if there is no memory for
   * the decoded fields, or INTERNAL if the bytes are malformed (as in other gRPC servers). An RpcStatusError from the
   * decoder is rethrown unchanged.
   */
  protected decode(bytes: Uint8Array): unknown {
    try {
      const budget = new FieldBudget()
      const request = this.method.request.decode(bytes, budget)
      this.#reserveRequestBytes(budget.usedCount * objectOverheadBytes)
      return request
    } catch (cause) {
      if (cause instanceof RpcStatusError) throw cause
      if (cause instanceof ParseError && cause.code === 'TOO_MANY_FIELDS')
        throw overLimit('request-size', new RpcStatusError(rpcStatus.resourceExhausted, cause.message, { cause }))
      const detail = errorMessage(cause)
      throw new RpcStatusError(rpcStatus.internal, `malformed request: ${detail}`, { cause })
    }
  }

  /** Runs handler or decoder code. An error that it throws fails only this call. */
  protected runOrFail(run: () => void): void {
    try {
      if (this.#outcome === undefined) run()
    } catch (error) {
      this.failWith(error)
    }
  }

  protected failWith(error: unknown): void {
    if (error instanceof RpcStatusError) {
      this.finish(error)
      return
    }
    this.context.reportUnexpectedError(this.method.path, error)
    const detail = errorMessage(error)
    this.finish(new RpcStatusError(rpcStatus.internal, detail, { cause: error }))
  }

  /** Sends a message. `onConsumed` is called when the client has read it. */
  protected send(message: unknown, onConsumed?: () => void): void {
    if (!this.canSend) return
    if (this.context.unreadResponses.shouldDropResponses(this.peer)) {
      this.finish(
        overLimit(
          'response-memory',
          new RpcStatusError(
            rpcStatus.unavailable,
            'too many unread responses on this connection; retry with fewer requests in flight',
          ),
        ),
      )
      return
    }

    let buffers: readonly Buffer[]
    try {
      buffers = frameMessage(this.method.response.encode(message))
    } catch (cause) {
      if (!(cause instanceof StrataError && cause.code === 'PROTO_TOO_LARGE')) throw cause
      this.finish(overLimit('response-size', new RpcStatusError(rpcStatus.resourceExhausted, cause.message, { cause })))
      return
    }

    const { stream } = this
    if (!stream.headersSent) stream.respond(responseHeaders, { waitForTrailers: true })
    for (const [index, buffer] of buffers.entries()) {
      this.#addUnreadBytes(buffer.length)
      stream.write(buffer, index === buffers.length - 1 ? onConsumed : undefined)
    }
  }

  /** Sends the call's only response message and ends the call with status OK. */
  protected respond(message: unknown): void {
    this.send(message)
    this.finish('ok')
  }

  /** Ends the call. Messages that were already sent reach the client before the status. */
  protected finish(outcome: CallOutcome): void {
    if (this.#outcome !== undefined) return
    this.#setOutcome(outcome)
    if (outcome !== 'ok') this.context.onCallFailed?.(outcome)
    if (!this.canSend) return
    const { stream } = this
    // Discard anything that the client still sends.
    if (stream.headersSent) stream.end().resume()
    else respondWithStatus(stream, outcome)
  }

  /** Reports to `UnreadResponses` how many response bytes the client has read since the previous update. */
  protected updateUnreadBytes(): void {
    if (!this.#isClosed) this.#setUnreadBytes(this.stream.writableLength)
  }

  #setOutcome(outcome: CallOutcome): void {
    this.#outcome = outcome
    this.#deadlineTimer?.cancel()
    this.dropRequests()
  }

  /** Counts bytes of a response that is being sent. */
  #addUnreadBytes(byteCount: number): void {
    this.#unreadBytes += byteCount
    this.context.unreadResponses.acquire(this.peer, byteCount)
  }

  /** Records that the client has read all but the last `byteCount` response bytes. */
  #setUnreadBytes(byteCount: number): void {
    const consumedBytes = this.#unreadBytes - byteCount
    if (consumedBytes <= 0) return
    this.#unreadBytes = byteCount
    this.context.unreadResponses.release(this.peer, consumedBytes)
  }

  /** The HTTP/2 stream has closed: the call has ended, or the client has disconnected. */
  #onStreamClosed(): void {
    this.setBusy(false)
    this.#isClosed = true
    if (this.#outcome === undefined) this.#setOutcome(clientDisconnectedError)
    this.#setUnreadBytes(0)
    this.#abortHandler()
    this.handleClose()
  }

  #abortHandler(): void {
    this.#isAborted = true
    this.#abortController?.abort()
  }

  #startDeadline(timeoutMs: number): void {
    this.#deadlineTimer = this.context.clock.after(timeoutMs, () => {
      // The status would wait behind the messages that the client has not read.
      if (this.stream.writableLength > 0) this.stream.close(nodeHttp2().constants.NGHTTP2_CANCEL)
      this.finish(new RpcStatusError(rpcStatus.deadlineExceeded, `no response within ${timeoutMs} ms`))
      this.#abortHandler()
    })
  }
}

/** The error for a call that must have exactly one request message but has none or several. INTERNAL, as in grpc-go. */
export function requestCountError(): RpcStatusError {
  return new RpcStatusError(rpcStatus.internal, 'the method expects exactly one request message')
}

/** The outcome of a call whose client has disconnected. It is never sent. */
const clientDisconnectedError = new RpcStatusError(rpcStatus.cancelled, 'the client disconnected')

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 }

/** Parses a `grpc-timeout` (up to 8 digits and a unit) into milliseconds. */
export function parseTimeout(text: string): number | undefined {
  const [, digits, unit] = /^(\d{1,8})([HMSmun])$/.exec(text) ?? []
  return unit === undefined ? undefined : Number(digits) * unitMs[unit]!
}
