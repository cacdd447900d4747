/**
 * A codec for values that JSON cannot store.
 *
 * @packageDocumentation
 */
import { InvalidArgumentError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { parse, stringify } from 'devalue'
import { textCodec, type UniversalCodec } from './codec.ts'

/** The classes of views, other than `Uint8Array`. Stored data must not be able to name any other global. */
const viewTags = /^(DataView|(Int8|Uint8Clamped|(Int|Uint)(16|32)|Float(16|32|64)|Big(Int|Uint)64)Array)$/
const typedArrayPrototype = Object.getPrototypeOf(Uint8Array.prototype)

/** Returns the name of the built-in class, also for a subclass or a view from another realm. */
function tagOf(view: ArrayBufferView): string {
  return Reflect.get(typedArrayPrototype, Symbol.toStringTag, view) ?? 'DataView'
}

const toBase64 = (view: ArrayBufferView) =>
  Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString('base64')
/** The copy takes the bytes out of Buffer's pool, and aligns them. */
const fromBase64 = (text: string) => new Uint8Array(Buffer.from(text, 'base64'))

/** devalue would store all of the buffer behind a view, which may be a pool with unrelated data. */
const reducers = {
  Bytes: (value: unknown) => ArrayBuffer.isView(value) && tagOf(value) === 'Uint8Array' && [toBase64(value)],
  View: (value: unknown) => ArrayBuffer.isView(value) && [tagOf(value), toBase64(value)],
}
const revivers = {
  Bytes: ([text]: [string]) => fromBase64(text),
  View([tag, text]: [string, string]) {
    const View = viewTags.test(tag) ? Reflect.get(globalThis, tag) : undefined
    if (View === undefined) throw new InvalidArgumentError('bytes', `has a ${tag}, which is not a view in this runtime`)
    return new View(fromBase64(text).buffer)
  },
}

/**
 * A codec for values that JSON cannot store.
 *
 * Stores JSON's types and `Date`, `Map`, `Set`, `bigint`, `RegExp`, `URL`, bytes, `undefined`, `NaN` and cyclic references,
 * in the text format of [devalue](https://github.com/sveltejs/devalue). A `Buffer` is read as a `Uint8Array`. It rejects
 * functions, symbols and instances of other classes with InvalidArgumentError.
 *
 * Of a typed array or `DataView`, it stores only the bytes in view. Each is read with an `ArrayBuffer` of its own. As in
 * JSON, only the elements of an array are stored, and not its named properties.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 * import { structuredCodec } from '@stratakv/kv/structured'
 *
 * await using db = await open(':memory:', { codec: structuredCodec })
 * const user = { joinedAt: new Date(), roles: new Set(['admin']), balance: 10n }
 * await db.set(['users', 42], user)
 * assert.deepEqual(await db.get(['users', 42]), user)
 * ```
 */
export const structuredCodec: UniversalCodec = {
  encode(value) {
    try {
      // A lone surrogate can only be inside a JSON string, where it may be escaped.
      const text = stringify(value, reducers).replace(/\p{Surrogate}/gu, (unit) => JSON.stringify(unit).slice(1, -1))
      return Buffer.from(text)
    } catch (error) {
      throw new InvalidArgumentError(`value${Object(error).path ?? ''}`, `cannot be stored: ${errorMessage(error)}`)
    }
  },
  decode: (bytes) => parse(textCodec.decode(bytes), revivers),
}
