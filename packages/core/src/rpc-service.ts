import { checkArgument, is } from './arguments.ts'
import { StrataError } from './errors.ts'
import type { FieldBudget } from './field-budget.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** Encodes and decodes one type of message. */
export interface MessageCodec<T> {
  /** Returns new bytes that the caller may keep. */
  encode(message: T): Uint8Array
  /**
   * The message may contain views into `bytes`, so the caller must not change them afterwards.
   *
   * @param budget given for untrusted bytes. A codec whose messages can hold any number of objects must count them against it.
   * @throws if the bytes are malformed; TooManyFieldsError
   */
  decode(bytes: Uint8Array, budget?: FieldBudget): T
}

export type MethodKind = 'unary' | 'client-stream' | 'server-stream' | 'bidi'

export interface MethodDefinition<Req, Res> {
  /** Path of the method in gRPC, e.g. `/pdpb.PD/GetMembers`. */
  readonly path: string
  readonly kind: MethodKind
  readonly request: MessageCodec<Req>
  readonly response: MessageCodec<Res>
}

/** What a handler can learn about the call that it serves. */
export interface RpcCall {
  /** First value of a request header, lower-case name. */
  metadata(name: string): string | undefined
  /** The caller's address, for logs. */
  readonly peer: string
  /** Aborted when the caller cancels, its deadline passes, or the connection breaks. */
  readonly signal: AbortSignal
}

/** A streaming call, seen from the server. The handler must set its callbacks before it returns. */
export interface RpcStream<Req, Res> extends RpcCall {
  /** Sets the callback for messages of the caller. In a server-stream call exactly one comes. */
  onMessage(receive: (message: Req) => void): void
  /**
   * For a handler that keeps a message after the callback of `onMessage` has returned; call it in that callback. The message then counts
   * against the server's memory for requests until the returned function is called, exactly once. Absent where nothing is counted.
   */
  retainMessage?(): () => void
  /** Sets the callback for the end of the caller's messages. The handler can still write until it calls `end` or `fail`. */
  onHalfClose(notify: () => void): void
  /** Sends a message. False: too many bytes or messages are waiting, so the handler should write no more until `onDrain` calls it. */
  write(message: Res): boolean
  onDrain(notify: () => void): void
  /** Stops taking messages, which makes the caller wait. */
  pause(): void
  resume(): void
  /**
   * Reports whether the handler has requests in flight. A graceful shutdown waits for busy streams and ends the others with UNAVAILABLE.
   * Absent if the server has no graceful shutdown.
   */
  setBusy?(isBusy: boolean): void
  /** Ends the call with status OK. */
  end(): void
  /** Ends the call with an error status. */
  fail(error: RpcStatusError): void
}

export type UnaryHandler<Req, Res> = (request: Req, call: RpcCall) => MaybePromise<Res>
export type StreamHandler<Req, Res> = (stream: RpcStream<Req, Res>) => void

/** A method with its handler. {@link unary} and {@link streaming} make bindings, and check that the types of both fit. */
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

/** Binds a method without streams. If the handler throws an {@link RpcStatusError}, the call ends with that status; else with INTERNAL. */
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

/** Status codes of the gRPC protocol. StrataKV's servers use only some of them, other servers may use all. */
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

export type RpcStatusCode = (typeof rpcStatus)[keyof typeof rpcStatus]

/** Ends a call with a status other than OK. */
export class RpcStatusError extends StrataError {
  readonly code = 'RPC_STATUS'
  readonly status: RpcStatusCode
  constructor(status: RpcStatusCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.status = status
  }
}
