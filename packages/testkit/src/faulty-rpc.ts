import {
  type Clock,
  isPromise,
  type MaybePromise,
  type MethodDefinition,
  type Rpc,
  type RpcCallOptions,
  type RpcCallStream,
  RpcStatusError,
  rpcStatus,
  type Timer,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** The call for which a fault is being chosen. */
export interface RpcCallInfo {
  readonly address: string
  /** Path of the method, e.g. `/tikvpb.Tikv/KvGet`. */
  readonly path: string
  /** The request of a unary call; `undefined` for a stream. */
  readonly request: unknown
}

/** A fault to inject into a unary call. Times are measured on the clock of {@link faultyRpc}. */
export type RpcFault =
  /** The request is lost: the server never receives it, and the call fails with UNAVAILABLE. */
  | { readonly type: 'lose-request' }
  /** The response is lost: the server handles the request, but the call fails with UNAVAILABLE. */
  | { readonly type: 'lose-response' }
  /** The call fails with UNAVAILABLE immediately, but the server receives the request `delayMs` later. */
  | { readonly type: 'arrive-late'; readonly delayMs: number }
  /** The request is delayed by `requestMs`, and the response by `responseMs`. */
  | { readonly type: 'delay'; readonly requestMs: number; readonly responseMs: number }
  /** The caller gets `response`, and the server never receives the request. Use a new message for each call. */
  | { readonly type: 'respond'; readonly response: unknown }

/** Decides which calls and streams of a {@link FaultyRpc} fail, and how. */
export interface FaultyRpcOptions {
  /** Chooses the fault for each unary call before it is sent. Returns `undefined` for no fault. */
  fault(call: RpcCallInfo): RpcFault | undefined
  /**
   * Chooses the number of server messages after which a stream breaks with UNAVAILABLE. Returns `undefined` for no
   * fault.
   */
  breakStreamAfter?(call: RpcCallInfo): number | undefined
}

/** An `Rpc` that injects faults into its calls. */
export interface FaultyRpc extends Rpc {
  /** Number of requests with the fault `arrive-late` that have not been sent yet. */
  readonly pendingLateRequestCount: number
}

const depsCheck = is.having({ clock: is.clock })
const faultyRpcOptionsCheck = is.object<FaultyRpcOptions>({
  fault: is.function,
  breakStreamAfter: is.optional(is.function),
})

/**
 * Wraps an {@link Rpc} to inject the faults that the callbacks in `options` choose. Calls without a fault are forwarded
 * unchanged.
 */
export function faultyRpc(inner: Rpc, deps: { readonly clock: Clock }, options: FaultyRpcOptions): FaultyRpc {
  checkArgument('inner', inner, is.rpc)
  checkArgument('deps', deps, depsCheck)
  checkArgument('options', options, faultyRpcOptionsCheck)
  return new FaultyRpcImpl(inner, deps.clock, options)
}

class FaultyRpcImpl implements FaultyRpc {
  readonly #inner: Rpc
  readonly #clock: Clock
  readonly #options: FaultyRpcOptions
  readonly #lateRequestTimers = new Set<Timer>()

  constructor(inner: Rpc, clock: Clock, options: FaultyRpcOptions) {
    this.#inner = inner
    this.#clock = clock
    this.#options = options
  }

  get supports(): Rpc['supports'] {
    return this.#inner.supports
  }

  get pendingLateRequestCount(): number {
    return this.#lateRequestTimers.size
  }

  unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options: RpcCallOptions = {},
  ): MaybePromise<Res> {
    const fault = this.#options.fault({ address, path: method.path, request })
    switch (fault?.type) {
      case undefined:
        return this.#inner.unary(address, method, request, options)
      case 'lose-request':
        return Promise.reject(connectionLostError())
      case 'lose-response':
        return this.#loseResponse(() => this.#inner.unary(address, method, request, options))
      case 'arrive-late':
        this.#sendLate(fault.delayMs, () => this.#inner.unary(address, method, request))
        return Promise.reject(connectionLostError())
      case 'respond':
        return Promise.resolve(fault.response as Res)
      case 'delay':
        return this.#delay(fault, options, (remainingOptions) =>
          this.#inner.unary(address, method, request, remainingOptions),
        )
    }
  }

  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res> {
    const stream = this.#inner.stream(address, method, options)
    const afterCount = this.#options.breakStreamAfter?.({ address, path: method.path, request: undefined })
    return afterCount === undefined ? stream : new BreakingStream(stream, afterCount)
  }

  /** Closes the wrapped `Rpc` and drops the `arrive-late` requests that have not been sent yet. */
  async close(): Promise<void> {
    for (const timer of this.#lateRequestTimers) timer.cancel()
    this.#lateRequestTimers.clear()
    await this.#inner.close()
  }

  async #loseResponse(call: () => MaybePromise<unknown>): Promise<never> {
    await call()
    throw connectionLostError()
  }

  #sendLate(delayMs: number, call: () => MaybePromise<unknown>): void {
    const timer = this.#clock.after(delayMs, () => {
      this.#lateRequestTimers.delete(timer)
      // The caller has already received its error, so the response is ignored.
      void (async () => call())().catch(() => {})
    })
    this.#lateRequestTimers.add(timer)
  }

  /**
   * Delays the request and the response of a call. The call fails early if its signal is aborted or its deadline passes
   * during a delay.
   */
  async #delay<Res>(
    fault: RpcFault & { type: 'delay' },
    options: RpcCallOptions,
    call: (options: RpcCallOptions) => MaybePromise<Res>,
  ): Promise<Res> {
    const { timeoutMs, ...rest } = options
    const deadline = timeoutMs === undefined ? undefined : this.#clock.now() + timeoutMs
    const remainingOptions = () =>
      deadline === undefined ? rest : { ...rest, timeoutMs: deadline - this.#clock.now() }
    await this.#wait(fault.requestMs, remainingOptions())
    const result = call(remainingOptions())
    const response = isPromise(result) ? await result : result
    await this.#wait(fault.responseMs, remainingOptions())
    return response
  }

  #wait(delayMs: number, { signal, timeoutMs }: RpcCallOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const exceedsDeadline = timeoutMs !== undefined && timeoutMs < delayMs
      const finish = (error?: RpcStatusError) => {
        timer.cancel()
        signal?.removeEventListener('abort', onAbort)
        if (error === undefined) resolve()
        else reject(error)
      }
      const onAbort = () => finish(new RpcStatusError(rpcStatus.cancelled, 'the call was cancelled in flight'))
      const timer = this.#clock.after(exceedsDeadline ? timeoutMs : delayMs, () =>
        finish(
          exceedsDeadline
            ? new RpcStatusError(rpcStatus.deadlineExceeded, 'deadline exceeded (injected delay)')
            : undefined,
        ),
      )
      signal?.addEventListener('abort', onAbort)
      if (signal?.aborted) onAbort()
    })
  }
}

