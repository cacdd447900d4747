import {
  ClosedError,
  type MaybePromise,
  type MethodDefinition,
  type Rpc,
  type RpcCallOptions,
  type RpcStatusError,
} from '@stratakv/core'
import type { BatchCommandsRequest_Request_Cmd } from '@stratakv/proto/tikvpb'
import { ClientError } from './errors.ts'

/** Describes a tikvpb.Tikv command for a {@link CommandTransport}. */
export interface TransportCommand<Req, Res> {
  readonly method: MethodDefinition<Req, Res>
  /** Name of the command in BatchCommands. If omitted, the command is always sent as a unary call. */
  readonly batchName?: BatchCommandsRequest_Request_Cmd['case']
  /** Timeout for one attempt. */
  readonly timeoutMs: number
  /** If true, the command is not retried after an attempt that may have been executed. */
  readonly isAtMostOnce?: boolean
}

/**
 * Sends a command to a store once. Fails with RpcStatusError (the command may have been executed), with
 * NotSentError, or with ClosedError after `close`.
 */
export interface CommandTransport {
  send<Req, Res>(
    address: string,
    command: TransportCommand<Req, Res>,
    request: Req,
    signal: AbortSignal | undefined,
    /** The store to which the one at `address` forwards the command. */
    forwardedHost?: string,
  ): MaybePromise<Res>
  readonly isClosed: boolean
  /** Makes new commands fail with ClosedError. In-flight commands may fail too. The underlying `Rpc` stays open. */
  close(): void
}

/**
 * Creates a transport that sends each command as a unary call. Intended for an `Rpc` with negligible per-call overhead,
 * such as an in-process one, where batching gains nothing.
 */
export function directTransport(rpc: Rpc): CommandTransport {
  let isClosed = false
  return {
    get isClosed() {
      return isClosed
    },
    send: (address, { method, timeoutMs }, request, signal, forwardedHost) => {
      if (isClosed) throw new ClosedError('client')
      const options = signal === undefined ? { timeoutMs } : { timeoutMs, signal }
      return rpc.unary(address, method, request, forwardedHost ? { ...options, ...forwardTo(forwardedHost) } : options)
    },
    close() {
      isClosed = true
    },
  }
}

/** The call options that make a store forward the call to `address`. */
export function forwardTo(address: string): RpcCallOptions {
  return { metadata: { 'tikv-forwarded-host': address } }
}

/** The command failed before it was sent, so no store has seen it. */
export class NotSentError extends ClientError {
  readonly code = 'CLIENT_NOT_SENT'

  constructor(cause: RpcStatusError) {
    super(`request not sent: ${cause.message}`, { cause })
  }
}
