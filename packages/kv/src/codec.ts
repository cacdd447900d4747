/// <reference lib="es2024.string" />
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/**
 * Converts values to bytes and back. The bytes of `encode` are copied at once, so it may reuse its buffer. `decode` owns
 * its argument, but not the rest of that view's `ArrayBuffer`. Both are synchronous and may throw.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { deserialize, serialize } from 'node:v8'
 * import { type Codec, open } from '@stratakv/kv'
 *
 * const codec: Codec = { encode: serialize, decode: deserialize }
 * await using db = await open(':memory:', { codec })
 * await db.set(['pattern'], /ulm/i)
 * assert.deepEqual(await db.get(['pattern']), /ulm/i)
 * ```
 */
export interface Codec<Value = unknown> {
  encode(value: Value): Uint8Array
  decode(bytes: Uint8Array): Value
}

/** A codec that accepts values of any type, as {@link jsonCodec} does. */
export interface UniversalCodec {
  readonly encode: (value: unknown) => Uint8Array
  readonly decode: (bytes: Uint8Array) => unknown
}

export const codecCheck = is.implementing('Codec', 'encode', 'decode')

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Describes the first part of `value` that JSON would drop or change, with its path. */
function findLoss(value: unknown): { path: string; what: string } | undefined {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return undefined
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : { path: '', what: String(value) }
  if (typeof value !== 'object') return { path: '', what: value === undefined ? 'undefined' : `a ${typeof value}` }
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const loss = findLoss(value[index])
      if (loss !== undefined) return { ...loss, path: `[${index}]${loss.path}` }
    }
    return undefined
  }
  const tag = Object.prototype.toString.call(value)
  if (tag !== '[object Object]') return { path: '', what: `an instance of ${tag.slice(8, -1)}` }
  const properties = value as Record<string, unknown>
  if (typeof properties.toJSON === 'function') return findLoss(properties.toJSON())
  for (const name of Object.keys(properties)) {
    const loss = properties[name] === undefined ? undefined : findLoss(properties[name])
    if (loss !== undefined) return { ...loss, path: `.${name}${loss.path}` }
  }
  return undefined
}

/**
 * The default codec. It rejects what JSON would drop or change, such as a `Date`, a `Map`, bytes or `NaN`, with
 * InvalidArgumentError. Properties that are `undefined` are omitted, and an instance of a class becomes a plain object.
 */
export const jsonCodec: UniversalCodec = {
  encode(value) {
    let text: string
    try {
      text = JSON.stringify(value)
    } catch (error) {
      throw new InvalidArgumentError('value', `cannot be stored as JSON: ${(error as Error).message}`)
    }
    const loss = findLoss(value)
    if (loss === undefined) return Buffer.from(text)
    const reason = `is ${loss.what}, which JSON cannot store; convert it, or use another codec`
    throw new InvalidArgumentError(`value${loss.path}`, reason)
  },
  decode: (bytes) => JSON.parse(utf8.decode(bytes)),
}

const textCheck = is.satisfying(
  'a string without lone surrogates',
  (value) => typeof value === 'string' && value.isWellFormed(),
)

/** Stores strings as UTF-8. */
export const textCodec: Codec<string> = {
  encode(value) {
    checkArgument('value', value, textCheck)
    return Buffer.from(value)
  },
  decode: (bytes) => utf8.decode(bytes),
}

/** Stores bytes as they are. */
export const bytesCodec: Codec<Uint8Array> = {
  encode(value) {
    checkArgument('value', value, is.bytes)
    return value
  },
  decode: (bytes) => bytes,
}
