import { type MethodDefinition, RpcStatusError, type RpcStream, rpcStatus, type StreamHandler } from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import { type IncomingCall, requestCountError, ServerCall, type ServerContext } from './server-call.ts'

/** `write` returns false once this many messages are unread. In-process streams have the same limit. */
const highWaterMark = 16

/** A call that streams requests, responses or both, as its handler sees it. */
export class ServerStream extends ServerCall implements RpcStream<unknown, unknown> {
  readonly #handler: StreamHandler<unknown, unknown>
  #receive: (message: unknown) => void = () => {}
  #notifyHalfClose = () => {}
  #notifyDrain = () => {}
  #isPaused = false
  /** True when the client has half-closed and the handler has not been notified yet. */
  #isHalfClosePending = false
  #hasRequest = false
  /** Messages that the client has not read yet. */
  #unreadCount = 0
  /** True when `write` has returned false and `onDrain` has not been called since. */
  #isBlocked = false
  /** Cancels the wait for the connection to drop below its limit on unread responses. Set only during that wait. */
  #cancelLimitWait: (() => void) | undefined

  constructor(
    call: IncomingCall,
    method: MethodDefinition<unknown, unknown>,
    handler: StreamHandler<unknown, unknown>,
    context: ServerContext,
  ) {
    super(call, method, context)
    this.#handler = handler
  }

  override begin(): void {
    super.begin()
    this.context.activeCalls.streams.add(this)
    this.runOrFail(() => this.#handler(this))
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#receive = receive
  }

  retainMessage(): () => void {
    const sizeBytes = this.takeRequestBytes()
    return () => this.context.requestMemory.release(sizeBytes)
  }

  onHalfClose(notify: () => void): void {
    this.#notifyHalfClose = notify
  }

  onDrain(notify: () => void): void {
    this.#notifyDrain = notify
  }

  write(message: unknown): boolean {
    if (this.isFinished) return true
    // A client-streaming call has exactly one response, so the first message written ends the call.
    if (this.method.kind === 'client-stream') {
      this.respond(message)
      return true
    }
    this.send(message, this.#onConsumed)
    this.#unreadCount++
    if (this.isOverUnreadLimit) {
      this.#cancelLimitWait ??= this.context.unreadResponses.whenBelowLimit(this.peer, () => {
        this.#cancelLimitWait = undefined
        this.#notifyIfDrained()
      })
    } else if (this.#unreadCount < highWaterMark) return true
    this.#isBlocked = true
    return false
  }

  pause(): void {
    // After the call has ended, incoming data must still be read and discarded, or the stream would never close.
    if (this.#isPaused || this.isFinished) return
    this.#isPaused = true
    this.stream.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    // Deliver the messages that are already buffered before reading new data. Do so in a microtask, so that `resume`
    // never calls the handler synchronously.
    queueMicrotask(() => {
      if (this.#isPaused) return
      this.processBufferedData()
      if (!this.#isPaused) this.stream.resume()
    })
  }

  end(): void {
    if (this.method.kind === 'client-stream')
      this.fail(new RpcStatusError(rpcStatus.internal, 'the handler sent no response'))
    else this.finish('ok')
  }

  fail(error: RpcStatusError): void {
    this.finish(error)
  }

  protected onData(): void {
    while (!this.#isPaused && !this.isFinished) {
      const bytes = this.nextRequest()
      if (bytes === undefined) break
      if (this.#hasRequest && this.method.kind === 'server-stream') throw requestCountError()
      this.#hasRequest = true
      this.#receive(this.decode(bytes))
      this.context.requestMemory.release(this.takeRequestBytes())
    }
    if (!this.#isHalfClosePending || this.#isPaused || this.isFinished) return
    this.#isHalfClosePending = false
    if (this.reader.hasPartialMessage)
      throw new RpcStatusError(rpcStatus.internal, 'the request stream ended in the middle of a message')
    if (!this.#hasRequest && this.method.kind === 'server-stream') throw requestCountError()
    this.#notifyHalfClose()
  }

  protected handleHalfClose(): void {
    this.#isHalfClosePending = true
    this.onData()
  }

  protected handleClose(): void {
    this.context.activeCalls.streams.delete(this)
    this.#cancelLimitWait?.()
    this.#cancelLimitWait = undefined
  }

  readonly #onConsumed = (): void => {
    this.#unreadCount--
    this.updateUnreadBytes()
    this.#notifyIfDrained()
  }

  /** Calls the handler's `onDrain` once this stream has no unread messages and its connection is below its limit. */
  #notifyIfDrained(): void {
    if (!this.#isBlocked || this.#cancelLimitWait !== undefined || this.#unreadCount > 0) return
    this.#isBlocked = false
    this.runOrFail(this.#notifyDrain)
  }
}
