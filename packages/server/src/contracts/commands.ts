import type { MaybePromise, MethodDefinition, RpcCall } from '@stratakv/core'
import type { CommandName, RequestOf, ResponseOf } from '@stratakv/proto'
import type { Context } from '@stratakv/proto/kvrpcpb'
import type { EmbeddedClientApi } from './store.ts'

/** What the requests of all TiKV commands have in common. */
export interface CommandRequest {
  readonly context: Context | undefined
}

/** One request as an interceptor sees it. Pass this same object to `next`. */
export interface CommandCall extends RpcCall {
  /**
   * Ends the request by throwing. The client gets the command's error response, with `reason` and the statement that
   * nothing was written, and the other commands of its batch go on. Only a read can still be rejected after `next`.
   */
  reject(reason: string): never
}

/** Handles one request. It must not modify the request or the response of `next`, but may pass on changed copies. */
export type CommandHandler<Req, Res> = (request: Req, call: CommandCall) => MaybePromise<Res>

/** Wraps the handler of every TiKV command. Returning `next` itself leaves a command untouched, at no cost. */
export type CommandInterceptor = <Req extends CommandRequest, Res>(
  next: CommandHandler<Req, Res>,
  method: MethodDefinition<Req, Res>,
) => CommandHandler<Req, Res>

/** Interceptors of single TiKV commands, such as `kvPrewrite` or `rawPut`, with the types of their messages. */
export type CommandInterceptors = {
  readonly [Name in CommandName]?: (
    next: CommandHandler<RequestOf<Name>, ResponseOf<Name>>,
  ) => CommandHandler<RequestOf<Name>, ResponseOf<Name>>
}

/** The TiKV commands that a store leaves to modules. */
export type OptionalCommandName =
  | 'coprocessor'
  | 'rawCoprocessor'
  | 'kvGC'
  | 'kvImport'
  | 'kvFlush'
  | 'kvBufferBatchGet'
  | 'kvPrepareFlashbackToVersion'
  | 'kvFlashbackToVersion'

/** Handlers of the TiKV commands that a store leaves to modules. Build responses with the `create` of their message. */
export type OptionalCommands = {
  readonly [Name in OptionalCommandName]?: (request: RequestOf<Name>, call: RpcCall) => MaybePromise<ResponseOf<Name>>
}

/** One call of a custom command. It runs on the store that leads the region of `key`. */
export interface CustomCommandCall extends Pick<RpcCall, 'peer' | 'identity'> {
  /** Aborted when the caller's connection ends. TiKV's protocol cannot cancel a single command of a batch. */
  readonly signal: AbortSignal
  /** The key as the caller gave it, without a keyspace prefix. The handler owns it. */
  readonly key: Uint8Array
  /** Reads and writes the caller's keyspace. Access control does not check its requests, but other interceptors do. */
  readonly client: EmbeddedClientApi
}

/** Implements a custom command. The caller gets the message of an error that it throws as a `ServerError`. */
export type CustomCommandHandler<Input, Output> = (input: Input, call: CustomCommandCall) => MaybePromise<Output>
