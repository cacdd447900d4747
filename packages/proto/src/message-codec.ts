import type { FieldBudget } from '@stratakv/core'
import { WireReader } from './wire-reader.ts'
import { WireWriter } from './wire-writer.ts'

// Encoding is synchronous and is never re-entered, so all messages can share one writer and its buffer.
const writer = new WireWriter()

/**
 * Implements `MessageDefinition.encode` for generated code. `writeTo` writes the message's fields in reverse order. Hot
 * paths may pass a hand-written `writeTo`. It is called twice for a large message, and must write the same both times.
 */
export function encodeWith<T>(writeTo: (writer: WireWriter, message: T) => void, message: T): Uint8Array {
  return writer.encode(writeTo, message)
}

/** Implements `MessageDefinition.decode` for generated code. `readFrom` reads the fields of the message. */
export function decodeWith<T>(
  typeName: string,
  readFrom: (reader: WireReader, end: number) => T,
  bytes: Uint8Array,
  budget?: FieldBudget,
): T {
  return readFrom(new WireReader(typeName, bytes, budget), bytes.length)
}
