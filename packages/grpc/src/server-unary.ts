import { isPromise, type MethodDefinition, type UnaryHandler } from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import type { WaitingCall } from './call-scheduler.ts'
import { type IncomingCall, requestCountError, ServerCall, type ServerContext } from './server-call.ts'

/** A unary call. The handler runs when the request has been fully received and the scheduler admits it. */
export class ServerUnary extends ServerCall implements WaitingCall {
  readonly #handler: UnaryHandler<unknown, unknown>
  /** Undefined until the request is complete, and after the call has ended. */
  #request: Uint8Array | undefined
  #cancelLimitWait: (() => void) | undefined

  constructor(
    call: IncomingCall,
    method: MethodDefinition<unknown, unknown>,
    handler: UnaryHandler<unknown, unknown>,
    context: ServerContext,
  ) {
    super(call, method, context)
    this.#handler = handler
  }

  protected onData(): void {
    // The handler may already be running: it does not wait for the end of the request stream.
    if (this.#request !== undefined) throw requestCountError()
    const bytes = this.nextRequest()
    if (bytes === undefined) return
    if (this.reader.hasPartialMessage) throw requestCountError()
    this.#request = bytes
    this.context.scheduler.add(this)
  }

  get isActive(): boolean {
    return this.canSend && !this.isFinished
  }

  run(): void {
    this.runOrFail(() => {
      // Check the limit on unread responses right before the handler runs. Checking when the request headers arrive
      // would be too early: in a burst of calls, all headers arrive before any handler has produced a response.
      if (this.isOverUnreadLimit) {
        this.#cancelLimitWait = this.context.unreadResponses.whenBelowLimit(this.peer, () =>
          queueMicrotask(() => this.isActive && this.context.scheduler.add(this)),
        )
        return
      }
      const response = this.#handler(this.decode(this.#request!), this)
      if (isPromise(response)) this.#respondLater(response)
      else this.respond(response)
    })
  }

  protected override dropRequests(): void {
    super.dropRequests()
    this.#request = undefined
  }

  protected handleHalfClose(): void {
    if (this.#request === undefined) throw requestCountError()
  }

  protected handleClose(): void {
    this.#cancelLimitWait?.()
  }

  #respondLater(pending: Promise<unknown>): void {
    const sizeBytes = this.takeRequestBytes()
    pending.then(
      (response) => {
        this.context.requestMemory.release(sizeBytes)
        this.runOrFail(() => this.respond(response))
      },
      (error) => {
        this.context.requestMemory.release(sizeBytes)
        this.failWith(error)
      },
    )
  }
}
