import type { CommandKind } from './api-version.ts'
import { type Check, checkArgument, is } from './arguments.ts'
import type { MessageCodec } from './rpc-service.ts'

/**
 * A command that a module implements with `ModuleContext.command`, and that applications run with `TikvClient.call`. Both
 * sides share this object. It is sent as RawCoprocessor, TiKV's RPC for plugins.
 */
export interface CustomCommand<Input = unknown, Output = unknown> {
  /** Unique within a node, such as `acme.append`. */
  readonly name: string
  /** Whether the key of a call is a raw or a transactional one. Default: `txn`. */
  readonly kind?: CommandKind
  /** Lets the client repeat a call that got no response. Default: false, so that such a call fails with UndeterminedError. */
  readonly isIdempotent?: boolean
  readonly input: MessageCodec<Input>
  readonly output: MessageCodec<Output>
}

const codecCheck = /* @__PURE__ */ is.implementing('MessageCodec', 'encode', 'decode')

export const customCommandCheck: Check = /* @__PURE__ */ is.object<CustomCommand>({
  name: is.nonEmptyString,
  kind: is.optional(is.oneOf('raw', 'txn')),
  isIdempotent: is.optional(is.boolean),
  input: codecCheck,
  output: codecCheck,
})

/**
 * A codec for messages in JSON. `undefined` is the empty message.
 *
 * @param parse validates a decoded value, such as the `parse` of a Zod schema. Without it, the sender is trusted to send a `T`
 */
export function jsonMessage<T>(parse: (value: unknown) => T = (value) => value as T): MessageCodec<T> {
  checkArgument('parse', parse, is.function)
  const encoder = new TextEncoder()
  const decoder = new TextDecoder('utf-8', { fatal: true })
  return {
    encode: (message) => encoder.encode(JSON.stringify(message) ?? ''),
    decode: (bytes) => parse(bytes.length === 0 ? undefined : JSON.parse(decoder.decode(bytes))),
  }
}
