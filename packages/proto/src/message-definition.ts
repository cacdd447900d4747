import type { MessageCodec } from '@stratakv/core'
import type { WireReader } from './wire-reader.ts'
import type { WireWriter } from './wire-writer.ts'

/**
 * The object that is generated for each message. It is also a `MessageCodec`, so a method definition can use it
 * directly.
 */
export interface MessageDefinition<T> extends MessageCodec<T> {
  /** Full protobuf name, e.g. `kvrpcpb.GetRequest`. */
  readonly typeName: string
  /**
   * Creates a message. Fields that `init` omits get their default: 0, 0n, false, '', empty bytes, [], or
   * `undefined` for a nested message. The values in `init` are shared, not copied.
   */
  create(init?: Partial<T>): T
  /** For generated code: reads fields up to `end` and merges them into `into`. @internal */
  readFrom(reader: WireReader, end: number, into?: T): T
  /** For generated code: prepends the fields of `message` to the writer's output. @internal */
  writeTo(writer: WireWriter, message: T): void
}
