import type { ClientHttp2Stream } from 'node:http2'
import { type MethodDefinition, type RpcCallOptions, RpcStatusError, rpcStatus } from '@stratakv/core'
import type { CallOutcome } from './call-status.ts'
import { ChannelCall, type ChannelContext } from './channel-call.ts'
import { frameMessage } from './message-frames.ts'

/** A unary call: one request, one response. */
export class ChannelUnary<Req, Res> extends ChannelCall<Req, Res> {
  readonly #request: Req
  readonly #resolve: (response: Res) => void
  readonly #reject: (error: RpcStatusError) => void
  #response: { readonly message: Res } | undefined

  constructor(
    method: MethodDefinition<Req, Res>,
    context: ChannelContext,
    options: RpcCallOptions | undefined,
    request: Req,
    resolve: (response: Res) => void,
    reject: (error: RpcStatusError) => void,
  ) {
    super(method, context, options)
    this.#request = request
    this.#resolve = resolve
    this.#reject = reject
  }

  protected onStreamOpen(stream: ClientHttp2Stream): void {
    const [head, body] = frameMessage(this.method.request.encode(this.#request))
    if (body !== undefined) stream.write(head!)
    stream.end(body ?? head)
  }

  protected onData(): void {
    const bytes = this.reader.next()
    if (bytes === undefined) return
    if (this.#response !== undefined)
      throw new RpcStatusError(rpcStatus.internal, 'received more than one response to a unary call')
    this.#response = { message: this.method.response.decode(bytes) }
  }

  protected onStreamEnd(outcome: CallOutcome): void {
    const isMissing = outcome === 'ok' && this.#response === undefined
    this.finish(isMissing ? new RpcStatusError(rpcStatus.internal, 'the call ended without a response') : outcome)
  }

  protected reportOutcome(outcome: CallOutcome): void {
    if (outcome === 'ok') this.#resolve(this.#response!.message)
    else this.#reject(outcome)
  }
}
