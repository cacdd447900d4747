import type { MaybePromise } from './maybe-promise.ts'
import type { MethodDefinition, RpcStatusError } from './rpc-service.ts'

/** The timeout, abort signal and metadata of a call. */
export interface RpcCallOptions {
  /** Aborting ends the call with CANCELLED. If the signal is already aborted, the call is not sent. */
  readonly signal?: AbortSignal
  /** Time until the call fails with DEADLINE_EXCEEDED; 0 or less fails it immediately. Default: no timeout. */
  readonly timeoutMs?: number
  /** Request headers, with lowercase names. */
  readonly metadata?: Readonly<Record<string, string>>
  /**
   * If true, the call attempts to connect even during the reconnect backoff that follows a failure. Set this if the
   * caller does its own backoff. By default, a call made during that backoff fails immediately.
   */
  readonly skipBackoff?: boolean
}

/**
 * A streaming call, seen from the caller. Each `on...` method sets a single callback, and must be called in the event
 * loop iteration in which the call was started. Callbacks are never invoked synchronously from a method of this
 * interface.
 */
export interface RpcCallStream<Req, Res> {
  /**
   * Sends a message. Returns false if the send buffer is full; the caller should then stop writing until `onDrain`
   * fires. If the caller keeps writing, memory use grows or the call ends with RESOURCE_EXHAUSTED. After the call has
   * ended, `write` does nothing and returns true.
   */
  write(message: Req): boolean
  onDrain(notify: () => void): void
  onMessage(receive: (message: Res) => void): void
  /**
   * Sets the callback for the end of the call. It runs exactly once, after all other callbacks, with `undefined` for
   * status OK.
   */
  onEnd(notify: (error: RpcStatusError | undefined) => void): void
  /** Stops reading messages, which applies backpressure to the server. */
  pause(): void
  resume(): void
  /** Signals that the caller will send no more messages. Responses may still arrive. */
  halfClose(): void
  /** Ends the call with CANCELLED. */
  cancel(): void
}

/** How a client should use an {@link Rpc}. */
export interface RpcSupports {
  /** True if calls go over a network, so that batching commands saves time. False if calls are nearly free. */
  readonly prefersBatching: boolean
}

/**
 * A gRPC client for stores and PD. An address is `host:port`. Connections are opened lazily, kept open, and reopened
 * after a failure.
 *
 * A call fails with an RpcStatusError: UNAVAILABLE if the server is unreachable or the connection broke (the request
 * may have been executed, unless the error has `isUnsent`), or UNIMPLEMENTED if the server does not know the method. After
 * `close`, calls fail with ClosedError.
 *
 * Neither side may modify a message or its bytes after sending it, because in-process calls share the same objects.
 */
export interface Rpc {
  readonly supports: RpcSupports
  /** Makes a unary call. If the server is in this process, the call may return or throw synchronously. */
  unary<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    request: Req,
    options?: RpcCallOptions,
  ): MaybePromise<Res>
  /**
   * Starts a call that streams requests, responses or both. The stream's `onEnd` reports whether the call failed. For a
   * server-stream method, call `write` once and then `halfClose`. @throws ClosedError
   */
  stream<Req, Res>(
    address: string,
    method: MethodDefinition<Req, Res>,
    options?: RpcCallOptions,
  ): RpcCallStream<Req, Res>
  /** Cancels in-flight calls with CANCELLED and closes all connections. Idempotent. */
  close(): Promise<void>
}

/**
 * Client-side TLS settings, each as a PEM file or as a PEM string. Files are read for each new connection, so replaced
 * files take effect on the next connection.
 */
export interface ChannelSecurityOptions {
  /** CA certificates for verifying the server. Default: Node's bundled CAs. */
  readonly caPath?: string
  readonly ca?: string
  /** Client certificate, for mutual TLS. */
  readonly certPath?: string
  readonly cert?: string
  /** The private key of the client certificate. */
  readonly keyPath?: string
  readonly key?: string
  /** The name that the server's certificate must match. Default: the host of the address. */
  readonly serverName?: string
}
