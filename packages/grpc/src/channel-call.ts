import type { ClientHttp2Session, ClientHttp2Stream, OutgoingHttpHeaders } from 'node:http2'
import {
  type Clock,
  type MethodDefinition,
  type RpcCallOptions,
  RpcStatusError,
  rpcStatus,
  type Timer,
} from '@stratakv/core'
import { errorMessage, queueMicrotask } from '@stratakv/core/internal'
import { type CallOutcome, errorFromHttpStatus, errorFromResetCode, parseOutcome } from './call-status.ts'
import type { SessionWaiter } from './channel-connection.ts'
import { rejectCompressed } from './message-compression.ts'
import { FrameReader } from './message-frames.ts'
import { nodeHttp2 } from './node-modules.ts'
import { closeReason } from './shutdown.ts'

/** State that all calls of one channel share. */
export interface ChannelContext {
  readonly clock: Clock
  readonly maxMessageBytes: number
  readonly activeCalls: Set<ChannelCall<never, unknown>>
}

/** Sent with every call. It tells a server that the caller is StrataKV's own client or node. */
export const userAgent = 'grpc-node-stratakv'
/** Longest `grpc-timeout`: the protocol allows 8 digits, which is about 27 hours in milliseconds. */
const maxTimeoutMs = 99_999_999

/**
 * The client side of one call, from sending the request headers to receiving the status. Subclasses define how messages
 * are sent and received.
 */
export abstract class ChannelCall<Req, Res> implements SessionWaiter {
  protected readonly method: MethodDefinition<Req, Res>
  protected readonly context: ChannelContext
  protected readonly reader: FrameReader
  protected stream: ClientHttp2Stream | undefined
  readonly #options: RpcCallOptions | undefined
  #timer: Timer | undefined
  #outcome: CallOutcome | undefined
  #isFinished = false

  constructor(method: MethodDefinition<Req, Res>, context: ChannelContext, options: RpcCallOptions | undefined) {
    this.method = method
    this.context = context
    this.reader = new FrameReader(context.maxMessageBytes, rejectCompressed)
    this.#options = options
  }

  /** Called when bytes have arrived, to consume the complete messages in `reader`. */
  protected abstract onData(): void
  /** Called once, when there is an HTTP/2 stream to write to. */
  protected abstract onStreamOpen(stream: ClientHttp2Stream): void
  /**
   * Called when the outcome is known and no more data will arrive. The implementation must call `finish` once all
   * messages are delivered.
   */
  protected abstract onStreamEnd(outcome: CallOutcome): void
  /** Reports the outcome to the caller. Called once. */
  protected abstract reportOutcome(outcome: CallOutcome): void

  protected get isFinished(): boolean {
    return this.#isFinished
  }

  /**
   * Starts the timeout and subscribes to the abort signal. Returns false if the call has already ended and must not be
   * sent.
   */
  begin(): boolean {
    const { signal, timeoutMs } = this.#options ?? {}
    if (signal?.aborted) {
      this.finish(canceledByCaller(signal.reason))
      return false
    }
    if (timeoutMs !== undefined) {
      const onTimeout = () =>
        this.abort(new RpcStatusError(rpcStatus.deadlineExceeded, `no response within ${timeoutMs} ms`))
      if (timeoutMs <= 0) {
        onTimeout()
        return false
      }
      this.#timer = this.context.clock.after(timeoutMs, onTimeout)
    }
    signal?.addEventListener('abort', this.#onAbort)
    this.context.activeCalls.add(this as unknown as ChannelCall<never, unknown>)
    return true
  }

  onSession(session: ClientHttp2Session): void {
    if (this.#isFinished) return

    let stream: ClientHttp2Stream
    try {
      stream = session.request(this.#headers())
    } catch (cause) {
      // The session has just closed, or the metadata contains an invalid header. Nothing was sent in either case.
      const status = session.destroyed || session.closed ? rpcStatus.unavailable : rpcStatus.internal
      this.finish(new RpcStatusError(status, errorMessage(cause), { cause, isUnsent: true }))
      return
    }
    this.stream = stream

    stream.on('response', (headers) => {
      const httpStatus = headers[':status']
      if (httpStatus !== 200) this.#outcome ??= errorFromHttpStatus(Number(httpStatus))
      // A response without messages may have its status in the first headers ("Trailers-Only").
      else this.#outcome ??= parseOutcome(headers)
    })
    stream.on('data', (chunk: Buffer) => {
      if (this.#isFinished) return
      this.reader.push(chunk)
      this.runOrAbort(() => this.onData())
    })
    stream.on('trailers', (trailers) => {
      this.#outcome = parseOutcome(trailers) ?? this.#outcome
    })
    stream.on('end', () => {
      if (this.#outcome !== undefined && !this.#isFinished) this.onStreamEnd(this.#outcome)
    })

    let failure: Error | undefined
    // Save the error for the 'close' handler, which always runs next and determines the outcome.
    stream.on('error', (error) => {
      failure = error
    })
    stream.on('close', () => {
      if (this.#isFinished) return
      if (this.#outcome !== undefined) {
        this.onStreamEnd(this.#outcome)
        return
      }

      // When a connection breaks, Node closes its streams with reset codes that the server never sent. Node marks the
      // session as closed only afterwards, so wait one microtask before checking whether the session is closed.
      const { rstCode } = stream
      queueMicrotask(() => {
        if (this.#isFinished) return
        this.finish(
          session.destroyed || session.closed
            ? new RpcStatusError(rpcStatus.unavailable, failure?.message ?? closeReason(session), { cause: failure })
            : errorFromResetCode(rstCode),
        )
      })
    })

    this.runOrAbort(() => this.onStreamOpen(stream))
  }

  /** Calls `run` and aborts the call if it throws, so that an encoding or decoding error fails only this call. */
  protected runOrAbort(run: () => void): void {
    try {
      run()
    } catch (cause) {
      const detail = errorMessage(cause)
      this.abort(cause instanceof RpcStatusError ? cause : new RpcStatusError(rpcStatus.internal, detail, { cause }))
    }
  }

  onConnectError(error: RpcStatusError): void {
    if (!this.#isFinished) this.finish(error)
  }

  /** Cancels the stream and ends the call with `error`. */
  abort(error: RpcStatusError): void {
    if (this.#isFinished) return
    this.stream?.close(nodeHttp2().constants.NGHTTP2_CANCEL)
    this.finish(error)
    // Discards the bytes that have already arrived.
    this.stream?.resume()
  }

  protected finish(outcome: CallOutcome): void {
    if (this.#isFinished) return
    this.#isFinished = true
    this.#timer?.cancel()
    this.#options?.signal?.removeEventListener('abort', this.#onAbort)
    this.context.activeCalls.delete(this as unknown as ChannelCall<never, unknown>)
    this.reportOutcome(outcome)
  }

  readonly #onAbort = (): void => this.abort(canceledByCaller(this.#options?.signal?.reason))

  #headers(): OutgoingHttpHeaders {
    const { timeoutMs, metadata } = this.#options ?? {}
    return {
      ...metadata,
      ...(timeoutMs === undefined ? {} : { 'grpc-timeout': `${Math.ceil(Math.min(timeoutMs, maxTimeoutMs))}m` }),
      ':method': 'POST',
      ':path': this.method.path,
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': userAgent,
    }
  }
}

export function canceledByCaller(cause: unknown): RpcStatusError {
  return new RpcStatusError(rpcStatus.cancelled, 'the call was canceled by the caller', { cause })
}
