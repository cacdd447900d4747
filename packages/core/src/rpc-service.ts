import { checkArgument, is } from './arguments.ts'
import { StrataError } from './errors.ts'
import type { FieldBudget } from './field-budget.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** Encodes and decodes one type of message. */
export interface MessageCodec<T> {
  /** Returns new bytes that the caller may keep. */
  encode(message: T): Uint8Array
  /**
   * The message may contain views into `bytes`, so the caller must not modify `bytes` afterwards.
   *
   * @param budget limits the number of decoded fields, and is set for untrusted input. A codec whose messages can
   * contain an unbounded number of objects must count those objects against the budget.
   * @throws a codec-specific error if the bytes are malformed; TOO_MANY_FIELDS if `budget` is exceeded
   */
  decode(bytes: Uint8Array, budget?: FieldBudget): T
}

/** Which sides of a gRPC call send a stream of messages. */
export type MethodKind = 'unary' | 'client-stream' | 'server-stream' | 'bidi'

/** A gRPC method: its path, its kind and the codecs of its messages. */
export interface MethodDefinition<Req, Res> {
  /** Path of the method in gRPC, e.g. `/pdpb.PD/GetMembers`. */
  readonly path: string
  readonly kind: MethodKind
  readonly request: MessageCodec<Req>
  readonly response: MessageCodec<Res>
}

/** The context of a call, as seen by its handler. */
export interface RpcCall {
  /** Returns the first value of a request header. `name` must be lowercase. */
  metadata(name: string): string | undefined
  /** The caller's address (the gRPC peer, not a Raft peer), for logs. */
  readonly peer: string
  /** The common name of the caller's verified TLS certificate. Absent if there is none, or if it has several. */
  readonly identity?: string | undefined
  /** Aborted when the caller cancels, its deadline passes, or the connection breaks. */
  readonly signal: AbortSignal
}

/** A streaming call, seen from the server. The handler must set its callbacks before it returns. */
export interface RpcStream<Req, Res> extends RpcCall {
  /** Sets the callback for the caller's messages. In a server-streaming call, the caller sends exactly one message. */
  onMessage(receive: (message: Req) => void): void
  /**
   * Call this in the `onMessage` callback to keep the message after the callback returns. The message then counts
   * against the server's request memory quota until the handler calls the returned function, which it must do exactly
   * once. This method is absent if the server has no such quota.
   */
  retainMessage?(): () => void
  /** Sets the callback for the caller's half-close. The handler can still write until it calls `end` or `fail`. */
  onHalfClose(notify: () => void): void
  /**
   * Sends a message. Returns false if the send buffer is full; the handler should then stop writing until `onDrain`
   * fires.
   */
  write(message: Res): boolean
  onDrain(notify: () => void): void
  /** Stops reading messages, which applies backpressure to the caller. */
  pause(): void
  resume(): void
  /**
   * Tells the server whether the handler has requests in flight. A graceful shutdown waits for busy streams and ends
   * the others with UNAVAILABLE. This method is absent if the server has no graceful shutdown.
   */
  setBusy?(isBusy: boolean): void
  /** Ends the call with status OK. */
  end(): void
  /** Ends the call with an error status. */
  fail(error: RpcStatusError): void
}

/** Answers one request with one response. */
export type UnaryHandler<Req, Res> = (request: Req, call: RpcCall) => MaybePromise<Res>
/** Serves one streaming call. */
export type StreamHandler<Req, Res> = (stream: RpcStream<Req, Res>) => void

/**
 * A method with its handler. Create bindings with {@link unary} and {@link streaming}, which check that the handler's
 * request and response types match the method's.
 */
export type MethodBinding =
  | {
      readonly style: 'unary'
      readonly method: MethodDefinition<unknown, unknown>
      readonly handle: UnaryHandler<unknown, unknown>
    }
  | {
      readonly style: 'stream'
      readonly method: MethodDefinition<unknown, unknown>
      readonly handle: StreamHandler<unknown, unknown>
    }

/**
 * Binds a unary method. If the handler throws an {@link RpcStatusError}, the call ends with that status; any other
 * error becomes INTERNAL.
 */
export function unary<Req, Res>(method: MethodDefinition<Req, Res>, handle: UnaryHandler<Req, Res>): MethodBinding {
  checkArgument('method', method, is.anyObject)
  checkArgument('handle', handle, is.function)
  return {
    style: 'unary',
    method: method as MethodDefinition<unknown, unknown>,
    handle: handle as UnaryHandler<unknown, unknown>,
  }
}

/** Binds a method that streams requests, responses or both. */
export function streaming<Req, Res>(
  method: MethodDefinition<Req, Res>,
  handle: StreamHandler<Req, Res>,
): MethodBinding {
  checkArgument('method', method, is.anyObject)
  checkArgument('handle', handle, is.function)
  return {
    style: 'stream',
    method: method as MethodDefinition<unknown, unknown>,
    handle: handle as StreamHandler<unknown, unknown>,
  }
}

/** gRPC status codes. StrataKV's servers return only some of them, but other servers may return any. */
export const rpcStatus = {
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const

/** A gRPC status code: a value of {@link rpcStatus}. */
export type RpcStatusCode = (typeof rpcStatus)[keyof typeof rpcStatus]

/** Ends a call with a status other than OK. */
export class RpcStatusError extends StrataError {
  readonly code = 'RPC_STATUS'
  readonly status: RpcStatusCode
  /** True only if the call is known not to have reached the server, for example because the connection was refused. */
  readonly isUnsent: boolean
  constructor(status: RpcStatusCode, message: string, options?: ErrorOptions & { readonly isUnsent?: boolean }) {
    super(message, options)
    this.status = status
    this.isUnsent = options?.isUnsent ?? false
  }
}
