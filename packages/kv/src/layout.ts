import { inspect, isDeepStrictEqual } from 'node:util'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type Codec, jsonCodec, textCodec } from './codec.ts'
import { DecodeError, isUnreadableValue, SchemaValidationError } from './errors.ts'
import { decodeKey, decodeKeyFrom, encodeKeyArgument, type Key } from './key.ts'
import { payloadOf } from './record.ts'

/** A key with its value. The caller owns both. */
export interface Entry<Value = unknown, K extends Key = Key> {
  /** The key, without the prefix of the subspace that it was read through. */
  readonly key: K
  readonly value: Value
  /**
   * Changes with every write of the key, also if the value stays the same. It has 16 hexadecimal digits, and a later
   * version of a key is greater. Use it as an ETag, and pass it as `ifVersion`.
   */
  readonly version: string
  /** When the value expires, in Unix milliseconds by PD's clock. Absent if it never does. */
  readonly expiresAtMs?: number
}

/** The keys in `[start, end)`, as stored. */
export interface ByteRange {
  readonly start: Buffer
  readonly end: Buffer
}

/** No tuple element starts with this byte, so it sorts after all extensions of a key. */
const afterElements = Uint8Array.of(0xff)

/** A store accepts 8 KiB. That includes an eighth for memcomparable encoding, and the prefixes of an index entry. */
const maxKeyBytes = 7 * 1024

/** How a subspace maps its keys and values to stored bytes. It performs no I/O. */
export class Layout<Value, K extends Key> {
  readonly prefix: Buffer
  readonly codec: Codec<Value>
  readonly schema: StandardSchemaV1<unknown, Value> | undefined
  /** True if the codec is known neither to keep nor to modify the bytes that it decodes. */
  readonly onlyReadsBytes: boolean

  constructor(prefix: Buffer, codec: Codec<Value>, schema: StandardSchemaV1<unknown, Value> | undefined) {
    this.prefix = prefix
    this.codec = codec
    this.schema = schema
    this.onlyReadsBytes = codec.decode === jsonCodec.decode || codec.decode === textCodec.decode
  }

  /** The encoding of a tuple is the concatenation of the encodings of its elements. */
  prefixed(name: string, key: Key): Buffer {
    const bytes = encodeKeyArgument(name, key)
    return this.prefix.length === 0 ? bytes : Buffer.concat([this.prefix, bytes])
  }

  encodeKey(name: string, key: Key): Buffer {
    const bytes = this.prefixed(name, key)
    if (bytes.length === 0) throw new InvalidArgumentError(name, 'must not be empty')
    if (bytes.length > maxKeyBytes) {
      throw new InvalidArgumentError(
        name,
        `must have at most ${maxKeyBytes} bytes when encoded, but has ${bytes.length}`,
      )
    }
    return bytes
  }

  decodeKey(bytes: Uint8Array): K {
    return decodeKeyFrom(bytes, this.prefix.length) as K
  }

  /** The range of `prefix` itself and of all keys that extend it. */
  range(prefix: Key = []): ByteRange {
    const start = this.prefixed('prefix', prefix)
    return { start, end: Buffer.concat([start, afterElements]) }
  }

  /** Returns the payload, which the codec may overwrite at its next call. `name` is the value's name in errors. */
  encodeValue(value: Value, name = 'value'): Uint8Array {
    if (value === undefined) throw new InvalidArgumentError(name, 'must not be undefined; use delete to remove a key')
    const output = this.#validate(value, () => (name === 'value' ? 'the value' : name))
    // Reads validate too, so a schema that rejects or changes its own output would not return what was written.
    if (
      output !== value &&
      !isDeepStrictEqual(
        this.#validate(output, () => "the schema's own output"),
        output,
      )
    ) {
      throw new InvalidArgumentError(
        'schema',
        'must leave its own output unchanged, because it is also applied to reads',
      )
    }

    try {
      const payload = this.codec.encode(output)
      checkArgument('the result of codec.encode', payload, is.bytes)
      return payload
    } catch (error) {
      if (name === 'value' || !(error instanceof InvalidArgumentError)) throw error
      throw new InvalidArgumentError(
        error.argument.replace(/^value/, name),
        error.message.slice(error.argument.length + 1),
      )
    }
  }

  decodeValue(key: Uint8Array, stored: Uint8Array): Value {
    let value: Value
    try {
      value = this.codec.decode(payloadOf(stored))
    } catch (cause) {
      throw new DecodeError(`cannot decode the value of ${describeKey(key)}; check the subspace's codec`, { cause })
    }
    if (this.schema === undefined) return value

    try {
      return this.#validate(value, () => `the stored value of ${describeKey(key)}`)
    } catch (cause) {
      if (isUnreadableValue(cause)) throw cause
      throw new DecodeError(`the schema has thrown an error on the value of ${describeKey(key)}`, { cause })
    }
  }

  #validate(value: unknown, subject: () => string): Value {
    if (this.schema === undefined) return value as Value
    const result = this.schema['~standard'].validate(value)
    if ('then' in result) {
      result.then(undefined, () => {})
      throw new InvalidArgumentError('schema', 'validates asynchronously, which is not supported')
    }
    if (result.issues !== undefined) throw new SchemaValidationError(subject(), result.issues)
    return result.value
  }
}

function describeKey(key: Uint8Array): string {
  return inspect(decodeKey(key), { breakLength: Number.POSITIVE_INFINITY, maxStringLength: 100 })
}
