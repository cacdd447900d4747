/// <reference lib="es2024.string" />
import { InvalidArgumentError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { TupleItem } from 'fdb-tuple'
import { loadTuple } from '../commonjs.cjs'
import { DecodeError } from './errors.ts'

const { pack, unpack } = loadTuple()

/**
 * One element of a key. Elements of different types sort in this order: `null`, bytes, strings (by their UTF-8 bytes),
 * nested arrays, integers, doubles, `false`, `true`.
 *
 * A `number` must be a safe integer. `1` and `1n` are the same element, which is read back as a `number`; only integers
 * beyond 2^53 are read back as `bigint`. Write other numbers as `{ double: 0.5 }`.
 */
export type KeyPart = string | number | bigint | boolean | null | Uint8Array | { readonly double: number } | Key

/** A key is a tuple, such as `['users', 42]`. Keys sort element by element, and a key sorts before its extensions. */
export type Key = readonly KeyPart[]

/** The first elements of a key of type `K`. */
export type KeyPrefix<K extends Key> = Key & Readonly<Partial<K>>

/** Limits the recursion, and rejects an array that contains itself. */
const maxDepth = 32
/** The tuple format stores the length of an integer in one byte. */
const integerLimit = 1n << (255n * 8n)

const keyPartCheck = is.satisfying(
  'a string, an integer, a boolean, null, a Uint8Array, { double } or an array of these',
  () => false,
)

function toItem(part: unknown, name: string, index: number, depth: number): TupleItem {
  const invalid = (reason: string) => new InvalidArgumentError(`${name}[${index}]`, reason)
  switch (typeof part) {
    case 'string':
      // UTF-8 replaces each lone surrogate with U+FFFD, so different strings would become the same key.
      if (!part.isWellFormed()) throw invalid('contains a lone surrogate; pass binary data as a Uint8Array')
      return part
    case 'number':
      // The library would encode any other number, and -0, as a double, which sorts after all integers.
      if (Number.isSafeInteger(part)) return part + 0
      throw invalid(`must be a safe integer, got ${part}; use a bigint, or { double } for all numbers at this position`)
    case 'bigint':
      if (part >= integerLimit || part <= -integerLimit) throw invalid('must fit in 255 bytes')
      return part
    case 'boolean':
      return part
  }

  if (part === null) return null
  if (Array.isArray(part)) return toItems(part, `${name}[${index}]`, depth + 1)
  if (is.bytes(part) === undefined) return Buffer.from(part as Uint8Array)

  const double = (part as { double?: unknown } | undefined)?.double
  if (typeof double === 'number' && Object.keys(part as object).length === 1) {
    if (Number.isNaN(double)) throw invalid('must not be NaN')
    return { type: 'double', value: double }
  }
  throw invalid(keyPartCheck(part)!.reason)
}

function toItems(key: readonly unknown[], name: string, depth: number): TupleItem[] {
  if (depth > maxDepth) throw new InvalidArgumentError(name, `is nested more than ${maxDepth} levels deep`)
  const items: TupleItem[] = []
  for (let index = 0; index < key.length; index++) items.push(toItem(key[index], name, index, depth))
  return items
}

function toPart(item: TupleItem): KeyPart {
  if (typeof item !== 'object' || item === null) return item
  if (Array.isArray(item)) return item.map(toPart)
  if (item instanceof Uint8Array) return new Uint8Array(item)
  if ('type' in item && item.type === 'double') return { double: item.value }
  throw new Error('UUIDs, versionstamps and 32-bit floats are not supported')
}

const keyCheck = is.satisfying("an array such as ['users', 42]", Array.isArray)

/**
 * Encodes a key of ASCII strings without NUL and of integers from 0 to 2^32 - 1, and returns `undefined` for any other.
 * The library allocates several buffers per key, which is a measurable part of an embedded read.
 */
function packSimple(key: Key): Buffer | undefined {
  const bytes: number[] = []
  for (const part of key) {
    if (typeof part === 'string') {
      bytes.push(0x02)
      for (let index = 0; index < part.length; index++) {
        const code = part.charCodeAt(index)
        if (code === 0 || code > 0x7f) return undefined
        bytes.push(code)
      }
      bytes.push(0)
    } else if (typeof part === 'number' && part >>> 0 === part) {
      const byteCount = Math.ceil((32 - Math.clz32(part)) / 8)
      bytes.push(0x14 + byteCount)
      for (let index = byteCount - 1; index >= 0; index--) bytes.push((part >>> (8 * index)) & 0xff)
    } else return undefined
  }
  return Buffer.from(bytes)
}

/** The string that was decoded last. The keys of a list repeat those of their prefix. */
let lastText = ''

/** The inverse of `packSimple`. It avoids the library's buffers, and encoding each listed key again to verify it. */
function unpackSimple(bytes: Uint8Array, start: number): Key | undefined {
  const key: KeyPart[] = []
  for (let at = start; at < bytes.length;) {
    const code = bytes[at++]!
    if (code === 0x02) {
      let length = 0
      while (length < lastText.length && bytes[at + length] === lastText.charCodeAt(length)) length++
      if (length < lastText.length || bytes[at + length] !== 0) {
        const codes: number[] = []
        for (let index = at; bytes[index]! > 0 && bytes[index]! <= 0x7f; index++) codes.push(bytes[index]!)
        if (bytes[at + codes.length] !== 0 || codes.length > 1024) return undefined
        lastText = String.fromCharCode(...codes)
      }

      key.push(lastText)
      at += lastText.length + 1
    } else if (code >= 0x14 && code <= 0x18) {
      const end = at + code - 0x14
      if (end > bytes.length || (end > at && bytes[at] === 0)) return undefined
      let integer = 0
      while (at < end) integer = integer * 256 + bytes[at++]!
      key.push(integer)
    } else return undefined
  }
  return key
}

/** Like {@link encodeKey}. `name` is the argument name to report in errors. */
export function encodeKeyArgument(name: string, key: Key): Buffer {
  checkArgument(name, key, keyCheck)
  return packSimple(key) ?? pack(toItems(key, name, 0))
}

/**
 * Encodes a key in FoundationDB's tuple format (`design/tuple.md` in its repository). The bytes sort as the keys do.
 * @throws InvalidArgumentError
 */
export function encodeKey(key: Key): Uint8Array {
  return encodeKeyArgument('key', key)
}

/**
 * The inverse of {@link encodeKey}. It accepts only bytes that `encodeKey` can return.
 * @throws DecodeError, InvalidArgumentError
 */
export function decodeKey(bytes: Uint8Array): Key {
  checkArgument('bytes', bytes, is.bytes)
  return decodeKeyFrom(bytes, 0)
}

/** Like {@link decodeKey}, for the bytes from `start` on. */
export function decodeKeyFrom(bytes: Uint8Array, start: number): Key {
  const simple = unpackSimple(bytes, start)
  if (simple !== undefined) return simple
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset + start, bytes.length - start)
  try {
    const key = unpack(buffer, true).map(toPart)
    // The library accepts truncated elements and invalid UTF-8, which would be reported as some other key.
    if (!encodeKeyArgument('key', key).equals(buffer)) throw new Error('the encoding is truncated or not canonical')
    return key
  } catch (cause) {
    throw new DecodeError(`the key bytes 0x${buffer.toString('hex', 0, 64)} are not a tuple`, { cause })
  }
}
