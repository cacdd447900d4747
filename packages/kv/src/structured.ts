/**
 * A codec for values that JSON cannot store.
 *
 * @packageDocumentation
 * @example
 * const db = await open('./data', { codec: structuredCodec })
 * await db.set(['users', 42], { joinedAt: new Date(), roles: new Set(['admin']), balance: 10n })
 */
import { InvalidArgumentError } from '@stratakv/core'
import { errorMessage, is } from '@stratakv/core/internal'
import { parse, stringify } from 'devalue'
import { textCodec, type UniversalCodec } from './codec.ts'

/** devalue would store all of the buffer behind a view, which for a small Buffer is a pool with unrelated data. */
const reducers = {
  Bytes: (value: unknown) => is.bytes(value) === undefined && [Buffer.from(value as Uint8Array).toString('base64')],
}
const revivers = { Bytes: ([text]: [string]) => new Uint8Array(Buffer.from(text, 'base64')) }

/**
 * Stores JSON's types and `Date`, `Map`, `Set`, `bigint`, `RegExp`, `URL`, bytes, `undefined`, `NaN` and cyclic references,
 * in the text format of [devalue](https://github.com/sveltejs/devalue). A `Buffer` is read as a `Uint8Array`. It rejects
 * functions, symbols and instances of other classes with InvalidArgumentError.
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
