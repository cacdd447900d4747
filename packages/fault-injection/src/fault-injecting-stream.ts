import type { RpcStatusError, RpcStream } from '@stratakv/core'
import type { CallFaultAction } from './fault-table.ts'
import type { FreezeGate } from './freeze-gate.ts'

/** Applies fault rules to each message that the client sends. */
export interface StreamRules {
  pickFault(): CallFaultAction | undefined
  delay(delayMs: number): Promise<void>
  /** Busy-loops on the CPU. */
  burn(burnMs: number): void
  toRpcError(action: CallFaultAction): RpcStatusError
}

export interface FaultInjectingStreamDeps {
  readonly gate: FreezeGate
  /** If omitted, freezing is the only fault that affects the stream. */
  readonly rules?: StreamRules
}

/**
 * Wraps a server-side RPC stream so that it can be frozen (no messages pass in either direction) and its messages are
 * subject to fault rules. Order is preserved, so a delayed message blocks later ones. Clients match responses to
 * requests by their order, so no later request gets a response once a request or response has been dropped.
 */
export class FaultInjectingStream<Req, Res> implements RpcStream<Req, Res> {
  readonly #stream: RpcStream<Req, Res>
  readonly #gate: FreezeGate
  readonly #rules: StreamRules | undefined
  /**
   * Messages received while delivery was blocked. The transport is paused during that time, but may still deliver
   * messages that it has already buffered.
   */
  #inbox: (() => DeliveryResult)[] = []
  /** Messages that the handler wrote while the stream was frozen. `write` then returns false for backpressure. */
  #outbox: (() => void)[] = []
  #receive: (message: Req) => void = () => {}
  #notifyDrain: () => void = () => {}
  #isPumping = false
  #isPaused = false
  /** True once incoming messages are dropped instead of delivered to the handler. */
  #dropsIncoming = false
  /** True once outgoing messages are dropped instead of sent to the client. */
  #dropsOutgoing = false

  constructor(stream: RpcStream<Req, Res>, deps: FaultInjectingStreamDeps) {
    this.#stream = stream
    this.#gate = deps.gate
    this.#rules = deps.rules
  }

  get identity(): string | undefined {
    return this.#stream.identity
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

  onMessage(receive: (message: Req) => void): void {
    this.#receive = receive
    this.#stream.onMessage((message) => this.#enqueue(() => this.#deliver(message)))
  }

  onHalfClose(notify: () => void): void {
    this.#stream.onHalfClose(() =>
      this.#enqueue(() => {
        if (!this.#dropsIncoming) notify()
      }),
    )
  }

  onDrain(notify: () => void): void {
    this.#notifyDrain = notify
    this.#stream.onDrain(notify)
  }

  write(message: Res): boolean {
    if (this.#dropsOutgoing) return true
    if (!this.#shouldBuffer) return this.#stream.write(message)
    this.#bufferOutgoing(() => this.#stream.write(message))
    return false
  }

  end(): void {
    if (this.#dropsOutgoing) return
    if (this.#shouldBuffer) this.#bufferOutgoing(() => this.#stream.end())
    else this.#stream.end()
  }

  fail(error: RpcStatusError): void {
    if (this.#dropsOutgoing) return
    if (this.#shouldBuffer) this.#bufferOutgoing(() => this.#stream.fail(error))
    else this.#stream.fail(error)
  }

  setBusy(isBusy: boolean): void {
    this.#stream.setBusy?.(isBusy)
  }

  pause(): void {
    this.#isPaused = true
    this.#stream.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#pump()
    this.#resumeTransport()
  }

  /** True while messages must wait in the outbox: the stream is frozen, or earlier messages are still waiting there. */
  get #shouldBuffer(): boolean {
    return this.#gate.isFrozen || this.#outbox.length > 0
  }

  #bufferOutgoing(send: () => void): void {
    this.#outbox.push(send)
    if (this.#outbox.length > 1) return
    void this.#gate.whenThawed().then(() => {
      for (const bufferedSend of this.#outbox.splice(0)) bufferedSend()
      this.#notifyDrain()
    })
  }

  #enqueue(deliver: () => DeliveryResult): void {
    this.#inbox.push(deliver)
    this.#pump()
  }

  /**
   * Delivers queued messages to the handler. If a freeze or an injected delay blocks delivery, pauses the transport
   * until delivery can continue.
   */
  #pump(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    while (this.#inbox.length > 0 && !this.#isPaused) {
      const unblocked = this.#gate.isFrozen ? this.#gate.whenThawed() : this.#inbox.shift()!()
      if (unblocked === undefined) continue
      this.#stream.pause()
      unblocked.then(() => {
        this.#isPumping = false
        this.#pump()
        this.#resumeTransport()
      })
      return
    }
    this.#isPumping = false
  }

  /** Resumes the transport, unless a message is blocked or the handler has paused the stream. */
  #resumeTransport(): void {
    if (!this.#isPumping && !this.#isPaused) this.#stream.resume()
  }

  #deliver(message: Req): DeliveryResult {
    if (this.#dropsIncoming) return
    const action = this.#rules?.pickFault()
    if (action === undefined) {
      this.#receive(message)
      return
    }

    switch (action.fault) {
      case 'delay':
        return this.#rules!.delay(action.delayMs).then(() => this.#receive(message))
      case 'burn':
        this.#rules!.burn(action.delayMs)
        this.#receive(message)
        return
      case 'drop':
        this.#dropsIncoming = true
        return
      case 'drop-response':
        this.#dropsOutgoing = true
        this.#receive(message)
        return
      default:
        this.#dropsIncoming = true
        this.#stream.fail(this.#rules!.toRpcError(action))
    }
  }
}

/** A promise if delivery is delayed, in which case later messages wait for it. */
type DeliveryResult = Promise<void> | void