/** A stream that breaks after a number of messages from the server. */
class BreakingStream<Req, Res> implements RpcCallStream<Req, Res> {
  readonly #inner: RpcCallStream<Req, Res>
  #remainingCount: number
  #messageListener: ((message: Res) => void) | undefined
  #isBroken = false

  constructor(inner: RpcCallStream<Req, Res>, afterCount: number) {
    this.#inner = inner
    this.#remainingCount = afterCount
    inner.onMessage((message) => this.#onMessage(message))
  }

  write(message: Req): boolean {
    return this.#isBroken ? true : this.#inner.write(message)
  }

  onDrain(notify: () => void): void {
    this.#inner.onDrain(notify)
  }

  onMessage(receive: (message: Res) => void): void {
    this.#messageListener = receive
  }

  onEnd(notify: (error: RpcStatusError | undefined) => void): void {
    this.#inner.onEnd((error) => notify(this.#isBroken ? connectionLostError() : error))
  }

  pause(): void {
    this.#inner.pause()
  }

  resume(): void {
    this.#inner.resume()
  }

  halfClose(): void {
    this.#inner.halfClose()
  }

  cancel(): void {
    this.#inner.cancel()
  }

  #onMessage(message: Res): void {
    if (this.#isBroken) return
    if (this.#remainingCount-- > 0) {
      this.#messageListener?.(message)
      return
    }
    this.#isBroken = true
    this.#inner.cancel()
  }
}

function connectionLostError(): RpcStatusError {
  return new RpcStatusError(rpcStatus.unavailable, 'connection lost (injected fault)')
}
