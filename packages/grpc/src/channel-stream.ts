import type { ClientHttp2Stream } from 'node:http2'
import {
  type MethodDefinition,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
} from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import type { CallOutcome } from './call-status.ts'
import { ChannelCall, type ChannelContext, canceledByCaller } from './channel-call.ts'
import { frameMessage } from './message-frames.ts'

/**
 * High-water mark for writes before the connection is ready. Above it, `write` returns false to signal backpressure.
 */
const pendingHighWaterMark = 16 * 1024

/** A streaming call: it may send and receive more than one message. */
export class ChannelStream<Req, Res> extends ChannelCall<Req, Res> implements RpcCallStream<Req, Res> {
  /** Frames written before the HTTP/2 stream was opened. */
  #pendingFrames: Buffer[] = []
  #pendingBytes = 0
  #isHalfClosed = false
  #isPaused = false
  #onMessage: ((message: Res) => void) | undefined
  #notifyDrain: (() => void) | undefined
  #notifyEnd: ((error: RpcStatusError | undefined) => void) | undefined
  /** The outcome, held back until the preceding messages have been delivered. */
  #pendingOutcome: CallOutcome | undefined
  #outcome: CallOutcome | undefined
  #isEndNotified = false
  #releaseStream: (() => void) | undefined

  constructor(method: MethodDefinition<Req, Res>, context: ChannelContext, options: RpcCallOptions | undefined) {
    super(method, context, options)
  }

  holdStream(release: () => void): void {
    if (this.isFinished) release()
    else this.#releaseStream = release
  }

  write(message: Req): boolean {
    if (this.isFinished || this.#isHalfClosed) return true
    let chunks: readonly Buffer[] = []
    this.runOrAbort(() => {
      chunks = frameMessage(this.method.request.encode(message))
    })
    if (this.stream === undefined) {
      this.#pendingFrames.push(...chunks)
      for (const chunk of chunks) this.#pendingBytes += chunk.length
      return this.#pendingBytes < pendingHighWaterMark
    }
    if (!this.stream.writable) return true
    let hasCapacity = true
    for (const chunk of chunks) hasCapacity = this.stream.write(chunk)
    return hasCapacity
  }

  onDrain(notify: () => void): void {
    this.#notifyDrain = notify
  }

  onMessage(receive: (message: Res) => void): void {
    this.#onMessage = receive
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#notifyEnd = notify
    if (this.#outcome !== undefined) queueMicrotask(this.#deliverEnd)
  }

  pause(): void {
    this.#isPaused = true
    this.stream?.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    queueMicrotask(() => {
      if (this.isFinished || this.#isPaused) return
      this.runOrAbort(() => this.#deliverMessages())
      if (!this.#isPaused) this.stream?.resume()
    })
  }

  halfClose(): void {
    if (this.#isHalfClosed || this.isFinished) return
    this.#isHalfClosed = true
    this.stream?.end()
  }

  cancel(): void {
    this.abort(canceledByCaller(undefined))
  }

  protected onStreamOpen(stream: ClientHttp2Stream): void {
    stream.on('drain', () => {
      if (!this.isFinished) this.#notifyDrain?.()
    })
    if (this.#isPaused) stream.pause()
    const wasAboveHighWaterMark = this.#pendingBytes >= pendingHighWaterMark
    let hasCapacity = true
    for (const chunk of this.#pendingFrames) hasCapacity = stream.write(chunk)
    this.#pendingFrames = []
    this.#pendingBytes = 0
    if (this.#isHalfClosed) stream.end()
    // `write` returned false before the stream existed, so notify the writer that it can continue.
    else if (wasAboveHighWaterMark && hasCapacity) queueMicrotask(() => this.#notifyDrain?.())
  }

  protected onData(): void {
    this.#deliverMessages()
  }

  #deliverMessages(): void {
    while (!this.#isPaused && !this.isFinished) {
      const bytes = this.reader.next()
      if (bytes === undefined) break
      const message = this.method.response.decode(bytes)
      // Rethrow an error from the caller's callback asynchronously, so that it is not mistaken for an invalid
      // response.
      try {
        this.#onMessage?.(message)
      } catch (error) {
        queueMicrotask(() => {
          throw error
        })
      }
    }
    if (this.#isPaused || this.#pendingOutcome === undefined || this.isFinished) return
    const isTruncated = this.#pendingOutcome === 'ok' && this.reader.hasPartialMessage
    if (isTruncated) this.finish(new RpcStatusError(rpcStatus.internal, 'the stream ended in the middle of a message'))
    else this.finish(this.#pendingOutcome)
  }

  protected onStreamEnd(outcome: CallOutcome): void {
    this.#pendingOutcome = outcome
    this.#deliverMessages()
  }

  protected reportOutcome(outcome: CallOutcome): void {
    this.#releaseStream?.()
    // Until both directions are closed, the stream counts towards the connection's limit of concurrent streams.
    this.stream?.end()
    this.#outcome = outcome
    queueMicrotask(this.#deliverEnd)
  }

  readonly #deliverEnd = (): void => {
    if (this.#isEndNotified || this.#notifyEnd === undefined || this.#outcome === undefined) return
    this.#isEndNotified = true
    this.#notifyEnd(this.#outcome === 'ok' ? undefined : this.#outcome)
  }
}
